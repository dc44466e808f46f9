"""Translate a plan's devices and links to the specifications from which a lab's network is built.

Timers are scaled to real time.
"""

import os
import socket
from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

from _mcast.errors import HostError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.neighbours import has_plain_hosts
from _mcast.plan.resolve.addresses6 import link_local
from _mcast.plan.resolve.device_names import is_cable
from _mcast.plan.settings.hosts import UNSOLICITED_V2_S, UNSOLICITED_V3_S
from _mcast.plan.topology.next_hops import Routes
from _mcast.plan.topology.static_routes import StaticRoutes, configured_prefix_length
from _mcast.plan.types.model import PeerKind, Plan, PlanHost, PlanLink, PlanSwitch
from _mcast.plan.workloads.real_programs import installed_clusters
from _mcast.scenario.profiles import DataPlane
from ..links.fabric import Fabric
from ..links.live_fabric import LiveFabric
from ..links.vlan_fabric import VlanFabric
from ..links.wiring import BundleSpec, HostSpec, LinkSpec, MakeWiring, SwitchSpec
from ..linux.host_ipv6 import HostIPv6
from ..linux.namespaces import create_namespace, inside
from ..linux.sockets import INTERFACE_INDEX
from .real_devices import RealDevices

_FIRST_ADAPTER_INDEX = 2
"""The index of the first interface after lo on an ordinary host."""


def fabric_of(plan: Plan, wiring: MakeWiring, real: RealDevices | None = None) -> Fabric:
    """Return the ``Fabric`` object that manages a plan's namespaces, bridges and links, without building the
    network yet.

    ``real`` selects the VLAN-aware bridges and LACP bundles that are built as kernel devices. By default, all
    such bridges and bundles are emulated. Raises LabError if the planned network is impossible.
    """
    real = real or RealDevices(plan, possible=False)
    switches = tuple(_switch_spec(switch, plan, real) for switch in plan.switches)
    hosts = _host_specs(plan, real)
    links = tuple(_link_spec(link, plan, real.bundle(*link.a)) for link in plan.links)
    bridges = tuple(real.bridges())
    if plan.live_ports:
        return LiveFabric(plan, switches=switches, hosts=hosts, links=links, wiring=wiring, bridges=bridges)
    if bridges:
        return VlanFabric(switches=switches, hosts=hosts, links=links, wiring=wiring, bridges=bridges)
    return Fabric(switches=switches, hosts=hosts, links=links, wiring=wiring)


def _host_specs(plan: Plan, real: RealDevices) -> tuple[HostSpec, ...]:
    indexes = _interface_indexes(plan)
    specs = [
        _host_spec(host, plan, real.bundle(host.switch, host.port), indexes[host.name]) for host in plan.hosts
    ]
    if has_plain_hosts(plan):
        static = StaticRoutes(plan)
        return tuple(_as_plain_host(spec, plan, static) for spec in specs)
    routes = Routes(plan.hosts, plan.switches, plan.links_after(0))
    return tuple(_with_routes_of_model(spec, plan, routes) for spec in specs)


def _interface_indexes(plan: Plan) -> dict[str, int]:
    """Number the interfaces of each host in ascending order, because many programs use the first one."""
    has_fixed_scope = _needs_first_adapter_index(plan)
    indexes = {}
    for host in plan.hosts:
        if host.node:
            continue
        own = list(plan.interfaces_of(host.name))
        if all(other.interface.startswith("eth") for other in own):  # the default route can be on any of them
            own.sort(key=lambda other: (len(other.interface), other.interface))
        for index, other in enumerate(own, INTERFACE_INDEX - len(own) + 1):
            indexes[other.name] = index
        if has_fixed_scope:
            indexes[host.name] = _FIRST_ADAPTER_INDEX
    return indexes


def _needs_first_adapter_index(plan: Plan) -> bool:
    """Return whether corosync needs the usual index of a first adapter. Raises HostError if it is taken."""
    if not any(cluster.has_fixed_scope for cluster in installed_clusters(plan)):
        return False
    fd = create_namespace()
    try:
        with inside(fd):
            device = dict(socket.if_nameindex()).get(_FIRST_ADAPTER_INDEX)
    finally:
        os.close(fd)
    if device is not None:
        raise HostError(
            f"corosync needs the interface index {_FIRST_ADAPTER_INDEX} for a link-local IPv6 group, but "
            f"this kernel assigns that index to {device} in every namespace",
            "use --backend virtual",
        )
    return True


def _switch_spec(switch: PlanSwitch, plan: Plan, real: RealDevices) -> SwitchSpec:
    if real.is_patch_panel(switch.name):
        return SwitchSpec(name=switch.name, mac=switch.mac, mtu=switch.mtu, bridged=False)
    own = switch.querier_ready.get(Dialect.MLD)
    address = own.address if own is not None and switch.data_plane is DataPlane.LINUX_BRIDGE else None
    if isinstance(address, IPv6Address) and not address.is_unspecified:
        return SwitchSpec(name=switch.name, mac=switch.mac, mtu=switch.mtu, link_local=address)
    is_vxlan = any(vxlan.name == switch.name for vxlan in plan.vxlans)
    is_real = switch.name in plan.real_switches
    bridged = not (switch.data_plane is DataPlane.OPENVSWITCH or is_vxlan or is_real or is_cable(switch.name))
    return SwitchSpec(name=switch.name, mac=switch.mac, mtu=switch.mtu, bridged=bridged)


