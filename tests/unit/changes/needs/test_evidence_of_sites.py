"""The health and the interfaces that the archives and the pasted output of a site show."""

import pytest

from _mcast_site.changes.needs.evidence import (
    current_card_names,
    drifted_hosts,
    has_settled_hooks,
    is_same_host,
    listing_of,
    read_evidence,
)
from support.sites.collected_sites import DOWN, quorum_status
from support.sites.editing import append, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import (
    OPEN_FIREWALL,
    archive,
    card,
    listings,
    status,
    working_cards,
)
from tests.unit.changes.needs.three_nodes import NODES

ENO1 = card("eno1", "10.0.10.13/24")
LOOPBACK = card("lo", "127.0.0.1/8")
N2, N3 = archive("n2", working_cards(2), OPEN_FIREWALL), archive("n3", working_cards(3), OPEN_FIREWALL)
N3_AS_PVE3 = archive("n3", working_cards(3), OPEN_FIREWALL, host="pve3")
PASTED_LISTING = write(
    "paste.txt",
    "root@n1:~# ip link show\n"
    "2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP mode DEFAULT qlen 1000\n"
    "    link/ether 02:00:00:00:01:01 brd ff:ff:ff:ff:ff:ff\n",
)
LOG_LINE = "Mar 02 08:00:00 n1 corosync[90]:   [TOTEM ] Retransmit List: 66f 670 671\n"
SWITCH_OUTPUT = (
    "end\nsw#show lldp neighbors\n"
    "Device ID           Local Intf     Hold-time  Capability      Port ID\n"
    "n1                  Gi1/0/11       120        S               eno1\n"
)


@pytest.mark.parametrize(
    ("edits", "has_evidence"),
    [
        row("configuration files show no state", [], False),
        row("an archive, even without command output", [archive("n3")], True),
        row("a status without a prompt", [write("status.txt", quorum_status([1, 2, 3]))], True),
        row("a pasted session", [PASTED_LISTING], True),
        row("a log file", [write("n1/var/log/syslog", LOG_LINE)], True),
        row("output after the configuration of a switch", [append("sw.cfg", SWITCH_OUTPUT)], True),
    ],
)
def test_site_has_evidence_unless_it_has_only_configurations(cached_cluster, edits, has_evidence):
    assert (read_evidence(cached_cluster.site(edits)) is not None) is has_evidence


def test_only_archives_list_all_interfaces_of_a_host(cached_cluster):
    evidence = read_evidence(cached_cluster.site([PASTED_LISTING, N2, N3]))
    assert {interface.where for interface in evidence.interfaces} == {"n2", "n3"}


def test_symptom_names_a_node_as_its_archive_does(cached_cluster):
    collected = archive("n3", working_cards(3), status(1, 2, 3), host="n3.example.com")
    evidence = read_evidence(cached_cluster.site([collected]))
    names = evidence.names(["n2", "n3"])
    assert list(names.values()) == ["n2", "n3"]
    assert [names[name] for name in evidence.symptom.views] == ["n3"]


@pytest.mark.parametrize(
    ("collected", "node", "is_same"),
    [
        row("the same name", "n2", "n2", True),
        row("another name", "n2", "n1", False),
        row("the archive adds a domain", "n2.example.com", "n2", True),
        row("a longer name is another host", "n22", "n2", False),
        row("the host has the ring address of the node", "pve3", "n3", True),
        row("the host lacks the ring address of another node", "pve3", "n2", False),
    ],
)
def test_host_name_of_an_archive_refers_to_a_node(cached_cluster, collected, node, is_same):
    assert is_same_host(collected, node, cached_cluster.site([N3_AS_PVE3])) is is_same


def test_listing_has_the_addresses_of_one_host_under_all_names(cached_cluster):
    n3 = archive("n3", listings(ENO1, card("enp2s0", "10.0.20.13/24", altnames=["eno2"])))
    site = cached_cluster.site([N2, n3])
    listing = listing_of("n3", read_evidence(site).interfaces, site)
    assert {name: interface.addresses for name, interface in listing.items()} == {
        "eno1": ("10.0.10.13/24",),
        "enp2s0": ("10.0.20.13/24",),
        "eno2": ("10.0.20.13/24",),
    }


def test_host_without_an_archive_has_an_empty_listing(cached_cluster):
    site = cached_cluster.site([N2, N3])
    assert listing_of("n1", read_evidence(site).interfaces, site) == {}


def renamed(node: str, *names: str):
    """Return the archive of a node whose only cards are down, and have names that its files do not use."""
    cards = [card(name, flags=DOWN) for name in names]
    return archive(node, listings(LOOPBACK, *cards), OPEN_FIREWALL)


RENAMED_CARDS = [renamed("n2", "eno1np0", "enp7s0"), renamed("n3", "eno1np0", "eno2np1")]


@pytest.mark.parametrize(
    ("edits", "node", "names"),
    [
        row("a driver has added the port names", RENAMED_CARDS, "n3", {"eno1": "eno1np0", "eno2": "eno2np1"}),
        row("nothing identifies the second card", RENAMED_CARDS, "n2", {"eno1": "eno1np0"}),
        row("only other nodes have renamed cards", RENAMED_CARDS, "n1", {}),
        row("the cards have their configured names", [N2, N3], "n3", {}),
        row("the site has no archives", [], "n3", {}),
    ],
)
def test_archive_shows_the_current_names_of_renamed_cards(cached_cluster, edits, node, names):
    assert current_card_names(node, cached_cluster.site(edits)) == names


def drifted(number: int):
    """Return the archive of a node whose second card has another address than its files specify."""
    cards = listings(card("eno1", f"10.0.10.1{number}/24"), card("eno2", f"10.0.30.1{number}/24"))
    return archive(f"n{number}", cards, OPEN_FIREWALL)


N2_DRIFTED, N3_DRIFTED = drifted(2), drifted(3)


@pytest.mark.parametrize(
    ("edits", "hosts"),
    [
        row("the site has no archives", [], set()),
        row("the running state matches the files", [N2, N3], set()),
        row("one host has another address", [N2_DRIFTED, N3], {"n2"}),
        row("two hosts have other addresses", [N2_DRIFTED, N3_DRIFTED], {"n2", "n3"}),
        row("a missing card is not a setting", RENAMED_CARDS, set()),
    ],
)
def test_hosts_whose_running_state_differs_from_their_files(cached_cluster, edits, hosts):
    assert drifted_hosts(cached_cluster.site(edits)) == hosts


@pytest.mark.parametrize(
    ("edits", "settled"),
    [
        row("two archives list the network and the firewall", [N2, N3], ["n2", "n3"]),
        row("the archive has another host name", [N3_AS_PVE3], ["n3"]),
        row("the archive lacks the firewall", [archive("n3", working_cards(3))], []),
        row("a hook may have changed the address of one host", [N2_DRIFTED, N3], ["n3"]),
        row("both hosts have other addresses", [N2_DRIFTED, N3_DRIFTED], []),
    ],
)
def test_archive_records_the_results_of_the_hooks(cached_cluster, edits, settled):
    site = cached_cluster.site(edits)
    assert [node for node in NODES if has_settled_hooks(node, site)] == settled
