"""Random pairs of switch configurations, written in the notation of each platform that has an editor."""

import random
from dataclasses import dataclass, field

VLANS = (10, 11, 12, 20, 30, 40)
PORTS = (1, 2, 3, 4, 5, 6)
LAGS = (1, 2)
TEXTS = ("", "", "hv1 eno1", "uplink [rack 4]", "costs $5", "spare")
RULES = (
    ("permit", "udp", 5405),
    ("permit", "udp", 5406),
    ("permit", "tcp", 22),
    ("permit", "tcp", 8006),
    ("deny", "udp", 5406),
    ("deny", "tcp", 23),
    ("deny", "udp", 161),
)


@dataclass
class RandomPort:
    is_trunk: bool
    vlan: int
    allowed: list[int]
    description: str
    is_down: bool
    has_filter: bool
    mtu: int
    lag: int = 0
    is_lacp: bool = False


@dataclass
class RandomSwitch:
    names: dict[int, str] = field(default_factory=dict)
    ports: dict[int, RandomPort] = field(default_factory=dict)
    lags: dict[int, RandomPort] = field(default_factory=dict)
    rules: list[tuple[str, str, int]] = field(default_factory=list)
    addresses: dict[int, int] = field(default_factory=dict)
    has_querier: bool = False
    time_server: int = 1


def random_pair(seed: int) -> tuple[RandomSwitch, RandomSwitch]:
    """Return two switches that share a random part of their settings."""
    rng = random.Random(seed)
    old = [rng.random() for _ in range(16)]
    share = rng.choice((0.15, 0.4, 1.0))
    new = [rng.random() if rng.random() < share else part for part in old]
    return _switch(old), _switch(new)


def _switch(seeds: list[float]) -> RandomSwitch:
    generators = map(random.Random, seeds)
    switch = RandomSwitch()
    switch.ports = {number: _port(next(generators)) for number in PORTS}
    lags = {number: _port(next(generators)) for number in LAGS}
    rng = next(generators)
    for port in switch.ports.values():
        port.lag = rng.choice((0, 0, 0, *LAGS))
    switch.lags = {n: lag for n, lag in lags.items() if any(port.lag == n for port in switch.ports.values())}
    rng = next(generators)
    used = {10}
    for port in (*switch.ports.values(), *switch.lags.values()):
        if not port.lag:
            used.update((port.vlan, *port.allowed) if port.is_trunk else (port.vlan,))
    names = {vlan: rng.choice(("", "storage", "guests")) for vlan in VLANS}
    switch.names = {vlan: names[vlan] for vlan in sorted(used)}
    rng = next(generators)
    switch.rules = rng.sample(RULES, rng.randint(1, 5))
    rng = next(generators)
    switch.addresses = {vlan: rng.randint(1, 2) for vlan in switch.names if rng.random() < 0.3}
    switch.has_querier = next(generators).random() < 0.5
    switch.time_server = next(generators).randint(1, 2)
    return switch


def _port(rng: random.Random) -> RandomPort:
    return RandomPort(
        is_trunk=rng.random() < 0.5,
        vlan=rng.choice(VLANS),
        allowed=sorted(rng.sample(VLANS, rng.randint(1, 4))),
        description=rng.choice(TEXTS),
        is_down=rng.random() < 0.15,
        has_filter=rng.random() < 0.3,
        mtu=rng.choice((0, 0, 9000)),
        is_lacp=rng.random() < 0.5,
    )


def _members(switch: RandomSwitch, lag: int) -> list[int]:
    return [number for number, port in switch.ports.items() if port.lag == lag]


def _join(items: object) -> str:
    return ",".join(map(str, items))


