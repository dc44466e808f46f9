"""Candidate fixes for named switch ports: changes to port state, VLANs, LACP, MTUs, limits and ACLs.

Only connected ports are considered. VLAN changes are proposed only for the VLAN that most hosts use, and
for the VLAN that most nodes use on each link of a cluster.
"""

import json
from collections import Counter
from collections.abc import Iterator
from typing import Any

from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.network import Link, Network, Nodes
from _mcast.scenario.sections.nics import Nic
from _mcast.scenario.sections.switch_ports import DEFAULT_VLAN, SwitchPort
from _mcast.scenario.sections.switches import Switch
from _mcast.scenario.source import node_at, to_data
from _mcast_site.model.port_flags import PORT_FLAGS
from .firewall_candidates import cluster_ports
from .model import CandidateChange, Change, Permitted, Place, Risk, single_change

_USUAL_PORTS = range(5404, 5413)
_TAG_FAULTS = {DisconnectionKind.TAG_MISMATCH, DisconnectionKind.NATIVE_MISMATCH}


def port_changes(variant: LoadedVariant, plan: Plan) -> Iterator[CandidateChange]:
    """Yield the candidate changes for the switches and bridges that have named ports."""
    return port_changes_for(variant, plan, cluster_vlans(plan), cluster_ports(plan))


def port_changes_for(
    variant: LoadedVariant, plan: Plan, vlans: tuple[int, ...], udp_ports: tuple[int, ...]
) -> Iterator[CandidateChange]:
    """Like ``port_changes``, but for a cluster whose VLANs and sorted UDP ports the caller knows."""
    network = variant.scenario.network
    connected = _connected_ports(network)
    for section, name, switch in network.switch_entries():
        place = ("network", section, name)
        faults = {fault.kind for fault in plan.disconnections if name in {fault.chassis, fault.peer}}
        ports = {
            label: port
            for label, port in switch.ports.items()
            if any((name, member) in connected for member in (label, *port.members))
        }
        yield from _vlan_changes(variant, place, switch, vlans if faults else ())
        yield from _acl_changes(variant, place, switch, udp_ports)
        yield from _flag_changes(place, ports)
        yield from _storm_control_changes(variant, place, switch, vlans)
        yield from _group_filter_changes(place, switch, ports, vlans)
        if section == "switches":
            yield from _mtu_changes(place, ports, switch.mtu or network.mtu, _largest_mtus(plan, vlans))
        for label, port in ports.items():
            yield from _state_changes(place, switch, label)
            if not any(label in channel.members for channel in ports.values()):
                yield from _Port(place, label, port).changes(vlans if switch.vlan_aware else (), faults)


def cluster_vlans(plan: Plan) -> tuple[int, ...]:
    """Return the VLAN that has the most hosts, or several VLANs if there is a tie.

    The result also includes the VLAN that has the most nodes on each link of a cluster with several links.
    A host behind a bridge without VLANs is counted in the VLAN of the bridge's uplink.
    """
    vlans = _vlans_by_switch(plan)
    counts = Counter(vlan for host in plan.hosts if (vlan := vlans[host.switch]) is not None)
    counts = counts or Counter(fault.vlan for fault in plan.disconnections if fault.vlan is not None)
    tallies = [counts]
    for tool in plan.tools:
        if isinstance(tool, PlanCorosync) and len(tool.knet.links) > 1:
            tallies += (
                Counter(vlan for end in tool.endpoints(link) if (vlan := vlans[plan.host(end).switch]))
                for link in tool.knet.links
            )
    most = (vlan for tally in tallies for vlan, count in tally.items() if count == max(tally.values()))
    return tuple(dict.fromkeys(most))


def _vlans_by_switch(plan: Plan) -> dict[str, int | None]:
    vlans = {switch.name: switch.vlan for switch in plan.switches}
    for link in plan.links:
        for (near, _), (far, _) in ((link.a, link.b), (link.b, link.a)):
            vlans[near] = vlans[near] or vlans[far]
    return vlans


