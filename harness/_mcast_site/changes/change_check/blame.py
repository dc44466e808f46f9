"""Find the changed configuration lines that cause a failure, by reverting lines and checking the result
again.
"""

import re
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import SequenceMatcher
from functools import cached_property
from itertools import zip_longest
from typing import NamedTuple

from _mcast.errors import HarnessError
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.file_sets import NetworkFiles
from _mcast_site.ingest.bundles.service_files import is_proxmox_file
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.redaction import redacted_lines
from _mcast_site.ingest.file_parser import FileParser, InputFile
from _mcast_site.ingest.host_inputs import RunningState
from .inputs.snapshot_files import read_file
from .pairing import pair_files

_WORD = re.compile(r"[\w.:]+")
IsRepaired = Callable[[Sequence[InputFile]], bool]


@dataclass(frozen=True, slots=True, kw_only=True)
class Culprit:
    """A changed configuration line that causes a failure.

    ``change`` is "added", "changed" or "removed". The line number refers to the old file for a removed line,
    and to the new file otherwise. ``line`` is 0 if the whole file is responsible.
    """

    file: str
    line: int
    change: str
    text: str = ""


class _Row(NamedTuple):
    """The indexes of one line in the old and the new file. An index is None if that file lacks the line."""

    old: int | None
    new: int | None
    differs: bool


@dataclass(frozen=True, slots=True)
class _Edit:
    """A changed line, identified by its indexes in the old and new versions of a file.

    If both indexes are None, the edit stands for a replacement of the whole file.
    """

    file: _FilePair
    old: int | None = None
    new: int | None = None


@dataclass(frozen=True, eq=False)
class _FilePair:
    old: InputFile | None
    new: InputFile | None

    @cached_property
    def rows(self) -> list[_Row]:
        """The line-by-line alignment of the old and new versions of a file."""
        assert self.old is not None and self.new is not None
        old_lines = [line.strip() for line in self.old.lines]
        new_lines = [line.strip() for line in self.new.lines]
        matcher = SequenceMatcher(None, old_lines, new_lines)
        rows: list[_Row] = []
        for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
            old_block = range(old_start, old_end)
            new_block = range(new_start, new_end)
            if tag == "equal":
                for old_index, new_index in zip(old_block, new_block, strict=True):
                    rows.append(_Row(old_index, new_index, differs=False))
            else:
                for removed_index, added_index in _align(old_block, new_block, old_lines, new_lines):
                    rows.append(_Row(removed_index, added_index, differs=True))
        return rows

    @cached_property
    def edits(self) -> list[_Edit]:
        """The changed lines, except those that are known to be irrelevant."""
        whole_file = _Edit(self)
        if self.old is None or self.new is None or not self.old.lines or not self.new.lines:
            return [whole_file]
        if isinstance(self.old.member, RunningState) != isinstance(self.new.member, RunningState):
            return [whole_file]  # A transcript of the running state cannot be mixed with a file.
        ignored_old = _irrelevant_lines(self.old)
        ignored_new = _irrelevant_lines(self.new)
        edits = []
        for row in self.rows:
            is_irrelevant = row.old in ignored_old and row.new in ignored_new
            if row.differs and not is_irrelevant:
                edits.append(_Edit(self, row.old, row.new))
        return _without_added_headers(edits, self.new.lines)

    def is_copy_of(self, other: _FilePair) -> bool:
        """Return whether two pairs are the same file, which all nodes of Proxmox VE may have a copy of."""
        if self is other:
            return True
        if not (self.old and self.new and other.old and other.new and is_proxmox_file(self.new.member)):
            return False
        return (self.old.digest, self.new.digest) == (other.old.digest, other.new.digest)

    def reverted(self, edits: Collection[_Edit]) -> InputFile | None:
        """Return the new version of a configuration file with the given edits reverted."""
        whole_file = _Edit(self)
        if self.old is None or self.new is None or whole_file in edits:
            return self.old
        lines = self._reverted_lines(self.old.lines, self.new.lines, edits)
        if isinstance(self.new.member, RunningState) and isinstance(self.old.member, RunningState):
            member: Member = self.new.member.mixed_with(self.old.member, lines)
        else:
            member = self.new.member.with_text("\n".join(lines) + "\n")
        return read_file(self.new.name, member, FileParser(self.new.network_tool), self.old)

    def _reverted_lines(
        self, old_lines: Sequence[str], new_lines: Sequence[str], edits: Collection[_Edit]
    ) -> list[str]:
        """Take the lines of the given edits from the old file, and all other lines from the new file."""
        # A restored line needs the headers of its blocks, even if the change removed those too.
        needed_headers: set[int] = set()
        for edit in edits:
            if edit.file is self:
                needed_headers.update(_block_headers(old_lines, edit.old))

        reverted_rows = self._reverted_rows(edits)
        lines = []
        for row in self.rows:
            is_needed_header = row.new is None and row.old in needed_headers
            if row in reverted_rows or is_needed_header:
                if row.old is not None:
                    lines.append(old_lines[row.old])
            elif row.new is not None:
                lines.append(new_lines[row.new])
        return lines

    def _reverted_rows(self, edits: Collection[_Edit]) -> set[_Row]:
        """Return the rows of some edits, and of the irrelevant lines that were removed after them."""
        relevant_edits = set(self.edits)
        rows = set()
        is_reverting = False
        for row in self.rows:
            edit = _Edit(self, row.old, row.new)
            is_removed = row.differs and row.new is None
            if edit in relevant_edits:
                is_reverting = edit in edits
            elif not is_removed:
                # A removed irrelevant line, such as a closing brace, follows the changed line before it.
                # Any other line ends the reverted part.
                is_reverting = False
            if is_reverting:
                rows.add(row)
        return rows


