"""The states between OLD and NEW: reloads, stale names, outages, access by SSH and untested paths."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs import reloading
from _mcast_site.changes.needs.access import nodes_without_ssh
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.balancing_bonds import balancing_assumptions
from _mcast_site.changes.needs.crossings import ProvenPaths
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.state import is_same_config, link_addresses
from _mcast_site.changes.needs.switching import Outage
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    JUMBO_HOSTS,
    JUMBO_SWITCH,
    N3_ON_SECOND_SWITCH,
    SECOND_LINK,
    WITHOUT_N3,
    access,
    add_to_port,
    bond,
    firewall,
    interfaces,
    quorum,
    set_port,
    totem,
    transport,
)

UDP, UDPU = transport("udp"), transport("udpu")
ENCRYPTION = totem("crypto_cipher: aes256\ncrypto_hash: sha256")


def configs(cluster, old, new):
    before, after = cluster.versions(old, new).states
    return before.config, after.config


@pytest.mark.parametrize(
    ("old", "new", "ignored"),
    [
        row("the token timeout is reloaded", [], [totem("token: 5000")], []),
        row("corosync 3 reloads its encryption", [], [ENCRYPTION], []),
        row("transport", [], [UDPU], ["transport"]),
        row(
            "another transport has another group",
            [UDP, totem("interface {\nmcastaddr: 239.1.1.1\n}")],
            [sub("corosync.conf", r"interface \{\n.*\n\}\n", ""), sub("corosync.conf", "udp", "udpu")],
            ["transport"],
        ),
        row("group", [UDP], [totem("interface {\nmcastaddr: 239.1.1.1\n}")], ["mcastaddr"]),
        row("netmtu", [UDPU], [totem("netmtu: 1400")], ["netmtu"]),
        row("an explicit default", [UDPU], [totem("netmtu: 1500")], []),
        row(
            "several settings",
            [],
            [totem("ip_dscp: 46"), quorum("last_man_standing: 1")],
            ["ip_dscp", "last_man_standing"],
        ),
    ],
)
def test_reload_ignores_read_only_settings(cluster, old, new, ignored):
    """``remove_ro_entries`` in corosync's exec/cfg.c."""
    running, file = configs(cluster, old, [*new, totem("consensus: 9000")])
    assert list(reloading.fixed_changes(running, file)) == ignored
    result = reloading.reloaded(running, file)
    assert list(reloading.fixed_changes(running, result)) == []
    assert result.consensus_s == 9
    assert "consensus: 9000" in result.text
    assert not any(dict(result.settings).get(f"quorum.{name}") for name in ignored)


def test_corosync_2_does_not_reload_its_encryption(cluster):
    running, file = (replace(config, major_version=2) for config in configs(cluster, [], [ENCRYPTION]))
    assert list(reloading.fixed_changes(running, file)) == ["encryption"]
    assert reloading.reloaded(running, file).knet == running.knet


@pytest.mark.parametrize(
    ("old", "new", "is_rejected"),
    [
        row("a link is added", [], SECOND_LINK, False),
        row("a node is removed", [], WITHOUT_N3, False),
        row("an address changes", [SECOND_LINK], sub("corosync.conf", "10.0.20.13", "10.0.20.33"), True),
    ],
)
def test_reload_cannot_change_the_address_of_a_link(cluster, old, new, is_rejected):
    assert bool(reloading.reload_rejection(*configs(cluster, old, [new]))) is is_rejected


def token(milliseconds: int):
    return sub("corosync.conf", r"^(token: \d+\n)?cluster_name", f"token: {milliseconds}\ncluster_name")


def ping_timers(link: int):
    return totem(f"interface {{\nlinknumber: {link}\nknet_ping_interval: 200\nknet_ping_timeout: 400\n}}")


@pytest.mark.parametrize(
    ("edits", "token_ms", "is_needed"),
    [
        row("the old ping timers exceed the new token timeout", [SECOND_LINK], 3000, True),
        row("the ping timeout alone would fit, but not after the interval", [SECOND_LINK], 12000, True),
        row("they still fit", [SECOND_LINK], 19000, False),
        row("a single link has no failover", [], 3000, False),
        row("one link derives its timers", [SECOND_LINK, ping_timers(0)], 3000, True),
        row("all timers are explicit", [SECOND_LINK, ping_timers(0), ping_timers(1)], 3000, False),
    ],
)
def test_lower_token_timeout_needs_a_second_reload(cluster, edits, token_ms, is_needed):
    assert (
        reloading.needs_second_reload(*configs(cluster, [*edits, token(20000)], [token(token_ms)]))
        is is_needed
    )


