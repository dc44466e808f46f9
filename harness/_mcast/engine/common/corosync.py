"""Support for corosync as a tool in scenarios.

This module creates the built-in Totem node for each host, and converts the node's events to records.
"""

import random
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from _mcast.analysis.observations.model import ClusterFormed, ClusterLost, ClusterQuorum
from _mcast.config.cluster import Times
from _mcast.net.protocols.quorum.service import QuorumChanged
from _mcast.net.protocols.totem.config import TotemConfig
from _mcast.net.protocols.totem.program import (
    MAX_LATENESS_S,
    REAL_HOP_S,
    ClusterNodeConfig,
    ClusterProgram,
    RingFormed,
    RingLost,
)
from _mcast.plan.neighbours import may_change_addresses
from _mcast.plan.types.model import Plan, PlanHost
from _mcast.plan.workloads.cluster_pace import needs_every_rotation, totem_mtu
from _mcast.plan.workloads.corosync import PlanCorosync
from .builtin_quorum import create_quorum, qnetd_servers
from .cluster_transport import TRANSPORT_RECORDS, create_transport
from .event_records import COMMON, EventContext, with_same_fields
from .host_programs import ToolKind, address_of
from .installed_corosync import INSTALLED_COROSYNC, LOGGED_RECORDS


def _program(plan: Plan, tool: PlanCorosync, host: PlanHost, chance: random.Random) -> ClusterProgram:
    cluster, tool = tool, tool.on(host.name)
    ring = _ring(tool.times, len(tool.hosts))
    ring = replace(ring, lateness_s=partial(chance.uniform, 0.0, MAX_LATENESS_S))
    if _may_lose_own_token(plan, cluster, host):
        ring = replace(ring, transmits_own_token=True, transmits_own_joins=tool.destination is None)
    return ClusterProgram(
        ClusterNodeConfig(
            own=address_of(host, tool),
            nodes=tuple(address_of(plan.host(name), tool) for name in tool.hosts),
            group=tool.group if tool.transport.needs_multicast else None,
            port=tool.port,
            hops=tool.hops,
            net_mtu=totem_mtu(tool),
            period_s=tool.message_s,
            size=tool.size,
            hop_s=REAL_HOP_S,
            start_s=cluster.start_of(host.name),
            stop_s=cluster.stop_s,
            ring=replace(ring, node_ids=cluster.node_ids, every_rotation=needs_every_rotation(plan)),
        ),
        create_transport(plan, cluster, host.name, ring.token_s, chance),
        create_quorum(plan, cluster, host.name),
    )


def _may_lose_own_token(plan: Plan, tool: PlanCorosync, host: PlanHost) -> bool:
    """Return whether a host can drop the token that a ring of one sends to its own address.

    On any other host, the built-in node saves time by handling that token internally.
    """
    if not tool.on(host.name).transmits_own_token:
        return False
    has_wrong_name = host.name in tool.wrong_names(host.name, tool.knet.links[0])
    return has_wrong_name or bool(host.firewall) or may_change_addresses(plan, host)


def _ring(times: Times, nodes: int) -> TotemConfig:
    """Return the Totem timers that corosync derives from the configured times and the number of nodes."""
    scaled = {
        "token_s": times.token_s,
        "token_coefficient_s": times.token_coefficient_s,
        "retransmits_before_loss": times.retransmits_before_loss,
        "retransmit_s": times.retransmit_s,
        "consensus_s": times.consensus_s,
    }
    plain = {
        "hold_s": times.hold_s,
        "join_s": times.join_s,
        "merge_s": times.merge_s,
        "most_visits_without_progress": times.fail_recv_const,
        "idle_visits": times.seqno_unchanged_const,
        "misses": times.miss_count_const,
        "window": times.window_size,
        "most_messages": times.max_messages,
    }
    ring = TotemConfig.for_cluster(nodes, **_given(scaled))
    return replace(ring, **_given(plain))


def _given(values: Mapping[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in values.items() if value is not None}


def _formed(event: RingFormed, when: EventContext) -> ClusterFormed:
    members = tuple(when.name(address) for address in event.members)
    return ClusterFormed(at_s=when.at_s, tool=when.tool, host=when.host, ring=event.ring, members=members)


def _lost(event: RingLost, when: EventContext) -> ClusterLost:
    return ClusterLost(at_s=when.at_s, tool=when.tool, host=when.host, why=event.why.value)


COROSYNC = ToolKind(
    program=_program,
    is_service=True,
    servers=qnetd_servers,
    records={
        **COMMON,
        **TRANSPORT_RECORDS,
        RingFormed: _formed,
        RingLost: _lost,
        QuorumChanged: with_same_fields(ClusterQuorum),
        **LOGGED_RECORDS,
    },
    installed=INSTALLED_COROSYNC,
)
