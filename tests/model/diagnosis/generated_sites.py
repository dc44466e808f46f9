"""Generates the configurations of small clusters with one port fault and misleading port descriptions."""

import random
from dataclasses import dataclass, field

VLAN, OTHER_VLAN = 20, 30
NODE_NAMES = [
    ("pve1", "pve2", "pve3"),
    ("pve1", "pve10", "pve11"),
    ("pve-01", "pve-02", "pve-03"),
    ("ash1.example.com", "ash2.example.com", "ash3.example.com"),
    ("db", "db-b", "db-c"),
    ("node_1", "node_2", "node_3"),
]
SWITCH_NAMES = [("sw1", "sw2"), ("east", "west"), ("core_a", "core_b"), ("leaf-1", "leaf-10")]
NODE_PORTS = [
    "{}",
    "{} eno1",
    "to {}",
    "{}-eno1",
    "SERVER_{}_eno1",
    "{}.example.com",
    "{}:eno1",
    "{} corosync",
    "** {} **",
    "{} mgmt",
    "rack4-{}",
    "{} eno1 + iDRAC",
]
OTHER_PORTS = [
    "{} iDRAC",
    "{} iLO5",
    "{}-ipmi",
    "BMC {}",
    "{}_CIMC",
    "xcc-{}",
    "{}.ipmi.example.com",
    "{} OOB",
    "{} mgmt",
    "{} ceph",
    "{} eno2",
    "{}",
    "{}-old",
    "dr-{}",
    "{}0",
    "spare (was {})",
]
UPLINKS = ["{}", "uplink to {}", "to-{}", "L2_{}_Ethernet49", "{}.example.com", "dc1-{}"]
NODE_FAULTS = ["shut", "shut", "routed", "wrong VLAN", "access list", "protected", "suspended VLAN"]
UPLINK_FAULTS = ["uplink shut", "uplink lacks VLAN", "native VLAN"]


@dataclass
class Port:
    description: str
    vlan: int = VLAN
    allowed: tuple[int, ...] = ()  # a trunk if not empty, and then ``vlan`` is the native VLAN
    settings: set[str] = field(default_factory=set)
    neighbour: tuple[str, str] | None = None


@dataclass
class Switch:
    name: str
    vendor: str
    ports: list[Port] = field(default_factory=list)
    is_suspended: bool = False


@dataclass
class Site:
    files: dict[str, str]
    fault: str
    devices: tuple[str, ...]
    """The names of the devices whose connection is faulty."""


def generate(seed):
    """Return a site with three nodes on one or two switches."""
    rng = random.Random(seed)
    nodes = rng.choice(NODE_NAMES)
    hosts = [node.partition(".")[0] for node in nodes]
    names = rng.choice(SWITCH_NAMES)[: rng.choice((1, 2))]
    switches = [Switch(name, rng.choice(list(PORT_NAMES))) for name in names]
    homes = dict(zip(hosts, (switches[0], switches[0], switches[-1]), strict=True))
    own = {}
    for host, switch in homes.items():
        own[host] = Port(rng.choice(NODE_PORTS).format(host), neighbour=(host, "eno1"))
        switch.ports.append(own[host])
        for template in rng.sample(OTHER_PORTS, rng.choice((0, 1, 1, 2))):
            other = Port(template.format(host), vlan=rng.choice((VLAN, VLAN, OTHER_VLAN)))
            other.settings |= {"shut"} if rng.random() < 0.15 else set()
            rng.choice(switches).ports.append(other)
    uplinks = []
    for switch, peer in zip(switches, switches[::-1], strict=True):
        if peer is not switch:
            uplinks.append(Port(rng.choice(UPLINKS).format(peer.name), vlan=1, allowed=(VLAN, OTHER_VLAN)))
            switch.ports.append(uplinks[-1])
        rng.shuffle(switch.ports)

    fault = rng.choice(NODE_FAULTS + (UPLINK_FAULTS if uplinks else []))
    victim = rng.choice(hosts)
    if fault in {"access list", "protected", "suspended VLAN"}:
        victim, switches[0].vendor = hosts[0], "ios"
    _inject(fault, own[victim], own[hosts[1]], switches[0], uplinks)

    files = {f"{switch.name}.cfg": _configuration(switch) for switch in switches}
    files["corosync.conf"] = _corosync_conf(nodes)
    if rng.random() < 0.3:
        files |= {f"{switch.name}-lldp.txt": _neighbour_table(switch) for switch in switches}
    if rng.random() < 0.3:
        for number, host in enumerate(hosts, 1):
            files[f"{host}.txt"] = _ip_address(host, number, has_carrier="shut" not in own[host].settings)
    devices = names if fault in UPLINK_FAULTS else hosts[:2] if fault == "protected" else (victim,)
    return Site(files, fault, tuple(devices))


def _inject(fault, port, second_port, switch, uplinks):
    if fault == "wrong VLAN":
        port.vlan = OTHER_VLAN
    elif fault == "suspended VLAN":
        switch.is_suspended = True
    elif fault == "uplink shut":
        uplinks[0].settings.add("shut")
    elif fault == "uplink lacks VLAN":
        uplinks[0].allowed = (OTHER_VLAN,)
    elif fault == "native VLAN":
        uplinks[0].vlan = VLAN
    else:
        port.settings.add(fault)
        if fault == "protected":
            second_port.settings.add(fault)


