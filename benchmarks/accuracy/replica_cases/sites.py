"""Derive a healthy cluster from a seed: its networks, its interfaces and its files."""

from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import IPv4Network, IPv6Network, ip_network
from random import Random

_NIC_NAMES = (
    ("eth0", "eth1", "eth2", "eth3", "eth4", "eth5"),
    ("ens18", "ens19", "ens20", "ens21", "ens22", "ens23"),
    ("eno1", "eno2", "eno3", "eno4", "enp5s0", "enp6s0"),
    ("enp1s0f0", "enp1s0f1", "enp2s0f0", "enp2s0f1", "enp3s0f0", "enp3s0f1"),
)
QUORUM_HOST, FOREIGN_HOST = "qnetd1", "foreign"
_NODE_NAMES = ("node{}", "pve{}", "ha-db{}", "srv{:02}", "nfs-{}", "hv{:02}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """A subnet with one switch, and the stack of interfaces that connects each node to it."""

    subnet: IPv4Network | IPv6Network
    first_host: int
    nics: tuple[str, ...]
    mtu: int
    bond: str = ""
    bond_mode: str = ""
    vlan: int = 0
    bridge: str = ""
    macvlan: str = ""

    @property
    def devices(self) -> list[str]:
        """The interfaces from the bottom of the stack to the top, which has the address."""
        upper = (self.bond, f"{self.bond}.{self.vlan}" if self.vlan else "", self.bridge, self.macvlan)
        return [*self.nics, *filter(None, upper)]

    @property
    def gateway(self) -> str:
        return str(self.subnet[1])

    def address(self, node: int) -> str:
        return str(self.subnet[self.first_host + node])


@dataclass(frozen=True, slots=True, kw_only=True)
class Site:
    seed: int
    nodes: tuple[str, ...]
    networks: tuple[Network, ...]
    """The networks of the corosync links, followed by the management network if there is one."""
    links: int
    spare_nic: str
    default_route: bool
    transport: str
    stacking: str
    group: str
    port: int
    token_ms: int
    uses_names: bool
    crypto: bool
    iptables_suffix: str
    holds_token_early: bool = False
    """Whether an idle ring holds its token after two rotations, which saves CPU time."""
    netmtu: int = 0
    fail_recv_const: int = 100
    """The switch ports limit the token rate, so the default of 2500 rotations takes minutes."""
    message_size: int = 3000
    platform: str = "ios"
    switch_count: int = 1
    shows_configuration: bool = False
    """Whether the running configurations of the switches are part of the input."""
    has_querier: bool = False
    """Whether the cluster's multicast depends on snooping switches and their querier."""
    hypervisor_count: int = 0
    has_foreign_device: bool = False
    has_quorum_device: bool = False

    @property
    def version(self) -> int:
        return self.networks[0].subnet.version

    @property
    def needs_guest_kernel(self) -> bool:
        return self.stacking == "VLAN on bond"

    @property
    def hypervisors(self) -> list[str]:
        stem = ("kvm{}", "virt-{}", "vmhost{:02}")[self.seed % 3]
        return [stem.format(number + 1) for number in range(self.hypervisor_count)]

    @property
    def quorum_address(self) -> str:
        return self.networks[-1].address(len(self.nodes) + 3)

    def hypervisor(self, node: int) -> str:
        return self.hypervisors[node % self.hypervisor_count]

    def guest_bridge(self, network: int) -> str:
        return f"vmbr{network}" if self.seed % 2 else f"br{network}"

    def tap(self, node: int, network: int) -> str:
        """Return the name of a guest's port on its hypervisor, as Proxmox VE or libvirt chooses it."""
        if self.seed % 2:
            return f"tap{101 + node}i{network}"
        return f"vnet{node // self.hypervisor_count * len(self.networks) + network}"

    def mac(self, node: int, network: int, nic: int = 0) -> str:
        return f"52:54:00:{self.seed % 251:02x}:{network}{nic}:{node + 17:02x}"

    def ring_name(self, node: int, link: int) -> str:
        return f"{self.nodes[node]}-ring{link}"

    def describe(self) -> str:
        links = " with two links" if self.links == 2 else ""
        parts = [f"{len(self.nodes)} nodes", f"{self.transport}{links}", f"IPv{self.version}", self.stacking]
        if self.hypervisor_count:
            parts.append(f"guests of {' and '.join(self.hypervisors)}")
        if self.has_quorum_device:
            parts.append("quorum device")
        if self.shows_configuration:
            parts.append(f"{self.switch_count} {self.platform} configuration{'s' * (self.switch_count > 1)}")
        return ", ".join(parts)


def _draw_subnet(rng: Random, version: int, index: int) -> IPv4Network | IPv6Network:
    third = 64 * index + 4 * rng.randrange(16)
    if version == 6:
        return ip_network(f"fd{rng.randrange(256):02x}:{rng.randrange(1, 65536):x}:{third + 1:x}::/64")
    start = rng.choice((f"10.{rng.randrange(256)}", f"172.{rng.randrange(16, 32)}", "192.168"))
    return ip_network(f"{start}.{third}.0/{rng.choice((24, 24, 24, 22, 25, 26))}")


def _draw_network(rng: Random, version: int, index: int, stacking: str, nics: list[str]) -> Network:
    layers: dict = {}
    if stacking == "VLAN on bond":
        mode = rng.choice(("active-backup", "802.3ad"))
        layers = {"bond": f"bond{index}", "bond_mode": mode, "vlan": rng.randrange(2, 4000)}
    if stacking == "bridge" or (layers and rng.random() < 0.3):
        layers["bridge"] = f"{rng.choice(('br', 'vmbr'))}{index}"
    if stacking == "macvlan":
        layers["macvlan"] = f"{rng.choice(('mv', 'macvlan', 'cluster'))}{index}"
    return Network(
        subnet=_draw_subnet(rng, version, index),
        first_host=rng.randrange(2, 40),
        nics=tuple(nics.pop(0) for _ in range(2 if "bond" in layers else 1)),
        mtu=rng.choice((1500, 1500, 1500, 9000)),
        **layers,
    )


def generate_site(seed: int, node_count: int | None = None, draw: int = 0) -> Site:
    """Return a site of a seed. Each value of ``draw`` gives another site."""
    rng = Random(f"site {seed} {draw}" if draw else f"site {seed}")
    drawn_count = rng.choices((2, 3, 4, 5), (2, 15, 2, 1))[0]
    transport, links = rng.choices((("knet", 1), ("knet", 2), ("udp", 1), ("udpu", 1)), (3, 2, 3, 2))[0]
    version = rng.choices((4, 6), (7, 3))[0]
    stacking = rng.choices(("plain", "bridge", "macvlan", "VLAN on bond"), (8, 6, 4, 2))[0]
    nics, name = list(rng.choice(_NIC_NAMES)), rng.choice(_NODE_NAMES)
    networks = [_draw_network(rng, version, 0, stacking, nics)]
    if links == 2:
        networks.append(_draw_network(rng, version, 1, rng.choice(("plain", stacking)), nics))
    if rng.random() < 0.4:
        networks.append(_draw_network(rng, 4, links, "plain", nics))
    group = f"239.{rng.randrange(192, 256)}.{rng.randrange(1, 128)}.{rng.randrange(1, 255)}"
    return Site(
        seed=seed,
        nodes=tuple(name.format(number + 1) for number in range(node_count or drawn_count)),
        networks=tuple(networks),
        links=links,
        spare_nic=nics[0],
        default_route=rng.random() < 0.8,
        transport=transport,
        stacking=stacking,
        group=group if version == 4 else f"ff15::{rng.randrange(256, 65536):x}",
        port=rng.choice((5405, 5405, 5405, 5415, 6810)),
        token_ms=rng.choice((1000, 1000, 1500, 2000)),
        uses_names=rng.random() < 0.4,
        crypto=transport == "knet" and rng.random() < 0.6,
        iptables_suffix=rng.choice(("", "", "", "-legacy")),
    )


def _section(name: str, lines: Sequence[str]) -> list[str]:
    return [f"{name} {{", *(f"  {line}" for line in lines), "}"]


def format_corosync_conf(site: Site) -> str:
    totem = ["version: 2", f"cluster_name: cluster{site.seed % 97}", f"transport: {site.transport}"]
    totem += [f"ip_version: ipv{site.version}", f"token: {site.token_ms}", "token_coefficient: 0"]
    if site.fail_recv_const:
        totem.append(f"fail_recv_const: {site.fail_recv_const}")
    if site.netmtu:
        totem.append(f"netmtu: {site.netmtu}")
    if site.holds_token_early:
        totem.append("seqno_unchanged_const: 2")
    if site.crypto:
        totem += ["crypto_cipher: aes256", "crypto_hash: sha256"]
    for link in range(site.links):
        options = [f"linknumber: {link}", f"mcastport: {site.port + link}"]
        if site.transport == "udp":
            options.append(f"mcastaddr: {site.group}")
        totem += _section("interface", options)
    nodes = []
    for node, name in enumerate(site.nodes):
        lines = [f"name: {name}", f"nodeid: {node + 1}"]
        for link in range(site.links):
            address = site.ring_name(node, link) if site.uses_names else site.networks[link].address(node)
            lines.append(f"ring{link}_addr: {address}")
        nodes += _section("node", lines)
    logging = ["to_syslog: no", "to_logfile: yes", "logfile: /var/log/corosync/corosync.log", "timestamp: on"]
    quorum = ["provider: corosync_votequorum"]
    if site.has_quorum_device:
        net = _section("net", [f"host: {site.quorum_address}", "algorithm: ffsplit", "tls: off"])
        quorum += _section("device", ["model: net", "votes: 1", *net])
    elif len(site.nodes) == 2:
        quorum.append("two_node: 1")
    sections = [
        *_section("totem", totem),
        *_section("nodelist", nodes),
        *_section("quorum", quorum),
        *_section("logging", [*logging, "blackbox: off"]),
        *_section("system", ["sched_rr: no", "move_to_root_cgroup: no"]),
    ]
    return "\n".join(sections) + "\n"


def format_hosts_file(site: Site) -> str:
    lines = ["127.0.0.1 localhost", "::1 localhost ip6-localhost ip6-loopback"]
    for node, name in enumerate(site.nodes):
        lines.append(f"{site.networks[-1].address(node)} {name}")
        if site.uses_names:
            links = range(site.links)
            lines += [f"{site.networks[link].address(node)} {site.ring_name(node, link)}" for link in links]
    return "\n".join(lines) + "\n"


def format_address_command(network: Network, address: str, device: str) -> str:
    flag = " nodad" if network.subnet.version == 6 else ""
    return f"address add {address}/{network.subnet.prefixlen} dev {device}{flag}"


def list_bond_commands(bond: str, network: Network, members: Sequence[str]) -> list[str]:
    rate = " lacp_rate fast" if network.bond_mode == "802.3ad" else ""
    commands = [f"link add {bond} mtu {network.mtu} type bond mode {network.bond_mode} miimon 100{rate}"]
    return [*commands, *(f"link set {member} master {bond}" for member in members), f"link set {bond} up"]


def list_node_commands(site: Site, node: int) -> list[str]:
    """Return the ip commands that configure a node whose NICs exist."""
    commands = ["link set lo up"]
    for index, network in enumerate(site.networks):
        devices = network.devices
        if network.bond:
            commands += list_bond_commands(network.bond, network, network.nics)
            commands.append(f"link add link {network.bond} name {devices[3]} type vlan id {network.vlan}")
        if network.bridge:
            commands.append(f"link add {network.bridge} address {site.mac(node, index)} type bridge")
            commands.append(f"link set {devices[-2]} master {network.bridge}")
        if network.macvlan:
            options = f"address {site.mac(node, index, 9)} type macvlan mode bridge"
            commands.append(f"link add link {network.nics[0]} name {network.macvlan} {options}")
        commands += [f"link set {device} up" for device in devices]
        commands.append(format_address_command(network, network.address(node), devices[-1]))
    if site.default_route:
        commands.append(f"route add default via {site.networks[-1].gateway}")
    return commands
