"""Combine the instructions for the operations of a step."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from _mcast_site.changes.needs.state import SiteState
from ..ordering.assessments import assessment_of
from ..ordering.steps import Operation, StepAction, StepTransition, perform_all, state_within
from .cluster.checks import health_blocks, health_checks
from .cluster.firewall_service import with_firewall_stopped
from .cluster.guests import uplink_notes
from .cluster.recovery import recovery_blocks
from .cluster.shared_file import with_write_waits
from .cluster.writer import cluster_instructions
from .console import with_console_notes
from .duplicates import duplicate_instructions
from .firewalls import firewall_instructions
from .model import CommandBlock, CommandKind, Instructions, Outline, manual_block
from .multicast_checks import multicast_checks
from .networks import network_instructions
from .path_checks import interrupted_cards, member_checks, member_guards, path_checks
from .preparation import with_prepared_files
from .shell import in_subshell
from .switches import confirmations, switch_instructions

_Writer = Callable[[StepTransition], Instructions]
_CONNECTIVITY_ACTIONS = (StepAction.SWITCH, StepAction.NETWORK, StepAction.CABLES, StepAction.FIREWALL)
_GUARD_NOTE = "The step interrupts a link, so continue only if these tests of the other links succeed."
_UNTESTED = re.compile(
    r"\b(?:pcs cluster node clear|crm_node|corosync-qdevice-net-certutil"
    r"|cman_tool|fence_tool|service (?:cman|rgmanager)|ceph --connect-timeout|ovs-(?:vsctl|appctl)"
    r"|systemctl [\w -]+ (?:keepalived|proxmox-firewall)|pvecm help|scp -rp)\b"
)
"""Matches the generated commands that the runbook benchmark has never run with the real program."""


def step_instructions(
    transition: StepTransition,
    working: frozenset[str] = frozenset(),
    procedure: Sequence[StepTransition] = (),
    unstable: frozenset[str] = frozenset(),
) -> Instructions:
    """Return the commands that perform, check and undo a step.

    ``working`` names the nodes that a lab has shown to form one membership with quorum after the step.
    ``unstable`` names the nodes that have not worked since the start of the lab, and await a later repair.
    ``procedure`` contains all steps of the runbook, so that one step can prepare the files of a later step.
    """
    instructions = Instructions()
    for write, part in _split_by_writer(transition):
        numbered_part = replace(part, undo_version=transition.undo_version)
        instructions = instructions.then(write(numbered_part))
    instructions = with_firewall_stopped(transition, with_write_waits(instructions))
    instructions = _with_path_tests(transition, instructions)

    commands = _merged(with_prepared_files(instructions.commands, transition, procedure or [transition]))
    undo = _merged([*instructions.undo, *_recovery_wait(transition)])
    cluster_checks = health_checks(transition, working, unstable)
    cluster_checks += multicast_checks(transition, working, unstable)
    checks = _merged([*instructions.checks, *cluster_checks, *confirmations(transition)])

    before, after = transition.before, transition.after
    partial_states = list(_partial_states(transition))
    if commands:
        notes = (*uplink_notes(transition, partial_states), *commands[0].notes)
        commands[0] = replace(commands[0], notes=notes)
    commands_with_notes = with_console_notes(commands, before, later=[*partial_states, after])
    undo_with_notes = with_console_notes(undo, after, later=[*partial_states, before])
    return replace(
        instructions,
        commands=_as_pasted(commands_with_notes),
        checks=_as_pasted(_joined_checks(checks)),
        undo=_as_pasted(undo_with_notes),
    )


def with_recovery(
    instructions: Instructions, transition: StepTransition, unstable: frozenset[str]
) -> Instructions:
    """Add the commands for the nodes whose corosync may not recover from a repaired fault."""
    blocks = _as_pasted(_merged(recovery_blocks(transition, unstable)))
    return replace(instructions, commands=(*instructions.commands, *blocks))


def _with_path_tests(transition: StepTransition, instructions: Instructions) -> Instructions:
    """Add the guards for the redundancy on which a step depends, and the checks of the paths it creates."""
    if transition.is_impossible:
        return instructions
    return replace(
        instructions,
        commands=(*_redundancy_guards(transition), *instructions.commands),
        checks=(*instructions.checks, *member_checks(transition), *path_checks(transition)),
    )


def _redundancy_guards(transition: StepTransition) -> list[CommandBlock]:
    """Return the blocks that test the other links before a step interrupts a link of a working cluster."""
    before = transition.before
    if not transition.after.running or not interrupted_cards(transition):
        return []
    if not assessment_of(before).membership.is_whole:
        return []
    guards = member_guards(transition)
    has_several_links = any(len(config.knet.links) > 1 for config in before.running.values())
    # After the first step, the checks of the previous step have tested corosync's links.
    if before.previous is None and has_several_links:
        guards += health_blocks(before)
    return [replace(block, notes=(_GUARD_NOTE,)) for block in _joined_checks(_merged(guards))]


def _recovery_wait(transition: StepTransition) -> list[CommandBlock]:
    """Return the blocks that end an undo, so that the next undo does not remove a path too early."""
    # The undo of a cluster step has its own wait. The undo of a repair has no recovery to wait for.
    operations = transition.step.operations
    if not operations or _writer(operations[0]) is cluster_instructions:
        return []
    if not assessment_of(transition.before).membership.is_whole:
        return []
    return health_blocks(transition.before)


def _split_by_writer(transition: StepTransition) -> Iterator[tuple[_Writer, StepTransition]]:
    """Yield each run of operations that has the same writer, as a step of its own."""
    runs = [tuple(run) for _, run in groupby(transition.step.operations, _writer)]
    steps = (replace(transition.step, operations=run) for run in runs)
    for part in [transition] if len(runs) == 1 else perform_all(transition.before, steps):
        yield _writer(part.step.operations[0]), part


def _writer(operation: Operation) -> _Writer:
    match operation.action:
        case StepAction.SWITCH:
            return switch_instructions
        case StepAction.NETWORK:
            return network_instructions
        case StepAction.DUPLICATES:
            return duplicate_instructions
        case StepAction.CABLES:
            return _cable_instructions
        case StepAction.FIREWALL | StepAction.SHARED_FIREWALL:
            return firewall_instructions
        case _:
            return cluster_instructions


def _cable_instructions(transition: StepTransition) -> Instructions:
    before, after = transition.before, transition.after
    return Instructions(commands=_cable_moves(before, after), undo=_cable_moves(after, before))


def _cable_moves(before: SiteState, after: SiteState) -> tuple[CommandBlock, ...]:
    moves = []
    for card, cable in after.cables.items():
        if cable != before.cables[card]:
            line = f"Connect {card.name} to {cable.port} on {cable.switch}."
            moves.append(manual_block([card.host], line))
    return tuple(moves)


def _partial_states(transition: StepTransition) -> Iterator[SiteState]:
    """Yield the states within a step, because an operator enters its commands on one device at a time."""
    for count, operation in enumerate(transition.step.operations[:-1], 1):
        if operation.action in _CONNECTIVITY_ACTIONS:
            yield state_within(transition, count)


def _merged(blocks: Sequence[CommandBlock]) -> list[CommandBlock]:
    """Join consecutive blocks that differ only in their devices, and drop the empty blocks."""
    merged: list[CommandBlock] = []
    for block in blocks:
        if not block.lines:
            continue
        if merged and replace(merged[-1], devices=block.devices) == block:
            devices = dict.fromkeys((*merged[-1].devices, *block.devices))
            merged[-1] = replace(block, devices=tuple(devices))
        else:
            merged.append(block)
    return merged


def _joined_checks(blocks: Sequence[CommandBlock]) -> list[CommandBlock]:
    """Join consecutive checks for the same hosts, so that the operator pastes fewer blocks."""
    joined: list[CommandBlock] = []
    for block in blocks:
        if joined and _are_for_same_shells(joined[-1], block):
            last = joined[-1]
            lines = (*last.lines, *block.lines)
            notes, requirements = (*last.notes, *block.notes), (*last.requirements, *block.requirements)
            wait_s = last.wait_s + block.wait_s
            joined[-1] = replace(last, lines=lines, notes=notes, requirements=requirements, wait_s=wait_s)
        else:
            joined.append(block)
    return joined


def _are_for_same_shells(first: CommandBlock, second: CommandBlock) -> bool:
    are_shell_blocks = first.kind is CommandKind.SHELL and second.kind is CommandKind.SHELL
    return are_shell_blocks and first.devices == second.devices


def _as_pasted(blocks: Sequence[CommandBlock]) -> tuple[CommandBlock, ...]:
    """Put the shell commands of each block into a subshell, and mark a block with an untested command."""
    wrapped = []
    for block in blocks:
        if block.kind is not CommandKind.SHELL:
            wrapped.append(block)
            continue
        has_untested_command = any(_UNTESTED.search(line) for line in block.lines)
        is_tested = block.is_tested and not has_untested_command
        outline = block.outline or Outline(after=block.lines)
        wrapped.append(replace(in_subshell(block), is_tested=is_tested, outline=outline))
    return tuple(wrapped)