def _host_spec(host: PlanHost, plan: Plan, bundle: BundleSpec | None, index: int) -> HostSpec:
    """Return the specification of an interface without its routes."""
    port = next(port for port in plan.switch(host.switch).ports if port.name == host.port)
    return HostSpec(
        name=host.name,
        mac=host.mac,
        address=host.address,
        prefix_length=configured_prefix_length(host, plan, is_plain=False),
        ipv6=plan.ipv6,
        switch=host.switch,
        port=host.port,
        port_mac=port.mac,
        mtu=host.mtu,
        port_mtu=port.mtu,
        up=host.up,
        unsolicited_v2_ms=max(1, round(UNSOLICITED_V2_S * 1000 / plan.speed)),
        unsolicited_v3_ms=max(1, round(UNSOLICITED_V3_S * 1000 / plan.speed)),
        igmp_version=host.forced_version.get(Dialect.IGMP),
        inet6=_inet6(host, plan),
        cut=any(end.device == host.name for cable in plan.relayed for end in cable),
        interface=host.interface,
        index=index,
        node=host.node,
        rp_filter=_rp_filter(host, plan),
        forwards=host.forwards,
        bridged=any(host.name in vxlan.on_port for vxlan in plan.vxlans),
        bundle=bundle,
        managed=host.managed,
    )


def _rp_filter(host: PlanHost, plan: Plan) -> int | None:
    """Return the filter mode that a lab sets. The loose mode acts only without an address or a route.

    A host whose own commands describe its state starts with the kernel's default instead of systemd's.
    """
    is_observed = has_plain_hosts(plan) and not host.has_linux_state
    if is_observed or host.strict_reverse_path or host.name in plan.changed_interfaces:
        return host.rp_filter
    return 0 if host.node else None


def _as_plain_host(spec: HostSpec, plan: Plan, static: StaticRoutes) -> HostSpec:
    host = plan.host(spec.name)
    return replace(
        spec,
        prefix_length=configured_prefix_length(host, plan, is_plain=True),
        link_local=link_local(host.mac) if spec.inet6 is None else None,
        routes=static.host_routes(host),
        static_routes=static.network_routes(host),
        proxy_arp=host.forwards and static.needs_proxy_arp(host),
    )


def _with_routes_of_model(spec: HostSpec, plan: Plan, routes: Routes) -> HostSpec:
    host = plan.host(spec.name)
    return replace(
        spec,
        routes=tuple(to for to, by in routes.of(host.owner).items() if by == host.name),
        default_route=not host.node and host.kind is PeerKind.NODE and not host.lacks_default_route,
        unreachable=_unreachable(host, plan, routes),
    )


def _unreachable(host: PlanHost, plan: Plan, routes: Routes) -> tuple[IPv4Address, ...]:
    """Return the addresses that a host cannot reach because the required gateway does not exist.

    Without explicit routes, the kernel would treat these addresses as directly connected.
    """
    if host.node or not (host.prefix_length or host.lacks_default_route):
        return ()
    if host.forwards and host.has_linux_state:  # any route to a source satisfies a reverse path filter
        return ()
    found = (other.address for other in plan.hosts if routes.lacks_gateway(host, other))
    subnet = plan.address_of(host).network
    return tuple(address for address in found if not host.lacks_default_route or address in subnet)


def _inet6(host: PlanHost, plan: Plan) -> HostIPv6 | None:
    if host.address6 is None or host.link_local is None:
        return None
    return HostIPv6(
        link_local=host.link_local,
        address=host.address6,
        prefix_length=host.address6.max_prefixlen if host.node else plan.prefix_length6,
        mldv1_ms=max(1, round(UNSOLICITED_V2_S * 1000 / plan.speed)),
        mldv2_ms=max(1, round(UNSOLICITED_V3_S * 1000 / plan.speed)),
        mld_version=host.forced_version.get(Dialect.MLD, 0),
        quiet=not plan.ipv6,
    )


def _link_spec(link: PlanLink, plan: Plan, bundle: BundleSpec | None) -> LinkSpec:
    macs = [
        next(port.mac for port in plan.switch(switch).ports if port.name == name)
        for switch, name in (link.a, link.b)
    ]
    return LinkSpec(
        a=link.a,
        b=link.b,
        a_mac=macs[0],
        b_mac=macs[1],
        mtu=link.mtu,
        b_mtu=link.b_mtu,
        up=link.carries and not plan.native_trees,  # the spanning tree must run before a loop is closed
        cut=any((end.device, end.port) == link.a for cable in plan.relayed for end in cable),
        bundle=bundle,
    )
