"""Warn about the commands that an operator can enter only at a console."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import chain

from _mcast.text import join_names
from _mcast_site.changes.needs.access import nodes_without_ssh
from _mcast_site.changes.needs.state import SiteState
from .model import CommandBlock


def with_console_notes(
    blocks: Sequence[CommandBlock], before: SiteState, later: Sequence[SiteState]
) -> tuple[CommandBlock, ...]:
    """Warn before the commands for a node that SSH does not reach, and before those that cut it off."""
    if not blocks:
        return ()
    unreachable = nodes_without_ssh(before)
    first, *others = [_with_unreachable_note(block, unreachable) for block in blocks]

    # The operator must read these warnings before entering any command, so they go on the first block.
    lost = _nodes_losing_ssh(later, unreachable)
    if lost:
        note = f"First open the console of {join_names(lost)}, because these commands cut off SSH."
        first = _with_note(first, note)
    for note in _reconnection_notes(before, later[-1], lost):
        first = _with_note(first, note)
    return (first, *others)


def _with_unreachable_note(block: CommandBlock, unreachable: Collection[str]) -> CommandBlock:
    nodes = [name for name in block.devices if name in unreachable]
    if not nodes:
        return block
    return _with_note(block, f"Use the console of {join_names(nodes)}, because SSH is cut off.")


def _nodes_losing_ssh(states: Sequence[SiteState], already_unreachable: Collection[str]) -> list[str]:
    """Return the further nodes that SSH does not reach in any one of some states."""
    unreachable = dict.fromkeys(chain.from_iterable(map(nodes_without_ssh, states)))
    return [node for node in unreachable if node not in already_unreachable]


def _reconnection_notes(before: SiteState, after: SiteState, lost: Sequence[str]) -> Iterator[str]:
    """Yield a warning for each node that stays reachable, but loses the address of the operator's session."""
    for node in before.setting.nodes:
        is_in_both_states = node in before.hosts and node in after.hosts
        if node in lost or not is_in_both_states:
            continue
        old_address = before.management_address(node)
        if old_address is None:
            continue
        loses_address = before.hosts[node].find(old_address) and not after.hosts[node].find(old_address)
        if not loses_address:
            continue
        remedy = "Use the console"
        new_address = after.management_address(node)
        if new_address is not None and new_address != old_address:
            remedy += f", or reconnect to {new_address}"
        yield f"These commands end the SSH sessions to {old_address} on {node}. {remedy}."


def _with_note(block: CommandBlock, note: str) -> CommandBlock:
    return replace(block, notes=(note, *block.notes))
