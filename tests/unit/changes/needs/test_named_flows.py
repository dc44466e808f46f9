"""The syntax of ``--flow`` (docs/reference/change-rules.md)."""

from ipaddress import ip_network

import pytest

from _mcast.errors import ArgumentError
from _mcast.net.protocols.firewall.packet import TCP, UDP
from _mcast.scenario.values import LARGEST_MTU, SMALLEST_MTU
from _mcast_site.changes.needs.flows import parse_named_flow
from support.tables import row


@pytest.mark.parametrize(
    ("text", "protocol", "destination", "port", "is_mesh"),
    [
        row("a server", "tcp:10.0.60.5:3260", TCP, "10.0.60.5/32", 3260, False),
        row("a subnet", "tcp:10.0.70.0/24:7789", TCP, "10.0.70.0/24", 7789, True),
        row("a subnet with host bits", "udp:10.0.70.5/31:1", UDP, "10.0.70.4/31", 1, True),
        row("an IPv6 server", "udp:[fd00::5]:53", UDP, "fd00::5/128", 53, False),
        row("upper case and the last port", "TCP:[FD00::/64]:65535", TCP, "fd00::/64", 65535, True),
    ],
)
def test_destination_of_a_flow(text, protocol, destination, port, is_mesh):
    flow = parse_named_flow(text)
    assert (flow.protocol, flow.destination, flow.port) == (protocol, ip_network(destination), port)
    assert flow.is_mesh is is_mesh


@pytest.mark.parametrize(
    ("settings", "senders", "size"),
    [
        row("none", "", (), 0),
        row("two senders", ",from=n1, from=n2", ("n1", "n2"), 0),
        row("the smallest size before a sender", f",size={SMALLEST_MTU},from=n1", ("n1",), SMALLEST_MTU),
        row("the largest size", f",size={LARGEST_MTU}", (), LARGEST_MTU),
    ],
)
def test_settings_of_a_flow(settings, senders, size):
    flow = parse_named_flow(f"tcp:10.0.60.5:3260{settings}")
    assert (flow.text, flow.senders, flow.size) == ("tcp:10.0.60.5:3260", senders, size)


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        row("another protocol", "sctp:10.0.0.5:53", "must start like"),
        row("no port", "tcp:10.0.0.5", "must start like"),
        row("port 0", "tcp:10.0.0.5:0", "must start like"),
        row("a port above the range", "tcp:10.0.0.5:65536", "must start like"),
        row("IPv6 without brackets", "udp:fd00::5:53", "must start like"),
        row("a host name", "tcp:nas:2049", "not an IP address"),
        row("a group", "udp:239.1.1.1:5405", "unicast"),
        row("an unknown setting", "tcp:10.0.0.5:22,from=n1,to=n2", "not a valid setting"),
        row("too small", f"tcp:10.0.0.5:22,size={SMALLEST_MTU - 1}", "the size"),
        row("too large", f"tcp:10.0.0.5:22,size={LARGEST_MTU + 1}", "the size"),
    ],
)
def test_invalid_flow_is_rejected(text, problem):
    with pytest.raises(ArgumentError, match=problem):
        parse_named_flow(text)
