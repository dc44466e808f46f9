"""Collection of the recent corosync, kernel, cluster and service logs, and of the journal around failures.

Each log has several possible sources, and the first source with any lines is used. A fenced node has
rebooted, so sources that survive a reboot come first.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime, timedelta

from _mcast.secrets import redact_journal, redact_log
from .items import Ask, Item, ListingCommand, Message, Scrubber, request, run_commands, summarise
from .node import Node
from .windows import FAILURE, Window, choose_windows, timestamp_pattern

_TIMEOUT_S = 60.0
_JOURNALCTL = ("journalctl", "--no-pager", "--reverse", "--output=short-iso-precise")
_SYSLOG_FILES = ("/var/log/syslog", "/var/log/messages")
_COROSYNC = ("corosync", "corosync-qdevice", "corosync-qnetd")
_CLUSTER = (
    "watchdog-mux", "watchdog", "pve-ha-crm", "pve-ha-lrm", "pmxcfs", "sbd", "pacemakerd",
    "pacemaker-controld", "pacemaker-fenced", "pacemaker-schedulerd", "crmd", "stonith-ng", "pengine",
    "dlm_controld", "Keepalived", "Keepalived_vrrp", "systemd-shutdown", "shutdown", "reboot",
    "pacemaker-based", "pacemaker-attrd", "pacemaker-execd", "cib", "attrd", "lrmd", "fenced",
)  # fmt: skip
_SYSTEMD = ("systemd", "systemd-logind", "systemd-journald")
_SYSTEMD_EVENTS = (
    r"systemd\[1\]: .*(?i:corosync|pacemaker|keepalived|watchdog|pve-ha|pve-cluster|\bsbd\b|reboot|kexec"
    r"|shut(?:ting )?down|power[- ]?off|startup finished|in system mode|networking|time has been changed)"
    r"|systemd-logind\[\d+\]: .*(?i:reboot|power|shut|halt|suspend)|systemd-journald\S*: Journal st"
)
_SERVICES = (
    "NetworkManager", "systemd-networkd", "dhclient", "dhcpcd", "avahi-daemon", "ifup", "ifdown", "ifreload",
    "networking", "vzdump", "pvescheduler", "pvedaemon", "pvesr", "qm", "pct",
)  # fmt: skip
_SERVICE_UNITS = r"systemd\[1\]: .*(?i:network|vswitch|backup|borg|restic|rsync|rclone|syncoid|replicat)"
_API_LOGIN = "> successful auth for user "
"""Matches the logins to Proxmox VE, with which a monitoring system would fill the size limit."""
_BOOT_MARKER = r"^-- (?:Boot|Reboot) "
_NOT_A_NOTE = r"^(?!-- (?:Logs begin|Journal begins|No entries))"
_PARTIAL_JOURNAL = re.compile(r"not seeing messages from|insufficient permissions")
_ISO_TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?")
_SYSLOG_TIME = re.compile(r"([A-Z][a-z]{2}) +(\d\d?) (\d\d):(\d\d):(\d\d)")
_MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


@dataclass(frozen=True, slots=True, kw_only=True)
class LogLimits:
    """The time span to collect, and the maximum size of each log."""

    period_s: float
    max_bytes: int


@dataclass(frozen=True, slots=True, kw_only=True)
class _Source:
    """A log file or a command, and the regular expression that selects its lines."""

    file: str = ""
    arguments: tuple[str, ...] = ()
    keep: str = ""
    note: str = ""
    scrub: Scrubber = redact_log


def collect_logs(ask: Ask, node: Node, limits: LogLimits) -> Iterator[Item]:
    """Yield the logs of the whole period, the list of boots, and the journal around each failure."""
    since = node.time - timedelta(seconds=limits.period_s)
    failures: list[datetime] = []
    for name, sources in _sources(node, since).items():
        item = _read_first(ask, node, f"logs/{name}", sources, since, limits.max_bytes)
        if name in {"corosync.log", "cluster.log"}:
            failures += _failure_times(item.text or "", node.time)
        yield item
    has_journal = node.has_persistent_journal or node.has_volatile_journal
    skipped = None if has_journal else ("absent", "there is no journal")
    boots = ListingCommand(key="boots.txt", skipped=skipped)
    for item in run_commands(ask, [boots]):
        failures += _ends_of_boots(item.text or "", node.time)
        yield item
    if windows := choose_windows(failures, since):
        yield _read_windows(ask, node, windows, limits.max_bytes)


def _read_first(ask: Ask, node: Node, path: str, sources: list[_Source], since: datetime, limit: int) -> Item:
    attempts = []
    for source in sources:
        attempts.append(_read(ask, node, path, source, since, limit))
        if attempts[-1].text:
            break
    return _choose(attempts)


def _failure_times(text: str, now: datetime) -> Iterator[datetime]:
    for match in FAILURE.finditer(text):
        start = text.rfind("\n", 0, match.start()) + 1
        if (time := _line_time(text[start : match.start()], now)) is not None:
            yield time.astimezone(now.tzinfo)


def _ends_of_boots(text: str, now: datetime) -> Iterator[datetime]:
    """Yield the time of the last entry of each earlier boot. A node that crashes logs no failure."""
    for line in text.splitlines():
        stamps = _ISO_TIME.findall(line)
        if stamps and line.lstrip().startswith("-") and (time := _line_time(stamps[-1], now)) is not None:
            yield time


def _read_windows(ask: Ask, node: Node, windows: list[Window], limit: int) -> Item:
    """Return the messages in the windows that the other logs do not contain."""
    path, since = "logs/journal.log", windows[0][0]
    is_new = rf"(?!-- |.*(?:{_written_by((*_COROSYNC, *_CLUSTER, *_SERVICES, 'kernel'))}"
    is_new += rf"|{_SYSTEMD_EVENTS}|{_SERVICE_UNITS}))"
    if not node.has_persistent_journal:
        keep = rf"^(?={timestamp_pattern(windows, _MONTHS)}){is_new}"
        files = [_Source(file=file, keep=keep, scrub=redact_journal) for file in _SYSLOG_FILES]
        item = _read_first(ask, node, path, files, since - timedelta(minutes=1), limit)
        if item.text or not node.has_volatile_journal:
            return item
    parts = []
    for start, end in windows:
        period = (f"--since=@{start.timestamp():.0f}", f"--until=@{end.timestamp():.0f}")
        source = _Source(arguments=(*_JOURNALCTL, *period), keep=f"^{is_new}", scrub=redact_journal)
        parts.append(_read(ask, node, path, source, since, limit // len(windows)))
        if parts[-1].status not in {"ok", "truncated"}:
            break
    text = "".join(part.text or "" for part in parts)
    if not text:
        return parts[-1]
    gap = next((part for part in parts if part.is_gap), None)
    command = shlex.join((*_JOURNALCTL, "--since=START", "--until=END"))
    # The windows only add context, so a shortened window cannot hide a failure.
    return Item(path=path, command=command, status="ok", detail=gap.detail if gap else "", text=text)


def _choose(attempts: list[Item]) -> Item:
    """Return the log from the first source with any lines, or else the most informative empty result."""
    gap = next((item for item in attempts if item.is_gap), None)
    last = attempts[-1]
    if not last.text:
        return gap or next((item for item in attempts if item.status == "ok"), attempts[0])
    if gap is not None and last.status == "ok" and last.detail:  # a source that lacks earlier boots
        return replace(
            last, status="truncated", detail=f"{last.detail}; {gap.file or 'journal'}: {gap.detail}"
        )
    return last


def _written_by(programs: tuple[str, ...]) -> str:
    return rf" (?:{'|'.join(programs)})(?:\[\d+\])?: "


def _sources(node: Node, since: datetime) -> dict[str, list[_Source]]:
    def ordered(matches: list[str], keep: str, files: list[_Source]) -> list[_Source]:
        journal = _Source(arguments=(*_JOURNALCTL, f"--since=@{since.timestamp():.0f}", *matches), keep=keep)
        if node.has_persistent_journal:
            return [journal, *files]
        volatile = replace(journal, note="the journal covers only the current boot")
        return [*files, volatile] if node.has_volatile_journal else files

    def identifiers(programs: tuple[str, ...]) -> list[str]:
        return [f"SYSLOG_IDENTIFIER={program}" for program in programs]

    def syslog(keep: str, *others: str) -> list[_Source]:
        return [_Source(file=file, keep=keep) for file in (*others, *_SYSLOG_FILES)]

    log_files = [_Source(file=file) for file in node.corosync_values("logfile") if file.startswith("/")]
    corosync = ordered(identifiers(_COROSYNC), _NOT_A_NOTE, syslog(_written_by(_COROSYNC)))
    prefers_file = "yes" in node.corosync_values("to_logfile") and (
        "no" in node.corosync_values("to_syslog") or not node.has_persistent_journal
    )
    cluster = f"{_written_by(_CLUSTER)}|{_SYSTEMD_EVENTS}"
    dmesg = _Source(arguments=("dmesg", "--time-format=iso"), note="dmesg covers only the current boot")
    services = rf"^(?!.*(?:{_SYSTEMD_EVENTS}|{_API_LOGIN})).*(?:{_written_by(_SERVICES)}|{_SERVICE_UNITS})"
    of_services = ordered(identifiers((*_SERVICES, "systemd")), services, syslog(services))
    return {
        "corosync.log": [*log_files, *corosync] if prefers_file else [*corosync, *log_files],
        # --dmesg would limit the journal to the current boot.
        "kernel.log": [
            *ordered(["_TRANSPORT=kernel"], _NOT_A_NOTE, syslog(" kernel: ", "/var/log/kern.log")),
            dmesg,
        ],
        "cluster.log": ordered(
            identifiers(_CLUSTER + _SYSTEMD), f"{cluster}|{_BOOT_MARKER}", syslog(cluster)
        ),
        "services.log": [replace(source, scrub=redact_journal) for source in of_services],
    }


def _read(ask: Ask, node: Node, path: str, source: _Source, since: datetime, limit: int) -> Item:
    if source.file:
        arguments = {"path": source.file, "since_s": since.timestamp()}
        (reply,) = ask([request("read_log", _TIMEOUT_S, keep=source.keep, limit=limit, **arguments)])
    else:
        reply = _run(ask, source, limit)
    status, detail, text = reply["status"], reply.get("detail") or source.note, reply.get("text")
    if text:
        is_journal = source.arguments[:1] == ("journalctl",)
        recent = _oldest_first(text) if is_journal else _lines_since(text, since, node.time)
        if source.file and len(recent) < len(text):  # only lines older than --since were cut
            status, detail = "ok", ""
        text = source.scrub(recent)
    return Item(
        path=path,
        file=source.file,
        command=shlex.join(source.arguments),
        status=status,
        detail=detail,
        text=text if status in ("ok", "truncated") else None,
    )


def _run(ask: Ask, source: _Source, limit: int) -> Message:
    def run(arguments: list[str]) -> Message:
        return ask([request("run", _TIMEOUT_S, arguments=arguments, keep=source.keep, limit=limit)])[0]

    reply = run(list(source.arguments))
    if "Unknown output format" in reply.get("errors", ""):  # before systemd 234
        reply = run([argument.removesuffix("-precise") for argument in source.arguments])
    errors = reply.get("errors", "")
    if _PARTIAL_JOURNAL.search(errors) or "not permitted" in errors:
        return {"status": "unreadable", "detail": "Permission denied"}
    if reply.get("code") and errors:
        return {"status": "failed", "detail": summarise(errors)}
    return reply


def _oldest_first(text: str) -> str:
    """Restore the chronological order of journal entries.

    The journal is read backwards, so that the size limit drops the oldest entries. Boot markers lose their
    boot ID, because it would refer to the wrong boot after the reversal.
    """
    entries = re.split(r"\n(?![ \t])", text.removesuffix("\n"))
    return "".join(
        "-- Reboot --\n" if entry.startswith("-- Boot ") else f"{entry}\n" for entry in entries[::-1]
    )


def _lines_since(text: str, since: datetime, now: datetime) -> str:
    """Remove the leading lines that are older than ``since``. Text without timestamps is kept."""
    has_older_lines = False
    for line in re.finditer(r"(?m)^.{1,40}", text):
        time = _line_time(line[0], now)
        if time is not None and time >= since:
            return text[line.start() :] if has_older_lines else text
        has_older_lines = has_older_lines or time is not None
    return "" if has_older_lines else text


def _line_time(line: str, now: datetime) -> datetime | None:
    with suppress(ValueError):
        if (match := _ISO_TIME.match(line)) is not None:
            time = datetime.fromisoformat(match[0])
            return time if time.tzinfo else time.replace(tzinfo=now.tzinfo)
        if (match := _SYSLOG_TIME.match(line)) is not None:
            month, (day, hour, minute, second) = _MONTHS.index(match[1]) + 1, map(int, match.groups()[1:])
            tomorrow = now + timedelta(days=1)
            year = tomorrow.year - ((month, day) > (tomorrow.month, tomorrow.day))
            return datetime(year, month, day, hour, minute, second, 999_999, now.tzinfo)
    return None
