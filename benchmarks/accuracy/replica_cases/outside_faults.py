"""Faults in switches, cables, hypervisors and other devices, each with a random place and random parameters.

As with the grammar, corosync decides whether a drawn fault causes an outage.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from random import Random

from benchmarks.accuracy.diagnosis_cases.lab import AGENT, daemon
from benchmarks.accuracy.replica_cases.sites import FOREIGN_HOST, QUORUM_HOST, Site
from benchmarks.accuracy.replica_cases.switch_files import format_access_group, format_access_list_heading
from benchmarks.accuracy.replica_cases.switches import Port, build_switches, find_port, name_uplink
from benchmarks.accuracy.replica_cases.values import Change, Identifier
from benchmarks.accuracy.replica_cases.wiring import MULTICAST

CABLES = "cables"
"""The host of the changes that run in the switches' namespace, and that no configuration records."""
_CABLE_TABLE = (
    "nft 'add table bridge cables; "
    "add chain bridge cables sent { type filter hook prerouting priority -10; }; "
    "add chain bridge cables received { type filter hook postrouting priority 10; }'"
)
_BOTH = ("sent", "received")


class Target:
    """A randomly chosen node and corosync link, with the switch port that carries this link."""

    def __init__(self, site: Site, kind: str, rng: Random) -> None:
        self.site, self.kind, self.rng = site, kind, rng
        self.switches = build_switches(site)
        self.node = rng.randrange(len(site.nodes))
        self.link = 0 if site.has_foreign_device else rng.randrange(site.links)
        self.name, self.network = site.nodes[self.node], site.networks[self.link]
        self.host = site.hypervisor(self.node) if site.hypervisors else self.name
        self.switch, self.port = find_port(self.switches, self.host, self.link)
        self.vlan = self.switch.get_vlan(self.link)

    def list_cluster_ports(self) -> list[Port]:
        ports = self.switch.ports.values()
        return [port for port in ports if port.host in self.site.nodes and port.network == self.link]

    def list_places(self, name: str) -> list[Identifier]:
        """Return the names of a node's end of the link."""
        return [[name, term] for term in (*self.network.devices, f"link {self.link}")]

    def change(self, host: str, commands: Sequence[str], summary: str, **location: Sequence) -> list[Change]:
        location.setdefault("identifiers", [])
        return [Change(host=host, kind=self.kind, commands=commands, summary=summary, **location)]

    def change_ports(
        self, ports: Sequence[Port], lines: Sequence[str], first: Sequence[str] = ()
    ) -> list[Change]:
        commands, places = list(first), []
        for port in ports:
            commands += [f"interface {port.name}", *lines]
            places += [[self.switch.name, port.name], *self.list_places(port.host)]
        names = ", ".join(f"{port.name} ({port.description})" for port in ports)
        summary = f"{self.switch.name} {names}: {'; '.join([*first, *lines])}"
        devices = [self.switch.name, *(port.host for port in ports)]
        return self.change(self.switch.name, commands, summary, devices=devices, places=places)

    def change_cable(self, directions: Sequence[str], match: str, summary: str) -> list[Change]:
        commands = [_CABLE_TABLE]
        for direction in directions:
            selector = f"{'iifname' if direction == 'sent' else 'oifname'} {self.port.device}"
            commands.append(f"nft 'add rule bridge cables {direction} {selector} {match} drop'")
        summary = f"link {self.link} of {self.name} ({' and '.join(directions)} frames): {summary}"
        places = [[self.switch.name, self.port.name], *self.list_places(self.name)]
        return self.change(CABLES, commands, summary, devices=[self.switch.name, self.name], places=places)

    def change_hypervisor(
        self, commands: Sequence[str], identifiers: Sequence[Identifier], port: str
    ) -> list[Change]:
        guests = [
            name for node, name in enumerate(self.site.nodes) if self.site.hypervisor(node) == self.host
        ]
        location = {"devices": [self.host, *guests], "places": [[self.host, port]]}
        summary = f"{self.host}: {commands[-1]}"
        return self.change(self.host, commands, summary, identifiers=identifiers, **location)

    def draw_directions(self) -> Sequence[str]:
        return self.rng.choice((_BOTH, _BOTH, ["sent"], ["received"]))

    def draw_some_ports(self, minimum: int) -> list[Port]:
        ports = self.list_cluster_ports()
        return self.rng.sample(ports, self.rng.randint(minimum, len(ports)))


def _shut_port(target: Target) -> list[Change]:
    return target.change_ports([target.port], ["shutdown"])


