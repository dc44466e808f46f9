"""Parser for ``tcpdump`` text output, which reveals queriers, reports and the groups that carry data.

The formats follow tcpdump 4.99 (print-igmp.c, print-icmp6.c, print-udp.c, print-sll.c). Packets take one
line, or two with -v. The options -e and -n and all timestamp formats are supported. Captures can be very
long, so each line is processed once and only totals are kept. A querier is reported as missing only if the
capture contains IGMP and lasts at least one query interval.
"""

import re
from bisect import bisect_left
from dataclasses import dataclass, field, replace
from ipaddress import ip_address

from _mcast.net.addresses import try_parse
from _mcast_site.facts.canonical import is_group
from _mcast_site.facts.flows import EmptyCapture
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_multicast import GroupArrived, GroupCaptured, GroupReported
from _mcast_site.facts.logs import VrrpMasters, VrrpSoleSender
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen
from _mcast_site.facts.traffic import COROSYNC_PORT, QueriesUnanswered, UnicastCaptured, VrrpInUse
from ....facts.patterns import QUERY_INTERVAL_S
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_OTHER_QUERIER_S = 255.0
"""The other querier present interval, in seconds (RFC 9776 section 8.5).

A querier counts as present for this long after its last query.
"""
_DAY_S = 86400.0
_MAX_GROUPS = 2000
"""The maximum number of distinct streams, and of distinct reports, to track in a capture.

Any excess is ignored.
"""
_HEAD = re.compile(
    r"^ ?(?:(?:\d{4}-\d\d-\d\d )?(?P<h>\d\d):(?P<m>\d\d):(?P<s>\d\d\.\d{3,9})|(?P<epoch>\d{9,10}\.\d{3,9})) "
    r"(?:(?P<interface>[\w.@-]+) +(?P<way>In|Out|B|M|P|\?) +)?"
)
_FLOW = re.compile(r"(?P<source>[\w.:-]+) > (?P<target>[\w.:-]+): (?P<what>.*)$")
_IGMP_QUERY = re.compile(r"^igmp query v(?P<version>[123])(?P<rest>.*)$")
_MLD_QUERY = re.compile(r"multicast listener query(?P<v2> v2)?(?P<rest>.*)$")
_REPORT = re.compile(r"^igmp v(?P<version>[12]) report (?P<group>[\w.-]+)|^igmp v3 report")
_GROUPS = re.compile(r"\[gaddr (?P<group>\S+) (?P<kind>is_ex|to_ex|is_in|to_in|allow)(?P<rest>[^\]]*)\]")
_MLD_REPORT = re.compile(r"multicast listener report")
_MLD_GROUP = re.compile(r"\baddr: (?P<group>[0-9a-f:]+)")
_GROUP_SPECIFIC = re.compile(r"addr:? (?!::(?:[\s,\]]|$))")
_LISTENING = re.compile(r"listening on (?P<interface>[^,\s]+)")
_MESSAGES = re.compile(r"igmp|multicast listener", re.IGNORECASE)
_RESTRICTIVE_FILTER = re.compile(r" (?:host|src|dst|port|portrange) ")
"""Matches tcpdump filter keywords that may have excluded IGMP or MLD queries from the capture."""
_OWN_LINE = re.compile(
    r"\s|IP6? |ARP,|\^C|tcpdump: |reading from file |listening on |dropped privs to "
    r"|(?:\^C)?\d+ packets? (?:captured|received by filter|dropped by)"
)
"""Matches lines that belong to tcpdump output although they do not start with a timestamp."""
_LEAVE = re.compile(r"igmp leave|listener done|to_in,? (?:0 source|\{ \})")
_ONE_DIRECTION = re.compile(r" -[QP] ?in\b|--direction[= ]in\b|\binbound\b")
_MAX_UNANSWERED = 2
"""The number of consecutive unanswered queries that a capture may contain before a problem is reported.

Hosts may miss one query (RFC 9776, section 8.1), and the capture may end before they answer the next query.
"""
_VRRP_GROUPS = frozenset({"224.0.0.18", "vrrp.mcast.net"})
_WELL_KNOWN_GROUPS = ("224.0.0.", "ff01::", "ff02::", "239.255.255.250")
_TTL = re.compile(r"\b(?:ttl|hlim) +(\d{1,3})\b")
_SERVICES = {"ptp-event": 319, "ptp-general": 320, "ntp": 123, "ssdp": 1900, "mdns": 5353, "llmnr": 5355}
"""The names that tcpdump prints for common multicast ports unless -n is given."""
_SERVICES |= {"hpoms-dps-lstn": COROSYNC_PORT - 1, "netsupport": COROSYNC_PORT}
_COROSYNC_PORTS = range(COROSYNC_PORT, COROSYNC_PORT + 8)
"""The default ports of corosync's eight links."""
_UDP_LENGTH = re.compile(r"\bUDP, (?:bad )?length (\d{1,5})\b")
"""Matches the size of a datagram. For the first fragment of a datagram, tcpdump calls the length bad."""
_NO_PACKETS = re.compile(r"(?:\^C)?0 packets captured")
_INTERFACE_OPTION = re.compile(r" -[A-Za-hj-z]*i ?(?P<interface>[\w.@-]+)")
_SELECTOR = re.compile(r"(?<!not )\b(?:host|dst|src|port) ([0-9a-f]*[0-9:][0-9a-f.:]*)(?![\w/])")
_ADVERTISEMENT = re.compile(
    r"\bVRRPv\d, Advertisement, (?:\(ttl \d+\), )?vrid (?P<vrid>\d{1,3})(?:, prio (?P<priority>\d{1,3}))?"
)
_MIN_ALTERNATIONS = 3
"""The number of sender changes that indicates two masters. A failover and a failback cause only two."""
_MAX_GAP_S = 3.0
"""The maximum interval between two routers' advertisements for both routers to count as master."""
_MAX_SENDERS = 8
_MIN_ADVERTISEMENTS = 3
"""The number of advertisements from one router between which those of a second master must appear."""
_SENDER_FILTER = re.compile(
    r" -[QP] ?(?:in|out)\b|--direction|\b(?:inbound|outbound|src|not|net|grep)\b|\bhost (?!224\.|ff02:)"
)
"""Matches a command that may omit the advertisements of some routers."""
_OTHER_UNICAST = Gap(kind=GapKind.NOT_CHECKED, reason="the unicast packets of other programs in the capture")


