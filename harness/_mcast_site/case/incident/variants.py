"""Turn the run of an incident and the run of its remedy into two variants with a common timeline.

The steps of each run begin when its cluster has formed, and a remedy such as a longer token timeout delays
that time. In a scenario, however, the variant ``fix`` inherits the steps of the fault. The steps of both
variants therefore begin at the later of the two times, and the expectations of each run move with its steps.

For example, if the fault's steps began at 20 s and the remedy's steps at 35 s, both variants begin at 35 s.
The fault's expectations move by 15 s, and those of the remedy keep their times.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from _mcast_site.ingest.load import Site
from ..fix_variant import file_edits
from ..proposals import ChosenFix
from .expectations import ClusterExpectation, fault_expectations, fix_expectations
from .remedies import RemedyTrial
from .runs import ReplayRun, ReplaySetup


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayVariant:
    """A setup, its description and its expectations, whose times suit steps that begin at ``start_s``."""

    setup: ReplaySetup
    about: str
    expectations: Sequence[ClusterExpectation]
    start_s: float

    def starting_at(self, start_s: float) -> ReplayVariant:
        """Return the variant with its steps and its expectations moved to another start."""
        delay_s = start_s - self.start_s
        return replace(
            self,
            setup=replace(self.setup, min_start_s=start_s),
            expectations=[expectation.delayed(delay_s) for expectation in self.expectations],
            start_s=start_s,
        )


def replay_variants(
    fault: ReplayRun, remedy: RemedyTrial | None, chosen: ChosenFix | None, site: Site
) -> tuple[ReplayVariant, ReplayVariant | None]:
    """Return the variants of the fault and of the fix. Raises HarnessError.

    The second variant is None unless a remedy has been chosen and has run.
    """
    faulty = ReplayVariant(
        setup=fault.setup,
        about=f"{fault.effect}.",
        expectations=fault_expectations(fault),
        start_s=fault.setup.start_s,
    )
    if remedy is None or remedy.last_run is None or chosen is None:
        return faulty, None

    setup = _fixed_setup(fault, remedy, chosen, site)
    run = remedy.last_run
    # The run can have a margin, but the variant has the times of the incident, which are no harder to
    # survive. Its expectations must lie within both the tested and the written setup.
    length_s = min(_length_s(remedy.setup), _length_s(setup))
    fixed = ReplayVariant(
        setup=setup,
        about=f"{chosen.report.text}.",
        expectations=fix_expectations(run, fault, run.setup.start_s + length_s),
        start_s=run.setup.start_s,
    )
    start_s = max(fault.setup.start_s, setup.start_s)
    return faulty.starting_at(start_s), fixed.starting_at(start_s)


def _fixed_setup(fault: ReplayRun, remedy: RemedyTrial, chosen: ChosenFix, site: Site) -> ReplaySetup:
    """Return the setup with the files that the user would deploy, or the tested setup if there are none."""
    if chosen.change.obstacles:
        return remedy.setup
    network = fault.setup.network.revised(file_edits(chosen, site, replays=True))
    return replace(fault.setup, network=network)


def _length_s(setup: ReplaySetup) -> float:
    return setup.end_s - setup.start_s
