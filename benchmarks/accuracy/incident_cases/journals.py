"""Write the journal of each node from the record of a lab.

Corosync's lines are real. The other lines come from messages.toml, at the times of the lab's events. The
incident is moved hours before the collection, and the first start of the cluster days before the incident.
"""

import json
import re
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from pathlib import Path
from random import Random

from benchmarks.accuracy.diagnosis_cases.sites import Card, Host
from benchmarks.accuracy.incident_cases import cases
from benchmarks.accuracy.incident_cases.cases import DAY_S, HOUR_S, Case
from benchmarks.accuracy.incident_cases.journalctl import Entry
from benchmarks.accuracy.incident_cases.lab import COROSYNC_START_S, LINK_UP_S, Event

QUIET_S = 6
"""The lab is healthy for this long before the trigger. Earlier lines belong to the first start."""
HISTORY_S = 5 * DAY_S
_MESSAGES = tomllib.loads(Path(__file__).with_name("messages.toml").read_text())
_TEMPLATE = re.compile(r"(\S+) (?:<(\d)>)?([\w/-]+)(\*?): (.*)")
_DRIVERS = ("igb", "ixgbe", "i40e", "e1000e", "tg3", "bnxt_en", "mlx5_core")
_TRANSFERS = {
    cases.PROXMOX: ("vzdump", "vzdump", "migration"),
    cases.PACEMAKER: ("borgmatic", "restic", "rsync"),
}
_KERNELS = {cases.PROXMOX: "6.8.12-4-pve", cases.PACEMAKER: "6.1.0-28-amd64"}
_OPPOSITES = {"quorum-lost": "quorum-gained", "quorum-gained": "quorum-lost", "peer-lost": "peer-joined"}
_LAB_ARTEFACT = re.compile(r"RLIMIT_MEMLOCK|Could not lock memory")
"""Matches the warning that the lab causes by denying locked memory."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Record:
    """The course of an incident. The times of events and lines count from the start of the trigger."""

    collected_s: float
    events: Sequence[Event]
    lines: dict[str, list[tuple[float, str]]]

    @classmethod
    def from_json(cls, stored: dict) -> Record:
        events = [Event(**event) for event in stored["events"]]
        return cls(collected_s=stored["collected_s"], events=events, lines=stored["lines"])

    def list_times(self, kind: str, device: str) -> list[float]:
        return [event.at_s for event in self.events if (event.kind, event.device) == (kind, device)]


def choose_variant(case: Case) -> str:
    """Return the program or the circumstance whose lines accompany the trigger, or "" if there is none."""
    choices = {
        cases.NETWORK: (case.manager,),
        cases.ADDRESS: (case.manager,) if case.uses_dhcp else ("avahi", "ntpd"),
        cases.PAUSE: ("silent", "snapshot", "memory"),
        cases.BULK: _TRANSFERS[case.stack],
    }
    return Random(f"variant {case.seed}").choice(choices.get(case.kind, ("",)))


class _Journal:
    def __init__(self, case: Case, record: Record, host: Host) -> None:
        self._case, self._record, self._host = case, record, host
        self._rng = Random(f"journal {case.seed} {host.name}")
        self._driver = Random(f"driver {case.seed}").choice(_DRIVERS)
        self._trigger_s = record.collected_s - case.age_s
        first_boot_s = self._move(record.lines[host.name][0][0]) - COROSYNC_START_S
        self._boots_s = [first_boot_s, *record.list_times("boot", host.name)]
        self._lines: list[tuple[float, str, str, int | None, str]] = []

    def _move(self, at_s: float) -> float:
        return at_s - self._case.uptime_s if at_s < -QUIET_S else at_s

    def _draw_values(self, card: Card) -> dict[str, object]:
        rng = self._rng
        return {
            "node": self._host.name,
            "nic": card.name,
            "interface": card.interface,
            "address": card.address,
            "prefix": card.network.prefix,
            "pci": f"0000:3b:00.{self._host.cards.index(card)}",
            "kernel": _KERNELS[self._case.stack],
            "machine": Random(self._host.name).randbytes(16).hex(),
            "number": rng.randrange(1100, 60000),
            "digit": rng.randrange(10),
            "guest": rng.randrange(100, 140),
            "short_id": rng.randbytes(4).hex(),
            "task": f"{rng.randrange(2**21):08X}:{rng.randrange(2**27):08X}:{int(self._trigger_s):08X}",
        }

    def _add(self, at_s: float, block: str, within_s: float = inf, **values: object) -> None:
        """Add the lines of a block, except those that follow the event by more than ``within_s``."""
        values = self._draw_values(self._host.cards[0]) | values
        for line in block.splitlines():
            offset, priority, identifier, is_short_lived, template = _TEMPLATE.fullmatch(line).groups()
            if float(offset) > within_s:
                continue
            time_s = at_s + float(offset)
            message = template.format(epoch=f"{self._trigger_s + time_s:.4f}", **values)
            pid = 100000 + int(values["number"]) if is_short_lived else None
            self._lines.append((time_s, priority or "6", identifier, pid, message))

    def _add_link_change(self, at_s: float, table: str, card: Card, *, has_driver_line: bool = True) -> None:
        keys = [self._case.manager]
        if has_driver_line:
            keys.append(self._driver)
        if card.bridge:
            keys.append("bridge")
        for key in keys:
            self._add(at_s, _MESSAGES[table].get(key, ""), **self._draw_values(card))

    def _add_boots(self) -> None:
        for boot_s in self._boots_s:
            for key in ("any", self._case.manager, self._case.stack):
                self._add(boot_s, _MESSAGES["boot"][key])
        for boot_s in self._boots_s[1:]:
            self._add(boot_s, _MESSAGES["boot"]["unclean"])
        for card in self._host.cards:
            self._add_link_change(self._boots_s[0] + LINK_UP_S, "link-up", card)

    def _measure_duration(self, event: Event) -> float:
        """Return how long the state that an event begins has lasted."""
        for later in self._record.events:
            is_opposite = (later.kind, later.subject) == (_OPPOSITES.get(event.kind), event.subject)
            if (
                later.device == event.device
                and later.at_s > event.at_s
                and (is_opposite or later.kind == "reset")
            ):
                return later.at_s - event.at_s
        return inf

    def _add_event(self, event: Event) -> None:
        case, at_s = self._case, self._move(event.at_s)
        for card in self._host.cards:
            if (card.port.switch, card.port.name) != (event.device, event.subject):
                continue
            if event.kind == "carrier-up":
                self._add_link_change(at_s, "link-up", card)
            elif event.cause != "reset":
                # Most drivers log nothing when their own host takes the interface down.
                is_logged = event.cause != "manager" or self._driver in ("e1000e", "mlx5_core")
                self._add_link_change(at_s, "link-down", card, has_driver_line=is_logged)
        if event.device != self._host.name or event.kind == "boot":
            return
        table, duration_s = _MESSAGES.get(event.kind, {}), self._measure_duration(event)
        self._add(at_s, table.get(case.stack, ""), duration_s, peer=event.subject)
        # The watchdog's message often does not reach the disk.
        if event.cause == "watchdog" and self._rng.random() < 0.5:
            self._add(at_s, table["watchdog"])
        master = next(node for node in case.site.nodes if node is not case.victim)
        has_kept_quorum = not self._record.list_times("quorum-lost", master.name)
        if case.stack == cases.PROXMOX and self._host is master and has_kept_quorum:
            self._add(at_s, table.get("master", ""), duration_s, peer=event.subject)

    def _add_activity(self, table: dict[str, str], start_s: float, end_s: float) -> None:
        """Add the start of an activity, and its end unless the node was reset before."""
        minutes, seconds = divmod(round(end_s - start_s) + 3, 60)
        values = self._draw_values(self._host.cards[0]) | {"elapsed": f"00:{minutes:02}:{seconds:02}"}
        phases = {"start": start_s, "end": end_s}
        if any(start_s < reset_s <= end_s for reset_s in self._record.list_times("reset", self._host.name)):
            del phases["end"]
        for phase, at_s in phases.items():
            self._add(at_s, table.get(phase, ""), **values)
            for card in self._host.cards:
                self._add(at_s, table.get(f"{phase}-each", ""), **self._draw_values(card))

    def _add_unrelated_lines(self) -> None:
        case, rng = self._case, self._rng
        start_s = max(self._boots_s[0] + 60, -HISTORY_S)
        # Debian runs the hourly jobs at 17 minutes past the hour.
        first_hour_s = start_s + HOUR_S - (self._trigger_s + start_s - 17 * 60) % HOUR_S
        for hour in range(int((case.age_s - first_hour_s) / HOUR_S) + 1):
            for key in ("any", case.stack):
                self._add(first_hour_s + hour * HOUR_S, _MESSAGES["hourly"][key])
        routine = [*_MESSAGES["routine"].values(), _MESSAGES["guest"][case.stack]]
        for _ in range(int((case.age_s - start_s) / HOUR_S)):
            self._add(rng.uniform(start_s, case.age_s), rng.choice(routine))
        decoys = [*routine, *_MESSAGES["rare"].values(), _MESSAGES["guest"][case.stack]]
        for block in rng.sample(decoys, rng.randint(1, 3)):
            self._add(rng.uniform(-40, 2), block)
        self._add_harmless_backups(start_s)

    def _add_harmless_backups(self, start_s: float) -> None:
        """Add a daily backup. On some nodes it ends shortly before the trigger, or runs during it."""
        case, rng = self._case, self._rng
        backup = _MESSAGES[cases.BULK][rng.choice(_TRANSFERS[case.stack][:2])]
        duration_s = rng.uniform(40, 200)
        at_s = rng.uniform(-20, -2) * HOUR_S
        if rng.random() < 0.25:
            at_s = -duration_s - rng.uniform(20, 200)
        elif rng.random() < 0.2 and self._host is not case.victim and case.kind != cases.BULK:
            at_s = -rng.uniform(10, 30)
        while at_s > start_s:
            self._add_activity(backup, at_s, at_s + duration_s)
            at_s -= DAY_S

    def list_entries(self) -> list[Entry]:
        case, record, name = self._case, self._record, self._host.name
        self._add_boots()
        for at_s, text in record.lines[name]:
            process, _, message = text.partition(": ")
            # The message about a pause contains the time in milliseconds.
            message = re.sub(r"\(@\d+\)", f"(@{(self._trigger_s + at_s) * 1000:.0f})", message)
            if not _LAB_ARTEFACT.search(message):
                self._lines.append((self._move(at_s), "5", process.partition("[")[0], None, message))
        for event in record.events:
            self._add_event(event)
        if self._host is case.victim and (variant := choose_variant(case)):
            self._add_activity(_MESSAGES[case.kind][variant], 0, record.list_times("trigger-end", name)[0])
        self._add_unrelated_lines()
        self._lines.sort(key=lambda line: line[0])
        entries = []
        ends_s = [*record.list_times("reset", name), case.age_s]
        for boot, (boot_s, end_s) in enumerate(zip(self._boots_s, ends_s, strict=True)):
            entries += [self._format_entry(boot, *line) for line in self._lines if boot_s <= line[0] < end_s]
        return entries

    def _format_entry(
        self, boot: int, at_s: float, priority: str, identifier: str, pid: int | None, message: str
    ) -> Entry:
        boot_name = f"{self._case.seed} {self._host.name} {boot}"
        entry = {
            "__REALTIME_TIMESTAMP": str(round((self._trigger_s + at_s) * 1e6)),
            "_BOOT_ID": Random(boot_name).randbytes(16).hex(),
            "_HOSTNAME": self._host.name,
            "_TRANSPORT": "kernel" if identifier == "kernel" else "syslog",
            "PRIORITY": priority,
            "SYSLOG_IDENTIFIER": identifier,
            "MESSAGE": message,
        }
        if identifier == "systemd":
            entry["_PID"] = "1"
        elif identifier != "kernel":
            entry["_PID"] = str(pid or Random(f"{boot_name} {identifier}").randrange(400, 2500))
        return entry


def build_journal(case: Case, record: Record, host: Host) -> list[Entry]:
    return _Journal(case, record, host).list_entries()


def format_journal(entries: Sequence[Entry]) -> str:
    return "".join(f"{json.dumps(entry)}\n" for entry in entries)