@dataclass(slots=True, kw_only=True)
class _Stream:
    line: Line
    count: int = 0
    ttl: int | None = None


@dataclass(slots=True, kw_only=True)
class _Querier:
    line: Line
    version: int
    times_s: list[float] = field(default_factory=list)


class _Capture:
    """Accumulates totals from ``tcpdump`` output, one line at a time."""

    def __init__(self, context: ParseContext) -> None:
        self._context = context
        option = _INTERFACE_OPTION.search(context.block.command)
        self._interface = option["interface"] if option and option["interface"] != "any" else ""
        self._header = ""
        """The first line of the current packet."""
        self._header_interface = ""
        self._own = False
        """Whether the current packet is outgoing, as shown in a capture of all interfaces."""
        self._first_s: float | None = None
        self._now_s = 0.0
        self._messages: dict[Family, Line] = {}
        self._queriers: dict[tuple[Family, str], _Querier] = {}
        self._is_full = False
        self._streams: dict[tuple[str, str, str, bool], _Stream] = {}
        self._reports: dict[tuple[str, str], tuple[Line, int | None]] = {}
        self._unanswered: dict[Family, list[tuple[float, Line]]] = {}
        """The general queries captured since the last membership report, by protocol."""
        self._has_members: dict[Family, bool] = {}
        self._masters = _MasterTracker()
        self._vrrp: dict[str, Line] = {}
        self._unicast: dict[tuple[str, str], UnicastCaptured] = {}
        self._has_other_unicast = False

    def take(self, line: Line) -> None:
        """Process one line of tcpdump output.

        If a packet takes two lines, the first line has the timestamp and the second line has the addresses.
        """
        text = line.text
        head = _HEAD.match(text)
        if head is None and _OWN_LINE.match(text) is None:
            return
        self._context.understood.add(line.number)
        if head is not None:
            self._tick(head)
            self._own = head["way"] == "Out"
            self._header, self._header_interface = text, head["interface"] or ""
        elif text.startswith("IP"):
            self._header = text
        elif _NO_PACKETS.match(text):
            self._add_empty_capture(line)
        elif listening := _LISTENING.search(text):
            self._interface = "" if listening["interface"] == "any" else listening["interface"]
            return
        flow = _FLOW.search(text, head.end() if head is not None else 0)
        if flow is not None:
            interface = self._header_interface or self._interface
            self._track(line, flow, interface)
            if _MESSAGES.search(flow["what"]) is None:
                self._data(line, flow, interface)
            elif not self._own:
                self._message(line, flow)

    def _add_empty_capture(self, line: Line) -> None:
        context, selectors = self._context, tuple(_SELECTOR.findall(self._context.block.command))
        context.add(line, EmptyCapture, interface=self._interface, selectors=selectors)

    def _track(self, line: Line, flow: re.Match[str], interface: str) -> None:
        """Track VRRP masters and unanswered queries in both incoming and outgoing packets."""
        payload = flow["what"]
        family = Family.MLD if "multicast listener" in payload else Family.IGMP
        if vrrp := _ADVERTISEMENT.search(payload):
            if flow["target"] in _VRRP_GROUPS:
                self._vrrp.setdefault(interface, line)
            self._masters.take(line, vrrp, flow["source"], interface, self._now_s)
        elif query := _IGMP_QUERY.match(payload) or _MLD_QUERY.search(payload):
            waiting = self._unanswered.setdefault(family, [])
            # A capture on several interfaces shows the same query more than once.
            is_copy = bool(waiting) and self._now_s - waiting[-1][0] < 1
            if not is_copy and not _GROUP_SPECIFIC.search(query["rest"]):
                waiting.append((self._now_s, line))
        elif _MESSAGES.search(payload):
            self._unanswered.pop(family, None)
            self._has_members[family] = _LEAVE.search(payload) is None

    def _report_gaps(self) -> None:
        self._masters.report(self._context)
        command = self._context.block.command
        if _RESTRICTIVE_FILTER.search(command) or _ONE_DIRECTION.search(command):
            return
        for family, queries in self._unanswered.items():
            if len(queries) > _MAX_UNANSWERED:
                kind = GapKind.UNEXPLAINED if self._has_members.get(family) else GapKind.IF_MEMBER
                silence = QueriesUnanswered(
                    where=self._context.block.host,
                    at=self._context.at(queries[0][1]),
                    family=family,
                    queries=len(queries),
                    interface=self._interface,
                )
                self._context.facts.append(silence)
                self._context.report(queries[0][1], silence.describe(), kind)
        for family in Family:
            queriers = [querier for (other, _), querier in self._queriers.items() if other is family]
            last = max(queriers, key=lambda querier: querier.times_s[-1], default=None)
            if last is not None and (silent_s := self._now_s - last.times_s[-1]) > _OTHER_QUERIER_S:
                self._context.report(
                    last.line, f"the queries stopped {silent_s:.0f} s before the capture ended"
                )

    def _tick(self, head: re.Match[str]) -> None:
        if head["epoch"]:
            now_s = float(head["epoch"])
        else:
            now_s = int(head["h"]) * 3600 + int(head["m"]) * 60 + float(head["s"])
            if self._first_s is not None and now_s < self._now_s - _DAY_S / 2:
                now_s += _DAY_S
        self._first_s = now_s if self._first_s is None else self._first_s
        self._now_s = now_s

    def _message(self, line: Line, flow: re.Match[str]) -> None:
        payload = flow["what"]
        family = Family.MLD if "multicast listener" in payload else Family.IGMP
        self._messages.setdefault(family, line)
        if query := _IGMP_QUERY.match(payload) or _MLD_QUERY.search(payload):
            if _GROUP_SPECIFIC.search(query["rest"]):
                return
            version = 1 + (query["v2"] is not None) if family is Family.MLD else int(query["version"])
            querier = self._queriers.setdefault(
                (family, flow["source"]), _Querier(line=line, version=version)
            )
            querier.times_s.append(self._now_s)
        else:
            self._report(line, flow)

    def _report(self, line: Line, flow: re.Match[str]) -> None:
        payload = flow["what"]
        found: list[tuple[str, int | None]] = []
        if (report := _REPORT.match(payload)) is not None and report["group"]:
            found.append((report["group"], int(report["version"])))
        elif _MLD_REPORT.search(payload) and (single := _MLD_GROUP.search(payload)):
            found.append((single["group"], 1))
        for group in _GROUPS.finditer(payload):
            leaves = group["kind"] in {"is_in", "to_in"} and (
                "0 source" in group["rest"] or "{ }" in group["rest"]
            )
            if not leaves:
                found.append((group["group"], 3 if _MLD_REPORT.search(payload) is None else 2))
        for name, version in found:
            if not name.startswith(_WELL_KNOWN_GROUPS) and self._has_capacity(len(self._reports), line):
                self._reports.setdefault((name, flow["source"]), (line, version))

    def _has_capacity(self, entries: int, line: Line) -> bool:
        """Return whether a table can take another entry, and report the first line that exceeds the limit."""
        if entries >= _MAX_GROUPS and not self._is_full:
            self._is_full = True
            reason = f"the capture has more than {_MAX_GROUPS} streams or memberships; filter it by group"
            self._context.report(line, reason, GapKind.INCONCLUSIVE)
        return entries < _MAX_GROUPS

    def _data(self, line: Line, flow: re.Match[str], interface: str) -> None:
        target = flow["target"]
        if not target.startswith(("22", "23", "ff")):
            self._add_unicast(line, flow)
            return
        if target.startswith(_WELL_KNOWN_GROUPS) and _port(target) is None:
            return  # a routing protocol or neighbour discovery
        key = (target, flow["source"], interface, self._own)
        stream = self._streams.get(key)
        if stream is None:
            if not is_group(_without_port(target)) or not self._has_capacity(len(self._streams), line):
                return
            ttl = _TTL.search(self._header)
            stream = self._streams[key] = _Stream(line=line, ttl=int(ttl[1]) if ttl else None)
        stream.count += 1

    def _add_unicast(self, line: Line, flow: re.Match[str]) -> None:
        """Record a datagram to a port of corosync. Any other packet is reported as not checked."""
        (source, source_port), (destination, port) = map(_udp_socket, flow.group("source", "target"))
        length = _UDP_LENGTH.search(flow["what"])
        if length is None or source_port is None or port is None or port not in _COROSYNC_PORTS:
            self._has_other_unicast |= _ADVERTISEMENT.search(line.text) is None
            return
        key, size = (flow["source"], flow["target"]), int(length[1])
        if known := self._unicast.get(key):
            if size > known.largest:
                self._unicast[key] = replace(known, at=self._context.at(line), largest=size)
        elif self._has_capacity(len(self._unicast), line):
            self._unicast[key] = UnicastCaptured(
                where=self._context.block.host,
                at=self._context.at(line),
                source=source,
                source_port=source_port,
                destination=destination,
                port=port,
                largest=size,
            )

    def close(self) -> None:
        """Convert the totals accumulated from the ``tcpdump`` output to facts for the diagnosis."""
        self._report_gaps()
        self._context.facts += self._unicast.values()
        if self._has_other_unicast:
            self._context.gaps.append(_OTHER_UNICAST)
        self._context.facts += [
            VrrpInUse(where=self._context.block.host, at=self._context.at(line), interface=interface)
            for interface, line in self._vrrp.items()
        ]
        for (family, address), querier in self._queriers.items():
            self._querier(family, address, querier)
        lasted_s = self._now_s - (self._first_s or 0.0) if self._first_s is not None else 0.0
        long_enough = lasted_s >= QUERY_INTERVAL_S and not _RESTRICTIVE_FILTER.search(
            self._context.block.command
        )
        for family, line in self._messages.items():
            if long_enough and not any(known_family is family for known_family, _ in self._queriers):
                self._context.add(line, NoQuerier, family=family, heard_for_s=lasted_s)
        for (group, source), (line, version) in self._reports.items():
            self._context.add(line, GroupReported, group=group, source=source, version=version)
        for (group, source, interface, is_outgoing), stream in self._streams.items():
            kind = GroupCaptured if is_outgoing or group.startswith(_WELL_KNOWN_GROUPS) else GroupArrived
            self._context.facts.append(
                kind(
                    where=self._context.block.host,
                    at=self._context.at(stream.line),
                    group=_without_port(group),
                    source=_without_port(source),
                    datagrams=stream.count,
                    interface=interface or self._interface,
                    port=_port(group),
                    ttl=stream.ttl,
                    is_outgoing=is_outgoing,
                )
            )

    def _querier(self, family: Family, address: str, querier: _Querier) -> None:
        times_s = querier.times_s
        several = len(times_s) > 2  # the first two may be startup queries
        every_s = round((times_s[-1] - times_s[0]) / (len(times_s) - 1)) if several else None
        self._context.add(
            querier.line,
            QuerierSeen,
            family=family,
            address=address,
            version=querier.version,
            interval_s=float(every_s) if every_s else None,
            after_losing=self._after_losing(family, address, times_s),
        )

    def _after_losing(self, family: Family, address: str, times_s: list[float]) -> int:
        """Count the queries that a querier sent after losing the election to a lower address.

        Only queries that closely follow a query from the lower address are counted.
        """
        own = _number(address)
        better = sorted(
            at_s
            for (other, source), querier in self._queriers.items()
            if other is family and own and 0 < _number(source) < own
            for at_s in querier.times_s
        )
        count = 0
        for at_s in times_s:
            before = bisect_left(better, at_s)
            count += before > 0 and at_s - better[before - 1] < _OTHER_QUERIER_S
        return count


