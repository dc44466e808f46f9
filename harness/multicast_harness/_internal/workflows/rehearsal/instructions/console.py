"""Warn about the commands that an operator can enter only at a console."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.rehearsal.instructions.model import Commands
from multicast_harness._internal.workflows.rollout.needs.access import nodes_without_ssh
from multicast_harness._internal.workflows.rollout.needs.state import SiteState


def with_console_notes(
    blocks: Sequence[Commands], before: SiteState, later: Sequence[SiteState]
) -> tuple[Commands, ...]:
    """Warn before the commands for a node that SSH does not reach, and before those that cut it off."""
    unreachable = nodes_without_ssh(before)
    noted = []
    for block in blocks:
        nodes = [name for name in block.devices if name in unreachable]
        if nodes:
            noted.append(
                _with_note(block, f"Use the console of {join_names(nodes)}, because SSH is cut off.")
            )
        else:
            noted.append(block)

    lost: list[str] = []
    for state in later:
        lost += [node for node in nodes_without_ssh(state) if node not in (*unreachable, *lost)]
    if lost and noted:
        note = f"First open the console of {join_names(lost)}, because these commands cut off SSH."
        noted[0] = _with_note(noted[0], note)
    return tuple(noted)


def _with_note(block: Commands, note: str) -> Commands:
    return replace(block, notes=(note, *block.notes))
