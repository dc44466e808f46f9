"""The configured state of a site's switches, from which both the lab and the written configuration follow."""

from dataclasses import dataclass, field
from random import Random

from benchmarks.accuracy.replica_cases.sites import FOREIGN_HOST, QUORUM_HOST, Site

PORT_PREFIXES = {"ios": "GigabitEthernet1/0/", "nxos": "Ethernet1/", "eos": "Ethernet"}
ALL_VLANS = frozenset(range(1, 4095))
_SWITCH_NAMES = ("access{}", "sw{}", "tor-{}", "leaf{:02}", "rack4-sw{}")
_OTHER_DEVICES = ("printer", "wifi ap 2", "camera hall", "backup nas", "ups", "voip gateway", "door control")


@dataclass(slots=True, kw_only=True)
class Port:
    name: str
    description: str = ""
    host: str = ""
    """The host of the lab that is connected to the port, if there is one."""
    network: int = 0
    device: str = ""
    """The interface in the lab. A link between switches has one interface per VLAN, with this prefix."""
    joins_switches: bool = False
    mode: str = "access"
    access_vlan: int = 1
    native_vlan: int = 1
    allowed_vlans: frozenset[int] = ALL_VLANS
    is_shut: bool = False
    is_protected: bool = False
    mtu: int = 0
    access_list: str = ""
    storm_levels: dict[str, str] = field(default_factory=dict)
    """The storm control level of each traffic class, as "pps 10" or as a percentage."""

    @property
    def untagged_vlan(self) -> int:
        """The VLAN of untagged frames, or 0 if the port drops them."""
        if self.mode == "access":
            return self.access_vlan
        return self.native_vlan if self.native_vlan in self.allowed_vlans else 0


@dataclass(slots=True, kw_only=True)
class Switch:
    name: str
    platform: str
    mtu: int
    vlans: dict[int, str]
    """The name of each VLAN. The VLANs of the site's networks come first, in the same order."""
    ports: dict[str, Port] = field(default_factory=dict)
    addresses: dict[int, str] = field(default_factory=dict)
    access_lists: dict[str, dict[int, str]] = field(default_factory=dict)
    snoops: bool = True
    flooded_vlans: set[int] = field(default_factory=set)
    """The VLANs in which IGMP snooping is disabled."""
    queriers: dict[int, str] = field(default_factory=dict)

    def add_port(self, number: int, **settings: object) -> Port:
        name = f"{PORT_PREFIXES[self.platform]}{number}"
        self.ports[name] = Port(name=name, **settings)
        return self.ports[name]

    def get_vlan(self, network: int) -> int:
        return list(self.vlans)[network]


def find_port(switches: list[Switch], host: str, network: int) -> tuple[Switch, Port]:
    for switch in switches:
        for port in switch.ports.values():
            if (port.host, port.network) == (host, network):
                return switch, port
    raise KeyError(f"no port connects {host} to network {network}")


def name_uplink(network: int) -> str:
    """Return the interface that connects a hypervisor or the quorum device to a network."""
    return f"eno{network + 1}"


def _add_unrelated_ports(switch: Switch, first: int, rng: Random) -> None:
    """Add ports outside the cluster's VLANs, some with the settings that are faults on a cluster port."""
    for number, description in enumerate(rng.sample(_OTHER_DEVICES, rng.randint(3, 5)), first):
        port = switch.add_port(number, description=description, access_vlan=switch.get_vlan(-1))
        setting = rng.choice(("", "shut", "protected", "storm", "access list"))
        port.is_shut = setting == "shut"
        port.is_protected = setting == "protected" and switch.platform == "ios"
        if setting == "storm":
            port.storm_levels = {"broadcast": "1.00", "multicast": "0.50"}
        if setting == "access list":
            port.access_list = "OFFICE-IN"
            switch.access_lists["OFFICE-IN"] = {
                10: "deny udp any any range 5000 7000",
                20: "permit ip any any",
            }


def _add_host_ports(site: Site, switches: list[Switch], rng: Random) -> int:
    """Connect the nodes or their hypervisors, and return the next free port number."""
    hosts = site.hypervisors or site.nodes
    number = rng.randint(1, 4)
    limits_broadcast = rng.random() < 0.25
    for index, network in enumerate(site.networks):
        for position, host in enumerate(hosts):
            switch = switches[position % len(switches)]
            nic = name_uplink(index) if site.hypervisors else network.nics[0]
            port = switch.add_port(number, description=f"{host} {nic}", host=host, network=index)
            port.device, port.access_vlan = f"p{index}n{position}", switch.get_vlan(index)
            port.mtu = 9216 if site.platform == "nxos" and network.mtu > 1500 else 0
            port.storm_levels = {"broadcast": "5.00"} if limits_broadcast else {}
            number += 1
        number += rng.randint(0, 3)
    if site.has_quorum_device:
        last = len(site.networks) - 1
        port = switches[0].add_port(number, host=QUORUM_HOST, network=last, device="quorum")
        port.description, port.access_vlan = f"{QUORUM_HOST} {name_uplink(0)}", switches[0].get_vlan(last)
    if site.has_foreign_device:
        port = switches[-1].add_port(number + 1, host=FOREIGN_HOST, device="foreign")
        port.description, port.access_vlan = "spare", switches[-1].get_vlan(0)
    return number + 2


def build_switches(site: Site) -> list[Switch]:
    """Return the switches of a healthy site."""
    rng = Random(f"switches {site.seed}")
    stem, has_jumbo = rng.choice(_SWITCH_NAMES), any(network.mtu > 1500 for network in site.networks)
    names = [*("corosync", "corosync2")[: site.links], *["servers"] * (len(site.networks) - site.links)]
    names += ["storage", "office"]
    vlans = dict(zip(rng.sample(range(10, 900), len(names)), names, strict=True))
    mtu = {"ios": 9000 if has_jumbo else 1500, "nxos": 1500, "eos": 9214}[site.platform]
    switches = [
        Switch(name=stem.format(number + 1), platform=site.platform, mtu=mtu, vlans=dict(vlans))
        for number in range(site.switch_count)
    ]
    free = _add_host_ports(site, switches, rng)
    cluster_vlan = switches[0].get_vlan(0)
    for number, switch in enumerate(switches):
        _add_unrelated_ports(switch, free, rng)
        if site.transport == "udp" and not site.has_querier:
            switch.flooded_vlans.add(cluster_vlan)
        if len(switches) == 2:
            last = max(48, free + 6)
            description = f"{switches[1 - number].name} {PORT_PREFIXES[site.platform]}{last}"
            port = switch.add_port(last, description=description, device=f"t{number}v", joins_switches=True)
            port.mode, port.allowed_vlans = "trunk", frozenset(vlans)
            port.mtu = 9216 if site.platform == "nxos" and has_jumbo else 0
    for vlan, network in zip(vlans, site.networks, strict=False):
        switches[0].addresses[vlan] = f"{network.gateway}/{network.subnet.prefixlen}"
    if site.has_querier:
        switches[0].queriers[cluster_vlan] = site.networks[0].gateway
    return switches
