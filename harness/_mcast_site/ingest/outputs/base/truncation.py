"""Find outputs that were truncated by a pager or ``head``. The missing part could hide a fault."""

import re
from collections.abc import Container, Iterator, Sequence

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.observation import Place
from .symptoms import is_prose
from .text import Line, parse_heading, parse_prompt

_AT_PAGER = "an output ends at a pager prompt, so the rest of it is missing"
_PARTIAL_ADDRESSES = re.compile(r"\bip (?:-\S+ )*a(?:d\w*)?\b[^|]*\| *(?:head|tail|grep (?:-\w+ )*-\w*[ACm])")


def cut_outputs(lines: Sequence[Line], source: str, pagers: Container[int]) -> Iterator[Gap]:
    """Yield a gap for each truncated output. ``pagers`` contains the lines that have a pager prompt."""
    waiting: Place | None = None
    is_unit = False
    for line in lines:
        if line.number in pagers:
            waiting = Place(source=source, line=line.number)
        if not line.text:
            continue
        typed = parse_prompt(line.text) if waiting or is_unit or "|" in line.text else None
        if waiting and (typed or _is_heading(line.text) or is_prose(line.text)):
            yield _pager_gap(waiting, is_unit=is_unit)
        waiting = None
        is_unit = typed is None and (is_unit or line.text.lstrip().startswith("Active: "))
        if typed and _PARTIAL_ADDRESSES.search(typed.command):
            reason = "the command shows only some lines of the address listing"
            yield Gap(
                kind=GapKind.IF_MEMBERS_UNKNOWN, reason=reason, at=Place(source=source, line=line.number)
            )
    if waiting:
        yield _pager_gap(waiting, is_unit=is_unit)


def _is_heading(text: str) -> bool:
    """Return whether a line names a host. A single word without markup may be part of a configuration."""
    return text.endswith((":", "=", "-", "*", "]")) and bool(parse_heading(text)) and text == text.lstrip()


def _pager_gap(at: Place, *, is_unit: bool) -> Gap:
    """Describe an output that ends at a pager prompt.

    ``systemctl status`` is a special case, because it shows the unit's state on the first page.
    """
    if is_unit:
        return Gap(kind=GapKind.NOT_CHECKED, reason="the output of systemctl status after its first page")
    return Gap(kind=GapKind.INCONCLUSIVE, reason=_AT_PAGER, at=at)
