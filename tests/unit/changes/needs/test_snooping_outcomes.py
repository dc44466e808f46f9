"""The outcome of corosync's multicast, given the results of its simulations (docs/reference/change-rules.md).

The simulations are replaced with plain values. ``plain`` is the result without the nodes' firewalls, and
``filtered`` is the result with them.
"""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs import multicast
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.delivery_check import DeliveryLoss
from _mcast_site.changes.needs.multicast import MulticastDelivery, _Delivery
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    DEGRADED,
    HEALTHY,
    UNKNOWN,
    add_to_port,
    firewall,
    interfaces,
    transport,
)

PAIR = ("n1", "n2")
QUERIER = IPv4Address("10.0.10.1")
CONNECTION = Connection(
    sender="n1",
    receiver="n2",
    destination=IPv4Address("10.0.10.12"),
    protocol=17,
    port=5405,
    group=IPv4Address("239.1.1.1"),
)
VLAN = frozenset({"sw.10"})
WORKS = _Delivery(query_sources=(QUERIER,), query_interval_s=60, registered=VLAN)
FLOODED = replace(WORKS, registered=frozenset(), unregistered=VLAN)
FAILS = _Delivery(error="the network is invalid")
DROPS_IGMP = firewall("n2", input="ip protocol igmp drop")
MAY_DROP_IGMP = firewall("n2", input="ip protocol igmp meta cpu 1 drop")
HARMLESS = firewall("n2", input="tcp dport 23 drop")


def loses(pair=PAIR, **fields) -> _Delivery:
    return replace(WORKS, losses={pair: DeliveryLoss(**{"at_s": 260, "lasts_s": 3000, **fields})})


@pytest.fixture
def simulated(cluster, monkeypatch):
    """Return the delivery of a site whose simulations have the given results."""

    def create(plain, filtered=None, edits=(), state=None, **changes) -> MulticastDelivery:
        monkeypatch.setattr(multicast, "_simulate", lambda trial: filtered if trial.firewalls else plain)
        delivery = MulticastDelivery(replace(state or cluster.state(transport("udp"), *edits), **changes))
        delivery.has_querier(CONNECTION)  # stores the result while the replacement is in effect
        return delivery

    return create


@pytest.mark.parametrize(
    ("plain", "filtered", "edits", "health"),
    [
        row("no loss", WORKS, None, [], HEALTHY),
        row("lasting loss", loses(), None, [], BROKEN),
        row("another pair loses", loses(("n1", "n3")), None, [], HEALTHY),
        row("the loss is shorter than the token timeout", loses(lasts_s=0.5), None, [], HEALTHY),
        row(
            "the loss ends within the first minute",
            loses(at_s=0, lasts_s=30, last_at_s=30),
            None,
            [],
            HEALTHY,
        ),
        row("the simulation fails", FAILS, None, [], UNKNOWN),
        row("the simulation with firewalls fails", WORKS, FAILS, [DROPS_IGMP], UNKNOWN),
        row(
            "the simulation loses unicast too",
            replace(WORKS, unconnected=frozenset({PAIR})),
            None,
            [],
            UNKNOWN,
        ),
        row("a firewall causes the loss", WORKS, loses(), [DROPS_IGMP], BROKEN),
        row(
            "the firewall of another node causes the loss",
            WORKS,
            loses(),
            [firewall("n3", output="ip protocol igmp drop")],
            BROKEN,
        ),
        row("a firewall may cause the loss", WORKS, loses(), [MAY_DROP_IGMP], UNKNOWN),
        row("a firewall causes a short loss", WORKS, loses(lasts_s=0.5), [DROPS_IGMP], HEALTHY),
        row("the firewall passes IGMP", WORKS, loses(), [HARMLESS], HEALTHY),
        row(
            "the sender is in another subnet",
            WORKS,
            None,
            [sub("corosync.conf", "10.0.10.11", "10.0.20.11")],
            UNKNOWN,
        ),
        row(
            "the receiver lacks its address",
            WORKS,
            None,
            [sub(interfaces("n2"), "10.0.10.12", "10.0.10.99")],
            UNKNOWN,
        ),
    ],
)
def test_outcome_of_a_lasting_state(simulated, plain, filtered, edits, health):
    assert simulated(plain, filtered, edits).outcome(CONNECTION).health is health


