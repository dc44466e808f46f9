"""The configuration files, kernel state and cluster status that are collected from every node."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.config.linux_commands import sysctl_key
from _mcast.secrets import FILE_FORMATS, redact_links, redact_settings
from .commands import CLUSTER_LISTINGS, LISTINGS, NETWORK_LISTINGS
from .items import (
    Ask,
    Item,
    ListingCommand,
    Scrubber,
    file_items,
    file_texts,
    read_request,
    request,
    run_commands,
)
from .node import Node

_KERNEL_FILES = (
    *(f"/proc/net/{name}" for name in ("igmp", "igmp6", "mcfilter", "mcfilter6", "snmp", "snmp6")),
    *(f"/proc/net/{name}" for name in ("udp", "udp6", "softnet_stat", "dev", "vlan/config", "bonding/*")),
    *(f"/proc/{name}" for name in ("uptime", "loadavg", "meminfo", "pressure/*")),
)
_FILES: dict[str, Scrubber] = {**FILE_FORMATS, **dict.fromkeys(_KERNEL_FILES, str)}
_SYSCTLS = (
    "net/core/*mem_*", "net/core/netdev_max_backlog", "net/core/netdev_budget",
    "net/ipv4/igmp_*", "net/ipv4/icmp_echo_ignore_*", "net/ipv4/ip_forward", "net/ipv4/ip_no_pmtu_disc",
    "net/ipv4/ip_nonlocal_bind", "net/ipv4/ipfrag_*_thresh", "net/ipv4/udp_*mem*",
    "net/ipv4/neigh/default/gc_thresh*", "net/ipv4/conf/*/force_igmp_version", "net/ipv4/conf/*/rp_filter",
    "net/ipv4/conf/*/mc_forwarding", "net/ipv4/conf/*/arp_ignore", "net/ipv4/conf/*/arp_filter",
    "net/ipv4/conf/*/accept_local", "net/ipv6/mld_*", "net/ipv6/conf/*/force_mld_version",
    "net/ipv6/conf/*/disable_ipv6", "net/bridge/*", "net/netfilter/nf_conntrack_count",
    "net/netfilter/nf_conntrack_max",
)  # fmt: skip
"""The kernel settings to read. ``sysctl -a`` would also print keys, such as ``tcp_fastopen_key``."""
_MAX_SYSCTLS = 4096
_MAX_ADAPTERS = 64
_HOST_NAME = re.compile(r"(?![\d.]+$)\w[\w.-]*")

_DAEMON_TOOLS = (
    ("corosync", "ps-corosync.txt"),
    ("lldpd", "lldp.txt"),
    ("ovs-vswitchd", "ovs-vsctl.txt"),
    ("ovs-vswitchd", "ovs-bond.txt"),
    ("chronyd", "chrony.txt"),
)


def collect_identity(ask: Ask, node: Node, *, host: str, is_remote: bool) -> Iterator[Item]:
    """Yield the node's clock, software versions and key fingerprint, which are used to compare nodes."""
    key_file = next(iter(node.corosync_values("keyfile")), "/etc/corosync/authkey")
    (key,) = ask([request("fingerprint", path=key_file)])
    system = re.search(r'(?m)^PRETTY_NAME="?([^"\n]*)', node.files.get("/etc/os-release", ""))
    uptime = node.files.get("/proc/uptime", "").split()
    identity = {
        "host": host,
        "time": node.time.isoformat(timespec="milliseconds"),
        **{
            name: node.description[name]
            for name in ("epoch_s", "utc_offset_s", "time_zone", "kernel", "root")
        },
        "clock_offset_s": round(node.clock_offset_s, 3) if is_remote else None,
        "uptime_s": float(uptime[0]) if uptime else None,
        "boot_id": node.files.get("/proc/sys/kernel/random/boot_id", "").strip() or None,
        "system": system[1] if system else None,
        "python": ".".join(map(str, node.description["python"])),
        "processes": sorted(node.daemons),
        "authkey_bytes": key.get("bytes"),
        "authkey_fingerprint": key.get("fingerprint"),
    }
    text = json.dumps(identity, indent=1) + "\n"
    yield Item(path="commands/node.json", command=LISTINGS["node.json"].line, status="ok", text=text)
    if key["status"] not in ("ok", "absent"):
        detail = f"no fingerprint of the key: {key['detail']}"
        yield Item(path=f"files{key_file}", file=key_file, status=key["status"], detail=detail)


def collect_files(ask: Ask) -> Iterator[Item]:
    """Yield the configuration files, the kernel's tables and the kernel settings."""
    replies = ask([read_request(pattern) for pattern in _FILES])
    for (pattern, scrub), reply in zip(_FILES.items(), replies, strict=True):
        yield from file_items(pattern, reply, scrub)
    yield collect_sysctls(ask, _SYSCTLS)