def cisco(switch: RandomSwitch, platform: str) -> str:
    """Return the configuration for IOS, NX-OS or EOS."""
    port_name, lag_name = {
        "cisco-ios": ("GigabitEthernet1/0/", "Port-channel"),
        "cisco-nxos": ("Ethernet1/", "port-channel"),
        "arista-eos": ("Ethernet", "Port-Channel"),
    }[platform]
    is_ios = platform == "cisco-ios"
    lines = ["hostname ash", f"ntp server 192.0.2.{switch.time_server}"]
    lines.append(
        f"spanning-tree vlan {_join(switch.names)} priority 4096" if platform != "arista-eos" else "!"
    )
    if platform == "cisco-nxos" and any(lag.is_lacp for lag in switch.lags.values()):
        lines.append("feature lacp")
    if switch.has_querier and platform == "cisco-nxos":
        lines += ["vlan configuration 10", " ip igmp snooping querier 10.10.0.9"]
    elif switch.has_querier:
        lines.append("ip igmp snooping vlan 10 querier")
    for vlan, name in switch.names.items():
        lines += [f"vlan {vlan}", f" name {name}{vlan}" if name else "!"]
    for number, lag in switch.lags.items():
        lines += [f"interface {lag_name}{number}", *_cisco_switching(lag), *_cisco_port(lag, platform)]
    for number, port in switch.ports.items():
        lines += [f"interface {port_name}{number}", *_cisco_port(port, platform)]
        lag = switch.lags.get(port.lag)
        if lag is None or platform != "arista-eos":
            lines += _cisco_switching(lag or port)
        if lag is not None:
            lines.append(f" channel-group {port.lag} mode {'active' if lag.is_lacp else 'on'}")
    for vlan, host in switch.addresses.items():
        lines += [
            f"interface Vlan{vlan}",
            f" ip address 10.{vlan}.0.{host}{' 255.255.255.0' if is_ios else '/24'}",
        ]
        lines.append(" no shutdown" if platform == "cisco-nxos" else "!")
    lines.append(f"ip access-list {'extended ' if is_ios else ''}RING")
    for index, (action, protocol, number) in enumerate(switch.rules, 1):
        lines.append(f" {'' if is_ios else f'{index}0 '}{action} {protocol} any any eq {number}")
    return "\n".join(lines) + "\n"


def _cisco_switching(port: RandomPort) -> list[str]:
    lines = [f" mtu {port.mtu}"] if port.mtu else []
    if not port.is_trunk:
        return [*lines, f" switchport access vlan {port.vlan}", " switchport mode access"]
    lines += [
        f" switchport trunk native vlan {port.vlan}",
        f" switchport trunk allowed vlan {port.allowed[0]}",
    ]
    if port.allowed[1:]:
        lines.append(f" switchport trunk allowed vlan add {_join(port.allowed[1:])}")
    return [*lines, " switchport mode trunk"]


def _cisco_port(port: RandomPort, platform: str) -> list[str]:
    lines = [f" description {port.description}"] if port.description else []
    if port.is_down:
        lines.append(" shutdown")
    if port.has_filter and not port.lag:
        lines.append(f" ip {'port ' if platform == 'cisco-nxos' else ''}access-group RING in")
    return lines


def _junos_paths(switch: RandomSwitch) -> list[tuple[str, ...]]:
    """Return the statements, each split into the levels of the curly-brace notation."""
    names = {vlan: f"{name or 'v'}{vlan}" for vlan, name in switch.names.items()}
    paths = [("system", "host-name ash"), ("system", "ntp", f"server 192.0.2.{switch.time_server}")]
    if switch.lags:
        paths.append(("chassis", "aggregated-devices", "ethernet", f"device-count {max(switch.lags) + 1}"))
    ports = {f"ge-0/0/{number}": port for number, port in switch.ports.items()}
    for name, port in (ports | {f"ae{number}": lag for number, lag in switch.lags.items()}).items():
        paths += [("interfaces", name, *levels) for levels in _junos_port(name, port, names)]
    for vlan, host in switch.addresses.items():
        paths.append(("interfaces", "irb", f"unit {vlan}", "family inet", f"address 10.{vlan}.0.{host}/24"))
        paths.append(("vlans", names[vlan], f"l3-interface irb.{vlan}"))
    for action, protocol, number in switch.rules:
        term = ("firewall", "family ethernet-switching", "filter RING", f"term {action}-{number}")
        paths += [(*term, "from", f"ip-protocol {protocol}"), (*term, "from", f"destination-port {number}")]
        paths.append((*term, f"then {'accept' if action == 'permit' else 'discard'}"))
    if switch.has_querier:
        paths.append(
            ("protocols", "igmp-snooping", f"vlan {names[10]}", "l2-querier", "source-address 10.10.0.9")
        )
    return [*paths, *(("vlans", name, f"vlan-id {vlan}") for vlan, name in names.items())]


