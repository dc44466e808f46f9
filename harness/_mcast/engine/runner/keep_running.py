"""Decide whether a lab is left running after its run, and reserve a name for the lab."""

from collections.abc import Callable

from _mcast.errors import ExitCode, HarnessError
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.types.model import Plan
from _mcast.scenario.file_names import scenario_stem
from _mcast.scenario.loader import load
from ..common.base import PersistentLabSettings
from ..control import addresses
from .detach import outlive_parent
from .outcome import Outcome
from .request import RunRequest
from .retry import is_final


def of_run(request: RunRequest, outcome: Callable[[], Outcome]) -> PersistentLabSettings | None:
    """Return the settings for keeping a lab running after its scenario has ended.

    The callback ``outcome`` provides the run's result. Return None if the scenario file no longer matches the
    plan, because timeline steps that the user adds later could not be interpreted.
    """
    plan = request.plan
    try:
        scenario = LiveScenario(variant=load(plan.file).variant(plan.variant), at_rest=False)
        now = scenario.plan()
    except HarnessError, KeyError:
        return None
    if (now.hosts, now.switches, now.links) != (plan.hosts, plan.switches, plan.links):
        return None

    def is_wanted() -> bool:
        """Return whether the lab should be left running.

        This is the case if the user asked to keep the lab unconditionally, or if the run failed and will not
        be retried.
        """
        if request.hold:
            return True
        found = outcome()
        if found.exit_code is not ExitCode.FAILED or not is_final(request, found):
            return False
        outlive_parent()
        return True

    name, address = addresses.claim(name_of(plan))
    return PersistentLabSettings(name=name, address=address, scenario=scenario, wanted=is_wanted)


def name_of(plan: Plan) -> str:
    """Return the default name of a plan's lab, derived from its scenario file."""
    return addresses.as_name(scenario_stem(plan.file.name))
