"""Collection of firewall rules without side effects.

Listing rules makes the kernel load the firewall's module, and some tools also create the firewall's tables.
Each tool therefore runs only if its kernel subsystem is already active. An inactive subsystem has no rules.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

from _mcast.secrets import redact_rules
from .items import Ask, Item, ListingCommand, run_commands
from .node import Node

_Skipped = tuple[str, str] | None
_TOOLS = ("iptables", "ip6tables", "ebtables")
_TABLE_LISTS = {"iptables": "/proc/net/ip_tables_names", "ip6tables": "/proc/net/ip6_tables_names"}


def collect_firewall(ask: Ask, node: Node) -> Iterator[Item]:
    """Yield the rules of every firewall that is active on a node."""
    has_ufw = re.search(r"(?mi)^ENABLED=\W?yes", node.files.get("/etc/ufw/ufw.conf", "")) is not None
    others = [
        _command("nft-ruleset.txt", _skip_unless_loaded(node, "nf_tables")),
        _command("ipset-save.txt", _skip_unless_loaded(node, "ip_set")),
        _command("firewalld.txt", node.skip_unless_running("firewalld")),
        _command("ufw.txt", None if has_ufw else ("absent", "ufw is not enabled")),
    ]
    pairs = [command for tool in _TOOLS for command in (_nft_save(node, tool), _legacy_save(node, tool))]
    items = run_commands(ask, [*pairs, *others])
    for index in range(0, len(pairs), 2):
        yield from _back_ends_in_use(items[index], items[index + 1])
    ruleset, *rest = items[len(pairs) :]
    if ruleset.status == "absent" and node.lists_module("nf_tables"):
        ruleset = replace(ruleset, status="failed", detail="nf_tables is loaded, but nft is not installed")
    yield from (ruleset, *rest)


def _command(key: str, skipped: _Skipped, program: str | None = None) -> ListingCommand:
    return ListingCommand(key=key, program=program or "", scrub=redact_rules, skipped=skipped)


def _skip_unless_loaded(node: Node, *modules: str) -> _Skipped:
    for module in modules:
        is_loaded = node.has_module(module)
        if is_loaded is None:
            return "failed", f"not run, because it might load the kernel module {module}"
        if not is_loaded:
            return "absent", f"the kernel module {module} is not loaded"
    return None


def _program(node: Node, tool: str, variant: str) -> str | None:
    """Return the name of the save program for the iptables back end ``nft`` or ``legacy``."""
    if f"{tool}-{variant}-save" in node.programs:
        return f"{tool}-{variant}-save"
    default = node.programs.get(f"{tool}-save")
    is_variant = default is not None and ("nft" in default.rpartition("/")[2]) == (variant == "nft")
    return f"{tool}-save" if is_variant else None


def _nft_save(node: Node, tool: str) -> ListingCommand:
    # Decoding a rule can load nft_compat. Without that module, nft prints all rules in full.
    skipped = _skip_unless_loaded(node, "nf_tables", "nft_compat")
    program = _program(node, tool, "nft")
    if program is None:
        skipped = ("absent", f"{tool}-nft-save is not installed")
    return _command(f"{tool}-save.txt", skipped, program)


def _legacy_save(node: Node, tool: str) -> ListingCommand:
    program = _program(node, tool, "legacy")
    tables = _TABLE_LISTS.get(tool, "")
    skipped: _Skipped = None
    if tables in node.denied:
        skipped = ("unreadable", f"{tables}: Permission denied")
    elif not (node.files.get(tables) if tables else node.lists_module("ebtable_filter")):
        skipped = ("absent", "the legacy back end has no tables")
    elif program is None:
        skipped = ("failed", f"legacy tables exist, but {tool}-legacy-save is not installed")
    return _command(f"{tool}-legacy-save.txt", skipped, program)


def _back_ends_in_use(nft: Item, legacy: Item) -> list[Item]:
    """Return the rule dumps to archive: iptables-nft, iptables-legacy, or both if both may have rules.

    If only the legacy dump is kept, it is stored under the default file name, which the nft dump normally
    has.
    """
    if legacy.status == "absent":
        return [nft]
    is_empty = nft.status == "ok" and not re.search(r"(?m)^[^#\n]", nft.text or "")
    return [replace(legacy, path=nft.path)] if nft.status == "absent" or is_empty else [nft, legacy]
