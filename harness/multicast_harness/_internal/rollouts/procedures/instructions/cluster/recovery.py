"""The commands for a corosync that does not recover when its network is repaired.

Corosync 3.1 rejoins by itself when its address, link or multicast returns. However, it may have exited since
the archives were collected: with udpu, for example, it does so if it starts without its address.
"""

from __future__ import annotations

from multicast_harness._internal.changes.needs.predicted_health import forms_ring
from multicast_harness._internal.changes.needs.state import is_same_config
from multicast_harness._internal.rollouts.procedures.ordering.assessments import assessment_of
from multicast_harness._internal.rollouts.procedures.ordering.steps import StepAction, StepTransition
from ..model import CommandBlock
from .checks import await_lines, recovery_limit_s
from .services import Stack, restart_block, start_blocks

_IS_QUORATE = 'corosync-quorumtool -s | grep -q "^Quorate: *Yes"'


def recovery_blocks(transition: StepTransition, unstable: frozenset[str]) -> list[CommandBlock]:
    """Return the blocks that start or restart corosync if a repaired node needs it.

    The nodes in ``unstable`` need a further repair. All starts come first, because quorum may need them.
    """
    before, after = transition.before, transition.after
    limit_s = recovery_limit_s(transition)
    *definition, wait = await_lines([_IS_QUORATE], limit_s)
    start_note = "This starts corosync only if it has exited during the outage."
    restart_note = f"This restarts corosync only if the node has no quorum within {limit_s} s."
    starts, restarts = [], []
    for node in _repaired_nodes(transition):
        if node in unstable:
            continue
        (start,) = start_blocks(after, [node], earlier=before)
        starts.append(CommandBlock((node,), _unless("pidof corosync >/dev/null", start), notes=(start_note,)))
        restart = _unless(f"{wait} 2>/dev/null", restart_block(after, node, earlier=before))
        restarts.append(CommandBlock((node,), (*definition, *restart), notes=(restart_note,)))
    return [*starts, *restarts]


def _unless(condition: str, block: CommandBlock) -> tuple[str, ...]:
    return f"if ! {condition}; then", f"  {'; '.join(block.lines)}; fi"


def _repaired_nodes(transition: StepTransition) -> list[str]:
    """Return the nodes that a step should bring back, and whose settings a restart would not change."""
    before, after = assessment_of(transition.before), assessment_of(transition.after)
    state = after.state
    if Stack.of(state) is Stack.CMAN or transition.step.devices(StepAction.START, StepAction.RESTART):
        return []
    repaired = after.membership.quorate - before.membership.quorate
    if before.membership.is_whole and not forms_ring(before) and forms_ring(after):
        repaired = after.membership.quorate  # A ring that loses large packets can fail on any node.
    nodes = []
    for node, config in state.running.items():
        if node in repaired and is_same_config(config, state.files[node]) and not state.has_stale_names(node):
            nodes.append(node)
    return nodes
