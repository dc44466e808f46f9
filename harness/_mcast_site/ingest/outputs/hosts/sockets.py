"""Parsers for the kernel's protocol counters and for listings of UDP sockets.

The counters come from /proc/net/snmp, snmp6 and softnet_stat, ``nstat`` or ``netstat -s``, and the sockets
from ``ss``, ``netstat`` or /proc/net/udp and udp6. Counters of other protocols produce no facts.
"""

import re
from dataclasses import replace

from _mcast.net.sockets.udp_table import parse_udp_row
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.host_multicast import ReversePathDrops
from _mcast_site.facts.hosts import BacklogCounters, UdpCounters, UdpSocket
from _mcast_site.facts.observation import Place
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_PROTOCOL = r"(?:Ip|Icmp|IcmpMsg|Tcp|Udp|UdpLite|MPTcp|Sctp)6?(?:Ext)?"
_NSTAT = re.compile(rf"^(?P<name>{_PROTOCOL}[A-Z]\w+)\s+(?P<count>\d{{1,20}})(?: +[\d.]+)?$")
_SNMP = re.compile(rf"^(?P<protocol>{_PROTOCOL}):(?P<words>(?: [\w-]+)*)$")
_NAMED = re.compile(r"\s*(?P<name>[A-Z]\w+):\s+(?P<count>\d{1,20})$")
_WORDED = re.compile(r"\s*(?P<count>\d{1,20}) (?P<name>[A-Za-z].*?)\.?$")
_NETSTAT_NAMES = {
    "packets received": "InDatagrams",
    "receive buffer errors": "RcvbufErrors",
    "send buffer errors": "SndbufErrors",
}
_COUNTERS_START = (
    rf"^#kernel$|^{_PROTOCOL}:(?: [A-Z]\w+)*$|{_NSTAT.pattern}|^\s*IPReversePathFilter: \d"
    r"|^\s*\d+ receive buffer errors$"
)
_COUNTERS_SIGNATURE = (
    rf"\bn(?:et)?stat\b|^#kernel$|{_NSTAT.pattern}|^{_PROTOCOL}: [A-Z]|^\s*[A-Z]\w+: \d+$"
    r"|\d (?:receive buffer errors|packet receive errors|active connections? openings|ICMP messages)"
    r"|^\s*\d+ (?:total )?packets received$"
)
"""Distinguishes Linux from other systems, such as Junos, that print the same headings."""
_UNINDENTED = re.compile(r"(?:received|sent|errors|: \d+)\.?$")
"""Distinguishes an unindented counter line from a sentence that starts with a number."""
_Counts = dict[str, tuple[int, Place]]


def _counters(context: ParseContext) -> None:
    counts: _Counts = {}
    protocol = ""
    names: list[str] = []
    context.is_evaluated = True
    for line in context.block.lines:
        found: list[tuple[str, str]] = []
        if match := _NSTAT.match(line.text):
            found = [(match["name"], match["count"])]
        elif match := _SNMP.match(line.text):
            protocol, words = match["protocol"], match["words"].split()
            found = [(protocol + name, word) for name, word in zip(names, words, strict=False)]
            names = words
        elif match := _NAMED.match(line.text) or _WORDED.match(line.text):
            if not line.text.startswith(" ") and not _UNINDENTED.search(line.text):
                continue
            name = _NETSTAT_NAMES.get(match["name"], match["name"])
            found = [((protocol or "Udp") + name, match["count"])]
        elif line.text != "#kernel" and not (protocol and line.text.startswith("    ")):
            continue
        _record(context, counts, found, line)
    _add_counters(context, counts)


def _record(context: ParseContext, counts: _Counts, found: list[tuple[str, str]], line: Line) -> None:
    at = context.at(line)
    for name, count in found:
        if count.isdecimal() and len(count) <= 20:
            if name in counts:  # the output of another run
                _add_counters(context, counts)
                counts.clear()
            counts[name] = (int(count), at)


def _add_counters(context: ParseContext, counts: _Counts) -> None:
    # Without -a, nstat prints the increase since its last run.
    is_nstat = "nstat" in context.block.command or context.block.lines[0].text == "#kernel"
    is_cumulative = not is_nstat or re.search(r" -[a-z]*a| --ignore", context.block.command) is not None
    for name, (count, at) in counts.items():
        if name.endswith("IPReversePathFilter"):
            context.add(at, ReversePathDrops, packets=count, is_cumulative=is_cumulative)
        elif name in {"UdpRcvbufErrors", "Udp6RcvbufErrors"}:
            received = counts.get(name.replace("RcvbufErrors", "InDatagrams"))
            others = (name.replace("Rcvbuf", kind) for kind in ("InCsum", "Sndbuf"))
            context.add(
                at,
                UdpCounters,
                received=received[0] if received else None,
                overflows=count,
                version=6 if "6" in name else 4,
                is_cumulative=is_cumulative,
                errors=tuple((key, counts[key][0]) for key in others if key in counts and counts[key][0]),
            )
        elif name in {"UdpInCsumErrors", "IpReasmFails"} and count:
            reason = "checksum and reassembly errors"
            context.gaps.append(Gap(kind=GapKind.NOT_CHECKED, reason=reason, at=at))


_SOFTNET = re.compile(r"^([0-9a-f]{8}) ([0-9a-f]{8})(?: [0-9a-f]{8}){8,}$")


