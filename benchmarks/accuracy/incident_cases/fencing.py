"""Follow each node's membership and quorum in corosync's log, and fence nodes accordingly.

With Proxmox VE, a watchdog resets a node 60 s after it has lost quorum. With Pacemaker, a node that has
quorum resets the peers that have left its ring.
"""

import re
import time
from dataclasses import dataclass, field

from benchmarks.accuracy.diagnosis_cases.lab import Machine
from benchmarks.accuracy.diagnosis_cases.sites import Host
from benchmarks.accuracy.incident_cases.cases import PROXMOX
from benchmarks.accuracy.incident_cases.lab import Event, IncidentLab

MEMBERS = re.compile(r"\[QUORUM\] Members\[\d+\]:([ \d]*)")
_WATCHDOG_S = 60
_SCHEDULER_S, _ELECTION_S, _FENCE_AGENT_S = 1, 5, 5
_RACE_DELAY_S = 15
"""The delay that decides the race between two nodes that both have quorum. The victim loses it."""


@dataclass(slots=True, kw_only=True)
class _View:
    """The state of one corosync process."""

    members: set[str] = field(default_factory=set)
    lost_at_s: dict[str, float] = field(default_factory=dict)
    """The peers that have left and have not been fenced."""
    is_quorate: bool = False
    changed_s: float | None = None
    """The time of the last change of quorum. It is None until the node has had quorum."""


class Fencing:
    def __init__(self, lab: IncidentLab) -> None:
        self._lab = lab
        self._hosts = {host.name: host for host in lab.site.nodes}
        self._views = {name: _View() for name in self._hosts}
        self._read_lines = dict.fromkeys(self._hosts, 0)

    @property
    def is_whole(self) -> bool:
        return all(view.is_quorate and view.members == set(self._hosts) for view in self._views.values())

    def follow_logs(self) -> None:
        for machine in self._lab.nodes:
            name = machine.host.name
            for at_s, text in machine.log[self._read_lines[name] :]:
                self._read_lines[name] += 1
                self._read_line(machine, at_s, text)
            if name in self._lab.stopped:
                self._views[name] = _View()

    def _read_line(self, machine: Machine, at_s: float, text: str) -> None:
        name = machine.host.name
        view = self._views[name]

        def record(kind: str, peer: str = "") -> None:
            self._lab.events.append(Event(at_s=at_s, kind=kind, device=name, subject=peer))

        if "primary component" in text:
            view.is_quorate, view.changed_s = "non-primary" not in text, at_s
            record("quorum-gained" if view.is_quorate else "quorum-lost")
        elif found := MEMBERS.search(text):
            members = {host.name for host in self._hosts.values() if str(host.nodeid) in found[1].split()}
            for peer in sorted(view.members - members):
                view.lost_at_s[peer] = at_s
                record("peer-lost", peer)
            for peer in sorted(members - view.members - {name}):
                view.lost_at_s.pop(peer, None)
                record("peer-joined", peer)
            view.members = members

    def act(self) -> None:
        now_s = time.monotonic()
        for name, view in self._views.items():
            if view.changed_s is None:
                continue
            if self._lab.case.stack == PROXMOX:
                if not view.is_quorate and now_s > view.changed_s + _WATCHDOG_S:
                    self._lab.reset(self._hosts[name], "watchdog")
            elif view.is_quorate and name == min(view.members) and now_s > view.changed_s + _ELECTION_S:
                self._request_fencing(name, view, now_s)

    def _request_fencing(self, name: str, view: _View, now_s: float) -> None:
        case = self._lab.case
        for peer, lost_s in list(view.lost_at_s.items()):
            if now_s < lost_s + _SCHEDULER_S:
                continue
            del view.lost_at_s[peer]
            delay_s = _FENCE_AGENT_S
            if len(self._hosts) == 2 and name == case.victim.name:
                delay_s += _RACE_DELAY_S
            self._lab.record("fence-request", name, peer)
            self._lab.schedule(delay_s, self._fence, name, view, self._hosts[peer])

    def _fence(self, name: str, view: _View, target: Host) -> None:
        # The request is lost if its sender has been reset in the meantime.
        if self._views[name] is view:
            self._lab.record("fence-done", name, target.name)
            self._lab.reset(target, "peer")
