"""Decide what a run shows about a change, with the boot of OLD as the control.

The functions take plain values, which ``evaluation`` gathers from the prediction and the run. ``NEED_CASES``
classifies each need, and ``weigh_gap`` classifies each gap, that is, each part of the hosts' files that the
lab has not applied. ``docs/reference/booted-changes.md`` explains both lists of cases.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto

from _mcast_site.model.scripts.boot_files import Reach

# --- the needs ----------------------------------------------------------------------------------------------


class Measured(Enum):
    """The state of a need in one boot."""

    WORKS = auto()
    BROKEN = auto()
    UNKNOWN = auto()


class NeedCase(Enum):
    """The meaning of a need's two measurements."""

    UNMEASURED = auto()
    HOLDS = auto()
    REPAIRED = auto()
    REGRESSION = auto()
    FAULT = auto()
    """NEW is broken, and OLD has not worked either."""
    MISMATCH = auto()
    """Both boots are broken, although the site works today. The lab differs from the site."""


NEED_CASES = {
    # With OLD, with NEW
    (Measured.WORKS, Measured.WORKS): NeedCase.HOLDS,
    (Measured.WORKS, Measured.BROKEN): NeedCase.REGRESSION,
    (Measured.WORKS, Measured.UNKNOWN): NeedCase.UNMEASURED,
    (Measured.BROKEN, Measured.WORKS): NeedCase.REPAIRED,
    (Measured.BROKEN, Measured.BROKEN): NeedCase.MISMATCH,
    (Measured.BROKEN, Measured.UNKNOWN): NeedCase.REPAIRED,  # The change has removed the broken need.
    (Measured.UNKNOWN, Measured.WORKS): NeedCase.HOLDS,
    (Measured.UNKNOWN, Measured.BROKEN): NeedCase.FAULT,
    (Measured.UNKNOWN, Measured.UNKNOWN): NeedCase.UNMEASURED,
}


def classify_need(old: Measured, new: Measured, *, is_broken_today: bool) -> NeedCase:
    """Return the case of a need. It ``is_broken_today`` if the prediction or the site's records show that."""
    case = NEED_CASES[old, new]
    if case is NeedCase.MISMATCH and is_broken_today:
        return NeedCase.FAULT
    return case


@dataclass(frozen=True, slots=True, kw_only=True)
class RunFacts:
    """The facts about a whole run and its prediction."""

    cases: frozenset[NeedCase]
    """The cases that occur among the needs."""
    changes_paths: bool = False
    """Whether the boots differ in anything that selects a path, as opposed to the firewall rules."""
    has_findings: bool = False
    """Whether NEW has a new boot error, or has lost a firewall."""
    contradicts_prediction: bool = False
    """Whether a broken need has become worse in the lab, or is predicted to be repaired."""
    has_doubts: bool = False
    """Whether the prediction leaves the effect of a booted file open."""
    predicts_fault: bool = False
    predicts_filter: bool = False
    """Whether a line of a file, such as a firewall rule, causes a predicted fault."""

    @property
    def is_mismatched(self) -> bool:
        """Whether the control has failed, so that the lab cannot confirm the change."""
        return NeedCase.MISMATCH in self.cases


def needs_working_control(run: RunFacts) -> bool:
    """Return whether the verdict depends on the lab. Otherwise, the prediction can stand in for it."""
    return run.has_doubts or run.has_findings or run.contradicts_prediction


# --- the gaps -----------------------------------------------------------------------------------------------


class Scope(Enum):
    """The results that a gap puts in doubt by itself. Any gap may also act on other parts of the change."""

    NONE = auto()
    """The gap is the same in both versions."""
    FILES = auto()
    """The measured effect of the changes to the gap's files."""
    BOOT = auto()
    """Every result that the prediction cannot give without the boot."""
    VERDICT = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class GapFacts:
    """The facts about a gap. ``reach`` is the effect that it may have on the real hosts."""

    scope: Scope
    reach: Reach
    is_in_doubted_file: bool = False
    is_in_modelled_file: bool = False


class GapCase(Enum):
    """The way in which a gap could reverse the verdict."""

    HARMLESS = auto()
    VOIDS_RUN = auto()
    MAY_CAUSE_MISMATCH = auto()
    MAY_UNDO_FAILURE = auto()
    LEAVES_DOUBT = auto()
    MAY_BLOCK_TRAFFIC = auto()


