"""Adds the lasting changes to the resets and repairs that affect only the running host."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial

from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.description import changed_lines, describe_patches, saved_patches
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import HostCommands, SiteChange
from ..kernel_state.comparison import HostNetworkState
from ..kernel_state.model import DeviceChange, HostState, LastingChange, SettingOwner, StateClass, Suspect
from .firewalls import lasting_repairs
from .moved_nodes import join_moved_addresses
from .nodes import RecordedNode
from .vpns import vpn_change, vpn_interface

_MAY_RETURN = "the fault may return at the next boot"


def with_lasting_changes(
    name: str,
    suspects: Sequence[Suspect],
    recorded: Iterable[tuple[HostNetworkState, HostState, Sequence[Member]]],
) -> list[Suspect]:
    """Return the suspects of a host with the lasting changes for its VPNs and firewall front ends.

    ``recorded`` describes all hosts.
    """
    nodes = [RecordedNode(host, state, members) for host, state, members in recorded]
    names = [node.host.name for node in nodes]
    node = nodes[names.index(name)]
    peers = [other for other in nodes if other is not node]
    completed = []
    for suspect in join_moved_addresses(node, peers, suspects):
        reset, repairs = suspect.reset, suspect.repairs
        # The repairs depend on the failing paths, so their lasting changes are added when they are requested.
        if suspect.state_class is StateClass.FIREWALL:
            repairs = partial(lasting_repairs, node, peers, suspect)
        elif interface := vpn_interface(node, suspect):
            reset = replace(reset, lasting=vpn_change(interface, suspect, reset))
            if repairs is not None:
                repairs = partial(_vpn_repairs, interface, suspect, repairs)
        completed.append(replace(suspect, reset=reset, repairs=repairs))
    return completed


def _vpn_repairs(
    interface: str,
    suspect: Suspect,
    repairs: Callable[[Sequence[Path]], Sequence[DeviceChange]],
    paths: Sequence[Path],
) -> list[DeviceChange]:
    """Return the repairs of a VPN's route or routing rule, each with its lasting change."""
    return [replace(change, lasting=vpn_change(interface, suspect, change)) for change in repairs(paths)]


def with_file_changes(site: Site, suspect: Suspect, repair: DeviceChange) -> DeviceChange:
    """Describe the patches that make a chosen repair permanent, unless a program owns its setting."""
    if repair.lasting is not None or not (repair.commands or suspect.state_class is StateClass.FIREWALL):
        return repair
    commands, undo = tuple(map(str, repair.commands)), tuple(map(str, repair.undo))
    edit = HostCommands(device=suspect.host, commands=commands, undo=undo)
    applied = apply_change(SiteChange(edits=(edit,)), site)
    if applied.problems:
        text = f"correct any file or script that creates this setting, or else {_MAY_RETURN}"
        lasting = LastingChange(text=text, note=f"the fix has no patch: {'; '.join(applied.problems)}")
    elif patches := saved_patches(applied):
        lasting = LastingChange(
            text=describe_patches(patches),
            lines=changed_lines(patches),
            owner=SettingOwner.FILES,
            undone_by="a reboot or a reload of the configuration",
        )
    else:
        text = f"no collected file creates this state; if a script does, {_MAY_RETURN}"
        lasting = LastingChange(text=text, is_needed=False)
    return replace(repair, lasting=lasting)
