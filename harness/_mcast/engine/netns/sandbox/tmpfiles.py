"""Find the folders that the host's systemd-tmpfiles creates in /run and /var during a boot."""

import os
import subprocess
from functools import cache, partial
from pathlib import Path

from _mcast.engine.child_process import call_in_child
from _mcast.engine.common.package_folders import INIT_FOLDER, PackageFolder, find_tmpfiles_program
from _mcast.net.sockets import system_calls as kernel

_PREFIXES = ("/run", "/var")


@cache
def find_tmpfiles_folders() -> tuple[PackageFolder, ...]:
    """Return the folders with parents first, or none without the program. Call this in a sandbox.

    The program runs in the lab, because only root can give the folders their owners.
    """
    program = find_tmpfiles_program()
    return () if program is None else call_in_child(partial(_create_and_list, program))


def _create_and_list(program: str) -> tuple[PackageFolder, ...]:
    os.unshare(kernel.CLONE_NEWNS)
    for prefix in _PREFIXES:
        kernel.mount("tmpfs", prefix, "tmpfs", options="mode=755")
    Path("/run/lock").mkdir()
    Path("/var/lock").symlink_to("/run/lock")
    options = [f"--prefix={prefix}" for prefix in _PREFIXES]
    # The program continues after an invalid line or an unknown user, and so does a boot.
    subprocess.run(  # noqa: S603  a known program by its full path, without a shell
        (program, "--create", "--boot", f"--exclude-prefix={INIT_FOLDER}", *options),
        env={},
        capture_output=True,
        check=False,
    )
    paths = sorted(Path(name) for prefix in _PREFIXES for name, _, _ in os.walk(prefix))
    return tuple(PackageFolder.from_status(path, path.stat()) for path in paths)
