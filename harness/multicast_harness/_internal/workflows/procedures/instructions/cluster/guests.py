"""The guards and notes for the guests of Proxmox VE."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.needs.state import SiteState, cluster_nodes
from multicast_harness._internal.workflows.procedures.instructions.files import quote
from multicast_harness._internal.workflows.procedures.instructions.model import ONLY_WAITS, CommandBlock

_AFTER_REBOOT = (
    "Under the default shutdown policy, HA guests are frozen and start again on the same node. Other guests "
    "return only if they are set to start at boot."
)
_AFTER_POWER_OFF = (
    "Under the default shutdown policy, HA guests start on another node after about two minutes. Other "
    "guests stay down."
)
_WITHOUT_HA = "The HA services are stopped, so no HA guest starts again until they run."


def no_guest_lines(name: str) -> list[str]:
    """Return the commands that fail while a node has a guest, or if /etc/pve does not show its guests."""
    folder = quote(f"/etc/pve/nodes/{name}/")
    message = quote(f"{name} still has these guests, so migrate or remove them first:")
    return [
        f"guests=$(find {folder} -name '[0-9]*.conf')",
        f'test -z "$guests" || {{ echo {message} $guests >&2; false; }}',
    ]


def leaving_guards(state: SiteState, stopping: Sequence[str]) -> list[CommandBlock]:
    """Return the blocks that keep a node from leaving with guests, which would stay frozen on it."""
    if not state.setting.is_proxmox:
        return []
    blocks = []
    for node in stopping:
        if node not in state.setting.temporary_nodes or node not in state.running:
            continue
        entry = cluster_nodes(state.running[node]).get(node)
        listed_name = entry.name if entry is not None and entry.name else node
        note = f"{node} must have no guests when it leaves. Also remove its replication jobs."
        lines = tuple(no_guest_lines(listed_name))
        blocks.append(CommandBlock(devices=(node,), lines=lines, notes=(note,), outline=ONLY_WAITS))
    return blocks


def shutdown_note(state: SiteState, nodes: Sequence[str], *, restarts: bool) -> str:
    """Describe the effect of a reboot or a power-off on the guests of some nodes."""
    ha_guests = [guest for node, guest in state.setting.ha_status.guests if node in nodes]
    subject = f"the guests of {join_names(nodes)}"
    if ha_guests:
        subject += f" (under HA when collected: {join_names(ha_guests)})"
    afterwards = _AFTER_REBOOT if restarts else _AFTER_POWER_OFF
    if not state.is_armed:
        afterwards = _WITHOUT_HA
    return f"This stops {subject}, so first migrate those that must keep running. {afterwards}"
