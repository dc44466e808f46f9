"""Seeded cases: a site before and after one or more edits."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from difflib import SequenceMatcher
from functools import cache
from itertools import count, islice
from pathlib import Path
from random import Random

from .sites import EDITS, PLATFORMS, Edit, Site


@dataclass(frozen=True)
class Case:
    """A change. The first edit decides the label; any others are routine, harmless edits.

    ``first_only`` has the files with only the first edit, and ``routine_only`` those with only the others.
    """

    platform: str
    number: int
    edits: tuple[Edit, ...]
    old: dict[str, str]
    new: dict[str, str]
    first_only: dict[str, str]
    routine_only: dict[str, str]
    in_subfolder: bool = False

    @property
    def name(self) -> str:
        return f"{self.platform}:{self.number}"

    @property
    def harmful(self) -> bool:
        return self.edits[0].harmful

    @property
    def description(self) -> str:
        names = " + ".join(edit.name for edit in self.edits)
        return f"{names}{' (in a subfolder)' if self.in_subfolder else ''}: {self.edits[0].reason}"

    def is_edited(self, side: str, name: str, line: int) -> bool:
        """Whether the first edit changes a line of an ``old`` or ``new`` file. Line 0 is the whole file."""
        if line == 0:
            return not self.first_only.get(name)
        files = (self.old, self.first_only) if side == "old" else (self.new, self.routine_only)
        lines, others = (side.get(name, "").splitlines() for side in files)
        blocks = SequenceMatcher(None, lines, others, autojunk=False).get_matching_blocks()
        return line <= len(lines) and not any(start < line <= start + size for start, _, size in blocks)

    def write(self, folder: Path) -> tuple[Path, Path]:
        """Create the folders ``old`` and ``new`` in ``folder`` and return them."""
        for side, files in (("old", self.old), ("new", self.new)):
            (folder / side).mkdir(parents=True)
            for name, text in files.items():
                moved = self.in_subfolder and self.old.get(name) != self.new.get(name)
                path = folder / side / ("building-2" if moved else "") / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(text.encode())
        return folder / "old", folder / "new"


@cache
def supported_edits(platform: str) -> tuple[Edit, ...]:
    """Return the edits that change at least one file of the platform."""
    edits = [edit for edit in EDITS.values() if edit.device in {"", PLATFORMS[platform].device}]
    sites = {edit.needs: Site(PLATFORMS[platform], Random(0), edit.needs) for edit in edits}
    unchanged = {needs: site.files() for needs, site in sites.items()}
    return tuple(edit for edit in edits if sites[edit.needs].files([edit]) != unchanged[edit.needs])


def make_case(seed: int, platform: str, number: int) -> Case:
    """Build one case, independently of all others.

    Even numbers are harmful and odd numbers are harmless. Each label cycles through all of its edits.
    """
    harmful = number % 2 == 0
    candidates = [edit for edit in supported_edits(platform) if edit.harmful == harmful]
    Random(f"{seed} {platform}").shuffle(candidates)
    edit = candidates[number // 2 % len(candidates)]
    rng = Random(f"{seed} {platform} {number}")
    site = Site(PLATFORMS[platform], rng, edit.needs)
    routine = [other for other in supported_edits(platform) if other.routine and other is not edit]
    companions = rng.sample(routine, min(len(routine), rng.choice([0, 0, 0, 1, 4])))
    edits = (edit, *companions)
    in_subfolder = harmful and rng.random() < 0.05
    old, new, first_only, routine_only = (site.files(part) for part in ((), edits, edits[:1], edits[1:]))
    return Case(platform, number, edits, old, new, first_only, routine_only, in_subfolder)


def every_edit(seed: int, platforms: Sequence[str]) -> Iterator[Case]:
    """Yield one case for each edit of each platform."""
    for platform in platforms:
        for parity, harmful in enumerate((True, False)):
            edits = sum(edit.harmful == harmful for edit in supported_edits(platform))
            yield from (make_case(seed, platform, 2 * index + parity) for index in range(edits))


def generate(seed: int, total: int, platforms: Sequence[str]) -> Iterator[Case]:
    """Yield ``total`` cases, taking the platforms in turn."""
    return islice((make_case(seed, platform, number) for number in count() for platform in platforms), total)
