"""Unknown ports, their alternatives and the questions about them (docs/reference/input.md)."""

import pytest

from _mcast_site.changes.needs.cablings.doubts import Evaluation, find_cabling_doubt
from _mcast_site.changes.needs.cablings.open_links import OpenLinks
from _mcast_site.changes.needs.cablings.search import Cablings
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    JUMBO_HOSTS,
    N3_ON_SECOND_SWITCH,
    SECOND_LINK,
    access,
    add_to_card,
    add_to_port,
    bond,
    combined,
    interfaces,
    lag,
    port,
    remove,
    set_port,
    tagged,
    transport,
    trunk,
)

UNDESCRIBED = sub("sw.cfg", r"description n3 eno\d", "description server")
"""The cards of n3 have no known ports. Only the ports 13 and 23 suit them."""
NO_SWITCH = remove("sw.cfg")


def spare(*settings: str, description: str = "server"):
    return append("sw.cfg", port(40, description, *settings))


def number(free_port) -> str:
    return "+".join(name.rpartition("/")[2] for _, name in free_port.ends)


SPARE = spare(*access(10))
SHUT_SPARE = add_to_port(40, "shutdown")


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row("every free port of the VLAN fits", [SPARE], ["13", "40"]),
        row(
            "so does a trunk with that native VLAN",
            [spare(*trunk("10"), "switchport trunk native vlan 10")],
            ["13", "40"],
        ),
        row(
            "a trunk that prunes its native VLAN does not",
            [spare(*trunk("20"), "switchport trunk native vlan 10")],
            ["13"],
        ),
        row("a port that names another node is not free", [spare(*access(10), description="n2")], ["13"]),
        row(
            "a tagged card needs a trunk",
            [tagged(10), spare(*trunk("10")), set_port(13, *trunk("20"))],
            ["40"],
        ),
        row(
            "the port needs the card's MTU",
            [add_to_card("n3", "eno1", "mtu 9000"), spare(*access(10), "mtu 9000")],
            ["40"],
        ),
        row("an LACP bond needs a LAG", [bond("802.3ad"), lag("active"), SPARE], ["13+23"]),
    ],
)
def test_ports_that_an_unknown_card_may_use(cached_cluster, edits, expected):
    links = OpenLinks(cached_cluster.versions([UNDESCRIBED, *edits]), settled=())
    link = links.links[0]
    (vlan,) = links.possible_vlans(link.subnet)
    assert {each.host for each in links.links} == {"n3"}
    assert [number(fitting) for fitting in links.fitting_ports(link, vlan)] == expected


def cablings_of(cluster, old, new):
    return Cablings([cluster.site(old), cluster.site([*old, *new])])


def port_of_n3(state, card: str = "eno1") -> str:
    return state.cables["n3", card].port.rpartition("/")[2]


@pytest.mark.parametrize(
    ("old", "new", "chosen", "others"),
    [
        row("a changed port is an alternative", [SPARE], [SHUT_SPARE], "13", ["40"]),
        row(
            "a protected port is less likely",
            [SPARE, add_to_port(13, "switchport protected")],
            [SHUT_SPARE],
            "40",
            ["13"],
        ),
    ],
)
def test_chosen_port_and_its_alternatives(cached_cluster, old, new, chosen, others):
    cablings = cablings_of(cached_cluster, [UNDESCRIBED, *old], new)
    moved = [each.apply(cablings.old) for each in cablings.alternatives(cablings.versions.states)]
    assert (port_of_n3(cablings.old), list(map(port_of_n3, moved))) == (chosen, others)
    assert cablings.varies_all_guesses


HARMLESS = Evaluation(is_harmful=False, ranks={"link0": 0})
UNCERTAIN = Evaluation(is_harmful=False, ranks={"link0": 0, "ssh": 2})
HARMFUL = Evaluation(is_harmful=True, ranks={"link0": 3})


def find_doubt(cablings, chosen=HARMLESS, other=HARMLESS):
    """Return the doubt for a change with one result for the chosen cabling, and one for all others."""
    return find_cabling_doubt(
        cablings, cablings.versions.states, lambda alternative: chosen if alternative is None else other
    )


@pytest.mark.parametrize(
    ("chosen", "other", "is_excused"),
    [
        row("another cabling is harmful", HARMLESS, HARMFUL, False),
        row("another cabling leaves a need unknown", HARMLESS, UNCERTAIN, False),
        row("another cabling is harmless", HARMFUL, HARMLESS, True),
        row("all cablings are harmful", HARMFUL, HARMFUL, None),
    ],
)
def test_result_holds_only_if_all_cablings_agree(cached_cluster, chosen, other, is_excused):
    doubt = find_doubt(cablings_of(cached_cluster, [UNDESCRIBED, SPARE], [SHUT_SPARE]), chosen, other)
    assert (doubt and doubt.harmless is not None) is is_excused


UNKNOWN_TRUNK = combined(
    N3_ON_SECOND_SWITCH, sub("sw*.cfg", "description sw2? Gi1/0/48", "description trunk")
)
FEEDER = spare(*trunk("10,20"))
CABLES = "Device A,Termination A,Device B,Termination B\nn3,eno1,other,1\n"


@pytest.mark.parametrize(
    ("old", "new", "question"),
    [
        row("an unknown port may drop jumbo frames", [NO_SWITCH], [JUMBO_HOSTS], "an MTU of 9000"),
        row("it may drop a tag", [NO_SWITCH], [sub(interfaces("n?"), r"eno1\b", "eno1.30")], "VLAN 30"),
        row("it may drop multicast", [NO_SWITCH], [transport("udp")], "needs multicast"),
        row(
            "another card may have no cable",
            [NO_SWITCH],
            [sub(interfaces("n3"), "eno1", "eno5")],
            "a failover",
        ),
        row(
            "a restricted trunk may feed the node's switch",
            [UNDESCRIBED, FEEDER],
            [set_port(40, *trunk("20"))],
            "lead to n3",
        ),
        row(
            "a trunk that gains a VLAN feeds it as before",
            [UNDESCRIBED, FEEDER],
            [set_port(40, *trunk("10,20,30"))],
            None,
        ),
        row(
            "a changed trunk may lead to the other switch",
            [UNKNOWN_TRUNK],
            [add_to_port(48, "shutdown")],
            "lead to another switch",
        ),
        row(
            "an unknown trunk may lack the VLAN of a new link",
            [UNKNOWN_TRUNK],
            [SECOND_LINK],
            "leads to the other switch",
        ),
        row(
            "a changed trunk may lead to a missing switch",
            [UNDESCRIBED, FEEDER, write("cables.csv", CABLES)],
            [SHUT_SPARE],
            "lead to other",
        ),
    ],
)
def test_harmless_change_is_doubted_if_it_depends_on_an_unknown_port(cached_cluster, old, new, question):
    doubt = find_doubt(cablings_of(cached_cluster, old, new))
    if question is None:
        assert doubt is None
    else:
        assert question in doubt.reason


@pytest.mark.parametrize(("other", "is_doubted"), [(HARMFUL, True), (HARMLESS, False)])
def test_node_without_a_suitable_port_may_be_on_a_misconfigured_port(cached_cluster, other, is_doubted):
    edits = [sub("sw.cfg", r"description n[23] eno\d", "description server"), set_port(13, *access(30))]
    doubt = find_doubt(cablings_of(cached_cluster, edits, []), other=other)
    assert (doubt is not None) is is_doubted