def _change_access_vlan(target: Target) -> list[Change]:
    vlan = target.rng.choice([vlan for vlan in target.switch.vlans if vlan != target.vlan])
    return target.change_ports([target.port], [f"switchport access vlan {vlan}"])


def _remove_trunk_vlan(target: Target) -> list[Change]:
    (trunk,) = (port.name for port in target.switch.ports.values() if port.joins_switches)
    commands = [f"interface {trunk}", f"switchport trunk allowed vlan remove {target.vlan}"]
    switches, name = [switch.name for switch in target.switches], target.switch.name
    location = {
        "devices": [*switches, *target.site.nodes],
        "places": [[switch, trunk] for switch in switches],
    }
    return target.change(name, commands, f"{name} {trunk}: {commands[1]}", **location)


def _lower_port_mtu(target: Target) -> list[Change]:
    return target.change_ports([target.port], [target.rng.choice(("no mtu", "no mtu", "mtu 2000"))])


def _isolate_ports(target: Target) -> list[Change]:
    return target.change_ports(target.draw_some_ports(2), ["switchport protected"])


def _filter_port(target: Target) -> list[Change]:
    rng, platform, port = target.rng, target.site.platform, target.site.port + target.link
    name = rng.choice(("SERVER-IN", "HARDENING", "EDGE-FILTER", "PCI-SEGMENT"))
    peer = target.network.address((target.node + 1) % len(target.site.nodes))
    denied = rng.choice(
        (
            f"udp any any eq {port}",
            f"udp any any range {port - rng.randrange(1, 400)} {port + rng.randrange(1, 900)}",
            "udp any any gt 1023",
            f"ip any host {peer}",
        )
    )
    entries = ["deny tcp any any eq 23", f"deny {denied}", "permit ip any any"]
    if rng.random() < 0.3:
        entries = ["permit tcp any any", "permit icmp any any", "permit udp any any eq 123"]
    first = [format_access_list_heading(platform, name), *entries]
    (change,) = target.change_ports([target.port], [format_access_group(platform, name)], first)
    return [replace(change, places=[*change.places, [target.switch.name, name]])]


def _limit_multicast(target: Target) -> list[Change]:
    level = "0.00" if target.site.platform == "nxos" else f"pps {target.rng.choice((1, 2, 5, 10))}"
    return target.change_ports(target.draw_some_ports(1), [f"storm-control multicast level {level}"])


def _remove_querier(target: Target) -> list[Change]:
    name, switches = target.switches[0].name, [switch.name for switch in target.switches]
    commands = [f"vlan configuration {target.vlan}", "no ip igmp snooping querier"]
    location = {"devices": [*switches, *target.site.nodes], "places": [["querier"]]}
    location["places"] += [[switch, "snooping"] for switch in switches]
    return target.change(name, commands, f"{name}: the querier of VLAN {target.vlan} is removed", **location)


def _lose_one_direction(target: Target) -> list[Change]:
    return target.change_cable([target.rng.choice(_BOTH)], "", "all lost")


def _lose_randomly(target: Target) -> list[Change]:
    percent = target.rng.randrange(45, 90)
    match = f"numgen random mod 100 < {percent}"
    return target.change_cable(target.draw_directions(), match, f"{percent}% lost")


def _limit_size(target: Target) -> list[Change]:
    size = target.rng.choice((576, 1000, 1280, 1400) + (1500, 1500, 2000) * (target.site.netmtu > 0))
    return target.change_cable(target.draw_directions(), f"meta length > {size}", f"lost above {size} bytes")


def _lose_multicast(target: Target) -> list[Change]:
    return target.change_cable(target.draw_directions(), MULTICAST, "multicast lost")


def _limit_rate(target: Target) -> list[Change]:
    rate = target.rng.choice((2000, 4000, 8000, 16000))
    match = f"limit rate over {rate} bytes/second"
    return target.change_cable(target.draw_directions(), match, f"policed to {rate // 125} kbit/s")


def _duplicate_address(target: Target) -> list[Change]:
    address, nic = target.network.address(target.node), name_uplink(0)
    commands = [f"ip address add {address}/{target.network.subnet.prefixlen} dev {nic}"]
    commands.append(daemon(f"exec {AGENT} announce_address {nic} {address}"))
    switch, port = find_port(target.switches, FOREIGN_HOST, 0)
    places = [[address], [switch.name, port.name], *target.list_places(target.name)]
    summary = f"a device on {switch.name} {port.name} announces {address}, the address of {target.name}"
    devices = [target.name, *(switch.name for switch in target.switches)]
    return target.change(FOREIGN_HOST, commands, summary, devices=devices, places=places)


