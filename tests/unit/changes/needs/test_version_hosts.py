"""The host that each file describes, and its interfaces, other files and cables in each version."""

from dataclasses import replace

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import STAND_IN, Cable, Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.site_parts import (
    FOURTH_NODE,
    NO_DESCRIPTIONS,
    NO_N3_FILES,
    NO_NODE_FILES,
    NO_SWITCH,
    add_stanza,
    addresses_of,
    archive,
    hosts_file,
    lldp_table,
    resolve_states,
    ring_address,
)
from tests.unit.changes.needs.three_nodes import (
    INTERFACES,
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    SECOND_LINK,
    access,
    bond,
    combined,
    interfaces,
    port,
    remove,
    set_port,
    switch,
    trunk,
)

N3_ADDRESSES = ["10.0.10.13/24", "10.0.20.13/24"]


def file_of(number: int, path: str):
    """Write the network file of a node to a path."""
    return write(path, INTERFACES.format(number))


def hosts_with_files(state) -> list[str]:
    return sorted(name for name, host in state.hosts.items() if host.configuration is not None)


N3_AS_BLUE = combined(NO_N3_FILES, file_of(3, interfaces("blue")))


@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        row(
            "the name of a node, with a wrong address",
            [NO_N3_FILES, file_of(7, "n3.interfaces")],
            [],
            "n1 n2 n3",
        ),
        row("a later word of the file name", [NO_N3_FILES, file_of(7, "rack_n3.interfaces")], [], "n1 n2 n3"),
        row("another name with a ring address", [N3_AS_BLUE], [], "n1 n2 n3"),
        row(
            "only the address of the second link matches",
            [N3_AS_BLUE, SECOND_LINK, ring_address("10.0.10.13", "10.0.10.33")],
            [],
            "n1 n2 n3",
        ),
        row(
            "the ring address of a node that joins",
            [file_of(4, interfaces("blue"))],
            [FOURTH_NODE],
            "n1 n2 n3 n4",
        ),
        row("another name and another address", [file_of(4, interfaces("blue"))], [], "blue n1 n2 n3"),
        row("neither a name nor a ring address", [file_of(4, "etc/network/interfaces")], [], "n1 n2 n3"),
    ],
)
def test_host_is_identified_by_its_name_or_else_by_its_ring_address(cached_cluster, old, new, names):
    state, _ = cached_cluster.versions([NO_SWITCH, *old], new).states
    assert hosts_with_files(state) == names.split()


RENUMBERED = sub(interfaces("n3"), "10.0.20.13", "10.0.20.33")
WITHOUT_N3_FILES = [NO_SWITCH, NO_N3_FILES]


@pytest.mark.parametrize(
    ("versions", "addresses"),
    [
        row("NEW omits the host", [[NO_SWITCH], WITHOUT_N3_FILES], "13 13"),
        row("only NEW has the host", [WITHOUT_N3_FILES, [NO_SWITCH]], "13 13"),
        row("only an amendment has it", [WITHOUT_N3_FILES, WITHOUT_N3_FILES, [NO_SWITCH]], "13 13 13"),
        row("an amendment omits it", [[NO_SWITCH], [NO_SWITCH, RENUMBERED], WITHOUT_N3_FILES], "13 33 13"),
    ],
)
def test_missing_host_comes_from_old_or_else_from_a_later_version(cached_cluster, versions, addresses):
    states = resolve_states(cached_cluster, *versions)
    for state, number in zip(states, addresses.split(), strict=True):
        address = f"10.0.20.{number}/24"
        assert addresses_of(state, "n3")[1] == address
        (file,) = state.hosts["n3"].files
        assert address in file.text


def with_paired_files(site: Site) -> Site:
    """Name the files by their keys, as in a comparison."""
    paired = replace(site)
    paired.files = [replace(file, name=file_key(site, file.name)) for file in site.files]
    return paired


LOOPBACK_ONLY = "auto lo\niface lo inet loopback\n"


