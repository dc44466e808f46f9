"""Compares the interfaces in a host's configuration files with the interfaces that the host has."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from ipaddress import ip_interface

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import Check, Graded, by_health, shell
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.hosts import UNKNOWN_BOND_MODE, ConfiguredInterface, Interface
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.model.vlan_ranges import format_ranges
from .host_paths import cluster_paths
from .host_state import HostFacts, host_states
from .identities import renamed_adapters, unused_adapters

_MTU = "the MTU"


class Part(Enum):
    """The part of a configuration that the running state lacks."""

    BRIDGE_PORT = auto()
    BOND_MEMBER = auto()
    BOND_MODE = auto()
    ADDRESS = auto()
    """An address, or the whole interface that should have it."""
    SETTING = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Deviation:
    """A difference between a configured interface and the running state of its host."""

    host: HostFacts
    configured: ConfiguredInterface
    part: Part
    finding: RuleFinding
    is_cut_off: bool = False
    """Whether the interface cannot carry any traffic as a result."""
    adapter: str = ""
    """The configured name of the adapter that is missing or unused."""
    is_mtu: bool = False


def deviations(case: FactIndex) -> list[Deviation]:
    """Return the deviations of all hosts. Use it through ``case.derived``."""
    listed = [host for host in case.derived(host_states).values() if host.interfaces or host.bonds]
    unnamed = [fact for fact in case.all(ConfiguredInterface) if not fact.where]
    found: list[Deviation] = []
    for host in listed:
        configured = host.all(ConfiguredInterface) or (unnamed if len(listed) == 1 else [])
        if host.is_ambiguous or _is_of_other_host(host, configured):
            continue
        # Two definitions of an interface come from different hosts or times.
        counts = Counter(fact.name for fact in {replace(fact, at=None) for fact in configured})
        for fact in {fact.name: fact for fact in configured if counts[fact.name] == 1}.values():
            found += _Comparison(host, fact).run()
    return found


def _is_of_other_host(host: HostFacts, configured: Sequence[ConfiguredInterface]) -> bool:
    """Return whether a configuration without a host name shares no address with a host that has some."""
    own = {address for address in host.addresses if not (address.is_loopback or address.is_link_local)}
    wanted = {ip_interface(address).ip for fact in configured for address in fact.addresses}
    return not any(fact.where for fact in configured) and bool(own and wanted) and own.isdisjoint(wanted)


def find_deviations(part: Part) -> Check:
    """Return a check that finds the deviations of one kind that may affect the cluster's traffic."""

    def check(case: FactIndex) -> Iterator[Graded]:
        for deviation in case.derived(deviations):
            if deviation.part is part:
                yield _weight(case, deviation), deviation.finding

    return check


def find_renamed_adapters(case: FactIndex) -> Iterator[Graded]:
    """Find the hosts whose files still use the former names of their adapters."""
    for host, renamed in case.derived(renamed_adapters).items():
        old_names = [each.old_name for each in renamed]
        effects = [each for each in case.derived(deviations) if each.host.name == host]
        effects = [effect for effect in effects if effect.adapter in old_names]
        weights = [weight for effect in effects if (weight := _weight(case, effect)) is not None]
        if not weights:
            continue
        label = effects[0].host.label
        new_names = join_names(each.adapter.name for each in renamed)
        verb = "is" if len(renamed) == 1 else "are"
        title = f"{join_names(old_names)} of {label} {verb} now {new_names}"
        reasons = "; ".join(dict.fromkeys(each.reason for each in renamed))
        facts: list[Fact] = [effect.configured for effect in effects]
        for each in renamed:
            facts += (each.adapter, *each.facts)
        replacements = join_names(f"{each.old_name} with {each.adapter.name}" for each in renamed)
        finding = RuleFinding(
            text=f"{title}, but the files of {label} have not been updated: {reasons}",
            facts=tuple(dict.fromkeys(facts)),
            site=FaultSite(host=host),
            title=title,
            at=f"on {label}",
            remedy=f"replace {replacements} in the files of {label}, and apply them",
        )
        yield max(weights), finding


def missing_adapters(case: FactIndex) -> list[Deviation]:
    """Return the deviations in which the cluster lacks an adapter, which may be one of the unused ones."""
    found = []
    for deviation in case.derived(deviations):
        is_missing = deviation.adapter and deviation.adapter not in deviation.host.interfaces
        if is_missing and unused_adapters(deviation.host) and _weight(case, deviation) is not None:
            found.append(deviation)
    return found


