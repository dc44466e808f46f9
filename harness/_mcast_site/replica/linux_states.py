"""Write the hosts' state as the ``linux_states`` of a scenario, and all changes as timeline steps."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.testing.scenario_data import BlockList, OneLine, Section, variant_changes
from .kernel_state.model import HostChange, HostState, changes_to, commands_by_host
from .site_replica import SiteReplica

_FLUSH = command("nft", "flush", "ruleset")
_NETWORK, _FIREWALL, _FILES = "", "-firewall", "-files"
"""The parts of a host's state. The name of a state is that of its host, followed by the part."""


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
            state_names = self._store_states(name, changes, label)
            node["linux"] = OneLine(node["linux"], state=list(state_names.values()))
            if commands := commands_by_host(changes).get(name):
                node["linux"]["commands"] = format_commands(commands)
        return section

    def apply(self, changes: Sequence[HostChange], label: str) -> Iterator[Section]:
        """Yield the steps that make some changes on the running hosts."""
        for name in _hosts(changes):
            commands = commands_by_host(changes).get(name, ())
            yield from self._steps(name, before=(), after=changes, label=label, commands=commands)
            for adapter in _connected(name, changes):
                yield {"link_up": f"{name}.{adapter}"}

    def revert(self, changes: Sequence[HostChange], label: str) -> Iterator[Section]:
        """Yield the steps that return hosts which have started with some changes to their recorded state."""
        for name in _hosts(changes):
            undo: list[LinuxCommand] = []
            for change in reversed(changes_to(name, changes)):
                undo += change.undo
            yield from self._steps(name, before=changes, after=(), label=label, commands=undo)
            for adapter in _connected(name, changes):
                yield {"link_down": f"{name}.{adapter}"}

    def configure(self, before: Sequence[HostChange], after: Sequence[HostChange]) -> Iterator[Section]:
        """Yield the step that replaces some changes to the running switches with others, if they differ."""
        old = self._replica.network_section(before)["switches"]
        new = self._replica.network_section(after)["switches"]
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
        """Yield the steps that load the parts of a host's state that differ, and run some commands."""
        old_states = self._store_states(name, before, label)
        new_states = self._store_states(name, after, label)
        changed = [state for part, state in new_states.items() if state != old_states[part]]
        step: Section = {}
        if changed:
            step["state"] = changed
        if commands:
            step["commands"] = format_commands(commands)
        if step:
            yield {"linux": {"node": name, **step}}
        if old_states.get(_FILES) != new_states.get(_FILES):  # Corosync reads its files when it starts.
            yield {"restart_corosync": name}

    def _store_states(self, name: str, changes: Sequence[HostChange], label: str) -> dict[str, str]:
        """Store the parts of a host's state in ``blocks``, and return the name of each part."""
        recorded = _parts(self._replica.host(name))
        names = {}
        for part, block in _parts(self._replica.host(name, changes)).items():
            state_name = name.replace(".", "-") + part
            if block != recorded[part]:
                state_name += f"-{label}"
            names[part] = state_name
            self.blocks[state_name] = block
        return names


def can_revert(change: HostChange) -> bool:
    """Return whether timeline steps can undo a change while the replica is running."""
    _, device_change = change
    return bool(device_change.undo) or not device_change.commands


def format_commands(commands: Iterable[LinuxCommand]) -> list[Any]:
    """Return commands in the syntax of a scenario file."""
    formatted: list[Any] = []
    for entry in commands:
        if entry.input:
            formatted.append({"run": str(entry), "input": _tidy(entry.input)})
        else:
            formatted.append(str(entry))
    return BlockList(formatted)


def _parts(host: HostState) -> dict[str, Section]:
    """Split a host's state. The firewall replaces all rules, so a step can load it again."""
    network: list[LinuxCommand] = []
    firewall: list[LinuxCommand] = []
    for step, restoring in zip(host.steps, host.commands, strict=True):
        loads_rules = bool(step.document) and restoring.argv[0] != "ipset"
        if loads_rules:
            firewall.append(restoring)
        else:
            network.append(restoring)
    if any(loader.argv[0] == "nft" for loader in firewall):
        firewall.insert(0, _FLUSH)
    parts: dict[str, Section] = {_NETWORK: {"commands": format_commands(network)}}
    if firewall:
        parts[_FIREWALL] = {"commands": format_commands(firewall)}
    if host.files:
        files = {path: _tidy(text) for path, text in host.files.items()}
        parts[_FILES] = {"files": files}
    return parts


def _hosts(changes: Sequence[HostChange]) -> Iterable[str]:
    """Return the name of each host that some changes affect once. Switches are left out."""
    names = [name for name, change in changes if change.on_switch is None]
    return dict.fromkeys(names)


def _connected(name: str, changes: Sequence[HostChange]) -> list[str]:
    """Return the adapters of a host that regain their carrier through some changes."""
    adapters: list[str] = []
    for change in changes_to(name, changes):
        adapters += change.connects
    return adapters


def _tidy(document: str) -> str:
    """Remove the blank lines that kept the input's line numbers, and the spaces that prevent a YAML block."""
    lines = [line.expandtabs(2).rstrip() for line in document.splitlines()]
    text = "\n".join(line for line in lines if line)
    return f"{text}\n" if document.endswith("\n") else text
