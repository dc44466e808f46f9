"""Generate a network with one bonded host, and describe the host with ``bond`` or with ``linux`` commands."""

from dataclasses import dataclass
from random import Random
from typing import Any

HOST, GATEWAY = "host", "gateway"
HOST_ADDRESS, GATEWAY_ADDRESS = "10.1.0.100/24", "10.1.0.254"
VLAN = 10
DEFAULT_MIIMON_MS = 100
QUERY_INTERVAL_S, MAX_RESPONSE_S = 15, 1
AUTO_EDGE_S = 3
LACP_PERIODS_S = {"fast": 1, "slow": 30}

_MODE_WEIGHTS = {"active-backup": 9, "802.3ad": 8, "balance-xor": 2, "balance-tlb": 0.5, "balance-alb": 0.5}
_CHANNEL_MODES = ("802.3ad", "balance-xor")
_MILLISECOND_OPTIONS = ("miimon", "updelay", "downdelay", "arp_interval")


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    """A host with a bond, its switches, and its peers, which are all on one switch."""

    mode: str
    options: dict[str, Any]
    """The bond's options, with the names and units of the bonding driver."""
    members: tuple[str, ...]
    """The switch port of each member link."""
    is_tagged: bool
    switches: dict[str, dict[str, Any]]
    peers: tuple[str, ...]
    peer_switch: str
    port_delay_s: int
    """The longest time for which a switch port blocks after its link has come up."""
    lacp_period_s: int
    """The longest interval between LACPDUs that either end may request, or 0 without LACP."""
    has_snooping: bool

    @property
    def has_channel(self) -> bool:
        """Return whether the members are in a port-channel."""
        return self.mode in _CHANNEL_MODES

    @property
    def is_mlag(self) -> bool:
        """Return whether the port-channel spans two switches."""
        return self.has_channel and len(self.switches) > 1

    @property
    def is_balanced(self) -> bool:
        """Return whether the bond distributes flows over its members."""
        return self.mode != "active-backup"

    def timer_s(self, option: str) -> float:
        """Return one of the bond's timers in seconds, or 0 if it is disabled."""
        if option == "miimon" and "arp_interval" not in self.options:
            return self.options.get(option, DEFAULT_MIIMON_MS) / 1000
        return self.options.get(option, 0) / 1000


def generate_network(rng: Random) -> Network:
    """Choose the bond, the switches and their ports."""
    (mode,) = rng.choices(list(_MODE_WEIGHTS), list(_MODE_WEIGHTS.values()))
    members = rng.choice((("a:g1", "b:g1"),) * 4 + (("a:g1", "a:g2"),) * 2 + (("a:g1", "a:g2", "a:g3"),))
    options = _generate_monitor(rng, mode) | _generate_mode_options(rng, mode, len(members))
    is_tagged = rng.random() < 0.3
    port: dict[str, Any] = {"mode": "trunk"} if is_tagged else {"vlan": VLAN}
    settings: dict[str, Any] = {"profile": "class-d", "vlans": [VLAN]}

    port_delay_s = 0
    if rng.random() < 0.45:
        port["portfast"] = False
        settings["stp"], port_delay_s = _generate_port_delay(rng)

    lacp_period_s = 0
    if mode == "802.3ad":
        port["lacp"] = rng.choice(("active", "active", "passive"))
        if rng.random() < 0.75:
            port["lacp_rate"] = rng.choice(("fast", "fast", "slow"))
        rates = (options.get("lacp_rate", "slow"), port.get("lacp_rate", "slow"))
        lacp_period_s = max(LACP_PERIODS_S[rate] for rate in rates)

    switches = _build_switches(members, settings, port, has_channel=mode in _CHANNEL_MODES)
    peer_switch = rng.choice(list(switches))
    has_snooping = rng.random() < 0.25
    if has_snooping:
        for switch in switches.values():
            switch["snooping"] = True
        querier = {"query_interval": f"{QUERY_INTERVAL_S}s", "max_response": f"{MAX_RESPONSE_S}s"}
        switches[peer_switch]["querier"] = querier
    return Network(
        mode=mode,
        options=options,
        members=members,
        is_tagged=is_tagged,
        switches=switches,
        # A balanced bond gets more flows, so that each member is likely to carry one.
        peers=("n1", "n2") if mode == "active-backup" else ("n1", "n2", "n3"),
        peer_switch=peer_switch,
        port_delay_s=port_delay_s,
        lacp_period_s=lacp_period_s,
        has_snooping=has_snooping,
    )


