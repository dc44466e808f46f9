"""Write the network section of a replica: the site's switches, stand-ins for the others, and all cables."""

from collections.abc import Iterator, Mapping, Sequence
from copy import deepcopy
from ipaddress import IPv6Address, ip_network

from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.wire.membership import Address
from _mcast.scenario.sections.network import Network
from _mcast.scenario.values import LARGEST_MTU
from _mcast.testing.scenario_data import Section
from ..ingest.load import Site
from ..ingest.site_network.wiring import Card
from .application import QUORUM_DEVICE_LINK, Application
from .cabling import find_cabling
from .interface_stacks import adapters_of, owners_of, vlan_tag
from .kernel_state.model import HostState, RecordedInterface
from .router import create_router
from .segments import Port, find_segments
from .switch_model import End, SwitchModel, model_switches

STAND_IN_MEMBERSHIP_S = 5
_STAND_IN_TIMERS = {"query_interval": "2s", "startup_interval": "2s", "max_response": "1s"}
_MLD_QUERIER = IPv6Address("fe80::1")
_DEFAULT_SUBNET = ip_network(Network.model_fields["subnet"].default)
_SPARE_SUBNET = "198.19.0.0/16"
_FIRST_SEGMENT = 1


class ReplicaNetwork:
    """Connects the links of the application to the switches of the ``site``, as far as they are known.

    All other adapters are connected to stand-in switches, which forward every frame, with or without a VLAN
    tag. Raises HarnessError if a lab cannot run the site's switches.
    """

    def __init__(self, hosts: Sequence[HostState], application: Application, site: Site | None) -> None:
        self._hosts = {host.name: host for host in hosts}
        self._application = application
        self.segments = find_segments(hosts, application.addresses)
        self.imported: SwitchModel | None = None
        """The site's switches, or None if no link of the application is known to use them."""
        self.imported_links: set[int] = set()
        self._section: Section = {"switches": {}}
        self._nics: dict[str, dict[str, Section]] = {name: {} for name in self._hosts}
        self._endpoints: dict[tuple[str, int], str] = {}
        if site is not None:
            self._import_switches(site, hosts)

        untagged = {self.segments.of_link[link] for link in self.imported_links}
        router = create_router(self._hosts, application, self.segments, untagged)
        self.router = None if router is None else router.state
        port_segments = dict(self.segments.of_port)
        if router is not None:
            port_segments.update(router.segments)
        self._connect_others(port_segments)
        self._name_addresses()
        self._move_first_links_up()
        self._link_stand_ins()

    def section(self, queriers: Mapping[int, Address]) -> Section:
        """Return the network without the hosts' state. The stand-ins in ``queriers`` snoop and query."""
        section = deepcopy(self._section)
        section["nodes"] = {}
        for name, nics in self._nics.items():
            if nics:
                section["nodes"][name] = {"nics": deepcopy(nics)}
        for segment, address in queriers.items():
            switch = section["switches"][_stand_in_name(segment)]
            switch |= {"snooping": True, "membership_interval": f"{STAND_IN_MEMBERSHIP_S}s"}
            if address.version == 6:
                switch |= {"querier": dict(_STAND_IN_TIMERS), "mld": {"querier": {"address": str(address)}}}
            else:
                switch["querier"] = _STAND_IN_TIMERS | {"address": str(address)}
        return {key: value for key, value in section.items() if value}

    def endpoint(self, host: str, link: int) -> str:
        """Return the name of the interface that stands for a node's address on a link."""
        return self._endpoints[host, link]

    def cables(self, host: str, link: int) -> list[tuple[str, str]]:
        """Return both ends of each cable that connects a node to a link, starting with the node's end."""
        adapters = self.segments.link_adapters.get((host, link), ())
        return [(f"{host}.{name}", self._nics[host][name]["on"]) for name in adapters]

    def real_port(self, port: Port) -> End | None:
        """Return the switch port of an adapter, or None if the input does not show it."""
        return None if self.imported is None else self.imported.real_port(Card(*port))

    def ports_without(self, paths: Sequence[Path]) -> set[End]:
        """Return the switch ports of the nodes that none of some paths uses."""
        used_endpoints = set()
        for path in paths:
            used_endpoints.add((path.sender, path.link))
            used_endpoints.add((path.receiver, path.link))
        all_ports: set[End] = set()
        used_ports: set[End] = set()
        for endpoint, adapters in self.segments.link_ports.items():
            for adapter in adapters:
                switch_port = self.real_port(adapter)
                if switch_port is None:
                    continue
                all_ports.add(switch_port)
                if endpoint in used_endpoints:
                    used_ports.add(switch_port)
        return all_ports - used_ports

    def attachment_point(self, link: int) -> Section:
        """Return the settings of an interface that connects a further host to a link."""
        if self.imported is None or link not in self.imported_links:
            return {"on": _stand_in_name(self.segments.of_link[link])}
        cabling = self.imported.cabling
        # The further host uses the same switch as the first node on the link.
        link_endpoints = [endpoint for endpoint in cabling.endpoints if endpoint.link == link]
        first_card = link_endpoints[0].cards[0]
        switch = cabling.layout.cables[first_card].switch
        vlan = str(cabling.vlans[link])
        switch_vlans = [str(vlan_id) for vlan_id in self._section["switches"][switch]["vlans"]]
        if vlan in switch_vlans:
            return {"on": f"{switch}.{vlan}"}
        return {"on": switch}

    def has_adapter(self, port: Port) -> bool:
        """Return whether the network connects an adapter."""
        host, adapter = port
        return adapter in self._nics.get(host, ())

    def is_shut_down(self, port: Port) -> bool:
        """Return whether the configuration of a switch explains why an adapter has no carrier."""
        if self.imported is None:
            return False
        settings = self.imported.settings(Card(*port))
        return settings.get("state") == "down"

    def querier_addresses(self) -> dict[int, Address]:
        """Choose a querier address for each stand-in switch that carries multicast, unless that is tagged."""
        used: set[Address] = set()
        for host in self._hosts.values():
            used.update(address.ip for address in host.addresses)
        queriers: dict[int, Address] = {}
        for path in self._application.paths:
            if not path.destination.is_multicast or path.link in self.imported_links:
                continue
            host = self._hosts[path.receiver]
            for owner in owners_of(host, path.receiver_address):
                if vlan_tag(host, owner.name) is not None:
                    return {}
                querier = _querier_beside(owner, path.receiver_address, used)
                if querier is not None:
                    queriers.setdefault(self.segments.of_link[path.link], querier)
        return queriers

    def _import_switches(self, site: Site, hosts: Sequence[HostState]) -> None:
        """Add the site's switches, and connect the adapters that are known to use them."""
        cabling = find_cabling(site, hosts, self._application, self.segments)
        if cabling is None:
            return
        self.imported = model_switches(site, cabling)
        self.imported_links = set(cabling.vlans)
        self._section = deepcopy(dict(self.imported.network))
        for card, port in self.imported.ports.items():
            self._nics[card.host][card.name] = {"on": port}

    def _connect_others(self, segments: Mapping[Port, int]) -> None:
        """Connect guests to their hypervisors, and all remaining adapters to stand-in switches."""
        hosts = list(self._hosts.values())
        if self.router is not None:
            hosts.append(self.router)
        for host in hosts:
            nics = self._nics.setdefault(host.name, {})
            for name, adapter in adapters_of(host).items():
                port = (host.name, name)
                is_imported = name in nics
                if adapter.cable is not None:
                    nics[name] = {"on": ".".join(adapter.cable)}
                elif not is_imported:
                    nics[name] = self._on_stand_in(segments[port])
                # A stand-in has no spanning tree, so it cannot break a loop.
                would_loop = not is_imported and port in self.segments.looping
                is_unplugged = not adapter.has_carrier and not self.is_shut_down(port)
                if would_loop or is_unplugged:
                    nics[name]["port"] = "down"

    def _on_stand_in(self, segment: int) -> Section:
        """Add the stand-in switch of a segment, and return the settings that connect an adapter to it."""
        name = _stand_in_name(segment)
        self._section["switches"][name] = {"profile": "linux-bridge", "snooping": False, "mtu": LARGEST_MTU}
        return {"on": name}

    def _name_addresses(self) -> None:
        """Declare each address on an adapter. Add an unused adapter where links share an adapter."""
        for host, link, address in self._addresses():
            nics = self._nics[host]
            adapter = self._adapter_for_address(host, link)
            if adapter not in nics:
                segment = self.segments.of_link.get(link, _FIRST_SEGMENT)
                nics[adapter] = self._on_stand_in(segment)
            nics[adapter] |= self._address_setting(address)
            self._endpoints[host, link] = adapter

    def _adapter_for_address(self, host: str, link: int) -> str:
        """Return a host's first adapter on a link that has no address yet, or else a name for a new one."""
        nics = self._nics[host]
        adapters = self.segments.link_adapters.get((host, link), ())
        if not adapters and link == QUORUM_DEVICE_LINK:  # The server uses its first adapter.
            adapters = list(nics)[:1]
        for adapter in adapters:
            has_address = "address" in nics[adapter] or "address6" in nics[adapter]
            if not has_address:
                return adapter
        return f"unused{max(link, 0)}"  # The link to the quorum server has a negative number.

    def _move_first_links_up(self) -> None:
        """List the adapter of each node's first link first, because the node's name refers to that one."""
        for host, link_addresses in self._application.addresses.items():
            if link_addresses:
                nics = self._nics[host]
                first_adapter = self._endpoints[host, min(link_addresses)]
                self._nics[host] = {first_adapter: nics[first_adapter], **nics}

    def _address_setting(self, address: Address) -> Section:
        """Name an address, and move the scenario to another subnet if its default contains the address.

        The commands of the host assign the address, so the prefix length has no effect.
        """
        if address.version == 6:
            return {"address6": str(address)}
        if address in _DEFAULT_SUBNET:  # The planner numbers the other adapters in the scenario's subnet.
            self._section["subnet"] = _SPARE_SUBNET
            return {"address": f"{address}/{_DEFAULT_SUBNET.prefixlen}"}
        return {"address": f"{address}/24"}

    def _addresses(self) -> Iterator[tuple[str, int, Address]]:
        """Yield the host, the link and the address of each node on each link, and of the quorum server."""
        for name, link_addresses in self._application.addresses.items():
            for link, address in link_addresses.items():
                yield name, link, address
        server = self._application.quorum_server
        if server is not None:
            yield server.name, QUORUM_DEVICE_LINK, server.address

    def _link_stand_ins(self) -> None:
        """Connect the stand-in router to the site's switches."""
        if self.router is None:
            return
        for nic in self._nics[self.router.name].values():
            for link in self.imported_links:
                if nic["on"] == _stand_in_name(self.segments.of_link[link]):
                    nic.update(self.attachment_point(link))


def _querier_beside(interface: RecordedInterface, ip: Address, used: set[Address]) -> Address | None:
    """Return a free address for a querier in the subnet of an address, or None if the subnet is full."""
    if ip.version == 6:  # MLD queries have a link-local source.
        return _MLD_QUERIER
    subnets = [address.network for address in interface.addresses if address.ip == ip]
    for candidate in subnets[0].hosts():
        if candidate not in used:
            return candidate
    return None


def _stand_in_name(segment: int) -> str:
    return f"stand-in{segment}"
