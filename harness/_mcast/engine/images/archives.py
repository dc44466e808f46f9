"""Check an archive from ``docker save`` or in OCI format, and present it to skopeo."""

import io
import lzma
import tarfile
import zlib
from compression.zstd import ZstdError
from pathlib import Path

from _mcast.errors import ImageError
from . import containers, limits
from .prepared import PreparedImage
from .workspace import Workspace


def unpack_archive(path: Path, workspace: Workspace) -> PreparedImage:
    """Unpack the image in an archive, which may be compressed."""
    workspace.on_progress("reading the archive")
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
    except (tarfile.TarError, EOFError, zlib.error, lzma.LZMAError, ZstdError) as error:
        raise ImageError("the file is truncated or is not a tar archive; save the image again") from error
    raise ImageError(
        "the archive has no manifest, so it is truncated or is not a container image; create it with "
        'docker save, or extract a root file system and specify it as a "folder"'
    )


def _decompress(path: Path, archive: tarfile.TarFile, workspace: Workspace) -> Path:
    """Return an uncompressed archive, because skopeo 1.9 fails on some valid gzip files.

    tar would also need a separate program for each compression format.
    """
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
    source = _decompress(path, archive, workspace)
    command = ("tar", "--no-same-owner", "--no-same-permissions", "-C", layout.name, "-xf", str(source))
    workspace.run("extracting the archive", command, output=layout)
    return layout
