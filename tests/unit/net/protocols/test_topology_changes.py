"""The reaction of a snooping switch to a spanning tree topology change (RFC 4541 section 2.1.1 (4))."""

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import MessageSeen, Send
from _mcast.net.protocols.snooping_config import FloodUntil, SnoopingConfig, TopologyChange
from support.tables import row
from tests.unit.net.protocols.switch_bench import SWITCH, SWITCH_MAC, ZERO, Bench, querier
from tests.unit.net.protocols.switch_traces import event, group_query, join, query, trace, wait

COLUMNS = ("settings", "given", "when", "expected")
OWN = {"querier": querier()}
UPLINK = {"static_router_ports": ("p4",)}
NEEDS_ROUTER = {"flood_until": FloodUntil.ROUTER_PORT}
OFF = {"snooping": False}
TO_ALL, FROM_P4 = "-> p1 p2 p3 p4", "-> p1 p2 p3"
LOSES_ROUTER = "0 prunes (NO_ROUTER_PORT_KNOWN)"
FLOOD, SOLICIT = {"on_topology_change": TopologyChange.FLOOD}, {"on_topology_change": TopologyChange.SOLICIT}
QUERY = {"on_topology_change": TopologyChange.QUERY}
FLOODS = "0 floods (TOPOLOGY_CHANGED)"


@pytest.mark.parametrize(
    COLUMNS,
    [
        row("a switch without snooping does not react", QUERY | OFF, [], [], []),
        row(
            "2.1.1 (4): the query goes to all active ports",
            QUERY,
            [event("port_down", "p2")],
            [],
            ["0 query -> p1 p3 p4"],
        ),
        row(
            "Open vSwitch flushes what it has learned",
            NEEDS_ROUTER | {"on_topology_change": TopologyChange.FLUSH},
            [query("p4"), join("p1")],
            [],
            ["0 -member p1 G (TOPOLOGY_FLUSH)", "0 -router p4 (TOPOLOGY_FLUSH)", LOSES_ROUTER],
        ),
        row(
            "Catalyst solicits a query on every router port",
            SOLICIT | {"static_router_ports": ("p3", "p4")},
            [],
            [],
            [FLOODS, "0 leave 0.0.0.0 -> p3 p4"],
        ),
        row(
            "Catalyst counts the query that it has solicited from itself",
            SOLICIT | OWN | {"topology_change_queries": 1},
            [],
            [],
            [FLOODS, f"0 query {TO_ALL}", "0 prunes (CONFIGURED)"],
        ),
        row(
            "Catalyst counts only general queries",
            FLOOD | {"topology_change_queries": 1},
            [query("p4")],
            [group_query("p4")],
            [FLOODS, f"0 query G {FROM_P4}"],
        ),
        row(
            "Catalyst counts only the queries after the change",
            FLOOD | OWN,
            [],
            [wait(160)],
            [FLOODS, f"31.25 query {TO_ALL}", f"156.25 query {TO_ALL}", "156.25 prunes (CONFIGURED)"],
        ),
    ],
)
def test_topology_change(settings, given, when, expected):
    assert trace(settings, given, [event("topology_change"), *when]) == expected


@pytest.mark.parametrize(
    ("settings", "source", "mac"),
    [
        row("without a querier", SOLICIT, ZERO, SnoopingConfig().mac),
        row("with a querier", SOLICIT | OWN, SWITCH, SWITCH_MAC),
        row("2.1.1 (4): the query triggers no election", QUERY | OWN, ZERO, SWITCH_MAC),
    ],
)
def test_source_of_message_after_topology_change(settings, source, mac):
    effects = event("topology_change")(Bench(**settings, **UPLINK))
    first = next(Dialect.IGMP.parse(effect.frame) for effect in effects if isinstance(effect, Send))
    assert (first.source, first.source_mac) == (source, mac)


def test_query_after_topology_change_has_the_version_of_the_querier():
    effects = event("topology_change")(Bench(**QUERY, querier=querier(version=3)))
    assert Dialect.IGMP.parse(effects[-1].frame).message.version == 3


def test_solicitation_without_router_port_is_not_logged():
    effects = event("topology_change")(Bench(**SOLICIT))
    assert not any(isinstance(effect, MessageSeen) for effect in effects)