def weigh_gap(gap: GapFacts, run: RunFacts) -> GapCase:  # noqa: PLR0911  one return for each case
    """Return the first case that applies to a gap."""
    if gap.scope is Scope.VERDICT:
        return GapCase.VOIDS_RUN

    if run.is_mismatched and not needs_working_control(run):
        # The prediction lacks whatever has stopped the hosts, which may refer to a changed interface.
        if gap.scope is Scope.BOOT and run.changes_paths:
            return GapCase.MAY_CAUSE_MISMATCH
        return GapCase.HARMLESS

    if any(could_restore(gap.reach, case, run) for case in run.cases):
        return GapCase.MAY_UNDO_FAILURE
    if run.has_findings and could_restore(gap.reach, NeedCase.REGRESSION, run):
        return GapCase.MAY_UNDO_FAILURE

    if not run.has_doubts:  # The prediction has evaluated the whole change.
        return GapCase.HARMLESS
    if gap.scope is Scope.BOOT:
        return GapCase.LEAVES_DOUBT
    if gap.scope is Scope.FILES and gap.is_in_doubted_file:
        return GapCase.LEAVES_DOUBT
    if _could_block(gap, run):
        return GapCase.MAY_BLOCK_TRAFFIC
    return GapCase.HARMLESS


def could_restore(reach: Reach, case: NeedCase, run: RunFacts) -> bool:
    """Return whether a gap could make a need work on the real hosts, although it is broken in the lab."""
    if reach is Reach.NONE:
        return False
    if case is NeedCase.REGRESSION and reach is Reach.NETWORK:
        return run.changes_paths  # OLD has worked without the routes that the gap lacks.
    return case in {NeedCase.REGRESSION, NeedCase.FAULT, NeedCase.MISMATCH}


def is_evaluated(gap: GapFacts) -> bool:
    """Return whether the prediction includes the files that a gap concerns."""
    return gap.is_in_modelled_file and not gap.is_in_doubted_file


def _could_block(gap: GapFacts, run: RunFacts) -> bool:
    """Return whether a gap may act on traffic that is new, because of another path or of a repair."""
    if gap.reach is Reach.NONE:
        return False
    if run.changes_paths:
        return True
    if is_evaluated(gap):
        return run.predicts_filter  # A prediction names only the first rule that drops the traffic.
    return run.predicts_fault or NeedCase.REPAIRED in run.cases


# --- the files ----------------------------------------------------------------------------------------------


@dataclass(frozen=True, slots=True, kw_only=True)
class FileFacts:
    """The facts about a file of a booted host."""

    is_changed: bool
    is_used: bool
    """Whether a node has read the file, and has started the unit that a changed file configures."""
    is_in_known_folder: bool = False
    """Whether the image has the software that decides whether to use the file."""
    is_disabled: bool = False
    """Whether a gap may have kept the file from having its effect."""


def is_tested(file: FileFacts) -> bool:
    """Return whether the run shows the effect of a file."""
    if file.is_disabled:
        return False
    if file.is_used:
        return True
    # The real host may have a unit or a job that uses the file, so only its service there vouches for it.
    return file.is_in_known_folder and not file.is_changed


# --- the verdict --------------------------------------------------------------------------------------------
# ``open_gaps`` holds the reach of each gap that the user has not accepted.


def is_certain_fault(case: NeedCase, open_gaps: Sequence[Reach], run: RunFacts) -> bool:
    """Return whether a need fails the change."""
    if any(could_restore(reach, case, run) for reach in open_gaps):
        return False
    if case is NeedCase.FAULT:
        return not run.is_mismatched
    return case is NeedCase.REGRESSION


def are_findings_certain(open_gaps: Sequence[Reach], run: RunFacts) -> bool:
    """Return whether a new boot error or a lost firewall fails the change."""
    return not run.is_mismatched and is_certain_fault(NeedCase.REGRESSION, open_gaps, run)


def is_conclusive(open_cases: Sequence[GapCase], run: RunFacts) -> bool:
    """Return whether a run can settle the prediction's doubts, given the cases of the unaccepted gaps."""
    return not run.is_mismatched and all(case is GapCase.HARMLESS for case in open_cases)


def may_repair_fault(gap: GapFacts) -> bool:
    """Return whether a gap may remove a fault that the prediction finds in both versions."""
    return gap.reach is not Reach.NONE and not is_evaluated(gap)


def is_assumption(gap: GapFacts, run: RunFacts) -> bool:
    """Return whether the report lists a gap as an assumption. It omits files that cannot affect traffic."""
    if weigh_gap(gap, run) is not GapCase.HARMLESS:
        return False
    return gap.reach is not Reach.NONE or gap.scope is Scope.BOOT
