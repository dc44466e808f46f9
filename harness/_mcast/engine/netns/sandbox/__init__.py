"""The sandboxes of a lab's devices, and the supervision of the programs that run in them.

No container runtime is used. runc 1.1.5 fails in virtual time because it filters devices with BPF, and crun
1.8.1 fails on hosts with hybrid cgroups. Bubblewrap creates a root directory for each command, whereas the
programs of a node must share their files. A runtime would also replace little code, because a node's files
outlive its process 1, and nodes without an image still need a sandbox. A reference test compares a node with
runc. A container's placeholder process takes about 4 MB, or 25 MB in virtual time.

A node's tree consists of overlays, because a list of private folders would leave every other path writable.
Its changes therefore take memory. A user namespace cannot overlay a folder with mounts below it, so such a
folder is rebuilt from its entries. The new root is mounted on top of the old one, because Docker's default
filter forbids ``pivot_root``. An overlay caches lookups, so ``mcast exec`` remounts it. ``install`` creates a
second mount namespace, so that running programs keep their files, as after a package upgrade.
"""
