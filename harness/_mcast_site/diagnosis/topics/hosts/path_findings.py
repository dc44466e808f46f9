"""Checks on each layer below a ring address: interfaces, VLANs, bridges and bonds."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Graded, by_health, shell
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.hosts import Bond, BridgeVlans, Interface, LinkMode
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from .host_paths import ClusterPath, ConnectionHealth, cluster_paths, ring_paths
from .host_state import HostFacts, host_states


def find_interfaces_down(case: FactIndex) -> Iterator[Graded]:
    """Find cluster interfaces that are down or have no carrier, and that have no redundant interface."""
    reported: set[tuple[str, str]] = set()
    for path in case.derived(cluster_paths):
        failed = _failed_interfaces(path.host, path.stack[0], set()) if path.stack else []
        if not failed and path.health is ConnectionHealth.BROKEN:
            bridges = (bridge for bridge in path.stack if path.host.is_bridge(bridge))
            ports = [port for bridge in bridges for port in path.host.uplinks(bridge) if not port.is_working]
            yield from ((Weight.POINTS, _interface_down(path, port)) for port in ports)
        for interface in failed:
            if path.link or (
                path.health is not ConnectionHealth.WORKING
                and (path.host.name, interface.name) not in reported
            ):
                reported.add((path.host.name, interface.name))
                yield Weight.PROVES, _interface_down(path, interface)


def _failed_interfaces(host: HostFacts, interface: Interface, seen: set[str]) -> list[Interface]:
    """Return the lowest interfaces whose failure cuts off ``interface``, or an empty list if it works."""
    seen.add(interface.name)
    below = [
        _failed_interfaces(host, lower, seen) for lower in host.lower(interface) if lower.name not in seen
    ]
    # The kernel takes a VLAN down together with its parent.
    if below and all(below) and (interface.is_enabled or interface.kind == "vlan"):
        return [failed for branch in below for failed in branch]
    if interface.is_enabled and (host.is_bridge(interface) or interface.kind == "vlan"):
        return []  # A bridge also lacks a carrier if no port is forwarding, and so do the VLANs above it.
    has_no_link = any(
        mode.interface == interface.name and mode.detected is False for mode in host.all(LinkMode)
    )
    return [] if interface.is_working and not has_no_link else [interface]


def _interface_down(path: ClusterPath, interface: Interface) -> RuleFinding:
    host, name = path.host.label, interface.name
    state = "has no carrier" if interface.is_enabled else "is down"
    below = "" if interface is path.stack[0] else f" below {path.stack[0].name}"
    enable = shell("ip link set {} up", name)
    return RuleFinding(
        text=f"{name} on {host} {state}, and it carries {path.purpose}{below}",
        facts=(interface,),
        site=path.site(name),
        title=f"{name} on {host} {state}",
        command=shell("ip link show {}; ethtool {}", name, name),
        at=f"on {host}",
        remedy=(
            f"check the cable and the transceiver of {name} on {host}, and that its switch port is enabled"
            if interface.is_enabled
            else f"run `{enable}` on {host}, and make the network configuration bring {name} up at boot"
        ),
        commands=() if interface.is_enabled else (enable,),
        undo=() if interface.is_enabled else (shell("ip link set {} down", name),),
    )


def find_degraded_bonds(case: FactIndex) -> Iterator[Graded]:
    """Find bonds that have lost a member or their LACP partner.

    If the ring address of a host is unknown, any of its bonds may carry the cluster's traffic.
    """
    paths = case.derived(cluster_paths)
    for host in case.derived(host_states).values():
        own = [path for path in paths if path.host is host]
        for bond in host.bonds.values():
            path = next(
                (path for path in own if any(layer.name == bond.interface for layer in path.stack)), None
            )
            if path is not None and any(member.is_up for member in bond.members):
                yield from (
                    (Weight.PROVES, _on_path(finding, path, bond)) for finding in _bond_faults(host, bond)
                )
            elif not own or bond.interface not in host.interfaces:
                yield from ((Weight.SUGGESTS, finding) for finding in _bond_faults(host, bond))


def _on_path(finding: RuleFinding, path: ClusterPath, bond: Bond) -> RuleFinding:
    return replace(
        finding, text=f"{finding.text}, and it carries {path.purpose}", site=path.site(bond.interface)
    )


def _bond_faults(host: HostFacts, bond: Bond) -> Iterator[RuleFinding]:
    up = [member for member in bond.members if member.is_up]
    down = join_names(member.name for member in bond.members if not member.is_up)
    silent = join_names(member.name for member in up if member.has_partner is False)
    apart = join_names(m.name for m in up if m.has_partner and bond.aggregator not in {None, m.aggregator})
    problems = (
        (
            down,
            f"has lost the link of {down}",
            f"restore the link of {down}: check the cable, the switch port and `ip link`",
        ),
        (silent, f"has no LACP partner on {silent}", f"put the switch port of {silent} into an LACP group"),
        (apart, f"does not aggregate {apart}", "put all of the bond's switch ports into the same LACP group"),
    )
    for names, problem, remedy in problems:
        if names:
            text = f"{bond.interface} on {host.label} {problem}"
            yield RuleFinding(
                text=text,
                facts=(bond,),
                site=FaultSite(host=host.name, interface=bond.interface),
                title=text,
                command=shell("cat {}", f"/proc/net/bonding/{bond.interface}")
                if " " not in bond.interface
                else "",
                at=f"on {host.label}",
                remedy=remedy,
            )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Crossing:
    """A bridge on a cluster path, and the VLAN that the path uses on that bridge.

    ``entry`` is the bridge itself, or the port through which the frames enter. ``vlan`` is None if the bridge
    does not filter VLANs.
    """

    bridge: Interface
    entry: Interface
    vlan: int | None


def _crossings(path: ClusterPath) -> Iterator[_Crossing]:
    host = path.host
    tag: int | None = None
    for upper, layer in zip((path.stack[0], *path.stack), path.stack, strict=False) if path.stack else ():
        if host.is_bridge(layer):
            entry = upper if upper.master == layer.name else layer
            own = host.vlans.get(entry.name)
            vlan = (tag or (own.pvid if own else None)) if layer.vlan_filtering and host.vlans else None
            yield _Crossing(bridge=layer, entry=entry, vlan=vlan)
        tag = tag or layer.vlan


def find_blocked_bridges(case: FactIndex) -> Iterator[Graded]:
    """Find bridges on which no uplink forwards the cluster's frames."""
    for path in case.derived(cluster_paths):
        weight = by_health(path.health, unknown=Weight.POINTS if path.link else Weight.FITS)
        top = path.stack[0] if path.stack else None
        master = top and path.host.interfaces.get(top.master)
        if top and master and path.prefix and path.host.is_bridge(master):
            problem = (
                f"has the address {path.prefix} but is a port of {master.name}, which receives its frames"
            )
            old, new = (shell("{} dev {}", path.prefix, interface.name) for interface in (top, master))
            move = (f"ip address del {old}", f"ip address add {new}")
            undo = (f"ip address del {new}", f"ip address add {old}")
            yield weight, _blocked(path, top, problem, move, undo)
        for crossing in _crossings(path):
            yield from _crossing_faults(path, crossing, weight)


