"""Find the steps after which a spanning tree may converge again and interrupt the cluster.

The model does not elect a root, because the result depends on MAC addresses and on switches that are not in
the input. It tests the worst case instead. A rapid spanning tree that accepts a new root port blocks all
other ports except the edge ports, and a host does not answer the handshake that ends this. Any protocol may
also block a link between switches that has an alternative or a root guard.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import chain

import networkx as nx

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.tree_timers import FORWARD_DELAY_S
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.switching import ActivePort, Outage, PortKey
from _mcast_site.ingest.configs.base.line_scope import ports_of
from _mcast_site.ingest.configs.switches.spanning_tree.election import ElectionSetting, election_settings
from _mcast_site.ingest.draft.port_usage import trunks_to_unknown_devices
from _mcast_site.ingest.site_network.switches import SiteSwitch, index_ports
from _mcast_site.ingest.site_network.wiring import STAND_IN
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import port_tree, switch_protocol
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from _mcast_site.model.tree_settings import TreeProtocol
from .possible_outages import may_lose_quorum
from .steps import StepTransition
from .switch_settings import moving_lines

_BLOCKING_S = 2 * FORWARD_DELAY_S


def reconvergence_assumptions(transition: StepTransition, label: str) -> Iterator[Assumption]:
    """Yield an assumption if the step that ``label`` names can block a port on which the cluster depends."""
    before, after = transition.before, transition.after
    for name in sorted(after.switches.keys() - after.off):
        if name in before.off or name not in before.switches:
            cause = f"{label} may make {name} the root of the spanning tree"
            risk = _return_risk(transition, name)
        else:
            cause = f"{label} may change the root or the root ports of the spanning tree on {name}"
            risk = _election_risk(transition, name) or _new_link_risk(transition, name)
        if risk:
            file = after.switches[name].configuration.coverage.source
            yield AssumptionCode.TREE_RECONVERGENCE.assumption(file=file, reason=f"{cause}; {risk}")
            return


def _return_risk(transition: StepTransition, name: str) -> str:
    """Describe the harm if a new or restarted switch becomes the root, or return an empty string."""
    state = transition.after
    others = _tree_members(_topology(state), state, name) - {name}
    # No step has touched an unknown port, so only the ports that the configurations show count.
    ports = [port for port in _host_ports(state, others) if not port.is_guess and port.members]
    return _host_port_risk(transition, ports, state.setting.vlans)


def _election_risk(transition: StepTransition, name: str) -> str:
    """Describe the harm that new priorities or path costs can cause, or return an empty string."""
    state = transition.after
    vlans = _elected_vlans(transition.before.switches[name], state.switches[name], state)
    if not vlans:
        return ""
    members = _tree_members(_topology(state), state, name)
    risk = _host_port_risk(transition, list(_host_ports(state, members)), vlans)
    return risk or _guard_risk(state, members, vlans) or _link_risk(state, members, vlans)


def _new_link_risk(transition: StepTransition, name: str) -> str:
    """Describe the harm if a new link of a switch closes a loop and wins, or return an empty string."""
    state = transition.after
    if transition.before.switches[name] is state.switches[name]:
        return ""
    ends = [port for port in chain.from_iterable(state.switching.trunks) if port.switch == name]
    if all(port.key in transition.before.switching.ports for port in ends):
        return ""
    topology = _topology(state)
    members = _tree_members(topology, state, name)
    known_switches = topology.subgraph({_vertex(state, member) for member in members} - {STAND_IN})
    if nx.is_forest(known_switches):
        return ""
    vlans = frozenset(vlan for vlan in state.setting.vlans if not _is_static_tree(state, members, vlan))
    return _link_risk(state, members, vlans) if vlans else ""


def _is_static_tree(state: SiteState, members: Collection[str], vlan: int) -> bool:
    """Return whether some switches run no spanning tree in a VLAN, and their links form no loop in it."""
    if any(name not in state.switches or _runs_tree(state.switches[name], vlan) for name in members):
        return False
    graph: nx.MultiGraph[str] = nx.MultiGraph()
    graph.add_nodes_from(members)
    for near, far in state.switching.trunks:
        if vlan in near.vlans | far.vlans:
            graph.add_edge(near.switch, far.switch)
    return bool(nx.is_forest(graph))


def _elected_vlans(old: SiteSwitch, new: SiteSwitch, state: SiteState) -> frozenset[int]:
    """Return the VLANs in use whose priorities or path costs differ between two states of a switch."""
    if old is new:
        return frozenset()
    # A longer VLAN list removes and adds the settings of the VLANs that it keeps.
    changed: set[tuple[tuple[str, ...], ElectionSetting]] = set()
    for line, subjects in moving_lines(old, new):
        clause = line.change.setting.clause
        ports = ports_of(new.device, clause, subjects)
        if not ports or any(_may_be_root_port(state, new, port) for port in ports):
            changed ^= {(clause.context, setting) for setting in election_settings(clause)}
    named = {setting.vlan for _, setting in changed}
    vlans = state.setting.vlans if None in named else state.setting.vlans & named
    return frozenset(vlan for vlan in vlans if _runs_tree(new, vlan))


def _runs_tree(switch: SiteSwitch, vlan: int) -> bool:
    trees = (port_tree(switch.device, port, (vlan,)) for port in switch.ports.values())
    return any(tree.runs or tree.assumed for tree in trees)


def _may_be_root_port(state: SiteState, switch: SiteSwitch, name: str) -> bool:
    """Return whether a port may lead to another switch."""
    if not switch.is_enabled(name) or port_tree(switch.device, switch.group(name), ()).is_edge:
        return False
    port = state.switching.ports.get(state.switching.key_of(switch.name, name))
    return port is None or not port.cards or port.is_guess


def _vertex(state: SiteState, name: str) -> str:
    """Return the name of a switch in the topology, in which an MLAG pair is one bridge."""
    peer = state.setting.mlag_peers.get(name, "")
    return min(name, peer) if peer in state.switches else name


def _is_peer_link(state: SiteState, port: ActivePort) -> bool:
    return any(state.switches[owner].group(name).is_peer_link for owner, name in port.members)


def _topology(state: SiteState) -> nx.MultiGraph[str]:
    """Return the links between the switches. All unknown switches are one vertex, ``STAND_IN``."""
    graph: nx.MultiGraph[str] = nx.MultiGraph()
    powered = {name: switch for name, switch in state.switches.items() if name not in state.off}
    graph.add_nodes_from(_vertex(state, name) for name in powered)
    for near, far in state.switching.trunks:
        if not _is_peer_link(state, near):
            graph.add_edge(_vertex(state, near.switch), _vertex(state, far.switch))
    uplinks: dict[PortKey, str] = {}
    for name, port in trunks_to_unknown_devices(index_ports(powered), state.cabled_ports):
        if _may_be_root_port(state, powered[name], port):
            uplinks[state.switching.key_of(name, port)] = _vertex(state, name)
    graph.add_edges_from((vertex, STAND_IN) for vertex in uplinks.values())
    return graph


def _tree_members(topology: nx.MultiGraph[str], state: SiteState, name: str) -> set[str]:
    """Return the switches that may share a spanning tree with a switch."""
    vertices = nx.node_connected_component(topology, _vertex(state, name))
    return {member for member in (*state.switches, STAND_IN) if _vertex(state, member) in vertices}


def _host_ports(state: SiteState, switches: Collection[str]) -> Iterator[ActivePort]:
    for port in state.switching.ports.values():
        owners = {port.switch, *(owner for owner, _ in port.members)}
        if port.cards and owners.issubset(switches):
            yield port


def _host_port_risk(transition: StepTransition, ports: Collection[ActivePort], vlans: frozenset[int]) -> str:
    """Describe the harm if the handshake blocks those of some ports that are not edge ports."""
    state = transition.after
    blocked = []
    for port in ports:
        blocked += [(port, vlan) for vlan in sorted(port.vlans & vlans) if _may_block(state, port, vlan)]
    outage = Outage(blocked=frozenset((port.key, vlan) for port, vlan in blocked))
    if not may_lose_quorum(transition, outage, _BLOCKING_S):
        return ""
    example, _ = blocked[0]
    return f"quorum is lost if ports that are not edge ports, such as {example.title}, block for a while"


def _may_block(state: SiteState, port: ActivePort, vlan: int) -> bool:
    """Return whether a host's port may be a port of a rapid spanning tree that is not an edge port."""
    switch = state.switches.get(port.switch)
    if switch is None:
        return True
    if port.members and not port.is_guess:
        candidates = [state.switches[owner].group(name) for owner, name in port.members]
    else:
        links = {end for link in state.setting.links for end in link.ends}
        names = [
            name for name in switch.ports if (switch.name, name) not in links and switch.is_enabled(name)
        ]
        candidates = [group for group in map(switch.group, names) if vlan in member_vlans(group)]
    for candidate in candidates:
        tree = port_tree(switch.device, candidate, (vlan,))
        if tree.blocks and tree.protocol.is_rapid and not tree.auto_edge:
            return True
    return False