def _softnet(context: ParseContext) -> None:
    """Parse /proc/net/softnet_stat, which has one row of hexadecimal counters for each CPU."""
    rows = [(match, context.at(line)) for line in context.block.lines if (match := _SOFTNET.match(line.text))]
    processed, drops = (sum(int(match[column], 16) for match, _ in rows) for column in (1, 2))
    context.add(rows[0][1], BacklogCounters, processed=processed, drops=drops)


_QUEUES = r"(?P<receive>\d{1,20}) +(?P<send>\d{1,20})"
_CONNECTIONS = "TCP connections and connected UDP sockets"
_SS_TITLE = r"^(?:Netid +)?State +Recv-Q +Send-Q +Local Address"
_SS_ROW = re.compile(
    rf"^(?:(?P<netid>[a-z_0-9?]+) +)?(?P<state>[A-Z][A-Z12-]+) +{_QUEUES}"
    r" +(?P<address>\S+?)[: ](?P<port>\S+) "
)
_SERVICE_PORTS = {"hpoms-dps-lstn": "5404", "netsupport": "5405"}
"""The names that IANA assigns to corosync's default ports. Without -n, the listings can show these names."""
_SS_PROGRAM = re.compile(r'users:\(\("(?P<name>[\w.-]{1,32})')
_SS_MEMORY = re.compile(r"skmem:\(r\d+,rb(?P<buffer>\d{1,12})[^)]*?(?:,d(?P<drops>\d{1,12}))?\)")


def _ss(context: ParseContext) -> None:
    """Parse the unconnected UDP sockets that ``ss`` lists. Memory details follow on the next line."""
    sockets: list[UdpSocket] = []
    is_udp = False
    context.is_evaluated = True
    for line in context.block.lines:
        if row := _SS_ROW.match(line.text):
            address, _, port = line.text[row.start("address") :].split()[0].rpartition(":")
            port = _SERVICE_PORTS.get(port, port)
            is_udp = (
                row["state"] == "UNCONN"
                and row["netid"] in {None, "udp"}
                and bool(re.fullmatch(r"\d{1,5}", port))
            )
            if is_udp:
                program = _SS_PROGRAM.search(line.text)
                sockets.append(
                    UdpSocket(
                        where=context.block.host,
                        at=context.at(line),
                        address=address.partition("%")[0].strip("[]"),
                        port=int(port),
                        program=program["name"] if program else "",
                        receive_queue=int(row["receive"]),
                        send_queue=int(row["send"]),
                    )
                )
            elif row["state"] not in {"UNCONN", "LISTEN"}:
                context.report(line, _CONNECTIONS, GapKind.NOT_CHECKED)
        elif not line.text.startswith(("\t", " ")) and not re.match(_SS_TITLE, line.text):
            continue
        context.at(line)
        if is_udp and (memory := _SS_MEMORY.search(line.text)):
            drops = int(memory["drops"]) if memory["drops"] else None
            sockets[-1] = replace(sockets[-1], buffer=int(memory["buffer"]), drops=drops)
    context.facts += sockets


_NETSTAT_TITLE = r"^Active Internet connections|^Proto +Recv-Q +Send-Q +Local Address"
_NETSTAT_ROW = re.compile(
    rf"^udp6? +{_QUEUES} +(?P<address>[\w.:*]+):(?P<port>\d{{1,5}}|{'|'.join(_SERVICE_PORTS)}) +\S+:\*"
    r"(?: +\d+/(?P<program>[\w.-]{1,32}))?"
)


def _netstat(context: ParseContext) -> None:
    for line in context.block.lines:
        if row := _NETSTAT_ROW.match(line.text):
            context.add(
                line,
                UdpSocket,
                address=row["address"],
                port=int(_SERVICE_PORTS.get(row["port"], row["port"])),
                program=row["program"] or "",
                receive_queue=int(row["receive"]),
                send_queue=int(row["send"]),
            )
        elif re.match(r"(?:tcp|udp)6? +\d+ +\d+ (?!.* LISTEN\b)", line.text):
            context.report(line, _CONNECTIONS, GapKind.NOT_CHECKED)
        elif re.match(rf"{_NETSTAT_TITLE}|(?:tcp|udp)6? +\d+ +\d+ ", line.text):
            context.at(line)


_PROC_TITLE = r"^\s*sl +local_address +rem(?:ote)?_address .* drops$"


def _proc_udp(context: ParseContext) -> None:
    for line in context.block.lines:
        if row := parse_udp_row(line.text, "little"):
            context.add(
                line,
                UdpSocket,
                address=str(row.address),
                port=row.port,
                drops=row.drops,
                receive_queue=row.receive_queue,
                send_queue=row.send_queue,
            )
        elif re.match(_PROC_TITLE, line.text):
            context.at(line)


FORMATS = (
    define_format("nstat, netstat -s", _COUNTERS_START, _counters, signature=_COUNTERS_SIGNATURE),
    define_format("/proc/net/softnet_stat", _SOFTNET.pattern, _softnet),
    define_format("ss", rf"{_SS_TITLE}|^(?:udp +)?UNCONN +\d+ +\d+ +\S+:\d", _ss),
    define_format("netstat -u", f"{_NETSTAT_TITLE}|{_NETSTAT_ROW.pattern}", _netstat),
    define_format("/proc/net/udp", _PROC_TITLE, _proc_udp),
)
