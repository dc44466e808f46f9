"""Stand-ins for Proxmox VE's HA services, their watchdog and ha-manager, which follow LRM.pm and CRM.pm.

All guests count as HA guests. Only the master and an LRM that has a guest open the watchdog. A stopped LRM
leaves its guests frozen, and the guests never move.
"""

import time
from dataclasses import dataclass

from benchmarks.agreement.runbook_lab import system
from benchmarks.agreement.runbook_lab.stand_ins import reject
from benchmarks.agreement.runbook_lab.stand_ins.pmxcfs import NOT_RUNNING, ClusterFiles
from benchmarks.agreement.runbook_lab.stand_ins.systemd import Unit
from benchmarks.agreement.runbook_lab.system import Result

_ROUND_S = 10
_WATCHDOG_S = 60
_CRM_STOP_TIMEOUT_S = 65


@dataclass(kw_only=True)
class _Manager(Unit):
    """The LRM or the CRM of a node."""

    files: ClusterFiles
    has_watchdog: bool = False
    fed_s: float = 0

    def run_round(self) -> None:
        """Renew the lock in /etc/pve, and feed the watchdog if that succeeds."""
        if self.state in {"active", "deactivating"} and self.files.is_writable and self.can_take_lock():
            self.has_watchdog, self.fed_s = True, time.monotonic()

    def can_take_lock(self) -> bool:
        return True

    def masters(self) -> list[_Manager]:
        managers = (copy.host.services.units["pve-ha-crm"] for copy in self.files.partition())
        return [manager for manager in managers if manager.has_watchdog]


class _LocalManager(_Manager):
    def can_take_lock(self) -> bool:
        return self.has_watchdog or bool(self.files.guests(self.files.host.name))

    def stop(self) -> None:
        # The unit has no stop timeout, and the LRM keeps its watchdog until a master has frozen its guests.
        while self.has_watchdog:
            time.sleep(_ROUND_S)
            if self.files.is_writable and self.masters():
                self.has_watchdog = False


class _ClusterManager(_Manager):
    def can_take_lock(self) -> bool:
        return self.has_watchdog or not self.masters()

    def stop(self) -> None:
        time.sleep(1)
        # A master without quorum is killed, and its watchdog keeps running.
        if self.has_watchdog and system.wait_until(lambda: self.files.is_writable, _CRM_STOP_TIMEOUT_S):
            self.has_watchdog = False


class HighAvailability:
    """The HA services of a node. An expired watchdog is appended to ``incidents``, and resets nothing."""

    def __init__(self, files: ClusterFiles, incidents: list[str]) -> None:
        self._files = files
        self._incidents = incidents
        earlier = ("pve-cluster", "corosync")
        self._crm = _ClusterManager(name="pve-ha-crm", files=files, wants=("pve-cluster",), after=earlier)
        self._lrm = _LocalManager(
            name="pve-ha-lrm",
            files=files,
            wants=("pve-cluster", "pve-ha-crm"),
            after=(*earlier, "pve-ha-crm"),
        )
        files.host.services.add(self._crm, self._lrm)
        system.start_thread(self._run)

    def _run(self) -> None:
        while True:
            time.sleep(_ROUND_S / 2)
            for manager in (self._crm, self._lrm):
                manager.run_round()
                if manager.has_watchdog and time.monotonic() - manager.fed_s >= _WATCHDOG_S:
                    manager.has_watchdog = False
                    self._incidents.append(
                        f"the watchdog of {manager.name} expired on {self._files.host.name}"
                    )
                    system.log(self._incidents[-1])

    def ha_manager(self, arguments: list[str]) -> Result:
        if arguments != ["status"]:
            return reject("ha-manager", arguments)
        if not self._files.is_mounted:
            return NOT_RUNNING
        name = self._files.host.name
        lines = ["quorum OK" if self._files.is_writable else f"quorum No quorum on node '{name}'!"]
        lines += [f"master {crm.files.host.name} (active, {time.ctime()})" for crm in self._crm.masters()]
        services = []
        for copy in self._files.partition():
            node, manager = copy.host.name, copy.host.services.units["pve-ha-lrm"]
            state = "active" if manager.has_watchdog else "idle"
            lines.append(f"lrm {node} ({state if manager.is_active else 'restart mode'}, {time.ctime()})")
            guest_state = "started" if manager.is_active else "freeze"
            services += [f"service {guest} ({node}, {guest_state})" for guest in copy.guests(node)]
        return Result(0, "\n".join([*lines, *services]) + "\n")
