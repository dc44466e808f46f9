"""A step of a rollout gets the same outcomes as a state that is traced without any earlier state."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest
from multicast_harness._internal.changes.needs.assessment import Assessment
from multicast_harness._internal.changes.needs.delivery import Connection
from multicast_harness._internal.changes.needs.switching import Outage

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
        row("the receiver's port changes its VLAN", [], set_port(13, *access(20)), SSH),
        row("the port of the second card does", [], set_port(23, *access(10)), STORAGE),
        row("the port of a standby card does", [bond("active-backup")], set_port(23, *access(20)), SSH),
        row(
            "the first trunk loses the VLAN", THREE_SWITCHES, set_port(47, *trunk("20"), file="sw1.cfg"), SSH
        ),
        row("the second trunk does", THREE_SWITCHES, set_port(48, *trunk("20"), file="sw2.cfg"), SSH),
        row(
            "a router's port is shut down",
            N3_IS_ROUTED,
            add_to_port(2, "shutdown"),
            replace(SSH, destination=IPv4Address("10.0.30.13")),
        ),
        row(
            "the switch takes the second address",
            [],
            append("sw.cfg", "interface Vlan20\n ip address 10.0.20.13 255.255.255.0\n"),
            STORAGE,
        ),
        row("the cited line of a wrong VLAN moves", [set_port(13, *access(20))], SHIFTED_LINES, SSH),
        row("the cited line of a shutdown moves", [add_to_port(13, "shutdown")], SHIFTED_LINES, SSH),
    ],
)
def test_step_that_changes_a_switch(cached_cluster, old, edit, connection):
    before, new = cached_cluster.versions(old, [edit]).states
    assert_step_is_traced_again(before, replace(before, switches=new.switches), connection)


def test_third_node_takes_an_address_on_its_second_card(cached_cluster):
    before, new = cached_cluster.versions([], [sub(interfaces("n2"), "10.0.20.12", "10.0.20.13")]).states
    assert_step_is_traced_again(before, before.with_host(new.hosts["n2"]), STORAGE)


def test_each_blocked_vlan_of_a_trunk_counts(cached_cluster):
    state, key = cached_cluster.state(N3_ON_SECOND_SWITCH), ("sw", "GigabitEthernet1/0/48")
    both = replace(state, outage=Outage(blocked=frozenset({(key, 10), (key, 20)})))
    for vlan, connection in ((10, STORAGE), (20, SSH)):
        assert_step_is_traced_again(
            replace(state, outage=Outage(blocked=frozenset({(key, vlan)}))), both, connection
        )
