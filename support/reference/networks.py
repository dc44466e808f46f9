"""A network of three hosts behind one switch, written as configuration files and as a job for ``guest.py``.

Each host has its address in VLAN 20, and may have one guest in VLAN 10 and one in VLAN 20. The product reads
the files. The reference runs the same interfaces files, behind a Linux bridge that is set up like the switch.
The switch snoops only in VLANs in which it is the querier and floods the others. That keeps vendor
differences out of the comparison, because all losses happen in the hosts.
"""

from dataclasses import dataclass
from typing import Literal

CLUSTER, OFFICE = 20, 10
DURATION_S = 600
INTERVAL_S = 2
QUERY_INTERVAL_S = 125
GROUPS = {"hosts": "239.192.0.1", "guests20": "239.192.0.20", "guests10": "239.192.0.10"}

Uplink = Literal["nic", "802.3ad", "balance-xor", "active-backup"]
Layout = Literal[
    "aware", "aware-untagged", "aware-beside", "plain", "plain-tagged", "per-vlan", "vlan", "bare"
]
"""The interface stack above the uplink U:

aware           a VLAN-aware bridge on U, with the address on a VLAN device above the bridge
aware-untagged  the same, with the address on the bridge itself
aware-beside    the same, with the address on a VLAN device directly on U
plain           a plain bridge on U, with the address on the bridge
plain-tagged    the same, with the address on a VLAN device above the bridge
per-vlan        one plain bridge on each VLAN device of U
vlan            no bridge, with the address on a VLAN device of U
bare            no bridge, with the address on U
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Host:
    uplink: Uplink = "802.3ad"
    layout: Layout = "aware"
    vids: str = "2-4094"
    pvid: int = 1
    named_vlan: bool = False
    """Whether the VLAN device is called vlan20 instead of, for example, vmbr0.20."""
    options: tuple[str, ...] = ()
    """Further lines of each bridge's stanza, in which {bridge} and {port} are replaced."""
    guests: tuple[int, ...] = ()
    """The VLANs that have a guest. On a plain bridge directly on the uplink, the guest is untagged."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Network:
    hosts: tuple[Host, ...]
    queriers: tuple[int, ...] = ()
    """The VLANs in which the switch is the querier."""
    access: bool = False
    """Whether the switch has access ports in VLAN 20 instead of trunks."""
    native: int = 1
    allowed: tuple[int, ...] = (1, OFFICE, CLUSTER)


def host_address(number: int) -> str:
    return f"10.{CLUSTER}.0.{10 + number}"


def guest_address(number: int, vlan: int) -> str:
    return f"10.{vlan}.0.{100 + number}"


def guest_name(number: int, vlan: int) -> str:
    return f"vm{number}v{vlan}"


def guest_bridge(host: Host, vlan: int) -> str:
    return f"vmbr{vlan}" if host.layout == "per-vlan" else "vmbr0"


def guest_vlan(host: Host, vlan: int) -> int:
    """Return a guest's VLAN on a VLAN-aware bridge. If the host is untagged, so is its neighbour."""
    return host.pvid if host.layout == "aware-untagged" and vlan == CLUSTER else vlan


def _stanza(name: str, lines: list[str], address: str = "") -> str:
    body = [f"address {address}/24"] * bool(address) + lines
    method = "static" if address else "manual"
    return f"auto {name}\niface {name} inet {method}\n" + "".join(f"\t{line}\n" for line in body)


def _bridge(host: Host, name: str, port: str, address: str = "") -> str:
    lines = [f"bridge-ports {port}", "bridge-stp off", "bridge-fd 0"]
    if host.layout.startswith("aware"):
        lines += ["bridge-vlan-aware yes", f"bridge-vids {host.vids}"]
        lines += [f"bridge-pvid {host.pvid}"] * (host.pvid != 1)
    return _stanza(name, lines + [line.format(bridge=name, port=port) for line in host.options], address)


def _vlan_device(host: Host, parent: str, address: str) -> str:
    if host.named_vlan:
        return _stanza(f"vlan{CLUSTER}", [f"vlan-raw-device {parent}", f"vlan-id {CLUSTER}"], address)
    return _stanza(f"{parent}.{CLUSTER}", [], address)


def _nics(host: Host) -> tuple[str, ...]:
    return ("eno1",) if host.uplink == "nic" else ("eno1", "eno2")


