"""The guards and notes for the guests of Proxmox VE."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.text import join_names
from _mcast_site.changes.needs.end_state.guest_vlans import GuestPaths, mentioned_vlans
from _mcast_site.changes.needs.state import SiteState, cluster_nodes
from _mcast_site.changes.needs.switching import Outage
from _mcast_site.model.vlan_ranges import format_vlans
from _mcast_site.rollouts.procedures.ordering.steps import StepTransition
from _mcast_site.rollouts.procedures.ordering.transients import list_phases, restarted_cards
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
    if cards := frozenset(restarted_cards(before, transition.after)):
        passing_states.append(replace(transition.after, outage=Outage(cards=cards)))
    interrupted = [name for name in _bridges_losing_uplink(before, passing_states) if name not in cut_off]
    if interrupted:
        yield f"This temporarily disconnects the guests on {join_names(interrupted)}, {_MIGRATE}"


def _bridges_losing_uplink(before: SiteState, later: Sequence[SiteState]) -> list[str]:
    """Return the title of each bridge that loses its uplink, or only some of its tagged VLANs.

    The input may lack the guests' files, so a guest can be in every VLAN that its bridge reaches.
    """
    vlans = sorted(mentioned_vlans(before) | before.setting.vlans)
    old, *others = (GuestPaths(state, vlans) for state in (before, *later))
    titles = []
    for node, host in before.powered_hosts.items():
        powered = [paths for paths in others if node in paths.state.powered_hosts]
        for bridge in host.device.bridges:
            connected = [vlan for vlan in (None, *vlans) if old.has_uplink(node, bridge, vlan)]
            lost: set[int | None] = set()
            for paths in powered:
                lost.update(vlan for vlan in connected if not paths.has_uplink(node, bridge, vlan))
            if not lost:
                continue
            title = f"{bridge} of {node}"
            if len(lost) < len(connected) and None not in lost:
                title += f" in {format_vlans(sorted(filter(None, lost)))}"
            titles.append(title)
    return titles
