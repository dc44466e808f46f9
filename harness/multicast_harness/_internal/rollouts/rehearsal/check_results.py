"""Evaluate the checks of a runbook in the rehearsed states, because an operator undoes a step that fails one.

The checks are written from the prediction, and are compared with the records of the lab if there are any.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import assert_never

from multicast_harness._internal.changes.needs.state import SiteState, cluster_nodes
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.net.wire.membership import Address
from ..procedures.instructions.model import Instructions
from ..procedures.instructions.requirements import (
    PingRequirement,
    QueryRequirement,
    Requirement,
    VotesRequirement,
)
from .observation import StepResult


def failing_checks(instructions: Instructions, result: StepResult, *, is_last: bool) -> Iterator[str]:
    """Describe each check of a step that would fail.

    Votes and queries are evaluated only after the last step. Until then, a cluster under repair can alternate
    between states, of which the lab records one and the checks wait for another.
    """
    state = result.slot.transition.after
    for block in instructions.checks:
        for device in block.devices:
            if device in state.off and (block.requirements or device in state.files):
                yield f"needs a shell on {device}, which is switched off"
                continue
            for requirement in block.requirements:
                is_settled = is_last or isinstance(requirement, PingRequirement)
                if is_settled and (problem := _problem(requirement, device, result)):
                    yield problem


def _problem(requirement: Requirement, node: str, result: StepResult) -> str:
    match requirement:
        case VotesRequirement():
            return _missing_votes(requirement, node, result)
        case PingRequirement():
            return _lost_ping(requirement, node, result.slot.transition.after)
        case QueryRequirement():
            return _missing_query(requirement, node, result)
        case _:
            assert_never(requirement)


def _missing_votes(required: VotesRequirement, node: str, result: StepResult) -> str:
    state = result.slot.transition.after
    view = result.views.get(node)
    if view is None or view.members is None or node not in state.running:
        return ""
    entries = cluster_nodes(state.running[node])
    votes = sum(entry.votes for name, entry in entries.items() if name in view.members)
    if votes < required.node_votes:
        return f"expects {required.node_votes} votes of nodes on {node}, which has {votes} in the replica"
    if required.needs_quorum and not view.is_quorate:
        return f"expects quorum on {node}, which has none in the replica"
    return ""


def _lost_ping(required: PingRequirement, node: str, state: SiteState) -> str:
    ping = f"pings {required.peer} from {node} with {required.mtu} bytes"
    if required.peer in state.off:
        return f"{ping}, but {required.peer} is switched off"
    for host in (state.hosts[node], state.hosts[required.peer]):
        # The check assumes the largest MTU that any of the host's possible network tools would set.
        for name in _interfaces_towards(host, required.address):
            if (mtu := host.tracer.smallest_mtu(name)) < required.mtu:
                return f"{ping}, but {name} on {host.name} may keep the MTU {mtu}; specify its MTU"
    return ""


def _interfaces_towards(host: Host, address: Address) -> Iterator[str]:
    """Yield the interface of a host in the subnet of an address, and the interfaces below it."""
    own = next((own for own in host.addresses if address in own.value.network), None)
    if own is not None:
        for path in host.exits[own.interface][:1]:
            yield from host.devices_on(path.layers)


def _missing_query(required: QueryRequirement, node: str, result: StepResult) -> str:
    if result.last_queries_s is None:
        return ""
    for source, at_s in result.last_queries_s.items():
        if source not in required.replaced and result.slot.check_s - at_s <= required.limit_s:
            return ""
    return f"waits {required.limit_s} s for an IGMP query on {node}, but none is sent in the replica"
