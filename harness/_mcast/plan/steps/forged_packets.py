"""Resolve ``forge`` timeline steps, which inject crafted packets, to complete packets and send times."""

from collections.abc import Iterable
from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import (
    Address,
    GroupRecord,
    Leave,
    Message,
    Query,
    RecordReport,
    RecordType,
    Report,
)
from _mcast.net.wire.mld import ALL_NODES
from _mcast.net.wire.pim import Hello, hello_frame
from _mcast.scenario.sections.hosts import (
    Forge,
    ForgedFrame,
    ForgedHello,
    ForgedLeave,
    ForgedPacket,
    ForgedQuery,
    ForgedReport,
)
from _mcast.scenario.source.duration import text as seconds
from ..resolve.addresses import mac_bytes
from ..resolve.names import ErrorCollector, Loc
from ..resolve.times import TimeResolver
from ..topology.network import PlannedNetwork
from ..types.model import ActionKind, Forgery, PlanHost
from .changes import Change

MAX_REPETITIONS = 10_000
"""The maximum number of times that a "forge" step can repeat.

Each repetition adds one action to the plan and one record to the run.
"""
_RECORD_TYPES = {
    "is-include": RecordType.IS_IN,
    "is-exclude": RecordType.IS_EX,
    "to-include": RecordType.TO_IN,
    "to-exclude": RecordType.TO_EX,
    "allow": RecordType.ALLOW,
    "block": RecordType.BLOCK,
}


def _macs(network: PlannedNetwork) -> dict[Address, str]:
    """Map every IP address of the network's devices to its MAC address."""
    found: dict[Address, str] = {}
    for host in network.hosts:
        found |= dict.fromkeys(host.ip_addresses, host.mac)
    for switch in network.switches:
        found[switch.address] = switch.mac
        if Dialect.MLD in switch.querier_ready:
            found[switch.querier_ready[Dialect.MLD].address] = switch.mac
    return found


def read_forge(
    written: Forge,
    at_s: float,
    network: PlannedNetwork,
    times: TimeResolver,
    loc: Loc,
    errors: ErrorCollector,
) -> Change | None:
    """Resolve a ``forge`` timeline step, which injects a crafted packet.

    Return None if the step is invalid.
    """
    host = {host.name: host for host in network.hosts}.get(written.node)
    if host is None:
        return None
    here = (*loc, written.message)
    packet = written.packet
    after_s = _after_s(written, at_s, times, loc, errors)
    source, source_mac = packet.source or _default_source(host, packet.dialect), packet.mac or host.mac
    forgery = Forgery(message=_message(packet, source), source=source, source_mac=source_mac)
    try:
        _check(forgery)
    except ValueError as error:
        errors.add(here, str(error))
        return None
    if isinstance(packet, ForgedFrame):
        forgery = replace(
            forgery, destination=packet.destination, hops=packet.ttl, router_alert=packet.router_alert
        )
    if forgery.destination is not None and not forgery.destination.is_multicast:
        mac = _macs(network).get(forgery.destination)
        if mac is None:
            text = (
                f"the destination {forgery.destination} is neither a multicast group nor the address of a "
                "device in this network"
            )
            errors.add((*here, "destination"), text)
            return None
        forgery = replace(forgery, destination_mac=mac)
    text = _text(host, forgery)
    return Change(kind=ActionKind.FORGE, text=text, target=host.name, forgery=forgery, after_s=after_s)


def _default_source(host: PlanHost, dialect: Dialect) -> Address:
    """Return the source address that a host normally uses for IGMP or MLD messages.

    If a scenario forges any IPv6 packet, every host has an IPv6 address.
    """
    return host.address if dialect is Dialect.IGMP else host.address_for(ALL_NODES)


def _check(forgery: Forgery) -> None:
    """Raise ValueError if the packet cannot be encoded."""
    if isinstance(forgery.message, Hello):
        hello_frame(forgery.message, source_mac=bytes(6))
    else:
        dialect = Dialect.of(forgery.source)
        dialect.frame(forgery.message, source_mac=mac_bytes(forgery.source_mac), source=forgery.source)