def _crossing_faults(path: ClusterPath, crossing: _Crossing, weight: Weight | None) -> Iterator[Graded]:
    host, bridge = path.host, crossing.bridge
    uplinks = host.uplinks(bridge)
    if not uplinks and "lo" in host.interfaces and bridge.is_enabled:
        # A port that is named like a guest port may still be an uplink.
        grade = weight and (
            Weight.SUGGESTS if host.members(bridge) and path.health is not ConnectionHealth.BROKEN else weight
        )
        finding = _blocked(path, bridge, "has no port that leads to the network", (), ())
        yield (
            grade,
            replace(finding, remedy=f"add the uplink to the bridge: ip link set PORT master {bridge.name}"),
        )
    if lacks := _lacks_vlan(path, crossing, crossing.entry):
        yield weight, lacks
    faults = [_port_fault(path, crossing, port) for port in uplinks if port.is_working]
    grade = weight if all(faults) else Weight.SUGGESTS if path.health is ConnectionHealth.BROKEN else None
    yield from ((grade, fault) for fault in faults if fault is not None)


def _port_fault(path: ClusterPath, crossing: _Crossing, uplink: Interface) -> RuleFinding | None:
    port, entry = path.host.ports.get(uplink.name), path.host.ports.get(crossing.entry.name)
    if port is None:
        return _lacks_vlan(path, crossing, uplink)
    change = shell("bridge link set dev {}", uplink.name)
    if port.state == "disabled":
        problem, fix, undo = "is disabled", f"{change} state 3", f"{change} state 0"
    elif port.state != "forwarding":
        finding = _blocked(path, uplink, f"is {port.state} in the spanning tree of {port.bridge}", (), ())
        remedy = (
            f"find the loop or the better path that blocks {uplink.name}, or disable STP on {port.bridge}"
        )
        return replace(finding, facts=(port,), remedy=remedy)
    elif port.isolated and entry is not None and entry.isolated:
        problem, fix, undo = (
            f"is isolated from {entry.interface}",
            f"{change} isolated off",
            f"{change} isolated on",
        )
    elif port.locked:
        problem, fix, undo = (
            "is locked against unknown MAC addresses",
            f"{change} locked off",
            f"{change} locked on",
        )
    else:
        return _lacks_vlan(path, crossing, uplink)
    return replace(_blocked(path, uplink, f"{problem} in {port.bridge}", (fix,), (undo,)), facts=(port,))


