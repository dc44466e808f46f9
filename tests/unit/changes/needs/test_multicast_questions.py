"""The questions that withhold a pass because the cluster's multicast depends on a guess.

The simulations are replaced, so each row states under which condition multicast is lost.
"""

from dataclasses import replace
from ipaddress import IPv4Address
from types import SimpleNamespace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs import multicast
from _mcast_site.changes.needs.cablings import fault_conditions, snooping, stated_multicast
from _mcast_site.changes.needs.catalogue import multicast_connections
from _mcast_site.changes.needs.membership_filters import membership_filter
from _mcast_site.changes.needs.multicast import MulticastDelivery, _Delivery
from _mcast_site.model.changes import NO_CONDITIONS, UnknownNetwork
from _mcast_site.site_options import MULTICAST_LOST, MULTICAST_WORKS
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import pattern
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    acl,
    add_to_port,
    firewall,
    port,
    remove,
    set_port,
    transport,
    trunk,
)

UDP = transport("udp")
TO_UDPU = sub("corosync.conf", "transport: udp", "transport: udpu")
UPLINK = append("sw.cfg", port(40, "uplink", *trunk("10,20")))
DROPS_QUERIES = firewall("n3", input="ip protocol igmp drop")
DEFAULT = SimpleNamespace(text="a default is wrong", key="vendor.unregistered=drop")
QUERIER, PROFILE, MISMATCH = (
    AssumptionCode.QUERIER,
    AssumptionCode.PROFILE_VALUE,
    AssumptionCode.START_MISMATCH,
)


def always(_) -> bool:
    return True


def never(_) -> bool:
    return False


def unless_flooded(state) -> bool:
    return not state.setting.flooded_vlans


def with_other_default(state) -> bool:
    return state.setting.conditions.default is DEFAULT


@pytest.fixture
def lose(monkeypatch):
    """Let a predicate decide whether a state loses all of its multicast."""

    def install(is_lost) -> None:
        def lost_connections(state):
            return multicast_connections(state) if is_lost(state) else []

        for module in (stated_multicast, snooping, fault_conditions):
            monkeypatch.setattr(module, "lost_connections", lost_connections)
        for module in (stated_multicast, fault_conditions):
            monkeypatch.setattr(module, "alternative_defaults", lambda _: [SimpleNamespace(), DEFAULT])

    return install


@pytest.mark.parametrize(
    ("stated", "is_lost", "new", "code", "flooded"),
    [
        row("no statement", None, always, [], None, set()),
        row("the files agree that it works", MULTICAST_WORKS, never, [], None, set()),
        row("the files agree that it is lost", MULTICAST_LOST, always, [], None, set()),
        row("flooding explains that it works", MULTICAST_WORKS, unless_flooded, [], QUERIER, {10}),
        row("nothing explains that it works", MULTICAST_WORKS, always, [TO_UDPU], MISMATCH, set()),
        row("another default explains the loss", MULTICAST_LOST, with_other_default, [], PROFILE, set()),
        row("nothing explains the loss", MULTICAST_LOST, never, [], MISMATCH, set()),
        row("unicast avoids any cause", MULTICAST_LOST, never, [TO_UDPU], None, set()),
    ],
)
def test_stated_multicast_is_reconciled_with_the_files(cluster, lose, stated, is_lost, new, code, flooded):
    lose(is_lost)
    site = SimpleNamespace(options=SimpleNamespace(multicast=stated), arguments=["old"])
    versions = stated_multicast.with_stated_multicast(
        replace(cluster.versions([UDP], new), assumptions=()), site
    )
    assert [(item.code, item.file) for item in versions.assumptions] == ([(code, "old")] if code else [])
    assert [state.setting.flooded_vlans for state in versions.states] == [flooded, flooded]


