"""Map the changes that ``mcast fix`` proposes to the causes that they remove."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from _mcast.analysis.explanation.model import Explanation, HopKind
from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.explanation.port_faults import access_port
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.phrases import listed
from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind
from _mcast.plan.topology.separation import find_separating_faults
from _mcast.plan.types.disconnections import DisconnectionKind
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import DataPlane
from ..diagnosis.cause_types import FaultSite
from ..diagnosis.topics.simulation import QUERIER_CAUSES, UNCLASSIFIED
from ..model.port_flags import PORT_FLAGS
from ..search.fix.model import CandidateChange, Permitted, Place, Risk
from .forecast import cluster_of

Keys = tuple[str, ...]
"""The keys of the causes that one change can fix.

The first key is the default if no rule suggests another.
"""

VLAN_CAUSES = ("vlan-mismatch", "trunk-lacks-vlan", "native-vlan-mismatch", "port-disabled")
SIZE_CAUSES = ("mtu-mismatch", "size-limit")
_PORT_SETTINGS: dict[str, Keys] = {
    "state": ("port-disabled",),
    "vlan": VLAN_CAUSES,
    "mode": VLAN_CAUSES,
    "vlans": ("trunk-lacks-vlan", "vlan-mismatch"),
    "native": ("native-vlan-mismatch", "vlan-mismatch"),
    "lacp": ("lag-mode-mismatch",),
    "mtu": SIZE_CAUSES,
    **{flag.key: flag.causes for flag in PORT_FLAGS},
}
_SETTINGS: dict[str, Keys] = {
    "mtu": SIZE_CAUSES,
    "port_mtu": SIZE_CAUSES,
    "netmtu": SIZE_CAUSES,
    "vlan": VLAN_CAUSES,
    "forward_firewall": ("bridged-forward-drop",),
    "storm_control": ("rate-limit", "port-filters-multicast"),
    "refused_groups": ("port-filters-igmp",),
    "state": ("vlan-inactive",),
    "svi": QUERIER_CAUSES,
    "query_interval": ("querier-too-slow",),
    "membership_interval": ("querier-too-slow",),
    "address": ("querier-zero-source", *QUERIER_CAUSES),
    "igmp_version": ("reports-not-understood",),
    "vlan_snooping": ("bridge-shares-querier", "bridge-querier-untagged"),
    "querier": QUERIER_CAUSES,
    "snooping": QUERIER_CAUSES,
    "router_ports": QUERIER_CAUSES,
}
_DISCONNECTIONS: dict[DisconnectionKind, Keys] = {
    DisconnectionKind.PORT_SHUT: ("port-disabled",),
    DisconnectionKind.PORT_ROUTED: ("port-disabled",),
    DisconnectionKind.PORT_MONITOR: ("port-disabled",),
    DisconnectionKind.VLAN_MISSING: ("vlan-inactive",),
    DisconnectionKind.VLAN_SUSPENDED: ("vlan-inactive",),
    DisconnectionKind.VLAN_NOT_ALLOWED: _PORT_SETTINGS["vlans"],
    DisconnectionKind.TAG_MISMATCH: VLAN_CAUSES,
    DisconnectionKind.NATIVE_MISMATCH: _PORT_SETTINGS["native"],
    DisconnectionKind.LAG_MISMATCH: _PORT_SETTINGS["lacp"],
}


def removed_causes(change: CandidateChange, plan: Plan) -> Keys:
    """Return the causes that a change fixes. Workarounds, such as switching the transport, fix no cause."""
    place, value = change.changes[-1 if change.changes[0][0][-1] == "snooping" else 0]
    if change.risk is Risk.MUCH or change.tunes_cluster:
        return ()
    if "acls" in place:
        return _filters(change, "port-filters-igmp", "port-filters-multicast", "port-filters-cluster")
    if "firewall" in place:
        return _filters(change, "host-firewall-igmp", "host-firewall-multicast", "host-firewall-cluster-port")
    if "ports" in place:
        keys = _PORT_SETTINGS.get(str(place[-1]), ())
        return ("bridge-port-blocked", *keys) if keys and _is_bridge(place, plan) else keys
    return _setting_causes(place, value)


def attributed_cause(keys: Keys, known: Sequence[str], trace: Explanation | None) -> str:
    """Return the cause to which a change is attributed. ``known`` lists the causes that the rules rank."""
    stop = None if trace is None else trace.stopped_at
    if stop is not None and stop.kind is HopKind.RECEIVER:
        # Dropped IGMP stops a datagram at a switch, so it cannot explain one that has reached its receiver.
        keys = tuple(key for key in keys if key != "host-firewall-igmp") or keys
    return next((key for key in known if key in keys), keys[0])


def is_on_other_switch(faulty: Sequence[FaultSite], changed: Sequence[FaultSite]) -> bool:
    """Return whether a fault and a change both concern only ports, and have no switch in common."""
    if not faulty or not changed or not all(site.port for site in (*faulty, *changed)):
        return False
    return {site.switch for site in faulty}.isdisjoint(site.switch for site in changed)


def _setting_causes(place: Place, value: str) -> Keys:
    if place[1] == "links":
        return _PORT_SETTINGS["vlans"]
    if "vlans" in place[-2:]:
        return ("vlan-inactive",)
    if "query_interval" in value:
        return _SETTINGS["query_interval"]
    if place[1] == "nodes" and place[-1] == "address":
        return ()
    return next((_SETTINGS[key] for key in map(str, reversed(place[3:] or place)) if key in _SETTINGS), ())


def _filters(change: CandidateChange, igmp: str, multicast: str, port: str) -> Keys:
    if change.permits is Permitted.MEMBERSHIP:
        return (igmp,)
    return (multicast, igmp, port) if change.permits is Permitted.MULTICAST else (port, multicast)


def _is_bridge(place: Place, plan: Plan) -> bool:
    """Return whether a setting belongs to the Linux bridge of a host."""
    switches = (switch for switch in plan.switches if switch.chassis == place[2])
    return any(switch.platform is DataPlane.LINUX_BRIDGE for switch in switches)


def is_host_bridge(chassis: str, plan: Plan) -> bool:
    """Return whether a device is the bridge of a node, which the importer names ``HOST-BRIDGE``."""
    is_named = any(chassis.startswith(f"{host.owner}-") for host in plan.hosts)
    return is_named and _is_bridge(("network", "bridges", chassis), plan)


def changed_sites(change: CandidateChange) -> Iterator[FaultSite]:
    """Yield the hosts, switches and ports that a change affects."""
    for place, value in change.changes:
        if place[:2] == ("network", "nodes") and value != "null":
            yield FaultSite(host=str(place[2]))
        elif place[1] in {"switches", "bridges"} and (place[-1] != "mtu" or value != "null"):
            settings = dict(zip(place[3::2], map(str, place[4::2]), strict=False))
            yield FaultSite(
                switch=str(place[2]), port=settings.get("ports", ""), vlan=settings.get("vlans", "")
            )


def explained_causes(trace: Explanation | None, plan: Plan) -> list[tuple[Keys, tuple[FaultSite, ...]]]:
    """Return the cause keys and sites for the fault that stopped a traced packet.

    The result is used when no fix was found. The trace covers only the first lost packet, so if the
    nodes are in different VLANs, the result also includes the ports that do not carry the VLAN of their node.
    """
    for fault in find_separating_faults(plan, trace.sender, trace.receiver) if trace else ():
        if fault.kind in _DISCONNECTIONS:
            return [(_DISCONNECTIONS[fault.kind], (FaultSite(switch=fault.chassis, port=fault.port),))]
    hosts = _separated_hosts(plan)
    if not hosts:
        return [((UNCLASSIFIED,), ())]
    # The VLAN with the fewest hosts is taken to be the wrong one.
    counts = Counter(host.vlan for host in hosts)
    odd = tuple(host for host in hosts if counts[host.vlan] == min(counts.values()))
    causes: list[tuple[Keys, tuple[FaultSite, ...]]] = [(("vlan-mismatch",), odd)]
    ports = (FaultSite(switch=fault.chassis, port=fault.port) for fault in plan.disconnections)
    if blocked := tuple(site for site in dict.fromkeys(ports) if blocked_node(site, plan)):
        causes.append((_PORT_SETTINGS["vlans"], blocked))
    return causes


def _separated_hosts(plan: Plan) -> list[FaultSite]:
    """Return the hosts, with their VLANs, of the first corosync link that a VLAN mismatch divides."""
    network, cluster = NetworkState(History((), plan)), cluster_of(plan)
    for names in map(cluster.endpoints, cluster.knet.links) if cluster else (network.hosts,):
        hosts = [network.hosts[name] for name in names]
        vlans = {host.owner: plan.switch(access_port(network, host.name).device).vlan for host in hosts}
        is_divided = not network.domain(hosts[0].switch).issuperset(host.switch for host in hosts)
        if is_divided and len(set(vlans.values()) - {None}) > 1:
            return [FaultSite(host=node, vlan=str(vlan)) for node, vlan in vlans.items() if vlan]
    return []


def describe_uncited(sites: Sequence[FaultSite], plan: Plan, explanation: str) -> str:
    """Return a sentence for each fault at the given ports that the model's explanation does not cite."""
    ports = {(site.switch, site.port) for site in sites}
    faults = (fault for fault in plan.disconnections if (fault.chassis, fault.port) in ports)
    texts = (fault.text for fault in faults if fault.line not in explanation)
    return "".join(f". In addition, {text}" for text in dict.fromkeys(texts))


