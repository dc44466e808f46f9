"""Decides whether the state that a replica could not restore may affect the application's traffic.

An omission counts unless its parameters, or the conditions of its firewall rule, rule that out.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from ipaddress import IPv4Network, IPv6Network, ip_network

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP
from _mcast.net.wire.membership import Address
from ..model.firewall import RuleLine, reaching_hooks
from .application import Application, addresses_on_link
from .interface_stacks import owners_of, stack_of
from .kernel_state.model import HostState, RecordedInterface, Suspect, rules_in_same_table


def relevant_omissions(
    host: HostState, application: Application, corrected: Sequence[Suspect] = ()
) -> list[Assumption]:
    """Return a host's omissions that may affect an application, except in settings that a fix corrects."""
    if host.name not in application.addresses:
        return []
    traffic = HostTraffic(host, application)
    relevant = []
    for entry in host.assumptions:
        if entry.code is not AssumptionCode.STATE_NOT_RESTORED:
            continue
        is_corrected = any(_cites(entry, suspect) for suspect in corrected)
        if not is_corrected and traffic.may_depend_on(entry):
            relevant.append(entry)
    return relevant


def _cites(entry: Assumption, suspect: Suspect) -> bool:
    return (entry.file, entry.line, entry.text) == (suspect.file, suspect.line, suspect.quote)


class HostTraffic:
    """The paths of an application that start or end at one host."""

    def __init__(self, host: HostState, application: Application) -> None:
        self._host = host
        self._application = application
        self._paths = [path for path in application.paths if host.name in {path.sender, path.receiver}]
        self._addresses: set[Address] = set()
        for path in self._paths:
            self._addresses.update((path.source, path.destination))
        self._uses_multicast = any(address.is_multicast for address in self._addresses)
        self._packets = list(self._field_values())
        self._matching: dict[str, list[RuleLine]] = {}

    def may_depend_on(self, entry: Assumption) -> bool:
        """Return whether some state that was not restored may affect the paths."""
        # The parameters of an assumption limit its effect. See ``Recording.note``.
        if effect := entry.parameter("effect"):
            return effect == "multicast" and self._uses_multicast
        if daemon := entry.parameter("daemon"):
            return daemon == self._application.name
        if destination := entry.parameter("destination"):
            return self._may_use_route(destination, entry.parameter("table"))
        if interface := entry.parameter("interface"):
            return interface in self._interfaces
        for rule in self._host.listings.get(entry.file, ()):
            if rule.line == entry.line and rule.is_rule:
                return self.may_reach(rule, entry.file)
        return True

    @cached_property
    def _interfaces(self) -> dict[str, RecordedInterface]:
        """The interfaces below the host's addresses. Routed traffic can use any interface."""
        everything = {interface.name: interface for interface in self._host.interfaces}
        used: dict[str, RecordedInterface] = {}
        for link, address in self._application.addresses[self._host.name].items():
            owners = owners_of(self._host, address)
            if not self._has_only_local_peers(link, owners):
                return everything
            for owner in owners:
                used |= {layer.name: layer for layer in stack_of(self._host, owner.name)}
        # The packets of a tunnel or a veth pair leave through interfaces that are not in its stack.
        leaves_stack = any(interface.kind in {"vxlan", "veth"} for interface in used.values())
        if not used or leaves_stack:
            return everything
        return used

    def _has_only_local_peers(self, link: int, interfaces: Sequence[RecordedInterface]) -> bool:
        """Return whether the address of every node on a link is in a subnet of some interfaces."""
        subnets: list[IPv4Network | IPv6Network] = []
        for interface in interfaces:
            subnets += [address.network for address in interface.addresses]
        for node_address in addresses_on_link(self._application.addresses, link).values():
            is_local = any(node_address in subnet for subnet in subnets)
            if not is_local:
                return False
        return True

    def _may_use_route(self, destination: str, table: str) -> bool:
        """Return whether a route covers an address, and no longer prefix of an interface overrides it."""
        network = ip_network(destination)
        covered = {address for address in self._addresses if address in network}
        if table not in {"", "main"}:  # A routing rule can select the table before the connected routes.
            return bool(covered)
        for interface in self._interfaces.values():
            for connected in interface.addresses:
                if connected.network.prefixlen > network.prefixlen:
                    covered = {address for address in covered if address not in connected.network}
        return bool(covered)

    def may_reach(self, rule: RuleLine, file: str) -> bool:
        """Return whether a packet of the application may arrive at a rule of a listing, and match it."""
        if not self._may_match(rule):
            return False
        matching = self._matching_rules(file)
        hooks = reaching_hooks(rule, matching)
        # The host forwards its own traffic only if that passes through a veth pair.
        uses_veth = any(interface.kind == "veth" for interface in self._interfaces.values())
        if not uses_veth:
            hooks.discard("forward")
        if hooks:
            return True
        # A named verdict map can lead to any chain of its table.
        return any(_uses_verdict_map(line) for line in rules_in_same_table(rule, matching))

    def _matching_rules(self, file: str) -> list[RuleLine]:
        """Return the lines of a listing that a packet of the application may match. The result is cached."""
        if file not in self._matching:
            listing = self._host.listings[file]
            self._matching[file] = [line for line in listing if self._may_match(line)]
        return self._matching[file]

    def _may_match(self, rule: RuleLine) -> bool:
        """Return whether the conditions of a rule allow one of the packets that the application needs."""
        if not self._packets:
            return True  # The daemon's addresses are unknown.
        for packet in self._packets:
            other_family = "ip6" if 4 in packet[Field.VERSION] else "ip"
            if rule.family == other_family:
                continue
            for part in rule.parsed:
                if all(part.can_match(tested, values) for tested, values in packet.items()):
                    return True
        return False

    def _field_values(self) -> Iterator[dict[Field, Collection[int | str]]]:
        """Yield the possible field values of the application's packets, and of IGMP or ICMPv6."""
        names = {"lo", *self._interfaces}
        for version in {address.version for address in self._addresses}:
            common: dict[Field, Collection[int | str]] = {
                Field.VERSION: [version],
                Field.IN_INTERFACE: names,
                Field.OUT_INTERFACE: names,
            }
            yield common | self._application_fields(version)
            if version == 6:  # Neighbour discovery needs ICMPv6 even for unicast.
                yield {**common, Field.PROTOCOL: [ICMPV6]}
            elif self._uses_multicast:
                yield {**common, Field.PROTOCOL: [IGMP]}

    def _application_fields(self, version: int) -> dict[Field, Collection[int | str]]:
        """Return the possible addresses, protocols and ports of the application's packets."""
        addresses = [int(address) for address in self._addresses if address.version == version]
        fields: dict[Field, Collection[int | str]] = {
            Field.SOURCE: addresses,
            Field.DESTINATION: addresses,
            Field.PROTOCOL: {path.protocol for path in self._paths},
        }
        ports = {path.port for path in self._paths}
        if all(ports):  # Otherwise a port is unknown, and any port may match.
            fields[Field.DESTINATION_PORT] = ports
            fields[Field.DESTINATION_PORT_BYTES] = ports
        return fields


def _uses_verdict_map(rule: RuleLine) -> bool:
    for part in rule.parsed:
        action = part.unknown_action
        if action is not None and action.name.startswith("vmap"):
            return True
    return False