def _pause_corosync(target: Target) -> list[Change]:
    paused_s = round(target.site.token_ms / 1000 * target.rng.uniform(2.5, 4), 1)
    running_s = target.rng.randint(3, 6)
    signal = "kill -{} $(cat /run/corosync.pid)"
    cycle = f"{signal.format('STOP')}; sleep {paused_s}; {signal.format('CONT')}; sleep {running_s}"
    summary = f"corosync on {target.name} is paused for {paused_s} s after every {running_s} s"
    location = {"devices": [target.name], "places": [[target.name]]}
    return target.change(target.name, [daemon(f"while true; do {cycle}; done")], summary, **location)


def _drop_forwarded_packets(target: Target) -> list[Change]:
    program = ("iptables" if target.site.version == 4 else "ip6tables") + target.site.iptables_suffix
    commands = ["ip link add docker0 up type bridge", "ip address add 172.17.0.1/16 dev docker0"]
    if target.network.subnet.overlaps(ip_network("172.17.0.0/16")):
        del commands[1]
    rules = ("-N DOCKER-USER", "-A DOCKER-USER -j RETURN", "-A FORWARD -j DOCKER-USER")
    rules += ("-A FORWARD -i docker0 -j ACCEPT", "-P FORWARD DROP")
    commands += [f"{program} {rule}" for rule in rules]
    identifiers = [["FORWARD", "policy"], ["FORWARD", "DROP"], ["FORWARD", "drops"], ["bridge-nf-call"]]
    return target.change_hypervisor(commands, identifiers, "FORWARD")


def _filter_frames(target: Target) -> list[Change]:
    site, tap = target.site, target.site.tap(target.node, target.link)
    protocol, option = ("IPv4", "--ip") if site.version == 4 else ("IPv6", "--ip6")
    port = site.port + target.link
    match = target.rng.choice(
        (
            f"-i {tap} -p {protocol} {option}-proto udp {option}-dport {port}",
            f"-o {tap} -p {protocol} {option}-proto udp",
            f"-i {tap} -s ! 52:54:00:{target.rng.randbytes(3).hex(':')}",
            f"-o {tap} -d {'Multicast' if site.transport == 'udp' else site.mac(target.node, target.link)}",
        )
    )
    return target.change_hypervisor([f"ebtables -A FORWARD {match} -j DROP"], [[tap, "drop"]], tap)


def _change_bridge_port(target: Target) -> list[Change]:
    site, tap = target.site, target.site.tap(target.node, target.link)
    setting = target.rng.choice(("isolated on", "state 0", "locked on learning off"))
    ports = [tap, name_uplink(target.link)] if setting == "isolated on" else [tap]
    if setting == "isolated on" and site.hypervisor_count == 1:
        ports[1] = site.tap((target.node + 1) % len(site.nodes), target.link)
    commands = [f"bridge link set dev {port} {setting}" for port in ports]
    if setting.startswith("locked"):
        commands.append(f"ip link set {tap} type bridge_slave fdb_flush")
    (change,) = target.change_hypervisor(commands, [], tap)
    places = [[target.host, port] for port in ports]
    return [replace(change, places=places, summary=f"{target.host}: {setting} on {' and '.join(ports)}")]


def _redirect_frames(target: Target) -> list[Change]:
    site, tap = target.site, target.site.tap(target.node, target.link)
    protocol, header = ("ip", "ip") if site.version == 4 else ("ipv6", "ip6")
    match = target.rng.choice(
        (f"{header} protocol 17 0xff", f"{header} dport {site.port + target.link} 0xffff")
    )
    direction = target.rng.choice(("ingress", "egress"))
    commands = [
        "ip link add ids0 up type veth peer ids1",
        "ip link set ids1 up",
        f"tc qdisc add dev {tap} clsact",
    ]
    action = "action mirred egress redirect dev ids0"
    commands.append(f"tc filter add dev {tap} {direction} protocol {protocol} u32 match {match} {action}")
    return target.change_hypervisor(commands, [[tap, "filter"]], tap)


def _filter_quorum_device(target: Target) -> list[Change]:
    match = target.rng.choice(("tcp dport 5403", "tcp dport != 22", "tcp dport 1024-65535"))
    rule = f"{match} {target.rng.choice(('drop', 'reject'))}"
    chain = "add chain inet filter input { type filter hook input priority 0; }"
    commands = [f"nft 'add table inet filter; {chain}; add rule inet filter input {rule}'"]
    location = {"devices": [QUORUM_HOST], "places": [[QUORUM_HOST, match], [QUORUM_HOST, "5403"]]}
    return target.change(QUORUM_HOST, commands, f"{QUORUM_HOST}: {rule}", **location)


