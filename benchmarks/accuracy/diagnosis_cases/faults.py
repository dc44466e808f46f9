"""The kinds of fault, and the causes that count as the right answer for each.

The accepted causes were chosen from their titles before any lab was diagnosed. Each function injects its
fault and returns the names of which a diagnosis must mention at least one to have located it.
"""

import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from random import Random

from benchmarks.accuracy.diagnosis_cases.host_files import QNETD_PORT, default_drop_firewall
from benchmarks.accuracy.diagnosis_cases.lab import AGENT, Lab, Machine, daemon, ip_batch, shell
from benchmarks.accuracy.diagnosis_cases.sites import Card, Needs, Port, Site

BEFORE, AFTER, EITHER = ("before",), ("after",), ("before", "after", "after")
_KNET, _UDP, _UNICAST = ("knet",), ("udp",), ("knet", "knet", "knet", "udpu")
_CONF = "/etc/corosync/corosync.conf"


@dataclass(frozen=True, slots=True, kw_only=True)
class Target:
    """The randomly chosen place of a fault."""

    lab: Lab
    random: Random
    machine: Machine
    link: int

    @property
    def site(self) -> Site:
        return self.lab.site

    @property
    def card(self) -> Card:
        return self.machine.host.cards[self.link]

    @property
    def node(self) -> list[str]:
        return [self.machine.host.name]

    @property
    def node_or_port(self) -> list[str]:
        return [*self.node, self.card.port.name]

    @property
    def udp_port(self) -> int:
        return self.site.udp_port + self.link

    def choose_peer(self) -> Machine:
        return self.random.choice([node for node in self.lab.nodes if node is not self.machine])

    def choose_trunk(self) -> list[Port]:
        return self.random.sample(self.random.choice(self.site.trunks), 2)

    def edit_conf(self, old: str, new: str) -> list[str]:
        path = self.machine.path(_CONF)
        path.write_text(path.read_text().replace(old, new, 1))
        return self.node

    def block(self, chain: str, iptables: str, nft: str) -> list[str]:
        """Add a blocking rule with the site's firewall tool, or with any tool if it has no firewall."""
        tool = self.site.firewall or self.random.choice(
            ("iptables", "iptables", "iptables-legacy", "nft", "nft")
        )
        action = self.random.choice(("drop", "drop", "reject"))
        if tool == "nft":
            hook = chain.lower()
            create = f"add chain inet filter {hook} {{ type filter hook {hook} priority 0; }};"
            rule = f"insert rule inet filter {hook} {nft} {self.random.choice(('counter ', ''))}{action}"
            self.machine.run(f"nft 'add table inet filter; {create} {rule}'")
        elif self.random.random() < 0.3:
            self.machine.run(f"{tool} -N local; {tool} -A local {iptables} -j {action.upper()}")
            self.machine.run(f"{tool} -I {chain} -j local")
        else:
            self.machine.run(f"{tool} -I {chain} {iptables} -j {action.upper()}")
        return self.node


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    name: str
    accepted: tuple[str, ...]
    times: tuple[str, ...]
    """Whether the fault is injected before or after the cluster forms."""
    needs: Needs
    inject: Callable[[Target], list[str]]


KINDS: list[Kind] = []


def kind(accepted: str, times: tuple[str, ...] = EITHER, **needs: object) -> Callable:
    def register(inject: Callable[[Target], list[str]]) -> Callable:
        name, keys = inject.__name__.replace("_", "-"), tuple(accepted.split())
        KINDS.append(Kind(name=name, accepted=keys, times=times, needs=Needs(**needs), inject=inject))
        return inject

    return register


# Host firewalls


@kind("host-firewall-cluster-port")
def firewall_input(target: Target) -> list[str]:
    low, high = target.random.choice(((target.udp_port, target.udp_port + 1), (5000, 7000)))
    return target.block("INPUT", f"-p udp --dport {low}:{high}", f"udp dport {low}-{high}")


@kind("host-firewall-cluster-port", transports=_UNICAST)
def firewall_output(target: Target) -> list[str]:
    return target.block("OUTPUT", f"-p udp --dport {target.udp_port}", f"udp dport {target.udp_port}")


@kind("host-firewall-cluster-port", transports=_UNICAST)
def firewall_bans_peer(target: Target) -> list[str]:
    address = target.choose_peer().host.cards[target.link].address
    return target.block("INPUT", f"-s {address}", f"ip saddr {address}")


@kind("host-firewall-cluster-port", firewall=False)
def firewall_stale_allow_list(target: Target) -> list[str]:
    site = target.site
    allowed = [(site.networks[link].subnet, site.udp_port + link) for link in range(site.links)]
    subnet, port = allowed[target.link]
    allowed[target.link] = target.random.choice(((subnet, port + 100), ("10.254.0.0/24", port)))
    target.machine.run(default_drop_firewall(site, target.random.choice(("nft", "iptables")), allowed))
    return target.node