@pytest.mark.parametrize(
    ("new", "addresses"),
    [
        row("only the loopback interface remains", [write(interfaces("n3"), LOOPBACK_ONLY)], []),
        row(
            "another node's file is omitted too",
            [remove("n1"), write(interfaces("n3"), LOOPBACK_ONLY)],
            [],
        ),
        row("the file is omitted", [NO_N3_FILES], N3_ADDRESSES),
        row(
            "the interfaces move to another file",
            [write(interfaces("n3"), LOOPBACK_ONLY), file_of(3, "n3.interfaces")],
            N3_ADDRESSES,
        ),
    ],
)
def test_host_loses_its_addresses_if_its_file_is_emptied(cached_cluster, new, addresses):
    sites = [with_paired_files(cached_cluster.site(edits)) for edits in ([NO_SWITCH], [NO_SWITCH, *new])]
    _, state = resolve_versions(sites).states
    assert addresses_of(state, "n3") == addresses


def test_host_is_not_emptied_if_its_file_now_describes_a_switch(cached_cluster):
    versions = [[NO_N3_FILES, edit] for edit in (file_of(3, "n3.txt"), write("n3.txt", switch("sw3")))]
    _, state = resolve_versions([with_paired_files(cached_cluster.site(edits)) for edits in versions]).states
    assert addresses_of(state, "n3") == N3_ADDRESSES


@pytest.mark.parametrize(
    ("path", "new", "names", "address"),
    [
        row("the host has its own name", interfaces("red"), [], "n1 n2 n3", "10.0.10.14/24"),
        row("the file names no host", "etc/network/interfaces", [], "n1 n2 n3", "10.0.10.14/24"),
        row("the file now belongs to a new node", "blue.txt", [FOURTH_NODE], "n1 n2 n3 n4", "10.0.10.13/24"),
        row("another file takes over", "blue.txt", [file_of(3, "n3.txt")], "blue n1 n2 n3", "10.0.10.13/24"),
    ],
)
def test_node_keeps_a_file_that_loses_its_ring_address(cached_cluster, path, new, names, address):
    versions = [*WITHOUT_N3_FILES, file_of(3, path)], [*WITHOUT_N3_FILES, file_of(4, path), *new]
    _, state = resolve_versions([with_paired_files(cached_cluster.site(edits)) for edits in versions]).states
    assert (hosts_with_files(state), addresses_of(state, "n3")[0]) == (names.split(), address)


NOT_STARTED = sub(interfaces("n3"), "^auto eno2\n", "")
ONE_BRIDGE_ONLY = write("n3/etc/network/ifupdown2/ifupdown2.conf", "multiple_vlan_aware_bridge_support=0\n")
FIRST_BRIDGE, SECOND_BRIDGE = (
    add_stanza("n3", name, "bridge-ports none", "bridge-vlan-aware yes", method="inet manual")
    for name in ("br0", "br1")
)


@pytest.mark.parametrize(
    ("old", "new", "down"),
    [
        row("the change removes the auto line", [], [NOT_STARTED], {"eno2"}),
        row("the running host starts the card in another way", [NOT_STARTED], [RENUMBERED], set()),
        row(
            "ifupdown2 ignores a second VLAN-aware bridge",
            [ONE_BRIDGE_ONLY, FIRST_BRIDGE],
            [SECOND_BRIDGE],
            {"br1"},
        ),
    ],
)
def test_interface_is_down_if_the_change_prevents_its_start(cached_cluster, old, new, down):
    before, after = cached_cluster.versions([NO_SWITCH, *old], new).states
    assert (before.hosts["n3"].down, after.hosts["n3"].down) == (set(), down)


def test_only_a_node_has_a_named_address(cached_cluster):
    names = hosts_file("n1", "10.0.20.13 n3", "10.0.20.14 blue")
    hosts = cached_cluster.state(NO_SWITCH, file_of(4, interfaces("blue")), names).hosts
    assert (str(hosts["n3"].named_address), hosts["blue"].named_address) == ("10.0.20.13", None)


def sysctl_archive(value: int):
    return archive("n3", {"sysctl -a": f"net.ipv6.conf.all.disable_ipv6 = {value}\n"})


IPV6_DISABLED = [NO_SWITCH, sysctl_archive(1)]


