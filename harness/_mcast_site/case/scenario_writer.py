"""Choose the reproduction that shows the reported cause of a case, and write it as a scenario."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial

from _mcast.errors import HarnessError
from _mcast.scenario.source import Data
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import Section
from _mcast.testing.trial import OnProgress
from ..ingest.load import Site
from .accept_entries import with_accept_entries
from .incident.remedies import RemedyTrial
from .incident.result import Replay
from .incident.runs import ReplayRun
from .incident.scenario import incident_scenario
from .lab_errors import describe_error
from .presentation.content import CaseReport
from .proposals import ChosenFix
from .reading import Reading
from .regression import FIX, NoScenarioError, fixed_causes, format_scenario, regression_scenario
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
    fencing: Mapping[str, Data] | None
    shrinks: bool
    on_progress: OnProgress
    on_warning: Callable[[str], None]

    def write(self) -> str:
        """Return the text of a scenario that has passed its check. Raises NoScenarioError."""
        self.on_progress("checking the scenario on the whole site")
        errors = []
        for source in self._sources():
            try:
                return with_accept_entries(source())
            except NoScenarioError as error:
                errors.append(error)
            except HarnessError as error:
                errors.append(NoScenarioError(f"the scenario failed its check: {describe_error(error)}"))
        raise errors[0]

    def _sources(self) -> list[Callable[[], str]]:
        replay, fix = self.replay, self.fix
        if replay is not None and replay.fault is not None:
            remedy = replay.remedy_of(fix)
            if remedy is not None or reports_trigger(self.reading, is_logged=replay.is_conclusive):
                return [partial(self._from_replay, replay.fault, remedy)]
        sources: list[Callable[[], str]] = [self._from_model]
        if fix is not None and self.replication is not None:
            # A replica has run only its own repairs, whereas the model can run every fix that edits files.
            tested = self.replication.fix(self.reading)
            if len(fix.parts) == 1 and fix.includes(tested):
                sources.insert(0, self._from_replica)
            elif tested or self.replication.report.hypotheses:
                sources.append(self._from_replica)
        return sources

    def _from_replay(self, fault: ReplayRun, remedy: RemedyTrial | None) -> str:
        return self._from_network(*incident_scenario(fault, remedy, self.fix, self.site))

    def _from_model(self) -> str:
        simulation = self.simulation
        is_modelled = simulation.shows_symptom or simulation.filtered or simulation.snooped
        if self.replay is not None and not is_modelled:
            if self.replay.fault is not None:
                raise NoScenarioError("the replay has another cause than the reported one")
            raise NoScenarioError(f"the incident was not reproduced. {self.replay.report.text}")
        sections = regression_scenario(simulation, self.reading, self.fix, self.site)
        return self._from_network(sections, ScenarioCheck())

    def _from_network(self, sections: Section, check: ScenarioCheck) -> str:
        fix = self.fix
        if fix is not None and (len(fix.parts) > 1 or fixed_causes(fix)):
            return self._checked(sections, check, None)  # One fault would hide that a removal ends the other.
        return self._checked(
            sections, check, lambda whole: shrink_network(whole, self.on_progress, check.backend)
        )

    def _from_replica(self) -> str:
        assert self.fix is not None and self.replication is not None
        if (investigation := self.replication.investigation) is None:
            raise NoScenarioError(self.replication.report.text)
        if investigation.injections.matches and not imitates_cause(investigation, self.reading.faults[0]):
            raise NoScenarioError("the replica fails only with another cause than the reported one")
        scenario = ReplicaScenario(investigation, self.report, self.fix, self.fencing)
        return self._checked(
            scenario.whole,
            scenario.check,
            lambda _: shrink_hosts(scenario.sections, investigation, scenario.changes, self.on_progress),
        )

    def _checked(
        self, whole: Section, check: ScenarioCheck, shrink: Callable[[Section], Section] | None
    ) -> str:
        """Return the text of the scenario that ``shrink`` has checked, or else check the whole site."""
        note = ""
        try:
            if self.shrinks:
                whole = without_repetitions(whole)
                if shrink is not None and FIX in whole["variants"]:
                    return format_scenario(shrink(whole))
        except Exception as error:  # noqa: BLE001  shrinking is optional, so even a defect must not lose the test
            known = error if isinstance(error, HarnessError) else HarnessError(f"internal error: {error!r}")
            note = f"the scenario contains the whole site, because shrinking failed: {describe_error(known)}"
        text = format_scenario(whole, note)
        check.verify(text)
        if note:
            self.on_warning(note)
        return text