def _without_added_headers(edits: Sequence[_Edit], new_lines: Sequence[str]) -> list[_Edit]:
    """Omit the added lines that open a block which contains further edits.

    Reverting only such a line would move the contents of its block to the previous block.
    """
    headers: set[int] = set()
    for edit in edits:
        headers.update(_block_headers(new_lines, edit.new))
    revertible = []
    for edit in edits:
        is_added_header = edit.old is None and edit.new in headers
        if not is_added_header:
            revertible.append(edit)
    return revertible


def _indentation(line: str) -> int:
    return len(line) - len(line.lstrip())


def _block_headers(lines: Sequence[str], index: int | None) -> Iterator[int]:
    """Yield the indexes of the header lines of all indented configuration blocks that enclose a line."""
    if index is None:
        return
    depth = _indentation(lines[index])
    for above in reversed(range(index)):
        if depth == 0:
            return
        line = lines[above]
        if line.strip() and _indentation(line) < depth:
            depth = _indentation(line)
            yield above


def _align(
    before: range, after: range, old: Sequence[str], new: Sequence[str]
) -> Iterator[tuple[int | None, int | None]]:
    """Match the old and new lines of a replaced block by their first word.

    Unmatched old lines count as removed, and unmatched new lines count as added.
    """
    old_words = [old[index].partition(" ")[0] for index in before]
    new_words = [new[index].partition(" ")[0] for index in after]
    matcher = SequenceMatcher(None, old_words, new_words)
    for tag, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        removed = before[old_start:old_end]
        added = after[new_start:new_end]
        # A single line that replaces a single line counts as edited, even if its keyword differs.
        if tag == "equal" or len(removed) == len(added) == 1:
            yield from zip_longest(removed, added)
            continue
        for index in removed:
            yield index, None
        for index in added:
            yield None, index


def _irrelevant_lines(file: InputFile) -> set[int | None]:
    """Return the indexes of the lines in a configuration file that cannot affect traffic.

    The result also contains None, which represents a line that is absent from this version of the file.
    """
    indexes: set[int | None] = {None}
    for index, text in enumerate(file.lines):
        if text.strip() in {"", "}"}:
            indexes.add(index)
    for configuration in file.configurations:
        coverage = configuration.coverage
        for line, status, _ in coverage:
            if status is LineStatus.WITHOUT_INFLUENCE and coverage.impact(line) is Impact.NONE:
                indexes.add(line.number - 1)
    return indexes


