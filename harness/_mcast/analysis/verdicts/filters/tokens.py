"""Evaluates the nodes' firewalls for the token of a cluster with the transport udp or udpu.

A node whose firewall drops the token that it sends to itself cannot form a ring of one. Such a node keeps
reporting its last membership and quorum.
"""

from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.config.cluster import Transport
from _mcast.net.protocols.firewall.frames import udp_packet
from _mcast.net.protocols.firewall.packet import LOOPBACK, ConntrackState, Direction, Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.plan.router_rules import RouterFirewall, firewall_at
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.corosync import TOKEN_BYTES, PlanCorosync

_HOPS = 64


def explain_own_token(history: History, cluster: PlanCorosync, at_s: float) -> str:
    """Name the rule that keeps a node from forming a ring of one. Return "" if there is no such node."""
    log = history.clusters
    running = log.running(cluster.hosts, at_s)
    rings = {node: log.members(cluster.number, node, at_s) for node in running}
    for node, members in rings.items():
        has_partner = any(rings.get(member) == members for member in members if member != node)
        if has_partner or not cluster.on(node).transmits_own_token:
            continue
        if rule := _dropping_rule(history.plan, cluster, node, at_s):
            effect = "keeps its last membership and quorum" if members else "cannot form a ring of one"
            return (
                f"The firewall on {node} drops packets that corosync must send to its own address when it is "
                f"alone (rule: {rule}), so {node} {effect}."
            )
    return ""


def has_stateful_token_filter(plan: Plan, cluster: PlanCorosync) -> bool:
    """Return whether the conntrack state of a token between two nodes decides if a firewall accepts it.

    With udpu, a token counts as a reply once another token has travelled in the opposite direction. Among
    three or more nodes, that happens only if they pass through a ring of two.
    """
    if len(cluster.hosts) < 3 or cluster.transport is not Transport.UDPU:
        return False
    for node in cluster.hosts:
        interface = _interface(plan, cluster, node)
        if not plan.host(interface.owner).firewall:
            continue
        firewall = firewall_at(plan, interface.owner, plan.duration_s)
        for peer in cluster.hosts:
            if peer == node:
                continue
            for direction, ends in ((Direction.IN, (peer, node)), (Direction.OUT, (node, peer))):
                token = replace(_token(plan, cluster, *ends), interface=interface.interface)
                if _depends_on_state(firewall, token, direction):
                    return True
    return False


def _depends_on_state(firewall: RouterFirewall, packet: Packet, direction: Direction) -> bool:
    try:
        new = firewall.evaluate(packet, direction=direction)
        established = firewall.evaluate(
            replace(packet, state=ConntrackState.ESTABLISHED), direction=direction
        )
    except UnsupportedRuleError:
        return firewall.tracks_connections
    return new.passes != established.passes


def _interface(plan: Plan, cluster: PlanCorosync, node: str) -> PlanHost:
    return plan.host(cluster.endpoints(cluster.knet.links[0])[cluster.hosts.index(node)])


def _token(plan: Plan, cluster: PlanCorosync, sender: str, receiver: str) -> Packet:
    settings = cluster.on(sender)
    interface = _interface(plan, cluster, sender)
    source = interface.unicast_for(cluster.group)
    return udp_packet(
        source,
        _interface(plan, cluster, receiver).unicast_for(cluster.group),
        settings.port,
        _HOPS,
        packet_sizes(TOKEN_BYTES, interface.mtu, source.version),
        source_port=settings.token_source_port,
    )


def _dropping_rule(plan: Plan, cluster: PlanCorosync, node: str, at_s: float) -> str:
    settings = cluster.on(node)
    firewall = firewall_at(plan, _interface(plan, cluster, node).owner, at_s)
    token = _token(plan, cluster, node, node)
    # With equal ports, conntrack takes every token after the first for a reply.
    later = ConntrackState.ESTABLISHED if token.source_port == token.destination_port else ConntrackState.NEW
    checks = [(Direction.OUT, token), *((direction, replace(token, state=later)) for direction in Direction)]
    if settings.destination is None:  # With udpu, the node's own join message takes the same path.
        checks += ((direction, replace(token, source_port=settings.source_port)) for direction in Direction)
    for direction, packet in checks:
        try:
            verdict = firewall.evaluate(replace(packet, interface=LOOPBACK), direction=direction)
        except UnsupportedRuleError:
            return ""
        if not verdict.passes:
            return verdict.by
    return ""