def test_configurations_are_the_same_if_their_settings_are(cluster):
    old, same = configs(cluster, [], [sub("corosync.conf", "(version: 2\n)(cluster_name: lab\n)", r"\2\1")])
    assert is_same_config(old, same)
    assert not is_same_config(old, cluster.state(UDPU).config)
    assert not is_same_config(old, None)
    assert not is_same_config(None, None)


def test_running_corosync_keeps_the_addresses_that_it_has_resolved(cluster):
    named = [
        sub("corosync.conf", "10.0.10.13", "ring3"),
        *(write(f"n{n}/etc/hosts", "10.0.10.13 ring3\n") for n in "123"),
    ]
    old, new = cluster.versions(named, [sub("n1/etc/hosts", "10.0.10.13", "10.0.20.13")]).states
    edited = old.with_host(new.hosts["n1"]).with_host(new.hosts["n1"])
    restarted = edited.with_current_names("n1")
    assert link_addresses(edited.resolved_file("n1"), "n3") == {0: IPv4Address("10.0.20.13")}
    assert link_addresses(edited.resolved_running("n1"), "n3") == {0: IPv4Address("10.0.10.13")}
    assert link_addresses(restarted.resolved_running("n1"), "n3") == {0: IPv4Address("10.0.20.13")}
    assert [state.has_stale_names("n1") for state in (old, edited, restarted)] == [False, True, False]
    assert edited.with_current_names("n2").has_stale_names("n1")


def test_last_running_configuration_comes_from_an_earlier_state(cluster):
    start = cluster.state()
    stopped = replace(start, running={}, previous=replace(start, running={}, previous=start))
    assert stopped.last_running("n1") is start.config
    assert stopped.last_running("n9") is None


SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)


def blocked(switch: str, number: int):
    return lambda *_: {"outage": Outage(blocked=frozenset({((switch, f"GigabitEthernet1/0/{number}"), 10)}))}


def from_new(field: str):
    return lambda _, new: {field: getattr(new, field)}


@pytest.mark.parametrize(
    ("edits", "step"),
    [
        row(
            "the receiver's card restarts",
            [],
            lambda *_: {"outage": Outage(cards=frozenset({Card("n3", "eno1")}))},
        ),
        row("the sender's port blocks the VLAN", [], blocked("sw", 11)),
        row("the near end of the trunk blocks the VLAN", [], blocked("sw", 48)),
        row("the far end of the trunk blocks the VLAN", [], blocked("sw2", 48)),
        row("the trunk is shut down", [add_to_port(48, "shutdown")], from_new("switches")),
        row(
            "the switch takes the address",
            [append("sw.cfg", "interface Vlan20\n ip address 10.0.10.13 255.255.255.255\n")],
            from_new("switches"),
        ),
        row(
            "a third node takes the address",
            [sub(interfaces("n2"), "10.0.20.12", "10.0.10.13")],
            lambda old, new: {"hosts": {**old.hosts, "n2": new.hosts["n2"]}},
        ),
        row("a firewall is loaded", [firewall("n3", input="drop")], from_new("firewalls")),
    ],
)
def test_outcome_of_an_earlier_state_is_not_reused_after_a_step(cluster, edits, step):
    old, new = cluster.versions([N3_ON_SECOND_SWITCH], edits).states
    assert Assessment(old).outcome(SSH).health is HEALTHY
    assert Assessment(replace(old, **step(old, new))).outcome(SSH).health is BROKEN


NO_GATEWAYS = sub(interfaces("n?"), " gateway.*\n", "")


@pytest.mark.parametrize(
    ("edits", "off", "ignored", "expected"),
    [
        row("healthy", [], [], [], ()),
        row("the management address is cut off", [add_to_port(13, "shutdown")], [], [], ("n3",)),
        row(
            "any address will do without a default route",
            [NO_GATEWAYS, add_to_port(13, "shutdown")],
            [],
            [],
            (),
        ),
        row(
            "the name selects the address",
            [NO_GATEWAYS, write("n1/etc/hosts", "10.0.10.13 n3\n"), add_to_port(13, "shutdown")],
            [],
            [],
            ("n3",),
        ),
        row("one peer suffices", [firewall("n3", input="ip saddr 10.0.10.11 tcp dport 22 drop")], [], [], ()),
        row("the user ignores SSH", [add_to_port(13, "shutdown")], [], ["ssh"], ()),
        row("a node without power needs no access", [], ["n3"], [], ()),
        row("a single node has no peer to test from", [], ["n2", "n3"], [], ()),
    ],
)
def test_nodes_without_ssh(cluster, edits, off, ignored, expected):
    assert nodes_without_ssh(replace(cluster.state(*edits, ignored=ignored), off=frozenset(off))) == expected


