"""Forwarding decisions for groups that have members (RFC 4541 section 2.1.2)."""

from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.causes import NO_CAUSE
from _mcast.net.protocols.effects import ForwardingMode, SnoopingTable, TableChange, Unregistered
from _mcast.net.protocols.forwarding_rules import ForwardingRule, ForwardingTables
from _mcast.net.protocols.snooping_config import ForwardingSettings, Lookup
from _mcast.net.wire.membership import Address


@pytest.mark.parametrize("lookup", Lookup)
@pytest.mark.parametrize("unregistered", Unregistered)
@pytest.mark.parametrize(
    ("group", "source"),
    [
        (IPv4Address("239.192.1.1"), IPv4Address("10.0.0.1")),
        (IPv6Address("ff15::1234"), IPv6Address("2001:db8::1")),
    ],
)
def test_a_registered_group_is_forwarded_to_member_ports_and_router_ports(
    group: Address, source: Address, unregistered: Unregistered, lookup: Lookup
) -> None:
    tables = ForwardingTables(ForwardingSettings(lookup=lookup))
    tables.set_mode(ForwardingMode(snooping=True, unregistered=unregistered, cause=NO_CAUSE))
    tables.change(
        TableChange(table=SnoopingTable.MEMBER, present=True, port="member", group=group, cause=NO_CAUSE)
    )
    tables.change(TableChange(table=SnoopingTable.ROUTER_PORT, present=True, port="uplink", cause=NO_CAUSE))

    rules = [tables.rule(group, source, port) for port in ("member", "uplink", "other")]
    assert rules == [ForwardingRule.MEMBER, ForwardingRule.ROUTER_PORT, ForwardingRule.NO_MEMBER]
    assert [rule.passes for rule in rules] == [True, True, False]

    tables.change(TableChange(table=SnoopingTable.ROUTER_PORT, present=False, port="uplink", cause=NO_CAUSE))
    assert tables.rule(group, source, "uplink") is ForwardingRule.NO_MEMBER
