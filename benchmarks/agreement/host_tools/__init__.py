"""Compare the host model with the kernel's state after a real network tool has applied generated files.

python -m benchmarks.agreement.host_tools [--first 0] [--count 100] [--ifupdown2-source FOLDER] [TOOL ...]

Each seed gives one host with cards, a bond, a bridge and VLAN interfaces, whose options come from the table
in site/host_settings. Some options and MTUs deliberately do not suit each other. The tool starts once for 25
hosts, in a User Mode Linux kernel. A host agrees if it has the predicted interfaces, masters, addresses and
MTUs, and the predicted value of each option that has an effect in the kernel's mode. A host for which the
model reports a doubt is counted separately. Only a boot is compared, and not a reload.

Run .ci/kernel, .ci/node-tools, and .ci/unpack for each of ifupdown, ifenslave, bridge-utils and vlan. Debian
has no package of ifupdown2 3.9, so that comparison needs its source folder and .ci/unpack python3-systemd.
Measurements are cached in ~/.cache/multicast-harness/reference. Exit code 1 means that a host differs without
a doubt.
"""
