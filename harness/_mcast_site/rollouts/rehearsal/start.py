"""Compare the start of a rehearsal with the archives and the status output in OLD."""

from _mcast.assumptions import Assumption
from _mcast_site.changes.needs.start_state.start_comparison import start_mismatches
from _mcast_site.ingest.load import Site
from ..procedures.ordering.steps import StepAction
from .lab_daemon import has_hidden_split
from .rehearser import ProcedureTrial

_KEEP_CONNECTIONS = frozenset({StepAction.FIREWALL, StepAction.SHARED_FIREWALL})


def compare_start(trial: ProcedureTrial, old: Site) -> list[Assumption]:
    """Return an assumption if the start of a trial contradicts OLD. The start of a lab takes precedence."""
    start = trial.scenario.assessments[0]
    measured = None if has_hidden_split(start.state) else trial.results[0].symptom
    actions: set[StepAction] = set()
    for transition in trial.procedure.transitions:
        actions |= transition.step.actions
    return start_mismatches(start, old, keeps_connections=actions <= _KEEP_CONNECTIONS, measured=measured)
