"""The doubt about a change whose result differs between the possible cablings, and the printed cabling."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings import doubts
from _mcast_site.changes.needs.cablings.doubts import CablingDoubt, Evaluation, find_cabling_doubt
from _mcast_site.site_options import MULTICAST_LOST
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.cablings.partial_cabling import (
    MATCHING,
    MESH,
    MISSING,
    NEXUS,
    NO_SWITCH,
    ONE_CARD,
    UNKNOWN_N3,
    UNKNOWN_NODES,
    UNKNOWN_TRUNK,
    cabling_file,
    cablings_of,
    describe,
    port_of,
    spare,
    without_port,
)
from tests.unit.changes.needs.three_nodes import (
    QUORUM_DEVICE,
    access,
    acl,
    add_to_port,
    port,
    set_port,
    switch,
    tagged,
    transport,
    trunk,
)

HARMLESS = Evaluation(is_harmful=False, ranks={"link0": 0})
UNCERTAIN = Evaluation(is_harmful=False, ranks={"link0": 2})
HARMFUL = Evaluation(is_harmful=True, ranks={"link0": 3})
MORE_HARMFUL = Evaluation(is_harmful=True, ranks={"link0": 3, "link1": 3})
SPARE = spare(40, *access(10))
UPLINK = spare(44, *trunk("10,20"), description="uplink")
UDP = transport("udp")


def find_doubt(cablings, result_of) -> CablingDoubt | None:
    """Return the doubt about a change whose result is a function of the cabling of OLD."""

    def evaluate(alternative):
        return result_of(cablings.old if alternative is None else alternative.apply(cablings.old))

    return find_cabling_doubt(cablings, cablings.versions.states, evaluate)


@pytest.mark.parametrize(
    ("ranks", "is_worse"),
    [
        row("equal ranks", {"link0": 1, "ssh": 1}, False),
        row("one part is better, and another is worse", {"link0": 0, "ssh": 2}, True),
        row("a new part has another rank", {"link1": 1}, True),
    ],
)
def test_result_is_worse_if_any_part_is_worse(ranks, is_worse):
    other = Evaluation(is_harmful=False, ranks={"link0": 1, "ssh": 1})
    assert Evaluation(is_harmful=False, ranks=ranks).is_worse_than(other) is is_worse


THREE_PORTS = [UNKNOWN_N3, SPARE, spare(41, *access(10))]
TWO_CHANGES = [add_to_port(40, "mtu 2000"), add_to_port(41, "mtu 9000")]


@pytest.fixture(scope="module")
def three_ports(shared_cluster):
    """The cablings of a change after which each possible port of n3 has another MTU."""
    return cablings_of(shared_cluster, THREE_PORTS, TWO_CHANGES)


@pytest.mark.parametrize(
    ("results", "asked", "is_excused"),
    [
        row("all ports are harmless", (HARMLESS, HARMLESS, HARMLESS), None, False),
        row("the first worse port is named", (HARMLESS, UNCERTAIN, HARMFUL), "40", False),
        row("other ports do more harm", (HARMFUL, MORE_HARMFUL, MORE_HARMFUL), "40", False),
        row("a harmless port outranks a worse port", (HARMFUL, MORE_HARMFUL, HARMLESS), "41", True),
    ],
)
def test_doubt_names_the_port_with_another_result(three_ports, results, asked, is_excused):
    by_port = dict(zip(("13", "40", "41"), results, strict=True))
    doubt = find_doubt(three_ports, lambda state: by_port.get(port_of(state, "n3 eno1"), results[0]))
    assert (doubt is None) is (asked is None)
    if doubt is not None:
        assert f"GigabitEthernet1/0/{asked} on sw" in doubt.reason
        assert (doubt.harmless is not None) is is_excused


@pytest.mark.parametrize(("harmful", "is_doubted"), [("40", False), ("41", True)])
def test_port_on_which_old_would_not_work_is_skipped(shared_cluster, harmful, is_doubted):
    cablings = cablings_of(shared_cluster, [*THREE_PORTS, acl(40, "in", "deny udp any any")], TWO_CHANGES)
    doubt = find_doubt(cablings, lambda state: HARMFUL if port_of(state, "n3 eno1") == harmful else HARMLESS)
    assert (doubt is not None) is is_doubted


@pytest.mark.parametrize(("limit", "is_doubted"), [(1, True), (2, False)])
def test_unevaluated_cabling_is_a_doubt(three_ports, monkeypatch, limit, is_doubted):
    monkeypatch.setattr(doubts, "MAX_ALTERNATIVES", limit)
    doubt = find_doubt(three_ports, lambda _: HARMLESS)
    assert (doubt is not None) is is_doubted


def test_any_node_without_a_suitable_port_may_be_on_a_misconfigured_port(shared_cluster):
    cablings = cablings_of(shared_cluster, [ONE_CARD, UNKNOWN_NODES, set_port("1[23]", *access(30))])
    doubt = find_doubt(cablings, lambda state: HARMLESS if port_of(state, "n3 eno1") == MATCHING else HARMFUL)
    assert "no port in the input suits eno1 of n3" in doubt.reason


def harmless_on_a_missing_switch(state) -> Evaluation:
    ports = {port_of(state, " ".join(card)) for card in state.cables}
    return HARMLESS if MISSING in ports else HARMFUL


@pytest.mark.parametrize(
    ("edits", "is_excused"),
    [
        row("the spare port is like the node's port", [UNKNOWN_N3, SPARE], False),
        row("the trunk has only another VLAN", [UNKNOWN_N3, SPARE, spare(44, *trunk("30"))], False),
        row("only the second card can be behind it", [UNKNOWN_N3, SPARE, spare(44, *trunk("20"))], True),
        row("no port suits a card", [UNKNOWN_N3, without_port(23)], True),
        row("the VLAN of a subnet is a guess", [UNKNOWN_NODES], True),
        row(
            "a tag shows the VLAN",
            [UNKNOWN_N3, tagged(10), set_port(13, *trunk("10")), spare(40, *trunk("10"))],
            False,
        ),
    ],
)
def test_failure_is_doubted_if_the_input_suggests_a_missing_switch(shared_cluster, edits, is_excused):
    doubt = find_doubt(cablings_of(shared_cluster, edits), harmless_on_a_missing_switch)
    assert (doubt is not None and doubt.harmless is not None) is is_excused


@pytest.mark.parametrize(
    ("old", "remedy"),
    [
        row("the input has no switch", [NO_SWITCH], "add the configuration of the switch"),
        row("the input lacks the port", [without_port(13)], "cables.csv"),
        row("the port is known to be an access port", [], None),
    ],
)
def test_new_tag_fails_only_on_a_known_port(shared_cluster, old, remedy):
    cablings = cablings_of(shared_cluster, old, [tagged(10)])
    new = cablings.versions.states[1]

    def evaluate(alternative):
        state = new if alternative is None else alternative.apply(new)
        return HARMLESS if Assessment(state).membership.is_whole else HARMFUL

    doubt = find_cabling_doubt(cablings, cablings.versions.states, evaluate)
    assert evaluate(None) is HARMFUL
    assert (doubt is None) is (remedy is None)
    if doubt is not None:
        assert remedy in doubt.remedy
        assert evaluate(doubt.harmless) is HARMLESS


WITHOUT_QUERIER = [UDP, UPLINK, NEXUS]


@pytest.mark.parametrize(
    ("edits", "multicast", "snooped", "flooded", "is_doubted"),
    [
        row("the guess causes the failure", WITHOUT_QUERIER, None, HARMFUL, HARMLESS, True),
        row("the guess hides a failure", WITHOUT_QUERIER, None, HARMLESS, HARMFUL, True),
        row("the change fails anyway", WITHOUT_QUERIER, None, HARMFUL, HARMFUL, False),
        row("the change passes anyway", WITHOUT_QUERIER, None, HARMLESS, HARMLESS, False),
        row("the user confirms the loss", WITHOUT_QUERIER, MULTICAST_LOST, HARMFUL, HARMLESS, False),
        row("OLD keeps its multicast", [UDP, UPLINK], None, HARMFUL, HARMLESS, False),
        row("no trunk can lead to a querier", [UDP, NEXUS], None, HARMFUL, HARMLESS, False),
    ],
)
def test_result_is_doubted_if_a_guess_about_the_querier_reverses_it(
    shared_cluster, edits, multicast, snooped, flooded, is_doubted
):
    cablings = cablings_of(shared_cluster, edits, multicast=multicast)
    doubt = find_doubt(cablings, lambda state: snooped if state.setting.simulates_snooping else flooded)
    assert (doubt is not None) is is_doubted
    if doubt is not None:
        assert doubt.code is AssumptionCode.QUERIER
        assert (doubt.harmless is not None) is snooped.is_harmful


def test_missing_querier_is_not_excused_with_a_missing_switch(shared_cluster):
    cablings = cablings_of(shared_cluster, [UNKNOWN_N3, *WITHOUT_QUERIER])
    assert find_doubt(cablings, harmless_on_a_missing_switch) is None


def guessed_cabling(cluster, edits) -> list[str]:
    """Return the rows of the table for a site in which the result depends on the port of n1."""
    cablings = cablings_of(cluster, [describe(r"n1 eno\d"), SPARE, *edits], [add_to_port(40, "shutdown")])
    doubt = find_doubt(cablings, lambda state: HARMFUL if port_of(state, "n1 eno1") == "11" else HARMLESS)
    header, *rows = doubt.table
    assert header == "Device A,Termination A,Device B,Termination B"
    return [text.replace("GigabitEthernet1/0/", "") for text in rows]


FIRST_CARDS = ["n1,eno1,sw,11", "n2,eno1,sw,12", "n3,eno1,sw,13"]


@pytest.mark.parametrize(
    ("edits", "rows"),
    [
        row("a server without files is omitted", [QUORUM_DEVICE], FIRST_CARDS),
        row("direct cables are omitted", [without_port("2."), MESH], FIRST_CARDS),
        row(
            "cards without ports get distinct numbers on a missing switch",
            [without_port("[12][23]"), cabling_file("n2,eno1,other,7", "n3,eno1,other,8")],
            ["n1,eno1,sw,11", "n2,eno1,other,2", "n3,eno1,other,3"],
        ),
    ],
)
def test_guessed_cabling_lists_the_cards_of_the_nodes(shared_cluster, edits, rows):
    assert guessed_cabling(shared_cluster, [ONE_CARD, *edits]) == rows


def before_trunk(*settings: str, description: str = "server"):
    return sub("sw.cfg", "^interface GigabitEthernet1/0/48\n", port(39, description, *settings) + r"\g<0>")


THIRD_SWITCH = write("sw3.cfg", switch("sw3", port(47, "trunk", *trunk("10,20"))))


@pytest.mark.parametrize(
    ("edits", "links"),
    [
        row("a trunk without the cluster's VLANs", [before_trunk(*trunk("30"))], ["sw,48,sw2,48"]),
        row("a trunk that names a node", [before_trunk(*trunk("10"), description="n2")], ["sw,48,sw2,48"]),
        row(
            "a stated link",
            [before_trunk(*trunk("10,20")), cabling_file("sw,Gi1/0/48,sw2,Gi1/0/48")],
            ["sw,48,sw2,48"],
        ),
        row(
            "each link gets its own trunk",
            [spare(47, *trunk("10,20"), file="sw2.cfg"), THIRD_SWITCH],
            ["sw,48,sw2,48", "sw2,47,sw3,47"],
        ),
    ],
)
def test_guessed_cabling_joins_the_switches_through_spare_trunks(shared_cluster, edits, links):
    rows = guessed_cabling(shared_cluster, [UNKNOWN_TRUNK, *edits])
    assert [text for text in rows if text.startswith("sw")] == links


def test_table_is_indented_below_a_title():
    doubt = CablingDoubt(reason="which port?", remedy="state it", table=("a,1,b,2", "a,2,b,3"))
    assert doubt.table_lines()[1:] == ["  a,1,b,2", "  a,2,b,3"]
    assert replace(doubt, table=()).table_lines() == []
