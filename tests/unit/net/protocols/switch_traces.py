"""Steps for table tests of a snooping switch, and a text trace of the switch's reaction.

A row has the settings of the switch, the steps that prepare it, the steps under test and the expected trace.
Each line of a trace starts with the time in seconds. G and H are groups, and a, b and c are sources.

    0 +member p1 G exclude a (REPORT)     a table change, with the source filter and the cause
    2 -router p4 (ROUTER_PORT_AGED)
    0 query G a S -> p1 p2                a message with its sources and S flag, and the egress ports
    9 prunes (QUERIER_KNOWN)              a change of the forwarding mode
"""

from collections.abc import Callable, Iterable
from functools import partial
from ipaddress import IPv4Address
from itertools import groupby
from operator import methodcaller

from _mcast.net.protocols.dialect import Dialect, read
from _mcast.net.protocols.effects import Effect, ForwardingMode, Send, SnoopingTable, TableChange
from _mcast.net.protocols.snooping_config import SnoopingConfig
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
from tests.unit.net.protocols.switch_bench import GROUP, HOST_MAC, OTHER_GROUP, ROUTER, Bench

Step = Callable[[Bench], object]
SOURCES = {name: IPv4Address(f"10.0.0.{number}") for number, name in enumerate("abc", 1)}
_NAMES = {GROUP: "G", OTHER_GROUP: "H"} | {address: name for name, address in SOURCES.items()}
_TABLES = {
    SnoopingTable.MEMBER: "member",
    SnoopingTable.ROUTER_PORT: "router",
    SnoopingTable.QUERIER: "querier",
}

join = partial(methodcaller, "join")
leave = partial(methodcaller, "leave")
query = partial(methodcaller, "query")
hello = partial(methodcaller, "hello")
receive = partial(methodcaller, "hear")
wait = partial(methodcaller, "wait")


def addresses(names: str) -> tuple[IPv4Address, ...]:
    """Return the sources with the given one-letter names."""
    return tuple(SOURCES[name] for name in names)


def records(*texts: str, group: IPv4Address = GROUP) -> RecordReport:
    """Build an IGMPv3 report from records such as "ALLOW ab"."""
    parsed = []
    for text in texts:
        kind, _, sources = text.partition(" ")
        parsed.append(GroupRecord(type=RecordType[kind], group=group, sources=addresses(sources)))
    return RecordReport(records=tuple(parsed))


def frame_of(message: Message, source: Address = ROUTER) -> bytes:
    """Build an IGMP or MLD frame, depending on the family of the source address."""
    return Dialect.of(source).frame(message, source_mac=HOST_MAC, source=source)


def v3(port: str, *texts: str, group: IPv4Address = GROUP) -> Step:
    """Receive an IGMPv3 report."""
    return receive(port, records(*texts, group=group))


def v1(port: str) -> Step:
    """Receive an IGMPv1 report."""
    return receive(port, Report(version=1, group=GROUP))


def group_query(port: str, sources: str = "", source: IPv4Address = ROUTER, **fields: object) -> Step:
    """Receive an IGMPv3 query for the group, with a max response time of 1 s."""
    fields = {"version": 3, "group": GROUP, "max_response_s": 1.0, **fields}
    return query(port, source, sources=addresses(sources), **fields)


def event(method: str, *arguments: object) -> Step:
    """Call a method of the switch that takes the current time as its last argument."""
    return lambda bench: bench.keep(getattr(bench.switch, method)(*arguments, bench.now))


def reconfigure(**settings: object) -> Step:
    """Replace the whole configuration."""
    return event("reconfigure", SnoopingConfig(**settings))


def play(bench: Bench, steps: Iterable[Step]) -> Bench:
    """Perform steps on a switch."""
    for step in steps:
        step(bench)
    return bench


def trace(settings: dict[str, object], given: Iterable[Step], when: Iterable[Step]) -> list[str]:
    """Return the reaction of a switch to the steps in ``when``."""
    bench = play(Bench(**settings), given)
    bench.log.clear()
    return format_trace(play(bench, when).log)


def format_trace(log: Iterable[tuple[float, Effect]]) -> list[str]:
    """Format timestamped effects. Copies of one frame share a line, and log entries are left out."""
    lines = []
    for (at_s, frame), entries in groupby(
        log, key=lambda entry: (entry[0], getattr(entry[1], "frame", None))
    ):
        effects = [effect for _, effect in entries]
        if frame is not None:
            ports = " ".join(effect.port for effect in effects if isinstance(effect, Send))
            lines.append(f"{at_s:g} {_format_frame(frame)} -> {ports}")
        for effect in effects:
            if isinstance(effect, TableChange):
                lines.append(f"{at_s:g} {_format_change(effect)} ({effect.cause.kind.name})")
            elif isinstance(effect, ForwardingMode):
                lines.append(
                    f"{at_s:g} {'prunes' if effect.snooping else 'floods'} ({effect.cause.kind.name})"
                )
    return lines


def _name(address: object) -> str:
    return _NAMES.get(address, str(address))


def _format_change(change: TableChange) -> str:
    words = [("+" if change.present else "-") + _TABLES[change.table]]
    if change.table is SnoopingTable.QUERIER:
        words.append(change.port or "self")
    else:
        words.append(change.port)
    if change.group is not None:
        words.append(_name(change.group))
    if change.filter.sources:
        words += [change.filter.mode.value, *map(_name, change.filter.sources)]
    return " ".join(words)


def _format_frame(frame: bytes) -> str:
    parsed = read(frame)
    match parsed and parsed[1].message:
        case Query(group=None):
            return "query"
        case Query(group=group, sources=sources, suppress=suppress):
            return " ".join(["query", _name(group), *map(_name, sources)]) + (" S" if suppress else "")
        case Report(group=group):
            return f"report {_name(group)}"
        case Leave(group=group):
            return f"leave {_name(group)}"
        case RecordReport():
            return "records"
    return "frame"