def _number(address: str) -> int:
    """Convert an address to an integer. Return 0 for a host name."""
    return int(try_parse(ip_address, address) or 0)


def _without_port(address: str) -> str:
    """Strip the dot-separated port number that tcpdump appends to an address."""
    dots = address.count(".")
    return address.rpartition(".")[0] if dots == 4 or (":" in address and dots == 1) else address


def _port(address: str) -> int | None:
    """Return the port that tcpdump appended to an address, or None if it is missing or unknown."""
    return _port_number(address.removeprefix(_without_port(address))[1:])


def _udp_socket(address: str) -> tuple[str, int | None]:
    """Split the endpoint of a datagram into its address or host name and its port."""
    host, _, port = address.rpartition(".")
    return host, _port_number(port)


def _port_number(port: str) -> int | None:
    return int(port) if re.fullmatch(r"[0-9]{1,5}", port) else _SERVICES.get(port)


def _parse_capture(context: ParseContext) -> None:
    capture = _Capture(context)
    for line in context.block.lines:
        if line.text:
            capture.take(line)
    capture.close()


FORMATS = (
    define_format(
        "tcpdump",
        r"^ ?(?:(?:\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d\.\d{3,9}|\d{9,10}\.\d{3,9}) "
        r"(?:[\w.@-]+ +(?:In|Out|B|M|P|\?) +)?(?:IP6? |ARP,|[0-9a-f]{2}(?::[0-9a-f]{2}){5} |STP )"
        r"|^IP6? .* > \S+: |^tcpdump: |^reading from file |^listening on \S+, link-type"
        rf"|^{_NO_PACKETS.pattern}",
        _parse_capture,
    ),
)


