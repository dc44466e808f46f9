"""Give each test an empty image cache."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from _mcast.engine.images import cache


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.chdir(tmp_path)
    yield
    for image in cache.images():
        cache.remove(image.digest)


@pytest.fixture
def container_tools() -> None:
    for tool in ("skopeo", "umoci"):
        if shutil.which(tool) is None:
            pytest.skip(f"{tool} is not installed; fix: sudo .ci/install {tool}")