def interfaces(host: Host, number: int) -> str:
    """Return a host's /etc/network/interfaces."""
    address = host_address(number)
    own = address if host.layout == "bare" else ""
    stanzas = ["auto lo\niface lo inet loopback\n"]
    if host.uplink == "nic":
        uplink = "eno1"
        stanzas.append(_stanza(uplink, [], own))
    else:
        uplink = "bond0"
        lines = ["bond-slaves eno1 eno2", "bond-miimon 100", f"bond-mode {host.uplink}"]
        lines += ["bond-xmit-hash-policy layer2+3"] * (host.uplink != "active-backup")
        stanzas += [f"iface {nic} inet manual\n" for nic in _nics(host)] + [_stanza(uplink, lines, own)]
    match host.layout:
        case "aware" | "plain-tagged":
            stanzas += [_bridge(host, "vmbr0", uplink), _vlan_device(host, "vmbr0", address)]
        case "aware-untagged" | "plain":
            stanzas.append(_bridge(host, "vmbr0", uplink, address))
        case "aware-beside":
            stanzas += [_vlan_device(host, uplink, address), _bridge(host, "vmbr0", uplink)]
        case "per-vlan":
            for vlan in sorted({CLUSTER, *host.guests}):
                stanzas.append(_stanza(f"{uplink}.{vlan}", []))
                stanzas.append(_bridge(host, f"vmbr{vlan}", f"{uplink}.{vlan}", address * (vlan == CLUSTER)))
        case "vlan":
            stanzas.append(_vlan_device(host, uplink, address))
    return "\n".join(stanzas)


def switch_configuration(network: Network) -> str:
    """Return the switch's configuration in Cisco IOS syntax."""
    lines = ["hostname sw1", "version 15.2", "vlan 10", " name office", "vlan 20", " name cluster"]
    for vlan in (1, OFFICE, CLUSTER):
        if vlan in network.queriers:
            querier = f"ip igmp snooping vlan {vlan} querier"
            lines += [f"{querier} address 10.{vlan}.0.2", querier]
        else:
            lines.append(f"no ip igmp snooping vlan {vlan}")
    lines += [f"ip igmp snooping querier query-interval {QUERY_INTERVAL_S}"] * bool(network.queriers)
    if network.access:
        mode = [f" switchport access vlan {CLUSTER}", " switchport mode access"]
    else:
        mode = [f" switchport trunk native vlan {network.native}"] * (network.native != 1)
        mode += [
            f" switchport trunk allowed vlan {','.join(map(str, network.allowed))}",
            " switchport mode trunk",
        ]
    for number, host in enumerate(network.hosts, 1):
        channel = {"802.3ad": "active", "balance-xor": "on"}.get(host.uplink)
        if channel:
            lines += [f"interface Port-channel{number}", f" description pve{number} bond0", *mode]
        for index, nic in enumerate(_nics(host), 2 * number - 1):
            lines += [f"interface GigabitEthernet1/0/{index}", f" description pve{number} {nic}", *mode]
            lines += [f" channel-group {number} mode {channel}"] * bool(channel)
    for vlan in (1, OFFICE, CLUSTER):
        lines += [f"interface Vlan{vlan}", f" ip address 10.{vlan}.0.2 255.255.255.0"]
    return "\n".join([*lines, "end", ""])


