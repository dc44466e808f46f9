"""Marks the assumptions that can reverse the verdict of an imported scenario.

No observed symptom has tested such a scenario, so a run counts these assumptions even outside strict mode.
"""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from ..configs.base.classify import rule_for
from ..configs.base.notes import NoteCode
from ..configs.base.setting_effects.filters import ZERO_STORM_LEVEL
from ..configs.read import Configuration
from ..outputs.base.text import Line
from .model import Draft

_IGNORED_ACCESS_LIST = frozenset(
    {NoteCode.UNSUPPORTED_ENTRY, NoteCode.NO_ACCEPTING_TERM, NoteCode.INEXACT_LIST}
)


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
            return "pass" if _may_block_port(assumption, files) else ""
    return ""


def _may_block_port(assumption: Assumption, files: Sequence[Configuration]) -> bool:
    """Return whether an assumption cites an ignored access list, or a storm control level of zero."""
    line = Line(number=assumption.line, text="")
    for file in files:
        if file.coverage.source == assumption.file:
            rules = map(rule_for, file.coverage.clauses(line))
            return file.coverage.note_code(line) in _IGNORED_ACCESS_LIST or ZERO_STORM_LEVEL in rules
    return False