PRIMARY = bond("active-backup", "bond-primary eno1")
RENUMBERED = [
    sub(interfaces("n3"), "10.0.10.13", "10.0.10.33"),
    sub("corosync.conf", "10.0.10.13", "10.0.10.33"),
]


@pytest.mark.parametrize(
    ("old", "new", "number", "at_port", "at_card"),
    [
        row("no change", [PRIMARY], [], 3, "", ""),
        row("larger packets", [JUMBO_SWITCH], [JUMBO_HOSTS], 3, "size", "size"),
        row(
            "smaller packets", [JUMBO_SWITCH, JUMBO_HOSTS], [sub(interfaces("n?"), " mtu.*\n", "")], 3, "", ""
        ),
        row("another VLAN on the switch", [], [set_port("1.", *access(30))], 3, "vlan", ""),
        row(
            "another port number",
            [],
            [totem("interface {\nlinknumber: 0\nmcastport: 6000\n}")],
            3,
            "protocol",
            "protocol",
        ),
        row("a new address of the node", [], RENUMBERED, 3, "address sender", "address"),
        row("a new address of a peer", [], RENUMBERED, 1, "address", "address"),
        row(
            "a multicast group",
            [UDPU],
            [sub("corosync.conf", "udpu", "udp")],
            3,
            "address group",
            "address group",
        ),
        row("a bond above the card", [], [PRIMARY], 3, "sender", "sender"),
    ],
)
def test_new_aspects_at_the_first_card_of_a_node(cluster, old, new, number, at_port, at_card):
    before, after = cluster.versions(old, new).states
    cards, ports = ProvenPaths(before).new_crossings(after)
    card = Card(f"n{number}", "eno1")
    of_port = {aspect for item in ports if card in item.hop.port.cards for aspect in item.aspects}
    of_card = {aspect for item in cards if item.hop.card == card for aspect in item.aspects}
    assert (" ".join(sorted(of_port)), " ".join(sorted(of_card))) == (at_port, at_card)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        row("a second link", [], SECOND_LINK),
        row("a failover to the backup", [PRIMARY], add_to_port(13, "shutdown")),
    ],
)
def test_unused_card_and_port_are_untested(cluster, old, new):
    before, after = cluster.versions(old, [new]).states
    proven = ProvenPaths(before)
    cards, ports = proven.new_crossings(after)
    assert any(item.hop.card == Card("n3", "eno2") and "port" in item.aspects for item in cards)
    assert all("port" in item.aspects and "port" not in item.switch_aspects for item in ports)
    assert all(item.packets for item in (*cards, *ports))
    assert (proven.has_carried("sw", 10), proven.has_carried("sw", 20)) == (True, False)


BALANCING, SEPARATED = bond("balance-alb"), set_port(23, *access(20))


@pytest.mark.parametrize(
    ("old", "new", "is_doubted"),
    [
        row("the second member leaves the VLAN", [BALANCING], [SEPARATED], True),
        row(
            "the second member drops untagged frames",
            [BALANCING],
            [set_port(23, "switchport mode trunk", "switchport trunk allowed vlan 20")],
            True,
        ),
        row("the second member loses its carrier", [BALANCING], [add_to_port(23, "shutdown")], False),
        row("both members lose their carrier", [BALANCING], [add_to_port("[12]3", "shutdown")], False),
        row("the members were already separated", [BALANCING, SEPARATED], [], False),
        row("a backup member carries no traffic", [PRIMARY], [SEPARATED], False),
        row("the node has lost quorum anyway", [BALANCING], [set_port(13, *access(30))], False),
    ],
)
def test_balancing_bond_with_separated_members(cluster, old, new, is_doubted):
    codes = [item.code for item in balancing_assumptions(*cluster.versions(old, new).states, "the change")]
    assert codes == ([AssumptionCode.BOND_BALANCING] if is_doubted else [])
