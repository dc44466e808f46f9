"""Propose commands that give a switch port the settings of a port with the same role.

The peers of a node's port lead to the same card of the other nodes. The peer of a port that links two
switches is the other end of the link.
"""

from collections.abc import Iterator, Sequence
from itertools import permutations
from typing import NamedTuple

from _mcast_site.emit.differences.versions import parse_text, supports
from _mcast_site.emit.differences.writer import write_change
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.changes import CommandStatus, SwitchCommands
from _mcast_site.model.devices import Port
from _mcast_site.model.vlan_ranges import vlans
from ..needs.state import SiteState
from .files import unknown_lines
from .network_edits import rename_interface


class SwitchPort(NamedTuple):
    """A port or a LAG of a switch."""

    switch: str
    name: str


def peer_commands(state: SiteState) -> Iterator[tuple[SwitchPort, SwitchCommands]]:
    """Yield commands for each port that differs from most of its peers."""
    for group in _port_groups(state):
        configurations = {port: state.switches[port.switch].configuration for port in group}
        proposals: dict[tuple[SwitchPort, frozenset[str]], list[SwitchPort]] = {}
        for port, peer in permutations(group, 2):
            own, other = configurations[port], configurations[peer]
            if supports(own) and own.platform.name == other.platform.name:
                model = _renamed_lines(other, peer.name, port.name).values()
                if set(model) != set(_port_lines(own, port.name).values()):
                    proposals.setdefault((port, frozenset(model)), []).append(peer)
        for (port, _), peers in proposals.items():
            if 2 * len(peers) >= len(group):
                text = _with_lines_of(configurations[port], port, configurations[peers[0]], peers[0])
                if commands := _commands(configurations[port], port, text):
                    yield port, commands


def _port_groups(state: SiteState) -> list[tuple[SwitchPort, ...]]:
    """Return the groups of ports that have the same role. A LAG stands for its members."""
    by_card: dict[str, list[tuple[str, str]]] = {}
    for card, cable in state.cables.items():
        if card.host in state.files and not cable.is_guess:
            by_card.setdefault(card.name, []).append((cable.switch, cable.port))
    ends: list[Sequence[tuple[str, str]]] = [*by_card.values()]
    ends += (link.ends for link in state.setting.links if not link.is_guess)
    groups = []
    for places in ends:
        group = []
        for switch, name in places:
            if name and switch in state.switches:
                port = _find_port(state.switches[switch].configuration, name)
                group.append(SwitchPort(switch, port.lag if port and port.lag else name))
        groups.append(tuple(dict.fromkeys(group)))
    return list(dict.fromkeys(groups))


def _find_port(configuration: Configuration, name: str) -> Port | None:
    device = configuration.device
    if routed := device.routed.get(name):
        return Port(name=name, mode="routed", description=routed.description)
    return device.lags.get(name) or device.ports.get(name)


def _port_lines(configuration: Configuration, name: str) -> dict[int, str]:
    """Return the lines that concern only one port by their numbers, except those that identify the port."""
    port, coverage = _find_port(configuration, name), configuration.coverage
    if port is None:
        return {}
    identifying = {port.lines.get("mlag"), port.lines.get("members")}
    lines = {}
    for line in coverage.lines:
        is_description = bool(port.description) and port.description in line.text
        if coverage.subjects(line) == (name,) and line.number not in identifying and not is_description:
            lines[line.number] = line.text
    return lines


def _renamed_lines(configuration: Configuration, name: str, new_name: str) -> dict[int, str]:
    lines = _port_lines(configuration, name)
    return {number: rename_interface(text, name, new_name) for number, text in lines.items()}


def _with_lines_of(own: Configuration, port: SwitchPort, other: Configuration, peer: SwitchPort) -> str:
    """Return the text of a configuration in which a port has the lines of its peer."""
    current, model = _port_lines(own, port.name), _renamed_lines(other, peer.name, port.name)
    following: dict[int, list[str]] = {}
    position = min(current, default=0)
    for number, text in model.items():
        same = [own_number for own_number, own_text in current.items() if own_text == text]
        if same:
            position = same[0]
        elif own is other and port.name in text:
            # The line names the port itself, but may depend on the section of the peer's line.
            following.setdefault(number, []).append(text)
        else:
            following.setdefault(position, []).append(text)
    lines = []
    for line in own.coverage.lines:
        if line.number not in current or line.text in model.values():
            lines.append(line.text)
        lines += following.get(line.number, ())
    return "\n".join(lines) + "\n"


def _commands(old: Configuration, port: SwitchPort, text: str) -> SwitchCommands | None:
    """Return the tested commands that lead to a text, or None if there are none or a trunk loses VLANs."""
    new = parse_text(text, old)
    before, after = _find_port(old, port.name), _find_port(new, port.name)
    if before is None or after is None or unknown_lines(new) > unknown_lines(old):
        return None
    allowed = vlans(after.allowed)
    if allowed and not set(allowed).issuperset(vlans(before.allowed) or ()):
        return None
    written = write_change(old, new)
    if written.withheld or written.commands.manual or written.undo.manual or not written.commands.settings:
        return None
    return SwitchCommands(
        device=port.switch,
        commands=written.commands.settings,
        undo=written.undo.settings,
        status=CommandStatus.TESTED,
        reason="",
        file=old.coverage.source,
        replaced_ports=(port.name,),
    )
