"""A gateway outside the input may move to a port that a change adds to its VLAN."""

import pytest

from _mcast_site.changes.needs.end_state.gateways import Gateways
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    NO_GATEWAY_INTERFACE,
    UNKNOWN,
    access,
    add_to_port,
    combined,
    port,
    set_port,
)

ROUTER = combined(NO_GATEWAY_INTERFACE, append("sw.cfg", port(40, "router", *access(10))))
MOVE = [add_to_port(40, "shutdown"), set_port(41, *access(10)), sub("sw.cfg", " spare$", " router")]


@pytest.mark.parametrize(
    ("other_port", "new", "health"),
    [
        row("the new port was in another VLAN of the nodes", port(41, "spare", *access(20)), MOVE, UNKNOWN),
        row(
            "the nodes move to the unchanged port of another router",
            port(41, "router", *access(20)),
            [set_port("1.", *access(20))],
            BROKEN,
        ),
    ],
)
def test_gateway_may_follow_only_a_changed_port(cached_cluster, other_port, new, health):
    outcomes = Gateways(*cached_cluster.change([ROUTER, append("sw.cfg", other_port)], new)).outcomes()
    assert {outcome.health for _, _, outcome in outcomes} == {health}
