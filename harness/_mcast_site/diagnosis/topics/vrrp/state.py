"""The state of VRRP routers: virtual address assignments and each router's last logged state."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_interface, ip_network

from _mcast.net.addresses import try_parse
from _mcast_site.diagnosis.cluster_location import Address
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.hosts import ServiceState
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.traffic import RunningDaemons, VrrpInUse
from ..hosts.host_state import Prefix, host_states

_ROLES = frozenset({EventKind.VRRP_MASTER, EventKind.VRRP_BACKUP, EventKind.VRRP_FAULT})


class VirtualAddresses:
    """Relates the virtual addresses to the hosts' address listings. Use it through ``case.derived``.

    Link-local addresses are omitted, because they need not be unique.
    """

    def __init__(self, case: FactIndex) -> None:
        self.instances: dict[Address, list[VrrpInUse]] = {}
        """The instances that configure each address."""
        for instance in case.all(VrrpInUse):
            for address in (parsed for text in instance.addresses for parsed in parse_ip_address(text)):
                if not address.is_link_local:
                    self.instances.setdefault(address, []).append(instance)
        self.holders: dict[Address, dict[str, HostAddress]] = {}
        """The hosts to which each virtual or non-virtual address is assigned."""
        self.listings: dict[str, dict[Prefix, HostAddress]] = {}
        """The addresses of each host."""
        self._on_interface: dict[tuple[str, int], dict[str, HostAddress]] = {}
        for host, prefix, fact in self._assigned(case):
            if fact.tool == "ip":  # ifconfig omits the secondary addresses that have no label.
                self._on_interface.setdefault((fact.interface, prefix.version), {}).setdefault(host, fact)
            self.holders.setdefault(prefix.ip, {}).setdefault(host, fact)
            self.listings.setdefault(host, {}).setdefault(prefix, fact)

    def _assigned(self, case: FactIndex) -> Iterator[tuple[str, Prefix, HostAddress]]:
        """Yield the listed addresses and their hosts.

        An unnamed host is identified by its non-virtual address.
        """
        listed = [(prefix, fact) for fact in case.all(HostAddress) for prefix in _if_active(case, fact)]
        names = {prefix.ip: fact.where for prefix, fact in listed if fact.where}
        latest: dict[tuple[str, int], str] = {}
        for prefix, fact in listed:
            source = fact.at.source if fact.at is not None else ""
            if not fact.where and self.instances and prefix.ip not in self.instances:
                latest[source, prefix.version] = names.get(prefix.ip) or f"the host with {prefix.ip}"
            yield fact.where or latest.get((source, prefix.version)) or source or "a host", prefix, fact

    def hosts_without(self, address: Address) -> dict[str, HostAddress]:
        """Return the hosts whose address listing includes the VRRP interface but not the virtual address."""
        own = {instance.where: instance.interface for instance in self.instances[address]}
        return {
            host: fact
            for interface in dict.fromkeys(instance.interface for instance in self.instances[address])
            for host, fact in self._on_interface.get((interface, address.version), {}).items()
            if host not in self.holders.get(address, {}) and own.get(host, interface) == interface
        }

    def shared(self) -> Iterator[Address]:
        """Yield addresses that are assigned to several hosts.

        Each host must also have a unique address in the same subnet. This condition excludes anycast gateways
        and host-local networks.
        """
        found: dict[Address, int] = {}
        for listing in self.listings.values():
            own = {prefix.network for prefix in listing if len(self.holders[prefix.ip]) == 1}
            lengths = {(network.version, network.prefixlen) for network in own}
            for prefix in listing:
                if len(self.holders[prefix.ip]) > 1 and any(
                    ip_network((prefix.ip, length), strict=False) in own
                    for version, length in lengths
                    if version == prefix.version
                ):
                    found[prefix.ip] = found.get(prefix.ip, 0) + 1
        return (address for address, count in found.items() if count > 1 and address not in self.instances)


def _if_active(case: FactIndex, fact: HostAddress) -> tuple[Prefix, ...]:
    """Return the address in a tuple if it is in use on the network, or an empty tuple otherwise.

    Loopback and dummy interfaces are excluded, because servers behind a load balancer hold the virtual
    address on these interfaces.
    """
    host = case.derived(host_states)[fact.where]
    link = host.interfaces.get(fact.interface)
    is_local = fact.interface.partition(":")[0] == "lo" or fact.interface.startswith(
        ("dummy", "tunl", "kube")
    )
    if not fact.tool or is_local or host.is_for_guests(fact.interface):
        return ()
    if link is not None and fact.where and (link.kind == "dummy" or not link.is_enabled):
        return ()
    address = try_parse(ip_interface, fact.address)
    return () if address is None else (address,)


def final_roles(case: FactIndex) -> dict[tuple[str, str], LogEvent]:
    """Return the event that determines the last state of each instance, keyed by host and instance name.

    The name is empty if a log shows only that keepalived stopped. Use it through ``case.derived``.
    """
    hosts: dict[str, dict[str, LogEvent]] = {}
    for event in case.timeline.events:
        roles = hosts.setdefault(event.where, {})
        if event.kind in _ROLES:
            roles.pop("", None)
            roles[event.detail] = event
        elif event.kind is EventKind.VRRP_RESIGNED:
            # This message follows the change to the fault state, and precedes a stop.
            if event.detail not in roles or roles[event.detail].kind is EventKind.VRRP_MASTER:
                roles[event.detail] = event
        elif event.kind is EventKind.VRRP_STOPPED or (event.kind, event.detail) == (
            EventKind.SERVICE_FAILED,
            "keepalived",
        ):
            hosts[event.where] = dict.fromkeys(roles or ("",), replace(event, kind=EventKind.VRRP_STOPPED))
        elif event.kind is EventKind.BOOT:
            roles.clear()
        elif event.kind is EventKind.VRRP_STARTED:
            # The parent process may log its start after the child has logged its first state.
            hosts[event.where] = {
                name: e for name, e in roles.items() if e.kind is not EventKind.VRRP_STOPPED
            }
    active = {u.where for u in case.all(ServiceState) if u.unit == "keepalived" and not u.is_abnormal}
    return {
        (host, name): event
        for host, roles in hosts.items()
        for name, event in roles.items()
        if event.kind is not EventKind.VRRP_STOPPED or host not in active
    }


def inoperable_routers(case: FactIndex) -> Iterator[tuple[VrrpInUse, str]]:
    """Yield the configured instances that cannot take over, each with a clause that gives the reason.

    Such a router does not hold the virtual address, so its address listing looks like that of a backup.
    """
    hosts, holders = case.derived(host_states), case.derived(VirtualAddresses).holders
    roles = case.derived(final_roles).items()
    working = {
        host for (host, _), event in roles if event.kind in {EventKind.VRRP_MASTER, EventKind.VRRP_BACKUP}
    }
    runs = {fact.where: "keepalived" in fact.names for fact in case.all(RunningDaemons)}
    # A corosync cluster may have an unused keepalived.conf on every node.
    is_needed = not case.traffic.has_cluster or any(runs.values())
    for instance in case.all(VrrpInUse):
        host, name = instance.where, instance.interface
        if not host or not instance.addresses:
            continue
        links = hosts[host].interfaces if host in hosts else {}
        addresses = (address for text in instance.addresses for address in parse_ip_address(text))
        is_working = host in working or any(host in holders.get(address, ()) for address in addresses)
        if is_needed and runs.get(host) is False:
            yield instance, f"{host} has a keepalived.conf, but no keepalived process"
        elif name and name not in links and "lo" in links and len(links) > 1 and not is_working:
            yield instance, f"keepalived.conf on {host} uses the interface {name}, which {host} does not list"


def has_one_master(case: FactIndex) -> bool:
    """Return whether the input shows one master and at least one backup for every virtual router.

    The state of one router is not enough, because it does not reveal a second master.
    """
    virtual, roles = case.derived(VirtualAddresses), case.derived(final_roles)
    kinds: dict[str, list[EventKind]] = {}
    for (_, name), event in roles.items():
        kinds.setdefault(name, []).append(event.kind)
    routers = {instance.where for instance in case.all(VrrpInUse)} - {""}
    is_logged = bool(kinds) and all(
        found.count(EventKind.VRRP_MASTER) == 1 and found.count(EventKind.VRRP_BACKUP) == len(found) - 1 > 0
        for found in kinds.values()
    )
    if is_logged and routers <= {host for host, _ in roles}:
        return not any(virtual.hosts_without(a) and a not in virtual.holders for a in virtual.instances)
    for address, instances in virtual.instances.items():
        holders, others = virtual.holders.get(address, {}), virtual.hosts_without(address)
        if len(holders) != 1 or not others or {i.where for i in instances} - {"", *holders, *others}:
            return False
    return bool(virtual.instances)
