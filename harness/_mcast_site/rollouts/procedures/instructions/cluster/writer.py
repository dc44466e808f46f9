"""Select the instructions for each part of a step that concerns the cluster software or the power."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig
from _mcast.scenario.cluster_config.editing import with_version
from _mcast_site.changes.needs.state import SiteState, is_same_config
from _mcast_site.rollouts.procedures.ordering import proxmox
from _mcast_site.rollouts.procedures.ordering.steps import (
    StepAction,
    StepTransition,
    perform_all,
    perform_in_turn,
    with_undo_versions,
)
from ..model import CommandBlock, Instructions, Outline
from ..requirements import COROSYNC_RUNS, READ_BACK, DaemonRequirement
from . import guests, local_files, power, services, shared_file
from .applications import application_instructions
from .checks import LONG_WAIT_S, WAIT_S, await_block, health_blocks, loaded_conditions


def cluster_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that only concerns the cluster software or the power of devices."""
    if transition.is_impossible:
        return Instructions(obstacles=transition.remarks[-1:])
    if not transition.undo_version:
        (transition,) = with_undo_versions([transition])
    instructions = Instructions()
    parts = perform_in_turn(transition)
    for part in parts:
        instructions = instructions.then(_part_instructions(part))
        # A node must have joined before the next part begins. The checks of the step follow the last part.
        if part is not parts[-1] and part.step.devices(StepAction.RESTART, StepAction.START):
            wait = Instructions(commands=tuple(health_blocks(part.after)))
            instructions = instructions.then(wait)
    return instructions


def _part_instructions(part: StepTransition) -> Instructions:
    writers = {
        StepAction.COPY: local_files.copy_instructions,
        StepAction.RELOAD: local_files.reload_instructions,
        StepAction.DISTRIBUTE: shared_file.distribute_instructions,
        StepAction.SERVICES: application_instructions,
        StepAction.DISARM: _fencing,
        StepAction.ARM: _fencing,
        StepAction.STOP: _stop,
        StepAction.POWER_OFF: _stop,
        StepAction.RESTART: _restart,
        StepAction.START: _start,
        StepAction.POWER_ON: _start,
    }
    # The operations of one part belong together, so they all have the same writer.
    write = writers[part.step.operations[0].action]
    return write(part)


def _fencing(part: StepTransition) -> Instructions:
    before, after = part.before, part.after
    checks = [
        await_block([node], services.fencing_conditions(after)).requiring(READ_BACK) for node in after.running
    ]
    return Instructions(
        commands=tuple(services.fencing_blocks(after, before)),
        checks=tuple(checks),
        undo=tuple(services.fencing_blocks(before, after)),
    )


def _stop(part: StepTransition) -> Instructions:
    """Return the instructions that stop corosync on some nodes, or that turn some devices off."""
    before, after, step = part.before, part.after, part.step
    stopped = step.devices(StepAction.STOP)
    switched_off = step.devices(StepAction.POWER_OFF)
    is_restart = after.lasts_s is not None
    commands = guests.leaving_guards(before, stopped if is_restart else [*stopped, *switched_off])
    commands += services.stop_blocks(before, stopped)
    commands += power.power_off_blocks(before, switched_off, restarts=is_restart)

    still_powered = [node for node in stopped if node not in after.off]
    is_stopped = DaemonRequirement(is_running=False)
    checks = [
        await_block([node], services.stopped_conditions(after)).requiring(is_stopped)
        for node in still_powered
    ]
    return Instructions(commands=tuple(commands), checks=tuple(checks), undo=tuple(_stop_undo(part)))


def _stop_undo(part: StepTransition) -> list[CommandBlock]:
    """Return the blocks that turn the devices on again, and start corosync with its earlier settings."""
    before, after = part.before, part.after
    switched_off = part.step.devices(StepAction.POWER_OFF)
    blocks = power.power_on_blocks(before, switched_off, earlier=after)

    no_longer_running = [node for node in before.running if node not in after.running]
    # A node that boots loads its current file, so it needs a restart to get other settings.
    booting = [node for node in no_longer_running if node in switched_off]
    with_other_file = [
        node for node in booting if not is_same_config(after.files[node], before.running[node])
    ]
    others = [node for node in no_longer_running if node not in with_other_file]
    starts = services.start_blocks(before, others, earlier=after)
    starts += [services.restart_block(before, node, earlier=after) for node in with_other_file]
    blocks += local_files.with_earlier_files(part, _earlier_configs(part, no_longer_running), starts)
    limit_s = LONG_WAIT_S if switched_off else WAIT_S
    blocks += health_blocks(before, limit_s)
    return blocks


