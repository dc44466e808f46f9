"""Edits of the files of a site."""

import re
import shutil
from collections.abc import Callable, Sequence
from itertools import count
from pathlib import Path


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


def sub(pattern: str, old: str, new: str) -> Edit:
    """Return the edit that calls ``Files.substitute``."""
    return lambda files: files.substitute(pattern, old, new)


def append(pattern: str, text: str) -> Edit:
    """Return the edit that appends text to every file that matches a pattern."""
    return sub(pattern, r"\Z", text)


def write(name: str, text: str) -> Edit:
    """Return the edit that creates or replaces a file."""
    return lambda files: files.write(name, text)


_DESCRIPTION = re.compile(r"""(description |comment=|(?<=\n   )name (?="pve))("[^"\n]*"|'[^'\n]*'|.*)""")


def replace_descriptions(file: Path, texts: Sequence[str] = ()) -> None:
    """Replace the port descriptions in a switch configuration with some texts in turn, or remove them."""
    numbers = count(1)

    def other_text(match: re.Match[str]) -> str:
        number = next(numbers)
        return f'{match[1]}"{texts[number % len(texts)].format(number)}"'

    text = file.read_text()
    if texts:
        file.write_text(_DESCRIPTION.sub(other_text, text))
        return
    # RouterOS has other settings on the same line.
    text = re.sub(r' comment=("[^"]*"|\S+)', "", text)
    text = re.sub(r"^set \[[^]]*\]\n", "", text, flags=re.MULTILINE)
    marked = _DESCRIPTION.sub("\0", text)
    file.write_text("".join(line for line in marked.splitlines(keepends=True) if "\0" not in line))
