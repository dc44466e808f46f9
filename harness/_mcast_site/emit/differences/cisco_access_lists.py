"""Edits an access list in place on Cisco IOS, NX-OS and Arista EOS, while it remains bound to its ports.

The new permits are inserted first, then the new denies. The old denies are removed next, and the old permits
last. A packet that both versions permit is therefore permitted after every command. The exception is a permit
that moves, because a device does not accept the same entry twice.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby, pairwise

from _mcast_site.ingest.tickets.cisco_access_lists import RULE, is_remark, sequenced_entries, split_sequence
from _mcast_site.ingest.tickets.cisco_settings import EOS, IOS
from _mcast_site.ingest.tickets.editor import Entry
from .cisco_blocks import CiscoDraft, write_block
from .model import Edit, UnwritableError

_INCREMENT = 10


@dataclass(slots=True)
class _Row:
    """An entry of the old version, of the new version or of both, with its number during the change."""

    rule: str
    old: Entry | None = None
    new: Entry | None = None
    number: int = 0

    @property
    def is_permit(self) -> bool:
        return self.rule.startswith("permit")


def write_access_list(draft: CiscoDraft, present: Entry, wanted: Entry) -> None:
    """Write the commands that give an existing list the entries of ``wanted``."""
    context, platform = (wanted.text,), draft.dialect.platform
    rows = _align(sequenced_entries(present.children, platform), sequenced_entries(wanted.children, platform))
    if not all(row.old and row.new for row in rows):
        _write_rules(draft, context, rows)
    write_block(draft, context, _other_lines(present, platform), _other_lines(wanted, platform))


def _other_lines(block: Entry, platform: str) -> Entry:
    """Return the settings of a list, and on IOS its remarks, whose position cannot be chosen."""
    lines = [entry for entry in block.children if not RULE.match(entry.text)]
    if platform == IOS:
        lines += [entry for entry in block.children if is_remark(entry.text)]
    return Entry(text=block.text, children=lines)


def _align(old: Sequence[Entry], new: Sequence[Entry]) -> list[_Row]:
    """Merge two lists along their longest common subsequence, in which a permit outweighs all other lines."""
    before = [_Row(split_sequence(entry.text)[1], old=entry) for entry in old]
    after = [_Row(split_sequence(entry.text)[1], new=entry) for entry in new]
    # scores[i][j] is the weight of the best alignment of before[i:] and after[j:].
    scores = [[0] * (len(after) + 1) for _ in range(len(before) + 1)]
    for i in reversed(range(len(before))):
        weight = len(before) if before[i].is_permit else 1
        for j in reversed(range(len(after))):
            if before[i].rule == after[j].rule:
                scores[i][j] = scores[i + 1][j + 1] + weight
            else:
                scores[i][j] = max(scores[i + 1][j], scores[i][j + 1])

    rows, i, j = [], 0, 0
    while i < len(before) and j < len(after):
        if before[i].rule == after[j].rule:
            rows.append(_Row(before[i].rule, old=old[i], new=new[j]))
            i, j = i + 1, j + 1
        elif scores[i][j + 1] >= scores[i + 1][j]:
            rows.append(after[j])
            j += 1
        else:
            rows.append(before[i])
            i += 1
    return [*rows, *before[i:], *after[j:]]


def _write_rules(draft: CiscoDraft, context: tuple[str, ...], rows: Sequence[_Row]) -> None:
    if _use_saved_numbers(rows):
        _edit(draft, context, rows)
        return
    # IOS may hide the numbers, and they change at every restart, so only a resequence makes them known.
    # An entry without a number is appended, which needs no resequence.
    last_old = max((index for index, row in enumerate(rows) if row.old), default=0)
    has_numbers = any(_saved_number(row.old) or _saved_number(row.new) for row in rows)
    is_appended = all(row.old for row in rows[:last_old]) and bool(rows[0].old or not rows[last_old].old)
    if is_appended and not has_numbers and not any(is_remark(row.rule) for row in rows):
        _edit(draft, context, rows)
        return

    increment = _assign_numbers(rows)
    _resequence(draft, context, increment, increment)
    _edit(draft, context, rows)
    numbers = [_saved_number(row.new) for row in rows if row.new]
    increments = {second - first for first, second in pairwise(numbers)} or {_INCREMENT}
    if numbers and all(numbers) and len(increments) == 1 and min(increments) > 0:
        _resequence(draft, context, numbers[0], min(increments))
        return
    _resequence(draft, context, _INCREMENT, _INCREMENT)
    if any(numbers):
        name = context[0].split()[-1]
        draft.notes.append(f"The entries of {name} get other sequence numbers than in {draft.new.source}.")


def _saved_number(entry: Entry | None) -> int:
    return split_sequence(entry.text)[0] if entry else 0


def _use_saved_numbers(rows: Sequence[_Row]) -> bool:
    """Give each row the number from its file. Return False if a number is missing, changes or is reused."""
    numbers: list[int] = []
    for row in rows:
        own = {_saved_number(entry) for entry in (row.old, row.new) if entry}
        if len(own) > 1 or 0 in own:
            return False
        numbers += own
    if len(set(numbers)) < len(numbers):
        return False
    for row, number in zip(rows, numbers, strict=True):
        row.number = number
    return True


def _assign_numbers(rows: Sequence[_Row]) -> int:
    """Number the old entries at an increment that leaves room for the new entries, and return it."""
    runs = [(is_old, list(run)) for is_old, run in groupby(rows, lambda row: row.old is not None)]
    longest = max((len(run) for is_old, run in runs if not is_old), default=0)
    increment = _INCREMENT * (longest // _INCREMENT + 1)
    last_old = 0
    for is_old, run in runs:
        for position, row in enumerate(run, 1):
            row.number = last_old + position * (increment if is_old else increment // (len(run) + 1))
        if is_old:
            last_old = run[-1].number
    return increment


def _resequence(draft: CiscoDraft, context: tuple[str, ...], first: int, increment: int) -> None:
    words, platform = context[0].split(), draft.dialect.platform
    family, name = words[0], words[-1]
    if platform == EOS:
        draft.enter(Edit(text=f"resequence {first} {increment}", context=context))
    elif platform != IOS:
        draft.enter(Edit(text=f"resequence {family} access-list {name} {first} {increment}"))
    elif family == "ip":
        draft.enter(Edit(text=f"ip access-list resequence {name} {first} {increment}"))
    else:
        raise UnwritableError(f"IOS cannot renumber the {family} access list {name}")


def _edit(draft: CiscoDraft, context: tuple[str, ...], rows: Sequence[_Row]) -> None:
    additions = [row for row in rows if row.old is None]
    if all(row.number for row in additions):
        additions.sort(key=lambda row: not row.is_permit)
    removals = sorted((row for row in rows if row.new is None), key=lambda row: row.is_permit)

    def remove(row: _Row) -> None:
        # The text identifies a rule even if the device has other numbers. Remarks can have the same text.
        assert row.old is not None
        draft.remove(f"no {row.number if is_remark(row.rule) else row.rule}", row.old, context)
        removals.remove(row)

    for row in additions:
        assert row.new is not None
        if moved := next((other for other in removals if other.rule == row.rule), None):
            remove(moved)
        draft.add(f"{row.number} {row.rule}" if row.number else row.rule, row.new, context)
    for row in list(removals):
        remove(row)
