"""Finds the settings of a switch that restrict traffic, before the cluster's ports and traffic are known."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache
from ipaddress import IPv4Network

from _mcast.config.acl_conditions import address_range
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS
from _mcast.secrets import redact
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.port_settings import (
    DescribedPort,
    DescribedPorts,
    PortProblem,
    PortRestriction,
    TrunkLacks,
)
from _mcast_site.facts.ports import PortTable
from _mcast_site.model.access_lists import MULTICAST, denied_groups, denies
from _mcast_site.model.devices import AclEntry, Device, Port
from _mcast_site.model.port_flags import enabled_flags
from _mcast_site.model.port_index import PortIndex, member_vlans, untagged_vlan

_NO_HOSTS = frozenset({"trunk", "routed", "member"})
_ALL_HOSTS, _IGMPV3_ROUTERS = IPv4Network("224.0.0.1/32"), IPv4Network("224.0.0.22/32")
_TO_GROUPS = {Field.DESTINATION: address_range(MULTICAST)}
_IGMP = {Field.PROTOCOL: (PROTOCOL_NUMBERS["igmp"],) * 2, **_TO_GROUPS}
# No cluster uses a well-known port.
_UDP = {Field.PROTOCOL: (PROTOCOL_NUMBERS["udp"],) * 2, Field.DESTINATION_PORT: (1024, 65535)}
_UDP_MULTICAST = {**_UDP, **_TO_GROUPS}
_UDP_UNICAST = {**_UDP, Field.DESTINATION: (0, int(MULTICAST.network_address) - 1)}
_Problem = tuple[PortRestriction, str, str, tuple[str, ...]]
"""The type of a restriction, the key of its setting, its description and the affected multicast groups."""
_AMPLE_LEVELS = {"percent": 1, "pps": 1000, "bps": 10_000_000}
"""Storm control levels that allow about 1,000 full-sized frames per second on a gigabit port."""


def port_facts(table: PortTable) -> Iterator[Fact]:
    """Yield a switch's port table, together with the facts that summarise its ports and restrictions."""
    index = PortIndex({table.where: table.device})
    yield from _incomplete_trunks(table)
    if described := [port for port in table.ports if port.description and not port.lag]:
        yield DescribedPorts(
            where=table.where,
            at=table.place(min(described[0].lines.values())),
            ports=tuple(_describe(table, port, index.is_up(table.where, port.name)) for port in described),
        )
    yield table
    for port in table.ports:
        yield from port_problems(table, index, port)
    yield from _vlan_problems(table)


def port_problems(table: PortTable, index: PortIndex, port: Port) -> Iterator[PortProblem]:
    """Yield the restrictions of a port. A port that does not forward counts only if it has a description."""
    # A LAG that is shut down is reported once, and not again for each member.
    is_down = port.is_down or not (port.lag or index.is_up(table.where, port.name))
    for restriction, key, detail, groups in _problems(table.device, port, is_down=is_down):
        limit = port.storm_control if key == "storm_control" else None
        yield PortProblem(
            where=table.where,
            at=table.place(port.lines.get(key) or min(port.lines.values())),
            restriction=restriction,
            port=port.name,
            to=redact(port.description),
            vlans=vlan_list(index.group(table.where, port.name)),
            detail=detail,
            groups=groups,
            is_ample_limit=limit.level >= _AMPLE_LEVELS[limit.unit] if limit else None,
        )


def vlan_list(port: Port) -> str:
    """Return the VLANs of a switch port as text.

    The result is "all" for a port that does not switch traffic, because the port may have been intended for
    any VLAN.
    """
    return str(port.vlan) if port.mode == "access" else port.allowed or "all"


def _describe(table: PortTable, port: Port, is_up: bool) -> DescribedPort:
    return DescribedPort(
        port=port.name,
        to=redact(port.description),
        vlans=vlan_list(port),
        untagged=str(untagged_vlan(port) or ""),
        lacp=port.lacp,
        is_up=is_up and port.mode in {"access", "trunk"},
        vlans_line=table.input_line(port.line("vlans")),
        untagged_line=table.input_line(port.line("native")),
        lacp_line=table.input_line(port.line("lacp")),
    )


def _incomplete_trunks(table: PortTable) -> Iterator[TrunkLacks]:
    """Yield the trunk ports that have a description but do not carry every VLAN used by access ports.

    Trunks whose descriptions start with the same word may lead to the same switch, so a VLAN counts as
    missing only if none of those trunks carries it.
    """
    # Only explicit settings count here, because an unconfigured port does not show that VLAN 1 has hosts.
    parsed = [port for port in (table.device.lags | table.device.ports).values() if not port.is_down]
    hosts = {port.vlan for port in parsed if port.vlan and port.mode not in _NO_HOSTS}
    in_use = {port.name: port for port in table.ports if port.description and port.mode == "trunk"}
    trunks = [in_use[port.name] for port in parsed if port.mode == "trunk" and port.name in in_use]
    carried: dict[str, set[int]] = {}
    for port in trunks:
        carried.setdefault(port.description.split()[0], set()).update(hosts & member_vlans(port))
    for port in trunks:
        if lacks := hosts - carried[port.description.split()[0]]:
            yield TrunkLacks(
                where=table.where,
                at=table.place(port.line("vlans")),
                port=port.name,
                to=redact(port.description),
                vlans=tuple(map(str, sorted(lacks))),
            )


