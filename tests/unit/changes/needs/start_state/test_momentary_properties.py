"""The properties of a faulty cluster that depend on the instant at which they are recorded."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.start_state.intermittent_faults import momentary_properties
from _mcast_site.changes.needs.state import ForeignAddress, parse_address
from _mcast_site.ingest.site_network.hosts import RecordedFault, RecordedState
from _mcast_site.model.scripts.kernel_commands import parse_kernel_command
from support.sites.editing import append, sub
from support.tables import row
from tests.unit.changes.needs.health_patterns import format_properties, pattern
from tests.unit.changes.needs.three_nodes import SECOND_LINK, combined, interfaces


def momentary(state, observed: str, shown: str) -> str:
    found = momentary_properties(Assessment(state), pattern(observed), pattern(shown), has_symptoms=False)
    return format_properties(found)


@pytest.fixture(scope="module")
def two_links(cached_cluster):
    return cached_cluster.state(SECOND_LINK)


def with_faults(state, node: str, *repairs: str):
    """Give a node the recorded faults that some live commands would repair."""
    faults = tuple(RecordedFault(repair=parse_kernel_command(repair.split()), undo=()) for repair in repairs)
    return state.with_host(replace(state.hosts[node], recorded=RecordedState(faults=faults)))


WRONG_ENTRY = "ip neigh del 10.0.20.13 dev eno2"
VIEWS = "-ring, peers 12, -peers 13, -peers 23, peers 14, -peers 24, -membership 1, quorum 3, link 12/0"
DECIDED_BY_RACE = "membership 1, peers 12, peers 13, peers 24, quorum 3"


@pytest.mark.parametrize(
    ("repairs", "observed", "shown", "expected"),
    [
        row("a wrong neighbour entry", [WRONG_ENTRY], "-link 23/1", "-link 23/1", DECIDED_BY_RACE),
        row(
            "a blackhole route beside another fault",
            ["ip neigh del 10.0.20.99 dev eno2", "ip route del blackhole 10.0.20.13"],
            "-link 23/1",
            "-link 23/1",
            DECIDED_BY_RACE,
        ),
        row(
            "the route covers all peers",
            ["ip route del blackhole 10.0.20.0/24"],
            "-link 23/1",
            "-link 23/1",
            "",
        ),
        row(
            "only the second of two entries has an effect",
            ["ip neigh del 10.0.20.11 dev eno2", WRONG_ENTRY],
            "-link 23/1",
            "-link 23/1",
            DECIDED_BY_RACE,
        ),
        row("the entry concerns another link", [WRONG_ENTRY], "-link 23/0", "-link 23/0", ""),
        row("the evidence shows a working link", [WRONG_ENTRY], "link 23/1", "-link 23/1", ""),
        row("the evidence does not show the link", [WRONG_ENTRY], "", "-link 23/1", ""),
        row("the start lacks the fault", [WRONG_ENTRY], "-link 23/1", "link 23/1", ""),
    ],
)
def test_race_decides_which_end_of_a_misaddressed_link_is_excluded(
    two_links, repairs, observed, shown, expected
):
    """The two ends never share a membership, and the other nodes always do."""
    assert momentary(with_faults(two_links, "n2", *repairs), f"{VIEWS}, {observed}", shown) == expected


def test_misaddressed_link_is_found_whichever_end_has_the_entry(two_links):
    state = with_faults(two_links, "n3", "ip neigh del 10.0.20.12 dev eno2")
    assert momentary(state, f"{VIEWS}, -link 23/1", "-link 23/1") == DECIDED_BY_RACE


def test_ring_name_without_an_address_is_neither_misaddressed_nor_contested(cached_cluster):
    state = cached_cluster.state(sub("corosync.conf", "10.0.10.13", "ring3.example.com"))
    state = with_faults(state, "n2", "sysctl -w net.ipv4.conf.all.rp_filter=2")
    assert momentary(state, f"{VIEWS}, -link 23/0", "-link 23/0") == ""


def with_duplicate(state, address: str):
    """Let a device outside the input use an address of n3."""
    duplicate = ForeignAddress(address=parse_address(address), mac="", owner="another device", misled=())
    return replace(state, foreign_addresses={"n3": (duplicate,)})


LINKS = "peers 12, peers 13, membership 3, link 12/1, link 23/0, link 23/1"
CONTESTED_LINK_1 = "link 13/1, link 23/1, membership 3, peers 13"


@pytest.mark.parametrize(
    ("address", "observed", "shown", "expected"),
    [
        row("the second ring address", "10.0.20.13", "-link 13/1", "-link 13/1", CONTESTED_LINK_1),
        row("an address that corosync does not use", "10.0.30.13", "-link 13/1", "-link 13/1", ""),
        row("only the other link fails", "10.0.20.13", "-link 13/0", "-link 13/0", ""),
        row("the evidence shows no failure", "10.0.20.13", "link 13/1", "-link 13/1", ""),
    ],
)
def test_latest_arp_reply_decides_the_link_of_a_contested_address(
    two_links, address, observed, shown, expected
):
    assert momentary(with_duplicate(two_links, address), f"{LINKS}, {observed}", shown) == expected


def duplicate_on(node: str):
    return append(interfaces(node), "auto eno3\niface eno3 inet static\n address 10.0.10.13/24\n")


TWO_RIVALS = combined(duplicate_on("n1"), duplicate_on("n2"))
CONFLICT = "-link 13/0, link 12/0, quorum 2, membership 2, peers 12, -peers 13, -peers 23"


@pytest.mark.parametrize(
    ("off", "expected"),
    [
        row("both rivals keep their packets", set(), "link 13/0, membership 2, peers 12"),
        row("one rival has no power", {"n2"}, "link 13/0, peers 12, peers 23"),
        row("no rival has power", {"n1", "n2"}, ""),
    ],
)
def test_node_never_joins_a_rival_that_has_its_address(cached_cluster, off, expected):
    state = replace(cached_cluster.state(TWO_RIVALS), off=frozenset(off))
    assert momentary(state, CONFLICT, "-link 13/0") == expected


def test_each_contested_address_is_evaluated(two_links):
    duplicates = {}
    for node, address in (("n2", "10.0.10.12"), ("n3", "10.0.20.13")):
        duplicates[node] = with_duplicate(two_links, address).foreign_addresses["n3"]
    state = replace(two_links, foreign_addresses=duplicates)
    assert momentary(state, f"{LINKS}, -link 13/1", "-link 13/1") == CONTESTED_LINK_1
