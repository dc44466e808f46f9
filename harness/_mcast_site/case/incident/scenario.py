"""Write the replay of an incident as a scenario, with the remedy that survives it as the variant ``fix``.

The common sections describe the fault, so the variant ``fix`` lists only its differences from them.
``variants`` decides the setups and their times, and ``expectations`` decides what each variant checks.
"""

from _mcast.engine.runner.backends import MODEL
from _mcast.scenario.source import Data
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import BlockList, Section, variant_changes
from _mcast_site.ingest.load import Site
from _mcast_site.search.audit.reproduction import lab_speed
from ..proposals import ChosenFix
from ..regression import FAULT, FIX, with_valid_speed
from .remedies import RemedyTrial
from .runs import ReplayRun, ReplaySetup
from .variants import ReplayVariant, replay_variants

_REAL_TIME = 1


def incident_scenario(
    fault: ReplayRun, remedy: RemedyTrial | None, chosen: ChosenFix | None, site: Site
) -> tuple[Section, ScenarioCheck]:
    """Return a scenario whose expectations the runs have met, and its check. Raises HarnessError.

    ``remedy`` is the trial of the ``chosen`` fix, if that fix has survived the replay.
    """
    faulty, fixed = replay_variants(fault, remedy, chosen, site)
    is_for_lab = fault.backend != MODEL
    sections = _sections(faulty, fixed, is_for_lab=is_for_lab)
    # A replay in a lab has run in real time, and its scenario repeats that run.
    speed = _REAL_TIME if is_for_lab else lab_speed(fault.setup.network.audited)
    return with_valid_speed(sections, (speed, _REAL_TIME), "replay"), _check(fault, faulty.setup)


def _sections(faulty: ReplayVariant, fixed: ReplayVariant | None, *, is_for_lab: bool) -> Section:
    trigger = faulty.setup.script.trigger
    how = "was replayed in a lab" if is_for_lab else "is a prediction of the model"
    sections = faulty.setup.sections(is_for_lab=is_for_lab)
    sections["scenario"] = f"Incident: {trigger.text}"
    sections["source"] = f"mcast diagnose; the trigger was {trigger.origin}, and its effect {how}"
    cluster = faulty.setup.network.cluster.name
    variants = {FAULT: {"role": FAULT, "about": faulty.about, "expect": _expect(faulty, cluster)}}
    if fixed is not None:
        changes = _changes(faulty.setup, fixed.setup, is_for_lab=is_for_lab)
        variants[FIX] = {"fixes": FAULT, "about": fixed.about, **changes, "expect": _expect(fixed, cluster)}
    sections["variants"] = variants
    return sections


def _expect(variant: ReplayVariant, cluster: str) -> Data:
    return BlockList(expectation.as_data(cluster) for expectation in variant.expectations)


def _changes(faulty: ReplaySetup, fixed: ReplaySetup, *, is_for_lab: bool) -> dict[str, Data]:
    """Return the changes of a fix. Its steps are added to those of the fault, for example for a new link."""
    old = faulty.sections(is_for_lab=is_for_lab)
    new = fixed.sections(is_for_lab=is_for_lab)
    inherited_steps = old.pop("timeline")
    added_steps = BlockList(step for step in new.pop("timeline") if step not in inherited_steps)
    changes = variant_changes(old, new)
    if added_steps:
        changes["timeline"] = added_steps
    return changes


def _check(fault: ReplayRun, written: ReplaySetup) -> ScenarioCheck:
    """Return the check of the scenario, which reuses the run of the fault unless its steps have moved."""
    check = ScenarioCheck(fault.backend)
    if written.start_s == fault.setup.start_s:
        check.add_run(FAULT, written.end_s + 1, fault.records)
    return check
