"""The ``model`` backend, which simulates a plan in virtual time and needs no kernel support or privileges.

The model uses the same protocol state machines as a lab, driven by an event queue instead of sockets. The
model never reads a clock or any host state, and all randomness comes from the plan's seed. The same plan
therefore always produces the same records.
"""

import math

from _mcast.errors import LabError
from _mcast.plan.types.model import Plan
from ..common.base import Emit, Options
lazy from .limits import refusals
lazy from .simulation import Simulation


class ModelBackend:
    """The backend that simulates the network of a plan in virtual time.

    ``settles_in_s`` is the time between starting the devices and scenario time 0, in scenario seconds. It
    defaults to the time that a lab needs on an idle host.

    Querier timers start with the devices. Nodes join their groups ``joins_after_s`` seconds after the devices
    start, but not before all queriers have sent their first query.

    ``apart_s`` staggers the start of the queriers on hosts by the given interval, in the order of the plan's
    hosts. If it is set, the hosts' network stacks report their automatically joined groups before the
    queriers start.

    ``hosts_speed`` is the speed-up factor of the lab that the simulation is compared with. The factor matters
    because Linux hosts in that lab measure the Older Version Querier Present Timeout in whole real seconds.

    After a run, ``events`` and ``elapsed_s`` hold the values of its ``Simulation``.
    """

    name = "model"
    virtual = True

    def __init__(
        self,
        settles_in_s: float = 0.0,
        joins_after_s: float = 0.0,
        hosts_speed: float = 1.0,
        apart_s: float = 0.0,
    ) -> None:
        self._settles_in_s = settles_in_s
        self._joins_after_s = joins_after_s
        self._apart_s = apart_s
        self._hosts_speed = hosts_speed
        self.events = 0
        self.elapsed_s = math.inf

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return a message for each part of the plan that cannot be simulated."""
        return refusals(plan)

    def check_host(self) -> None:
        """Do nothing, because the model runs on any host."""

    def check_tools(self, plan: Plan) -> None:
        """Do nothing, because the model needs no external programs."""

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Simulate the network's start-up, then execute and record the timeline.

        ``options`` is ignored because it applies only to labs.
        """
        del options
        if plan.has_storm:  # the simulation would never finish
            raise LabError("; ".join(self.refusals(plan)))
        simulation = Simulation(
            plan,
            emit,
            settles_in_s=self._settles_in_s,
            joins_after_s=self._joins_after_s,
            apart_s=self._apart_s,
            hosts_speed=self._hosts_speed,
        )
        simulation.run()
        self.events, self.elapsed_s = simulation.events, simulation.elapsed_s
