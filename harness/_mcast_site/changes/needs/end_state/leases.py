"""Find the interfaces of the nodes that may lose their DHCP server or IPv6 router in a change."""

from collections.abc import Iterator
from dataclasses import fields, replace
from functools import cached_property
from ipaddress import IPv4Interface, IPv6Network

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.linux.automatic_ipv6 import automatic_ipv6_interfaces
from _mcast_site.ingest.site_network.hosts import Host, OwnAddress
from _mcast_site.ingest.site_network.wiring import reachable_vlans
from ..assessment import Assessment
from ..state import SiteState, link_addresses, parse_address
from .gateways import Gateways
from .subnets import configured_nodes, is_internal

_UNSPECIFIED = IPv4Interface("0.0.0.0/32")
_GLOBAL_UNICAST, _DEFAULT_ROUTE = IPv6Network("2000::/3"), IPv6Network("::/0")
_SLAAC_PREFIX_LENGTH = 64
_NO_SLAAC = "the nodes are assumed not to use an IPv6 router that the change cuts off; the input shows none"


class _DhcpClient(Host):
    """A host whose DHCP interfaces have the source address of a request, so that they can be traced."""

    @cached_property
    def addresses(self) -> tuple[OwnAddress, ...]:
        requests = [OwnAddress(name, _UNSPECIFIED) for name in _dhcp_interfaces(self)]
        return (*super().addresses, *requests)


def lease_limits(old: SiteState, new: SiteState) -> Iterator[tuple[AssumptionCode, str]]:
    """Yield the code and the reason of an assumption for each lease that a change may affect."""
    if not any(map(_dhcp_interfaces, configured_nodes(new))):
        return
    before, after = _with_requests(old), _with_requests(new)
    gateways = Gateways(before, after)
    old_ports, new_ports = ([switch.ports for switch in state.switches.values()] for state in (old, new))
    for host in configured_nodes(after.state):
        for name in _dhcp_interfaces(host):
            is_new = host.name not in old.hosts or name not in _dhcp_interfaces(old.hosts[host.name])
            entry = after.tracer.entrance(host, name)
            has_unknown_port = (entry.is_guess or not entry.segments) and not is_internal(host, name)
            if problem := gateways.why_lease_is_uncertain(host, name, name):
                is_unused = _has_only_default_lease(host, name)
                code = AssumptionCode.NETWORK_PLACEMENT if is_unused else AssumptionCode.DHCP_SERVER
                yield code, f"{host.name} may get another dynamic address or none: {problem}"
            elif is_new or (has_unknown_port and old_ports != new_ports):
                reason = f"{name} of {host.name} is assumed to reach the source of its dynamic address"
                yield AssumptionCode.NETWORK_PLACEMENT, reason


def default_slaac_limits(old: Assessment, new: Assessment) -> Iterator[tuple[AssumptionCode, str]]:
    """Like ``lease_limits``, but for the static interfaces, which accept router advertisements by default."""
    gateways = Gateways(old, new)
    for host in configured_nodes(new.state):
        old_host = old.state.hosts.get(host.name)
        if old_host is None or any(route.destination == _DEFAULT_ROUTE for route in host.routes):
            continue
        for address in old_host.addresses:
            kept = host.find(address.value.ip)
            name = kept.interface if kept else address.interface
            if name not in host.exits:
                continue
            if problem := gateways.why_lease_is_uncertain(host, name, address.interface):
                reason = f"{host.name} may lose the IPv6 router that its kernel uses by default: {problem}"
                if _may_use_advertisements(old, old_host, address) or _depends_on_dns(new.state):
                    yield AssumptionCode.DHCP_SERVER, reason
                else:
                    yield AssumptionCode.HOST_ADDRESS, _NO_SLAAC


def _depends_on_dns(state: SiteState) -> bool:
    """Return whether a ring or the quorum device has a name, which may lead to an automatic IPv6 address."""
    config, device = state.config, state.config.quorum.device
    if device is not None and parse_address(device.host) is None:
        return True
    return any(None in link_addresses(config, node).values() for node in state.running)


def _may_use_advertisements(assessment: Assessment, host: Host, address: OwnAddress) -> bool:
    """Return whether an address is a global IPv6 address, or a switch has a prefix for SLAAC in its VLAN."""
    if address.value.ip in _GLOBAL_UNICAST:
        return True
    switching = assessment.state.switching
    for interface in switching.vlan_interfaces:
        prefix = interface.address.network
        if prefix.prefixlen == _SLAAC_PREFIX_LENGTH and not prefix.is_link_local:
            segments = assessment.tracer.entrance(host, address.interface).segments
            if interface.segment in switching.domain(segments):
                return True
    return False


def _with_requests(state: SiteState) -> Assessment:
    hosts = dict(state.hosts)
    for host in configured_nodes(state):
        hosts[host.name] = _DhcpClient(**{field.name: getattr(host, field.name) for field in fields(host)})
    vlans = reachable_vlans(hosts.values(), state.switches, state.cables.values(), state.setting.links)
    setting = replace(state.setting, vlans=state.setting.vlans | vlans)
    return Assessment(replace(state, hosts=hosts, setting=setting))


def _dhcp_interfaces(host: Host) -> list[str]:
    """Return the active interfaces that use DHCP, DHCPv6 or SLAAC."""
    with_ipv6 = automatic_ipv6_interfaces(host.configuration.coverage) if host.configuration else []
    names = []
    for name, interface in host.tracer.interfaces.items():
        is_dynamic = "dhcp" in (interface.addresses or ()) or name in with_ipv6
        if is_dynamic and name not in host.down and not host.tracer.masters(name):
            names.append(name)
    return names


def _has_only_default_lease(host: Host, name: str) -> bool:
    """Return whether an interface is static, except for the automatic IPv6 of every new keyfile."""
    addresses = host.tracer.interfaces[name].addresses or ()
    return host.device.platform == "networkmanager" and bool(addresses) and "dhcp" not in addresses
