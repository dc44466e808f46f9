"""Give the names in a link step the same meaning for ``bond`` and for a bond that ``linux`` commands create.

A member link is ``n1:eno2`` or ``n1.eno2``. The name of a node stands for all members of its bond, and the
name of a port-channel for its members on that switch. A second name narrows the selection.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import product

from ..resolve.device_names import chassis_of, interface_name
from ..resolve.names import Names
from ..topology.aggregates import Aggregate
from ..topology.links import Cable
from ..topology.network import PlannedNetwork
from ..types.model import PlanHost

LinkName = tuple[str, ...]


class BondNames:
    """Expands the names of bonds to their member links. ``find`` returns the links that match a name."""

    def __init__(
        self, names: Names, network: PlannedNetwork, find: Callable[[LinkName], list[Cable]]
    ) -> None:
        self._find = find
        self._mlags = [each for each in network.aggregates if len(set(each.member_owners)) > 1]
        self._spellings: dict[str, str] = {}
        self._members: dict[str, list[str]] = {}
        described = [(chassis_of(bond.host), bond.written) for bond in network.bonds]
        for owner, bond in described:
            self._members[owner] = [f"{owner}:{member}" for member in bond.interfaces]
        described += [(chassis_of(each.ends[0].device), each.written) for each in network.aggregates]
        for owner, bond in described:
            for member in bond.interfaces:
                dotted = interface_name(owner, member)
                if names.canonical(dotted) not in names.hosts:
                    self._spellings[dotted] = f"{owner}:{member}"
        for node in network.hosts:
            if node.commands:
                self._add_adapters(node, network)
        for port in network.wiring.live_ports:
            if len(port.members) > 1:
                for link in port.members:
                    channel = f"{link.switch}:{port.name.partition(':')[2]}"
                    self._members.setdefault(channel, []).append(link.name)
                self._add_port_channel([member.host for member in port.members], network)

    def _add_adapters(self, node: PlanHost, network: PlannedNetwork) -> None:
        adapters = [host.interface for host in network.hosts if host.owner == node.name]
        for adapter in adapters:
            self._spellings[f"{node.name}:{adapter}"] = interface_name(node.name, adapter)
        for members in _enslaved(node, adapters):
            if node.interface in members and len(members) > 1:
                self._members[node.name] = [interface_name(node.name, member) for member in members]

    def _add_port_channel(self, adapters: Sequence[str], network: PlannedNetwork) -> None:
        """Let a node's name stand for all its adapters on the port-channel of its default interface."""
        hosts = [host for host in network.hosts if host.name in adapters]
        if hosts[0].owner in adapters:
            self._members[hosts[0].owner] = [interface_name(host.owner, host.interface) for host in hosts]

    def expand(self, names: LinkName) -> list[LinkName]:
        """Return one name for each member link that ``names`` selects, or else only ``names``."""
        names = tuple(self._spellings.get(name, name) for name in names)
        for aggregate in self._mlags:
            if members := _select_on_peer(aggregate, names):
                return members
        if self._members.keys().isdisjoint(names):
            return [names]
        choices = [self._members.get(name, [name]) for name in names]
        links = [link for link in product(*choices) if self._find(link)]
        if not links or (len(links) == 1 and self._find(links[0]) == self._find(names)):
            return [names]
        return links


def _select_on_peer(aggregate: Aggregate, names: LinkName) -> list[LinkName]:
    """Return the members of an MLAG that ``names`` selects. The result is empty if it selects all or none."""
    selected = []
    for ports, owners in zip(aggregate.member_names, aggregate.member_owners, strict=True):
        if set(names) <= {*ports, *owners}:
            selected.append(tuple(name if name in ports else _port_of(name, ports) for name in names))
    return selected if len(selected) < len(aggregate.member_names) else []


def _port_of(owner: str, ports: Sequence[str]) -> str:
    """Return the port of a member link that belongs to a device or port-channel."""
    device = owner.partition(":")[0]
    return next((port for port in ports if port.partition(":")[0] == device), owner)


def _enslaved(node: PlanHost, adapters: Sequence[str]) -> Iterator[list[str]]:
    """Yield the adapters that the initial commands of a node add to each of its bonds."""
    members: dict[str, list[str]] = {}
    bond_words: set[str] = set()
    for command in node.commands:
        values = dict(zip(command.argv, command.argv[1:], strict=False))
        if values.get("type") == "bond":
            bond_words.update(command.argv)
        elif values.get("master") in bond_words:
            members.setdefault(values["master"], []).extend(word for word in command.argv if word in adapters)
    for found in members.values():
        yield list(dict.fromkeys(found))
