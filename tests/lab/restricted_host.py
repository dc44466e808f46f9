"""Run ``mcast`` as an ordinary user (uid 65534, no capabilities) on a host that lacks a resource.

python restricted_host.py no-user-namespaces|PLACE=SIZE ARGUMENTS...

Either no user namespace can be made, or PLACE is a disk of that size. Both hold in namespaces of this
process's own: a limit on user namespaces is that of the one in which it is written (user_namespaces(7)).
"""

import os
import sys
from pathlib import Path

from _mcast.net.sockets.system_calls import CLONE_NEWNS, CLONE_NEWUSER, mount

NOBODY = 65534


def main(lack, *arguments):
    user, group = os.geteuid(), os.getegid()
    os.unshare(CLONE_NEWUSER | CLONE_NEWNS)
    if lack == "no-user-namespaces":
        Path("/proc/sys/user/max_user_namespaces").write_text("0", encoding="ascii")
    else:
        place, size = lack.split("=")
        mount("tmpfs", place, "tmpfs", 0, f"size={size},mode=1777")
    Path("/proc/self/setgroups").write_text("deny", encoding="ascii")
    Path("/proc/self/uid_map").write_text(f"{NOBODY} {user} 1", encoding="ascii")
    Path("/proc/self/gid_map").write_text(f"{NOBODY} {group} 1", encoding="ascii")
    os.execv(sys.executable, (sys.executable, "-m", "multicast_harness", *arguments))


if __name__ == "__main__":
    main(*sys.argv[1:])
