"""A cluster whose versions share their parsed files, because most rows edit only one device."""

import shutil
import tempfile
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import pytest
from multicast_harness._internal.ingest.file_parser import FileParser
from multicast_harness._internal.ingest.load import Site, load_site

from support.sites.editing import Edit, Files
from tests.unit.changes.needs.three_nodes import Cluster


class SharingCluster(Cluster):
    """Parses each version of a device only once."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        (self._original,) = super().site().arguments
        self._parser = FileParser()
        self._first_copies: dict[tuple[tuple[Path, bytes], ...], Path] = {}
        self._sites: dict[tuple[Edit, ...], Site] = {}

    def site(self, edits: Iterable[Edit] = ()) -> Site:
        """Load one version from the first copy of each device, whose files the parser already knows."""
        key = tuple(edits)
        if key not in self._sites:
            files = Files(Path(tempfile.mkdtemp(dir=self._folder)))
            shutil.copytree(self._original, files.folder, dirs_exist_ok=True, copy_function=shutil.copyfile)
            for edit in key:
                edit(files)
            devices = [self._first_copy(device) for device in sorted(files.folder.iterdir())]
            self._sites[key] = replace(load_site(devices), parser=self._parser)
        return self._sites[key]

    def _first_copy(self, device: Path) -> Path:
        """Return the earliest file or folder that has the same name and contents."""
        files = [path for path in (device, *sorted(device.rglob("*"))) if path.is_file()]
        contents = tuple((path.relative_to(device.parent), path.read_bytes()) for path in files)
        return self._first_copies.setdefault(contents, device)


@pytest.fixture(scope="session")
def cached_cluster(tmp_path_factory) -> Cluster:
    """A healthy cluster, for tests that do not modify the loaded sites."""
    return SharingCluster(tmp_path_factory.mktemp("cluster"))