def _weight(case: FactIndex, deviation: Deviation) -> Weight | None:
    paths = [path for path in case.derived(cluster_paths) if path.host is deviation.host]
    addresses = {ip_interface(address).ip for address in deviation.configured.addresses}
    if not paths and case.has_symptoms:
        is_decisive = deviation.is_cut_off and deviation.part is not Part.ADDRESS
        if deviation.part is Part.BOND_MODE:
            is_decisive = any(case.traffic.node(str(address)) for address in addresses)
        return Weight.POINTS if is_decisive else Weight.SUGGESTS
    for path in paths:
        is_on_path = any(layer.name == deviation.configured.name for layer in path.stack)
        if deviation.is_cut_off and (is_on_path or path.address in addresses):
            return by_health(path.health)
        if is_on_path and deviation.part is Part.BOND_MEMBER:
            return Weight.PROVES
        if deviation.part is Part.BOND_MODE and (is_on_path or path.address in addresses):
            # The input does not show which mode the switch expects.
            return by_health(path.health, unknown=Weight.SUGGESTS, broken=Weight.POINTS)
    return None


class _Comparison:
    """Compares one configured interface with the listings of its host."""

    def __init__(self, host: HostFacts, configured: ConfiguredInterface) -> None:
        self._host, self._configured = host, configured
        self._name = configured.name
        # ``ip -4 address`` omits the interfaces without an address, and prints no MAC addresses.
        self._is_complete = "lo" in host.interfaces and any(link.mac for link in host.interfaces.values())

    def run(self) -> Iterator[Deviation]:
        yield from self._differing_bond_mode()
        running = self._find(self._name)
        if running is None:
            yield from self._missing_interface()
            return
        yield from self._missing_members(running)
        yield from self._missing_addresses(running)
        for setting, own, wanted in self._differing_settings(running):
            problem = f"has {setting} {own}, but is configured with {setting} {wanted}"
            yield replace(self._deviation(Part.SETTING, problem, running), is_mtu=setting == _MTU)

    def _find(self, name: str) -> Interface | None:
        others = (link for link in self._host.interfaces.values() if name in link.altnames)
        return self._host.interfaces.get(name) or next(others, None)

    def _lacks(self, address: str) -> bool:
        return ip_interface(address).ip not in self._host.addresses

    def _missing_interface(self) -> Iterator[Deviation]:
        """Report an interface only if it has an address, because files for absent adapters are common."""
        addresses, parent = self._configured.addresses, self._configured.parent
        if self._is_complete and addresses and all(map(self._lacks, addresses)):
            problem = f"is configured with the address {addresses[0]}, but does not exist"
            if parent and self._find(parent) is None:
                problem += f", and neither does its parent {parent}"
            deviation = self._deviation(Part.ADDRESS, problem, self._host.interfaces["lo"], is_cut_off=True)
            yield self._with_unused_adapters(deviation, parent or self._name)

    def _missing_members(self, running: Interface) -> Iterator[Deviation]:
        wanted = self._configured.members
        present = [
            port for port in self._host.members(running) if port.name in wanted or not port.is_guest_port
        ]
        # A file can select an adapter by its MAC address, under a name that the adapter does not have.
        if len(present) >= len(wanted):
            return
        is_bridge = self._configured.kind == "bridge"
        part, role = (Part.BRIDGE_PORT, "port") if is_bridge else (Part.BOND_MEMBER, "member")
        for name in wanted:
            port = self._find(name)
            # Only the full listing shows the master of an interface, along with its MTU.
            if port is not None and port.mtu is not None and port.master != running.name:
                state = f"belongs to {port.master}" if port.master else "is not enslaved"
                problem = f"is configured with the {role} {name}, which {state}"
                deviation = self._deviation(part, problem, port, is_cut_off=not present)
                yield _with_enslaving(replace(deviation, adapter=name), port)
            elif port is None and self._is_complete:
                problem = f"is configured with the {role} {name}, which does not exist"
                is_cut_off = not present and running.mtu is not None
                deviation = self._deviation(part, problem, running, is_cut_off=is_cut_off)
                yield self._with_unused_adapters(deviation, name)

    def _missing_addresses(self, running: Interface) -> Iterator[Deviation]:
        for address in self._configured.addresses if running.addresses is not None else ():
            # ``ip -4`` and ``ip -6`` list only one family, and print no MAC addresses.
            if running.mac and self._lacks(address):
                deviation = self._deviation(Part.ADDRESS, f"lacks its configured address {address}", running)
                is_unused = running.name != self._name and not running.is_enabled
                yield replace(deviation, adapter=self._name, is_cut_off=True) if is_unused else deviation

    def _differing_bond_mode(self) -> Iterator[Deviation]:
        bond, wanted = self._host.bonds.get(self._name), self._configured.bond_mode
        if bond is None or not wanted or bond.mode in {wanted, "", UNKNOWN_BOND_MODE}:
            return
        problem = f"runs in the mode {bond.mode}, but is configured with the mode {wanted}"
        deviation = self._deviation(Part.BOND_MODE, problem, bond)
        finding = replace(
            deviation.finding,
            command=shell("cat /proc/net/bonding/{}", self._name),
            tells="the bonding mode must match the configuration and the switch ports",
            remedy=(
                f"delete and recreate {self._name} from the console of {self._host.label}, because the "
                "kernel does not change the mode of a bond that is up or has members"
            ),
        )
        yield replace(deviation, finding=finding)

    def _differing_settings(self, running: Interface) -> Iterator[tuple[str, object, object]]:
        """Yield the name, the running value and the configured value of each setting that differs."""
        configured = self._configured
        # A bond sets the MTU of its members.
        if configured.mtu and running.mtu not in {None, configured.mtu} and "SLAVE" not in running.flags:
            yield _MTU, running.mtu, configured.mtu
        # Without ``ip -d``, there are no options, and the VLAN is guessed from the name.
        if configured.vlan and running.options and running.vlan not in {None, configured.vlan}:
            yield "the VLAN", running.vlan, configured.vlan
        parent = self._find(configured.parent)
        if configured.kind == "vlan" and parent is not None and running.parent not in {"", parent.name}:
            yield "the parent", running.parent, parent.name
        listed = self._host.vlans.get(running.name)
        if listed is not None and not all(map(listed.carries, configured.port_vlans)):
            own = format_ranges(vlan for first, last in listed.vlans for vlan in range(first, last + 1))
            yield "the VLANs", own or "none", format_ranges(configured.port_vlans)

    def _deviation(self, part: Part, problem: str, running: Fact, *, is_cut_off: bool = False) -> Deviation:
        host = self._host
        text = f"{self._name} on {host.label} {problem}"
        finding = RuleFinding(
            text=text,
            facts=(self._configured, running),
            site=FaultSite(host=host.name, interface=self._name),
            title=text,
            command="ip -d address",
            at=f"on {host.label}",
            tells="the interfaces must match the network configuration",
            remedy=f"apply the network configuration of {host.label} again, and correct any errors",
        )
        return Deviation(
            host=host, configured=self._configured, part=part, finding=finding, is_cut_off=is_cut_off
        )

    def _with_unused_adapters(self, deviation: Deviation, missing: str) -> Deviation:
        """Add the adapters that may be a missing adapter under a new name."""
        host, finding = self._host, deviation.finding
        deviation = replace(deviation, adapter=missing)
        unused = unused_adapters(host)
        if not unused:
            return deviation
        names = join_names(link.name for link in unused)
        state = f"{names} {'is' if len(unused) == 1 else 'are'} down and unused"
        remedy = (
            f"check whether {missing} is now {' or '.join(link.name for link in unused)}, by comparing the "
            "MAC addresses in `ip -br link` with your records or with the switch port; then replace the "
            f"name in the files of {host.label}, and apply them"
        )
        text = f"{finding.text}; {state}"
        finding = replace(finding, text=text, title=text, facts=(*finding.facts, *unused), remedy=remedy)
        return replace(deviation, finding=finding)


def _with_enslaving(deviation: Deviation, port: Interface) -> Deviation:
    """Add the commands that attach a free port to its bridge. A bond may need further settings."""
    if port.master or deviation.part is not Part.BRIDGE_PORT:
        return deviation
    attach = shell("ip link set {} master {} up", port.name, deviation.configured.name)
    detach = shell("ip link set {} nomaster", port.name)
    return replace(deviation, finding=replace(deviation.finding, commands=(attach,), undo=(detach,)))
