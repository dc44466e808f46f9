"""Choose the environment of a search's programs, by running the schedule without faults."""

from collections.abc import Callable

from _mcast.engine.common.programs import TimeStalledError
from _mcast.errors import HostError
from _mcast.scenario.model import Environment
from .schedule import Trial


def run_baseline(run: Callable[[Environment], Trial], specified: Environment | None) -> Trial:
    """Run without faults in the specified environment, or else in the fixed environment.

    If no environment is specified and that run does not pass, the programs may need a variable of the shell.
    The run is then repeated in the inherited environment.
    """
    __tracebackhide__ = True
    if specified is not None:
        return run(specified)
    try:
        trial = run("fixed")
    except HostError, TimeStalledError:
        raise
    except Exception:  # noqa: BLE001  the second run raises it again, unless a missing variable caused it
        trial = None
    return run("inherited") if trial is None or trial.failures or trial.problem else trial
