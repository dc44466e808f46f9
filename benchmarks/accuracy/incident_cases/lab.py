"""A lab whose ports lose their carrier and whose nodes reboot, with a record of every such event.

Nothing here waits. Delayed actions are queued, and ``run_due_actions`` runs them.
"""

import sched
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass

from benchmarks.accuracy.diagnosis_cases import host_files
from benchmarks.accuracy.diagnosis_cases.lab import AGENT, Lab, Machine, ip_batch, shell
from benchmarks.accuracy.diagnosis_cases.sites import Card, Host, Port
from benchmarks.accuracy.incident_cases.cases import BULK, Case

FORWARD_DELAYS_S = 30
LINK_UP_S, COROSYNC_START_S = 4, 8
"""The times from the start of the kernel to the carrier and to the start of corosync."""
_POWER_OFF = """
for pid in $(cat /run/corosync.pid /run/corosync-qdevice/*.pid); do kill -KILL "$pid"; done
rm -rf /dev/shm/* /run/corosync.pid /run/corosync-qdevice/*; ip neigh flush all
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Event:
    """An event on a node or switch. ``subject`` is a port or a peer, and ``cause`` is the event's reason."""

    at_s: float
    kind: str
    device: str
    subject: str = ""
    cause: str = ""


class IncidentLab(Lab):
    def __init__(self, case: Case) -> None:
        super().__init__(case.site)
        self.case = case
        self.events: list[Event] = []
        self.stopped: set[str] = set()
        """The nodes that have been reset, and whose corosync has not started again."""
        self.on_reset: dict[str, Callable[[], None]] = {}
        self._queue = sched.scheduler()
        self._down_causes: defaultdict[str, set[str]] = defaultdict(set)
        self._silent: set[str] = set()
        self._blocked_until_s: dict[str, float] = {}

    def record(self, kind: str, device: str, subject: str = "", cause: str = "") -> None:
        event = Event(at_s=time.monotonic(), kind=kind, device=device, subject=subject, cause=cause)
        self.events.append(event)

    def schedule(self, delay_s: float, action: Callable[..., None], *arguments: object) -> None:
        self._queue.enter(delay_s, 0, action, arguments)

    def run_due_actions(self) -> bool:
        """Run the actions that are due, and return whether any remain."""
        return self._queue.run(blocking=False) is not None

    def start(self, machine: Machine) -> None:
        if machine.host is self.site.qnetd:
            super().start(machine)
            return
        # Locked memory and application messages would take most of the lab's CPU time. Only a congested
        # link needs the messages, for its retransmit lists.
        script = "setpriv --bounding-set -ipc_lock,-sys_resource corosync -f & "
        if self.site.qnetd:
            script += "until corosync-cmapctl totem; do sleep 0.5; done; corosync-qdevice; "
        if self.case.kind == BULK:
            script += f"{AGENT} send_messages 1000; "
        machine.spawn(script + "wait")
        self.stopped.discard(machine.host.name)

    def _update_port(self, port: Port) -> None:
        """Set the state of a port. A port that has a carrier but does not forward is outside its bridge."""
        state = "down" if self._down_causes[port.device] else "up"
        if port.trunk:
            shell(ip_batch([f"link set {port.device}v{vlan} {state}" for vlan in port.trunk]))
            return
        is_blocked = time.monotonic() < self._blocked_until_s.get(port.device, 0)
        master = f"master {self.site.switch_of(port).bridge(port.vlan)}"
        if is_blocked or port.device in self._silent:
            master = "nomaster"
        shell(f"ip link set {port.device} {master} {state}")

    def drop_carrier(self, port: Port, cause: str) -> None:
        if not self._down_causes[port.device]:
            self.record("carrier-down", port.switch, port.name, cause)
        self._down_causes[port.device].add(cause)
        self._update_port(port)

    def restore_carrier(self, port: Port, cause: str) -> None:
        self._down_causes[port.device].remove(cause)
        if self._down_causes[port.device]:
            return
        self.record("carrier-up", port.switch, port.name, cause)
        if not port.portfast:
            self._blocked_until_s[port.device] = time.monotonic() + FORWARD_DELAYS_S
            self.schedule(FORWARD_DELAYS_S, self._update_port, port)
        self._update_port(port)

    def set_silent(self, port: Port, *, is_silent: bool) -> None:
        """Make a port drop or forward all frames, without a change of its carrier."""
        if is_silent:
            self._silent.add(port.device)
        else:
            self._silent.remove(port.device)
        self._update_port(port)

    def remove_address(self, host: Host, card: Card) -> None:
        self.machines[host.name].run(f"ip address del {card.address}/24 dev {card.interface}")

    def restore_address(self, host: Host, card: Card) -> None:
        commands = [f"address replace {card.address}/24 dev {card.interface}"]
        if self.case.uses_dhcp and card is self.case.card:
            commands[0] += " valid_lft 86400 preferred_lft 86400"
        if card is host.cards[-1]:
            commands.append(f"route replace default via {host_files.gateway(host)}")
        self.machines[host.name].run(ip_batch(commands))

    def reset(self, host: Host, cause: str) -> None:
        """Kill a node's corosync and drop its links. Both return when the node has booted."""
        if host.name in self.stopped:
            return
        self.stopped.add(host.name)
        self.record("reset", host.name, cause=cause)
        machine, boot_s = self.machines[host.name], self.case.boot_s
        machine.run(_POWER_OFF, check=False)
        for card in host.cards:
            self.drop_carrier(card.port, "reset")
            self.schedule(boot_s + LINK_UP_S, self.restore_carrier, card.port, "reset")
        if host.name in self.on_reset:
            self.on_reset[host.name]()
        self.schedule(boot_s, self.record, "boot", host.name)
        self.schedule(boot_s + COROSYNC_START_S, self.start, machine)
