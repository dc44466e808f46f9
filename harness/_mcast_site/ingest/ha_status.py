"""Derive from ``ha-manager status`` which nodes of Proxmox VE have an armed watchdog.

Only an active resource manager and the master open the watchdog. A node on which both are idle is not reset
when it loses quorum, but it becomes active as soon as an HA guest moves to it.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from ..model.names import match_device_name
from .bundles import Inputs, MemberKind
from .outputs.hosts.system import HA_MANAGER, HA_SERVICE
from .service_inputs import read_text

_COMMAND = "ha-manager status"
_HEADER = "quorum OK"
_STANDBY = "fencing standby (CRM watchdog standby)"
"""Since pve-ha-manager 5.1.3, the status has this row whenever no master is active."""
_MAX_BYTES = 1_000_000


@dataclass(frozen=True, slots=True, kw_only=True)
class HaStatus:
    """The nodes whose watchdog is not armed, and the node and the ID of each HA guest.

    The default value stands for an unknown status, in which all watchdogs count as armed.
    """

    idle_nodes: frozenset[str] = frozenset()
    guests: tuple[tuple[str, str], ...] = ()

    def armed_nodes(self, nodes: Iterable[str]) -> tuple[str, ...] | None:
        """Return those of some nodes whose watchdog is armed, or None if that applies to all nodes."""
        if not self.idle_nodes:
            return None
        return tuple(node for node in nodes if node not in self.idle_nodes)


def read_ha_status(inputs: Inputs, nodes: Sequence[str]) -> HaStatus:
    """Return the status of some nodes. A node is idle only if all reports in the input agree."""
    statuses = [_parse(lines, nodes) for lines in _reports(inputs)]
    if not statuses:
        return HaStatus()
    idle_nodes = frozenset(nodes)
    guests: set[tuple[str, str]] = set()
    for status in statuses:
        idle_nodes &= status.idle_nodes
        guests.update(status.guests)
    return HaStatus(idle_nodes=idle_nodes, guests=tuple(sorted(guests)))


def _reports(inputs: Inputs) -> Iterator[list[str]]:
    """Yield the lines of each report from a node with quorum. Any other node has an outdated status."""
    for member in inputs.members:
        is_loose_text = not member.command and member.kind in {MemberKind.OUTPUT, MemberKind.OTHER}
        if member.size > _MAX_BYTES or not (member.command == _COMMAND or is_loose_text):
            continue
        lines = read_text(member).strip().split("\n")
        # A pasted report may be an excerpt, so only a collected one shows that a cluster does not use HA.
        is_excerpt = is_loose_text and not any(map(HA_MANAGER.match, lines))
        if _HEADER in lines and not is_excerpt:
            yield lines


def _parse(lines: Sequence[str], nodes: Sequence[str]) -> HaStatus:
    if list(lines) in ([_HEADER], [_HEADER, _STANDBY]):  # The cluster has never had an HA guest.
        return HaStatus(idle_nodes=frozenset(nodes))
    idle, active = set(), set()
    guests = []
    for line in lines:
        if manager := HA_MANAGER.match(line):
            node = match_device_name(manager["node"], nodes)
            if manager["state"] != "idle":
                active.add(node)
            elif manager["role"] == "lrm":
                idle.add(node)
        elif service := HA_SERVICE.match(line):
            node = match_device_name(service["node"], nodes)
            active.add(node)  # The resource manager becomes active in its next round.
            guests.append((node, service["guest"]))
    return HaStatus(idle_nodes=frozenset(idle - active).intersection(nodes), guests=tuple(guests))
