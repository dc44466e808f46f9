"""Plan the scenarios that are written for a site, and read their timers.

A diagnosis needs these functions without a replica, so this module does not import the state of the hosts.
"""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from _mcast.files import write_atomically
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load
from _mcast.testing.scenario_data import dump_scenario

SOURCE = "replica"
"""The location label for assumptions about the replica itself."""
DEFAULT_MEMBERSHIP_S = 260.0
"""The Group Membership Interval of RFC 2236, which Linux bridges use too."""


def switch_timers_s(plan: Plan, *, of_queriers: bool) -> Iterator[float]:
    """Yield the membership intervals of the switches. ``of_queriers`` adds the timers that follow queries."""
    for switch in plan.switches:
        for config in switch.behaviour.values():
            if config.snooping:
                yield config.membership_interval_s
            if not of_queriers:
                continue
            if config.snooping:
                yield config.router_port_interval_s
                yield config.other_querier_interval_s
            querier = config.querier
            if querier is not None:
                yield querier.other_querier_present_interval_s
                # A query interval that is too long shows only after the more frequent startup queries.
                startup_s = querier.startup_query_interval_s * (querier.startup_query_count - 1)
                yield querier.start_delay_s + startup_s + querier.query_interval_s


def plan_of_network(network: dict[str, Any]) -> Plan:
    """Return the plan of a scenario that has only a network section. Raises ScenarioError."""
    return plan_of({"scenario": "A replica", "source": SOURCE, "duration": "1s", "network": network})


def plan_of(scenario: dict[str, Any], variant: str = "", folder: Path | None = None) -> Plan:
    """Return the plan of a scenario's only variant, or of the named one. Raises ScenarioError.

    A lab needs the scenario's file, which is written if a ``folder`` is given.
    """
    file = Path(f"replica-{variant}.scenario.yaml")
    text = dump_scenario(scenario)
    if folder is not None:
        file = folder / file
        folder.mkdir(exist_ok=True)
        write_atomically(file, text)
    loaded = load(file, text=text)
    if variant:
        return build(loaded.variant(variant))
    return build(loaded.variants[0])
