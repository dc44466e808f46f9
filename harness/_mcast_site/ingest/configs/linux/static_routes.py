"""Store the routes that a host's files add.

The functions do not decide the status of a line, because the simulation does not use routes.
"""

import re
from contextlib import suppress
from ipaddress import ip_address, ip_network
from itertools import pairwise

from _mcast_site.model.hosts import HostRoute
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from ..base.line_coverage import LineCoverage
from .bridge_settings import parse_unsigned
from .links import LinkKind, LinuxHost, LinuxLink

DEFAULT, UNKNOWN = "default", "unknown"
_MAIN_TABLE = frozenset({"", "0", "254", "main"})
_NETWORK_MANAGER_METRICS = {LinkKind.BOND: 300, LinkKind.VLAN: 400, LinkKind.BRIDGE: 425, LinkKind.VXLAN: 500}
_ETHERNET_METRIC = 100
_ON_LINK = re.compile(
    r"on-?link(?!\W+(?:no|false|off|0)\b)|pointopoint|\bpeer\b|scope[:= ]+link", re.IGNORECASE
)
_GATEWAY_SETTING = re.compile(r"(?:gateway[46]?|via)[ \t:=]+(?P<address>\S+)", re.IGNORECASE)


def add_route(  # noqa: PLR0913  one parameter per attribute
    host: LinuxHost,
    destination: str,
    gateway: str,
    interface: str,
    *,
    metric: str = "",
    table: str = "",
    kind: str = "",
    is_onlink: bool = False,
    source: str = "",
) -> None:
    """Store the route of the current line, unless its destination is invalid or is a multicast prefix.

    ``gateway`` may list several next hops, separated by spaces.
    """
    if destination == DEFAULT:
        destination = "::/0" if ":" in gateway else "0.0.0.0/0"
    next_hop, other_gateways = None, gateway.split()
    if other_gateways:
        try:
            next_hop = ip_address(other_gateways[0])
            del other_gateways[0]
        except ValueError:
            kind = UNKNOWN
    with suppress(ValueError):
        route = HostRoute(
            destination=ip_network(destination, strict=False),
            gateway=None if next_hop is None or next_hop.is_unspecified else next_hop,
            interface=interface,
            metric=parse_unsigned(metric) or 0,
            is_onlink=is_onlink,
            line=host.decision.line.number,
            table="main" if table in _MAIN_TABLE else table,
            kind=kind or "unicast",
            other_gateways=tuple(other_gateways),
            source=source,
        )
        if not route.destination.is_multicast:
            host.device.routes.append(route)


def add_command_route(host: LinuxHost, command: KernelCommand) -> None:
    """Store the route that a command adds."""
    values = command.options
    interfaces = (value for key, value in pairwise(command.arguments) if key == "dev")
    add_route(
        host,
        str(command.network) if "-6" in command.argv else command.target,
        " ".join(command.gateways),
        next(interfaces, ""),
        metric=values.get("metric") or values.get("priority", ""),
        table=values.get("vrf", command.table),
        kind=command.kind,
        is_onlink="onlink" in command.arguments,
        source=values.get("src", ""),
    )


def why_route_is_rejected(command: KernelCommand) -> str:
    """Return the reason why the tool or the kernel rejects the arguments of a route, or an empty string."""
    network, words = command.network, command.arguments
    if (
        command.subject is not Subject.ROUTE
        or command.verb is not Verb.ADD
        or command.ignored
        or network is None
    ):
        return ""
    address, _, mask = command.target.partition("/")
    is_ipv4_subnet = network.version == 4 and 0 < network.prefixlen < network.max_prefixlen
    errors = {
        "its prefix has host bits": is_ipv4_subnet and address != str(network.network_address),
        "its netmask is inverted": "." in mask and mask != str(network.netmask),
        "it lacks -net": is_ipv4_subnet and command.argv[0] == "route" and "-net" not in command.argv,
        "its prefix has another IP version": ("-6" if network.version == 4 else "-4") in command.argv,
        "it has no next hop": command.kind == "unicast" and not command.gateways and not command.interface,
        "onlink requires dev": "onlink" in words and not command.interface,
        "weight requires nexthop": "weight" in words and "nexthop" not in words,
    }
    return next((reason for reason, applies in errors.items() if applies), "")


def network_manager_metric(link: LinuxLink, configured: str) -> str:
    """Return the metric of a connection's routes, whose default depends on the type of the interface."""
    if configured.isdecimal():
        return configured
    return str(_NETWORK_MANAGER_METRICS.get(link.kind, _ETHERNET_METRIC))


def allows_remote_gateway(coverage: LineCoverage) -> bool:
    """Return whether a host's files explicitly provide for a gateway outside its subnets."""
    return any(_ON_LINK.search(line.text.partition("#")[0]) for line in coverage.lines)


def sets_only_gateway(text: str, route: HostRoute) -> bool:
    """Return whether a line sets the gateway of a route, and no other attribute."""
    match = _GATEWAY_SETTING.fullmatch(text.strip())
    return match is not None and match["address"].strip("'\"") == str(route.gateway)