def _after_s(
    written: Forge, at_s: float, times: TimeResolver, loc: Loc, errors: ErrorCollector
) -> tuple[float, ...]:
    """Return the times at which a forged packet is sent, as offsets in seconds from its timeline step.

    The first offset is 0.
    """
    if written.every is None:
        return (0.0,)
    repetitions = written.times or 0
    if written.until is not None:
        until_s = times.at_s(written.until, (*loc, "until"))
        if until_s is None:
            return (0.0,)
        repetitions = -int(
            (at_s - until_s) // written.every
        )  # rounded up: nothing is sent at ``until`` itself
        if repetitions < 1:
            errors.add(
                (*loc, "until"),
                f'"until" ({seconds(until_s)}) must be later than the first packet ({seconds(at_s)})',
            )
            return (0.0,)
        if repetitions > MAX_REPETITIONS:
            errors.add(
                (*loc, "every"),
                f"too many repetitions: got {repetitions}, but the maximum is {MAX_REPETITIONS}",
            )
            return (0.0,)
    return tuple(round(number * written.every, 9) for number in range(repetitions))


def _message(frame: ForgedPacket, source: Address) -> Message | Hello:
    match frame:
        case ForgedHello():
            return Hello(source=source, hold_time_s=frame.hold)
        case ForgedQuery():
            return Query(
                version=frame.spoken_version,
                group=frame.group,
                sources=frame.sources,
                max_response_s=frame.max_response,
            )
        case ForgedReport(has_records=True):
            kind = _RECORD_TYPES[frame.record or ("allow" if frame.sources else "to-exclude")]
            return RecordReport(records=(GroupRecord(type=kind, group=frame.group, sources=frame.sources),))
        case ForgedReport():
            return Report(version=frame.spoken_version, group=frame.group)
        case ForgedLeave(has_records=True):
            return RecordReport(records=(GroupRecord(type=RecordType.TO_IN, group=frame.group, sources=()),))
        case ForgedLeave():
            return Leave(group=frame.group)
        case _:
            raise AssertionError(frame)


def _text(host: PlanHost, forgery: Forgery) -> str:
    """Describe a packet: ``n3 forges a query (version 2, 10 s) from 10.77.0.1 without router alert``."""
    dialect = Dialect.of(forgery.source)
    words = [f"{host.name} forges {_describe_message(forgery.message, dialect)}"]
    if forgery.source != _default_source(host, dialect):
        words.append(f"from {forgery.source}")
    if forgery.source_mac != host.mac:
        words.append(f"with source MAC {forgery.source_mac}")
    if forgery.destination is not None:
        words.append(f"to {forgery.destination}")
    if forgery.hops != 1:
        words.append(f"with {'TTL' if dialect is Dialect.IGMP else 'hop limit'} {forgery.hops}")
    if not forgery.router_alert:
        words.append("without router alert")
    return " ".join(words)


def _describe_message(message: Message | Hello, dialect: Dialect) -> str:
    a = "a" if dialect is Dialect.IGMP else "an MLD"
    match message:
        case Hello():
            return f"a PIM hello with hold time {seconds(message.hold_time_s)}"
        case Query():
            about = "" if message.group is None else f" for {message.group}"
            sources = _listed(message.sources, " and sources " if message.sources[1:] else " and source ")
            return f"{a} query{about}{sources} (version {message.version}, {seconds(message.max_response_s)})"
        case Report():
            return f"{a} report for {message.group} (version {message.version})"
        case Leave():
            return f"{a} leave for {message.group}"
        case RecordReport(records=(record,)):
            return f"{a} {_describe_record(record)} (version {dialect.records_version})"
        case _:
            raise AssertionError(message)


def _describe_record(record: GroupRecord) -> str:
    """Describe a group record. A plain join or leave does not need its record type."""
    match record.type, bool(record.sources):
        case RecordType.TO_IN, False:
            return f"leave for {record.group}"
        case (RecordType.TO_EX, False) | (RecordType.ALLOW, True):
            return f"report for {record.group}{_listed(record.sources, ' from ')}"
        case _:
            name = next(name for name, kind in _RECORD_TYPES.items() if kind is record.type)
            return f"report for {record.group} with the record {name}{_listed(record.sources, ' ')}"


def _listed(addresses: Iterable[object], before: str) -> str:
    found = ", ".join(str(address) for address in addresses)
    return f"{before}{found}" if found else ""