def _largest_mtus(plan: Plan, wanted: tuple[int, ...]) -> dict[int, int]:
    """Return the largest MTU of the hosts in each of the given VLANs, or in a network without VLANs."""
    vlans = _vlans_by_switch(plan)
    sizes: dict[int, int] = {}
    for host in plan.hosts:
        vlan = vlans[host.switch] or DEFAULT_VLAN
        if vlan in (wanted or (DEFAULT_VLAN,)):
            sizes[vlan] = max(sizes.get(vlan, 0), host.mtu)
    return sizes


def _carries(port: SwitchPort, vlan: int) -> bool:
    return port.allows(vlan) if port.mode == "trunk" else port.mode == "access" and port.vlan == vlan


def _mtu_changes(
    place: Place, ports: dict[str, SwitchPort], default: int, needed: dict[int, int]
) -> Iterator[CandidateChange]:
    """Propose raising the MTU of the ports that cannot forward the largest packets in a VLAN.

    The new value is the most common sufficient MTU of the VLAN's other ports, or else the MTU of the hosts.
    """
    members = {member for port in ports.values() for member in port.members}
    for vlan, size in needed.items():
        mtus = {label: port.mtu or default for label, port in ports.items() if _carries(port, vlan)}
        small = [label for label, mtu in mtus.items() if mtu < size and label not in members]
        usual = Counter(mtu for mtu in mtus.values() if mtu >= size).most_common(1)
        if small:
            mtu = usual[0][0] if usual else size
            reference = ", as on the other ports in this VLAN" if usual else ""
            yield CandidateChange(
                text=f"set the MTU of {', '.join(small)} on {place[-1]} to {mtu}{reference}",
                risk=Risk.NONE,
                changes=tuple(((*place, "ports", label, "mtu"), str(mtu)) for label in small),
            )


def _storm_control_changes(
    variant: LoadedVariant, place: Place, switch: Switch, vlans: tuple[int, ...]
) -> Iterator[CandidateChange]:
    """Propose removing the multicast storm control limits from the named ports in the given VLANs."""
    limited = []
    for label, port in switch.ports.items():
        if label in (switch.storm_control or {}) and (not vlans or any(_carries(port, v) for v in vlans)):
            limited.append(label)
    if limited:
        written = written_settings(variant, place)["storm_control"]
        others = {label: rate for label, rate in written.items() if label not in limited}
        text = f"remove the multicast storm control limit from {', '.join(limited)} on {place[-1]}"
        about = "these ports then no longer limit a multicast storm; a much higher limit also works"
        yield single_change((*place, "storm_control"), json.dumps(others or None), text, Risk.SOME, about)


def _group_filter_changes(
    place: Place, switch: Switch, ports: dict[str, SwitchPort], vlans: tuple[int, ...]
) -> Iterator[CandidateChange]:
    """Propose removing the IGMP filter from each connected port in some VLANs, and then from all of them."""
    filtered = []
    for label, port in ports.items():
        if switch.groups_refused_on(label) and (not vlans or any(_carries(port, vlan) for vlan in vlans)):
            filtered.append(label)
    choices = [[label] for label in filtered]
    if len(filtered) > 1:
        choices.append(filtered)
    for labels in choices:
        remaining = {}
        for groups, names in (switch.refused_groups or {}).items():
            if others := [name for name in names if name not in labels]:
                remaining[str(groups)] = others
        text = f"remove the IGMP filter from {', '.join(labels)} on {place[-1]}"
        about = "the hosts on these ports can then join every group"
        yield single_change((*place, "refused_groups"), json.dumps(remaining or None), text, Risk.SOME, about)


