"""The description of a procedure, and the editor that derives its files from a sample site."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

SITES = Path(__file__).with_name("sites")


class Files:
    """A folder with the files of a site. A pattern is a glob that must match at least one file."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def substitute(self, pattern: str, old: str, new: str) -> None:
        """Replace a multiline regular expression in every file that matches a pattern."""
        paths = sorted(self.folder.glob(pattern))
        assert paths, pattern
        for path in paths:
            text, count = re.subn(old, new, path.read_text(), flags=re.MULTILINE)
            assert count, f"{path} does not contain {old}"
            path.write_text(text)

    def write(self, name: str, text: str) -> None:
        """Create or replace a file."""
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def read(self, name: str) -> str:
        """Return the contents of a file."""
        return (self.folder / name).read_text()

    def copy(self, source: str, target: str) -> None:
        """Copy a folder."""
        shutil.copytree(self.folder / source, self.folder / target)

    def remove(self, pattern: str) -> None:
        """Delete the files and folders that match a pattern."""
        paths = sorted(self.folder.glob(pattern))
        assert paths, pattern
        for path in paths:
            shutil.rmtree(path) if path.is_dir() else path.unlink()


Edit = Callable[[Files], None]


@dataclass(frozen=True, kw_only=True)
class Version:
    """One way to perform a procedure.

    ``edits`` turn OLD into NEW, and ``steps`` is the order, if it is given.

    ``interim`` turns OLD into the folder "interim", to which the steps may refer.
    """

    edits: Sequence[Edit] = ()
    steps: Sequence[str] = ()
    interim: Sequence[Edit] = ()
    options: Sequence[str] = ()


@dataclass(frozen=True, kw_only=True)
class Procedure:
    """A procedure.

    ``preparation`` turns the sample site into OLD. ``mistake`` describes the mistaken version.
    """

    name: str
    source: str
    site: str
    mistake: str
    correct: Version
    mistaken: Version
    preparation: Sequence[Edit] = ()

    def write(self, version: Version, folder: Path) -> list[str]:
        """Write the files of a version to ``folder``, and return the arguments of mcast rehearse."""
        for name, edits in (("old", ()), ("new", version.edits), ("interim", version.interim)):
            if edits or name == "old":
                shutil.copytree(SITES / self.site, folder / name)
                for edit in (*self.preparation, *edits):
                    edit(Files(folder / name))
        arguments = ["old", "new"] if version.edits else ["old"]
        if version.steps:
            (folder / "steps.txt").write_text("\n".join(version.steps) + "\n")
            arguments += ("--steps", "steps.txt")
        return [*arguments, *version.options]


def sub(pattern: str, old: str, new: str) -> Edit:
    """Return the edit that calls ``Files.substitute``."""
    return lambda files: files.substitute(pattern, old, new)
