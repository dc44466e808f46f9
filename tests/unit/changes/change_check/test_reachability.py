"""``check-change`` evaluates a change to a switch by its effect on the paths between ports."""

import random
from itertools import combinations

import pytest

from _mcast.errors import ArgumentError
from _mcast_site.changes.change_check.losses import advised_selector
from tests.unit.changes.change_check.rack_files import GATEWAY, RACK, access, port, switch, trunk

LAG = (
    "interface Port-channel{0}\n description nas\n switchport access vlan 10\n"
    + port(7, "switchport access vlan 10", "channel-group {0} mode {1}")
    + port(8, "switchport access vlan 10", "channel-group {0} mode {1}")
)


@pytest.mark.parametrize(
    ("new", "reason", "line"),
    [
        (RACK + port(1, "shutdown"), "GigabitEthernet1/0/1 on rack is shut down", "shutdown"),
        (
            RACK.replace("db\n switchport access vlan 10", "db\n switchport access vlan 20"),
            "to VLAN 20",
            "vlan 20",
        ),
        (RACK.replace("10,20", "10,30"), "no longer carries VLAN 20", "allowed vlan 10,30"),
        (RACK + port(4, "switchport trunk native vlan 10"), "now sends VLAN 10 untagged", "native vlan 10"),
        (RACK.replace("\nvlan 20\n", "\n"), "rack no longer has VLAN 20", "vlan 20"),
        (RACK.replace("10.0.10.1", "10.0.10.2"), "loses the address 10.0.10.1", "10.0.10.2 255.255.255.0"),
        (RACK + port(2, "no switchport"), "is no longer a switch port", "no switchport"),
        (RACK + port(2, "mtu 1400"), "falls from 1500 to 1400", "mtu 1400"),
    ],
)
def test_removal_on_a_single_switch_fails_at_its_line(check_switches, new, reason, line):
    report = check_switches(RACK, new)
    assert report.status == "failed"
    assert reason in report.losses[0].reason
    assert any(culprit.text.endswith(line) for culprit in report.responsible)


@pytest.mark.parametrize(
    "new",
    [
        RACK.replace("10,20", "10,20,30"),
        RACK
        + "vlan 40\ninterface Vlan40\n ip address 10.0.40.1 255.255.255.0\n ip helper-address 10.9.9.9\n",
        RACK + access(5, "printer", 20),
        RACK + port(5, "shutdown"),
        RACK + port(1, "spanning-tree portfast", "spanning-tree bpduguard enable"),
        RACK + "port-channel load-balance src-dst-ip\nerrdisable recovery cause all\n",
        RACK.replace("\nvlan 30\n", "\n"),
        RACK.replace("version 15.2", "version 15.9"),
    ],
)
def test_addition_or_tuning_passes(check_switches, new):
    assert check_switches(RACK, new).status == "passed"


@pytest.mark.parametrize(
    ("setting", "added", "removed"),
    [
        ("ip verify source", "unverified", "passed"),
        ("ip dhcp snooping trust", "passed", "unverified"),
        ("speed 100", "unverified", "unverified"),
        ("spanning-tree cost 5", "passed", "passed"),
        ("spanning-tree bpdufilter enable", "unverified", "passed"),
        ("frobnicate", "unverified", "unverified"),
    ],
)
def test_effect_depends_on_direction_of_change(check_switches, setting, added, removed):
    changed = RACK + port(1, setting)
    assert (check_switches(RACK, changed).status, check_switches(changed, RACK).status) == (added, removed)


def test_removing_part_of_a_limit_is_unverified(check_switches):
    secured = RACK + port(1, "switchport port-security")
    assert check_switches(secured + " switchport port-security maximum 9\n", secured).status == "unverified"


def test_route_may_gain_a_next_hop_but_not_lose_one(check_switches):
    routed = RACK + "ip route 0.0.0.0 0.0.0.0 10.0.10.254\n"
    assert check_switches(routed, routed + "ip route 0.0.0.0 0.0.0.0 10.0.10.253 20\n").status == "passed"
    assert check_switches(routed, routed.replace(".254", ".253")).status == "unverified"
    assert check_switches(routed, RACK).status == "unverified"


