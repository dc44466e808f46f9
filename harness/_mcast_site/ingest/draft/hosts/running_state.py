"""Applies the parts of the hosts' running state that a configuration file cannot express.

This covers interfaces that are down, missing cluster addresses, and kernel settings.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.names import match_device_name
from ..model import Draft, DraftNode
from .path import HostPath
from .uplinks import Uplink, ipv4_addresses, uplink_at

_MEMBERSHIPS = "net.ipv4.igmp_max_memberships"
_DEFAULT_MEMBERSHIPS = 20


def with_running_state(draft: Draft, found: Sequence[Configuration], shut: Collection[str]) -> Draft:
    """Return a draft whose nodes have the link states and kernel settings of their running hosts.

    ``shut`` contains the addresses whose switch ports are shut down.
    """
    names = [node.name for node in draft.nodes]
    hosts = {
        match_device_name(host.device.host, names): host for host in found if host.platform is RUNNING_STATE
    }
    nodes, assumptions = [], list(draft.assumptions)
    for node in draft.nodes:
        if node.name not in hosts:
            nodes.append(node)
            continue
        host = hosts[node.name]
        first, *others = (_with_link_state(nic, host, shut, assumptions) for nic in node.interfaces)
        assumptions += _other_faults(node, host, hosts.values())
        nodes.append(replace(first, nics=tuple(others), kernel=dict(_kernel_settings(node, host))))
    return replace(draft, nodes=tuple(nodes), assumptions=tuple(assumptions))


def _with_link_state(
    nic: DraftNode, host: Configuration, shut: Collection[str], assumptions: list[Assumption]
) -> DraftNode:
    if not nic.address or nic.has_made_up_address:
        return nic
    way = uplink_at((host,), nic.address)
    if way is None:
        reason = f"{nic.name} lacks the address {nic.address}, which is modelled as a link that is down"
        assumptions.append(AssumptionCode.HOST_PATH.assumption(file=host.coverage.source, reason=reason))
        return replace(nic, is_down=True)
    if _is_isolated(way):
        reason = f"{way.interface} of {nic.name} has no uplink, which is modelled as a link that is down"
        assumptions.append(AssumptionCode.HOST_PATH.assumption(file=host.coverage.source, reason=reason))
        return replace(nic, is_down=True)
    path = HostPath(way)
    down = [name for name in path.interfaces if not path.network.interfaces[name].is_working]
    if nic.address in shut and all(path.network.interfaces[name].is_enabled for name in down):
        return nic  # The carrier returns when a fix enables the switch port.
    if any(name in path.layers for name in down):
        return replace(nic, is_down=True)
    for name in down:
        reason = f"the bond member {name} is down, but the model assumes that it is up"
        assumptions.append(path.assume(AssumptionCode.HOST_SETTING, reason, name, "down|carrier"))
    return nic


def _is_isolated(way: Uplink) -> bool:
    """Return whether an address is on a bridge without an uplink, and no route leads around that bridge."""
    device = way.host.device
    if way.bridge is None or device.network.uplinks(device.network.interfaces[way.bridge.name]):
        return False
    subnets = [own.network for _, own in ipv4_addresses(device) if str(own.ip) == way.address]
    for route in device.routes:
        is_detour = route.interface != way.interface and route.destination.prefixlen
        # The peers of an address without a subnet can be behind any route.
        if is_detour and any(net.num_addresses == 1 or route.destination.overlaps(net) for net in subnets):
            return False
    # A host that has no card to spare may run the other nodes as its guests.
    return any(map(device.network.is_free_card, device.network.interfaces.values()))


def _other_faults(
    node: DraftNode, own: Configuration, hosts: Iterable[Configuration]
) -> Iterator[Assumption]:
    """Yield assumptions about duplicate addresses, and about a host that cannot join any group."""
    for host in (host for host in hosts if host is not own):
        for way in filter(None, (uplink_at((host,), nic.address) for nic in node.interfaces)):
            reason = f"{way.address} is also the address of {node.name}; duplicate addresses are not modelled"
            yield HostPath(way).assume(
                AssumptionCode.HOST_ADDRESS, reason, way.interface, re.escape(f" {way.address}/")
            )
    if own.device.kernel.get(_MEMBERSHIPS) == 0:
        reason = f"{_MEMBERSHIPS} is 0, so every join fails, which is not modelled"
        yield AssumptionCode.MULTICAST_SETTING.assumption(file=own.coverage.source, reason=reason)


def _kernel_settings(node: DraftNode, host: Configuration) -> Iterator[tuple[str, int]]:
    """Yield the scenario key and value of each non-default setting of the node's first interface."""
    kernel, way = host.device.kernel, uplink_at((host,), node.address)
    scopes = ("all", way.interface) if way else ("all",)
    versions = {kernel.get(f"net.ipv4.conf.{scope}.force_igmp_version") for scope in scopes}
    if forced := [version for version in (1, 2) if version in versions]:
        yield "igmp_version", forced[0]
    mode = max(kernel.get(f"net.ipv4.conf.{scope}.rp_filter", 0) for scope in scopes)
    if mode and node.nics:  # With a single interface, the reverse path check always passes.
        yield "rp_filter", min(mode, 2)
    if 0 < (limit := kernel.get(_MEMBERSHIPS, _DEFAULT_MEMBERSHIPS)) < _DEFAULT_MEMBERSHIPS:
        yield "igmp_max_memberships", limit
