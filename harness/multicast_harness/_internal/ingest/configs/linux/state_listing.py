"""Transcribes the running state of a Linux host to the iproute2 commands that would recreate it.

The transcript has one setting per line and omits counters, timers and default values. Assumptions can
therefore quote its lines, and two transcripts of an unchanged host are equal. It is never executed.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_interface

from multicast_harness._internal.ingest.configs.linux.ip_listings import (
    MALFORMED,
    ListedInterface,
    json_rows,
    parse_interfaces,
    parse_routes,
    parse_vlans,
)

_ROLES = {
    "links": re.compile(r"ip(?: -\w+)* link(?: show| list)?"),
    "addresses": re.compile(r"ip(?: -\w+)* a(?:ddr(?:ess)?)?(?: show| list)?"),
    "vlans": re.compile(r"bridge(?: -\w+)* vlan(?: show)?"),
    "routes": re.compile(r"ip(?: -(?!6)\w+)* route(?: show| list)?(?: table all)?"),
    "rules": re.compile(r"ip -j(?:son)? rule(?: show| list)?"),
    "groups": re.compile(r"bridge(?=.* -j)(?: -\w+)* mdb(?: show)?"),
    "queues": re.compile(r"tc(?=.* -j)(?: -\w+)* qdisc(?: show)?"),
    "sysctl": re.compile(r"sysctl\b.*"),
}
_BRIDGE_DEFAULTS = {
    "vlan_filtering": "0",
    "vlan_protocol": "802.1Q",
    "vlan_default_pvid": "1",
    "stp_state": "0",
    "nf_call_iptables": "0",
    "mcast_snooping": "",  # This setting is always written.
    "mcast_vlan_snooping": "0",
    "mcast_querier": "0",
    "mcast_query_use_ifaddr": "0",
    "mcast_router": "1",
    "mcast_igmp_version": "2",
    "mcast_mld_version": "1",
    "mcast_hash_max": "4096",
    "mcast_last_member_count": "2",
    "mcast_startup_query_count": "2",
    "mcast_last_member_interval": "100",
    "mcast_membership_interval": "26000",
    "mcast_querier_interval": "25500",
    "mcast_query_interval": "12500",
    "mcast_query_response_interval": "1000",
    "mcast_startup_query_interval": "3100",
}
_PORT_DEFAULTS = {
    "state": "forwarding",
    "mcast_router": "1",
    "mcast_fast_leave": "off",
    "mcast_flood": "on",
    "mcast_to_unicast": "off",
    "flood": "on",
    "bcast_flood": "on",
    "isolated": "off",
    "locked": "off",
}
_BOND_DEFAULTS = {
    "mode": "",
    "miimon": "0",
    "updelay": "0",
    "downdelay": "0",
    "arp_interval": "0",
    "primary": "",
    "xmit_hash_policy": "layer2",
    "ad_lacp_rate": "slow",
    "lacp_rate": "slow",
    "min_links": "0",
    "resend_igmp": "1",
}
_DEFAULTS = {"bridge": _BRIDGE_DEFAULTS, "bond": _BOND_DEFAULTS}
_IDENTITY = {"vlan": ("id",), "vxlan": ("id", "local", "remote", "group")}
_PLAIN_KINDS = frozenset({"", "veth", "tun", "dummy"})
_GUEST = re.compile(r"(?:tap|veth|vnet|fwpr|fwln|fwbr)[\da-f]")
_SHAPERS = frozenset({"netem", "tbf", "htb", "hfsc", "cake", "blackhole", "plug", "ingress", "clsact"})
_SYSCTL = re.compile(
    r"^(?P<key>net\.ipv4\.(?:conf\.\S+\.(?:rp_filter|force_igmp_version)|igmp_max_memberships)"
    r"|net\.bridge\.bridge-nf-call-iptables) ?= ?(?P<value>\d{1,9})\s*$",
    re.MULTILINE,
)


@dataclass(slots=True, kw_only=True)
class Transcript:
    """The commands that recreate the state of a host.

    ``gap`` explains why the interface topology cannot be derived from the command output. ``damaged``
    contains the roles (see ``listing_role``) of the output that could not be parsed.
    """

    lines: list[str] = field(default_factory=list)
    gap: str = ""
    damaged: list[str] = field(default_factory=list)


def listing_role(command: str) -> str:
    """Return the part of the running state that a command shows, or an empty string."""
    return next((role for role, form in _ROLES.items() if form.fullmatch(command)), "")


def transcribe(listings: Mapping[str, str]) -> Transcript:
    """Convert a host's command output, keyed by role, to a transcript. Without addresses, it is empty."""
    result = Transcript()
    parsed: dict[str, dict[str, ListedInterface]] = {"links": {}, "addresses": {}}
    for role, found in parsed.items():
        try:
            found.update((item.name, item) for item in parse_interfaces(listings.get(role, "")))
        except MALFORMED:
            result.damaged.append(role)
    if not parsed["addresses"]:
        return result
    every = {
        name: replace(parsed["links"].get(name, item), addresses=item.addresses)
        for name, item in parsed["addresses"].items()
    }
    interfaces = _without_guests(every)
    for interface in interfaces.values():
        result.lines.extend(_interface(interface))
    pairs = dict(_veth_pairs(interfaces))
    for interface in sorted(interfaces.values(), key=lambda item: item.name in pairs):  # uplinks first
        if interface.name in pairs:
            result.lines.append(f"ip link add name {interface.name} type veth peer {pairs[interface.name]}")
        result.lines.extend(_membership(interface, interfaces))
    for role, convert in _CONVERTERS.items():
        try:
            result.lines.extend(list(convert(listings[role], interfaces)) if role in listings else ())
        except MALFORMED:
            result.damaged.append(role)
    result.gap = _gap(interfaces, result.lines)
    return result