def _connected_ports(network: Network) -> set[tuple[str, str]]:
    """Return the switch and port names of all link ends."""
    ends = [router.on for router in network.routers.values()]
    for router in network.routers.values():
        ends += (nic.on for nic in (router.nics or {}).values())
    for node in network.nodes.values():
        interfaces: list[Nodes | Nic] = [node, *(node.nics or {}).values()]
        for interface in interfaces:
            ends += interface.on
            ends += interface.bond.on if interface.bond is not None else ()
    for name, bridge in (network.switches | network.bridges).items():
        ends += (*bridge.bond.on, f"{name}:{bridge.bond.port or 'bond0'}") if bridge.bond is not None else ()
    for link in network.links if isinstance(network.links, tuple) else ():
        ends += link.between if isinstance(link, Link) else link
    return {(switch, port) for switch, _, port in (end.partition(":") for end in ends if end)}


def _state_changes(place: Place, switch: Switch, label: str) -> Iterator[CandidateChange]:
    """Propose enabling a port, or a port-channel together with its members."""
    names = (label, *switch.ports[label].members)
    if down := [name for name in names if name in switch.ports and switch.ports[name].state == "down"]:
        changes = tuple(((*place, "ports", name, "state"), "up") for name in down)
        yield CandidateChange(
            text=f"enable {', '.join(down)} on {place[-1]}", risk=Risk.NONE, changes=changes
        )


class _Port:
    """Builds the candidate changes for one connected port."""

    def __init__(self, switch_place: Place, label: str, port: SwitchPort) -> None:
        self._place = (*switch_place, "ports", label)
        self._name = f"{label} on {switch_place[-1]}"
        self._port = port

    def changes(self, vlans: tuple[int, ...], faults: set[DisconnectionKind]) -> Iterator[CandidateChange]:
        """Yield the candidate fixes for one switch port.

        ``faults`` holds the kinds of configuration mismatch that were found on the switch's links.
        """
        port = self._port
        for vlan in vlans:
            yield from self._membership(vlan)
            if faults & _TAG_FAULTS:
                yield from self._tagging(vlan)
        if DisconnectionKind.LAG_MISMATCH in faults and port.members and port.lacp != "active":
            yield self._change(f"set the LACP mode of {self._name} to active", Risk.NONE, lacp="active")
        for key, acl in (("acl_in", port.acl_in), ("acl_out", port.acl_out)):
            if acl is not None:
                text = f"remove the ACL {acl} from {self._name}"
                about = "the port then accepts everything that the ACL blocks"
                yield single_change((*self._place, key), "null", text, Risk.MUCH, about)

    def _membership(self, vlan: int) -> Iterator[CandidateChange]:
        port, name = self._port, self._name
        if port.mode == "access" and port.vlan != vlan:
            yield self._change(f"move {name} to VLAN {vlan}", Risk.NONE, vlan=vlan)
        elif port.mode == "trunk" and not port.allows(vlan):
            ranges = (str(first) if first == last else f"{first}-{last}" for first, last in port.vlans)
            allowed = json.dumps(",".join((*ranges, str(vlan))))
            yield self._change(f"allow VLAN {vlan} on {name}", Risk.NONE, vlans=allowed)
        elif port.mode in {"routed", "monitor"}:
            yield self._change(
                f"make {name} an access port in VLAN {vlan}", Risk.SOME, mode="access", vlan=vlan
            )
            yield self._change(f"make {name} a trunk", Risk.SOME, mode="trunk")

    def _tagging(self, vlan: int) -> Iterator[CandidateChange]:
        port, name = self._port, self._name
        if port.mode == "access":
            yield self._change(f"make {name} a trunk for VLAN {vlan}", Risk.NONE, mode="trunk", vlans=vlan)
        elif port.mode == "trunk":
            native = DEFAULT_VLAN if port.native == vlan else vlan
            risk = Risk.NONE if native == DEFAULT_VLAN else Risk.SOME
            text = f"change the native VLAN of {name} from {port.native} to {native}"
            yield self._change(text, risk, native=native)

    def _change(self, text: str, risk: Risk, **values: object) -> CandidateChange:
        changes = tuple(((*self._place, key), str(value)) for key, value in values.items())
        return CandidateChange(text=text, risk=risk, changes=changes)


