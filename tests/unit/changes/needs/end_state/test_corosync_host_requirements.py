"""The needs ``ring-names``, ``own-token`` and ``memberships`` (docs/reference/change-rules.md)."""

import pytest

from _mcast_site.changes.needs.end_state.corosync_hosts import name_outcomes, own_token_outcomes
from _mcast_site.changes.needs.end_state.results import end_state_needs
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import N3_JOINS
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    NODES,
    UNKNOWN,
    WITHOUT_N3,
    combined,
    firewall,
    transport,
)

NAMES = sub("corosync.conf", r"10\.0\.10\.1([12])", r"ring-\1")
BOTH_NAMES = "10.0.10.11 ring-1\n10.0.10.12 ring-2\n"


def hosts_file(node: str, text: str = BOTH_NAMES):
    return write(f"{node}/etc/hosts", text)


ALL_FILES = combined(hosts_file("n1"), hosts_file("n2"), hosts_file("n3"))
FIRST_NAME_ONLY = hosts_file("n2", "10.0.10.11 ring-1\n")


@pytest.mark.parametrize(
    ("old", "new", "unresolved"),
    [
        row("a node loses an entry", [NAMES, ALL_FILES], [FIRST_NAME_ONLY], [("n2", "ring-2")]),
        row("DNS already replaces that entry", [NAMES, ALL_FILES, FIRST_NAME_ONLY], [], []),
        row(
            "nothing shows that a joining node has DNS",
            [WITHOUT_N3, NAMES],
            [N3_JOINS, NAMES],
            [("n3", "ring-1"), ("n3", "ring-2")],
        ),
        row(
            "the second link has a name too",
            [NAMES, ALL_FILES],
            [
                sub("corosync.conf", r"ring0_addr: .*(\d)\n", r"\g<0>ring1_addr: 10.0.20.1\1\n"),
                sub("corosync.conf", "10.0.20.11", "backup-1"),
            ],
            [(node, "backup-1") for node in NODES],
        ),
    ],
)
def test_each_member_must_resolve_each_ring_name(shared_cluster, old, new, unresolved):
    outcomes = name_outcomes(*shared_cluster.versions(old, new).states)
    found = {
        (node, name): outcome.health for node, name, outcome in outcomes if outcome.health is not HEALTHY
    }
    assert found == dict.fromkeys(unresolved, UNKNOWN)


DROPS_OWN_PACKETS = firewall("n3", input='iifname "lo" drop')


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        row(
            "only the nodes with a firewall are evaluated",
            [firewall("n2", input="tcp dport 23 drop"), DROPS_OWN_PACKETS],
            {"n2": HEALTHY, "n3": BROKEN},
        ),
        row(
            "the ring address is unresolved",
            [DROPS_OWN_PACKETS, sub("corosync.conf", "10.0.10.13", "ring-3")],
            {},
        ),
    ],
)
def test_firewall_must_pass_the_token_that_its_node_sends_to_itself(shared_cluster, edits, expected):
    assessment, _ = shared_cluster.change([transport("udpu"), *edits], [])
    assert {node: outcome.health for node, outcome in own_token_outcomes(assessment)} == expected


def test_fault_of_the_second_firewall_breaks_the_needs_of_the_hosts(shared_cluster):
    site = [transport("udp"), append("sw.cfg", "ip igmp snooping querier\n")]
    firewalls = [
        firewall("n2", input="tcp dport 23 drop"),
        firewall("n1", input="tcp dport 23 drop"),
        firewall("n3", input='iifname "lo" drop\nip protocol igmp drop'),
    ]
    _, needs = end_state_needs(*shared_cluster.change([*site, *firewalls], []))
    assert (needs["own-token"].health, needs["memberships"].health) == (BROKEN, BROKEN)
