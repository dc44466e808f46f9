"""Prepare images in the current directory."""

from collections.abc import Mapping
from pathlib import Path

import pytest

from _mcast.engine.images import cache, preparation
from _mcast.engine.images.prepared import PreparedImage
from _mcast.errors import ImageError
from _mcast.image_sources import parse_source


def prepare(text: str, on_progress=lambda _: None, *, refresh: bool = False) -> PreparedImage:
    return preparation.prepare(parse_source(text), Path.cwd(), on_progress, refresh=refresh)


def write_folder(name: str, files: Mapping[str, bytes]) -> str:
    """Write executable files into a folder, and return the folder as a source."""
    for file, content in files.items():
        path = Path(name, file)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        path.chmod(0o755)
    return f"folder:{name}"


def cached_files() -> list[Path]:
    return [path for path in cache.folder().rglob("*") if not path.is_dir()]


def rejection(text: str) -> str:
    """Return the error for a source, after checking that the attempt has left no file in the cache."""
    with pytest.raises(ImageError) as caught:
        prepare(text)
    assert not cached_files()
    return str(caught.value)