def _is_any(_: Site) -> bool:
    return True


def _uses_ipv4(site: Site) -> bool:
    return site.version == 4


def _uses_multicast(site: Site) -> bool:
    return site.transport == "udp" and site.version == 4


def _has_fixed_mtu(site: Site) -> bool:
    """Return whether the transport lacks the path MTU discovery with which kronosnet recovers."""
    return site.transport != "knet"


def _sends_jumbo_frames(site: Site) -> bool:
    return _has_fixed_mtu(site) and site.networks[0].mtu > 1500


@dataclass(frozen=True, slots=True)
class OutsideKind:
    group: str
    draw: Callable[[Target], list[Change]]
    mechanism: str
    """A pattern for the key, title, class or hypothesis kind of a cause that describes this fault."""
    suits: Callable[[Site], bool] = _is_any
    layout: Mapping[str, object] = field(default_factory=dict)
    """The attributes that the site must have."""
    is_intermittent: bool = False
    delay_s: float = 0


_SHOWN = {"shows_configuration": True}
SNOOPING_LAYOUT = _SHOWN | {"has_querier": True, "token_ms": 3000}
"""These labs run for minutes, so they use corosync's default token timeout, which tolerates longer pauses."""
_LOADED = {"message_size": 30000}
_TOTAL_LOSS = "one-way-loss|random-loss"
OUTSIDE_KINDS = {
    "shut-port": OutsideKind("switch", _shut_port, "port-disabled|interface-down|shut|carrier"),
    "access-vlan": OutsideKind("switch", _change_access_vlan, f"vlan|{_TOTAL_LOSS}"),
    "trunk-vlan": OutsideKind("switch", _remove_trunk_vlan, "vlan", layout=_SHOWN | {"switch_count": 2}),
    "port-mtu": OutsideKind(
        "switch", _lower_port_mtu, "mtu|size-limit", _sends_jumbo_frames, {"platform": "nxos", "netmtu": 8900}
    ),
    "isolated-ports": OutsideKind(
        "switch", _isolate_ports, "isolated|protected", layout=_SHOWN | {"platform": "ios", "switch_count": 1}
    ),
    "port-acl": OutsideKind("switch", _filter_port, f"port-filters|access.list|{_TOTAL_LOSS}", _uses_ipv4),
    "storm-control": OutsideKind(
        "switch",
        _limit_multicast,
        "storm|rate-limit|port-filters-multicast|multicast-loss",
        _uses_multicast,
        _SHOWN | _LOADED,
        is_intermittent=True,
    ),
    "lost-querier": OutsideKind(
        "switch",
        _remove_querier,
        "without-querier|no querier|keep-groups-apart",
        _uses_multicast,
        SNOOPING_LAYOUT | {"platform": "nxos", "fail_recv_const": 0},
        delay_s=265,
    ),
    "one-way-loss": OutsideKind("cable", _lose_one_direction, "one-way|direction"),
    "random-loss": OutsideKind("cable", _lose_randomly, "random-loss|path-loses", is_intermittent=True),
    "size-limit": OutsideKind("cable", _limit_size, "size-limit|mtu", _has_fixed_mtu),
    "multicast-loss": OutsideKind(
        "cable", _lose_multicast, "multicast-loss|multicast-filtered|node-deaf|node-mute", _uses_multicast
    ),
    "rate-limit": OutsideKind("cable", _limit_rate, "rate-limit", layout=_LOADED, is_intermittent=True),
    "foreign-device": OutsideKind(
        "cable",
        _duplicate_address,
        "foreign-device|duplicate-address",
        _uses_ipv4,
        {"has_foreign_device": True},
        is_intermittent=True,
    ),
    "paused-node": OutsideKind("cable", _pause_corosync, "paused|too-busy|suspended", is_intermittent=True),
    "forward-policy": OutsideKind("guest", _drop_forwarded_packets, "forward-drop|firewall|sysctl"),
    "ebtables": OutsideKind("guest", _filter_frames, "firewall|ebtables|forward-drop|bridge"),
    "bridge-port": OutsideKind("guest", _change_bridge_port, "bridge|isolated|^link$"),
    "tc-filter": OutsideKind("guest", _redirect_frames, "queue|qdisc|filter"),
    "qdevice-firewall": OutsideKind(
        "guest",
        _filter_quorum_device,
        "firewall",
        layout={"has_quorum_device": True, "hypervisor_count": 0},
        delay_s=25,
    ),
}