@pytest.mark.parametrize(
    ("new", "is_inherited"),
    [row("NEW has only files", [], True), row("NEW has its own archive", [sysctl_archive(0)], False)],
)
def test_recorded_sysctls_come_from_old_unless_a_version_records_them(cached_cluster, new, is_inherited):
    states = resolve_states(cached_cluster, IPV6_DISABLED, [NO_SWITCH, *new])
    before, after = (state.hosts["n3"].recorded_sysctls for state in states)
    assert before
    assert after
    assert (before == after) is is_inherited


def port_number(state, host: str, card: str) -> str:
    """Return the number of a card's port, or an empty string if the port is unknown."""
    cable = state.cables.get(Card(host, card))
    return cable.port.rpartition("/")[2] if cable else ""


N3_CABLES = lldp_table(("n3", "eno1", 13), ("n3", "eno2", 23), ("n2", "eno1", 12))


def test_neighbour_entry_of_a_version_replaces_that_of_old_for_the_same_card(cached_cluster):
    moved = lldp_table(("n1", "eno2", 21), ("n3", "eno1", 11))
    old, new = resolve_states(cached_cluster, [NO_DESCRIPTIONS, N3_CABLES], [NO_DESCRIPTIONS, moved])
    assert (port_number(old, "n3", "eno1"), port_number(new, "n3", "eno1")) == ("13", "11")
    assert port_number(new, "n3", "eno2") == "23"


def test_node_without_files_keeps_its_port_if_new_omits_the_neighbour_table(cached_cluster):
    bare = [NO_DESCRIPTIONS, NO_NODE_FILES]
    _, new = resolve_states(cached_cluster, [*bare, N3_CABLES], bare)
    assert (port_number(new, "n2", "eth0"), port_number(new, "n3", "eth0")) == ("12", "13")


def test_cable_stays_if_its_description_is_removed(cached_cluster):
    _, new = cached_cluster.versions([], [NO_DESCRIPTIONS]).states
    assert port_number(new, "n3", "eno2") == "23"


def test_renamed_cards_keep_their_cables(cached_cluster):
    guests = add_stanza("n3", "eno0", method="inet manual")
    renamed = sub(interfaces("n3"), r"eno(\d)", r"enp1s0f\1")
    _, new = cached_cluster.versions([guests], [renamed, NO_DESCRIPTIONS]).states
    assert (port_number(new, "n3", "enp1s0f1"), port_number(new, "n3", "enp1s0f2")) == ("13", "23")
    assert None not in new.cables.values()


def test_assumed_cable_replaces_a_guess(cached_cluster):
    assumed = {Card("n3", "eno1"): Cable(switch="sw", port="GigabitEthernet1/0/12")}
    assert port_number(cached_cluster.state(NO_DESCRIPTIONS, assumed=assumed), "n3", "eno1") == "12"


def test_node_whose_only_address_is_mistyped_is_cabled_like_its_peers(cached_cluster):
    mistyped = write(interfaces("n3"), "auto eno1\niface eno1 inet static\n address 10.0.11.13/24\n")
    cable = cached_cluster.state(sub("sw.cfg", "n3 eno.", "spare"), mistyped).cables[Card("n3", "eno1")]
    assert (cable.switch, cable.vlan) == ("sw", 10)


RING_LABELS = combined(
    set_port("[12]3", *access(30)),
    sub("sw.cfg", "n3 eno1", "n3 ring1"),
    sub("sw.cfg", "n3 eno2", "n3"),
)


def test_description_may_name_the_link_of_a_card(cached_cluster):
    old, _ = cached_cluster.versions([RING_LABELS], [SECOND_LINK]).states
    assert (port_number(old, "n3", "eno1"), port_number(old, "n3", "eno2")) == ("23", "13")
    assert not old.cables[Card("n3", "eno2")].is_guess


def test_vlans_include_those_that_only_new_uses(cached_cluster):
    old, _ = cached_cluster.versions([], [set_port(13, *access(30))]).states
    assert old.setting.vlans == {1, 10, 20, 30}