def collect_sysctls(ask: Ask, patterns: Sequence[str]) -> Item:
    """Return the kernel settings whose paths match the patterns, in the format of ``sysctl -a``."""
    replies = ask([read_request(f"/proc/sys/{pattern}", _MAX_SYSCTLS) for pattern in patterns])
    lines = sorted(
        f"{sysctl_key(path.removeprefix('/proc/sys/'))} = {text.strip()}\n"
        for reply in replies
        for path, text in file_texts(reply).items()
    )
    is_complete = all(reply["status"] == "ok" and not reply["omitted"] for reply in replies)
    return Item(
        path="commands/sysctl.txt",
        command=LISTINGS["sysctl.txt"].line,
        status="ok" if is_complete else "truncated" if lines else "failed",
        detail="selected keys, read from /proc/sys" if is_complete else "some keys could not be read",
        text="".join(lines) if lines else None,
    )


def collect_network(ask: Ask, node: Node) -> Iterator[Item]:
    """Yield the state of the interfaces, bridges, routes, sockets and adapters."""
    yield from collect_routing(ask, node, tuple(NETWORK_LISTINGS))
    # ss loads udp_diag through netlink. With PROC_ROOT it reads /proc instead, without memory statistics.
    environment = {} if node.has_module("udp_diag") else {"PROC_ROOT": "/proc/"}
    sockets = ListingCommand(key="ss-udp.txt", environment=environment)
    yield from run_commands(ask, [sockets, *_adapter_commands(node)])


def collect_routing(ask: Ask, node: Node, names: Sequence[str]) -> Iterator[Item]:
    """Yield the iproute2 listings with the given file names, and the multicast routes."""
    commands = [ListingCommand(key=name, scrub=redact_links) for name in names]
    while commands:
        items = run_commands(ask, commands)
        retries = [_older_form(command, item) for command, item in zip(commands, items, strict=True)]
        yield from (item for item, retry in zip(items, retries, strict=True) if retry is None)
        commands = [retry for retry in retries if retry is not None]
    # Without multicast routing in the kernel, "ip mroute" receives the unicast routes and can fail.
    for family in ("ip", "ip6"):
        has_routing = f"/proc/net/{family}_mr_vif" in node.files
        skipped = None if has_routing else ("absent", "the kernel has no multicast routing")
        yield from run_commands(ask, [ListingCommand(key=f"{family}-mroute.txt", skipped=skipped)])


def _older_form(command: ListingCommand, item: Item) -> ListingCommand | None:
    """Return a fallback for a command that the node's kernel or iproute2 does not support."""
    if not command.name.endswith(".json") or not _lacks_json(item):
        return None
    option = "-d" if "-d vlan" in command.line else "-j"  # VLAN details need a newer kernel interface
    return replace(command, omitted_options=(*command.omitted_options, option))


def _lacks_json(item: Item) -> bool:
    """Return whether an old iproute2 rejected ``-j``, ignored it or printed invalid JSON."""
    if item.status != "ok":
        return item.status == "failed" and item.exit_code != 0
    try:
        json.loads(item.text or "")
    except ValueError:
        return True
    return False


def _adapter_commands(node: Node) -> Iterator[ListingCommand]:
    """Yield the ethtool commands for existing adapters. An unknown name would trigger a module load."""
    for index, adapter in enumerate(node.adapters):
        skipped = ("failed", f"more than {_MAX_ADAPTERS} adapters") if index >= _MAX_ADAPTERS else None
        for key in ("ethtool-{}.txt", "ethtool-statistics-{}.txt", "ethtool-driver-{}.txt"):
            yield ListingCommand(key=key, arguments=(adapter,), skipped=skipped)


def collect_cluster(ask: Ask, node: Node) -> list[Item]:
    """Return the status of the cluster software and of other daemons."""
    has_device = bool(node.corosync_values("model")) or "corosync-qdevic" in node.daemons  # 15 characters
    commands = [
        ListingCommand(key="corosync-version.txt"),
        ListingCommand(key="pveversion.txt"),
        *(ListingCommand(key=key, is_cluster_tool=True) for key in CLUSTER_LISTINGS),
        ListingCommand(key="corosync-cmapctl.txt", scrub=redact_settings, is_cluster_tool=True),
        ListingCommand(
            key="corosync-qdevice-tool.txt",
            scrub=redact_settings,
            is_cluster_tool=True,
            skipped=None if has_device else ("absent", "corosync.conf has no quorum device"),
        ),
    ]
    if (reason := _skip_cluster_tools(node)) is not None:
        commands = [
            replace(command, skipped=command.skipped or reason) if command.is_cluster_tool else command
            for command in commands
        ]
    if names := [name for name in node.corosync_values(r"ring\d_addr") if _HOST_NAME.fullmatch(name)]:
        # getent exits with 2 if a name is unknown.
        commands.append(ListingCommand(key="getent-hosts.txt", arguments=tuple(names), accepted_codes=(0, 2)))
    for daemon, key in _DAEMON_TOOLS:
        commands.append(ListingCommand(key=key, skipped=node.skip_unless_running(daemon)))
    return run_commands(ask, commands)


def _skip_cluster_tools(node: Node) -> tuple[str, str] | None:
    if "/etc/corosync/corosync.conf" not in {*node.files, *node.denied} and "corosync" not in node.daemons:
        return "absent", "corosync is neither configured nor running"
    # corosync logs an error for every connection from another user.
    return None if node.is_root else ("unreadable", "only root may query corosync")
