"""Hosts and a switch of labs that tests build by hand: n1 is 10.0.0.1 at the port p1 of sw1, and so on."""

from ipaddress import IPv4Address, IPv6Address

from _mcast.engine.netns.links.wiring import HostSpec, SwitchSpec
from _mcast.engine.netns.linux.host_ipv6 import HostIPv6

FLOODING = SwitchSpec(name="sw1", mac="02:00:00:01:00:01", options={"mcast_snooping": 0})


def host(number: int, switch: str = "sw1", **changes: object) -> HostSpec:
    values: dict[str, object] = {
        "name": f"n{number}",
        "mac": f"02:00:00:00:00:{number:02x}",
        "address": IPv4Address("10.0.0.0") + number,
        "prefix_length": 24,
        "switch": switch,
        "port": f"p{number}",
        "port_mac": f"02:00:00:00:01:{number:02x}",
    }
    return HostSpec(**(values | changes))  # type: ignore[arg-type]


def host_of_both(number: int) -> HostSpec:
    """A host with IPv6 too: n1 is fd00::1 and fe80::1."""
    addresses = HostIPv6(
        address=IPv6Address("fd00::") + number, link_local=IPv6Address("fe80::") + number, prefix_length=64
    )
    return host(number, ipv6=True, inet6=addresses)