def _junos_port(name: str, port: RandomPort, names: dict[int, str]) -> list[tuple[str, ...]]:
    paths = [(f'description "{port.description}"',)] if port.description else []
    if port.is_down:
        paths.append(("disable",))
    if port.lag:
        return [*paths, ("ether-options", f"802.3ad ae{port.lag}")]
    if port.mtu:
        paths.append((f"mtu {port.mtu}",))
    if name.startswith("ae") and port.is_lacp:
        paths.append(("aggregated-ether-options", "lacp", "active"))
    family = ("unit 0", "family ethernet-switching")
    members = " ".join(names[vlan] for vlan in port.allowed) if port.is_trunk else names[port.vlan]
    paths.append((*family, f"interface-mode {'trunk' if port.is_trunk else 'access'}"))
    paths.append((*family, "vlan", f"members [ {members} ]"))
    if port.has_filter:
        paths.append((*family, "filter", "input RING"))
    return paths


def junos_set(switch: RandomSwitch) -> str:
    """Return the configuration for Junos, as ``display set`` prints it."""
    return "".join(f"set {' '.join(path)}\n" for path in _junos_paths(switch))


def junos_braces(switch: RandomSwitch) -> str:
    """Return the configuration for Junos in the curly-brace notation."""
    tree: dict = {}
    for path in _junos_paths(switch):
        node = tree
        for level in path:
            node = node.setdefault(level, {})

    def render(node: dict, indent: str) -> str:
        text = ""
        for level, below in node.items():
            body = f" {{\n{render(below, indent + '    ')}{indent}}}" if below else ";"
            text += f"{indent}{level}{body}\n"
        return text

    return render(tree, "")


def routeros(switch: RandomSwitch) -> str:
    """Return the export for RouterOS."""
    querier = " igmp-snooping=yes multicast-querier=yes" if switch.has_querier else ""
    lines = ["/interface bridge", f"add name=bridge vlan-filtering=yes{querier}", "/interface ethernet"]
    for number, port in switch.ports.items():
        comment = port.description.replace("$", "\\$")
        values = [f'comment="{comment}"'] * bool(comment) + ["disabled=yes"] * port.is_down
        if values:
            lines.append(f"set [ find default-name=ether{number} ] {' '.join(values)}")
    lines.append("/interface bonding")
    for number, lag in switch.lags.items():
        slaves = _join(f"ether{member}" for member in _members(switch, number))
        lines.append(
            f"add mode={'802.3ad' if lag.is_lacp else 'balance-xor'} name=bond{number} slaves={slaves}"
        )
    ports = {f"ether{number}": port for number, port in switch.ports.items() if not port.lag}
    ports |= {f"bond{number}": lag for number, lag in switch.lags.items()}
    lines.append("/interface bridge port")
    for name, port in ports.items():
        lines.append(f"add bridge=bridge interface={name}{'' if port.is_trunk else f' pvid={port.vlan}'}")
    lines.append("/interface bridge vlan")
    for vlan in switch.names:
        tagged = [name for name, port in ports.items() if port.is_trunk and vlan in port.allowed]
        untagged = [name for name, port in ports.items() if not port.is_trunk and vlan == port.vlan]
        members = f"tagged={_join(['bridge', *tagged])}{f' untagged={_join(untagged)}' if untagged else ''}"
        lines.append(f"add bridge=bridge {members} vlan-ids={vlan}")
    for vlan, host in switch.addresses.items():
        lines += ["/interface vlan", f"add interface=bridge name=vlan{vlan} vlan-id={vlan}"]
        lines += [
            "/ip address",
            f"add address=10.{vlan}.0.{host}/24 interface=vlan{vlan} network=10.{vlan}.0.0",
        ]
    lines.append("/interface bridge filter")
    for action, protocol, number in switch.rules:
        verdict = "accept" if action == "permit" else "drop"
        lines.append(
            f"add action={verdict} chain=forward dst-port={number} ip-protocol={protocol} mac-protocol=ip"
        )
    return "\n".join([*lines, "/system identity", "set name=ash"]) + "\n"