def _problems(device: Device, port: Port, *, is_down: bool) -> Iterator[_Problem]:
    if is_down:
        if port.description:
            detail = "is shut down" if port.is_down else "has only members that are shut down"
            yield PortRestriction.SHUT_DOWN, "state", detail, ()
        return
    if port.mode in {"routed", "monitor"}:
        if port.description:
            kind = "a routed port" if port.mode == "routed" else "a SPAN destination"
            yield PortRestriction.NOT_SWITCHING, "mode", f"is {kind}", ()
        return
    yield from _filter_problems(device, port)


def _filter_problems(device: Device, port: Port) -> Iterator[_Problem]:
    """Yield the settings with which a forwarding port drops part of its traffic."""
    for flag in enabled_flags(port):
        if flag.restriction:
            yield PortRestriction(flag.restriction), flag.key, flag.detail, ()
    vlan = device.vlans.get(port.vlan or 0)
    if vlan is not None and vlan.private == "isolated":
        yield PortRestriction.ISOLATED, "vlan", f"is in the isolated VLAN {vlan.number}", ()
    elif vlan is not None and vlan.private == "community":
        yield PortRestriction.MAY_DROP, "vlan", f"is in the community VLAN {vlan.number}", ()
    if port.storm_control is not None and port.storm_control.blocks_all:
        yield PortRestriction.DROPS_MULTICAST, "storm_control", "has a storm control level of 0", ()
    elif port.storm_control is not None:
        yield PortRestriction.MAY_DROP, "storm_control", "limits the rate of multicast", ()
    if port.refused_groups:
        yield PortRestriction.DROPS_IGMP, "refused_groups", "has an IGMP filter", port.refused_groups
    for key, name in (("acl_in", port.acl_in), ("acl_out", port.acl_out)):
        yield from _acl_problems(key, name, device.acls[name]) if name else ()


@lru_cache(maxsize=256)  # many ports usually share one list
def _acl_problems(key: str, name: str, entries: tuple[AclEntry, ...]) -> tuple[_Problem, ...]:
    """Return the problems that an access list causes for cluster traffic.

    A problem names the traffic that the list is certain to drop. If no drop is certain, a problem may instead
    warn that the list could drop some cluster traffic.
    """
    found: list[_Problem] = []
    acl = f"has the access list {name}, which"
    # A host sends its IGMPv3 reports into the port, and receives general queries from it.
    needed = _IGMPV3_ROUTERS if key == "acl_in" else _ALL_HOSTS
    drops_igmp = denies(entries, {**_IGMP, Field.DESTINATION: address_range(needed)})
    if drops_igmp:
        groups = denied_groups(entries, _IGMP) if key == "acl_in" else ()
        found.append((PortRestriction.DROPS_IGMP, key, f"{acl} drops IGMP", groups))
    if data := denied_groups(entries, _UDP):
        found.append((PortRestriction.DROPS_MULTICAST, key, f"{acl} drops multicast", data))
    may_drop = any(denies(entries, packets, is_certain=False) for packets in (_IGMP, _UDP_MULTICAST))
    if may_drop and not (drops_igmp or data):
        found.append((PortRestriction.MAY_DROP, key, f"{acl} may drop IGMP or multicast", ()))
    elif denies(entries, _UDP_UNICAST, is_certain=False):
        found.append((PortRestriction.MAY_DROP, key, f"{acl} may drop UDP unicast", ()))
    return tuple(found)


def _vlan_problems(table: PortTable) -> Iterator[PortProblem]:
    """Yield the suspended or missing VLANs that have ports, and the VLAN interfaces that may drop IGMP."""
    device, ports = table.device, [port for port in table.ports if not port.is_down]

    def problem(vlan: int, line: int, detail: str) -> PortProblem:
        return PortProblem(
            where=table.where,
            at=table.place(line),
            restriction=PortRestriction.VLAN_INACTIVE,
            port=f"VLAN {vlan}",
            vlans=str(vlan),
            detail=detail,
        )

    for vlan in device.vlans.values():
        if vlan.is_down and "state" in vlan.lines and any(vlan.number in member_vlans(p) for p in ports):
            yield problem(vlan.number, vlan.lines["state"], "is suspended")
    first_ports = {port.vlan: port for port in reversed(ports) if port.vlan}
    for number, port in first_ports.items():
        if device.has_vlan(number) is False:
            yield problem(number, port.lines.get("vlan") or min(port.lines.values()), "does not exist")
    for svi in device.routed.values():
        if svi.vlan and svi.acl_in and denies(device.acls[svi.acl_in], _IGMP, is_certain=False):
            detail = f"has the access list {svi.acl_in}, which may drop IGMP"
            yield replace(
                problem(svi.vlan, svi.lines["acl_in"], detail), restriction=PortRestriction.MAY_DROP
            )