def _guard_risk(state: SiteState, switches: Collection[str], vlans: frozenset[int]) -> str:
    """Describe the harm if a root guard blocks a link between some switches, or return an empty string."""
    for link in chain.from_iterable(state.switching.trunks):
        if link.switch not in switches or not _may_have_root_guard(state, link):
            continue
        if need := _impaired_need(state, _with_blocked_vlans(state, link, vlans)):
            return f"a root guard may then block {link.title}, which carries {need}"
    return ""


def _may_have_root_guard(state: SiteState, link: ActivePort) -> bool:
    """Return whether one end of a link has a root guard. An unknown end may be any port to a switch."""
    for owner, name in link.members:
        switch = state.switches[owner]
        if not switch.source(name).device.scopes.root_guards.isdisjoint((name, switch.group(name).name)):
            return True
    if link.members or link.switch not in state.switches:
        return False
    switch = state.switches[link.switch]
    guarded = switch.device.scopes.root_guards - {WHOLE_SWITCH}
    return any(_may_be_root_port(state, switch, name) for name in guarded)


def _link_risk(state: SiteState, switches: Collection[str], vlans: frozenset[int]) -> str:
    """Describe the harm if a link between some switches blocks in favour of another path."""
    for link, blocked in _states_with_blocked_link(state, switches, vlans):
        if need := _impaired_need(state, blocked):
            return f"{link.title} may block in favour of a path that may not carry {need}"
    return ""


