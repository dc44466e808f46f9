"""Choose the connection probes that show whether the needs of a cluster are met in a replica."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from _mcast.net.protocols.firewall.packet import TCP, UDP, VRRP
from _mcast.net.wire.membership import Address
from _mcast.testing.scenario_data import OneLine, Section
from _mcast.testing.trial import duration
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import Need, NeedKind
from _mcast_site.changes.needs.delivery import Connection, Health
from ..procedures.instructions.requirements import PingRequirement

_PROTOCOLS = {TCP: "tcp", UDP: "udp", VRRP: "vrrp"}
_FIRST_PING_PORT = 20_000
_BULK_BYTES = 16_000
"""The data that a full TCP probe sends, which is enough to fill packets of any usual MTU."""


class _TrafficType(NamedTuple):
    """The settings that all connections of one probe share."""

    protocol: int
    port: int
    group: Address | None
    size: int


class _ProbeEntry(NamedTuple):
    """The settings of one ``connections`` entry."""

    traffic: _TrafficType
    senders: tuple[str, ...]
    receivers: tuple[tuple[str, Address], ...]


@dataclass(slots=True)
class NeedProbes:
    """The traffic entries of one scenario. ``names`` holds the entries that probe each need at each time."""

    names: dict[int, dict[str, list[str]]] = field(default_factory=dict)
    _entries: dict[_ProbeEntry, str] = field(default_factory=dict)

    def add(self, at_s: int, needs: Sequence[Need], *, is_full: bool) -> None:
        """Probe the needs other than corosync's own. A full probe also sends packets of the largest size."""
        for need in needs:
            if need.kind is not NeedKind.SERVICE:
                continue
            for entry in _entries(need, is_full=is_full):
                if entry not in self._entries:
                    self._entries[entry] = self._unused_name(need)
                names_by_need = self.names.setdefault(at_s, {})
                names_by_need.setdefault(need.name, []).append(self._entries[entry])

    def add_ping(self, at_s: int, sender: str, ping: PingRequirement, assessment: Assessment) -> None:
        """Probe the path of a runbook's ping with a UDP packet of its size, unless a filter may drop that."""
        if any(len(switch.device.bridges) > 1 for switch in assessment.state.switches.values()):
            return  # A lab joins the bridges of a switch, so a card with another MTU may answer for the peer.
        connection = Connection(
            sender=sender,
            receiver=ping.peer,
            destination=ping.address,
            protocol=UDP,
            port=_FIRST_PING_PORT + len(self._entries),
            size=min(ping.mtu, _BULK_BYTES),
        )
        if assessment.outcome(connection).health is Health.HEALTHY:
            name = ping_name(sender, ping)
            self.add(at_s, [Need(name=name, title=name, connections=[connection])], is_full=True)

    def _unused_name(self, need: Need) -> str:
        """Return a name for a new entry. A need has several entries if its addresses or sizes vary."""
        name = re.sub(r"[^a-z0-9]+", "-", need.name.lower()).strip("-")
        if name in self._entries.values():
            return f"{name}-v{len(self._entries)}"
        return name

    def traffic(self) -> Section:
        """Return the entries for the traffic section."""
        section: Section = {}
        for entry, name in self._entries.items():
            settings = _settings(entry)
            settings["at"] = self._times(name)
            section[name] = OneLine(settings)
        return section

    def _times(self, entry_name: str) -> list[str]:
        """Return the times at which an entry probes any need."""
        times = []
        for at_s, names_by_need in self.names.items():
            if any(entry_name in names for names in names_by_need.values()):
                times.append(duration(at_s))
        return times


def ping_name(sender: str, ping: PingRequirement) -> str:
    """Return the key of a ping in ``NeedProbes.names``."""
    return f"ping {sender} {ping.address}"


def _settings(entry: _ProbeEntry) -> Section:
    """Return the keys of a ``connections`` entry, without its times and its default values."""
    traffic = entry.traffic
    receivers = {receiver: str(address) for receiver, address in entry.receivers}
    settings: Section = {"connections": receivers, "protocol": _PROTOCOLS[traffic.protocol]}
    if set(entry.senders) != receivers.keys():  # By default, the receivers are also the senders.
        settings["from"] = list(entry.senders)
    if traffic.port:
        settings["port"] = traffic.port
    if traffic.group:
        settings["group"] = str(traffic.group)
    if traffic.size:
        settings["size"] = traffic.size
    return settings


def _entries(need: Need, *, is_full: bool) -> Iterator[_ProbeEntry]:
    """Yield one entry for all connections of a need that have the same type of traffic."""
    connections_by_type: dict[_TrafficType, list[Connection]] = {}
    for connection in need.connections:
        size = connection.size
        if connection.protocol == TCP:
            size = _BULK_BYTES if is_full else 0
        traffic = _TrafficType(
            protocol=connection.protocol, port=connection.port, group=connection.group, size=size
        )
        connections_by_type.setdefault(traffic, []).append(connection)

    for traffic, connections in connections_by_type.items():
        senders = {connection.sender for connection in connections}
        receivers: dict[str, Address] = {}
        for connection in connections:
            receivers.setdefault(connection.receiver, connection.destination)
        yield _ProbeEntry(
            traffic=traffic, senders=tuple(sorted(senders)), receivers=tuple(sorted(receivers.items()))
        )