@pytest.mark.parametrize(
    ("edit", "is_lost", "is_untested"),
    [
        row(
            "the group changes",
            sub("corosync.conf", "cluster_name: lab", "cluster_name: new"),
            unless_flooded,
            True,
        ),
        row(
            "the snooping of the second switch",
            append("sw2.cfg", "ip igmp snooping vlan 10 immediate-leave\n"),
            unless_flooded,
            True,
        ),
        row(
            "the snooping of another VLAN",
            append("sw.cfg", "no ip igmp snooping vlan 30\n"),
            unless_flooded,
            False,
        ),
        row("a port in the VLAN gets a filter", acl(12, "in", "deny igmp any any"), unless_flooded, True),
        row("a port in another VLAN does", acl(22, "in", "deny igmp any any"), unless_flooded, False),
        row(
            "the far end of a link loses the VLAN",
            set_port(48, *trunk("20"), file="sw2.cfg"),
            unless_flooded,
            True,
        ),
        row("a node drops queries", DROPS_QUERIES, unless_flooded, True),
        row("a node drops other traffic", firewall("n3", input="tcp dport 23 drop"), unless_flooded, False),
        row("NEW does not need the flooding", DROPS_QUERIES, never, False),
    ],
)
def test_change_to_a_condition_of_assumed_flooding(cluster, lose, edit, is_lost, is_untested):
    lose(is_lost)
    states = cluster.versions([UDP, N3_ON_SECOND_SWITCH], [edit]).states
    flooded = [
        replace(state, setting=replace(state.setting, flooded_vlans=frozenset({10}))) for state in states
    ]
    assert bool(stated_multicast.untested_condition(*flooded)) is is_untested
    assert stated_multicast.untested_condition(*states) == ""


@pytest.mark.parametrize(
    ("old", "new", "is_obstacle"),
    [
        row("a firewall drops queries", [UPLINK], DROPS_QUERIES, True),
        row(
            "a firewall drops reports",
            [remove("sw.cfg")],
            firewall("n3", output="ip protocol igmp drop"),
            True,
        ),
        row("no trunk leads to a querier", [], DROPS_QUERIES, False),
        row("the firewall already dropped them", [UPLINK, DROPS_QUERIES], add_to_port(23, "shutdown"), False),
        row("the node's port drops reports", [UPLINK], acl(13, "in", "deny igmp any any"), True),
        row("the node's port drops queries", [UPLINK], acl(13, "out", "deny igmp any any"), True),
        row("the port drops other traffic", [UPLINK], acl(13, "in", "deny tcp any any eq 23"), False),
        row("a port in another VLAN drops reports", [UPLINK], acl(23, "in", "deny igmp any any"), False),
        row(
            "a trunk between the switches drops queries",
            [UPLINK, N3_ON_SECOND_SWITCH],
            acl(48, "out", "deny igmp any any"),
            True,
        ),
    ],
)
def test_new_filter_between_a_node_and_an_unknown_querier(cluster, old, new, is_obstacle):
    states = cluster.versions([UDP, *old], [new]).states
    assert bool(stated_multicast.new_obstacle_to_unknown_querier(*states)) is is_obstacle


ASSUMPTION = PROFILE.assumption(file="", reason="", profile="vendor", setting="unregistered")
NEW_QUERIER = append("sw.cfg", "ip igmp snooping querier\n")


