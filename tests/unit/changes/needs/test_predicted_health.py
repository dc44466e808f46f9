"""The health pattern that a state predicts, and its comparison with the evidence of the site."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs import predicted_health
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.start_state import start_comparison
from _mcast_site.changes.needs.start_state.intermittent_faults import momentary_properties
from _mcast_site.health.comparison import PROGRESS
from _mcast_site.model.changes import FaultConditions
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import evidence, format_properties, names, pattern
from tests.unit.changes.needs.three_nodes import (
    JUMBO_HOSTS,
    QUORUM_DEVICE,
    SECOND_LINK,
    access,
    acl,
    add_to_card,
    add_to_port,
    firewall,
    interfaces,
    set_port,
    transport,
)

UDP, UDPU = transport("udp"), transport("udpu")
N3_CUT_OFF = add_to_port(13, "shutdown")
N3_DROPS_N1 = firewall("n3", input="ip saddr 10.0.10.11 drop")
DROPS_GROUP = firewall("n3", input="ip daddr 224.0.0.0/4 drop")
SMALL_MTU = add_to_card("n3", "eno1", "mtu 1400")
DUPLICATE = sub(interfaces("n2"), "10.0.20.12", "10.0.10.13")
N3_LOST = "direction 13/0, direction 23/0, direction 31/0, direction 32/0, link 13/0, link 23/0"
N3_OUTSIDE = "peers 13, peers 23, ring"


def assess(cluster, edits=(), running="123", off="", **setting) -> Assessment:
    """Assess a state without simulating its snooping."""
    state = cluster.state(*edits)
    return Assessment(
        replace(
            state,
            setting=replace(state.setting, simulates_snooping=False, **setting),
            running={node: state.running[node] for node in names(running)},
            off=frozenset(names(off)),
        )
    )


@pytest.mark.parametrize(
    ("edits", "failing", "holding", "unknown"),
    [
        row("healthy", [QUORUM_DEVICE], "", "ring, peers 13, link 13/0, direction 31/0, device", "progress"),
        row(
            "a dead port affects both directions",
            [N3_CUT_OFF],
            f"{N3_LOST}, {N3_OUTSIDE}",
            "peers 12, link 12/0",
            "",
        ),
        row(
            "the other link keeps the ring",
            [SECOND_LINK, N3_CUT_OFF],
            N3_LOST,
            "ring, peers 13, link 13/1",
            "",
        ),
        row("qnetd is cut off", [QUORUM_DEVICE, add_to_port(9, "shutdown")], "device", "ring", ""),
        row(
            "corosync may exclude either end of a filtered path",
            [N3_DROPS_N1],
            "direction 13/0, link 13/0, peers 13, ring",
            "link 23/0, direction 12/0",
            "peers 12, peers 23, direction 31/0",
        ),
        row(
            "the trace does not show the direction of an access list",
            [acl(13, "in", "deny udp any any")],
            f"link 13/0, link 23/0, {N3_OUTSIDE}",
            "",
            "direction 13/0, direction 31/0",
        ),
        row(
            "another interface of n3 still receives",
            [N3_CUT_OFF, set_port(23, *access(10))],
            f"direction 31/0, direction 32/0, link 13/0, link 23/0, {N3_OUTSIDE}",
            "",
            "direction 13/0",
        ),
        row(
            "small packets pass a black hole",
            [JUMBO_HOSTS],
            "peers 12, peers 13, peers 23, ring",
            "",
            "link 12/0",
        ),
        row(
            "only multicast is lost",
            [UDP, DROPS_GROUP],
            "multicast 13, multicast 23, peers 13, peers 23, reception 3, ring",
            "multicast 31, reception 1, link 13/0",
            "",
        ),
        row(
            "a node without the token does not miss messages",
            [UDP, N3_CUT_OFF],
            f"{N3_LOST}, multicast 13, multicast 23, multicast 31, multicast 32, {N3_OUTSIDE}",
            "reception 3",
            "",
        ),
    ],
)
def test_predicted_pattern(cluster, edits, failing, holding, unknown):
    holds = predicted_health.predict_pattern(assess(cluster, edits)).holds
    assert format_properties(key for key, value in holds.items() if not value) == failing
    assert [key for key in pattern(holding).holds if not holds.get(key)] == []
    assert holds.keys().isdisjoint(pattern(unknown).holds)


@pytest.mark.parametrize(
    ("edits", "off", "progress"),
    [
        row("an absent node does not stall the others", [], "3", True),
        row("a stopped daemon may be a symptom", [], "", None),
        row("the other nodes are split too", [add_to_port(12, "shutdown")], "3", None),
    ],
)
def test_pattern_of_an_incomplete_ring(cluster, edits, off, progress):
    holds = predicted_health.predict_pattern(assess(cluster, edits, running="12", off=off)).holds
    assert holds.get(PROGRESS) is progress
    assert pattern("-ring, -peers 13, -peers 23").holds.items() <= holds.items()


def test_nodes_with_incompatible_files_are_not_peers(cluster):
    old, new = cluster.versions([], [UDPU]).states
    holds = predicted_health.predict_pattern(
        Assessment(replace(old, running={**old.running, "n3": new.config}))
    ).holds
    assert pattern("peers 12, -peers 13, -peers 23").holds.items() <= holds.items()
    assert holds.keys().isdisjoint(pattern("link 13/0").holds)


@pytest.mark.parametrize(
    ("edits", "loses_large_packets", "forms_ring"),
    [
        row("healthy", [UDPU], False, True),
        row("a dead port loses all packets", [N3_CUT_OFF], False, False),
        row("udpu cannot adapt", [UDPU, SMALL_MTU], True, False),
        row(
            "only kronosnet's backup link is narrow",
            [SECOND_LINK, add_to_card("n?", "eno2", "mtu 9000")],
            True,
            True,
        ),
    ],
)
def test_loss_of_large_packets(cluster, edits, loses_large_packets, forms_ring):
    assessment = assess(cluster, edits)
    assert predicted_health.loses_large_packets(assessment) is loses_large_packets
    assert predicted_health.forms_ring(assessment) is forms_ring


UNCERTAIN = firewall("n3", input="meta cpu 1 drop")


@pytest.mark.parametrize(
    ("edits", "first_node", "seen", "expected"),
    [
        row("healthy", [UDPU], "", "", ""),
        row("the diagnosis names a node", [], "n2", "", "2"),
        row("the majority of udpu must form its ring first", [UDPU, N3_CUT_OFF], "", "", "12"),
        row("kronosnet needs no order", [N3_CUT_OFF], "", "", ""),
        row("only the status shows the minority", [UDPU, UNCERTAIN], "", "3", "12"),
        row("the model rules the minority out", [UDPU], "", "3", ""),
    ],
)
def test_nodes_that_must_start_first(cluster, edits, first_node, seen, expected):
    state = assess(cluster, edits, conditions=FaultConditions(first_node=first_node)).state
    assessment = Assessment(replace(state, seen_without_quorum=frozenset(names(seen))))
    assert predicted_health.early_nodes(assessment) == set(names(expected))


def blocks_new(match: str):
    return firewall("n1", output=f"ct state established accept\n{match} drop")


BLOCKS_N3 = blocks_new("ip daddr 10.0.10.13")
TRACKED = "direction 13/0, link 13/0, peers 13, ring"


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("an established kronosnet flow survives", [BLOCKS_N3], TRACKED),
        row("udpu gets no replies on its ports", [UDPU, BLOCKS_N3], ""),
        row(
            "the TCP connection to qnetd survives",
            [QUORUM_DEVICE, blocks_new("tcp dport 5403")],
            "device, ring",
        ),
        row("the receiver's filter is stateless", [BLOCKS_N3, N3_DROPS_N1], ""),
        row("the sender's filter is stateless", [firewall("n1", output="ip daddr 10.0.10.13 drop")], ""),
        row("a dead port is not a filter", [N3_CUT_OFF], ""),
    ],
)
def test_properties_that_connection_tracking_may_keep(cluster, edits, expected):
    assert format_properties(predicted_health.tracked_properties(assess(cluster, edits))) == expected


MEMBERSHIPS = "peers 12, peers 13, -peers 23, membership 1, membership 2, link 12/0"


@pytest.mark.parametrize(
    ("edits", "cycle_s", "has_symptoms", "observed", "shown", "expected"),
    [
        row(
            "each query restores the ring",
            [],
            60,
            True,
            "ring, peers 12, -peers 13, link 12/0",
            "",
            "peers 12, ring",
        ),
        row("the site has never shown the loss", [], 60, False, "ring", "", ""),
        row("the loss is permanent", [], 0, True, "ring", "", ""),
        row(
            "the latest ARP reply decides, except for the rival",
            [DUPLICATE],
            0,
            True,
            f"{MEMBERSHIPS}, -link 13/0, link 13/1",
            "-link 13/0",
            "link 13/0, membership 2, peers 12, peers 13",
        ),
        row(
            "the evidence does not show the conflict",
            [DUPLICATE],
            0,
            True,
            "peers 13, -link 12/0",
            "-link 13/0",
            "",
        ),
        row("the start does not show the conflict", [DUPLICATE], 0, True, "-link 13/0", "link 13/0", ""),
        row("no address is contested", [], 0, True, "-link 13/0", "-link 13/0", ""),
    ],
)
def test_properties_that_depend_on_the_instant(
    cluster, edits, cycle_s, has_symptoms, observed, shown, expected
):
    start = SimpleNamespace(state=cluster.state(*edits), loss_cycle_s=cycle_s)
    found = momentary_properties(start, pattern(observed), pattern(shown), has_symptoms=has_symptoms)
    assert format_properties(found) == expected


@pytest.fixture
def compare(monkeypatch, cluster):
    """Compare a start with an observed pattern."""

    def run(start, observed, **options):
        monkeypatch.setattr(start_comparison, "observed_pattern", lambda *_: pattern(observed))
        monkeypatch.setattr(start_comparison, "read_evidence", lambda _: evidence())
        return start_comparison.start_mismatches(
            start, cluster.site(), **{"keeps_connections": False, **options}
        )

    return run


@pytest.mark.parametrize(
    ("edits", "observed", "ignored", "keeps_connections", "agrees"),
    [
        row("no evidence", [N3_CUT_OFF], "", "", False, True),
        row("the same fault", [N3_CUT_OFF], "-ring, -peers 13", "", False, True),
        row("the files lack the fault", [], "-ring", "", False, False),
        row("the site lacks the fault", [N3_CUT_OFF], "ring", "", False, False),
        row("the faulty link is ignored", [SECOND_LINK], "ring, -link 13/1", "link1", False, True),
        row("another link is ignored", [SECOND_LINK], "ring, -link 13/1", "link0", False, False),
        row("the faulty device is ignored", [QUORUM_DEVICE], "-device", "qdevice", False, True),
        row("a probe may have ended before the loss", [UDP, DROPS_GROUP], "multicast 13", "", False, True),
        row("a probe shows a loss that the files lack", [UDP], "-multicast 13", "", False, False),
        row("a stalled ring keeps its members", [UDPU, SMALL_MTU], "-ring, peers 13", "", False, True),
        row("a black hole needs a symptom", [UDPU, SMALL_MTU], "ring, peers 13", "", False, False),
        row(
            "a black hole does not explain other faults",
            [UDPU, SMALL_MTU],
            "-ring, -link 12/0",
            "",
            False,
            False,
        ),
        row("a dead port lets no member stay", [N3_CUT_OFF], "-ring, peers 13", "", False, False),
        row(
            "an address conflict excludes any node",
            [DUPLICATE],
            "-ring, -link 23/0, peers 13",
            "",
            False,
            True,
        ),
        row("tracked connections are kept", [BLOCKS_N3], "ring, peers 13", "", True, True),
        row("tracked connections are interrupted", [BLOCKS_N3], "ring, peers 13", "", False, False),
    ],
)
def test_start_agrees_with_the_evidence(
    cluster, compare, edits, observed, ignored, keeps_connections, agrees
):
    start = assess(cluster, edits, ignored=frozenset({ignored}))
    codes = [item.code for item in compare(start, observed, keeps_connections=keeps_connections)]
    assert codes == ([] if agrees else [AssumptionCode.START_MISMATCH])


@pytest.mark.parametrize(
    ("edits", "rings", "observed", "agrees"),
    [
        row("the lab replaces the prediction", [], "12 3", "-ring, -peers 13", True),
        row("the lab lacks the fault", [N3_CUT_OFF], "123", "-ring", False),
        row("quorum depends on the history", [], "12 3", "-quorum 1", True),
        row(
            "a race decides which end is excluded",
            [N3_DROPS_N1],
            "12 3",
            "-ring, -peers 12, peers 23, membership 3",
            True,
        ),
        row("no race separates healthy nodes", [N3_CUT_OFF], "12 3", "-ring, -peers 12", False),
        row("a working ring receives its multicast", [UDP], "123", "-multicast 31", False),
        row(
            "a multicast ring is slow to exclude nodes", [UDP, DROPS_GROUP], "1 2 3", "-ring, peers 12", True
        ),
        row("the predicted members still count", [UDP, DROPS_GROUP], "1 2 3", "-ring, -peers 12", False),
        row("only the lab knows the fault", [UDP], "1 2 3", "-ring, -peers 12, peers 13", True),
    ],
)
def test_start_of_a_lab_agrees_with_the_evidence(cluster, compare, edits, rings, observed, agrees):
    assert (compare(assess(cluster, edits), observed, measured=evidence(rings).symptom) == []) is agrees


@pytest.mark.parametrize(
    ("edits", "observed", "is_offered"),
    [
        row("only a link differs", [SECOND_LINK], "-link 13/1", True),
        row("the ring differs too", [SECOND_LINK], "-ring, -link 13/1", False),
        row("the files have a fault that the site lacks", [SECOND_LINK, N3_CUT_OFF], "link 13/0", False),
    ],
)
def test_mismatch_offers_to_ignore_a_link_that_is_down(cluster, compare, edits, observed, is_offered):
    (assumption,) = compare(assess(cluster, edits), observed)
    assert ("--ignore-need link" in assumption.reason) is is_offered