@kind("host-firewall-igmp", AFTER, transports=_UDP, querier=True, max_switches=1)
def firewall_igmp(target: Target) -> list[str]:
    return target.block("INPUT", "-p igmp", "ip protocol igmp")


@kind("host-firewall-multicast", transports=_UDP)
def firewall_multicast(target: Target) -> list[str]:
    match = target.random.choice(("-d 239.0.0.0/8", "-m pkttype --pkt-type multicast"))
    return target.block("INPUT", f"-p udp {match}", "ip protocol udp ip daddr 224.0.0.0/4")


@kind("host-firewall-qdevice", qdevice=True)
def firewall_qdevice(target: Target) -> list[str]:
    return target.block("OUTPUT", f"-p tcp --dport {QNETD_PORT}", f"tcp dport {QNETD_PORT}")


@kind("bridged-forward-drop", attachment="veth", transports=_UNICAST)
def bridged_forward(target: Target) -> list[str]:
    target.machine.run(
        "iptables -N DOCKER-USER; iptables -A DOCKER-USER -j RETURN; iptables -A FORWARD -j DOCKER-USER\n"
        "iptables -A FORWARD -i docker0 -j ACCEPT; iptables -P FORWARD DROP\n"
        "echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables"
    )
    return target.node


# Switches


@kind("port-disabled", descriptions=True)
def port_shut(target: Target) -> list[str]:
    target.card.port.shut = True
    shell(f"ip link set {target.card.port.device} down")
    return target.node_or_port


@kind("port-disabled", min_switches=2, descriptions=True)
def uplink_shut(target: Target) -> list[str]:
    near, far = target.choose_trunk()
    near.shut, far.carrier = True, False
    shell(ip_batch([f"link set {near.device}v{vlan} down" for vlan in target.site.vlans]))
    return [near.switch, near.name]


@kind("vlan-mismatch")
def wrong_access_vlan(target: Target) -> list[str]:
    port = target.card.port
    port.vlan = target.site.spare_vlan
    shell("ip " + target.lab.attach(port, port.vlan, port.device))
    return target.node_or_port


@kind("trunk-lacks-vlan", min_switches=2)
def trunk_lacks_vlan(target: Target) -> list[str]:
    (near, _), vlan = target.choose_trunk(), target.card.network.vlan
    near.trunk = [other for other in near.trunk or () if other != vlan]
    shell(f"ip link set {near.device}v{vlan} nomaster")
    return [near.switch, near.name]


@kind("native-vlan-mismatch", min_switches=2)
def native_vlan_mismatch(target: Target) -> list[str]:
    # The near end's untagged frames arrive in a VLAN without hosts. Tagged frames still pass the other way.
    near, far = target.choose_trunk()
    near.vlan, far.vlan = target.card.network.vlan, target.site.spare_vlan
    target.lab.drop_frames(f"{far.device}v{near.vlan}")
    return [near.switch, near.name, far.switch, far.name]


@kind("vlan-inactive", vendors=("ios", "eos"))
def vlan_suspended(target: Target) -> list[str]:
    switch = target.site.switch_of(target.card.port)
    switch.suspended = target.card.network.vlan
    shell(f"ip link set {switch.bridge(switch.suspended)} down")
    return [switch.name]


@kind("ports-isolated", vendors=("ios",), max_switches=1)
def ports_isolated(target: Target) -> list[str]:
    ports = [target.card.port, target.choose_peer().host.cards[target.link].port]
    for port in ports:
        port.protected = True
        shell(f"bridge link set dev {port.device} isolated on")
    return [name for port in ports for name in (port.peer, port.name)]


def _apply_acl(target: Target, denies: str, match: str) -> list[str]:
    target.card.port.denies = denies
    target.lab.drop_frames(target.card.port.device, match)
    return target.node_or_port


@kind("port-filters-cluster", transports=_UNICAST)
def acl_cluster_port(target: Target) -> list[str]:
    return _apply_acl(target, "cluster", f"udp dport {target.site.udp_port - 5}-{target.site.udp_port + 7}")


@kind("port-filters-igmp", transports=_UDP, querier=True, max_switches=1)
def acl_igmp(target: Target) -> list[str]:
    return _apply_acl(target, "igmp", "ip protocol igmp")


@kind("port-filters-multicast", transports=_UDP)
def acl_multicast(target: Target) -> list[str]:
    return _apply_acl(target, "multicast", "ip protocol udp ip daddr 239.0.0.0/8")


