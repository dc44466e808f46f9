"""The commands that turn devices off and on, and the check that a node has rebooted."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.text import join_names
from _mcast_site.changes.needs.state import SiteState
from ..model import CommandBlock, Outline, manual_block
from ..networks import NO_PENDING_CHANGES
from ..requirements import READ_BACK
from . import guests, services
from .checks import LONG_WAIT_S, await_block

_BOOT_ID = "/proc/sys/kernel/random/boot_id"
_EARLIER_BOOT_ID = "/var/lib/mcast-boot-id"


def power_off_blocks(state: SiteState, devices: Sequence[str], *, restarts: bool) -> list[CommandBlock]:
    """Return the commands that shut down or reboot the nodes, and a manual action for the other devices."""
    nodes = [name for name in devices if name in state.setting.nodes]
    blocks = _shutdown_blocks(state, nodes, restarts=restarts) if nodes else []
    others = [name for name in devices if name not in nodes]
    if others:
        verb = "Restart" if restarts else "Switch off"
        blocks.append(manual_block(others, f"{verb} {join_names(others)}."))
    return blocks


def _shutdown_blocks(state: SiteState, nodes: Sequence[str], *, restarts: bool) -> list[CommandBlock]:
    command = "reboot" if restarts else "poweroff"
    if services.Stack.of(state) is not services.Stack.CMAN:
        command = f"systemctl {command}"
    blocks = services.shutdown_blocks(state, nodes, command)
    if restarts:
        guard = NO_PENDING_CHANGES if state.setting.is_proxmox else ()
        lines = (*guard, f"cat {_BOOT_ID} > {_EARLIER_BOOT_ID}", command)
        blocks[-1] = replace(blocks[-1], lines=lines, outline=Outline(after=(command,)))
    if state.setting.is_proxmox:
        note = guests.shutdown_note(state, nodes, restarts=restarts)
        blocks[0] = replace(blocks[0], notes=(note, *blocks[0].notes))
    return blocks


def power_on_blocks(state: SiteState, devices: Sequence[str], earlier: SiteState) -> list[CommandBlock]:
    """Return the blocks that bring back the devices that are off in ``earlier``, with HA as in ``state``."""
    restarting = [name for name in devices if name in earlier.restarting]
    switched_off = [name for name in devices if name not in restarting]
    blocks = []
    if switched_off:
        names = join_names(switched_off)
        blocks.append(manual_block(switched_off, f"Switch on {names}, and wait for the boot."))
    if restarting:
        blocks.append(manual_block(restarting, f"Wait for the restart of {join_names(restarting)}."))
    nodes = tuple(name for name in devices if name in state.running)
    # The HA services of Proxmox VE start at boot.
    must_stop_ha = not state.is_armed and services.Stack.of(state) is services.Stack.PROXMOX
    if nodes and must_stop_ha:
        blocks.append(
            CommandBlock(devices=nodes, lines=("systemctl stop pve-ha-lrm", "systemctl stop pve-ha-crm"))
        )
    return blocks


def reboot_checks(earlier: SiteState, devices: Sequence[str]) -> list[CommandBlock]:
    """Return the check that the nodes which restart in ``earlier`` have another boot ID than before."""
    nodes = [name for name in devices if name in earlier.restarting and name in earlier.setting.nodes]
    if not nodes:
        return []
    # grep also fails if the earlier ID was not recorded.
    has_rebooted = f"grep -qvxFf {_BOOT_ID} {_EARLIER_BOOT_ID}"
    return [await_block(nodes, [has_rebooted], LONG_WAIT_S).requiring(READ_BACK)]
