"""Lists the candidate changes for the network of a scenario.

Changes that are already in place or that cannot have any effect are omitted.
"""

import json
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain

from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.network import Link, Network
from .cluster_candidates import setting_changes
from .failover_candidates import failover_changes
from .firewall_candidates import firewall_changes
from .model import CandidateChange, Change, Place, Risk, single_change
from .port_candidates import port_changes
from .switch_candidates import switch_changes
from .traffic_candidates import cluster_changes, group_changes, packet_size_changes, ttl_changes

_ACCEPT_BRIDGED = "-I FORWARD -m physdev --physdev-is-bridged -j ACCEPT"
_MANY_MEMBERSHIPS = 1000


def candidate_changes(variant: LoadedVariant, plan: Plan) -> tuple[CandidateChange, ...]:
    """Return all candidate changes for a network, lowest risk first."""
    network = variant.scenario.network
    found = chain(
        switch_changes(network, plan),
        port_changes(variant, plan),
        _bridge_changes(network),
        host_changes(network, plan),
        failover_changes(network, plan),
        vlan_changes(network),
        ttl_changes(variant, plan),
        cluster_changes(variant, plan),
        setting_changes(plan),
        packet_size_changes(variant),
        group_changes(variant, plan),
    )
    return tuple(sorted(found, key=lambda move: move.risk))


# Candidate fixes for the hosts' Linux bridges.
#
# The changes address a querier state that is shared between VLANs, and the firewall's FORWARD chain. All
# nodes of a cluster are normally configured alike, so each candidate changes all affected bridges.


def _bridge_changes(network: Network) -> Iterator[CandidateChange]:
    """Yield the candidate changes for the hosts' bridges."""
    yield from _snooping_changes(network)
    yield from _forward_changes(network)


def _forward_changes(network: Network) -> Iterator[CandidateChange]:
    """Propose a firewall rule that accepts bridged packets in the FORWARD chain.

    The rule is needed on hosts where br_netfilter passes bridged packets through that chain.
    """
    changes = tuple(
        (("network", section, name, "forward_firewall", "iptables"), json.dumps([*rules, _ACCEPT_BRIDGED]))
        for section, name, bridge in network.switch_entries()
        if bridge.forward_firewall is not None and (rules := bridge.forward_firewall.iptables)
    )
    if changes:
        text = (
            "accept bridged packets in the FORWARD chain for "
            f"{', '.join(str(place[2]) for place, _ in changes)}"
        )
        yield CandidateChange(text=text, risk=Risk.NONE, changes=changes)


def _snooping_changes(network: Network) -> Iterator[CandidateChange]:
    """Propose per-VLAN snooping, disabling the bridges' queriers, and disabling snooping."""
    shared = {
        ("network", section, name): bridge
        for section, name, bridge in network.switch_entries()
        if bridge.lacks_vlan_snooping and bridge.snooping is not False
    }
    if not shared:
        return
    names = ", ".join(place[-1] for place in shared)
    queriers = [place for place, bridge in shared.items() if bridge.querier]
    no_queriers: tuple[Change, ...] = tuple(((*place, "querier"), "off") for place in queriers)
    if queriers:
        text = f"disable the querier on {', '.join(place[-1] for place in queriers)}"
        yield CandidateChange(text=text, risk=Risk.NONE, changes=no_queriers)
    if all(bridge.vlan_aware for bridge in shared.values()):
        # The kernel stops the bridge-wide querier when per-VLAN snooping is enabled.
        changes = (*(((*place, "vlan_snooping"), "on") for place in shared), *no_queriers)
        yield CandidateChange(text=f"enable per-VLAN snooping on {names}", risk=Risk.NONE, changes=changes)
    yield CandidateChange(
        text=f"disable snooping on {names}",
        risk=Risk.SOME,
        changes=tuple(((*place, "snooping"), "off") for place in shared),
        about="every guest then receives all multicast that reaches its host in its VLAN",
    )


# Candidate changes on nodes: kernel settings, interfaces and firewalls.


