"""Marks the assumptions that can reverse the verdict of an imported scenario.

No observed symptom has tested such a scenario, so a run counts these assumptions even outside strict mode.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from ..configs.base.notes import NoteCode
from ..configs.read import Configuration
from ..outputs.base.text import Line
from .model import Draft

_IGNORED_ACCESS_LIST = frozenset({NoteCode.UNSUPPORTED_ENTRY, NoteCode.NO_ACCEPTING_TERM})


def mark_withheld_verdicts(draft: Draft, files: Sequence[Configuration]) -> Draft:
    """Add the parameter ``withholds`` to each assumption that can decide a pass or a failure."""
    assumptions = []
    for assumption in draft.assumptions:
        verdict = _withheld_verdict(assumption, draft, files)
        parameters = dict(assumption.parameters) | ({"withholds": verdict} if verdict else {})
        assumptions.append(assumption.with_parameters(**parameters))
    return replace(draft, assumptions=tuple(assumptions))


def _withheld_verdict(assumption: Assumption, draft: Draft, files: Sequence[Configuration]) -> str:
    match assumption.code:
        case AssumptionCode.GENERIC_SWITCH | AssumptionCode.QUERIER:
            return "failure"
        case AssumptionCode.NODE_PLACEMENT if draft.cluster:
            # The node gets a matching port, although its real port may be in the input and may be wrong.
            return "pass" if any(file.platform.profile and file.device.ports for file in files) else ""
        case AssumptionCode.NODE_FAULT:
            # The scenario has the addresses of the cluster configuration, and not those of the host's file.
            return "pass" if any(file.coverage.source == assumption.file for file in files) else ""
        case AssumptionCode.SWITCH_SETTING:
            # The scenario lacks the whole access list, so it forwards packets that the real port may drop.
            return "pass" if _note_code(assumption, files) in _IGNORED_ACCESS_LIST else ""
    return ""


def _note_code(assumption: Assumption, files: Sequence[Configuration]) -> NoteCode | None:
    """Return the code of the parser's note on the line that an assumption cites."""
    for file in files:
        if file.coverage.source == assumption.file:
            return file.coverage.note_code(Line(number=assumption.line, text=""))
    return None
