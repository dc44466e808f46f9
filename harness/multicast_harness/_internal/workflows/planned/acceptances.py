"""Find the losses of connectivity that are the purpose of a fix, and that ``rehearse`` must accept."""

from __future__ import annotations

from pathlib import Path

from multicast_harness._internal.engine.batch.coordinator import Batch
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.site.changes import FilePatch, SiteChange, SwitchCommands
from multicast_harness._internal.site.names import match_device_name, match_port_name
from multicast_harness._internal.workflows.emit.comparison import UNTAGGED_VLAN
from multicast_harness._internal.workflows.rollout.gate import ChangeCheck
from multicast_harness._internal.workflows.rollout.inputs.snapshot_files import read_snapshots
from multicast_harness._internal.workflows.rollout.losses import ConnectivityLoss
from multicast_harness._internal.workflows.rollout.needs_check import NeedOptions

_REPLACED = frozenset({UNTAGGED_VLAN, "lacp"})
"""The port settings whose old value cannot stay beside the new value."""


def intended_losses(change: SiteChange, old: Path, new: Path) -> list[ConnectivityLoss]:
    """Return the losses of the wrong address, VLAN or LAG mode that a written fix replaces.

    Any other loss is a side effect, which the rehearsal must still report.
    """
    hosts = [edit.device for edit in change.edits if isinstance(edit, FilePatch) and _removes_lines(edit)]
    ports: dict[str, list[str]] = {}
    for edit in change.edits:
        if isinstance(edit, SwitchCommands):
            ports[edit.device] = [key.port for key, _ in edit.intended if key.name in _REPLACED]
    if not hosts and not any(ports.values()):
        return []
    try:
        check = ChangeCheck(*read_snapshots(old, new), needs=NeedOptions(checks_order=False))
        result = check.run(Batch(), lambda *_: None)
    except HarnessError:  # The rehearsal reports the same error.
        return []
    losses = []
    for loss in result.losses:
        is_replaced_address = loss.address and match_device_name(loss.device, hosts)
        if loss.port and (is_replaced_address or match_port_name(loss.port, ports.get(loss.device, ()))):
            losses.append(loss)
    return losses


def _removes_lines(patch: FilePatch) -> bool:
    return any(hunk.removed for hunk in patch.hunks)
