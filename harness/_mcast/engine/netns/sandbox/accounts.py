"""Look up the user of a program in the passwd and group files of the sandbox that this process has entered.

The C library cannot do this, because it would load the name service modules of a node's image.
"""

import os
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from _mcast.engine.control.image_process import ImageProcess

_PASSWD_FIELDS, _GROUP_FIELDS = 7, 4


def with_user(process: ImageProcess, user: str, files: Mapping[str, bytes]) -> ImageProcess:
    """Return the settings of a process with the IDs, groups and variables of a user, given by name or ID.

    ``files`` are about to replace the node's files. Raises ValueError if the user is unknown or unavailable.
    """
    accounts = list(_read_table("/etc/passwd", _PASSWD_FIELDS, files))
    matches = [row for row in accounts if row[0] == user] or [row for row in accounts if row[2] == user]
    if not matches:
        raise ValueError(f'the user "{user}" is not in /etc/passwd; specify another user, or run useradd')
    name, _, uid, gid, _, home, _ = matches[0]
    groups = {int(gid)}
    for _, _, number, members in _read_table("/etc/group", _GROUP_FIELDS, files):
        if name in members.split(","):
            groups.add(int(number))
    process = replace(
        process,
        uid=int(uid),
        gid=int(gid),
        groups=sorted(groups),
        environment={**process.environment, "HOME": home, "USER": name, "LOGNAME": name},
    )
    has_one_user = Path("/proc/self/uid_map").read_bytes().split()[2:] == [b"1"]
    if has_one_user and not process.is_root and not process.sole_owner:
        raise ValueError(f'the user "{user}" is unavailable in a lab without root; use virtual time, or sudo')
    return process


def _read_table(path: str, field_count: int, files: Mapping[str, bytes]) -> Iterator[list[str]]:
    content = files.get(path)
    if content is None:
        content = Path(path).read_bytes() if Path(path).is_file() else b""
    for line in os.fsdecode(content).splitlines():
        if len(fields := line.split(":")) == field_count:
            yield fields
