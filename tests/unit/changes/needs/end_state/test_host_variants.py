"""A host may end in another state than a boot with the assumed network tool gives."""

import pytest

from _mcast_site.changes.needs.end_state.host_behaviour import reload_assumptions, tolerated_mtu_races
from _mcast_site.changes.needs.end_state.limits import limit_assumptions
from support.sites.editing import sub
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import ALL, N3, N3_JOINS, bridged, stanza, without_port
from tests.unit.changes.needs.three_nodes import JUMBO_SWITCH, WITHOUT_N3, add_to_card, combined, interfaces

SOURCE = "corosync.conf"
TWO_OPTIONS = bridged(ALL, "eno2", "br0", "bridge-mcsnoop 0", "bridge-mcqi 6000")
NO_OPTIONS = sub(N3, " bridge-mc.*\n", "")
RENUMBERED = sub(ALL, r"10\.0\.20\.", "10.0.21.")
WRONG_GATEWAY = add_to_card("n3", "br0", "up ip route add 10.9.0.0/24 via 10.0.99.1")
REPAIRED = sub(N3, " up ip route.*\n", "")


@pytest.mark.parametrize(
    ("old", "new", "ignored", "count"),
    [
        row("a need fails with the old network", [WRONG_GATEWAY], [NO_OPTIONS, REPAIRED], [], 2),
        row(
            "the user has excluded that need",
            [WRONG_GATEWAY],
            [NO_OPTIONS, REPAIRED],
            ["gateway:10.0.99.1"],
            0,
        ),
        row("a joining node has no old values", [WITHOUT_N3], [N3_JOINS], [], 0),
    ],
)
def test_each_removed_option_is_reported_if_the_reload_matters(shared_cluster, old, new, ignored, count):
    found = reload_assumptions(*shared_cluster.change([TWO_OPTIONS, *old], new, ignored=ignored), SOURCE)
    assert [assumption.code for assumption in found] == ["kept-setting"] * count


def test_each_removed_mtu_of_a_node_is_reported(shared_cluster):
    change = shared_cluster.change(
        [sub(N3, " address .*\n", "\\g<0> mtu 1400\n")], [sub(N3, " mtu 1400\n", "")]
    )
    assert [assumption.code for assumption in reload_assumptions(*change, SOURCE)] == ["kept-setting"] * 2


PROXMOX = bridged(interfaces("n[23]"), "eno1", "vmbr0")
JUMBO_CARD = add_to_card("n3", "eno1", "mtu 9000")


@pytest.mark.parametrize(
    ("old", "new", "codes"),
    [
        row("only some nodes have a bridge of Proxmox VE", [], [JUMBO_CARD], ["usual-tool"]),
        row(
            "the needs hold with either tool",
            [],
            [
                stanza(N3, "eno3", "inet manual", "mtu 9000"),
                stanza(N3, "vmbr1", "inet manual", "bridge-ports eno3"),
            ],
            [],
        ),
        row("the running site excludes ifupdown", [JUMBO_CARD], [add_to_card("n2", "eno1", "mtu 9000")], []),
    ],
)
def test_original_ifupdown_matters_only_if_it_would_impair_a_need(shared_cluster, old, new, codes):
    found = limit_assumptions(*shared_cluster.change([PROXMOX, *old], new), SOURCE)
    assert [assumption.code for assumption in found if assumption.code == "usual-tool"] == codes


def race(card: str, name: str, card_mtu: int = 9000):
    """Give n3 a bridge with the standard MTU above a card with another MTU."""
    return combined(bridged(N3, card, name, "mtu 1500"), add_to_card("n3", card, f"mtu {card_mtu}"))


def races(files: str, card: str, name: str):
    return combined(
        bridged(files, card, name, "mtu 1500"), sub(files, f"iface {card} .*\n", "\\g<0> mtu 9000\n")
    )


@pytest.mark.parametrize(
    ("edits", "bridges"),
    [
        row(
            "each bridge of a node may race",
            [races(ALL, "eno1", "vmbr0"), races(ALL, "eno2", "vmbr1")],
            {"vmbr0", "vmbr1"},
        ),
        row("the port of a bridge is unknown", [races(ALL, "eno2", "vmbr1"), without_port("2.")], set()),
        row("the card has the smaller MTU", [race("eno2", "vmbr1", 1400)], set()),
        row(
            "the doubt concerns another setting",
            [
                bridged(ALL, "eno2", "vmbr1", "mtu 1600", "bridge-stp on", "bridge-stp off"),
                add_to_card("n?", "eno2", "mtu 9000"),
            ],
            set(),
        ),
    ],
)
def test_race_is_tolerated_only_towards_a_larger_mtu_on_known_ports(shared_cluster, edits, bridges):
    found = tolerated_mtu_races(*shared_cluster.change([JUMBO_SWITCH, *edits], []))
    assert {name for _, name in found} == bridges
