"""The duplicate addresses that a written fix removes from guests or other devices."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.start_state.foreign_addresses import with_foreign_addresses
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.model.changes import AddressRemoval
from support.tables import row
from tests.unit.changes.needs.collected_nodes import archive, card, listings, neighbours

DEVICE, GUEST, NODE, STATIC = (f"02:00:00:00:99:0{number}" for number in range(4))
N2_LISTINGS = listings(
    card("eno1", "10.0.10.12/24"),
    card("eno2", "10.0.20.12/24", address=NODE),
    card("vmbr0", linkinfo={"info_kind": "bridge"}),
    card("tap100i0", master="vmbr0", linkinfo={"info_kind": "tun"}),
)
ARCHIVES = (
    archive(
        "n1",
        neighbours(
            f"10.0.10.12 dev eno1 lladdr {STATIC} PERMANENT",
            f"10.0.10.13 dev eno1 lladdr {DEVICE} REACHABLE",
            f"10.0.10.77 dev eno1 lladdr {DEVICE} STALE",
            f"10.0.20.13 dev eno2 lladdr {NODE} REACHABLE",
        ),
    ),
    archive(
        "n2",
        N2_LISTINGS,
        neighbours(f"10.0.10.13 dev eno1 lladdr {DEVICE} STALE", f"10.0.20.13 dev eno2 lladdr {GUEST} STALE"),
        {"bridge fdb show": f"{GUEST} dev tap100i0 master vmbr0\n"},
    ),
    archive("spare", neighbours(f"10.0.10.11 dev eth0 lladdr {DEVICE} REACHABLE")),
)


@pytest.fixture(scope="module")
def start(cached_cluster):
    return cached_cluster.state(*ARCHIVES)


def with_removals(start, old, *duplicates: tuple[str, str]):
    removals = tuple(AddressRemoval(device="n3", address=address, mac=mac) for address, mac in duplicates)
    return with_foreign_addresses(start, old, replace(old, address_removals=removals))


def test_start_has_no_duplicates_unless_the_fix_removes_them(cached_cluster, start):
    assert with_removals(start, cached_cluster.site(ARCHIVES)).foreign_addresses == {}


def test_start_has_each_duplicate_with_the_nodes_that_it_has_misled(cached_cluster, start):
    state = with_removals(start, cached_cluster.site(ARCHIVES), ("10.0.10.13", DEVICE), ("10.0.20.13", GUEST))
    assert list(state.foreign_addresses) == ["n3"]
    assert [
        (str(each.address), each.mac, each.owner, each.misled) for each in state.foreign_addresses["n3"]
    ] == [
        ("10.0.10.13", DEVICE, "another device", (("n1", "eno1"), ("n2", "eno1"))),
        ("10.0.20.13", GUEST, "virtual machine 100 (tap100i0 on n2)", (("n2", "eno2"),)),
    ]


@pytest.mark.parametrize(
    ("edits", "address", "mac"),
    [
        row("the site has no archives", (), "10.0.10.13", DEVICE),
        row("the address is invalid", ARCHIVES, "n3", DEVICE),
        row("the nodes have learned another MAC address", ARCHIVES, "10.0.10.13", GUEST),
        row("a static entry was not learned from a device", ARCHIVES, "10.0.10.12", STATIC),
        row("no node has the address", ARCHIVES, "10.0.10.77", DEVICE),
        row("the MAC address is that of a node", ARCHIVES, "10.0.20.13", NODE),
        row("only a host outside the cluster is misled", ARCHIVES, "10.0.10.11", DEVICE),
    ],
)
def test_fix_is_rejected_if_no_archive_shows_its_duplicate(cached_cluster, start, edits, address, mac):
    with pytest.raises(InputFileError, match="no archive shows the duplicate address"):
        with_removals(start, cached_cluster.site(edits), (address, mac))
