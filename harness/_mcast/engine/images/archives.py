"""Check an archive from ``docker save`` or in OCI format, and present it to skopeo."""

import io
import lzma
import tarfile
import zlib
from pathlib import Path

from _mcast.errors import ImageError
from . import containers, limits
from .prepared import PreparedImage
from .workspace import Workspace, require_tools

_ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"


def unpack_archive(path: Path, workspace: Workspace) -> PreparedImage:
    """Unpack the image in an archive, which may be compressed."""
    workspace.on_progress("reading the archive")
    path = _decompress_zstd(path, workspace)
    try:
        with tarfile.open(path) as archive:
            limits.check_size(member.size for member in archive)
            names = {member.name.removeprefix("./") for member in archive}
            # An archive may contain both formats.
            if "manifest.json" in names:
                uncompressed = _decompress(path, archive, workspace)
                return containers.unpack_local("docker-archive", uncompressed, workspace)
            if containers.LAYOUT_FILE in names:
                return containers.unpack_local("oci", _extract_layout(path, archive, workspace), workspace)
    except (tarfile.TarError, EOFError, zlib.error, lzma.LZMAError) as error:
        raise ImageError("the file is truncated or is not a tar archive; save the image again") from error
    raise ImageError(
        "the archive has no manifest, so it is truncated or is not a container image; create it with "
        'docker save, or extract a root file system and specify it as a "folder"'
    )


def _decompress_zstd(path: Path, workspace: Workspace) -> Path:
    """Return an archive that ``tarfile`` can read. Other formats than zstd are returned unchanged."""
    with path.open("rb") as file:
        if file.read(len(_ZSTD_MAGIC)) != _ZSTD_MAGIC:
            return path
    require_tools("zstd")
    uncompressed = workspace.folder / "zstd/image.tar"
    uncompressed.parent.mkdir()
    command = ("zstd", "--decompress", "--quiet", "-o", str(uncompressed), str(path))
    workspace.run("decompressing the archive", command, output=uncompressed.parent)
    return uncompressed


def _decompress(path: Path, archive: tarfile.TarFile, workspace: Workspace) -> Path:
    """Return an uncompressed archive, because skopeo 1.9 fails on some valid gzip files."""
    if isinstance(archive.fileobj, io.BufferedReader):
        return path
    uncompressed = workspace.folder / "uncompressed.tar"
    with tarfile.open(uncompressed, "w") as copy:
        for member in archive:
            copy.addfile(member, archive.extractfile(member) if member.isfile() else None)
    return uncompressed


def _extract_layout(path: Path, archive: tarfile.TarFile, workspace: Workspace) -> Path:
    """Return the layout in an OCI archive. skopeo 1.9 would need root to restore the owners of its files."""
    if not all(member.isfile() or member.isdir() for member in archive):
        raise ImageError("the OCI archive has a link or a special file outside its layers; save it again")
    layout = workspace.folder / "extracted"
    layout.mkdir()
    command = ("tar", "--no-same-owner", "--no-same-permissions", "-C", layout.name, "-xf", str(path))
    workspace.run("extracting the archive", command, output=layout)
    return layout
