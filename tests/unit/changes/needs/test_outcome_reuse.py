"""A step of a rollout gets the same outcomes as a state that is traced without any earlier state."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from _mcast_site.changes.needs.state import ForeignAddress
from _mcast_site.changes.needs.switching import Outage
from _mcast_site.ingest.site_network.wiring import Card
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.multicast_sites import with_setting
from tests.unit.changes.needs.three_nodes import (
    N3_ON_SECOND_SWITCH,
    NO_GATEWAY_INTERFACE,
    access,
    add_to_port,
    bond,
    interfaces,
    port,
    set_port,
    switch,
    trunk,
)

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
STORAGE = replace(SSH, destination=IPv4Address("10.0.20.13"))
ROUTED = replace(SSH, destination=IPv4Address("10.0.30.13"))
SHUT_DOWN = add_to_port("(?:21|13)", "shutdown")
THREE_SWITCHES = [
    N3_ON_SECOND_SWITCH,
    sub("sw.cfg", "sw2 Gi1/0/48", "sw1 Gi1/0/47"),
    sub("sw2.cfg", "sw Gi1/0/48", "sw1 Gi1/0/48"),
    write(
        "sw1.cfg",
        switch("sw1", port(47, "sw Gi1/0/48", *trunk("10,20")), port(48, "sw2 Gi1/0/48", *trunk("10,20"))),
    ),
]
N3_IS_ROUTED = [
    sub(interfaces("n3"), r"10\.0\.10\.", "10.0.30."),
    sub("corosync.conf", "10.0.10.13", "10.0.30.13"),
    set_port(13, *access(30)),
    NO_GATEWAY_INTERFACE,
    append("sw.cfg", port(1, "gateway eth0", *access(10)) + port(2, "gateway eth1", *access(30))),
]
SHIFTED_LINES = sub("sw.cfg", "^vlan 10\n", "!\nvlan 10\n")


def assert_step_is_traced_again(before, after, connection) -> None:
    # Each setting has a separate cache, so a copy of the setting has no earlier outcomes.
    expected = Assessment(with_setting(after)).outcome(connection)
    assert Assessment(before).outcome(connection) != expected
    assert Assessment(after).outcome(connection) == expected


@pytest.mark.parametrize(
    ("old", "edit", "connection"),
    [
        row("the port of a standby card does", [bond("active-backup")], set_port(23, *access(20)), SSH),
        row("the cited line of a wrong VLAN moves", [set_port(13, *access(20))], SHIFTED_LINES, SSH),
    ],
)
def test_step_that_changes_a_switch(cached_cluster, old, edit, connection):
    before, new = cached_cluster.versions(old, [edit]).states
    assert_step_is_traced_again(before, replace(before, switches=new.switches), connection)


def test_third_node_takes_an_address_on_its_second_card(cached_cluster):
    before, new = cached_cluster.versions([], [sub(interfaces("n2"), "10.0.20.12", "10.0.20.13")]).states
    assert_step_is_traced_again(before, before.with_host(new.hosts["n2"]), STORAGE)


def restarting(host: str, card: str):
    return {"outage": Outage(cards=frozenset({Card(host, card)}))}


def blocked(switch_name: str):
    return {"outage": Outage(blocked=frozenset({((switch_name, "GigabitEthernet1/0/48"), 10)}))}


@pytest.mark.parametrize(
    ("edits", "changes", "connection"),
    [
        row("the first trunk blocks the VLAN", THREE_SWITCHES, blocked("sw"), SSH),
        row("the second trunk does", THREE_SWITCHES, blocked("sw2"), SSH),
        row("a card of the router restarts", N3_IS_ROUTED, restarting("gateway", "eth1"), ROUTED),
        row("a card lacks its carrier for another reason", [SHUT_DOWN], restarting("n3", "eno1"), SSH),
    ],
)
def test_step_that_interrupts_a_link(cached_cluster, edits, changes, connection):
    before = cached_cluster.state(*edits)
    assert_step_is_traced_again(before, replace(before, **changes), connection)


def test_foreign_device_releases_one_of_two_addresses(cached_cluster):
    duplicates = {}
    for node, address in (("n2", "10.0.10.12"), ("n3", "10.0.10.13")):
        duplicate = ForeignAddress(address=IPv4Address(address), mac="", owner="a printer", misled=())
        duplicates[node] = (duplicate,)
    before = replace(cached_cluster.state(), foreign_addresses=duplicates)
    assert_step_is_traced_again(before, replace(before, foreign_addresses={"n2": duplicates["n2"]}), SSH)