@kind("mtu-mismatch size-limit", AFTER, jumbo=True, vendors=("eos", "junos"))
def switch_mtu(target: Target) -> list[str]:
    # Only the first link carries messages while it is up.
    port = target.machine.host.cards[0].port
    port.small_mtu = True
    for outbound in (False, True):
        target.lab.drop_frames(port.device, "meta length gt 1500", outbound=outbound)
    return [*target.node, port.name]


@kind(
    "snooping-without-querier switches-keep-groups-apart",
    BEFORE,
    transports=_UDP,
    querier=True,
    min_switches=2,
)
def no_querier(target: Target) -> list[str]:
    # A Linux bridge floods when it knows of no querier, whereas these switches keep filtering. Each bridge is
    # therefore its own querier, but no query leaves it and no report crosses a trunk.
    site, vlan = target.site, target.card.network.vlan
    site.querier = False
    for switch in site.switches:
        for port in switch.ports:
            device = port.device if port.trunk is None else f"{port.device}v{vlan}"
            target.lab.drop_frames(device, "ip protocol igmp", outbound=True)
        bridge = switch.bridge(vlan)
        shell(f"ip link set {bridge} down; ip link set {bridge} type bridge mcast_snooping 0")
        options = (
            "mcast_snooping 1 mcast_querier 1 mcast_querier_interval 100 mcast_membership_interval 26000"
        )
        shell(f"ip link set {bridge} type bridge {options}; ip link set {bridge} up")
    for port in (port for trunk in site.trunks for port in trunk):
        shell(f"bridge link set dev {port.device}v{vlan} mcast_router 0 mcast_flood off")
    return []


@kind("all-multicast-filtered", transports=_UDP, querier=False)
def provider_drops_multicast(target: Target) -> list[str]:
    target.site.switches_known = False
    for node in target.site.nodes:
        target.lab.drop_frames(node.cards[0].port.device, "ip daddr 224.0.0.0/4")
    return []


# Cables


@kind("interface-down")
def cable_pulled(target: Target) -> list[str]:
    target.card.port.carrier = False
    shell(f"ip link set {target.card.port.device} down")
    return target.node_or_port


@kind("link-flapping", AFTER, transports=_KNET)
def link_flapping(target: Target) -> list[str]:
    def flap() -> None:
        while True:
            for state in ("down", "up"):
                shell(f"ip link set {target.card.port.device} {state}")
                time.sleep(target.random.uniform(3.5, 5))

    threading.Thread(target=flap, daemon=True).start()
    time.sleep(18)
    return target.node_or_port


@kind("path-loses", AFTER)
def packet_loss(target: Target) -> list[str]:
    match = f"numgen random mod 100 lt {target.random.randint(10, 25)}"
    for outbound in (False, True):
        target.lab.drop_frames(target.machine.host.cards[0].port.device, match, outbound=outbound)
    time.sleep(10)
    return target.node


@kind("high-latency", AFTER, transports=_KNET)
def latency(target: Target) -> list[str]:
    port, delay_s = target.machine.host.cards[0].port, target.site.token_s * target.random.uniform(0.14, 0.2)
    shell(ip_batch(["tuntap add near mode tap", "tuntap add far mode tap", "link add wire type bridge"]))
    commands = ["link set near mtu 9216 master wire up", target.lab.attach(port, port.vlan, "far")]
    shell(ip_batch([*commands, "link set wire up"]))
    shell(daemon(f"{AGENT} delay_frames near far {delay_s}"))
    shell(f"ip link set {port.device} master wire")
    time.sleep(10)
    return target.node


# Hosts


@kind("interface-down")
def interface_down(target: Target) -> list[str]:
    target.card.port.carrier = False
    target.machine.run(f"ip link set {target.card.name} down")
    return target.node


@kind("mtu-mismatch", AFTER, jumbo=True)
def host_mtu(target: Target) -> list[str]:
    card = target.machine.host.cards[0]
    card.mtu = 1500
    target.machine.write_network_file()
    target.machine.run(ip_batch([f"link set {name} mtu 1500" for name in (card.name, card.interface)]))
    return target.node


@kind("address-missing")
def address_missing(target: Target) -> list[str]:
    card = target.card
    target.machine.run(f"ip address del {card.address}/24 dev {card.interface}")
    if target.random.random() < 0.5:
        target.machine.run(f"ip address add {card.network.prefix}.241/24 dev {card.interface}")
    return target.node


@kind("duplicate-address")
def duplicate_address(target: Target) -> list[str]:
    card = target.card
    shell(
        "ip link add other type veth peer otherp; ip "
        + target.lab.attach(card.port, card.port.vlan, "otherp")
    )
    shell(f"ip link set other up; ip address add {card.address}/24 dev other")
    shell("echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore")
    shell(daemon(f"{AGENT} announce_address other {card.address}"))
    return target.node