PORT_NAMES = {
    "ios": "GigabitEthernet1/0/{}",
    "eos": "Ethernet{}",
    "nxos": "Ethernet1/{}",
    "junos": "ge-0/0/{}",
    "comware": "GigabitEthernet1/0/{}",
}
_HEADERS = {
    "ios": "version 15.2\nhostname {}",
    "eos": "! device: {0} (DCS-7050SX3-48YC8, EOS-4.30.5M)\nhostname {0}",
    "nxos": "!Command: show running-config\nversion 9.3(10) Bios:version 05.45\nhostname {}\nfeature lacp",
    "junos": "set version 21.4R3.15\nset system host-name {}",
    "comware": "#\n version 7.1.070, Release 3208P03\n#\n sysname {}\n#",
}


def _configuration(switch):
    lines = [_HEADERS[switch.vendor].format(switch.name)]
    for vlan, name in ((VLAN, "cluster"), (OTHER_VLAN, "office")):
        if switch.vendor == "junos":
            lines.append(f"set vlans {name} vlan-id {vlan}")
        else:
            lines += [f"vlan {vlan}", f" name {name}"]
            lines += [" state suspend"] if switch.is_suspended and vlan == VLAN else []
    render = {"junos": _junos_port, "comware": _comware_port}.get(switch.vendor, _cisco_port)
    for number, port in enumerate(switch.ports, 1):
        lines += render(PORT_NAMES[switch.vendor].format(number), port)
    if any("access list" in port.settings for port in switch.ports):
        lines += ["ip access-list extended EDGE", " deny udp any any range 5404 5412", " permit ip any any"]
    return "\n".join((*lines, ""))


def _cisco_port(name, port):
    lines = [f"interface {name}", f" description {port.description}"]
    if "routed" in port.settings:
        lines.append(" no switchport")
    elif port.allowed:
        lines += [
            " switchport mode trunk",
            f" switchport trunk allowed vlan {','.join(map(str, port.allowed))}",
        ]
        lines.append(f" switchport trunk native vlan {port.vlan}")
    else:
        lines += [" switchport mode access", f" switchport access vlan {port.vlan}"]
    commands = {
        "shut": " shutdown",
        "protected": " switchport protected",
        "access list": " ip access-group EDGE in",
    }
    return lines + [command for setting, command in commands.items() if setting in port.settings]


def _junos_port(name, port):
    lines = [f'description "{port.description}"']
    if "routed" in port.settings:
        lines.append("unit 0 family inet address 192.0.2.1/30")
    else:
        switching = "unit 0 family ethernet-switching"
        lines.append(f"{switching} interface-mode {'trunk' if port.allowed else 'access'}")
        lines += [f"{switching} vlan members {vlan}" for vlan in port.allowed or (port.vlan,)]
        lines += [f"native-vlan-id {port.vlan}"] if port.vlan in port.allowed else []
    lines += ["disable"] if "shut" in port.settings else []
    return [f"set interfaces {name} {line}" for line in lines]


def _comware_port(name, port):
    lines = [f"interface {name}", f" description {port.description}"]
    if "routed" in port.settings:
        lines.append(" port link-mode route")
    elif port.allowed:
        lines += [" port link-type trunk", f" port trunk permit vlan {' '.join(map(str, port.allowed))}"]
        lines.append(f" port trunk pvid vlan {port.vlan}")
    else:
        lines.append(f" port access vlan {port.vlan}")
    return lines + ([" shutdown", "#"] if "shut" in port.settings else ["#"])


def _neighbour_table(switch):
    lines = [f"{switch.name}#show lldp neighbors", "Port       Neighbor Device ID    Neighbor Port ID    TTL"]
    for number, port in enumerate(switch.ports, 1):
        if port.neighbour and "shut" not in port.settings:
            name = PORT_NAMES[switch.vendor].format(number).replace("-", "")
            lines.append(f"{name}    {port.neighbour[0]}    {port.neighbour[1]}    120")
    return "\n".join((*lines, "")) if len(lines) > 2 else ""


def _ip_address(host, number, *, has_carrier):
    flags, state = ("UP,LOWER_UP", "UP") if has_carrier else ("NO-CARRIER,UP", "DOWN")
    return f"""\
root@{host}:~# ip address
2: eno1: <BROADCAST,MULTICAST,{flags}> mtu 1500 qdisc mq state {state} group default qlen 1000
    link/ether 02:00:00:00:01:0{number} brd ff:ff:ff:ff:ff:ff
    inet 10.0.20.{number}/24 scope global eno1
3: eno2: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc mq state UP group default qlen 1000
    link/ether 02:00:00:00:02:0{number} brd ff:ff:ff:ff:ff:ff
    inet 10.0.30.{number}/24 scope global eno2
"""


def _corosync_conf(nodes):
    entries = (
        f"  node {{\n    name: {node}\n    nodeid: {number}\n    ring0_addr: 10.0.20.{number}\n  }}\n"
        for number, node in enumerate(nodes, 1)
    )
    return (
        "totem {\n  version: 2\n  cluster_name: c\n  transport: knet\n}\n"
        f"nodelist {{\n{''.join(entries)}}}\n"
        "quorum {\n  provider: corosync_votequorum\n}\n"
    )
