"""How a kernel's source is changed; ``repeatable``, ``faster`` and ``portable`` have the changes.

Each change names what it replaces by the words that Linux 6.1 to 7.3 have there, and a source in which
these are not found once is refused: a kernel without the change would work, and be another one each time.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from multicast_harness.errors import LabError


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """Puts ``new`` in the place of what ``old`` matches once in ``file``; ``\\g<0>`` in it is that."""

    file: str
    old: str
    new: str
    everywhere: bool = False
    """The words may stand there several times."""
    only_some: bool = False
    """Versions that lack these words do not need the change."""


def change(tree: Path, changes: Iterable[Change]) -> None:
    """Change a source tree. Raises LabError if it has other words than those that are replaced."""
    for one in changes:
        path = tree / one.file
        try:
            text, found = re.subn(one.old, one.new, path.read_text(encoding="utf-8"), flags=re.MULTILINE)
        except OSError as error:
            raise LabError(f"this is no source of Linux: {error}") from error
        if (found > 1 and not one.everywhere) or not (found or one.only_some):
            raise LabError(f"this source cannot be used: {one.file} differs from Linux 6.1 to 7.3")
        path.unlink()  # it may be a link to a source that is not ours
        path.write_text(text, encoding="utf-8")