def _start(part: StepTransition) -> Instructions:
    """Return the instructions that turn some devices on, or that start corosync on some nodes."""
    before, after, step = part.before, part.after, part.step
    nodes = step.devices(StepAction.START, StepAction.RESTART)
    switched_on = step.devices(StepAction.POWER_ON)
    commands = power.power_on_blocks(after, switched_on, earlier=before)
    if any(proxmox.must_join(before, node) for node in nodes):
        commands += _join_blocks(part)
    else:
        for node in nodes:
            if node not in before.members:
                commands += local_files.key_blocks(before, node, after.files[node])
        commands += services.start_blocks(after, nodes, earlier=before)

    already_powered = [node for node in nodes if node not in switched_on]
    undo = services.stop_blocks(after, already_powered)
    # The end of a restart needs no undo, because the device had power before the restart.
    were_switched_off = [name for name in switched_on if name not in before.restarting]
    undo += power.power_off_blocks(after, were_switched_off, restarts=False)
    checks = (*power.reboot_checks(before, switched_on), *_started_checks(part, nodes))
    return Instructions(commands=tuple(commands), checks=checks, undo=tuple(undo))


def _join_blocks(part: StepTransition) -> list[CommandBlock]:
    """Return the blocks that start some nodes of Proxmox VE, of which the new ones join one at a time."""
    blocks = []
    # The nodes get power before any of them starts, so the first state already includes that operation.
    state = replace(part.before, off=part.after.off)
    starts = [operation for operation in part.step.operations if operation.action is not StepAction.POWER_ON]
    for transition in perform_all(state, (replace(part.step, operations=(start,)) for start in starts)):
        node = transition.step.operations[0].device
        if proxmox.must_join(transition.before, node):
            blocks += shared_file.join_blocks(transition, node)
        else:
            blocks += services.start_blocks(transition.after, [node], transition.before)
        blocks += health_blocks(transition.after)
    return blocks


def _restart(part: StepTransition) -> Instructions:
    """Return the instructions that restart corosync on one node, or start it if it is not running."""
    before, after = part.before, part.after
    (node,) = part.step.devices(StepAction.RESTART)
    if node not in before.running:
        return _start(part)
    # A restart may change no setting, so it records the process for the check, if that is a new one.
    pid_file = f"/run/mcast-restart-{_state_number(before)}"
    note_old_process = "old_pid=$(pidof corosync || true)"
    record_process = f'pidof corosync | grep -vxF "$old_pid" > {pid_file} || true'
    is_recorded_process = f"pidof corosync | cmp -s - {pid_file}"
    restart = services.restart_block(after, node, earlier=before)
    return Instructions(
        commands=(
            replace(
                restart,
                lines=(note_old_process, *restart.lines, record_process),
                outline=Outline(after=restart.lines),
            ),
        ),
        checks=_started_checks(part, [node], further=[is_recorded_process]),
        undo=tuple(_restart_undo(part, node)),
    )


def _restart_undo(part: StepTransition, node: str) -> list[CommandBlock]:
    """Return the blocks that make a restarted node run its earlier settings again."""
    before, after = part.before, part.after
    if node in after.running:
        starts = [services.restart_block(before, node, earlier=after)]
    else:  # Corosync has exited after the restart.
        starts = services.start_blocks(before, [node], earlier=after)
    blocks = local_files.with_earlier_files(part, _earlier_configs(part, [node]), starts)
    return [*blocks, *health_blocks(before)]


def _state_number(state: SiteState) -> int:
    """Return a number that differs for each state of a rollout."""
    return len(list(state.history()))


def _earlier_configs(part: StepTransition, nodes: Sequence[str]) -> dict[str, ClusterConfig]:
    """Return the settings that some nodes ran before a step, with a version with which they can join."""
    configs = {}
    for node in nodes:
        earlier = part.before.running[node]
        # Corosync exits if it meets a higher version than its own.
        configs_in_cluster = (earlier, part.after.files[node], *part.after.running.values())
        versions = [config.version for config in configs_in_cluster if config.version]
        configs[node] = with_version(earlier, max(versions, default=None))
    return configs


def _started_checks(
    part: StepTransition, nodes: Sequence[str], further: Sequence[str] = ()
) -> tuple[CommandBlock, ...]:
    """Return the checks that some nodes run their new settings and services, after ``further`` conditions."""
    checks = []
    for node in nodes:
        config = part.after.running.get(node)
        if config is None:
            continue  # Corosync has exited again.
        conditions = list(further)
        conditions += loaded_conditions(node, part.before.last_running(node), config)
        conditions += services.started_conditions(part.after)
        checks.append(await_block([node], conditions).requiring(COROSYNC_RUNS))
    return tuple(checks)
