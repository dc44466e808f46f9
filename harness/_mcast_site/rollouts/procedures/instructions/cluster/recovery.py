"""The commands for a corosync that does not recover when its network is repaired.

Corosync 3.1 rejoins by itself when its address, link or multicast returns, unless it has exited. With udpu,
it exits if it starts without its address. With udp, it can abort while the repaired partitions merge.
"""

from _mcast_site.changes.needs.predicted_health import forms_ring
from _mcast_site.changes.needs.state import SiteState, is_same_config
from _mcast_site.rollouts.procedures.ordering.assessments import assessment_of
from _mcast_site.rollouts.procedures.ordering.steps import StepAction, StepTransition
from ..model import CommandBlock
from .checks import await_lines, recovery_limit_s
from .services import Stack, restart_block, start_blocks

_IS_QUORATE = 'corosync-quorumtool -s | grep -q "^Quorate: *Yes"'
_IS_RUNNING = "pidof corosync >/dev/null"
_MERGE_S = 20
"""The time in which all nodes answer a query, and their partitions merge."""
_ABORT_NOTE = "Corosync can abort while the partitions merge. This starts it again only if it has done so."


def recovery_blocks(transition: StepTransition, unstable: frozenset[str]) -> list[CommandBlock]:
    """Return the blocks that start or restart corosync if a repaired node needs it.

    The nodes in ``unstable`` need a further repair.
    """
    before, after = transition.before, transition.after
    limit_s = recovery_limit_s(transition)
    repaired = [node for node in _repaired_nodes(transition) if node not in unstable]
    *definition, wait = await_lines([f"! {_IS_RUNNING} || {_IS_QUORATE}"], limit_s)
    note = f"This restarts corosync only if it has exited, or has no quorum within {limit_s} s."
    blocks = []
    for node in repaired:
        restart = _only_if(f"! {wait} 2>/dev/null || ! {_IS_RUNNING}", restart_block(after, node, before))
        blocks.append(CommandBlock((node,), (*definition, *restart), notes=(note,), wait_s=limit_s))
    if not any(after.running[node].transport.needs_multicast for node in repaired):
        return blocks
    for node in _restartable_nodes(after):
        (start,) = start_blocks(after, [node], earlier=before)
        lines = (f"sleep {_MERGE_S}", *_only_if(f"! {_IS_RUNNING}", start))
        blocks.append(CommandBlock((node,), lines, notes=(_ABORT_NOTE,), wait_s=_MERGE_S))
    return blocks


def _only_if(condition: str, block: CommandBlock) -> tuple[str, ...]:
    return f"if {condition}; then", f"  {'; '.join(block.lines)}; fi"


def _repaired_nodes(transition: StepTransition) -> list[str]:
    """Return the nodes that a step should bring back without a restart."""
    before, after = assessment_of(transition.before), assessment_of(transition.after)
    state = after.state
    if Stack.of(state) is Stack.CMAN or transition.step.devices(StepAction.START, StepAction.RESTART):
        return []
    repaired = after.membership.quorate - before.membership.quorate
    if before.membership.is_whole and not forms_ring(before) and forms_ring(after):
        repaired = after.membership.quorate  # A ring that loses large packets can fail on any node.
    return [node for node in _restartable_nodes(state) if node in repaired]


def _restartable_nodes(state: SiteState) -> list[str]:
    """Return the running nodes whose settings a restart would not change."""
    nodes = []
    for node, config in state.running.items():
        if is_same_config(config, state.files[node]) and not state.has_stale_names(node):
            nodes.append(node)
    return nodes