def host_changes(network: Network, plan: Plan | None = None) -> Iterator[CandidateChange]:
    """Yield the candidate changes for the nodes. ``plan`` provides the clusters' port numbers."""
    for name, nodes in network.nodes.items():
        loc = ("network", "nodes", name)
        if nodes.rp_filter == 1:
            text = f"use loose reverse path filtering on {name}"
            yield single_change((*loc, "rp_filter"), "2", text, Risk.NONE)
        if not nodes.has_default_route:
            yield single_change((*loc, "default_route"), "null", f"add a default route on {name}", Risk.SOME)
        for nic in nodes.nics or ():
            if nic != nodes.default_nic:
                text = f"move the default route of {name} to {nic}"
                yield single_change((*loc, "default_route"), nic, text, Risk.SOME)
        if nodes.querier is not None and nodes.count is None:
            highest = network.subnet[-2]
            text = (
                f"change the address of {name} to {highest}, if unused, so that the routers win the election"
            )
            yield single_change((*loc, "address"), str(highest), text, Risk.SOME)
        if nodes.igmp_version is not None:
            text = f"stop forcing the IGMP version on {name}"
            yield single_change((*loc, "igmp_version"), "null", text, Risk.NONE)
        if nodes.igmp_max_memberships is not None:
            text = f"allow {_MANY_MEMBERSHIPS} group memberships per socket on {name}"
            yield single_change((*loc, "igmp_max_memberships"), str(_MANY_MEMBERSHIPS), text, Risk.NONE)
    yield from firewall_changes(network.nodes, plan)


# Candidate changes that move node ports to another VLAN.
#
# A node that is not in the same VLAN as most other nodes cannot reach those nodes.


@dataclass(frozen=True, slots=True, kw_only=True)
class _Port:
    """The VLAN assignment of the switch ports that connect a bridge or a set of ``count`` identical nodes.

    ``place`` is the location of the VLAN setting in the scenario file, and ``words`` holds the templates for
    the setting's new value.
    """

    name: str
    vlan: int
    place: Place
    words: tuple[str, ...] = ("{vlan}",)
    count: int = 1


def vlan_changes(network: Network) -> Iterator[CandidateChange]:
    """Yield a change for each node or host bridge that is not in the most common VLAN."""
    ports = [*_nodes(network), *_bridges(network)]
    counted: Counter[int] = Counter()
    for port in ports:
        counted[port.vlan] += port.count
    if len(counted) < 2:
        return
    (most, count), (_, next_count) = counted.most_common(2)
    for port in ports if count > next_count else ():
        if port.vlan != most:
            written = [word.format(vlan=most) for word in port.words]
            value = json.dumps(written) if len(written) > 1 else written[0]
            yield single_change(port.place, value, f"move {port.name} to VLAN {most}", Risk.NONE)


def _nodes(network: Network) -> Iterator[_Port]:
    for name, node in network.nodes.items():
        if node.vlan is not None and not node.tagged:
            place = ("network", "nodes", name, "vlan")
            yield _Port(name=name, vlan=node.vlan, place=place, count=node.count or 1)


def _bridges(network: Network) -> Iterator[_Port]:
    for index, link in enumerate(network.links if isinstance(network.links, tuple) else ()):
        if isinstance(link, Link) and link.vlan is not None:
            bridge = next((end for end in link.between if _has_no_vlans(network, end)), link.between[1])
            yield _Port(name=bridge, vlan=link.vlan, place=("network", "links", index, "vlan"))
    for section, name, switch in network.switch_entries():
        ends = [end.rpartition(".") for end in switch.bond.on] if switch.bond is not None else []
        vlans = {vlan for _, _, vlan in ends if vlan.isdecimal()}
        if len(vlans) == 1:
            words = tuple(f"{on}.{{vlan}}" for on, _, _ in ends)
            place = ("network", section, name, "bond", "on")
            yield _Port(name=name, vlan=int(vlans.pop()), place=place, words=words)


def _has_no_vlans(network: Network, name: str) -> bool:
    found = network.switches.get(name) or network.bridges.get(name)
    return found is not None and not found.vlans