def _veth_pairs(interfaces: Mapping[str, ListedInterface]) -> Iterator[tuple[str, str]]:
    """Yield each veth bridge port together with its peer, if the peer has one of the host's addresses."""
    for item in interfaces.values():
        peer = interfaces.get(item.parent)
        if item.kind == "veth" and item.master and peer is not None and _addresses(peer):
            yield item.name, peer.name


def _gap(interfaces: Mapping[str, ListedInterface], lines: list[str]) -> str:
    kinds = {item.kind for item in interfaces.values()}
    masters = (interfaces.get(item.master) for item in interfaces.values() if item.master)
    if "openvswitch" in kinds or "team" in kinds:
        return "it does not show the ports of Open vSwitch bridges and teams"
    if any(master is None or not master.kind for master in masters):
        return "it does not show the types of the interfaces"
    if any(map(_filters_vlans, interfaces.values())) and not any(" vlan add " in line for line in lines):
        return "it does not show the VLANs of the bridge ports"
    return ""


def _filters_vlans(interface: ListedInterface) -> bool:
    return interface.options.get("vlan_filtering") == "1"


def _without_guests(every: Mapping[str, ListedInterface]) -> dict[str, ListedInterface]:
    """Remove the loopback interface and guest interfaces, unless a bridge would be left without ports."""
    uplinked = {item.master for item in every.values() if not _GUEST.match(item.name) and item.kind != "tun"}
    lower = {item.parent for item in every.values() if item.kind == "vlan" or _addresses(item)}

    def is_guest(item: ListedInterface) -> bool:
        is_only_port = item.master not in uplinked and not item.master.startswith(("fwbr", "docker", "br-"))
        is_used = bool(_addresses(item)) or item.name in lower or (is_only_port and item.kind == "veth")
        return bool(_GUEST.match(item.name) or item.kind == "tun") and not is_used

    return {name: item for name, item in every.items() if "LOOPBACK" not in item.flags and not is_guest(item)}


def _addresses(interface: ListedInterface) -> list[str]:
    return [address for address in interface.addresses if not address.startswith("fe80:")]


def _interface(interface: ListedInterface) -> Iterator[str]:
    name, kind, options = interface.name, interface.kind, interface.options
    if kind not in _PLAIN_KINDS:
        parent = options.get("link") or options.get("dev") or interface.parent
        identity = "".join(f" {key} {options[key]}" for key in _IDENTITY.get(kind, ()) if key in options)
        yield f"ip link add {f'link {parent} ' if parent else ''}name {name} type {kind}{identity}"
    if kind == "vlan" and options.get("protocol", "802.1Q") != "802.1Q":
        yield f"ip link set dev {name} type vlan protocol {options['protocol']}"
    for key, value in _changed(options, _DEFAULTS.get(kind, {})):
        yield f"ip link set dev {name} type {kind} {key} {value}"
    yield f"ip link set dev {name} mtu {interface.mtu}"
    if "MULTICAST" not in interface.flags:
        yield f"ip link set dev {name} multicast off"
    if "UP" not in interface.flags:
        yield f"ip link set dev {name} down"
    elif "NO-CARRIER" in interface.flags:
        yield f"ip link set dev {name} carrier off"
    yield from (f"ip address add {address} dev {name}" for address in _addresses(interface))


