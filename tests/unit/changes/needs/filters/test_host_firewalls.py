"""The firewalls of a connection's two hosts, on their interfaces, their bridges and the loopback."""

from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from _mcast.net.protocols.firewall.packet import UDP, VRRP
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Connection
from support.sites.editing import append, sub, write
from support.tables import row
from tests.unit.changes.needs.three_nodes import (
    BROKEN,
    HEALTHY,
    UNKNOWN,
    access,
    add_to_port,
    combined,
    firewall,
    interfaces,
    set_port,
    trunk,
)

SSH = Connection(sender="n1", receiver="n3", destination=IPv4Address("10.0.10.13"), port=22)
DNS = replace(SSH, protocol=UDP, port=53)
UDPU = replace(DNS, port=5405, source=IPv4Address("10.0.10.11"))
KNET = replace(UDPU, source_port=5405)
STATEFUL = firewall("n3", input="ct state established accept\ndrop")
UNCERTAIN = firewall("n3", input="meta cpu 1 drop")
SILENT = firewall("n3", output="drop")


@pytest.mark.parametrize(
    ("connection", "edit", "health", "needs_tracking"),
    [
        row("kronosnet passes as replies", KNET, STATEFUL, HEALTHY, True),
        row(
            "the sender's firewall does not matter for that",
            KNET,
            firewall("n1", input="drop"),
            HEALTHY,
            False,
        ),
        row("TCP from the same port does not", replace(SSH, source_port=22), STATEFUL, BROKEN, False),
        row(
            "replies pass, and requests may pass",
            KNET,
            firewall("n3", input="ct state established accept\nmeta cpu 1 drop"),
            HEALTHY,
            False,
        ),
        row(
            "requests are dropped, and replies may pass",
            KNET,
            firewall("n3", input="ct state established meta cpu 1 accept\ndrop"),
            UNKNOWN,
            False,
        ),
        row(
            "a sender cannot send only replies",
            KNET,
            firewall("n1", output="ct state new drop"),
            BROKEN,
            False,
        ),
        row("corosync's datagrams get no replies", UDPU, SILENT, HEALTHY, False),
        row("unicast VRRP gets no replies", replace(SSH, protocol=VRRP), SILENT, HEALTHY, False),
        row("TCP needs replies", replace(SSH, source=UDPU.source), SILENT, BROKEN, False),
        row("a UDP service needs replies", DNS, SILENT, BROKEN, False),
        row("the client drops these replies", DNS, firewall("n1", input="udp sport 53 drop"), BROKEN, False),
        row("the client accepts them", DNS, firewall("n1", input="ct state new drop"), HEALTHY, False),
        row("the rule names the card", SSH, firewall("n3", input="iifname eno1 drop"), BROKEN, False),
        row("the rule names another card", SSH, firewall("n3", input="iifname eno2 drop"), HEALTHY, False),
    ],
)
def test_connection_through_a_firewall(cached_cluster, connection, edit, health, needs_tracking):
    outcome = Assessment(cached_cluster.state(edit)).tracer.evaluate(connection)
    assert (outcome.health, outcome.needs_tracking) == (health, needs_tracking)


@pytest.mark.parametrize(
    ("edit", "verb", "rule"), [(STATEFUL, "drops", "drop"), (UNCERTAIN, "may drop", "meta cpu 1 drop")]
)
def test_outcome_cites_the_rule(cached_cluster, edit, verb, rule):
    outcome = Assessment(cached_cluster.state(edit)).tracer.evaluate(SSH)
    file, line = outcome.place
    assert Path(file).read_text().splitlines()[line - 1] == rule
    assert outcome.reason.startswith(f"the firewall of n3 {verb} TCP port 22")
    assert outcome.reason.endswith(f"({file}:{line})")


@pytest.mark.parametrize(
    ("edit", "health"),
    [
        row("the input chain drops it", STATEFUL, BROKEN),
        row("the output chain drops it", SILENT, BROKEN),
        row("lo is exempt", firewall("n3", input="iifname lo accept\ndrop"), HEALTHY),
    ],
)
def test_token_that_a_node_sends_to_itself(cached_cluster, edit, health):
    tracer = Assessment(cached_cluster.state(edit)).tracer
    assert tracer.evaluate_loopback(replace(UDPU, sender="n3")).health is health


N3 = interfaces("n3")
BRIDGE = combined(
    write(N3, "auto vmbr0\niface vmbr0 inet static\n address 10.0.10.13/24\n bridge-ports eno1 eno2\n"),
    set_port(23, *access(10)),
)
VLAN_ON_BRIDGE = combined(
    sub(N3, "vmbr0", "vmbr0.10"),
    sub(
        N3,
        " bridge-ports",
        "auto vmbr0\niface vmbr0 inet manual\n bridge-vlan-aware yes\n bridge-vids 10\n\\g<0>",
    ),
    set_port("[12]3", *trunk("10")),
)


def bridge_rule(rule: str, host_rule: str = "accept"):
    chain = f"chain input {{\ntype filter hook input priority 0;\n{rule}\n}}"
    table = append("n3/etc/nftables.conf", f"table bridge filter {{\n{chain}\n}}\n")
    return combined(firewall("n3", input=host_rule), table)


DROP_SSH = "tcp dport 22 drop"


@pytest.mark.parametrize(
    ("edits", "health"),
    [
        row("the host has no bridge", [bridge_rule(DROP_SSH)], HEALTHY),
        row("all ports drop it", [BRIDGE, bridge_rule(DROP_SSH)], BROKEN),
        row("one of two ports drops it", [BRIDGE, bridge_rule(f"iifname eno1 {DROP_SSH}")], UNKNOWN),
        row(
            "the other port has no carrier",
            [BRIDGE, bridge_rule(f"iifname eno1 {DROP_SSH}"), add_to_port(23, "shutdown")],
            BROKEN,
        ),
        row("a rule for IP may miss tagged frames", [BRIDGE, VLAN_ON_BRIDGE, bridge_rule(DROP_SSH)], UNKNOWN),
        row("the host drops them anyway", [BRIDGE, VLAN_ON_BRIDGE, bridge_rule(DROP_SSH, DROP_SSH)], BROKEN),
    ],
)
def test_rule_of_a_bridge_table(cached_cluster, edits, health):
    assert Assessment(cached_cluster.state(*edits)).tracer.evaluate(SSH).health is health


def test_kronosnet_may_pass_as_replies_if_a_bridge_rule_misses_tagged_frames(cached_cluster):
    rules = bridge_rule("udp dport 5405 drop", "ct state established accept\ndrop")
    assert (
        Assessment(cached_cluster.state(BRIDGE, VLAN_ON_BRIDGE, rules)).tracer.evaluate(KNET).health
        is UNKNOWN
    )