def _generate_monitor(rng: Random, mode: str) -> dict[str, Any]:
    """Choose the link monitor. The driver permits the ARP monitor only in some modes."""
    options: dict[str, Any] = {}
    if mode in {"active-backup", "balance-xor"}:
        draw = rng.random()
        if draw < 0.3:
            options = {"arp_interval": rng.choice((200, 500, 1000)), "arp_ip_target": GATEWAY_ADDRESS}
            if rng.random() < 0.5:
                options["arp_validate"] = rng.choice(("active", "all", "all", "backup", "filter"))
            return options
        if draw < 0.35:
            return {"miimon": 0}
    if rng.random() < 0.5:
        options["miimon"] = rng.choice((100, 200, 1000))
    if rng.random() < 0.4:
        options["updelay"] = rng.choice((2000, 5000, 12000, 35000))
    if rng.random() < 0.25:
        options["downdelay"] = rng.choice((1000, 3000, 5000))
    return options


def _generate_mode_options(rng: Random, mode: str, member_count: int) -> dict[str, Any]:
    options: dict[str, Any] = {}
    if mode in _CHANNEL_MODES:
        if rng.random() < 0.6:
            options["xmit_hash_policy"] = rng.choice(("layer2", "layer2+3", "layer3+4"))
    elif rng.random() < 0.65:
        options["primary"] = f"eno{rng.randint(1, member_count)}"
        if rng.random() < 0.5:
            options["primary_reselect"] = rng.choice(("always", "better", "failure"))
    if mode == "802.3ad" and rng.random() < 0.85:
        options["lacp_rate"] = rng.choice(("fast", "fast", "fast", "slow"))
    return options


def _generate_port_delay(rng: Random) -> tuple[dict[str, Any], int]:
    """Return the spanning tree settings of the switches, and the time for which a port blocks."""
    if rng.random() < 0.2:
        return {"mode": "rstp", "auto_edge": True}, AUTO_EDGE_S
    forward_delay, max_age = rng.choice(((4, 6), (4, 6), (8, 12), (15, 20)))
    timers = {"forward_delay": f"{forward_delay}s", "max_age": f"{max_age}s"}
    return {"mode": rng.choice(("stp", "rstp")), **timers}, 2 * forward_delay


def _build_switches(
    members: tuple[str, ...], settings: dict[str, Any], port: dict[str, Any], *, has_channel: bool
) -> dict[str, dict[str, Any]]:
    port_names: dict[str, list[str]] = {}
    for member in members:
        switch, _, name = member.partition(":")
        port_names.setdefault(switch, []).append(name)
    switches = {}
    for switch, names in port_names.items():
        ports = {"Po1": {**port, "members": names}} if has_channel else dict.fromkeys(names, port)
        switches[switch] = {**settings, "ports": ports}
    if has_channel and len(switches) > 1:
        for switch, peer in (("a", "b"), ("b", "a")):
            switches[switch]["mlag_peer"] = peer
            switches[switch]["ports"]["Po1"]["mlag"] = 1
    return switches


def describe_network(network: Network, *, with_commands: bool) -> dict[str, Any]:
    """Return the ``network`` section of a scenario. Only the host depends on ``with_commands``."""
    nodes = {HOST: _describe_commands(network) if with_commands else _describe_bond(network)}
    place = f"{network.peer_switch}.{VLAN}"
    for number, peer in enumerate(network.peers, 1):
        nodes[peer] = {"on": place, "address": f"10.1.0.{number}/24"}
    if "arp_ip_target" in network.options:
        nodes[GATEWAY] = {"on": place, "address": f"{GATEWAY_ADDRESS}/24"}
    links = [list(network.switches)] if len(network.switches) > 1 else []
    return {"switches": network.switches, "nodes": nodes, "links": links}


def _describe_address(network: Network) -> dict[str, Any]:
    if network.is_tagged:
        return {"address": HOST_ADDRESS, "vlan": VLAN, "tagged": True}
    return {"address": HOST_ADDRESS}


def _describe_bond(network: Network) -> dict[str, Any]:
    bond = {"mode": network.mode, "on": list(network.members)}
    for option, value in network.options.items():
        bond[option] = f"{value}ms" if option in _MILLISECOND_OPTIONS else value
    return {**_describe_address(network), "bond": bond}


def _describe_commands(network: Network) -> dict[str, Any]:
    nics = {f"eno{number}": {"on": member} for number, member in enumerate(network.members, 1)}
    nics["eno1"] |= _describe_address(network)
    # The driver's default is no link monitor, whereas ``bond`` has the default of the distributions.
    options = {"miimon": round(1000 * network.timer_s("miimon"))} | network.options
    arguments = " ".join(f"{option} {value}" for option, value in options.items())
    commands = [f"ip link add name bond0 up type bond mode {network.mode} {arguments}"]
    commands += [f"ip link set {name} master bond0" for name in nics]
    device = "bond0"
    if network.is_tagged:
        device = f"bond0.{VLAN}"
        commands.append(f"ip link add link bond0 name {device} up type vlan id {VLAN}")
    commands.append(f"ip address add {HOST_ADDRESS} dev {device}")
    return {"nics": nics, "linux": {"managed": False, "commands": commands}}