def routed_mesh(subnet: str):
    """Cable the nodes directly to each other. The card towards node N is named meshN."""
    edits = []
    for own in "123":
        for peer in "123".replace(own, ""):
            route = f"up ip route add {subnet}.1{peer}/32 dev mesh{peer}"
            edits.append(add_stanza(f"n{own}", f"mesh{peer}", f"address {subnet}.1{own}/24", route))
    return combined(*edits)


MESH = routed_mesh("10.0.50")


def test_direct_cables_include_a_mesh_that_only_new_has(cached_cluster):
    old, _ = cached_cluster.versions([NO_SWITCH], [MESH]).states
    assert old.setting.direct_cables[Card("n1", "mesh3")] == Card("n3", "mesh1")


UNDESCRIBED = combined(NO_DESCRIPTIONS, NO_GATEWAY_INTERFACE)
NAMED_VLAN = combined(
    sub("sw.cfg", "^vlan 30\n", "vlan 30\n name corosync\n"), append("sw.cfg", port(30, "spare", *access(30)))
)
ALL_TAGGED = sub(interfaces("n?"), r"eno1\b", "eno1.20")


@pytest.mark.parametrize(
    ("edits", "card", "place"),
    [
        row("the VLAN is named after corosync", [], "eno1", ("sw", 30)),
        row("the nodes have no files", [NO_NODE_FILES], "eth0", ("sw", 30)),
        row(
            "the first node's ring name is unresolved",
            [ring_address("10.0.10.11", "ring1")],
            "eno1",
            ("sw", 30),
        ),
        row(
            "the first node lacks its ring address",
            [ring_address("10.0.10.11", "10.0.10.31")],
            "eno1",
            ("sw", 30),
        ),
        row("the nodes tag another VLAN", [ALL_TAGGED], "eno1", ("sw", 1)),
        row("the name may refer to either link", [SECOND_LINK], "eno1", None),
        row("the link is a mesh", [MESH, ring_address("10.0.10", "10.0.50")], "mesh1", None),
    ],
)
def test_place_of_the_cluster_on_a_switch_without_descriptions(cached_cluster, edits, card, place):
    cable = cached_cluster.state(UNDESCRIBED, NAMED_VLAN, *edits).cables[Card("n3", card)]
    if place is None:
        assert cable.switch == STAND_IN
    else:
        assert (cable.switch, cable.vlan) == place


def test_tag_of_the_first_link_places_a_cluster_with_two_links(cached_cluster):
    state = cached_cluster.state(UNDESCRIBED, ALL_TAGGED, SECOND_LINK)
    assert state.cables[Card("n3", "eno1")].switch == "sw"


def placement_guesses(versions) -> list[str]:
    return [item.reason for item in versions.assumptions if item.code is AssumptionCode.NODE_PLACEMENT]


def test_guessed_port_is_an_assumption(cached_cluster):
    (reason,) = placement_guesses(cached_cluster.versions([sub("sw.cfg", "n3 eno2", "spare")]))
    assert "n3 eno2" in reason


def second_switch(*numbers: int, vlan: int):
    """Move ports to a second switch, whose end of the link between the switches is unknown."""
    edits = [append("sw.cfg", port(48, "sw2", *trunk("10,20")))]
    ports = []
    for number in numbers:
        edits.append(sub("sw.cfg", rf"^interface GigabitEthernet1/0/{number}\n( .*\n)*", ""))
        ports.append(port(number, f"n{number % 10} eno{number // 10}", *access(vlan)))
    return combined(*edits, write("sw2.cfg", switch("sw2", *ports)))


@pytest.mark.parametrize(
    ("edits", "is_listed"),
    [
        row("each subnet is on one switch", [second_switch(21, 22, 23, vlan=20)], False),
        row("only the second subnet spans the switches", [second_switch(23, vlan=20)], True),
        row(
            "only the second member of a bond crosses",
            [bond("active-backup"), second_switch(23, vlan=10)],
            True,
        ),
        row("both ports of the link are described", [N3_ON_SECOND_SWITCH], False),
    ],
)
def test_guessed_link_is_an_assumption_if_a_subnet_depends_on_it(cached_cluster, edits, is_listed):
    reasons = placement_guesses(cached_cluster.versions(edits))
    assert any("sw and sw2" in reason for reason in reasons) is is_listed
