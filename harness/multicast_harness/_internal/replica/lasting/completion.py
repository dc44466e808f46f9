"""Adds a lasting change to each reset and repair that affects only the running host."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial

from multicast_harness._internal.engine.netns.workloads.paths import Path
from multicast_harness._internal.ingest.bundles import Member
from ..kernel_state.comparison import HostNetworkState
from ..kernel_state.model import DeviceChange, HostState, StateClass, Suspect
from .firewalls import lasting_repairs
from .moved_nodes import join_moved_addresses
from .network import lasting_setting
from .nodes import RecordedNode


def with_lasting_changes(
    name: str,
    suspects: Sequence[Suspect],
    recorded: Iterable[tuple[HostNetworkState, HostState, Sequence[Member]]],
) -> list[Suspect]:
    """Return the suspects of a host with their lasting changes. ``recorded`` describes all hosts."""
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
        elif reset.commands and reset.lasting is None:
            reset = replace(reset, lasting=lasting_setting(node, suspect, reset))
            if repairs is not None:
                repairs = partial(_setting_repairs, node, suspect, repairs)
        completed.append(replace(suspect, reset=reset, repairs=repairs))
    return completed


def _setting_repairs(
    node: RecordedNode,
    suspect: Suspect,
    repairs: Callable[[Sequence[Path]], Sequence[DeviceChange]],
    paths: Sequence[Path],
) -> list[DeviceChange]:
    """Return the repairs of a setting other than a firewall rule, each with its lasting change."""
    completed = []
    for change in repairs(paths):
        lasting = lasting_setting(node, suspect, change)
        completed.append(replace(change, lasting=lasting))
    return completed
