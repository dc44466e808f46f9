"""Makes a draft scenario send the cluster's largest packets if an MTU on their path can drop them."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.net.protocols.totem.packing import payload_capacity
from _mcast.net.wire.totem import MULTICAST_HEADER
from _mcast.text import join_names
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.infiniband import (
    MAX_MULTICAST_MTU,
    MULTICAST_LIMIT,
    USUAL_MULTICAST_MTU,
    looks_like_infiniband,
)
from ..configs.linux.running_state import RUNNING_STATE
from ..configs.read import Configuration
from .hosts.uplinks import Uplink
from .model import Draft
from .reimport.differences import items, mapping

_MIN_SIZE = 4
_MAX_SIZE = 65_000
_VLAN_TAG = 4
"""The number of bytes by which an untagged frame may exceed the MTU of a port."""


def with_largest_packets(
    draft: Draft, cluster: ClusterConfig | None, files: Sequence[Configuration]
) -> Draft:
    """Return a draft whose messages fill a packet, if that is a jumbo frame or exceeds an MTU.

    A packet size that can matter but is not simulated is reported as an assumption.
    """
    if not draft.nodes or not files:
        return draft
    smallest = min(_path_mtus(draft))
    largest = max(node.mtu or STANDARD_MTU for node in draft.nodes)
    file = next((found for found in files if found.device.cluster is not None), files[0]).coverage.source
    reasons = []
    code = AssumptionCode.GENERIC_TRAFFIC if cluster is None else AssumptionCode.PACKET_SIZE
    if cluster is None:
        if smallest < largest:
            reasons.append(
                f"no cluster configuration gives the packet size, so only small packets are sent, although "
                f"the MTUs between the nodes range from {smallest} to {largest}"
            )
    elif cluster.transport is not Transport.KNET:  # knet measures the path MTU and adapts to it
        net_mtu = cluster.net_mtu or STANDARD_MTU
        sent = min(net_mtu, largest)  # a node fragments packets that exceed its own MTU
        if sent > min(smallest, STANDARD_MTU):
            size = min(max(payload_capacity(net_mtu), _MIN_SIZE), _MAX_SIZE)
            draft = replace(draft, message_size=size)
        if smallest < sent and net_mtu - MULTICAST_HEADER <= smallest + _VLAN_TAG:
            reasons.append(
                f"packets reach the netmtu of {net_mtu} only while a ring recovers, so the scenario may not "
                f"show that they exceed an MTU of {smallest}"
            )
        unread = [node.name for node in draft.nodes if not node.is_read]
        if unread and net_mtu > STANDARD_MTU:
            reasons.append(
                f"netmtu is {net_mtu}, but an MTU of {STANDARD_MTU} is assumed for the nodes without a host "
                f"configuration: {join_names(unread)}"
            )
    elif smallest < largest and any(found.platform is RUNNING_STATE for found in files):
        # The MTU may have been lowered while the collected cluster was running.
        reasons.append(
            f"the MTUs between the nodes range from {smallest} to {largest}; knet loses large packets until "
            "it has measured the path MTU again, but the scenario sends only small packets"
        )
    added = (code.assumption(file=file, reason=reason) for reason in reasons)
    return replace(draft, assumptions=(*draft.assumptions, *added))


def with_infiniband_limit(
    draft: Draft, cluster: ClusterConfig | None, uplinks: Mapping[str, Uplink | None]
) -> Draft:
    """Add an assumption for each InfiniBand node whose multicast packets may be too large for the fabric.

    The node's link drops the packets if they are too large for every fabric.
    """
    if cluster is None or cluster.transport is not Transport.UDP or cluster.net_mtu is None:
        return draft
    nodes, assumptions = list(draft.nodes), list(draft.assumptions)
    for index, node in enumerate(nodes):
        uplink = uplinks.get(node.name)
        size = min(cluster.net_mtu, node.mtu or MAX_MULTICAST_MTU)
        if uplink and size > USUAL_MULTICAST_MTU and looks_like_infiniband(uplink.interface, node.mtu):
            reason = (
                f"netmtu is {cluster.net_mtu}, but {uplink.interface} appears to use InfiniBand; "
                f"{MULTICAST_LIMIT}"
            )
            assumptions.append(
                AssumptionCode.HOST_MTU.assumption(file=uplink.host.coverage.source, reason=reason)
            )
            if size > MAX_MULTICAST_MTU and not node.bond:
                nodes[index] = replace(node, multicast_mtu=USUAL_MULTICAST_MTU)
    return replace(draft, nodes=tuple(nodes), assumptions=tuple(assumptions))


def _path_mtus(draft: Draft) -> Iterator[int]:
    """Yield the MTU of each node, and of each port to which a node, a bond or a link is connected."""
    switches = {switch.name: switch.settings for switch in draft.switches}
    ends = [end for switch in draft.switches for end in switch.ends]
    for node in draft.nodes:
        yield node.mtu or STANDARD_MTU
        if node.port_mtu is not None and not any(port for _, port in node.ends):
            yield node.port_mtu
        else:
            ends += node.ends
    for link in draft.links:
        if link.mtu is not None and not any(link.ports):
            yield from link.mtu
        else:
            ends += link.ends
    used: dict[str, set[str]] = {}
    for switch, port in ends:
        used.setdefault(switch, set()).add(port)
    for switch, ports in used.items():
        yield from _port_mtus(switches.get(switch, {}), ports)


def _port_mtus(switch: Mapping[str, Any], used: set[str]) -> Iterator[int]:
    """Yield the MTUs of the given ports of a switch, including those of all members of their LAGs."""
    default, ports = switch.get("mtu", STANDARD_MTU), mapping(switch.get("ports"))
    unseen = set(used)
    for name, port in ports.items():
        if members := items(port.get("members")):
            if not used.isdisjoint((name, *members)):
                yield from (mapping(ports.get(m)).get("mtu", port.get("mtu", default)) for m in members)
            unseen -= {name, *members}
    yield from (mapping(ports.get(name)).get("mtu", default) for name in unseen)
