"""Find the folders that the host's packages expect in /run and /var, where each node starts with none.

The result depends on the installed packages, and not on the folders that programs have created since. A
replay in virtual time would otherwise differ, because each new file consumes random numbers.
"""

import os
import re
import shutil
import stat
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path
lazy import grp
lazy import pwd

_STATE_FOLDERS = ("var/lib", "var/log", "var/cache", "var/spool")
_FILE_LISTS = "var/lib/dpkg/info"
_LISTED_PATH = re.compile(rb"\n/(var/(?:lib|log|cache|spool)/[^\n]+)")
_SYSTEM_IDS = range(1, 1000)
_TMPFILES_FOLDER = re.compile(
    r"^[dD]!?[ \t]+(?:/var(?=/run/))?(/(?:run|var/(?:lib|log|cache|spool))/[^\s%]+)((?:[ \t]+\S+)*)",
    re.MULTILINE,
)
"""Matches a folder in tmpfiles.d(5), followed by its optional mode, user and group."""
_UNIT_SETTING = re.compile(r"^(\w+Directory(?:Mode)?|User|Group)[ \t]*=(.*)", re.MULTILINE)
_UNIT_PATH = ("lib", "usr/lib", "usr/local/lib", "etc")
"""The parents of systemd/system. A file overrides the earlier files of the same name."""
_UNIT_FOLDERS = {"Runtime": "/run", "State": "/var/lib", "Logs": "/var/log", "Cache": "/var/cache"}
"""The parent of each kind of folder that systemd creates for a service (systemd.exec(5))."""
_OCTAL_MODE = re.compile(r"[~:]?([0-7]{3,4})")
_DEFAULT_MODE = 0o755
INIT_FOLDER = Path("/run/systemd")
"""The folder by which programs detect that systemd is running."""


@dataclass(frozen=True, slots=True)
class PackageFolder:
    """A folder with its permissions and its numeric owner."""

    path: Path
    mode: int = _DEFAULT_MODE
    uid: int = 0
    gid: int = 0

    @classmethod
    def from_status(cls, path: Path, status: os.stat_result) -> PackageFolder:
        """Describe a folder with the attributes of an existing one."""
        return cls(path, stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid)


@cache
def find_package_folders(root: Path = Path("/")) -> tuple[PackageFolder, ...]:
    """Return the folders of the packages that are installed below ``root``, with parents first."""
    folders = {folder.path: folder for folder in find_boot_folders(root)}
    folders |= {folder.path: folder for folder in _installed_folders(root)}
    return tuple(folders[path] for path in sorted(folders))


@cache
def find_boot_folders(root: Path = Path("/")) -> tuple[PackageFolder, ...]:
    """Return the folders that systemd would create during a boot or for a service, with parents first.

    The folders of tmpfiles.d are left out if the host has systemd-tmpfiles, which a sandbox then runs.
    """
    folders = {Path("/run/lock"): PackageFolder(Path("/run/lock"), 0o1777)}
    listed = () if find_tmpfiles_program(root) else _tmpfiles_folders(root)
    for folder in (*listed, *_service_folders(root)):
        if not folder.path.is_relative_to(INIT_FOLDER) and ".." not in folder.path.parts:
            folders.setdefault(folder.path, folder)
    for path in tuple(folders):
        for parent in path.parents[:-1]:
            folders.setdefault(parent, PackageFolder(parent))
    return tuple(folders[path] for path in sorted(folders))


def find_tmpfiles_program(root: Path = Path("/")) -> str | None:
    """Return the path of systemd-tmpfiles, or None on a host without it, such as most containers."""
    return shutil.which("systemd-tmpfiles", path=f"{root / 'usr/bin'}:{root / 'bin'}")


def _installed_folders(root: Path) -> Iterator[PackageFolder]:
    """Yield the existing folders in /var that a package contains, or that its installation has created.

    Such a folder has the name of the package, or belongs to a service's user or group. Without a database of
    dpkg, every folder at the first level counts.
    """
    lists = sorted((root / _FILE_LISTS).glob("*.list"))
    packages = {file.stem.partition(":")[0] for file in lists}
    listed = {os.fsdecode(path) for file in lists for path in _LISTED_PATH.findall(_read(file))}
    waiting = list(_STATE_FOLDERS)
    for parent in waiting:
        for name, status in _subfolders(root / parent):
            path = f"{parent}/{name}"
            is_for_service = status.st_uid in _SYSTEM_IDS or status.st_gid in _SYSTEM_IDS
            is_created = parent in _STATE_FOLDERS and (is_for_service or name in packages or not lists)
            if path in listed or is_created:
                yield PackageFolder.from_status(Path("/", path), status)
            if path in listed:
                waiting.append(path)


def _subfolders(folder: Path) -> Iterator[tuple[str, os.stat_result]]:
    with suppress(OSError), os.scandir(folder) as entries:
        for entry in entries:
            if entry.is_dir(follow_symlinks=False):
                yield entry.name, entry.stat()


def _tmpfiles_folders(root: Path) -> Iterator[PackageFolder]:
    for file in sorted(root.glob("usr/lib/tmpfiles.d/*.conf")):
        for path, fields in _TMPFILES_FOLDER.findall(os.fsdecode(_read(file))):
            mode, user, group = [*fields.split(), "-", "-", "-"][:3]
            yield PackageFolder(Path(path), _parse_mode(mode), _find_user(user)[0], _find_group(group))


def _service_folders(root: Path) -> Iterator[PackageFolder]:
    units: dict[str, dict[str, Path]] = {}
    for base in _UNIT_PATH:
        for file in root.glob(f"{base}/systemd/system/*.service"):
            units.setdefault(file.name, {})[""] = file
        for file in root.glob(f"{base}/systemd/system/*.service.d/*.conf"):
            units.setdefault(file.parent.stem, {})[file.name] = file
    for _, files in sorted(units.items()):
        text = b"\n".join(_read(files[name]) for name in sorted(files))  # the unit precedes its drop-ins
        settings: dict[str, list[str]] = {}
        for key, value in _UNIT_SETTING.findall(os.fsdecode(text)):
            settings.setdefault(key, []).extend(value.split())
        last = {key: values[-1] for key, values in settings.items() if values}
        uid, gid = _find_user(last.get("User", ""))
        gid = _find_group(last.get("Group", "")) or gid
        for kind, parent in _UNIT_FOLDERS.items():
            mode = _parse_mode(last.get(f"{kind}DirectoryMode", ""))
            for folder in settings.get(f"{kind}Directory", ()):
                if "%" not in folder:  # a specifier depends on the instance
                    yield PackageFolder(Path(f"{parent}/{folder.partition(':')[0]}"), mode, uid, gid)


def _parse_mode(text: str) -> int:
    match = _OCTAL_MODE.fullmatch(text)
    return _DEFAULT_MODE if match is None else int(match[1], 8)


def _find_user(name: str) -> tuple[int, int]:
    """Return the IDs of a user and of its primary group, or those of root if the user is unknown."""
    try:
        user = pwd.getpwuid(int(name)) if name.isdecimal() else pwd.getpwnam(name or "root")
    except KeyError:
        return 0, 0
    return user.pw_uid, user.pw_gid


def _find_group(name: str) -> int:
    try:
        return int(name) if name.isdecimal() else grp.getgrnam(name or "root").gr_gid
    except KeyError:
        return 0


def _read(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except OSError:  # such as the link of a removed unit
        return b""