def test_consistent_renumbering_passes(check_switches):
    old = switch("rack", access(1, "web", 10), access(2, "db", 10), GATEWAY)
    assert (
        check_switches(
            old, old.replace("access vlan 10", "access vlan 30").replace("Vlan10", "Vlan30")
        ).status
        == "passed"
    )


@pytest.mark.parametrize(
    ("new", "status"),
    [((2, "active"), "passed"), ((1, "on"), "failed"), ((1, "passive"), "unverified")],
)
def test_lag_is_identified_by_its_members(check_switches, new, status):
    assert check_switches(RACK + LAG.format(1, "active"), RACK + LAG.format(*new)).status == status


def test_unconfigured_port_is_unverified_if_hosts_use_the_default_vlan(check_switches):
    old = RACK + "interface Vlan1\n ip address 10.0.1.1 255.255.255.0\n"
    assert check_switches(old, old + port(5, "shutdown")).status == "unverified"
    assert check_switches(old, old + access(5, "printer", 20)).status == "passed"


def test_loss_behind_a_link_names_the_hosts_that_are_cut_off(check_switches):
    annex = switch("annex", access(1, "printer", 10), trunk(24, "rack", "10,20"))
    old = {"rack.cfg": RACK + trunk(24, "annex", "10,20"), "annex.cfg": annex}
    (loss,) = check_switches(old, old | {"annex.cfg": annex.replace("10,20", "20")}).losses
    assert (loss.vlans, loss.cut_off) == ((10,), ("printer (annex:GigabitEthernet1/0/1)",))
    assert check_switches(old, old | {"annex.cfg": annex.replace("10,20", "10")}).status == "passed"


def test_redundant_link_may_be_shut_down_but_not_pruned(check_switches):
    names = ("east", "west", "north")
    old = {
        f"{name}.cfg": switch(
            name,
            access(1, f"host{number}", 10),
            *(trunk(20 + position, other, "10,20") for position, other in enumerate(names) if other != name),
        )
        for number, name in enumerate(names)
    }
    assert check_switches(old, old | {"east.cfg": old["east.cfg"] + port(21, "shutdown")}).status == "passed"
    pruned = old["east.cfg"].replace("10,20", "20", 1)
    assert check_switches(old, old | {"east.cfg": pruned}).status == "unverified"


def test_new_link_needs_a_spanning_tree(check_switches):
    for protocol, status in (("", "passed"), ("no spanning-tree vlan 10\n", "unverified")):
        old = {"rack.cfg": RACK + protocol, "annex.cfg": switch("annex", access(1, "printer", 10))}
        assert (
            check_switches(old, old | {"rack.cfg": old["rack.cfg"] + trunk(5, "annex", "10")}).status
            == status
        )


def test_new_switch_passes_unless_its_address_is_in_use(check_switches):
    for address, status in (("10.0.10.2", "passed"), ("10.0.10.1", "unverified")):
        annex = switch("annex", access(1, "printer", 10), GATEWAY.replace("10.0.10.1", address))
        assert check_switches(RACK, {"rack.cfg": RACK, "annex.cfg": annex}).status == status


@pytest.mark.parametrize(
    ("accepted", "status"),
    [
        (["Gi1/0/4"], "passed"),
        (["rack:GigabitEthernet1/0/4"], "passed"),
        (["rack:"], "passed"),
        (["vlan:10", "vlan:20"], "passed"),
        (["vlan:10"], "failed"),
        (["annex:Gi1/0/4"], "failed"),
        (["Gi1/0/1"], "failed"),
    ],
)
def test_loss_is_accepted_by_port_or_by_all_its_vlans(check_switches, accepted, status):
    report = check_switches(RACK, RACK + port(4, "shutdown"), accept_loss=accepted)
    assert (report.status, len(report.as_data()["accepted_losses"])) == (status, status == "passed")


def test_malformed_vlan_list_is_rejected(check_switches):
    with pytest.raises(ArgumentError, match="vlan:10,20-29"):
        check_switches(RACK, RACK, accept_loss=["vlan:ten"])


