"""Write the hosts' state as the ``linux_states`` of a scenario, and all changes as timeline steps."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from multicast_harness._internal.site.linux_commands import LinuxCommand, command
from multicast_harness._internal.workflows.replica.kernel_state.model import HostChange, HostState
from multicast_harness._internal.workflows.replica.site_replica import SiteReplica
from multicast_harness._internal.workflows.scenario_data import BlockList, OneLine, variant_changes

Section = dict[str, Any]
_FLUSH = command("nft", "flush", "ruleset")


class LinuxStates:
    """Collects the named states of one scenario. Each host has its network, its firewall and its files."""

    def __init__(self, replica: SiteReplica) -> None:
        self._replica = replica
        self.blocks: dict[str, Section] = {}

    def network(self, changes: Sequence[HostChange] = (), label: str = "") -> Section:
        """Return the network section, with hosts that start with some changes.

        ``label`` ends the names of the states that differ from the recorded ones.
        """
        section = self._replica.network_section(changes)
        for name, node in section["nodes"].items():
            node["linux"] = OneLine(node["linux"], state=list(self._names(name, changes, label).values()))
            if commands := _commands(name, changes):
                node["linux"]["commands"] = format_commands(commands)
        return section

    def apply(self, changes: Sequence[HostChange], label: str) -> Iterator[Section]:
        """Yield the steps that make some changes on the running hosts."""
        for name in _hosts(changes):
            yield from self._steps(name, (), changes, label, _commands(name, changes))
            yield from ({"link_up": f"{name}.{adapter}"} for adapter in _connected(name, changes))

    def revert(self, changes: Sequence[HostChange], label: str) -> Iterator[Section]:
        """Yield the steps that return hosts which have started with some changes to their recorded state."""
        for name in _hosts(changes):
            undo = [each for host, change in reversed(changes) if host == name for each in change.undo]
            yield from self._steps(name, changes, (), label, undo)
            yield from ({"link_down": f"{name}.{adapter}"} for adapter in _connected(name, changes))

    def configure(self, before: Sequence[HostChange], after: Sequence[HostChange]) -> Iterator[Section]:
        """Yield the step that replaces some changes to the running switches with others, if they differ."""
        old, new = (self._replica.network_section(changes)["switches"] for changes in (before, after))
        if difference := variant_changes(old, new):
            yield {"configure": {"switches": difference}}

    def _steps(
        self,
        name: str,
        before: Sequence[HostChange],
        after: Sequence[HostChange],
        label: str,
        commands: Sequence[LinuxCommand],
    ) -> Iterator[Section]:
        old, new = self._names(name, before, label), self._names(name, after, label)
        step: Section = {}
        if changed := [new[part] for part in new if new[part] != old[part]]:
            step["state"] = changed
        if commands:
            step["commands"] = format_commands(commands)
        if step:
            yield {"linux": {"node": name, **step}}
        if old.get("-files") != new.get("-files"):
            yield {"restart_corosync": name}

    def _names(self, name: str, changes: Sequence[HostChange], label: str) -> dict[str, str]:
        """Store the states of a host, and return the name of each part."""
        recorded, changed = _parts(self._replica.host(name)), _parts(self._replica.host(name, changes))
        names = {}
        for part, block in changed.items():
            names[part] = name.replace(".", "-") + part + ("" if block == recorded[part] else f"-{label}")
            self.blocks[names[part]] = block
        return names


def can_revert(change: HostChange) -> bool:
    """Return whether timeline steps can undo a change while the replica is running."""
    return bool(change[1].undo or not change[1].commands)


def format_commands(commands: Iterable[LinuxCommand]) -> list[Any]:
    """Return commands in the syntax of a scenario file."""
    return BlockList(
        {"run": str(entry), "input": _tidy(entry.input)} if entry.input else str(entry) for entry in commands
    )


def _parts(host: HostState) -> dict[str, Section]:
    """Split a host's state. The firewall replaces all rules, so a step can load it again."""
    network: list[LinuxCommand] = []
    firewall: list[LinuxCommand] = []
    for step, restoring in zip(host.steps, host.commands, strict=True):
        (firewall if step.document and restoring.argv[0] != "ipset" else network).append(restoring)
    if any(loader.argv[0] == "nft" for loader in firewall):
        firewall.insert(0, _FLUSH)
    parts: dict[str, Section] = {"": {"commands": format_commands(network)}}
    if firewall:
        parts["-firewall"] = {"commands": format_commands(firewall)}
    if host.files:
        parts["-files"] = {"files": {path: _tidy(text) for path, text in host.files.items()}}
    return parts


def _hosts(changes: Sequence[HostChange]) -> Iterable[str]:
    return dict.fromkeys(name for name, change in changes if change.on_switch is None)


def _commands(name: str, changes: Sequence[HostChange]) -> list[LinuxCommand]:
    return [each for host, change in changes if host == name for each in change.commands]


def _connected(name: str, changes: Sequence[HostChange]) -> list[str]:
    return [adapter for host, change in changes if host == name for adapter in change.connects]


def _tidy(document: str) -> str:
    """Remove the blank lines that kept the input's line numbers, and the spaces that prevent a YAML block."""
    lines = [line.expandtabs(2).rstrip() for line in document.splitlines()]
    return "\n".join(filter(None, lines)) + "\n" * document.endswith("\n")
