"""The kernel state that only a replica of the node needs. It is stored in the archive's ``state`` folder."""

from __future__ import annotations

import glob
import re
from collections.abc import Iterator
from dataclasses import replace

from .boot_scripts import GUEST_INTERFACE, collect_boot_scripts
from .items import Ask, Item, ListingCommand, file_items, read_request, run_commands
from .node import Node
from .state import collect_sysctls

_RELEVANT_ENTRY = re.compile(rf" (?:static|permanent)\b| dev {GUEST_INTERFACE.pattern}")
_MAX_INTERFACES = 48
_FILES = (
    "/proc/net/xfrm_stat",
    "/etc/iproute2/rt_tables",
    "/etc/iproute2/rt_tables.d/*.conf",
)
_SYSCTLS = (
    *(f"net/ipv4/{name}*" for name in ("ip_", "ipfrag_", "icmp_", "igmp_", "fwmark_", "udp_l3", "raw_l3")),
    *(f"net/ipv4/{name}" for name in ("fib_multipath_hash_p*", "fib_multipath_use*", "route/m*")),
    *(f"net/ipv6/{name}" for name in ("ip_*", "ip6frag_*", "icmp/*", "bindv6*", "fwmark_*", "route/m*")),
    *(f"net/netfilter/nf_conntrack_{name}*" for name in ("udp_", "frag6_", "icmp", "generic", "checksum")),
    "net/core/xfrm_*",
)
_INTERFACE_SYSCTLS = (
    "net/ipv4/conf/{}/*",
    # These two patterns exclude stable_secret, which is a key.
    "net/ipv6/conf/{}/[!s]*",
    "net/ipv6/conf/{}/s[!t]*",
    # Reading base_reachable_time or retrans_time would make the kernel log a warning.
    "net/ipv[46]/neigh/{}/[!br]*",
    "net/ipv[46]/neigh/{}/*_time_ms",
)
_CONFIGURED_QDISC = re.compile(r"(?m)^qdisc (\S+) (?!0:)\S+ dev (\S+)")
FILTER_HOOKS = {"ingress": ("ingress",), "clsact": ("ingress", "egress")}
_UNSUPPORTED = re.compile(r"not supported|not initialized", re.IGNORECASE)


def collect_kernel_state(ask: Ask, node: Node) -> Iterator[Item]:
    """Yield the rules, policies, static entries, traffic control settings and remaining kernel settings."""
    for item in _items(ask, node):
        is_unsupported = item.status == "failed" and _UNSUPPORTED.search(item.detail)
        path = f"state/{item.path.partition('/')[2]}"
        yield replace(item, path=path, status="absent" if is_unsupported else item.status)


def _items(ask: Ask, node: Node) -> Iterator[Item]:
    # A hypervisor can have hundreds of guest interfaces, each with more than a hundred settings.
    interfaces = sorted(node.interfaces, key=lambda name: bool(GUEST_INTERFACE.fullmatch(name)))
    interfaces = interfaces[:_MAX_INTERFACES]
    no_ipsec = None if node.has_module("xfrm_user") else ("absent", "the module xfrm_user is not loaded")
    commands = [
        ListingCommand(key="ip6-rule.txt", scrub=str),
        ListingCommand(key="ip-neighbour-noarp.txt", scrub=str),
        ListingCommand(key="ip-neighbour-proxy.txt", scrub=str),
        ListingCommand(key="ip-xfrm-policy.txt", scrub=str, skipped=no_ipsec),
        ListingCommand(key="bridge-fdb.txt", scrub=_relevant_entries),
        ListingCommand(key="tc-qdisc.txt", scrub=str),
    ]
    *items, qdiscs = run_commands(ask, commands)
    yield from (*items, qdiscs)
    yield from run_commands(ask, _traffic_control_commands(qdiscs.text or "", interfaces))
    for pattern, reply in zip(_FILES, ask([read_request(pattern) for pattern in _FILES]), strict=True):
        yield from file_items(pattern, reply, lambda text: re.sub(r"#.*", "", text))
    scopes = ["all", "default", *map(glob.escape, interfaces)]
    patterns = [pattern.format(scope) for scope in scopes for pattern in _INTERFACE_SYSCTLS]
    yield collect_sysctls(ask, (*_SYSCTLS, *patterns))
    yield collect_boot_scripts(ask)


def _relevant_entries(text: str) -> str:
    """Remove the learned entries from a forwarding database, except those that locate the host's guests."""
    return "".join(filter(_RELEVANT_ENTRY.search, text.splitlines(True)))


def _traffic_control_commands(qdiscs: str, interfaces: list[str]) -> list[ListingCommand]:
    """Return the commands that list the classes and filters of the qdiscs that were configured explicitly."""
    commands = {}
    for kind, name in _CONFIGURED_QDISC.findall(qdiscs):
        if name not in interfaces:
            continue
        hooks = FILTER_HOOKS.get(kind, ())
        for listing in [f"filter-{hook}" for hook in hooks] or ["class", "filter"]:
            commands[listing, name] = ListingCommand(
                key=f"tc-{listing}-{{}}.txt", arguments=(name,), scrub=str
            )
    return list(commands.values())
