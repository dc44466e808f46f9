"""Decide whether the interface that a hook configures exists when ifupdown runs that hook at boot."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from ipaddress import ip_address
from itertools import pairwise
from typing import NamedTuple

from _mcast.algorithms import reachable
from _mcast_site.model.host_settings.tools import Tool
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from _mcast_site.model.scripts.shell_lines import FALLIBLE_PROGRAMS
from .links import LinkKind, LinuxHost


class Obstacle(NamedTuple):
    """The reason why a command has no effect, or may have none."""

    reason: str
    is_certain: bool = False


def with_lower_links(host: LinuxHost, names: Iterable[str]) -> set[str]:
    """Return some interfaces, and all interfaces on which they are built."""

    def lower_names(name: str) -> tuple[str, ...]:
        link = host.links.get(name)
        return (link.over, *link.members) if link else ()

    return reachable(names, lower_names) - {""}


@dataclass(kw_only=True)
class HookOrder:
    """The order of a host's interfaces. ifupdown follows the ``auto`` lines, and ifupdown2 the ``stanzas``.

    ``stanzas`` is empty if they are spread over several files.
    """

    host: LinuxHost
    auto: Sequence[str] = ()
    stanzas: Sequence[str] = ()
    creators: dict[str, str] = field(default_factory=dict)
    """The stanza of each earlier hook that creates an interface, by the name of that interface."""

    def find_obstacle(self, command: KernelCommand, stanza: str, phase: str) -> Obstacle | None:
        """Return the obstacle to a command in a hook, or None if its interface is ready."""
        if command.subject is Subject.ROUTE:
            is_added = command.kind == "unicast" and command.verb is Verb.ADD
            return self._route_obstacle(command, stanza, phase) if is_added else None
        name = command.settings.get("master") or command.interface
        links = self.host.links
        if name != stanza and not self._is_started(stanza):
            return Obstacle(f"{stanza} is not started at boot", is_certain=True)
        if command.kind == "bridge_slave" or (command.subject is Subject.VLAN and not command.kind):
            masters = [link.name for link in links.values() if name in link.members]
            name = masters[0] if masters else name
        link = links.get(name)
        if command.kind in {"bridge", "bridge_slave"}:
            if link is None or not link.is_declared:
                return Obstacle(f"no stanza defines {name}")
            if link.kind is not LinkKind.BRIDGE or link.software:
                return Obstacle(f"{name} is not a Linux bridge", is_certain=command.kind == "bridge")
        return None if link is None or link.kind is LinkKind.PLAIN else self._absence(name, stanza, phase)

    def may_fail(self, command: KernelCommand) -> bool:
        """Return whether the success of a well-formed command depends on more than the host's files show."""
        if command.argv[0] in FALLIBLE_PROGRAMS:
            return True
        if command.subject is Subject.ROUTE:  # The route may exist, or its gateway may be unreachable.
            return True
        if command.subject is Subject.ADDRESS and command.action == "add":  # The address may exist.
            return True
        if not command.interface:
            return False
        declared = [link.name for link in self.host.links.values() if link.is_declared]
        return command.interface not in with_lower_links(self.host, [*declared, *self.auto, *self.creators])

    def _is_started(self, stanza: str) -> bool:
        classes = self.host.device.start_classes
        return not classes or stanza in with_lower_links(self.host, classes)

    def _route_obstacle(self, command: KernelCommand, stanza: str, phase: str) -> Obstacle | None:
        """Return an obstacle unless the interfaces of a route are up when a hook runs."""
        if phase == "pre-up":
            return Obstacle(f"{stanza} is not up yet when this hook runs")
        if command.gateways and command.options.get("scope", "global") != "global":
            return Obstacle("the kernel may reject a gateway in this scope")
        names = [value for key, value in pairwise(command.arguments) if key == "dev"]
        for name in names or map(self._interface_towards, command.gateways):
            if name and not self._is_up(name, stanza):
                return Obstacle(f"{name} may not be up when this hook runs")
        return None

    def _interface_towards(self, gateway: str) -> str:
        """Return the interface in the subnet of a gateway, or else the only one that uses DHCP, or ""."""
        with suppress(ValueError):
            if name := self.host.interface_towards(ip_address(gateway)):
                return name
        leased = [link.name for link in self.host.links.values() if "dhcp" in link.addresses]
        return leased[0] if len(leased) == 1 else ""

    def _is_up(self, name: str, stanza: str) -> bool:
        """Return whether an interface is certainly up once a stanza has started."""
        owner = self.creators.get(name, name.partition(":")[0])
        return owner in {stanza, "lo"} or (self._is_started(stanza) and self._precedes(owner, stanza))

    def _absence(self, name: str, stanza: str, phase: str) -> Obstacle | None:
        """Return an obstacle unless a virtual interface is certainly created before a hook runs."""
        owner = self.creators.get(name, name)
        if owner == stanza:
            exists = phase != "pre-up" or name in self.creators
            is_certain = True
        else:
            exists, is_certain = self._precedes(owner, stanza), self._precedes(stanza, owner)
        if exists:
            return None
        # A module or udev can create a bond or a VLAN interface earlier.
        if is_certain and self.host.links[name].kind is LinkKind.BRIDGE:
            return Obstacle(f"{name} does not exist yet when this hook runs", is_certain=True)
        return Obstacle(f"{name} may not exist yet when this hook runs")

    def _precedes(self, first: str, second: str) -> bool:
        """Return whether every possible tool starts one interface before another."""
        if first in with_lower_links(self.host, [second]):
            is_listed_later = second in self.auto and first in self.auto[self.auto.index(second) :]
            return not (is_listed_later and Tool.IFUPDOWN in self.host.device.tooling.candidates)
        for order in (self.auto, self.stanzas):
            # An interface can also start together with any interface that is built on it.
            stacks = [with_lower_links(self.host, [name]) for name in order]
            early = [position for position, stack in enumerate(stacks) if first in stack]
            late = [position for position, stack in enumerate(stacks) if second in stack]
            if not early or not late or early[-1] >= late[0]:
                return False
        return True
