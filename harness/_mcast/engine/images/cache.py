"""The user's cache of unpacked images.

    images/sha256/HEX/rootfs/          the root file system of the image with this digest
    images/sha256/HEX/image.json       its size and default process
    images/sha256/HEX/attributes.json  the owners and capabilities that a guest kernel restores
    images/sources/KEY/source.json     the digest that a source had when it was last prepared
    images/sources/KEY/work/           the workspace, while the source is being prepared

An image is added with a rename, so a partial image is never visible. A process that prepares a source has
an exclusive lock on the source's folder, and a process that uses an image has a shared lock on its folder.
"""

import hashlib
import json
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass
from pathlib import Path

from _mcast import caches
from _mcast.errors import ImageError
from _mcast.files import write_atomically
from ..locks import try_lock
from . import trees
from .prepared import PreparedImage
from .workspace import TIMEOUT_S, ProgressCallback, Workspace

_IMAGE_FILE = "image.json"
_SOURCE_FILE = "source.json"
_WORK = "work"
_LOCK_INTERVAL_S = 0.1

_held: dict[Path, int] = {}
"""The descriptor of the shared lock on each image that this process has used."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceRecord:
    """The image that a source provided. ``fingerprint`` identifies the state of a local source's files."""

    source: str
    fingerprint: str
    digest: str


@dataclass(frozen=True, slots=True, kw_only=True)
class CachedImage:
    """An image in the cache. It has no ``sources`` if all of them have since provided another image."""

    digest: str
    size_bytes: int
    sources: tuple[str, ...]
    root: Path


def folder() -> Path:
    """Return the cache folder for images."""
    return caches.folder("images")


def find(source: str, fingerprint: str) -> PreparedImage | None:
    """Return and hold the cached image of a source. Return None if the source is new or has changed."""
    record = _read_source(_source_folder(source))
    if record is None or record.fingerprint != fingerprint:
        return None
    return hold(record.digest)


def hold(digest: str) -> PreparedImage | None:
    """Return an image, and prevent other processes from removing it until this process has ended.

    Return None if the image is not in the cache.
    """
    place = _image_folder(digest)
    if place not in _held:
        lock = try_lock(place, shared=True)
        if lock is None:
            return None
        _held[place] = lock
    stored = _read_image(place)
    if stored is None:
        _release(place)
        return None
    return stored[0]


@contextmanager
def open_workspace(source: str, on_progress: ProgressCallback) -> Iterator[Workspace]:
    """Wait until no other process prepares a source, and provide an empty workspace. Raises OSError."""
    folder().mkdir(parents=True, exist_ok=True)
    if folder().stat().st_uid != os.geteuid():
        raise ImageError(
            f"the cache {folder()} belongs to another user; set XDG_CACHE_HOME to your own folder"
        )
    folder().chmod(0o700)  # Images contain set-user-ID programs and device files.
    delete_abandoned_workspaces()
    place = _source_folder(source)
    place.mkdir(parents=True, exist_ok=True)
    lock = _wait_for_lock(place, on_progress)
    work = place / _WORK
    try:
        trees.delete(work)
        work.mkdir()
        yield Workspace(folder=work, lock=lock, on_progress=on_progress)
    finally:
        try:
            with suppress(OSError):  # The next preparation tries again.
                trees.delete(work)
        finally:
            os.close(lock)


def store(workspace: Workspace, image: PreparedImage, size_bytes: int, record: SourceRecord) -> PreparedImage:
    """Move an image from its workspace into the cache, and return and hold it. Raises OSError."""
    data = asdict(image) | {"size_bytes": size_bytes}
    del data["root"]  # CI may restore the cache in another folder.
    write_atomically(workspace.bundle / _IMAGE_FILE, json.dumps(data))
    place = _image_folder(image.digest)
    place.parent.mkdir(exist_ok=True)
    if place.exists() and _read_image(place) is None:
        remove(image.digest)
    try:
        workspace.bundle.rename(place)
    except OSError:
        if not place.exists():  # Otherwise, another source has provided the same image.
            raise
    write_atomically(_source_folder(record.source) / _SOURCE_FILE, json.dumps(asdict(record)))
    stored = hold(image.digest)
    if stored is None:
        raise ImageError("another process has locked its folder in the cache; try again")
    return stored


def images() -> list[CachedImage]:
    """Return the cached images, sorted by source."""
    sources: dict[str, list[str]] = {}
    for place in folder().glob("sources/*"):
        if record := _read_source(place):
            sources.setdefault(record.digest, []).append(record.source)
    found = []
    for place in folder().glob("sha256/*"):
        digest = f"sha256:{place.name}"
        stored = _read_image(place)
        size_bytes = stored[1] if stored else 0  # A damaged image is listed so that it can be removed.
        names = tuple(sorted(sources.get(digest, ())))
        found.append(CachedImage(digest=digest, size_bytes=size_bytes, sources=names, root=place / "rootfs"))
    return sorted(found, key=lambda image: (image.sources, image.digest))


def remove(digest: str) -> bool:
    """Remove an image. Return False if another process is using it. Raises OSError."""
    place = _image_folder(digest)
    _release(place)
    lock = try_lock(place)
    if lock is None:
        return not place.exists()
    try:
        # This creates no file, so it also works on a full disk. Without its record, an image is not used.
        (place / _IMAGE_FILE).unlink(missing_ok=True)
        trees.delete(place)
    finally:
        os.close(lock)
    return True


def delete_abandoned_workspaces() -> None:
    """Delete the workspaces that killed processes have left."""
    for work in folder().glob(f"sources/*/{_WORK}"):
        lock = try_lock(work.parent)
        if lock is not None:
            with suppress(OSError):
                trees.delete(work)
            os.close(lock)


def _wait_for_lock(place: Path, on_progress: ProgressCallback) -> int:
    deadline_s = time.monotonic() + TIMEOUT_S
    lock = try_lock(place)
    if lock is None:
        on_progress("waiting for another process")
    while lock is None:
        if time.monotonic() > deadline_s:
            raise ImageError(f"another process has locked {place} for more than {TIMEOUT_S} s")
        time.sleep(_LOCK_INTERVAL_S)
        lock = try_lock(place)
    return lock


def _release(place: Path) -> None:
    if place in _held:
        os.close(_held.pop(place))


def _image_folder(digest: str) -> Path:
    return folder() / "sha256" / digest.removeprefix("sha256:")


def _source_folder(source: str) -> Path:
    return folder() / "sources" / hashlib.sha256(os.fsencode(source)).hexdigest()


def _read_source(place: Path) -> SourceRecord | None:
    try:
        return SourceRecord(**json.loads((place / _SOURCE_FILE).read_bytes()))
    except OSError, ValueError, TypeError:
        return None


def _read_image(place: Path) -> tuple[PreparedImage, int] | None:
    """Return the image in a folder and its size in bytes, or None if the image is missing or damaged."""
    if not (place / "rootfs").is_dir():
        return None
    try:
        data = json.loads((place / _IMAGE_FILE).read_bytes())
        image = PreparedImage(
            root=place / "rootfs",
            digest=data["digest"],
            command=tuple(data["command"]),
            entry_point=tuple(data["entry_point"]),
            environment=tuple((name, value) for name, value in data["environment"]),
            directory=data["directory"],
            uid=data["uid"],
            gid=data["gid"],
            groups=tuple(data["groups"]),
            stop_signal=data["stop_signal"],
            volumes=tuple(data["volumes"]),
            has_health_check=data["has_health_check"],
        )
        return image, data["size_bytes"]
    except OSError, ValueError, TypeError, KeyError:
        return None
