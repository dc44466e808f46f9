"""Plan the ``connections`` entries of a scenario, with the times at which they are probed."""

import math

from _mcast.scenario.fields import Moment
from _mcast.scenario.model import Scenario
from _mcast.scenario.sections.connections import Connections, Connects
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.times import TimeResolver
from ..types.connections import PlanConnections


def plan_connections(
    scenario: Scenario, names: Names, times: TimeResolver, errors: ErrorCollector
) -> tuple[PlanConnections, ...]:
    """Plan all connections of a scenario, collecting validation errors."""
    found = []
    for name, written in scenario.traffic.items():
        if not isinstance(written, Connections):
            continue
        loc: Loc = ("traffic", name)
        before = len(errors)
        senders = tuple(written.connections)
        if written.from_ is not None:
            senders = names.who(written.from_, (*loc, "from"), errors, everyone=names.nodes)
        for node in dict.fromkeys((*written.connections, *senders)):
            place = (*loc, "connections", node) if node in written.connections else (*loc, "from")
            names.known("node", node, names.nodes, place, errors)
        entry = PlanConnections(
            name=name,
            addresses=tuple(written.connections.items()),
            senders=senders,
            protocol=written.protocol,
            port=written.port or 0,
            group=written.group,
            size=written.size or 0,
            times_s=_times_s(scenario, name, written, times),
        )
        if not entry.pairs and len(errors) == before:
            errors.add(
                loc, f'{name} has no pair of different nodes; add a receiver, or a sender under "from"'
            )
        if scenario.speed != 1:
            errors.add(
                loc, f"connections use the kernel's timers, so speed must be 1, not {scenario.speed:g}"
            )
        found.append(entry)
    return tuple(found)


def _times_s(scenario: Scenario, name: str, written: Connections, times: TimeResolver) -> tuple[float, ...]:
    places: list[tuple[Moment, Loc]] = []
    places += ((moment, ("traffic", name, "at", index)) for index, moment in enumerate(written.at))
    for index, expectation in enumerate(scenario.expect):
        if isinstance(expectation, Connects) and expectation.connects == name:
            places.append((expectation.at, ("expect", index, "at")))
    found = [times.within_s(moment, loc, scenario.duration or math.inf) for moment, loc in places]
    return tuple(sorted({at_s for at_s in found if at_s is not None}))
