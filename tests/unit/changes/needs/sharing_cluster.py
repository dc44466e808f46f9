"""A cluster whose versions share their unchanged files, so that each file is parsed only once."""

import re
from collections.abc import Iterable
from dataclasses import replace
from fnmatch import fnmatch
from pathlib import Path

from _mcast_site.ingest.file_parser import FileParser
from _mcast_site.ingest.load import Site, load_site
from support.sites.editing import Edit, Files
from tests.unit.changes.needs.three_nodes import Cluster


class _MemoryFiles(Files):
    """The files of a site as texts, by their relative paths."""

    def __init__(self, texts: dict[str, str]) -> None:
        self.texts = dict(texts)

    def _matching(self, pattern: str) -> list[str]:
        names = [name for name in self.texts if fnmatch(name, pattern) or fnmatch(name, f"{pattern}/*")]
        assert names, pattern
        return names

    def substitute(self, pattern: str, old: str, new: str) -> None:
        for name in self._matching(pattern):
            self.texts[name], count = re.subn(old, new, self.texts[name], flags=re.MULTILINE)
            assert count, f"{name} does not contain {old}"

    def write(self, name: str, text: str) -> None:
        self.texts[name] = text

    def read(self, name: str) -> str:
        return self.texts[name]

    def remove(self, pattern: str) -> None:
        for name in self._matching(pattern):
            del self.texts[name]


class SharingCluster(Cluster):
    """Stores each version of a device's files in one folder, and loads a site from several such folders."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        original = Path(super().site().arguments[0])
        paths = sorted(path for path in original.rglob("*") if path.is_file())
        self._original = {path.relative_to(original).as_posix(): path.read_text() for path in paths}
        self._parser = FileParser()
        self._folders: dict[tuple[tuple[str, str], ...], Path] = {}
        self._sites: dict[tuple[tuple[str, str], ...], Site] = {}

    def site(self, edits: Iterable[Edit] = ()) -> Site:
        """Return the site with some edits. Equal files yield the same object."""
        files = _MemoryFiles(self._original)
        for edit in edits:
            edit(files)
        texts = tuple(sorted(files.texts.items()))
        if texts not in self._sites:
            by_device: dict[str, list[tuple[str, str]]] = {}
            for name, text in texts:
                by_device.setdefault(name.partition("/")[0], []).append((name, text))
            folders = [self._store(tuple(own)) for own in by_device.values()]
            self._sites[texts] = replace(load_site(folders), parser=self._parser)
        return self._sites[texts]

    def _store(self, texts: tuple[tuple[str, str], ...]) -> Path:
        """Return the folder that contains the files of one device."""
        if texts not in self._folders:
            files = Files(self._folder / f"files{len(self._folders)}")
            for name, text in texts:
                files.write(name, text)
            self._folders[texts] = files.folder
        return self._folders[texts]
