"""Report the ignored lines and vendor defaults on which only the intermediate states of a procedure rely."""

from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.change_check.needs_check import flooding_doubts
from _mcast_site.changes.change_check.report import ChangeReport
from _mcast_site.changes.needs.switching import Outage
from .inputs import Rollout
from .rehearser import ProcedureTrial


def step_dependencies(rollout: Rollout, trial: ProcedureTrial, end_state: ChangeReport) -> list[Unverified]:
    """Return the findings for the steps of a trial, except for the lines that ``end_state`` reports."""
    # NEW comes first, so that a finding cites the same copy of a line as the check of the end state.
    states = [rollout.parser.new]
    for result in trial.results[1:]:
        slot = result.slot
        if not slot.is_final_restart:
            states += [phase.state for phase in slot.phases]
            states.append(slot.transition.after)
    reported = {(item.file, item.line) for item in (*end_state.unverified, *end_state.accepted)}
    findings = rollout.dependencies.doubts(states)
    findings = [item for item in findings if (item.file, item.line) not in reported]
    steady_states = [state for state in states[1:] if state.outage == Outage()]
    for doubt in flooding_doubts(rollout.parser.old, steady_states, rollout.source):
        if doubt not in (*end_state.unverified, *end_state.accepted):
            findings.append(doubt)
    return findings