def _flag_changes(place: Place, ports: dict[str, SwitchPort]) -> Iterator[CandidateChange]:
    """Propose turning off a setting that blocks traffic, on all connected ports of a switch."""
    for flag in PORT_FLAGS:
        labels = [label for label, port in ports.items() if getattr(port, flag.key)]
        if flag.causes and len(labels) >= flag.min_ports:
            yield CandidateChange(
                text=f"remove the {flag.noun} of {', '.join(labels)} on {place[-1]}",
                risk=Risk.SOME,
                changes=tuple(((*place, "ports", label, flag.key), "null") for label in labels),
                about=flag.side_effect,
            )


def _vlan_changes(
    variant: LoadedVariant, place: Place, switch: Switch, wanted: tuple[int, ...]
) -> Iterator[CandidateChange]:
    """Propose creating or activating a VLAN on a switch, and enabling the VLAN's IP interface (SVI)."""
    vlans, name = switch.vlans or {}, place[-1]
    for number in wanted if switch.ports else ():
        if number not in vlans and number != DEFAULT_VLAN:
            is_mapping = isinstance(written_settings(variant, place).get("vlans"), dict)
            change: Change = (
                ((*place, "vlans", str(number)), "{}")
                if is_mapping
                else ((*place, "vlans"), json.dumps([*vlans, number]))
            )
            yield CandidateChange(text=f"create VLAN {number} on {name}", risk=Risk.NONE, changes=(change,))
    for number, vlan in vlans.items():
        for key, value, is_off, text in (
            ("state", "active", vlan.state == "suspended", f"activate VLAN {number} on {name}"),
            ("svi", "up", vlan.svi == "down", f"enable the interface of VLAN {number} on {name}"),
        ):
            if is_off:
                yield single_change((*place, "vlans", str(number), key), value, text, Risk.NONE)


def _permits(ports: tuple[int, ...]) -> Iterator[tuple[str, Permitted, dict[str, str], Risk]]:
    wanted = _USUAL_PORTS if all(port in _USUAL_PORTS for port in ports) else ports
    span = "-".join(map(str, dict.fromkeys((wanted[0], wanted[-1]))))
    yield "IGMP", Permitted.MEMBERSHIP, {"protocol": "igmp"}, Risk.NONE
    traffic = "corosync's UDP ports" if ports else f"UDP ports {span}"
    yield traffic, Permitted.APPLICATION, {"protocol": "udp", "destination_ports": span}, Risk.NONE
    yield "all multicast", Permitted.MULTICAST, {"destination": "224.0.0.0/4"}, Risk.SOME


def _acl_changes(
    variant: LoadedVariant, place: Place, switch: Switch, ports: tuple[int, ...]
) -> Iterator[CandidateChange]:
    """Propose inserting a permit entry at the top of each ACL of a switch.

    Standard ACLs are skipped, because they can match only source addresses.
    """
    for name, entries in switch.acls.items():
        if all(entry.model_fields_set <= {"action", "source", "line"} for entry in entries):
            continue
        written = written_settings(variant, place)["acls"][name]
        for traffic, permits, match, risk in _permits(ports):
            change = ((*place, "acls", name), json.dumps([{"action": "permit", **match}, *written]))
            text = f"permit {traffic} in the ACL {name} on {place[-1]}"
            yield CandidateChange(text=text, risk=risk, changes=(change,), permits=permits)


def written_settings(variant: LoadedVariant, place: Place) -> dict[str, Any]:
    """Return a mapping in the scenario file, such as the definition of a switch, as plain Python data."""
    node = node_at(variant.tree, *place)
    data = node and to_data(node)
    assert isinstance(data, dict)
    return data
