"""Find the nodes that a configuration change removes from the cluster, regardless of packet delivery."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from multicast_harness._internal.ingest.draft.hosts.path import HostPath
from multicast_harness._internal.ingest.draft.hosts.uplinks import Uplink, is_in_subnet, uplink
from multicast_harness._internal.ingest.draft.model import Draft, DraftNode
from multicast_harness._internal.ingest.draft.nodes import node_name
from multicast_harness._internal.ingest.site_network.inactive_interfaces import kept_down
from multicast_harness._internal.site.devices import Port
from multicast_harness._internal.site.vlan_ranges import vlans
from ..site import Deployment


def departed_nodes(today: Deployment, planned: Deployment, network: Draft) -> dict[str, str]:
    """Return the nodes that can no longer take part in the cluster after a configuration change.

    The result maps each node name to the reason.
    """
    old_members, new_members = _members(today), _members(planned)
    addresses_in_subnet = [ip for ip in new_members.values() if is_in_subnet(ip, network.subnet)]
    departed = {}
    for node in network.nodes:
        name = node.name
        address = _new_address(node, new_members)
        # If all nodes leave the subnet, the whole cluster moves.
        is_left_out = bool(addresses_in_subnet) and address not in addresses_in_subnet
        if _is_unlisted(name, old_members, new_members):
            departed[name] = f"{name} is no longer a member of the cluster"
        elif address != node.address and is_left_out:
            departed[name] = f"the new address of {name}, {address}, is outside the cluster's subnet"
        elif reason := _lost_uplink(today, planned, network, node, address, is_listed=name in old_members):
            departed[name] = reason
    return departed


def _new_address(node: DraftNode, new_members: Mapping[str, str]) -> str:
    """Return a node's address after the change. A host name is assumed to resolve to the old address."""
    listed = new_members.get(node.name, "")
    return listed if listed[:1].isdigit() else node.address


def _is_unlisted(name: str, old_members: Mapping[str, str], new_members: Mapping[str, str]) -> bool:
    """Return whether the new node list, if there is one, omits a node of the old list."""
    if not new_members or name in new_members or name not in old_members:
        return False
    # A node whose address is still listed has only been renamed.
    return old_members[name] not in new_members.values()


def _lost_uplink(
    today: Deployment, planned: Deployment, network: Draft, node: DraftNode, address: str, *, is_listed: bool
) -> str:
    """Return why a node's host no longer connects its new ``address``, or an empty string."""
    old = uplink(today.hosts, node.name, node.address, network.subnet)
    if old is None:
        return ""
    # A host that had the listed address must have the new address too, so its name must not find it.
    is_found_by_address = is_listed and old.address == node.address
    name_to_match = "" if is_found_by_address else node.name
    new = uplink(planned.hosts, name_to_match, address, network.subnet)
    if new is not None:
        reasons = _outages(node, old, new, network.vlan)
        return next(reasons, "")
    if is_found_by_address:
        return f"no interface of {node.name} has its cluster address {address}"
    return ""


def _members(site: Deployment) -> dict[str, str]:
    """Return the address of each node in the node list, on the link that ``site`` describes."""
    if site.link_cluster is None:
        return {}
    members = {}
    for node in site.link_cluster.nodes:
        name = node_name((node.name, node.address))
        if site.link is None:
            members[name] = node.address
        else:
            address_by_link = dict(node.links)
            members[name] = address_by_link[site.link.number]
    return members


def _outages(node: DraftNode, old: Uplink, new: Uplink, vlan: int | None) -> Iterator[str]:
    """Yield the reasons why the interface of a node no longer reaches its switch."""
    if new.host is old.host:
        return
    before, after = HostPath(old), HostPath(new)
    newly_stopped = _stopped(after) - _stopped(before)
    for name in sorted(newly_stopped):
        yield f"{name} of {node.name} is no longer brought up"
    if _is_started(old) and not _is_started(new):
        yield f"{new.interface} of {node.name} is no longer brought up"
    if old.bridge and new.bridge:
        loses_all_uplinks = before.uplinks(old.bridge) and not after.uplinks(new.bridge)
        if loses_all_uplinks:
            yield f"{new.bridge.name} of {node.name} no longer has a physical port"
    # If the files do not show the node's address, only the VLAN shows which ports the node needs.
    if vlan and not old.address:
        loses_vlan = _bridges_vlan(old, vlan) and not _bridges_vlan(new, vlan)
        if loses_vlan:
            yield f"{node.name} no longer has an interface that reaches VLAN {vlan}"


def _stopped(path: HostPath) -> set[str]:
    """Return the interfaces between a node and its switch that are configured to stay down.

    Bond members are not included, because a bond survives the loss of a member.
    """
    return kept_down(path.way.host).intersection(path.layers)


def _is_started(node_uplink: Uplink) -> bool:
    """Return whether an ``auto`` or ``allow-`` line lists the interface with the node's address."""
    return node_uplink.interface in node_uplink.host.device.start_classes


def _bridges_vlan(node_uplink: Uplink, vlan: int) -> bool:
    """Whether a bridge has an access port in a VLAN, and a trunk that allows that VLAN."""
    if node_uplink.bridge is None:
        return False
    device = node_uplink.host.device
    has_access_port = has_trunk = False
    for name in node_uplink.bridge.ports:
        port = device.lags.get(name) or device.ports.get(name) or Port(name=name)
        if port.vlan == vlan:
            has_access_port = True
        elif port.vlan is None and port.name != node_uplink.bridge.name:
            # A trunk without a list, or with a list that cannot be parsed, is assumed to allow the VLAN.
            allowed = vlans(port.allowed) if port.allowed else None
            if not allowed or vlan in allowed:
                has_trunk = True
    return has_access_port and has_trunk