def _lacks_vlan(path: ClusterPath, crossing: _Crossing, port: Interface) -> RuleFinding | None:
    vlans = path.host.vlans.get(port.name)
    is_listed = vlans is not None or any(
        name in path.host.vlans
        for name in (crossing.bridge.name, *(p.name for p in path.host.members(crossing.bridge)))
    )
    if crossing.vlan is None or not is_listed or (vlans is not None and vlans.carries(crossing.vlan)):
        return None
    is_untagged = not any(layer.vlan for layer in path.stack) and not (vlans and vlans.pvid)
    target = shell("dev {} vid {}", port.name, crossing.vlan)
    own = " self" if port is crossing.bridge else ""
    add = f"bridge vlan add {target}{' pvid untagged' if is_untagged else ''}{own}"
    problem = f"is not a member of VLAN {crossing.vlan}" + ("" if own else f" of {crossing.bridge.name}")
    finding = _blocked(path, port, problem, (add,), (f"bridge vlan del {target}{own}",))
    return replace(finding, facts=(vlans or port,), site=path.site(port.name, str(crossing.vlan)))


def _blocked(
    path: ClusterPath, port: Interface, problem: str, commands: tuple[str, ...], undo: tuple[str, ...]
) -> RuleFinding:
    text = f"{port.name} on {path.host.label} {problem}"
    return RuleFinding(
        text=f"{text}, and {path.purpose} depends on it",
        facts=(port,),
        site=path.site(port.name),
        title=text,
        at=f"on {path.host.label}",
        remedy=f"run `{'; '.join(commands)}` on {path.host.label}, and update the persistent configuration",
        commands=commands,
        undo=undo,
    )


@dataclass(frozen=True, slots=True, kw_only=True)
class _Tagging:
    """The VLAN tag of a path's frames on the wire, or None, and the fact that determines it."""

    path: ClusterPath
    tag: int | None
    interface: str
    fact: Fact


def _tagging(path: ClusterPath) -> _Tagging:
    tagged = next((layer for layer in path.stack if layer.vlan is not None), path.stack[0])
    found = _Tagging(path=path, tag=tagged.vlan, interface=tagged.name, fact=tagged)
    for crossing in _crossings(path):
        ports = [path.host.vlans.get(port.name) for port in path.host.uplinks(crossing.bridge)]
        carrying: list[BridgeVlans] = [p for p in ports if p and crossing.vlan and p.carries(crossing.vlan)]
        if carrying and crossing.vlan is not None:
            tag = None if carrying[0].untags(crossing.vlan) else crossing.vlan
            if tag != found.tag:
                found = _Tagging(path=path, tag=tag, interface=carrying[0].interface, fact=carrying[0])
    return found


def find_vlan_mismatches(case: FactIndex) -> Iterator[Graded]:
    """Find unreachable nodes that use a different VLAN tag from most nodes in their subnet.

    A switch may deliver one VLAN tagged to some nodes and untagged to others, so a difference between tagged
    and untagged is weak evidence.
    """
    subnets: dict[tuple[str, object], list[_Tagging]] = {}
    for path in ring_paths(case):
        subnets.setdefault((path.link, path.prefix and path.prefix.network), []).append(_tagging(path))
    for taggings in subnets.values():
        tags = Counter(tagging.tag for tagging in taggings)
        for own in taggings:
            others = [tagging for tagging in taggings if tagging.tag != own.tag]
            usual = max(others, key=lambda other: (other.tag is not None, tags[other.tag]), default=None)
            if usual is None or tags[own.tag] > tags[usual.tag] or _reaches_any(own.path, others):
                continue
            if own.tag is None or usual.tag is None:
                weight = Weight.SUGGESTS if own.path.health is ConnectionHealth.BROKEN else None
            else:
                weight = Weight.POINTS if own.path.health is ConnectionHealth.UNKNOWN else Weight.PROVES
            yield weight, _other_vlan(own, usual, others)


def _reaches_any(path: ClusterPath, others: list[_Tagging]) -> bool:
    """Return whether corosync or ARP reaches any node that uses a different VLAN tag."""
    for peer in path.peers:
        entry = path.host.neighbours.get((str(peer.address), path.stack[0].name))
        is_reached = peer.health is ConnectionHealth.WORKING or (
            peer.health is ConnectionHealth.UNKNOWN and entry is not None and entry.state == "REACHABLE"
        )
        if is_reached and any(other.path.host is peer.host for other in others):
            return True
    return False


def _other_vlan(own: _Tagging, usual: _Tagging, others: list[_Tagging]) -> RuleFinding:
    def tag(tagging: _Tagging) -> str:
        return "without a VLAN tag" if tagging.tag is None else f"in VLAN {tagging.tag}"

    host = own.path.host.label
    peers = [other for other in others if other.tag == usual.tag]
    names = join_names(other.path.host.label for other in peers)
    text = (
        f"{host} sends {own.path.purpose} {tag(own)} on {own.interface}, whereas it is {tag(usual)} on "
        f"{names}"
    )
    return RuleFinding(
        text=text,
        facts=(own.fact, *(other.fact for other in peers)),
        site=own.path.site(own.interface, str(own.tag or "")),
        title=text,
        command=shell("ip -d link show {}; bridge vlan show", own.interface),
        at=f"on {host} and on {usual.path.host.label}",
        remedy=(
            f"configure {own.path.address} on {host} {tag(usual)}, as on {names}, unless the switch port "
            "needs the difference"
        ),
    )
