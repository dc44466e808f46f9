"""Return the cached image of a source, and prepare it first if necessary."""

import errno
from itertools import tee
from pathlib import Path
from typing import assert_never

from _mcast.errors import ImageError
from _mcast.image_sources import ImageSource, SourceKind
from _mcast.net.sockets.platform import require_linux
from . import archives, cache, containers, debian, folders, limits, trees
from .prepared import PreparedImage
from .workspace import ProgressCallback, Workspace


def prepare(
    source: ImageSource,
    directory: Path,
    on_progress: ProgressCallback = lambda _: None,
    *,
    refresh: bool = False,
) -> PreparedImage:
    """Return the image of a source. A relative path in the source starts at ``directory``.

    A local source is prepared again whenever its files change, and any source is if ``refresh`` is true.
    Other processes cannot remove the image while this process runs. Raises HostError if a tool is missing,
    and ImageError for any other failure.
    """
    require_linux("an image")

    def report(activity: str) -> None:
        on_progress(f"image {source}: {activity}")

    try:
        return _find_or_create(source.resolve(directory), report, refresh=refresh)
    except ImageError as error:
        raise ImageError(f"cannot prepare the image {source}: {error}") from error
    except OSError as error:
        raise ImageError(f"cannot prepare the image {source}: {_describe(error)}") from error


def _find_or_create(source: ImageSource, on_progress: ProgressCallback, *, refresh: bool) -> PreparedImage:
    name = str(source)
    fingerprint = _fingerprint(source)
    if not refresh and (cached := cache.find(name, fingerprint)):
        return cached
    with cache.open_workspace(name, on_progress) as workspace:
        # Another process may have prepared the image while this process waited for the lock.
        if not refresh and (cached := cache.find(name, fingerprint)):
            return cached
        image = _create(source, workspace)
        size_bytes = limits.check_tree_size(trees.walk(image.root))
        if _fingerprint(source) != fingerprint:
            raise ImageError("it changed while it was being read; try again when it is complete")
        record = cache.SourceRecord(source=name, fingerprint=fingerprint, digest=image.digest)
        return cache.store(workspace, image, size_bytes, record)


def _create(source: ImageSource, workspace: Workspace) -> PreparedImage:
    match source.kind:
        case SourceKind.DEBIAN:
            return debian.bootstrap(source, workspace)
        case SourceKind.REGISTRY:
            return containers.pull(source.location, workspace)
        case SourceKind.ARCHIVE:
            return archives.unpack_archive(Path(source.location), workspace)
        case SourceKind.FOLDER:
            folder = Path(source.location)
            if (folder / containers.LAYOUT_FILE).is_file():
                return containers.unpack_local("oci", folder, workspace)
            return folders.copy_folder(folder, workspace)
        case _:
            assert_never(source.kind)


def _fingerprint(source: ImageSource) -> str:
    """Return the fingerprint of a local source's files, or an empty string for a remote source."""
    if not source.is_local:
        return ""
    path = Path(source.location)
    status = path.stat()
    if source.kind is SourceKind.ARCHIVE:
        if not path.is_file():
            raise ImageError(f'{path} is not a regular file; use "folder" for a folder')
        return trees.fingerprint([trees.Entry(path.name, str(path), status)])
    if not path.is_dir():
        raise ImageError(f'{path} is not a folder; use "archive" for a file')
    measured, entries = tee(folders.list_folder(path))
    limits.check_tree_size(measured)  # This ends the listing of a huge folder early.
    return trees.fingerprint(entries)


def _describe(error: OSError) -> str:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return (
            f"the disk of {cache.folder()} is full; free some space, for example with mcast image remove, "
            "or set XDG_CACHE_HOME to another folder"
        )
    if error.filename is None:
        return str(error)
    return f"{error.filename}: {error.strerror}"
