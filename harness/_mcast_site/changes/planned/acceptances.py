"""Find the losses of connectivity that are the purpose of a fix, and that ``rehearse`` must accept."""

from pathlib import Path

from _mcast.engine.batch.coordinator import Batch
from _mcast.errors import HarnessError
from _mcast_site.emit.comparison import UNTAGGED_VLAN
from _mcast_site.ingest.draft.hosts.uplinks import possible_host_names
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import FilePatch, SiteChange, SwitchCommands
from _mcast_site.model.names import match_device_name, match_port_name
from ..change_check.inputs.snapshot_files import read_snapshots
from ..change_check.losses import ConnectivityLoss
lazy from ..change_check.gate import ChangeCheck
lazy from ..change_check.needs_check import CheckScope, NeedOptions

_REPLACED = frozenset({UNTAGGED_VLAN, "mode", "lacp"})
"""The port settings whose old value cannot stay beside the new value."""


def intended_losses(change: SiteChange, old: Path, new: Path) -> list[ConnectivityLoss]:
    """Return the losses of the wrong address, card, VLAN or LAG mode that a written fix replaces.

    Any other loss is a side effect, which the rehearsal must still report.
    """
    hosts = [edit.device for edit in change.edits if isinstance(edit, FilePatch) and _removes_lines(edit)]
    ports: dict[str, list[str]] = {}
    for edit in change.edits:
        if isinstance(edit, SwitchCommands):
            ports[edit.device] = [key.port for key, _ in edit.intended if key.name in _REPLACED]
            ports[edit.device] += edit.replaced_ports
    if not hosts and not any(ports.values()):
        return []
    try:
        before, after = read_snapshots(old, new, options=change.options)
        check = ChangeCheck(before, after, needs=NeedOptions(scope=CheckScope.STATES))
        result = check.run(Batch(), lambda *_: None)
    except HarnessError:  # The rehearsal reports the same error.
        return []
    losses = []
    for loss in result.losses:
        has_other_cards = _members(before, loss) != _members(after, loss)
        is_replaced = (loss.address or has_other_cards) and match_device_name(loss.device, hosts)
        if loss.port and (is_replaced or match_port_name(loss.port, ports.get(loss.device, ()))):
            losses.append(loss)
    return losses


def _members(site: Site, loss: ConnectivityLoss) -> set[str]:
    """Return the ports of the bridge that has a loss, and the members of the bonds among these ports."""
    members = set()
    for host in site.hosts:
        if not match_device_name(loss.device, possible_host_names(host)):
            continue
        interfaces = host.device.network.interfaces
        for name, interface in interfaces.items():
            master = interfaces.get(interface.master)
            if master is not None and loss.port in {master.name, master.master}:
                members.add(name)
    return members


def _removes_lines(patch: FilePatch) -> bool:
    return any(hunk.removed for hunk in patch.hunks)