# Detect virtual routers with several masters in the VRRP advertisements of a capture.


@dataclass(slots=True, kw_only=True)
class _Router:
    first: Line
    count: int = 0
    priorities: dict[str, int] = field(default_factory=dict)
    sender: str = ""
    changed_s: float = 0.0
    alternations: int = 0
    second: Line | None = None
    is_contested: bool = False


class _MasterTracker:
    """Tracks which router sends the advertisements for each virtual router."""

    def __init__(self) -> None:
        self._routers: dict[tuple[str, bool, int], _Router] = {}

    def take(self, line: Line, match: re.Match[str], source: str, interface: str, time_s: float) -> None:
        """Record an advertisement that matched ``_ADVERTISEMENT``."""
        router = self._routers.setdefault((interface, ":" in source, int(match["vrid"])), _Router(first=line))
        router.count += 1
        if len(router.priorities) < _MAX_SENDERS:
            router.priorities[source] = int(match["priority"] or 0)
        if router.sender and source != router.sender:
            router.second = router.second or line
            is_quick = time_s - router.changed_s <= _MAX_GAP_S
            router.alternations = router.alternations + 1 if is_quick else 1
            router.changed_s = time_s
            router.is_contested |= router.alternations >= _MIN_ALTERNATIONS
        router.sender = source

    def report(self, context: ParseContext) -> None:
        """Add a fact for the senders of each virtual router. Report a mere change of master as a gap."""
        is_filtered = _SENDER_FILTER.search(context.block.command) is not None
        for (interface, _, vrid), router in self._routers.items():
            if router.second is None:
                if router.count >= _MIN_ADVERTISEMENTS and not is_filtered:
                    context.add(router.first, VrrpSoleSender, vrid=vrid, sender=router.sender)
                continue
            if not router.is_contested:
                context.report(router.second, f"the VRRP master of virtual router {vrid} changed")
                continue
            senders = tuple(sorted(router.priorities.items(), key=lambda sender: -sender[1]))
            context.add(router.second, VrrpMasters, vrid=vrid, senders=senders, interface=interface)
