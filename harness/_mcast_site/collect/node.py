"""The initial inspection of a node, which determines the commands that are safe and useful to run on it."""

from __future__ import annotations

import re
import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from .items import Ask, Message, file_texts, read_request, request

_MAX_PROCESSES = 20_000
_PROGRAMS = [
    *(f"{kind}tables{variant}-save" for kind in ("ip", "ip6", "eb") for variant in ("", "-nft", "-legacy")),
    *(f"python3.{minor}" for minor in range(11, 20)),
    "omping",
]
_FILES = (
    "/etc/corosync/corosync.conf",
    "/etc/os-release",
    "/etc/ufw/ufw.conf",
    "/proc/modules",
    "/proc/net/dev",
    "/proc/net/ip_mr_vif",
    "/proc/net/ip6_mr_vif",
    "/proc/net/ip_tables_names",
    "/proc/net/ip6_tables_names",
    "/proc/sys/kernel/random/boot_id",
    "/proc/uptime",
)
_DAEMONS = re.compile(
    r"corosync(?:-qdevic|-qnetd)?|pacemakerd|pmxcfs|pve-ha-...|pve-firewall|watchdog-mux|sbd|keepalived|firewalld|lldpd"
    r"|ovs-vswitchd|chronyd|NetworkManager|systemd-network"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Node:
    """The properties of a node. ``files`` contains secrets and is never written to the archive."""

    description: Message
    clock_offset_s: float
    files: Mapping[str, str]
    denied: frozenset[str]
    daemons: frozenset[str]
    built_in_modules: str | None
    adapters: tuple[str, ...]
    has_persistent_journal: bool
    has_volatile_journal: bool
    interfaces: tuple[str, ...] = ()

    @property
    def is_root(self) -> bool:
        """Whether the agent runs as root."""
        return bool(self.description["root"])

    @property
    def programs(self) -> Mapping[str, str]:
        """The resolved path of each program that has several implementations, keyed by program name."""
        return dict(self.description["programs"])

    @property
    def time(self) -> datetime:
        """The node's local time at the start of the collection."""
        zone = timezone(timedelta(seconds=self.description["utc_offset_s"]))
        return datetime.fromtimestamp(self.description["epoch_s"], zone)

    def corosync_values(self, key: str) -> list[str]:
        """Return the values of all options in corosync.conf whose name matches a regular expression."""
        text = self.files.get("/etc/corosync/corosync.conf", "")
        return re.findall(rf"(?m)^[ \t]*(?:{key})[ \t]*:[ \t]*(\S+)", text)

    def skip_unless_running(self, daemon: str) -> tuple[str, str] | None:
        """Return the manifest status and skip reason for a daemon's command, or None if the daemon runs."""
        return None if daemon in self.daemons else ("absent", f"no {daemon} process was found")

    def lists_module(self, name: str) -> bool:
        """Return whether a kernel module has been loaded."""
        return f"\n{name} " in "\n" + self.files.get("/proc/modules", "")

    def has_module(self, name: str) -> bool | None:
        """Return whether a kernel feature can be queried without loading its module, or None if unknown."""
        can_load_modules = "/proc/modules" in self.files or "/proc/modules" in self.denied
        if not can_load_modules or self.lists_module(name):
            return True
        if self.built_in_modules is None or "/proc/modules" in self.denied:
            return None
        return f"/{name}.ko" in self.built_in_modules


def inspect_node(ask: Ask) -> Node:
    """Query the properties of a node. Raises ConnectionError if the ``describe`` request fails."""
    describe = request("describe", programs=_PROGRAMS)
    (description,) = ask([describe])
    if description["status"] != "ok":
        raise ConnectionError(description["detail"])
    # The first request includes the login time, so a second request is used to compare the clocks.
    before_s = time.time()
    (clock,) = ask([request("describe", programs=[])])
    middle_s = (before_s + time.time()) / 2
    processes, built_in, devices, persistent, volatile, *replies = ask(
        [
            read_request("/proc/[0-9]*/comm", _MAX_PROCESSES),
            read_request(f"/lib/modules/{description['kernel']}/modules.builtin"),
            request("find", pattern="/sys/class/net/*/device"),
            request("find", pattern="/var/log/journal/*"),
            request("find", pattern="/run/log/journal/*"),
            *map(read_request, _FILES),
        ]
    )
    files = {path: text for reply in replies for path, text in file_texts(reply).items()}
    statuses = {path: file["status"] for reply in replies for path, file in reply.get("files", {}).items()}
    # In a network namespace, /sys can still show the interfaces of the host.
    interfaces = tuple(re.findall(r"(?m)^\s*([^\s:]+):", files.get("/proc/net/dev", "")))
    adapters = (path.split("/")[-2] for path in devices.get("paths", ()))
    return Node(
        description=description,
        clock_offset_s=clock.get("epoch_s", middle_s) - middle_s,
        files=files,
        denied=frozenset(path for path, status in statuses.items() if status in ("unreadable", "failed")),
        daemons=frozenset(filter(_DAEMONS.fullmatch, map(str.strip, file_texts(processes).values()))),
        built_in_modules=next(iter(file_texts(built_in).values()), None),
        interfaces=interfaces,
        adapters=tuple(name for name in adapters if name in interfaces),
        has_persistent_journal=persistent["status"] == "unreadable" or bool(persistent.get("paths")),
        has_volatile_journal=volatile["status"] == "unreadable" or bool(volatile.get("paths")),
    )
