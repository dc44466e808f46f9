"""The instructions for the steps that change a firewall."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from multicast_harness._internal.ingest.node_firewalls import FirewallFiles
from multicast_harness._internal.workflows.rehearsal.instructions.model import (
    Commands,
    Instructions,
)
from multicast_harness._internal.workflows.rollout.needs.state import SiteState
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Transition,
)

_FIREWALL_RELOADS = {
    "pve-firewall": "pve-firewall compile >/dev/null && pve-firewall restart",
    "firewalld": "firewall-cmd --reload",
}


def firewall_instructions(transition: Transition) -> Instructions:
    """Return the instructions for a step that only changes firewalls."""
    found = Instructions()
    before, after = transition.before, transition.after
    for operation in transition.step.operations:
        name = operation.device
        devices = (name or next(iter(before.running), before.setting.nodes[0]),)
        commands = Commands(devices, tuple(_firewall(before, after, name)))
        undo = Commands(devices, tuple(_firewall(after, before, name)))
        found = found.then(Instructions(commands=(commands,), undo=(undo,)))
    return found


def _firewall(before: SiteState, after: SiteState, node: str) -> Iterator[str]:
    if node:
        old, new = before.firewalls.get(node), after.firewalls.get(node)
    else:
        old, new = before.shared_firewall, after.shared_firewall
    present = new or old
    if present is None:
        yield "# nothing changes, because the input has no firewall files for this step"
        return

    paths = dict(new.files) if new else {}
    for path, source in paths.items():
        yield f"# install {source} as {path}" if path else f"# install {source}"
    old_files = old.files if old else ()
    for path, source in old_files:
        if path not in paths:
            yield f"# remove {path or source}"

    if present.tool in _FIREWALL_RELOADS:
        yield _FIREWALL_RELOADS[present.tool]
        return
    if new is not None:
        yield from _load_rules(new)
    if old is not None:
        yield from _unload_tables(old, new)


def _load_rules(firewall: FirewallFiles) -> Iterator[str]:
    """Yield a command for each rule file, with the tool of the file's address family."""
    tools = {table.source: table.tool for table in firewall.tables}
    for path, source in firewall.files:
        tool = tools[source]
        loader = "nft -f" if tool == "nft" else f"{tool}-restore <"
        yield f"{loader} {shlex.quote(path or source)}"


def _unload_tables(old: FirewallFiles, new: FirewallFiles | None) -> Iterator[str]:
    """Yield the commands that remove the tables which only ``old`` has. The host may have further tables."""
    remaining = {(table.tool, table.key) for table in new.tables} if new else set()
    for table in old.tables:
        if (table.tool, table.key) in remaining:
            continue
        family, name = map(shlex.quote, table.key)
        if table.tool == "nft":
            # A new file that begins with "flush ruleset" has already deleted the table.
            yield f"nft add table {family} {name} && nft delete table {family} {name}"
            continue
        # The policies come first, because a chain that drops by default would drop everything once flushed.
        for chain_name, chain in table.chains.items():
            if chain.hook:
                yield f"{table.tool} -t {name} -P {shlex.quote(chain_name)} ACCEPT"
        yield f"{table.tool} -t {name} -F"
        yield f"{table.tool} -t {name} -X"
