"""Builds the ``Device`` of a Linux host from its running state.

Each setting is also written to a transcript, as the iproute2 command that would recreate it. The transcript
omits counters, timers and default values. Assumptions can therefore quote its lines, and two transcripts of
an unchanged host are equal. It is never parsed or executed.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from ipaddress import IPv4Network, IPv6Network, ip_interface, ip_network
from itertools import groupby

from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.facts.host_multicast import KernelSetting
from _mcast_site.facts.hosts import BridgeVlans, Interface, Route, RouteTable, RoutingRule
from _mcast_site.ingest.outputs.base.records import Record, number_of, text_of
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.outputs.hosts.iproute2.bridges import GROUPS
from _mcast_site.model.devices import Device, StaticGroupEntry, Tunnel
from _mcast_site.model.hosts import BRIDGE_PORT, OPTIONS, HostNetwork, is_for_guests
from _mcast_site.model.scripts.kernel_commands import REJECTING
from _mcast_site.model.vlan_ranges import MAX_VLAN_ID
from ..base.line_coverage import LineCoverage, LineStatus
from ..base.platform import Platform
from .bridge_settings import parse_port_setting, parse_unsigned
from .commands import parse_bridge_pair
from .decisions import used_if
from .links import DOWN, KINDS, LinuxHost, finish
from .shared_rules import bond_option, route
from .static_routes import add_route

RUNNING_STATE = Platform(
    name="running-state", title="running state (iproute2)", read=lambda _coverage, _device: None, marks=()
)
"""The platform of a device that ``build_device`` returns. It has no text format."""
_USED, _UNKNOWN = LineStatus.USED, LineStatus.NOT_UNDERSTOOD
_PLAIN_KINDS = frozenset({"", "veth", "tun", "dummy"})
SHAPERS = frozenset({"netem", "tbf", "htb", "hfsc", "cake", "blackhole", "plug", "ingress", "clsact"})
_MAIN_PRIORITY = 32766
_HOST_SYSCTLS = {"igmp_max_memberships": "net.ipv4", "bridge-nf-call-iptables": "net.bridge"}
_INTERFACE_SYSCTLS = frozenset({"rp_filter", "force_igmp_version"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Listings:
    """The running state of a host. ``groups`` and ``queues`` are the JSON of ``bridge mdb`` and ``tc``."""

    state: HostFacts
    groups: Sequence[Record] = ()
    queues: Sequence[Record] = ()


def build_device(
    source: str, *listings: Listings, only: Collection[str] | None = None
) -> tuple[Device, LineCoverage]:
    """Return the device of a running host, and its transcript with the status of each line.

    To combine settings from different times, pass the listings of each time, and in ``only`` the transcript
    lines of the wanted settings.
    """
    lines: dict[str, Line] = {}
    host = LinuxHost(
        device=Device(platform=RUNNING_STATE.name), coverage=LineCoverage(source=source, lines=())
    )
    for listed in listings:
        _Builder(host, listed, lines, only).add_all()
    host.coverage.lines = list(lines.values())
    for link in host.links.values():
        link.is_declared = link.tells_members = link.tells_addresses = True
    finish(host)
    if only is None:
        host.device.network = HostNetwork(_without_guests(listings[0].state).values())
    return host.device, host.coverage


def missing_part(state: HostFacts) -> str:
    """Return the part of the interface stack that a running state does not show, or an empty string."""
    interfaces = _without_guests(state)
    if any(interface.kind in {"openvswitch", "team"} for interface in interfaces.values()):
        return "the ports of Open vSwitch bridges and teams"
    for interface in interfaces.values():
        master = state.interfaces.get(interface.master)
        is_on_unknown = bool(interface.master) and (master is None or not _known_kind(master))
        if is_on_unknown or (interface.parent in interfaces and not interface.kind):
            return "the types of the interfaces"
    filtered = _filtered_interfaces(interfaces)
    return "the VLANs of the bridge ports" if filtered and state.vlans.keys().isdisjoint(filtered) else ""


def _known_kind(interface: Interface) -> str:
    """Return the kind of an interface, unless it is a bond that is listed without its mode."""
    return "" if interface.kind == "bond" and not interface.options else interface.kind


def _filtered_interfaces(interfaces: Mapping[str, Interface]) -> list[str]:
    """Return the bridges that filter VLANs, and their ports."""
    bridges = {name for name, interface in interfaces.items() if interface.vlan_filtering}
    return [name for name, interface in interfaces.items() if bridges & {name, interface.master}]


def _without_guests(state: HostFacts) -> dict[str, Interface]:
    """Remove the loopback interface, and the guest interfaces, which appear and disappear with the guests."""
    used: set[str] = set()
    has_card = any(state.is_free_card(interface) for interface in state.interfaces.values())
    for interface in state.interfaces.values():
        if _addresses(interface):
            used.update(layer.name for layer in state.stack(interface))
        is_own_bridge = state.is_bridge(interface) and not is_for_guests(interface.name)
        if is_own_bridge and not state.uplinks(interface) and not has_card:
            # In a container, the only uplink can be a veth that is named like a guest port.
            used.update(port.name for port in state.members(interface) if port.kind == "veth")
    kept = {}
    for name, interface in state.interfaces.items():
        is_guest = interface.is_guest_port or state.is_for_guests(name)
        if "LOOPBACK" not in interface.flags and (name in used or not is_guest):
            kept[name] = interface
    return kept


def _addresses(interface: Interface) -> list[str]:
    return [text for text in interface.addresses or () if not text.startswith(("fe80:", "127.", "::1/"))]


def _changed(options: Mapping[str, str], kind: str) -> Iterator[tuple[str, str]]:
    """Yield the options that differ from the kernel's defaults."""
    for key, default in OPTIONS.get(kind, {}).items():
        value = options.get(key, default)
        if key.startswith("mcast_") and key.endswith("_interval") and (parse_unsigned(value) or 0) > 999:
            # The kernel's conversion from jiffies is inexact.
            rounded = round(int(value), -2)
            value = default if rounded == round(int(default), -2) else str(rounded)
        if value != default:
            yield key, value


