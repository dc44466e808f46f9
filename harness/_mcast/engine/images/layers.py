"""Read the file attributes in the headers of an image's layers, which an ordinary user cannot extract."""

import stat
import tarfile
from collections.abc import Iterable
from functools import cache
from pathlib import Path, PurePosixPath

from _mcast.errors import ImageError
from . import trees
from .attributes import CAPABILITIES, FileAttributes


def read_layers(layers: Iterable[Path], root: Path) -> dict[str, FileAttributes]:
    """Return the attributes in the tar archives that have been extracted, in order, into ``root``."""

    @cache
    def resolve_folder(folder: PurePosixPath) -> Path:
        resolved = trees.resolve(root, folder)
        return Path(folder) if resolved is None else resolved.relative_to(root)

    def resolve(name: str) -> str:
        path = PurePosixPath(name)
        return str(resolve_folder(path.parent) / path.name)

    found: dict[str, FileAttributes] = {}
    for layer in layers:
        for member in _list_members(layer):
            text = member.pax_headers.get(f"SCHILY.xattr.{CAPABILITIES}", "")
            capabilities = text.encode(errors="surrogateescape")
            own = FileAttributes(member.uid, member.gid, stat.S_IMODE(member.mode), capabilities.hex())
            found[resolve(member.name)] = found.get(resolve(member.linkname), own) if member.islnk() else own
    return found


def _list_members(layer: Path) -> list[tarfile.TarInfo]:
    try:
        with tarfile.open(layer) as archive:
            return archive.getmembers()
    except tarfile.TarError as error:
        raise ImageError(f"cannot read the owners of its files: {error}") from error
