"""The ``model`` backend, which simulates a plan in virtual time and needs no kernel support or privileges.

It uses the same protocol state machines as a lab, driven by an event queue instead of sockets. It never reads
a clock or any host state, and all randomness comes from the plan's seed. The same plan therefore always
produces the same records.
"""

from __future__ import annotations

from multicast_harness.engine.common.base import Emit, Options
from multicast_harness.plan.types.model import Plan


class ModelBackend:
    """Simulates the network of a plan.

    ``settles_in_s`` is the time between starting the devices and scenario time 0, in scenario seconds. It
    defaults to the time that a lab needs on an idle host. Querier timers start with the devices. Nodes join
    ``joins_after_s`` later, or once all queriers have sent their first query.

    ``apart_s`` is the interval at which the hosts' queriers start, in the order of the plan's hosts. If it is
    set, the hosts' stacks report their own groups before that.

    ``hosts_speed`` is the speed of a lab to compare with. Linux hosts in that lab measure the older version
    querier timeout in whole real seconds.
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

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return a message for each part of the plan that cannot be simulated."""
        from multicast_harness.engine.model.limits import refusals  # noqa: PLC0415

        return refusals(plan)

    def check_host(self) -> None:
        """Do nothing, because the model runs on any host."""

    def check_tools(self, plan: Plan) -> None:
        """Do nothing, because the model needs no external programs."""

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Settle the network, then execute and record the timeline. The options apply only to labs."""
        del options
        from multicast_harness.engine.model.simulation import Simulation  # noqa: PLC0415

        Simulation(
            plan,
            emit,
            settles_in_s=self._settles_in_s,
            joins_after_s=self._joins_after_s,
            apart_s=self._apart_s,
            hosts_speed=self._hosts_speed,
        ).run()
