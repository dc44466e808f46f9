"""Support for corosync as a tool in scenarios.

This module creates the built-in Totem node for each host, and converts the node's events to records.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from multicast_harness.analysis.observations.model import ClusterFormed, ClusterLost
from multicast_harness.engine.common._cluster_transport import TRANSPORT_RECORDS, create_transport
from multicast_harness.engine.common.corosync_log import CorosyncLines, RingLogged, configuration
from multicast_harness.engine.common.event_records import COMMON, EventContext
from multicast_harness.engine.common.host_programs import InstalledProgram, ProgramRole, ToolKind, address_of
from multicast_harness.net.protocols.totem.config import TotemConfig
from multicast_harness.net.protocols.totem.program import (
    REAL_HOP_S,
    ClusterNode,
    ClusterNodeConfig,
    RingFormed,
    RingLost,
)
from multicast_harness.plan.types.model import Plan, PlanHost
from multicast_harness.plan.workloads._cluster_pace import needs_every_rotation
from multicast_harness.plan.workloads.corosync import PlanCorosync
from multicast_harness.scenario.cluster_config.model import Times, Transport

_NODE = Path(__file__).parents[1] / "netns" / "workloads" / "corosync_node.py"
"""Script that runs the installed corosync together with a test application."""


def _program(plan: Plan, tool: PlanCorosync, host: PlanHost, chance: random.Random) -> ClusterNode:
    tool = tool.on(host.name)
    ring = _ring(tool.times, len(tool.hosts))
    return ClusterNode(
        ClusterNodeConfig(
            own=address_of(host, tool),
            nodes=tuple(address_of(plan.host(name), tool) for name in tool.hosts),
            group=tool.group if tool.transport.needs_multicast else None,
            port=tool.port,
            hops=tool.hops,
            net_mtu=tool.net_mtu,
            period_s=tool.message_s,
            size=tool.size,
            hop_s=REAL_HOP_S,
            ring=replace(ring, every_rotation=needs_every_rotation(plan)),
        ),
        create_transport(plan, tool, host.name, ring.token_s, chance),
    )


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


def _logged(event: RingLogged, when: EventContext) -> ClusterFormed:
    return ClusterFormed(
        at_s=when.at_s, tool=when.tool, host=when.host, ring=event.ring, members=event.members
    )


def _command_lines(plan: Plan, tool: PlanCorosync, interface: str) -> Mapping[ProgramRole, tuple[str, ...]]:
    """Return the corosync command line, which is the same for all hosts.

    Each host uses its own address to select its configuration.
    """
    del interface
    addresses = tuple(address_of(plan.host(name), tool) for name in tool.hosts)
    configurations = (configuration(tool.on(name), addresses) for name in tool.hosts)
    nodes = (text for pair in zip(map(str, addresses), configurations, strict=True) for text in pair)
    program = (sys.executable, "-I", str(_NODE), f"{tool.message_s:g}", str(tool.size), *nodes)
    return {ProgramRole.CLIENT: ("unshare", "--mount", *program)}


def _lacks(tool: PlanCorosync, version: str) -> str:
    """Return an error message if the installed corosync does not support the transport that the plan
    requires.

    Otherwise, return an empty string. By default, newer versions are built for kronosnet only, which
    ``corosync -v`` reports.
    """
    if "without_udpu" not in version.split() or tool.transport is Transport.KNET:
        return ""
    return f"the installed corosync was built without the {tool.transport.value} transport"


COROSYNC = ToolKind(
    program=_program,
    is_service=True,
    records={**COMMON, **TRANSPORT_RECORDS, RingFormed: _formed, RingLost: _lost, RingLogged: _logged},
    installed=InstalledProgram(
        command_lines=_command_lines,
        reader=CorosyncLines,
        package="corosync",
        needs=("corosync",),
        version=("corosync", "-v"),
        lacks=_lacks,
        keeps_answers=False,
    ),
)