def decisive_guesses(key: str, sites: Sequence[FaultSite], plan: Plan) -> list[Assumption]:
    """Return the guesses from which a predicted fault at the given sites could result.

    A VLAN fault stops every transport, and a node's own bridge drops the frames before any switch does. Nodes
    in different VLANs are separated whichever of these VLANs is the right one.
    """
    harmless = [AssumptionCode.CLUSTER_VLAN] if key == "vlan-mismatch" else []
    is_at_node = bool(sites) and all(blocked_node(site, plan) for site in sites)
    if is_at_node or key == "vlan-mismatch":
        harmless += (AssumptionCode.TRANSPORT, AssumptionCode.SNOOPING_STATE, AssumptionCode.QUERIER)
        if all(not site.switch or is_host_bridge(site.switch, plan) for site in sites):
            harmless.append(AssumptionCode.GENERIC_SWITCH)
    return [guess for guess in filter(_is_path_guess, plan.assumptions) if guess.code not in harmless]


def _is_path_guess(entry: Assumption) -> bool:
    """Return whether an assumption is a guess about the network between the cluster's nodes."""
    return entry.kind is AssumptionKind.GUESS and entry.code is not AssumptionCode.QUORUM_DEVICE_PLACEMENT


def node_port_title(key: str, sites: Sequence[FaultSite], plan: Plan) -> str:
    """Return the title for trunks that lead to nodes and lack their VLAN, or an empty string."""
    nodes = list(dict.fromkeys(blocked_node(site, plan) for site in sites))
    if key != "trunk-lacks-vlan" or not nodes or not all(nodes):
        return ""
    return f"the switch port of {listed(nodes)} does not carry the cluster's VLAN"


def blocked_node(site: FaultSite, plan: Plan) -> str:
    """Return the node whose VLAN is missing from a port between it and its switch, or an empty string."""
    for fault in plan.disconnections:
        is_here = (fault.chassis, fault.port) == (site.switch, site.port)
        for host in plan.hosts if is_here and fault.kind is DisconnectionKind.VLAN_NOT_ALLOWED else ():
            is_behind = host.switch == fault.domain and is_host_bridge(plan.switch(host.switch).chassis, plan)
            if host.name == fault.peer or is_behind:
                return host.owner
    return ""


def restore_interface_names(text: str, renamed: Mapping[str, Mapping[str, str]]) -> str:
    """Replace the model's interface names in an explanation with the names on each host."""
    sentences = []
    for sentence in text.split(". "):
        # A sentence that quotes a rule names the rule's host before any other host.
        parts = re.split(r'([\s"(),{}]+)', sentence)
        names = next((renamed[part] for part in parts if part in renamed), {})
        sentences.append("".join(names.get(part, part) for part in parts))
    return ". ".join(sentences)