class Blame:
    """Searches the differences between old and new configuration files for the lines that cause a failure."""

    def __init__(self, old: Sequence[InputFile], new: Sequence[InputFile]) -> None:
        self._pairs = [_FilePair(*pair) for pair in pair_files(old, new)]
        self._last_result: list[_Edit] = []

    @property
    def last_places(self) -> set[tuple[str, int]]:
        """The file and the number of each line in the last result, in both versions of a changed line."""
        edits = self._with_copies(self._last_result)
        edits += [replace(edit, new=None) for edit in edits if edit.old is not None]
        return {(culprit.file, culprit.line) for culprit in map(_culprit, edits)}

    def _with_copies(self, edits: Sequence[_Edit]) -> list[_Edit]:
        """Extend some edits to all copies of their files."""
        extended = []
        for edit in edits:
            extended += [replace(edit, file=pair) for pair in self._pairs if pair.is_copy_of(edit.file)]
        return extended

    def find(
        self, is_repaired: IsRepaired, is_involved: Callable[[InputFile], bool], max_trials: int
    ) -> tuple[Culprit, ...]:
        """Return a set of changed configuration lines that repair a failure when they are reverted.

        The set is minimal unless the search stops after ``max_trials`` attempts. ``is_involved`` selects the
        files that can affect the failure. The result is stored as the first candidate of the next search.
        """
        edits = self._candidate_edits(is_involved)
        trials = 0

        def repairs(reverted: Sequence[_Edit]) -> bool:
            nonlocal trials
            trials += 1
            return trials <= max_trials and self._is_repaired_by_reverting(reverted, is_repaired)

        # Several failures often have one cause, so the result of the previous search is tried first.
        would_narrow_search = 0 < len(self._last_result) < len(edits)
        if would_narrow_search and repairs(self._last_result):
            edits = self._last_result
        self._last_result = _minimise(base=[], candidates=edits, repairs=repairs)
        culprits = [_culprit(edit) for edit in self._with_copies(self._last_result)]
        return tuple(dict.fromkeys(culprits))

    def lines_with(self, addresses: Collection[str]) -> tuple[Culprit, ...]:
        """Return the added and changed lines that contain one of some addresses."""
        edits = [edit for edit in self._candidate_edits(lambda _file: True) if edit.new is not None]
        culprits = map(_culprit, edits)
        return tuple(each for each in culprits if any(word in addresses for word in _WORD.findall(each.text)))

    def _candidate_edits(self, is_involved: Callable[[InputFile], bool]) -> list[_Edit]:
        """Return the edits of the changed files that can affect a failure, with the removals last."""
        edits: list[_Edit] = []
        for pair in self._pairs:
            if pair.old is not None and pair.new is not None and pair.old.digest == pair.new.digest:
                continue
            if any(pair.is_copy_of(earlier) for earlier in {edit.file for edit in edits}):
                continue
            versions = [file for file in (pair.old, pair.new) if file is not None]
            if any(is_involved(file) for file in versions):
                edits += pair.edits
        edits.sort(key=lambda edit: edit.new is None)  # of two sufficient lines, prefer one in the new file
        return edits

    def _is_repaired_by_reverting(self, edits: Sequence[_Edit], is_repaired: IsRepaired) -> bool:
        """Return whether reverting some edits repairs the failure."""
        chosen = set(self._with_copies(edits))
        edited_pairs = {edit.file for edit in chosen}
        try:
            files = []
            for pair in self._pairs:
                file = pair.reverted(chosen) if pair in edited_pairs else pair.new
                if file is not None:
                    files.append(file)
            return is_repaired(files)
        except HarnessError:  # a partly reverted file need not be valid
            return False


def _minimise(
    base: list[_Edit], candidates: list[_Edit], repairs: Callable[[Sequence[_Edit]], bool]
) -> list[_Edit]:
    """Return a minimal subset of ``candidates`` that must be reverted to repair a failure.

    The edits in ``base`` are always reverted as well. Reverting ``base`` and all candidates must be known to
    repair the failure.
    """
    if len(candidates) <= 1:
        return candidates
    middle = len(candidates) // 2
    first, second = candidates[:middle], candidates[middle:]
    for half in (first, second):
        if repairs(base + half):
            return _minimise(base=base, candidates=half, repairs=repairs)

    # Neither half suffices, so each half is minimised while the needed edits of the other are reverted.
    from_first = _minimise(base=base + second, candidates=first, repairs=repairs)
    from_second = _minimise(base=base + from_first, candidates=second, repairs=repairs)
    return from_first + from_second


def _culprit(edit: _Edit) -> Culprit:
    """Return the location and the redacted text of an edit."""
    pair = edit.file
    if edit.old is None and edit.new is None:
        file = pair.new or pair.old
        assert file is not None
        return Culprit(file=str(file.path), line=0, change=_kind_of_change(pair.old, pair.new))

    if edit.new is None:
        file, index = pair.old, edit.old
    else:
        file, index = pair.new, edit.new
    assert file is not None and index is not None
    culprit = Culprit(
        file=str(file.path),
        line=index + 1,
        change=_kind_of_change(edit.old, edit.new),
        text=quote(_redacted_text(file, index)),
    )
    if isinstance(file.member, NetworkFiles):
        return _in_original_file(culprit, file.member, pair.new)
    return culprit


def _kind_of_change(old: object, new: object) -> str:
    """Return "removed", "added" or "changed" for a file or line. A missing version is None."""
    if new is None:
        return "removed"
    if old is None:
        return "added"
    return "changed"


def _redacted_text(file: InputFile, index: int) -> str:
    """Return a line without its secrets, or as it is if it belongs to no parsed configuration."""
    for configuration in file.configurations:
        text = redacted_lines(configuration.coverage).get(index + 1)
        if text:
            return text
    return file.lines[index]


def _in_original_file(culprit: Culprit, joined: NetworkFiles, new: InputFile | None) -> Culprit:
    """Convert a position in the joined network files of a host to the file and the line that the user sees.

    If the change removes the ``source`` line that included this file, return that line instead.
    """
    file, line = joined.locate(culprit.line)
    if new is not None and isinstance(new.member, NetworkFiles):
        remaining_lines = {include.text for include in new.member.includes}
        remaining_lines.update(text.strip() for text in new.lines)
        for include in joined.includes:
            is_removed = include.text not in remaining_lines
            if is_removed and file in include.names:
                return Culprit(file=include.file, line=include.line, change="removed", text=include.text)
    return replace(culprit, file=file, line=line)
