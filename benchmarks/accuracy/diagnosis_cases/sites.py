"""Generate a site: its nodes, switches, cables and corosync settings."""

import itertools
from dataclasses import dataclass, field
from random import Random

VENDORS = ("ios", "eos", "junos")
_PORT_NAMES = {
    "ios": "GigabitEthernet1/0/{}",
    "nxos": "Ethernet1/{}",
    "eos": "Ethernet{}",
    "junos": "ge-0/0/{}",
}
_HOST_NAMES = ("pve{}", "node{:02}", "ha-db{}", "kvm-{}", "stor{}", "fra1-hv{:02}", "mq{}")
_SWITCH_NAMES = ("sw{}", "tor-{}", "rack{}-sw", "acc{:02}", "leaf{}")
_CARD_NAMES = ("eth{}", "eno{}", "enp{}s0", "ens1f{}", "enp65s0f{}np0")
_ZONES = ("UTC", "Europe/Berlin", "America/Chicago", "Asia/Kolkata", "Australia/Sydney")


@dataclass(frozen=True, slots=True, kw_only=True)
class Needs:
    """The features that a fault requires of its site. None leaves the choice to the generator."""

    transports: tuple[str, ...] = ("knet",) * 8 + ("udpu", "udp")
    vendors: tuple[str, ...] = VENDORS
    min_switches: int = 1
    max_switches: int = 3
    attachment: str | None = None
    querier: bool | None = None
    crypto: bool | None = None
    qdevice: bool | None = None
    jumbo: bool | None = None
    descriptions: bool | None = None
    firewall: bool | None = None
    node_count: int | None = None


@dataclass(slots=True, kw_only=True)
class Port:
    """A switch port. Faults change it together with the lab, so that the configuration stays true."""

    switch: str
    name: str
    device: str
    """The name of the port's veth device in the lab. A trunk has one device per VLAN."""
    peer: str = ""
    peer_port: str = ""
    vlan: int = 1
    """The access VLAN, or the native VLAN of a trunk."""
    trunk: list[int] | None = None
    shut: bool = False
    carrier: bool = True
    protected: bool = False
    denies: str = ""
    """The traffic that an inbound ACL drops: "cluster", "igmp", "multicast" or the harmless "netbios"."""
    small_mtu: bool = False
    portfast: bool = True


@dataclass(slots=True, kw_only=True)
class Switch:
    name: str
    vendor: str
    index: int
    free: list[int]
    ports: list[Port] = field(default_factory=list)
    suspended: int | None = None

    def add_port(self, *, peer: str = "", peer_port: str = "", vlan: int = 1) -> Port:
        number = self.free.pop()
        port = Port(
            switch=self.name,
            name=_PORT_NAMES[self.vendor].format(number),
            device=f"s{self.index}p{number}",
            peer=peer,
            peer_port=peer_port,
            vlan=vlan,
        )
        self.ports.append(port)
        return port

    def bridge(self, vlan: int) -> str:
        return f"s{self.index}v{vlan}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    name: str
    vlan: int
    prefix: str

    @property
    def subnet(self) -> str:
        return f"{self.prefix}.0/24"