@pytest.mark.parametrize(
    ("old", "new", "is_lost", "default", "observed", "is_harmful", "code"),
    [
        row("no guess explains the loss", [UPLINK], [], always, None, "", False, None),
        row("the querier may be behind a trunk", [UPLINK], [], unless_flooded, None, "", True, QUERIER),
        row(
            "a failed attempt to add a querier stands",
            [UPLINK],
            [NEW_QUERIER],
            unless_flooded,
            None,
            "",
            True,
            None,
        ),
        row(
            "a pass with a new querier is doubted",
            [UPLINK],
            [NEW_QUERIER],
            unless_flooded,
            None,
            "",
            False,
            QUERIER,
        ),
        row("a pass depends on a default", [], [], always, ASSUMPTION, "", False, PROFILE),
        row("a failure stands without evidence", [], [], always, ASSUMPTION, "", True, None),
        row("the evidence suggests that OLD works", [], [], always, ASSUMPTION, "ring", True, PROFILE),
        row("a new querier shows that OLD fails", [], [NEW_QUERIER], always, ASSUMPTION, "", False, None),
        row("the profiles decide", [], [], unless_flooded, None, "", False, None),
    ],
)
def test_question_whether_old_loses_multicast(
    cluster, lose, monkeypatch, *, old, new, is_lost, default, observed, is_harmful, code
):
    lose(is_lost)
    monkeypatch.setattr(MulticastDelivery, "deciding_default", lambda *_: default)
    monkeypatch.setattr(snooping, "observed_pattern", lambda *_: pattern(observed))
    question = snooping.question_about_snooping(
        cluster.versions([UDP, *old], new).states, None, is_harmful=is_harmful
    )
    assert (question and question.code) is code


@pytest.mark.parametrize(
    ("new", "results", "restart_s", "code"),
    [
        row("nothing depends on flooding", [], {}, None, None),
        row("the memberships lapse", [], {"lapsed_memberships": "lapsed"}, None, PROFILE),
        row("they lapse only during a restart", [], {"lapsed_memberships": "lapsed"}, 60, None),
        row("NEW uses unicast", [TO_UDPU], {"lapsed_memberships": "lapsed"}, None, None),
        row("a default is untested", [], {"untested_default": ASSUMPTION}, None, PROFILE),
        row("an unknown querier may be cut off", [DROPS_QUERIES], {}, None, QUERIER),
        row("the simulation has the querier", [DROPS_QUERIES], {"has_querier": True}, None, None),
    ],
)
def test_question_whether_new_depends_on_flooding(cluster, monkeypatch, new, results, restart_s, code):
    for name in ("lapsed_memberships", "untested_default", "has_querier"):
        result = results.get(name)
        monkeypatch.setattr(
            MulticastDelivery, name, lambda self, *_, result=result: result if self._state.previous else None
        )
    old, state = cluster.versions([UDP, UPLINK], new).states
    question = snooping.question_about_flooding(old, [old, replace(state, lasts_s=restart_s, previous=old)])
    assert (question and question.code) is code


def under(*networks: UnknownNetwork):
    return lambda state: state.setting.conditions.network in networks


SNOOPS, QUERIES, FORWARDS = UnknownNetwork.SNOOPS, UnknownNetwork.QUERIES, UnknownNetwork.FORWARDS


@pytest.mark.parametrize(
    ("edits", "shows_expiry", "is_lost", "agrees", "network", "default"),
    [
        row(
            "an unknown switch lacks a querier", [remove("sw.cfg")], True, under(SNOOPS), never, SNOOPS, None
        ),
        row(
            "the nodes miss its queries",
            [remove("sw.cfg")],
            True,
            under(SNOOPS, QUERIES),
            always,
            QUERIES,
            None,
        ),
        row(
            "that contradicts the evidence",
            [remove("sw.cfg")],
            True,
            under(SNOOPS, QUERIES),
            never,
            SNOOPS,
            None,
        ),
        row("the files explain the loss", [remove("sw.cfg")], True, always, always, FORWARDS, None),
        row("snooping would not cause a loss", [remove("sw.cfg")], True, never, always, FORWARDS, None),
        row("no membership has expired", [remove("sw.cfg")], False, under(SNOOPS), never, FORWARDS, None),
        row(
            "another default explains the evidence",
            [],
            True,
            under(SNOOPS),
            with_other_default,
            FORWARDS,
            DEFAULT,
        ),
        row("the profile explains the evidence", [], False, always, always, FORWARDS, None),
        row("the cluster uses unicast", [TO_UDPU], False, never, with_other_default, FORWARDS, None),
    ],
)
def test_conditions_are_inferred_from_the_evidence(
    cluster, lose, monkeypatch, *, edits, shows_expiry, is_lost, agrees, network, default
):
    lose(is_lost)
    monkeypatch.setattr(fault_conditions, "_shows_expiry", lambda _: shows_expiry)
    monkeypatch.setattr(fault_conditions, "observed_pattern", lambda *_: pattern("-ring, peers 12"))
    monkeypatch.setattr(fault_conditions, "agrees_with_evidence", lambda state, _: agrees(state))
    conditions = fault_conditions.choose_conditions(cluster.versions([UDP, *edits]), None, NO_CONDITIONS)
    assert (conditions.network, conditions.default) == (network, default)


