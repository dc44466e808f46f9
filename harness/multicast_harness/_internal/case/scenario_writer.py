"""Choose the reproduction that shows the reported cause of a case, and write it as a scenario."""

from __future__ import annotations

from dataclasses import dataclass

from ..engine.runner.backends import MODEL
from ..ingest.load import Site
from ..ingest.valid_draft import specified_fencing
from ..testing.scenario_data import Section
from ..testing.trial import OnProgress
from .incident.result import Replay
from .incident.scenario import incident_scenario
from .presentation.content import CaseReport
from .proposals import ChosenFix
from .reading import Reading
from .regression import NoScenarioError, fixed_causes, format_scenario, regression_scenario
from .replica.hypotheses import imitates_cause
from .replica.replication import Replication
from .replica.scenario import ReplicaScenario
from .reported_cause import reports_trigger
from .shrinking.hosts import shrink_hosts
from .shrinking.layout import without_repetitions
from .shrinking.network import shrink_network
from .simulation import Simulation


@dataclass(frozen=True, slots=True, kw_only=True)
class ScenarioWriter:
    """Writes the scenario of a case. Each source verifies the fix on the whole site before any shrinking."""

    report: CaseReport
    reading: Reading
    simulation: Simulation
    replication: Replication | None
    replay: Replay | None
    site: Site
    fix: ChosenFix | None
    shrinks: bool
    on_progress: OnProgress

    def write(self) -> str:
        """Return the text of the scenario. Raises NoScenarioError."""
        self.on_progress("checking the scenario on the whole site")
        replay, fix = self.replay, self.fix
        if replay is not None and replay.fault is not None:
            remedy = replay.remedy_of(fix)
            if remedy is not None or reports_trigger(self.reading, is_logged=replay.is_conclusive):
                sections = incident_scenario(replay.fault, remedy, fix, self.site)
                return format_scenario(self._shrunk(sections, replay.fault.backend))
        sources = [self._from_model]
        if fix is not None and self.replication is not None:
            # A replica has run only its own repairs, whereas the model can run every fix that edits files.
            tested = self.replication.fix(self.reading)
            if len(fix.parts) == 1 and fix.includes(tested):
                sources.insert(0, self._from_replica)
            elif tested or self.replication.report.hypotheses:
                sources.append(self._from_replica)
        errors = []
        for source in sources:
            try:
                return format_scenario(source())
            except NoScenarioError as error:
                errors.append(error)
        raise errors[0]

    def _from_model(self) -> Section:
        simulation = self.simulation
        is_modelled = simulation.shows_symptom or simulation.filtered or simulation.snooped
        if self.replay is not None and not is_modelled:
            if self.replay.fault is not None:
                raise NoScenarioError("the replay has another cause than the reported one")
            raise NoScenarioError(f"the incident was not reproduced. {self.replay.report.text}")
        return self._shrunk(regression_scenario(simulation, self.reading, self.fix, self.site), MODEL)

    def _shrunk(self, sections: Section, backend: str) -> Section:
        fix = self.fix
        if not self.shrinks:
            return sections
        if fix is not None and (len(fix.parts) > 1 or fixed_causes(fix)):
            return without_repetitions(sections)  # One fault would hide that a removal has ended the other.
        return shrink_network(sections, self.on_progress, backend)

    def _from_replica(self) -> Section:
        assert self.fix is not None and self.replication is not None
        if (investigation := self.replication.investigation) is None:
            raise NoScenarioError(self.replication.report.text)
        if investigation.injections.matches and not imitates_cause(investigation, self.reading.faults[0]):
            raise NoScenarioError("the replica fails only with another cause than the reported one")
        scenario = ReplicaScenario(investigation, self.report, self.fix, specified_fencing(self.site))
        if not self.shrinks:
            return scenario.sections(investigation.replica)
        return shrink_hosts(scenario.sections, investigation, scenario.changes, self.on_progress)