def _changed(options: Mapping[str, str], defaults: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    for key, default in defaults.items():
        value = options.get(key, default)
        if key.startswith("mcast_") and key.endswith("_interval") and value.isdecimal() and len(value) > 3:
            value = str(round(int(value), -2))  # The kernel's conversion from jiffies is inexact.
        if value != default:
            yield key.removeprefix("ad_"), value


def _membership(interface: ListedInterface, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    master = interfaces.get(interface.master)
    if master is None:
        return
    yield f"ip link set dev {interface.name} master {master.name}"
    is_down = "UP" not in interface.flags & master.flags or "NO-CARRIER" in interface.flags
    for key, value in _changed(interface.port_options, _PORT_DEFAULTS if master.kind == "bridge" else {}):
        if key != "state" or not is_down:
            yield f"bridge link set dev {interface.name} {key} {value}"


def _vlans(text: str, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    filtering = {name for name, item in interfaces.items() if _filters_vlans(item)}
    ranges: list[tuple[str, int, int, str]] = []
    for entry in parse_vlans(text) if filtering else ():
        item = interfaces.get(entry.interface)
        if item is None or not filtering & {item.name, item.master}:
            continue
        flags = " pvid" * entry.is_pvid + " untagged" * entry.is_untagged + " self" * (item.name in filtering)
        first, _, last = entry.vlans.partition("-")
        start, end = int(first), int(last or first)
        if ranges and ranges[-1][0::3] == (item.name, flags) and ranges[-1][2] + 1 == start:
            start = ranges.pop()[1]
        ranges.append((item.name, start, end, flags))
    for name, start, end, flags in ranges:
        yield f"bridge vlan add dev {name} vid {start if start == end else f'{start}-{end}'}{flags}"
    listed = {name for name, *_ in ranges}
    for name, item in interfaces.items() if ranges else ():
        if name not in listed and filtering & {name, item.master}:
            yield f"bridge vlan del dev {name} vid 1-4094"


def _routes(text: str, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    routes = [route for route in parse_routes(text) if route.get("table") != "local"]
    for route in routes:
        if route.get("protocol") != "kernel" and ":" not in route["dst"] + route.get("gateway", ""):
            kind = route.get("type", "unicast").replace("unicast", "")
            keys = {"via": "gateway", "dev": "dev", "table": "table"}
            more = (f"{word} {route[key]}" for word, key in keys.items() if key in route)
            yield " ".join(filter(None, ("ip route add", kind, route["dst"], *more)))
    connected = {(route["dst"], route.get("dev")) for route in routes}
    for name, item in interfaces.items():
        networks = (ip_interface(address).network for address in item.addresses if ":" not in address)
        for network in networks if "UP" in item.flags else ():
            if network.prefixlen < network.max_prefixlen and (str(network), name) not in connected:
                yield f"ip route del {network} dev {name}"


def _rules(text: str, _interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    for rule in json_rows(text):
        if (rule["priority"], rule.get("table")) not in {(0, "local"), (32766, "main"), (32767, "default")}:
            yield f"ip rule add priority {int(rule['priority'])}"


def _groups(text: str, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    for entry in (entry for row in json_rows(text) for entry in row.get("mdb", ())):
        if entry.get("state") == "permanent" and entry["port"] in interfaces:
            vlan = f" vid {entry['vid']}" if "vid" in entry else ""
            yield f"bridge mdb add dev {entry['dev']} port {entry['port']} grp {entry['grp']} permanent{vlan}"


def _queues(text: str, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    for queue in json_rows(text):
        if queue["kind"] in _SHAPERS and queue["dev"] in interfaces:
            yield f"tc qdisc add dev {queue['dev']} {queue['kind']}"


def _sysctl(text: str, interfaces: Mapping[str, ListedInterface]) -> Iterator[str]:
    for setting in _SYSCTL.finditer(text):
        key, value = setting["key"], setting["value"]
        scope = key.removeprefix("net.ipv4.conf.").rpartition(".")[0].replace("/", ".")
        if ".conf." not in key or (value != "0" and (scope == "all" or scope in interfaces)):
            yield f"sysctl {key}={value}"


_CONVERTERS: Mapping[str, Callable[[str, Mapping[str, ListedInterface]], Iterator[str]]] = {
    "vlans": _vlans,
    "routes": _routes,
    "rules": _rules,
    "groups": _groups,
    "queues": _queues,
    "sysctl": _sysctl,
}
