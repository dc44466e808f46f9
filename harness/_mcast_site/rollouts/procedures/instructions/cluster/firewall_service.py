"""Stop the firewall of Proxmox VE while it withholds the quorum that a write to /etc/pve needs."""

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from _mcast_site.changes.needs.state import SiteState
from _mcast_site.rollouts.procedures.ordering import proxmox
from _mcast_site.rollouts.procedures.ordering.assessments import assessment_of
from _mcast_site.rollouts.procedures.ordering.steps import StepAction, StepTransition
from ..model import CommandBlock, Instructions
from ..requirements import READ_BACK
from .checks import await_block, health_blocks, nodes_by_votes_condition


class FirewallService(NamedTuple):
    """The commands that control one of the two firewall daemons."""

    stop: str
    start: str
    is_running: str


IPTABLES_SERVICE = FirewallService(
    stop="pve-firewall stop", start="pve-firewall start", is_running="pve-firewall status | grep -q running"
)
NFTABLES_SERVICE = FirewallService(
    stop="systemctl stop proxmox-firewall",
    start="systemctl start proxmox-firewall",
    is_running="systemctl is-active --quiet proxmox-firewall",
)
_REPAIR_NOTE = (
    "The firewall keeps /etc/pve read-only. These nodes have no firewall until the end of the step."
)
_UNDO_NOTE = (
    "/etc/pve needs quorum. If votes are missing, this stops the firewall until the files are restored."
)


def firewall_service(state: SiteState, node: str) -> FirewallService:
    """Return the daemon that a node's host.fw selects."""
    files = state.firewalls.get(node)
    return NFTABLES_SERVICE if files is not None and files.selects_nftables else IPTABLES_SERVICE


def with_firewall_stopped(transition: StepTransition, instructions: Instructions) -> Instructions:
    """Stop the firewall around the commands and the undo of a step, if it can keep /etc/pve read-only."""
    nodes = transition.unfiltered
    if not nodes:
        return _with_undo_without_quorum(transition, instructions)
    stops, starts, checks = [], [], []
    for service, users in _nodes_by_service(transition, nodes).items():
        stops.append(CommandBlock(devices=users, lines=(service.stop,), notes=(_REPAIR_NOTE,)))
        starts.append(CommandBlock(devices=users, lines=(service.start,)))
        checks.append(await_block(users, [service.is_running]).requiring(READ_BACK))
    without_firewall = replace(transition.before, unfiltered=frozenset(nodes), previous=transition.before)
    return replace(
        instructions,
        commands=(*stops, *health_blocks(without_firewall), *instructions.commands, *starts),
        checks=(*instructions.checks, *checks),
        undo=(*stops, *instructions.undo, *starts),
    )


def _with_undo_without_quorum(transition: StepTransition, instructions: Instructions) -> Instructions:
    """Make the undo work even if the new rules block corosync, contrary to the prediction."""
    before, after = transition.before, transition.after
    if transition.step.devices(StepAction.SHARED_FIREWALL):
        affected = set(after.running)
    else:
        affected = {node for node in after.running if proxmox.host_file_differs(before, after, node)}
    if not affected or not instructions.undo:
        return instructions
    stops, starts = [], []
    # The test counts votes, because a node with quorum may be blocking the node that must restore the file.
    for has_votes, nodes in nodes_by_votes_condition(after, assessment_of(after).membership).items():
        candidates = [node for node in after.setting.nodes if node in nodes and node in affected]
        for service, users in _nodes_by_service(transition, candidates).items():
            stop = f"{has_votes} || {service.stop}"
            stops.append(CommandBlock(devices=users, lines=(stop,), notes=(_UNDO_NOTE,)))
            starts.append(CommandBlock(devices=users, lines=(service.start,)))
    return replace(instructions, undo=(*stops, *instructions.undo, *starts))


def _nodes_by_service(
    transition: StepTransition, nodes: Sequence[str]
) -> dict[FirewallService, tuple[str, ...]]:
    """Group some nodes by their daemon. A node that changes its daemon in the step is in both groups."""
    groups: dict[FirewallService, tuple[str, ...]] = {}
    for node in nodes:
        services = (firewall_service(transition.before, node), firewall_service(transition.after, node))
        for service in dict.fromkeys(services):
            groups[service] = (*groups.get(service, ()), node)
    return groups