def test_edited_range_is_responsible_for_the_ports_that_leave_it(check_switches):
    block = "interface range GigabitEthernet1/0/{}\n switchport access vlan 10\n"
    report = check_switches(RACK + block.format("11-14"), RACK + block.format("11-13"))
    assert [culprit.text for culprit in report.responsible] == ["interface range GigabitEthernet1/0/11-14"]


ROUTED_LAG = "interface Port-channel1\n no switchport\n ip address 10.1.0.1 255.255.255.0\n" + port(
    7, "no switchport", "channel-group 1 mode active"
)
PHONE = port(6, "switchport access vlan 10", "switchport voice vlan 30") + trunk(7, "pbx", "10,30")
UNNUMBERED = "interface Vlan20\n ip unnumbered Vlan10\n"


@pytest.mark.parametrize(
    ("settings", "change", "status"),
    [
        (ROUTED_LAG, port(7, "shutdown"), "failed"),
        (PHONE, port(7, "switchport trunk allowed vlan 10"), "failed"),
        (UNNUMBERED, " shutdown\n", "failed"),
        (access(6, "Parking lot camera", 20), " shutdown\n", "failed"),
        (access(6, "spare", 20), " shutdown\n", "passed"),
        ("interface Vlan30\n ip address 10.0.30.1 255.255.255.0\n", " shutdown\n", "unverified"),
        (LAG.format(1, "active"), port(7, "switchport mode trunk"), "unverified"),
    ],
)
def test_removal_is_found_for_every_kind_of_endpoint(check_switches, settings, change, status):
    assert check_switches(RACK + settings, RACK + settings + change).status == status


def test_renumbering_into_the_default_vlan_is_unverified(check_switches):
    old = switch("rack", access(1, "web", 10), access(2, "db", 10))
    assert check_switches(old, old.replace("access vlan 10", "access vlan 1")).status == "unverified"


def test_renumbering_into_a_restricted_vlan_is_unverified(check_switches):
    old = switch("rack", access(1, "web", 10), access(2, "db", 10), "ip arp inspection vlan 30\n")
    assert check_switches(old, old.replace("access vlan 10", "access vlan 30")).status == "unverified"


def test_accepted_loss_does_not_hide_a_doubt_on_the_same_line(check_switches):
    old = RACK.replace("10,20", "10,20,30")
    assert check_switches(old, RACK.replace("10,20", "10"), accept_loss=["vlan:20"]).status == "unverified"


def test_guesses_about_a_cluster_are_omitted_without_a_cluster(check_switches):
    assert check_switches(RACK, RACK + "vlan 40\n").result.assumptions == ()


def test_unknown_line_that_moves_to_another_block_is_unverified(check_switches):
    junos = "version 21.4R1;\nvlans {\n blue {\n  vlan-id 5;\n }\n %s {\n  interface xe-0/0/1.7\n }\n}\n"
    assert check_switches(junos % "red", junos % "green").status == "unverified"


def test_irregular_indentation_is_no_change(check_switches):
    bgp = "router bgp 65000\n{}neighbor 10.0.0.2 activate\n{}neighbor 10.0.0.3 activate\n"
    report = check_switches(RACK + bgp.format(" ", "    "), RACK + bgp.format("    ", " "))
    assert (report.status, report.result.assumptions) == ("passed", ())


def test_deleting_the_vlan_of_a_single_port_is_unverified(check_switches):
    old = RACK + access(6, "sensor", 30)
    assert check_switches(old, old.replace("\nvlan 30\n", "\n")).status == "unverified"


# A chain of three switches. Each port is (untagged VLAN, tagged VLANs), or None if it is shut down.
CHAIN = ("alder", "birch", "cedar")
LINKS = {(0, 9): (1, 8), (1, 8): (0, 9), (1, 9): (2, 8), (2, 8): (1, 9)}
EDGES = [(number, position) for number in range(3) for position in (1, 2)]


def random_port(rng):
    untagged = rng.choice((10, 20, 30))
    return untagged, frozenset(vlan for vlan in (10, 20, 30) if vlan != untagged and rng.random() < 0.6)