BRIDGED = sub(
    "n3/etc/network/interfaces",
    r"auto eno1\niface eno1 inet static\n",
    "auto br0\niface br0 inet static\n bridge-ports eno1\n",
)


@pytest.mark.parametrize(
    ("edits", "chains", "is_certain"),
    [
        row("IGMP passes", [firewall("n3", input="tcp dport 23 drop")], None, None),
        row("queries of both sources", [DROPS_QUERIES], ["INPUT", "INPUT"], True),
        row("queries without an address", [firewall("n3", input="ip saddr 0.0.0.0 drop")], ["INPUT"], True),
        row(
            "reports of both versions",
            [firewall("n3", output="ip protocol igmp drop")],
            ["OUTPUT", "OUTPUT"],
            True,
        ),
        row("IGMPv3 reports", [BRIDGED, firewall("n3", output="ip daddr 224.0.0.22 drop")], ["OUTPUT"], True),
        row(
            "one rule may not match",
            [firewall("n3", input="ip saddr 0.0.0.0 drop", output="meta cpu 1 drop")],
            ["INPUT", "OUTPUT", "OUTPUT"],
            False,
        ),
    ],
)
def test_firewall_is_reduced_to_its_effect_on_igmp(cluster, edits, chains, is_certain):
    state = cluster.state(UDP, *edits)
    host, sources = state.hosts["n3"], [IPv4Address("10.0.10.1"), IPv4Address(0)]
    address = host.find(IPv4Address("10.0.10.13"))
    found = membership_filter(host, state.firewall("n3"), address, IPv4Address("239.1.1.1"), sources)
    assert (found and [command.arguments[1] for command in found.commands]) == chains
    assert (found and found.is_certain) is is_certain


def queries(*times_s: float, source: str = "10.0.10.1"):
    return {"n3": [SimpleNamespace(at_s=at_s, source=source) for at_s in times_s]}


@pytest.mark.parametrize(
    ("edits", "received", "interval_s"),
    [
        row("the longest gap counts", [], queries(0, 60, 185), 125),
        row("one query shows no interval", [], queries(0), None),
        row("the node is the querier", [], queries(0, 60, source="10.0.10.13"), None),
        row(
            "the firewall may drop them",
            [firewall("n3", output="ip protocol igmp drop")],
            queries(0, 60),
            None,
        ),
        row("the node has no files", [remove("n3")], queries(0, 60), None),
        row(
            "the node lacks its address",
            [sub("corosync.conf", "10.0.10.13", "10.0.10.99")],
            queries(0, 60),
            None,
        ),
        row(
            "the ring name is unresolved", [sub("corosync.conf", "10.0.10.13", "ring3")], queries(0, 60), None
        ),
    ],
)
def test_queries_that_a_node_certainly_receives(cluster, monkeypatch, edits, received, interval_s):
    monkeypatch.setattr(multicast, "_simulate", lambda _: _Delivery())
    monkeypatch.setattr(multicast, "_late_queries", lambda _: received)
    found = MulticastDelivery(cluster.state(UDP, *edits)).received_queries("n3")
    assert (found and found.interval_s) == interval_s