@pytest.mark.parametrize(
    ("before", "during", "restart_s", "health"),
    [
        row("260 s minus a query interval and 35 s of recovery remain", WORKS, loses(), 160, DEGRADED),
        row("the restart takes longer", WORKS, loses(), 170, BROKEN),
        row("the operator may pause", WORKS, loses(), None, BROKEN),
        row("multicast was already lost", loses(), loses(), 10, BROKEN),
        row("there is no earlier state", None, loses(), 10, BROKEN),
        row("the restart has no effect", WORKS, WORKS, 10, HEALTHY),
    ],
)
def test_memberships_outlast_a_short_restart(
    simulated, cluster, monkeypatch, before, during, restart_s, health
):
    state = cluster.state(transport("udp"))
    delivery = simulated(during, state=state, lasts_s=restart_s, previous=before and state)
    monkeypatch.setattr(multicast, "_simulate", lambda _: before)
    assert delivery.outcome(CONNECTION).health is health


@pytest.mark.parametrize(
    ("plain", "filtered", "edits", "health"),
    [
        row("no firewall", WORKS, None, [], None),
        row("no switch keeps members", FLOODED, FLOODED, [DROPS_IGMP], None),
        row(
            "snooping is off",
            WORKS,
            FLOODED,
            [DROPS_IGMP, append("sw.cfg", "no ip igmp snooping vlan 10\n")],
            None,
        ),
        row("the firewall passes IGMP", WORKS, None, [HARMLESS], HEALTHY),
        row("flooding hides the lapse", WORKS, FLOODED, [DROPS_IGMP], BROKEN),
        row("multicast is lost", WORKS, loses(), [DROPS_IGMP], BROKEN),
        row("the filter has no effect", WORKS, WORKS, [DROPS_IGMP], HEALTHY),
        row("the rule may not match", WORKS, FLOODED, [MAY_DROP_IGMP], HEALTHY),
    ],
)
def test_refresh_of_memberships(simulated, plain, filtered, edits, health):
    outcome = simulated(plain, filtered, edits).refresh_outcome(CONNECTION)
    assert (outcome and outcome.health) is health


@pytest.mark.parametrize(
    ("old", "new", "old_connection", "has_lapsed"),
    [
        row("only flooding still delivers", WORKS, FLOODED, CONNECTION, True),
        row("the members remain", WORKS, WORKS, CONNECTION, False),
        row("the group was already flooded", FLOODED, FLOODED, CONNECTION, False),
        row(
            "the loss is reported instead", WORKS, replace(FLOODED, losses=loses().losses), CONNECTION, False
        ),
        row("the connection is new", WORKS, FLOODED, None, False),
    ],
)
def test_lapsed_memberships(simulated, cluster, old, new, old_connection, has_lapsed):
    state = cluster.state(transport("udp"))
    before, after = simulated(old, state=state), simulated(new, state=state)
    assert bool(after.lapsed_memberships(CONNECTION, before, old_connection)) is has_lapsed


@pytest.mark.parametrize(
    ("plain", "cycle_s"),
    [
        row("no loss", WORKS, 0),
        row("continuous loss", loses(at_s=260, lasts_s=3340), 0),
        row("each query restores delivery", loses(at_s=260, lasts_s=1000), 60),
    ],
)
def test_cycle_of_a_recurring_loss(simulated, plain, cycle_s):
    assert simulated(plain).loss_cycle_s(CONNECTION) == cycle_s


@pytest.mark.parametrize(
    ("plain", "filtered", "expected"),
    [
        row("both simulations use defaults", WORKS, FLOODED, ("plain", "filtered")),
        row("the simulation with firewalls fails", WORKS, FAILS, ("plain",)),
        row("no simulation has run", replace(FAILS, query_sources=(QUERIER,)), FAILS, ()),
    ],
)
def test_used_defaults_come_from_each_successful_simulation(
    simulated, monkeypatch, plain, filtered, expected
):
    monkeypatch.setattr(
        multicast, "_used_defaults", lambda trial: ("filtered" if trial.firewalls else "plain",)
    )
    assert simulated(plain, filtered, [DROPS_IGMP]).used_defaults(CONNECTION) == expected


