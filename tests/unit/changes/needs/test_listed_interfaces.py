"""The interfaces that the files of a host define, but that do not work according to its archive."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.running_state import (
    cards_without_carrier,
    failed_profiles,
    hosts_that_regain_carrier,
    recorded_interfaces,
    unplugged_cards,
    unusable_interfaces,
    with_listed_interfaces,
)
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.facts.hosts import Interface
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.collected_sites import DOWN, NO_CARRIER, WORKING
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import (
    WITHOUT_SWITCH,
    archive,
    card,
    from_files,
    listings,
    state_of,
)
from tests.unit.changes.needs.three_nodes import add_to_port, bond, combined, interfaces, remove


def second_card(number: int, flags: list[str] | None):
    """Return the archive of a node whose second card has some flags, or is missing."""
    cards = [card("eno1", f"10.0.10.1{number}/24")]
    if flags is not None:
        cards.append(card("eno2", f"10.0.20.1{number}/24", flags=flags))
    return archive(f"n{number}", listings(*cards))


N3_WORKS, N3_UNPLUGGED, N3_DISABLED = (second_card(3, flags) for flags in (WORKING, NO_CARRIER, DOWN))
N2_UNPLUGGED = second_card(2, NO_CARRIER)
NOT_STARTED = sub(interfaces("n3"), "auto eno2\n", "")
COLLECTED_FILE = "n3/files/etc/network/interfaces"


def down_in_each_version(cluster, old, new) -> list[set[str]]:
    """Return the interfaces that are down in OLD and in NEW, if the hosts are built from their files."""
    before = from_files(cluster.site([WITHOUT_SWITCH, *old]))
    after = from_files(cluster.site([WITHOUT_SWITCH, *old, *new])) if new else before
    versions = []
    for state in with_listed_interfaces(resolve_versions([before, after]).states, before):
        down = set()
        for host in state.hosts.values():
            down.update(f"{host.name} {name}" for name in host.down)
        versions.append(down)
    return versions


@pytest.mark.parametrize(
    ("old", "new", "before", "after"),
    [
        row("without an archive, the files decide", [NOT_STARTED], [], set(), set()),
        row("all listed cards work", [N3_WORKS], [], set(), set()),
        row("no file brings back a carrier", [N3_UNPLUGGED], [], {"n3 eno2"}, {"n3 eno2"}),
        row(
            "no file brings back a card, and each archive concerns its own host",
            [N2_UNPLUGGED, second_card(3, None)],
            [],
            {"n2 eno2", "n3 eno2"},
            {"n2 eno2", "n3 eno2"},
        ),
        row("neither version starts the card", [NOT_STARTED, N3_DISABLED], [], {"n3 eno2"}, {"n3 eno2"}),
        row(
            "NEW starts the card",
            [NOT_STARTED, N3_DISABLED],
            [append(COLLECTED_FILE, "auto eno2\n")],
            {"n3 eno2"},
            set(),
        ),
        row(
            "the listing adds to the interfaces that NEW no longer starts",
            [N3_UNPLUGGED],
            [sub(COLLECTED_FILE, "auto eno1\n", "")],
            {"n3 eno2"},
            {"n3 eno1", "n3 eno2"},
        ),
        row(
            "the listing cannot contain a card that only NEW has",
            [N3_WORKS],
            [append(COLLECTED_FILE, "auto eno3\niface eno3 inet static\n address 10.0.30.13/24\n")],
            set(),
            set(),
        ),
        row("an archive without a listing shows nothing", [NOT_STARTED, archive("n3")], [], set(), set()),
    ],
)
def test_interface_stays_down_until_the_files_can_start_it(cached_cluster, old, new, before, after):
    assert down_in_each_version(cached_cluster, old, new) == [before, after]


def test_state_without_a_collected_host_does_not_gain_it(cached_cluster):
    site = from_files(cached_cluster.site([WITHOUT_SWITCH, N3_UNPLUGGED]))
    start = state_of(site)
    without_n3 = replace(start, hosts={name: start.hosts[name] for name in ("n1", "n2")})
    _, second, third = with_listed_interfaces([start, without_n3, start], site)
    assert list(second.hosts) == ["n1", "n2"]
    assert third.hosts["n3"].down == {"eno2"}


def test_host_knows_the_current_name_of_a_renamed_card_even_if_it_is_already_down(cached_cluster):
    collected = archive("n3", listings(card("eno1", "10.0.10.13/24"), card("eno2np1", flags=DOWN)))
    site = from_files(cached_cluster.site([WITHOUT_SWITCH, collected]))
    start = state_of(site)
    already_down = start.with_host(replace(start.hosts["n3"], down=frozenset({"eno2"})))
    for state in with_listed_interfaces([start, already_down], site):
        assert (state.hosts["n3"].down, state.hosts["n3"].card_names) == ({"eno2"}, {"eno2": "eno2np1"})


def listed(name: str, flags: list[str] = WORKING, **fields) -> Interface:
    return Interface(name=name, flags=tuple(flags), **fields)


def by_name(*interfaces: Interface) -> dict[str, Interface]:
    return {interface.name: interface for interface in interfaces}


VLANS_NOT_STARTED = append(
    interfaces("n3"),
    "iface eno2.30 inet static\n address 10.0.30.13/24\niface eno2.40 inet static\n address 10.0.40.13/24\n",
)
BOND = bond("active-backup")
CARDS = listed("eno1"), listed("eno2")


@pytest.mark.parametrize(
    ("edits", "listing", "unusable"),
    [
        row("nothing has created two VLANs", [VLANS_NOT_STARTED], CARDS, {"eno2.30", "eno2.40"}),
        row("something has created one", [VLANS_NOT_STARTED], [*CARDS, listed("eno2.30")], {"eno2.40"}),
        row("the first member of a bond is missing", [BOND], [listed("eno2")], {"eno1"}),
        row("the second member of a bond is missing", [BOND], [listed("eno1")], {"eno2"}),
        row("an empty listing does not show that cards are missing", [], [], set()),
        row("a node without files defines no interfaces", [remove("n3")], [listed("eth7")], set()),
    ],
)
def test_listing_shows_unusable_interfaces(cached_cluster, edits, listing, unusable):
    state = state_of(cached_cluster.site(edits))
    assert unusable_interfaces(state.hosts["n3"], by_name(*listing), state) == unusable


def test_host_that_is_built_from_its_running_state_needs_no_correction(cached_cluster):
    site = cached_cluster.site([WITHOUT_SWITCH, N3_UNPLUGGED])
    state = state_of(site)
    assert unusable_interfaces(state.hosts["n3"], recorded_interfaces("n3", site), state) == set()


def profile(name: str, method: str, address: str):
    text = f"[connection]\nid={name}\ntype=ethernet\ninterface-name={name}\n"
    text += f"[ipv4]\nmethod={method}\naddress1={address}\n"
    return write(f"n3/etc/NetworkManager/system-connections/{name}.nmconnection", text)


def profiles(method: str):
    """Configure n3 with NetworkManager. Each profile has a static address, whatever its method."""
    return combined(
        remove(interfaces("n3")),
        profile("eno1", "manual", "10.0.10.13/24"),
        profile("eno2", method, "10.0.20.13/24"),
    )


AUTOMATIC, MANUAL = profiles("auto"), profiles("manual")
LINK_LOCAL = "fe80::2/64"


@pytest.mark.parametrize(
    ("edit", "eno2", "has_failed"),
    [
        row("the profile has lost its addresses", AUTOMATIC, listed("eno2", addresses=()), True),
        row("only the link-local address is left", AUTOMATIC, listed("eno2", addresses=(LINK_LOCAL,)), True),
        row("the profile is active", AUTOMATIC, listed("eno2", addresses=("10.0.20.13/24",)), False),
        row(
            "the link-local address is listed first",
            AUTOMATIC,
            listed("eno2", addresses=(LINK_LOCAL, "10.0.20.13/24")),
            False,
        ),
        row("the listing omits the addresses", AUTOMATIC, listed("eno2"), False),
        row("the carrier is lost, not the lease", AUTOMATIC, listed("eno2", NO_CARRIER, addresses=()), False),
        row("a bridge port needs no address", AUTOMATIC, listed("eno2", addresses=(), master="br0"), False),
        row("a manual profile does not wait for DHCP", MANUAL, listed("eno2", addresses=()), False),
    ],
)
def test_network_manager_deactivates_a_profile_without_a_lease(cached_cluster, edit, eno2, has_failed):
    device = state_of(cached_cluster.site([edit])).hosts["n3"].device
    listing = by_name(listed("eno1", addresses=("10.0.10.13/24",)), eno2)
    assert failed_profiles(device, listing) == ({"eno2"} if has_failed else set())


def test_deactivated_profile_is_unusable(cached_cluster):
    state = state_of(cached_cluster.site([AUTOMATIC]))
    listing = by_name(listed("eno1", addresses=("10.0.10.13/24",)), listed("eno2", addresses=()))
    assert unusable_interfaces(state.hosts["n3"], listing, state) == {"eno2"}


BOTH_UNPLUGGED = archive("n3", listings(card("eno1", flags=NO_CARRIER), card("eno2", flags=NO_CARRIER)))


@pytest.mark.parametrize(
    ("edits", "cards"),
    [
        row("the site has no archives", [], {}),
        row("all cards work", [N3_WORKS], {}),
        row("a disabled card cannot have a carrier", [N3_DISABLED], {}),
        row("one card is unplugged", [N3_UNPLUGGED], {"n3": ["eno2"]}),
        row("several cards are", [N2_UNPLUGGED, BOTH_UNPLUGGED], {"n2": ["eno2"], "n3": ["eno1", "eno2"]}),
        row("the host cannot be built from files", [remove("n3"), N3_UNPLUGGED], {}),
    ],
)
def test_cards_without_carrier_of_the_hosts_with_files(cached_cluster, edits, cards):
    assert cards_without_carrier(cached_cluster.site([WITHOUT_SWITCH, *edits])) == cards


@pytest.mark.parametrize(
    ("edits", "recorded", "unplugged"),
    [
        row("the site has no archives", [], set(), set()),
        row("all cards work", [N3_WORKS], {"eno1", "eno2"}, set()),
        row("a disabled card cannot have a carrier", [N3_DISABLED], {"eno1", "eno2"}, set()),
        row("the second card is unplugged", [N3_UNPLUGGED], {"eno1", "eno2"}, {"eno2"}),
    ],
)
def test_recorded_and_unplugged_cards_of_one_host(cached_cluster, edits, recorded, unplugged):
    site = cached_cluster.site([WITHOUT_SWITCH, *edits])
    assert recorded_interfaces("n3", site).keys() == recorded
    assert unplugged_cards("n3", site) == unplugged


SHUT_DOWN = add_to_port(23, "shutdown")


@pytest.mark.parametrize(
    ("cards", "hosts"),
    [
        row("the archive adds a domain", {"n3.example.com": ["eno2"]}, {"n3.example.com"}),
        row("the card has no cable", {"n3": ["eno7"]}, set()),
        row("the card is on another port", {"n3": ["eno1"]}, set()),
    ],
)
def test_only_the_card_on_an_enabled_port_regains_its_carrier(cached_cluster, cards, hosts):
    old, new = state_of(cached_cluster.site([SHUT_DOWN])), state_of(cached_cluster.site())
    assert hosts_that_regain_carrier(cards, old, new) == hosts


@pytest.mark.parametrize(
    "unknown",
    [
        row("only the switch is known", {"port": ""}),
        row("the switch is not in this version", {"switch": "sw2"}),
    ],
)
def test_unknown_port_does_not_account_for_a_lost_carrier(cached_cluster, unknown):
    state = state_of(cached_cluster.site([SHUT_DOWN]))
    eno2 = Card("n3", "eno2")
    state = replace(state, cables={**state.cables, eno2: replace(state.cables[eno2], **unknown)})
    listing = by_name(listed("eno1"), listed("eno2", NO_CARRIER))
    assert unusable_interfaces(state.hosts["n3"], listing, state) == {"eno2"}
