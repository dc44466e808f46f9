"""The guards and notes for the guests of Proxmox VE."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain

from _mcast.text import join_names
from _mcast_site.changes.needs.state import SiteState, cluster_nodes
from _mcast_site.changes.needs.switching import outer_tag
from _mcast_site.rollouts.procedures.ordering.steps import StepTransition
from _mcast_site.rollouts.procedures.ordering.transients import list_phases
from ..files import quote
from ..model import ONLY_WAITS, CommandBlock

_AFTER_REBOOT = (
    "Under the default shutdown policy, HA guests are frozen and start again on the same node. Other guests "
    "return only if they are set to start at boot."
)
_AFTER_POWER_OFF = (
    "Under the default shutdown policy, HA guests start on another node after about two minutes. Other "
    "guests stay down."
)
_MIGRATE = "so first migrate those that must stay reachable."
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


def uplink_notes(transition: StepTransition, partial_states: Sequence[SiteState]) -> Iterator[str]:
    """Yield warnings about the bridges that lose their uplink in a step, or between its commands."""
    before = transition.before
    if not before.setting.is_proxmox:
        return
    cut_off = _bridges_losing_uplink(before, [*partial_states, transition.after])
    if cut_off:
        yield f"This cuts off the guests on {join_names(cut_off)}, {_MIGRATE}"
    passing_states = [phase.state for phase in list_phases(transition)]
    interrupted = [name for name in _bridges_losing_uplink(before, passing_states) if name not in cut_off]
    if interrupted:
        yield f"This temporarily disconnects the guests on {join_names(interrupted)}, {_MIGRATE}"


def _bridges_losing_uplink(before: SiteState, later: Sequence[SiteState]) -> list[str]:
    was_connected = _bridge_connections(before)
    titles: dict[str, None] = {}
    for state in later:
        for (title, tag), is_connected in _bridge_connections(state).items():
            if was_connected.get((title, tag)) and not is_connected:
                titles[title] = None
    return list(titles)


def _bridge_connections(state: SiteState) -> dict[tuple[str, int | None], bool]:
    """Return whether a switch port accepts the frames of each bridge, by the bridge's title and the VLAN tag.

    The input does not show the VLANs of the guests, so the VLANs of the node's addresses stand in for them.
    """
    connections: dict[tuple[str, int | None], bool] = {}
    for node, host in state.powered_hosts.items():
        for path in chain.from_iterable(host.exits.values()):
            tag = outer_tag(path)
            is_connected = any(state.switching.port_vlans(node, path))
            for layer in path.layers:
                if layer in host.device.bridges:
                    key = f"{layer} of {node}", tag
                    connections[key] = is_connected or connections.get(key, False)
    return connections
