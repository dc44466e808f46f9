"""Run a command on a scratch copy of this host, so that a lab cannot damage the real one. This needs root.

python scratch_host.py root|container|ordinary FOLDER SET_UP ARGUMENTS...

The copy is an overlay in memory, which is mounted on the empty FOLDER in a separate mount namespace. The
shell script SET_UP prepares it as root. Python then runs with the ARGUMENTS as root, as root of a user
namespace, or as an ordinary user.
"""

import os
import subprocess
import sys
from pathlib import Path

from _mcast.engine.kernels import cache
from _mcast.net.sockets import system_calls as kernel

NOBODY = 65534
DEVICES = ("null", "zero", "full", "random", "urandom", "tty", "ptmx", "net/tun")


def enter_copy(folder, needed):
    os.unshare(kernel.CLONE_NEWNS | kernel.CLONE_NEWNET)
    kernel.mount(None, "/", None, kernel.MS_REC | kernel.MS_PRIVATE)
    kernel.mount("tmpfs", folder, "tmpfs")
    os.chdir(folder)
    for name in ("upper", "work", "root"):
        Path(name).mkdir()
    kernel.mount("overlay", "root", "overlay", options="lowerdir=/,upperdir=upper,workdir=work")
    for name in ("proc", "sys"):
        kernel.mount(f"/{name}", f"root/{name}", None, kernel.MS_BIND | kernel.MS_REC)
    for name in ("dev", "dev/shm", "dev/net", "run", "tmp"):
        Path("root", name).mkdir(exist_ok=True)
        kernel.mount("tmpfs", f"root/{name}", "tmpfs")
    Path("root/dev/pts").mkdir()
    kernel.mount("devpts", "root/dev/pts", "devpts", options="newinstance,ptmxmode=666")
    for name in DEVICES:
        if Path("/dev", name).exists():
            status = Path("/dev", name).stat()
            os.mknod(f"root/dev/{name}", status.st_mode, status.st_rdev)
            Path("root/dev", name).chmod(0o666)
    for path in needed:
        target = Path(f"root{path}")
        if not target.exists() or path.stat().st_dev != Path("/").stat().st_dev:
            target.mkdir(parents=True, exist_ok=True)
            kernel.mount(str(path), str(target), None, kernel.MS_BIND)
            kernel.mount(None, str(target), None, kernel.MS_BIND | kernel.MS_REMOUNT | kernel.MS_RDONLY)
    kernel.replace_root("root")
    for path in needed:
        for parent in path.parents:
            if not parent.stat().st_mode & 0o001:
                parent.chmod(0o755)


def main(user, folder, set_up, *arguments):
    needed = {Path(path).resolve() for path in (sys.prefix, sys.base_prefix, *sys.path, cache.folder())}
    enter_copy(folder, sorted(filter(Path.is_dir, needed)))
    subprocess.run(("sh", "-ec", set_up), check=True)
    command = (sys.executable, *arguments)
    if user == "container":
        command = ("unshare", "--user", "--map-root-user", *command)
    elif user == "ordinary":
        os.setgroups([])
        os.setgid(NOBODY)
        os.setuid(NOBODY)
    os.execvp(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