class _Builder:
    """Writes the transcript line of each setting of a running host, and stores the setting."""

    def __init__(
        self, host: LinuxHost, listings: Listings, lines: dict[str, Line], only: Collection[str] | None
    ) -> None:
        self._host, self._listings, self._lines, self._only = host, listings, lines, only
        self._state = listings.state
        self._interfaces = _without_guests(listings.state)

    def add_all(self) -> None:
        """Add all settings."""
        for interface in self._interfaces.values():
            self._add_interface(interface)
        for interface in self._interfaces.values():
            self._add_membership(interface)
        self._add_vlans()
        self._add_routes()
        self._add_rejections()
        self._add_groups_and_queues()
        self._add_sysctls()

    def _write(
        self, text: str, *names: str, status: LineStatus | Callable[[], LineStatus] = _USED, note: str = ""
    ) -> bool:
        """Write a line about the named interfaces. Return False if its setting must not be stored.

        ``status`` may be a function that stores the setting and returns the status.
        """
        if text in self._lines or (self._only is not None and text not in self._only):
            return False
        line = self._lines[text] = Line(number=len(self._lines) + 1, text=text)
        with self._host.parsing(line, *names) as decision:
            decision.add(status if isinstance(status, LineStatus) else status(), note)
        return True

    def _add_interface(self, interface: Interface) -> None:
        name = interface.name
        link, change = self._host.link(name), f"ip link set dev {name}"
        if _known_kind(interface) not in _PLAIN_KINDS:
            self._add_kind(interface)
        if interface.mtu is not None and self._write(f"{change} mtu {interface.mtu}", name):
            link.mtu = interface.mtu
        if "MULTICAST" not in interface.flags and self._write(f"{change} multicast off", name):
            link.multicast["multicast"] = False
        failure = "carrier off" if interface.is_enabled else "down"
        if not interface.is_working and self._write(f"{change} {failure}", name):
            link.options[DOWN] = True
        for address in _addresses(interface):
            if self._write(f"ip address add {address} dev {name}", name):
                link.addresses.append(address)

    def _add_kind(self, interface: Interface) -> None:
        name, kind, over = interface.name, interface.kind, interface.underlay or interface.parent
        options = dict(_changed(interface.options, kind))
        # The ID and the endpoints of a tunnel cannot be changed separately.
        identity = options if kind == "vxlan" else {"id": str(interface.vlan)} if kind == "vlan" else {}
        command = f"ip link add {f'link {over} ' if over else ''}name {name} type {kind}"
        command += "".join(f" {key} {value}" for key, value in identity.items())
        note = "" if kind in KINDS else f"{kind} interfaces are not modelled"
        if self._write(command, name, status=used_if(kind in KINDS), note=note):
            link = self._host.link(name, KINDS.get(kind))
            link.over, link.vlan = over, interface.vlan
            if kind == "vxlan":
                ends = {key: options.get(key, "") for key in ("local", "remote", "group")}
                link.tunnel = Tunnel(name=name, vni=number_of(options, "id"), **ends)
        for key, value in options.items():
            if key not in identity:
                store = partial(self._store_option, interface, key, value)
                self._write(f"ip link set dev {name} type {kind} {key} {value}", name, status=store)

    def _store_option(self, interface: Interface, key: str, value: str) -> LineStatus:
        link = self._host.link(interface.name)
        if interface.kind == "bond":
            return bond_option(link, key, value)
        if interface.kind != "bridge":
            return _UNKNOWN
        if key == "vlan_default_pvid":
            link.default_pvid = parse_unsigned(value) or None
            return _USED
        if key == "mcast_vlan_snooping":
            self._host.decision.doubt("the multicast settings of each VLAN are unknown")
        return parse_bridge_pair(self._host, link, key, value)

    def _store_port_option(self, name: str, key: str, value: str) -> LineStatus:
        return used_if(parse_port_setting(self._host.link(name).port, key, value))

    def _add_membership(self, port: Interface) -> None:
        name, peer, master = port.name, port.parent, self._interfaces.get(port.master)
        if master is None:
            return
        has_peer = port.kind == "veth" and peer in self._interfaces
        if has_peer and self._write(f"ip link add name {name} type veth peer {peer}", name, peer):
            self._host.link(name).peer, self._host.link(peer).peer = peer, name
        if self._write(f"ip link set dev {name} master {master.name}", name, master.name):
            if master.kind == "vrf":
                self._host.link(name).vrf = master.name
            else:
                self._host.link(master.name).members[name] = None
        for key, value in _changed(port.port_options, BRIDGE_PORT):
            # The kernel disables a port that is down, so its state is not a separate setting.
            if key != "state" or (port.is_working and master.is_enabled):
                store = partial(self._store_port_option, name, key, value)
                self._write(f"bridge link set dev {name} {key} {value}", name, status=store)

    def _add_vlans(self) -> None:
        names = _filtered_interfaces(self._interfaces)
        if self._state.vlans.keys().isdisjoint(names):
            return
        for name in names:
            link = self._host.link(name)
            listed = self._state.vlans.get(name) or BridgeVlans(interface=name, vlans=())
            if not listed.vlans and self._write(f"bridge vlan del dev {name} vid 1-{MAX_VLAN_ID}", name):
                link.pvid = 0
            for vlans, is_pvid, is_untagged in _vlan_ranges(listed):
                command = (
                    f"bridge vlan add dev {name} vid {vlans}" + " pvid" * is_pvid + " untagged" * is_untagged
                )
                command += " self" if self._interfaces[name].vlan_filtering else ""
                # The model has no VLAN that is untagged in only one direction.
                if self._write(command, name, status=used_if(is_pvid == is_untagged)):
                    # The listing is complete, so the default PVID does not apply.
                    link.pvid = listed.pvid if is_pvid else link.pvid or 0
                    link.vlan_lists += [] if is_pvid else [vlans]

    def _add_routes(self) -> None:
        """Add the routing rules, and the IPv4 routes that differ from those of the host's own subnets."""
        tables = self._state.all(RouteTable)
        subnets: dict[tuple[IPv4Network | IPv6Network, str], Interface] = {}
        for name, interface in self._interfaces.items():
            subnets.update({(ip_interface(text).network, name): interface for text in _addresses(interface)})
        routed = set()
        for entry in (entry for table in tables for entry in table.routes):
            network = ip_network(entry.destination)
            key = (network, next(iter(entry.interfaces), ""))
            routed.add(key)
            if network.version == 4 and (entry.gateway or key not in subnets):
                self._write(
                    _route_command(entry), *entry.interfaces, status=partial(self._store_route, entry)
                )
            elif entry.gateway and key[1] in self._interfaces:
                self._add_route(entry)  # The transcript omits IPv6 routes, which routers can advertise.
        is_complete = any(table.version == 4 for table in tables)
        for (network, name), interface in subnets.items() if is_complete else ():
            is_expected = interface.is_enabled and network.version == 4 and network.num_addresses > 1
            if is_expected and (network, name) not in routed:
                note = "the route to this subnet is missing, which is not modelled"
                self._write(f"ip route del {network} dev {name}", name, status=_UNKNOWN, note=note)
        for rule in self._state.all(RoutingRule):
            command = _rule_command(rule)
            self._write(command, status=_UNKNOWN)
            if line := self._lines.get(command):  # Rules with the same priority share a line.
                self._host.device.rule_sources.setdefault(line.number, []).append(rule.source)

    def _add_rejections(self) -> None:
        """Store the destinations that are certainly rejected. Any other rule may bypass the later entries."""
        for rule in sorted(self._state.all(RoutingRule), key=lambda rule: rule.priority):
            if rule.priority >= _MAIN_PRIORITY:
                break
            if rule.action not in REJECTING or rule.source or rule.is_conditional or not rule.destination:
                return
            self._reject(
                _rule_command(rule), rule.destination, ip_network(rule.destination).max_prefixlen + 1
            )
        for table in self._state.all(RouteTable):
            for entry in table.routes:
                if entry.kind in REJECTING and entry.table == "main":
                    self._reject(
                        _route_command(entry), entry.destination, ip_network(entry.destination).prefixlen
                    )

    def _reject(self, command: str, prefix: str, overriding_length: int) -> None:
        if line := self._lines.get(command):
            self._host.device.rejected[line.number] = prefix, overriding_length

    def _store_route(self, entry: Route) -> LineStatus:
        self._add_route(entry)
        return route(self._host, entry.destination)

    def _add_route(self, entry: Route) -> None:
        add_route(
            self._host,
            entry.destination,
            entry.gateway,
            next(iter(entry.interfaces), ""),
            metric=str(entry.metric),
            table=entry.table,
            kind=entry.kind,
            is_onlink=True,  # The kernel has accepted the route.
        )

    def _add_groups_and_queues(self) -> None:
        for entry in (record.options for record in GROUPS.from_json(self._listings.groups)):
            bridge, port, group = (text_of(entry, key) for key in ("dev", "port", "grp"))
            vlan = number_of(entry, "vid")
            command = f"bridge mdb add dev {bridge} port {port} grp {group} permanent"
            is_static = "permanent" in entry and port in self._interfaces
            if is_static and self._write(command + (f" vid {vlan}" if vlan else ""), bridge, port):
                self._host.device.static_groups.append(
                    StaticGroupEntry(group=group, vlan=vlan, ports=(port,))
                )
        for queue in self._listings.queues:
            kind, name = text_of(queue, "kind"), text_of(queue, "dev")
            if kind in SHAPERS and name in self._interfaces:
                self._write(f"tc qdisc add dev {name} {kind}", name, status=_UNKNOWN)

    def _add_sysctls(self) -> None:
        for setting in self._state.all(KernelSetting):
            is_own = setting.interface == "all" or setting.interface in self._interfaces
            if setting.name in _HOST_SYSCTLS:
                key = f"{_HOST_SYSCTLS[setting.name]}.{setting.name}"
            elif setting.name in _INTERFACE_SYSCTLS and setting.value and is_own:
                key = f"net.ipv4.conf.{setting.interface}.{setting.name}"
            else:
                continue
            if self._write(f"sysctl {key}={setting.value}"):
                self._host.device.kernel[key] = setting.value


def _rule_command(rule: RoutingRule) -> str:
    return f"ip rule add priority {rule.priority}"


def _route_command(entry: Route) -> str:
    destination = "default" if entry.destination == "0.0.0.0/0" else entry.destination.removesuffix("/32")
    words = (
        ["ip route add", destination]
        if entry.kind == "unicast"
        else ["ip route add", entry.kind, destination]
    )
    words += [f"via {entry.gateway}"] if entry.gateway else []
    words += [f"dev {name}" for name in entry.interfaces]
    words += [f"table {entry.table}"] if entry.table != "main" else []
    return " ".join(words)


def _vlan_ranges(port: BridgeVlans) -> Iterator[tuple[str, bool, bool]]:
    """Yield each range of VLANs with equal flags, whether it is the PVID, and whether it is untagged."""
    for first, last in port.vlans:
        numbers = range(first, min(last, MAX_VLAN_ID) + 1)
        for flags, group in groupby(numbers, lambda vlan: (vlan == port.pvid, port.untags(vlan))):
            start, *rest = group
            yield f"{start}-{rest[-1]}" if rest else str(start), *flags
