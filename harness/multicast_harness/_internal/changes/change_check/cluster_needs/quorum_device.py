"""Recognise a new quorum device whose server the input shows."""

from __future__ import annotations

from collections.abc import Sequence

from multicast_harness._internal.changes.needs.delivery import Health
from multicast_harness._internal.changes.needs.state import parse_address
from multicast_harness._internal.ingest.configs.linux.cluster import clause_key
from multicast_harness._internal.site.cabling import Cabling
from multicast_harness._internal.site.corosync_keys import HEADER
from multicast_harness._internal.site.neighbours import discover_links
from ..line_diff import SettingChange
from ..needs_check import NeedsCheck

_SERVER_KEYS = frozenset(
    {
        ("quorum.device", HEADER),
        ("quorum.device", "model"),
        ("quorum.device.net", HEADER),
        ("quorum.device.net", "host"),
    }
)


def new_server_lines(needs: NeedsCheck, changes: Sequence[SettingChange]) -> set[tuple[str, int]]:
    """Return the lines that add or move a known, reachable qnetd. The simulation evaluates its votes."""
    old, new, need = needs.old.config, needs.new.config, needs.after.needs.get("qdevice")
    if new.quorum.device is None or len(old.nodes) != len(new.nodes):
        return set()
    if need is None or need.health is not Health.HEALTHY or not _is_known(needs, new.quorum.device.host):
        return set()
    keys = _SERVER_KEYS if old.quorum.device is None else {("quorum.device.net", "host")}
    lines = set()
    for change in changes:
        if change.setting.is_used and clause_key(change.setting.clause) in keys:
            lines.add((change.setting.file, change.setting.line.number))
    return lines


def _is_known(needs: NeedsCheck, server: str) -> bool:
    """Return whether the files of a host outside the cluster, or a port's description, have an address."""
    state, address = needs.new, parse_address(server)
    owner = "" if address is None else state.owner_of(address)
    if not owner or owner in state.setting.nodes:
        return False
    devices = {name: switch.device for name, switch in state.switches.items()}
    is_described = Cabling(devices, discover_links(devices, (), {})).candidates([server])
    return state.hosts[owner].configuration is not None or bool(is_described)