@pytest.fixture
def defaults(monkeypatch):
    """Replace the vendor defaults. ``is_lost`` takes a trial and an alternative such as "unregistered 2"."""

    used = [
        AssumptionCode.PROFILE_VALUE.assumption(file="", reason="", profile="vendor", setting=setting)
        for setting in ("fast_leave", "unregistered")
    ]

    def alternatives(_trial, default):
        return [multicast._Alternative(*multicast.unknown_of(default), value) for value in (1, 2)]

    def install(is_lost) -> None:
        monkeypatch.setattr(multicast, "_used_defaults", lambda _: used)
        monkeypatch.setattr(multicast, "_alternatives", alternatives)
        monkeypatch.setattr(
            multicast, "_has_losses", lambda trial, other: is_lost(trial, f"{other.setting} {other.value}")
        )

    return install


@pytest.mark.parametrize(
    ("plain", "results", "expected"),
    [
        row("an alternative ends the loss", loses(), {"unregistered 2": False}, "unregistered: 2"),
        row("no alternative ends the loss", loses(), {}, None),
        row("the alternative cannot be simulated", loses(), {"unregistered 2": None}, None),
        row("there is no loss", WORKS, {"unregistered 2": False}, None),
    ],
)
def test_default_that_decides_a_loss(simulated, defaults, plain, results, expected):
    defaults(lambda _, alternative: results.get(alternative, True))
    found = simulated(plain).deciding_default(CONNECTION)
    assert (found and found.parameter("reversed_by")) == expected


@pytest.mark.parametrize(
    ("old", "new", "harmful", "harms_old", "expected"),
    [
        row("NEW begins to depend on flooding", WORKS, FLOODED, "unregistered 2", False, "unregistered"),
        row("OLD has tested the default", WORKS, FLOODED, "unregistered 2", True, None),
        row("a failing OLD has tested nothing", loses(), FLOODED, "unregistered 2", True, "unregistered"),
        row("the connection is new", None, FLOODED, "unregistered 2", True, "unregistered"),
        row("the default does not concern flooding", WORKS, FLOODED, "fast_leave 1", False, None),
        row("NEW loses multicast anyway", WORKS, loses(), "unregistered 2", False, None),
        row("the simulation of NEW fails", WORKS, FAILS, "unregistered 2", False, None),
    ],
)
def test_untested_default_for_flooding(simulated, defaults, old, new, harmful, harms_old, expected):
    defaults(lambda trial, alternative: alternative == harmful and (harms_old or bool(trial.firewalls)))
    before, after = simulated(old or WORKS), simulated(WORKS, new, [DROPS_IGMP])
    found = after.untested_default(CONNECTION, before, old and CONNECTION)
    assert (found and found.parameter("setting")) == expected


@pytest.mark.parametrize(
    ("plain", "edits", "setting", "health"),
    [
        row("snooping breaks a working path", loses(), [], {}, BROKEN),
        row("an unknown simulation makes the link unknown", FAILS, [], {}, UNKNOWN),
        row("a broken path needs no simulation", FAILS, [add_to_port(12, "shutdown")], {}, BROKEN),
        row(
            "an uncertain rule does not hide the loss",
            loses(),
            [firewall("n2", input="udp dport 5405 meta cpu 1 drop")],
            {},
            BROKEN,
        ),
        row(
            "an uncertain rule remains uncertain",
            WORKS,
            [firewall("n2", input="udp dport 5405 meta cpu 1 drop")],
            {},
            UNKNOWN,
        ),
        row("snooping is not simulated", loses(), [], {"simulates_snooping": False}, HEALTHY),
        row("the nodes report a loss", WORKS, [], {"drops_multicast": True}, BROKEN),
    ],
)
def test_assessment_combines_the_trace_and_the_simulation(
    cluster, monkeypatch, plain, edits, setting, health
):
    monkeypatch.setattr(multicast, "_simulate", lambda _: plain)
    state = cluster.state(transport("udp"), *edits)
    assessment = Assessment(replace(state, setting=replace(state.setting, **setting)))
    assert assessment.outcome(CONNECTION).health is health
    if not edits:
        assert assessment.outcome(replace(CONNECTION, group=None)).health is HEALTHY
        assert assessment.outcome(replace(CONNECTION, protocol=112)).health is HEALTHY, "VRRP is flooded"