@kind("no-route", transports=_UNICAST)
def blackhole_route(target: Target) -> list[str]:
    address = target.choose_peer().host.cards[target.link].address
    target.machine.run(
        f"ip route add {target.random.choice(('blackhole', 'unreachable', 'prohibit'))} {address}"
    )
    return target.node


@kind("no-route", transports=_UNICAST)
def subnet_route_missing(target: Target) -> list[str]:
    target.machine.run(f"ip route del {target.card.network.subnet}")
    return target.node


@kind("bridge-port-blocked", attachment="bridge")
def bridge_port_disabled(target: Target) -> list[str]:
    # The bridge enables a port when it notices the carrier, which can take a second.
    time.sleep(1.5)
    target.machine.run(f"bridge link set dev {target.card.name} state 0")
    return target.node


@kind("too-many-groups", BEFORE, transports=_UDP)
def join_fails(target: Target) -> list[str]:
    target.machine.run("echo 0 >/proc/sys/net/ipv4/igmp_max_memberships")
    return target.node


@kind("receive-buffer-overflow", AFTER, transports=("udpu", "udp"), jumbo=True)
def receive_buffer(target: Target) -> list[str]:
    target.machine.run(f"{AGENT} shrink_buffers $(cat /run/corosync.pid) {target.udp_port}")
    target.choose_peer().spawn(f"{AGENT} send_messages 200000")
    return target.node


@kind("address-rejected", BEFORE, transports=_UNICAST)
def source_nat(target: Target) -> list[str]:
    card, address = target.card, f"{target.card.network.prefix}.240"
    target.machine.run(f"ip address add {address}/24 dev {card.interface}")
    target.machine.run(f"iptables -t nat -A POSTROUTING -o {card.interface} -j SNAT --to-source {address}")
    # NAT applies only to flows that this node opens, so it must send before its peers do.
    peers = " ".join(
        node.cards[target.link].address for node in target.site.nodes if node is not target.machine.host
    )
    target.machine.run(f"{AGENT} open_flows {card.address} {target.udp_port} {peers}")
    return target.node


@kind("node-crashed", AFTER)
def power_loss(target: Target) -> list[str]:
    target.lab.power_cycle(target.machine, 2.5 * target.site.token_s + 2)
    return target.node


# Corosync


@kind("crypto-mismatch", BEFORE, transports=_KNET, crypto=True)
def other_key(target: Target) -> list[str]:
    target.machine.path("/etc/corosync/authkey").write_bytes(os.urandom(256))
    return target.node


@kind("crypto-mismatch config-mismatch", BEFORE, transports=_KNET, crypto=True)
def other_cipher(target: Target) -> list[str]:
    return target.edit_conf(*target.random.choice((("aes256", "aes128"), ("sha256", "sha1"))))


@kind("config-mismatch", BEFORE)
def other_port(target: Target) -> list[str]:
    if target.site.udp_port != 5405:
        return target.edit_conf(f"mcastport: {target.udp_port}", f"mcastport: {target.udp_port + 20}")
    line = f"linknumber: {target.link}"
    return target.edit_conf(line, f"{line}\n    mcastport: 5425")


@kind("config-mismatch", BEFORE, transports=_UNICAST)
def stale_node_list(target: Target) -> list[str]:
    peer = target.choose_peer().host
    old = f"{peer.name}-ring{target.link}" if target.site.ring_names else peer.cards[target.link].address
    return target.edit_conf(f"_addr: {old}\n", f"_addr: {target.card.network.prefix}.242\n")


@kind("corosync-config-invalid", BEFORE)
def invalid_configuration(target: Target) -> list[str]:
    edits = (("quorum {", "quorum"), ("version: 2", "version: 2\n  token_retransmits_before_loss_const: ten"))
    return target.edit_conf(*target.random.choice(edits))


@kind("host-too-busy", AFTER)
def process_paused(target: Target) -> list[str]:
    target.machine.signal("STOP")
    time.sleep(target.site.token_s * target.random.uniform(1.5, 3))
    target.machine.signal("CONT")
    return target.node


@kind("corosync-stopped", AFTER)
def process_killed(target: Target) -> list[str]:
    target.machine.signal("KILL")
    return target.node


@kind("qdevice-no-vote", AFTER, qdevice=True)
def qnetd_down(target: Target) -> list[str]:
    assert target.site.qnetd
    target.lab.machines[target.site.qnetd.name].run("kill $(cat /run/corosync-qnetd/corosync-qnetd.pid)")
    return []