def corosync_configuration(network: Network) -> str:
    nodes = "".join(
        f"  node {{\n    name: pve{number}\n    nodeid: {number}\n"
        f"    ring0_addr: {host_address(number)}\n  }}\n"
        for number in range(1, len(network.hosts) + 1)
    )
    return (
        "totem {\n  version: 2\n  cluster_name: pve\n  transport: udp\n"
        f"  interface {{\n    bindnetaddr: 10.{CLUSTER}.0.0\n    ringnumber: 0\n  }}\n}}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )


def files(network: Network) -> dict[str, str]:
    """Return the files that a user would import, by name."""
    hosts = {
        f"pve{number}.interfaces": interfaces(host, number) for number, host in enumerate(network.hosts, 1)
    }
    return {
        "sw1.cfg": switch_configuration(network),
        **hosts,
        "corosync.conf": corosync_configuration(network),
    }


def streams(network: Network) -> dict[str, dict[str, str]]:
    """Return the members of each stream that has at least two, with their addresses."""
    numbered = list(enumerate(network.hosts, 1))
    found = {"hosts": {f"pve{number}": host_address(number) for number, _ in numbered}}
    for vlan in (CLUSTER, OFFICE):
        found[f"guests{vlan}"] = {
            guest_name(number, vlan): guest_address(number, vlan)
            for number, host in numbered
            if vlan in host.guests
        }
    return {name: members for name, members in found.items() if len(members) > 1}


def _batch(namespace: str, program: str, lines: list[str]) -> dict:
    return {"in": namespace, "program": program, "lines": lines}


def _switch_steps(network: Network) -> list[dict]:
    links = ["link add br0 up type bridge vlan_filtering 1 mcast_vlan_snooping 1"]
    ports = []
    for number, host in enumerate(network.hosts, 1):
        bundled = host.uplink in ("802.3ad", "balance-xor")
        if bundled:
            ports.append(f"port{number}")
            links.append(f"link add port{number} type bond mode {host.uplink} miimon 100")
        for nic in _nics(host):
            name = f"member{number}{nic}" if bundled else f"port{number}{nic}"
            links.append(f"link add {name} type veth peer name {nic} netns pve{number}")
            if bundled:
                links.append(f"link set {name} master port{number}")
            else:
                ports.append(name)
    links += [f"link set {port} master br0 up" for port in ports]
    vlans = [f"vlan del dev {port} vid 1" for port in ports]
    untagged, carried = (CLUSTER, (CLUSTER,)) if network.access else (network.native, network.allowed)
    for vlan in (1, OFFICE, CLUSTER):
        flags = " pvid untagged" * (vlan == untagged)
        vlans += [f"vlan add dev {port} vid {vlan}{flags}" for port in ports if vlan in carried]
        vlans.append(f"vlan add dev br0 vid {vlan} self")
        vlans.append(f"vlan global set dev br0 vid {vlan} mcast_snooping {int(vlan in network.queriers)}")
    for vlan in network.queriers:
        links.append(f"link add svi{vlan} up link br0 type vlan id {vlan}")
        links.append(f"address add 10.{vlan}.0.2/24 dev svi{vlan}")
    return [_batch("switch", "ip", links), _batch("switch", "bridge", vlans)]


def _guest_steps(host: Host, number: int) -> list[dict]:
    """Return the steps that attach the guests in the way that Proxmox VE does."""
    links, vlans, inner = [], [], []
    for vlan in host.guests:
        name = guest_name(number, vlan)
        links.append(f"link add tap{vlan} type veth peer name eth0 netns {name}")
        links.append(f"link set tap{vlan} master {guest_bridge(host, vlan)} up")
        if host.layout.startswith("aware"):
            vlans.append(f"vlan del dev tap{vlan} vid 1-4094")
            vlans.append(f"vlan add dev tap{vlan} vid {guest_vlan(host, vlan)} pvid untagged")
        inner.append(
            _batch(name, "ip", [f"address add {guest_address(number, vlan)}/24 dev eth0", "link set eth0 up"])
        )
    steps = [_batch(f"pve{number}", "ip", links), _batch(f"pve{number}", "bridge", vlans), *inner]
    return [step for step in steps if step["lines"]]


def job(network: Network) -> dict:
    """Return the job that measures a network."""
    numbered = list(enumerate(network.hosts, 1))
    startup_s = QUERY_INTERVAL_S // 4
    return {
        "namespaces": [
            "switch",
            *(f"pve{number}" for number, _ in numbered),
            *(guest_name(number, vlan) for number, host in numbered for vlan in host.guests),
        ],
        "steps": [
            *_switch_steps(network),
            *({"in": f"pve{number}", "interfaces": interfaces(host, number)} for number, host in numbered),
        ],
        "lacp": [(f"pve{number}", "bond0") for number, host in numbered if host.uplink == "802.3ad"],
        "guest_steps": [step for number, host in numbered for step in _guest_steps(host, number)],
        "election_s": startup_s + 2,  # a bridge's first query is lost while LACP negotiates
        "streams": [
            {
                "name": name,
                "group": GROUPS[name],
                "members": [
                    {"name": member, "in": member, "address": address} for member, address in members.items()
                ],
            }
            for name, members in streams(network).items()
        ],
        "queriers": [
            {
                "in": "switch",
                "address": f"10.{vlan}.0.2",
                "times_s": [0.5, *range(startup_s, DURATION_S, QUERY_INTERVAL_S)],
            }
            for vlan in network.queriers
        ],
        "timeline": [],
        "duration_s": DURATION_S,
        "interval_s": INTERVAL_S,
    }