def _impaired_need(usual: SiteState, blocked: SiteState) -> str:
    """Return the title of a need whose paths are worse in the second state, or an empty string."""
    before = Assessment(usual.without_snooping()).needs
    after = Assessment(blocked.without_snooping()).needs
    return next((need.title for name, need in after.items() if need.is_worse_than(before.get(name))), "")


def _with_blocked_vlans(state: SiteState, link: ActivePort, vlans: frozenset[int]) -> SiteState:
    return replace(state, outage=Outage(blocked=frozenset((link.key, vlan) for vlan in link.vlans & vlans)))


def _states_with_blocked_link(
    state: SiteState, switches: Collection[str], vlans: frozenset[int]
) -> Iterator[tuple[ActivePort, SiteState]]:
    """Yield each link that may be a part of a loop, with the worst state in which that link blocks."""
    topology = _topology(state)
    only_paths = {frozenset(edge) for edge in nx.bridges(topology)}
    loops = []
    for near, far in state.switching.trunks:
        vertices = frozenset((_vertex(state, near.switch), _vertex(state, far.switch)))
        if near.switch in switches and vertices not in only_paths and not _is_peer_link(state, near):
            loops.append(near)
    is_predictable = bool(loops) and _has_one_rapid_loop(topology, state, switches)
    for link in loops:
        if is_predictable and link.members:
            yield link, _with_alternative(state, link)
        else:  # The alternative is unknown, or takes over only after the forward delays.
            yield link, _with_blocked_vlans(state, link, vlans)


def _has_one_rapid_loop(topology: nx.MultiGraph[str], state: SiteState, switches: Collection[str]) -> bool:
    """Return whether some switches form exactly one loop, whose members are known and converge rapidly."""
    graph = topology.subgraph({_vertex(state, name) for name in switches})
    if graph.number_of_edges() != graph.number_of_nodes():
        return False
    members = {vertex for vertex, *_ in nx.find_cycle(graph)}
    if STAND_IN in members:
        return False
    return all(switch_protocol(state.switches[name].device).is_rapid for name in members)


def _with_alternative(state: SiteState, port: ActivePort) -> SiteState:
    """Return a state in which the other links of a loop replace the links of a port."""
    own = [link for link in state.setting.links if not set(link.ends).isdisjoint(port.members)]
    others = [link for link in state.setting.links if link not in own]
    # The model prefers the earlier links. With a tree for each VLAN, the port keeps the VLANs that they lack.
    protocols = {switch_protocol(switch.device) for switch in state.switches.values()}
    links = [*others, *own] if protocols == {TreeProtocol.RAPID_PVST} else others
    return replace(state, setting=replace(state.setting, links=links))
