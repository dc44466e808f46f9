"""Prepare a host's network files over SSH if an earlier command leaves the host only its console.

A remote console often cannot paste, so the operator then has to type only one short command.
"""

from collections.abc import Iterator, Sequence

from _mcast_site.changes.needs.access import nodes_without_ssh
from ..ordering.steps import StepAction, StepTransition, state_within
from .model import CommandBlock
from .networks import split_host_change


def with_prepared_files(
    blocks: Sequence[CommandBlock], transition: StepTransition, procedure: Sequence[StepTransition]
) -> list[CommandBlock]:
    """Add the preparations that must precede a step of ``procedure``, and shorten its prepared blocks."""
    index = next(index for index, other in enumerate(procedure) if other is transition)
    commands = list(blocks)
    for node in transition.step.devices(StepAction.NETWORK):
        if _find_cutting_step(procedure, index, node) is None:
            continue
        if split := split_host_change(transition, node):
            commands = [split.activation if block == split.whole else block for block in commands]
    return [*_preparations(procedure, index), *commands]


def _preparations(procedure: Sequence[StepTransition], index: int) -> Iterator[CommandBlock]:
    """Yield the preparation of each host that loses SSH in a step, and changes before it regains SSH."""
    unreachable = nodes_without_ssh(procedure[index].after)
    for later in range(index, len(procedure)):
        for node in procedure[later].step.devices(StepAction.NETWORK):
            may_need_console = later == index or node in unreachable
            if not may_need_console or _find_cutting_step(procedure, later, node) != index:
                continue
            if split := split_host_change(procedure[later], node):
                yield split.preparation


def _find_cutting_step(procedure: Sequence[StepTransition], index: int, node: str) -> int | None:
    """Return the index of the step that has cut off a node's SSH when step ``index`` changes its network.

    Return None if the node has SSH at that time, or if its files cannot be prepared before the cut.
    """
    transition = procedure[index]
    operations = transition.step.operations
    position = [(each.action, each.device) for each in operations].index((StepAction.NETWORK, node))
    if node not in nodes_without_ssh(state_within(transition, position)):
        return None
    host = transition.before.hosts.get(node)
    for earlier in range(index, -1, -1):
        state = procedure[earlier].before
        if node not in state.powered_hosts or state.hosts[node] is not host:
            return None
        if node not in nodes_without_ssh(state):
            return earlier
    return None