def flood(ports, end, tag):
    """Return the (port, tag) pairs at which a broadcast frame leaves the chain."""
    if ports[end] is None or (tag is not None and tag not in ports[end][1]):
        return set()
    vlan, found = tag or ports[end][0], set()
    for other, settings in ports.items():
        if other[0] == end[0] and other != end and settings and vlan in {settings[0], *settings[1]}:
            sent = None if vlan == settings[0] else vlan
            found |= flood(ports, LINKS[other], sent) if other in LINKS else {(other, sent)}
    return found


def chain_files(ports):
    files = {f"{name}.cfg": switch(name) for name in CHAIN}
    for end, settings in ports.items():
        untagged, tagged = settings or (10, ())
        name = CHAIN[LINKS[end][0]] if end in LINKS else f"host{end[0]}{end[1]}"
        text = trunk(end[1], name, ",".join(map(str, sorted({untagged, *tagged}))))
        text += f" switchport trunk native vlan {untagged}\n" + " shutdown\n" * (settings is None)
        files[f"{CHAIN[end[0]]}.cfg"] += text
    return files


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_loss_is_reported_exactly_if_flooding_reaches_fewer_ports(check_switches, seed):
    rng = random.Random(seed)
    old = {end: random_port(rng) for end in (*EDGES, *LINKS)}
    for near, far in combinations(LINKS, 2):
        if LINKS[near] == far and rng.random() < 0.8:
            old[far] = old[near]
    new = dict(old)
    for end in rng.sample(sorted(old), rng.choice((1, 1, 2))):
        new[end] = rng.choice(
            (None, random_port(rng), (old[end][0], frozenset({10, 20, 30}) - {old[end][0]}))
        )
    senders = [(end, tag) for end in EDGES for tag in (None, 10, 20, 30)]
    is_lost = any(
        {found for found in flood(old, *sender) if found[0] != sender[0]} - flood(new, *sender)
        for sender in senders
    )
    assert bool(check_switches(chain_files(old), chain_files(new)).losses) == is_lost


def test_first_descriptions_do_not_mark_ports_as_unused_on_a_switch_without_descriptions(check_switches):
    address = "interface Vlan1\n ip address 10.0.0.2 255.255.255.0\n"
    old = switch("rack", port(1), port(2), address)
    new = switch("rack", access(1, "web", 10), access(2, "db", 20), address)
    assert check_switches(old, new).status == "unverified"


@pytest.mark.parametrize(("header", "status"), [("vlan 10\nvlan 200\n", "passed"), ("", "unverified")])
def test_renumbering_passes_only_if_the_new_vlan_is_declared(check_switches, header, status):
    old, new = (
        f"version 15.2\nhostname rack\n{header}{access(1, 'web', vlan)}{access(2, 'db', vlan)}"
        for vlan in (10, 200)
    )
    assert check_switches(old, new).status == status


def test_removing_the_address_of_the_default_vlan_fails_although_no_port_is_described(check_switches):
    new = switch("rack", port(1), port(2))
    assert (
        check_switches(new + "interface Vlan1\n ip address 10.0.0.1 255.255.255.0\n", new).status == "failed"
    )


def test_moved_descriptions_do_not_make_an_unchanged_header_responsible(check_switches):
    spare = port(3, "switchport access vlan 20", "switchport mode access")
    old = switch("rack", access(1, "web", 10), access(2, "db", 10), spare, access(4, "cam", 20))
    new = switch("rack", port(1, "switchport access vlan 10"), access(2, "web", 10), access(3, "db", 10))
    report = check_switches(old, new + access(4, "cam", 20))
    assert [culprit.text for culprit in report.responsible] == ["switchport access vlan 10"]


def test_partly_accepted_pruning_reports_and_advises_only_the_other_vlans(check_switches):
    report = check_switches(RACK, RACK.replace("10,20", "30"), accept_loss=["vlan:10"])

    (loss,) = report.losses
    assert (loss.vlans, advised_selector(loss, report.intended)) == ((20,), "vlan:20")
