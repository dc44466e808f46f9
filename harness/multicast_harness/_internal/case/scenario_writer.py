"""Choose the reproduction that shows the reported cause of a case, and write it as a scenario."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ..engine.runner.backends import MODEL
from ..ingest.valid_draft import specified_fencing
from ..testing.scenario_data import Section
from ..testing.trial import OnProgress
from .incident.scenario import incident_scenario
from .regression import NoScenarioError, fixed_causes, format_scenario, regression_scenario
from .replica.hypotheses import imitates_cause
from .replica.scenario import ReplicaScenario
from .reported_cause import reports_trigger
from .shrinking.hosts import shrink_hosts
from .shrinking.layout import without_repetitions
from .shrinking.network import shrink_network

if TYPE_CHECKING:
    from .run import Case


class ScenarioWriter:
    """Writes the scenario of a case. Each source verifies the fix on the whole site before any shrinking."""

    def __init__(self, case: Case, *, shrinks: bool, on_progress: OnProgress) -> None:
        self._case, self._shrinks, self._on_progress = case, shrinks, on_progress

    def write(self) -> str:
        """Return the text of the scenario. Raises NoScenarioError."""
        self._on_progress("checking the scenario on the whole site")
        case, replay, fix = self._case, self._case.replay, self._case.fix
        if replay is not None and replay.fault is not None:
            remedy = replay.remedy_of(fix)
            if remedy is not None or reports_trigger(case.reading, is_logged=replay.is_conclusive):
                sections = incident_scenario(replay.fault, remedy, fix, case.site)
                return format_scenario(self._shrunk(sections, replay.fault.backend))
        sources = [self._from_model]
        if fix is not None and case.replication is not None:
            # A replica has run only its own repairs, whereas the model can run every fix that edits files.
            tested = case.replication.fix(case.reading)
            if len(fix.parts) == 1 and fix.includes(tested):
                sources.insert(0, self._from_replica)
            elif tested or case.replication.report.hypotheses:
                sources.append(self._from_replica)
        errors = []
        for source in sources:
            try:
                return format_scenario(source())
            except NoScenarioError as error:
                errors.append(error)
        raise errors[0]

    def _from_model(self) -> Section:
        case, simulation = self._case, self._case.simulation
        is_modelled = simulation.shows_symptom or simulation.filtered or simulation.snooped
        if case.replay is not None and not is_modelled:
            if case.replay.fault is not None:
                raise NoScenarioError("the replay has another cause than the reported one")
            raise NoScenarioError(f"the incident was not reproduced. {case.replay.report.text}")
        return self._shrunk(regression_scenario(simulation, case.reading, case.fix, case.site), MODEL)

    def _shrunk(self, sections: Section, backend: str) -> Section:
        fix = self._case.fix
        if not self._shrinks:
            return sections
        if fix is not None and (len(fix.parts) > 1 or fixed_causes(fix)):
            return without_repetitions(sections)  # One fault would hide that a removal has ended the other.
        return shrink_network(sections, self._on_progress, backend)

    def _from_replica(self) -> Section:
        case = self._case
        assert case.fix is not None and case.replication is not None
        if (investigation := case.replication.investigation) is None:
            raise NoScenarioError(case.replication.report.text)
        if investigation.injections.matches and not imitates_cause(investigation, case.reading.faults[0]):
            raise NoScenarioError("the replica fails only with another cause than the reported one")
        scenario = ReplicaScenario(investigation, case.report, case.fix, specified_fencing(case.site))
        if not self._shrinks:
            return scenario.sections(investigation.replica)
        return shrink_hosts(scenario.sections, investigation, scenario.changes, self._on_progress)