@dataclass(slots=True, kw_only=True)
class Card:
    name: str
    mac: str
    network: Network
    address: str
    port: Port
    mtu: int
    bridge: str = ""
    interface: str
    """The interface that has the address: the card, its bridge, or a veth device on that bridge."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Host:
    name: str
    nodeid: int
    cards: list[Card]
    """One card per corosync link, followed by the management card if the site has one."""
    unused_cards: tuple[str, ...] = ()


@dataclass(slots=True, kw_only=True)
class Site:
    cluster: str
    transport: str
    links: int
    udp_port: int
    group: str
    token_ms: int | None
    coefficient_ms: int | None
    crypto: bool
    jumbo: bool
    snooping: bool
    querier: bool
    firewall: str
    ring_names: bool
    host_format: str
    logging: str
    zone: str
    descriptions: bool
    lldp: bool
    networks: list[Network]
    spare_vlan: int
    switches: list[Switch]
    nodes: list[Host] = field(default_factory=list)
    trunks: list[tuple[Port, Port]] = field(default_factory=list)
    qnetd: Host | None = None
    switches_known: bool = True

    @property
    def token_s(self) -> float:
        return ((self.token_ms or 3000) + (len(self.nodes) - 2) * (self.coefficient_ms or 650)) / 1000

    @property
    def vlans(self) -> dict[int, str]:
        return {network.vlan: network.name for network in self.networks} | {self.spare_vlan: "guests"}

    @property
    def hosts(self) -> list[Host]:
        return self.nodes + ([self.qnetd] if self.qnetd else [])

    @property
    def querier_address(self) -> str:
        return f"{self.networks[0].prefix}.253"

    def switch_of(self, port: Port) -> Switch:
        return next(switch for switch in self.switches if switch.name == port.switch)


def generate_site(random: Random, needs: Needs) -> Site:
    def decide(required: bool | None, probability: float) -> bool:
        return random.random() < probability if required is None else required

    transport = random.choice(needs.transports)
    links = 2 if transport == "knet" and random.random() < 0.4 else 1
    querier = transport == "udp" and decide(needs.querier, 0.6)
    descriptions = decide(needs.descriptions, 0.85)
    vlans = random.sample(range(10, 900), 4)
    names = ["corosync", "corosync2"][:links] + (["mgmt"] if random.random() < 0.6 else [])
    base = random.choice((f"10.{random.randrange(250)}", f"172.{random.randrange(18, 32)}", "192.168"))
    networks = [
        Network(name=name, vlan=vlan, prefix=f"{base}.{octet}")
        for name, vlan, octet in zip(names, vlans, random.sample(range(1, 250), 3), strict=False)
    ]
    site = Site(
        cluster=random.choice(("prod", "hacluster", "dc2-virt", "storage", "erp")),
        transport=transport,
        links=links,
        udp_port=random.choice((5405, 5405, 5405, 5415, 6410)),
        group=f"239.{random.choice((192, 255))}.{random.randrange(1, 250)}.{random.randrange(1, 250)}",
        token_ms=random.choice((None, None, 2500)),
        coefficient_ms=random.choice((None, 125, 125)),
        crypto=transport == "knet" and decide(needs.crypto, 0.6),
        jumbo=decide(needs.jumbo, 0.15),
        snooping=transport != "udp" or querier,
        querier=querier,
        firewall=random.choice(("nft", "iptables")) if decide(needs.firewall, 0.35) else "",
        ring_names=random.random() < 0.15,
        host_format=random.choice(("interfaces", "interfaces", "netplan")),
        logging=random.choice(("logfile", "syslog", "messages")),
        zone=random.choice(_ZONES),
        descriptions=descriptions,
        lldp=not descriptions or random.random() < 0.4,
        networks=networks,
        spare_vlan=vlans[-1],
        switches=_generate_switches(random, needs),
    )
    _add_hosts(random, site, needs, qdevice=decide(needs.qdevice, 0.15))
    _add_other_ports(random, site)
    if random.random() < 0.2:
        for node in site.nodes:
            node.cards[0].port.denies = "netbios"
    return site


def _generate_switches(random: Random, needs: Needs) -> list[Switch]:
    pattern, usual = random.choice(_SWITCH_NAMES), random.choice(needs.vendors)
    return [
        Switch(
            name=pattern.format(index + 1),
            vendor=usual if random.random() < 0.7 else random.choice(needs.vendors),
            index=index,
            free=random.sample(range(1, 48), 47),
        )
        for index in range(random.randint(needs.min_switches, needs.max_switches))
    ]


def _add_hosts(random: Random, site: Site, needs: Needs, *, qdevice: bool) -> None:
    attachment = needs.attachment or random.choice(("card",) * 6 + ("bridge",) * 3 + ("veth",))
    if attachment == "veth":
        site.host_format = "interfaces"
    host_names, card_names = random.choice(_HOST_NAMES), random.choice(_CARD_NAMES)
    first_octet, first_card = random.randrange(10, 200), random.randrange(2)
    count = needs.node_count or random.choice((3, 4, 4) if qdevice else (3, 3, 3, 4, 5))

    def create_card(host: str, number: int, index: int, style: str) -> Card:
        network, name = site.networks[index], card_names.format(first_card + index)
        switch = site.switches[number % len(site.switches)]
        bridge = "" if style == "card" else f"{'vmbr' if site.host_format == 'interfaces' else 'br'}{index}"
        return Card(
            name=name,
            mac="3c:ec:ef:" + random.randbytes(3).hex(":"),
            network=network,
            address=f"{network.prefix}.{first_octet + number}",
            port=switch.add_port(peer=host, peer_port=name, vlan=network.vlan),
            mtu=9000 if site.jumbo and index < site.links else 1500,
            bridge=bridge,
            interface={"card": name, "bridge": bridge, "veth": f"ring{index}"}[style],
        )

    for number in range(count):
        name = host_names.format(number + 1)
        cards = [
            create_card(name, number, index, attachment if index < site.links else "card")
            for index in range(len(site.networks))
        ]
        unused = tuple(card_names.format(first_card + 3 + extra) for extra in range(random.randrange(3)))
        site.nodes.append(Host(name=name, nodeid=number + 1, cards=cards, unused_cards=unused))
    if qdevice:
        name = random.choice(("witness", "qnetd1", "arbiter"))
        site.qnetd = Host(name=name, nodeid=0, cards=[create_card(name, 30, 0, "card")])


def _add_other_ports(random: Random, site: Site) -> None:
    for left, right in itertools.pairwise(site.switches):
        near = left.add_port(peer=right.name)
        far = right.add_port(peer=left.name, peer_port=near.name)
        near.peer_port = far.name
        near.trunk, far.trunk = sorted(site.vlans), sorted(site.vlans)
        site.trunks.append((near, far))
    for switch in site.switches:
        for _ in range(random.randrange(4)):
            spare = switch.add_port(vlan=random.choice(sorted(site.vlans)))
            spare.shut, spare.carrier = random.random() < 0.7, False
