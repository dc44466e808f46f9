"""Parser for firewall logs, in which each line describes one packet.

The format follows Linux's nf_log_syslog.c, which is used by iptables' LOG, nft's ``log``, ufw, firewalld and
shorewall. Proxmox VE and ulogd use nearly the same format. Each line includes the log prefix of the rule,
which is free text. A packet counts as accepted if the prefix suggests acceptance. Otherwise it counts as
dropped, because drops are the usual reason for logging.
"""

import re
from dataclasses import dataclass, replace
from ipaddress import ip_address

from _mcast.net.addresses import try_parse
from _mcast_site.facts.canonical import is_group, parse_ip_address
from _mcast_site.facts.firewall import DISCOVERY_PORTS, DropLogged, ReplyDropLogged
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.snooping import Family
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_PACKET = re.compile(
    r"^(?>(?P<before>.*?)\bIN=(?P<in>\S*) )(?:OUT=(?P<out>\S*) )?+"
    r"(?>.*?\bSRC=(?P<source>\S+) DST=(?P<target>\S+) )"
    r".*?\bPROTO=(?P<protocol>\w+)(?P<rest>.*)$"
)
_JOURNAL = re.compile(r"^(?:.{0,80}? )??(?:(?P<host>[\w.-]+) )?kernel(?:\[\d+\])?(?::|(?: -)+) ?")
_UPTIME = re.compile(r"^(?:<\d+>)?\[ *\d+\.\d+\] ?|^\[\w{3} \w{3} +\d+ \d\d:\d\d:\d\d \d{4}\] ?")
_ACCEPTS = re.compile(r"accept|allow|audit|permit|pass\b|trace", re.IGNORECASE)
_MLD_TYPES = frozenset({"130", "131", "132", "143"})
_TYPE = re.compile(r"\bTYPE=(\d+)")
_ROUTING_PROTOCOLS = frozenset({"103", "PIM", "89", "OSPF"})
_CLUSTER_PORT = re.compile(r"\bDPT=(540[3-9]|541[0-2])\b")
"""Matches a firewall log entry whose destination port belongs to corosync-qnetd or corosync."""
_ANY_PORT = re.compile(r"\bDPT=(\d{1,5})\b")
_SOURCE_PORT = re.compile(r"\bSPT=(\d{1,5})\b")
_TUNNEL_PORT = re.compile(r"\bDPT=(?:4789|8472)\b")
_OUTBOUND = {Filtered.IGMP: Filtered.REPORTS, Filtered.MULTICAST: Filtered.SENT}
_DISCOVERY_GROUPS = frozenset(
    {"224.0.0.251", "224.0.0.252", "239.255.255.250", "ff02::fb", "ff02::c", "ff02::1:3"}
)
"""The groups of mDNS, LLMNR and SSDP, which desktops use routinely and clusters do not."""


@dataclass(slots=True, kw_only=True)
class _LoggedPackets:
    """A count of the packets of one traffic type that a firewall logged on one interface."""

    line: Line
    host: str
    words: str
    count: int = 0


def _log(context: ParseContext) -> None:
    seen: dict[tuple[Family, Filtered, str, str], _LoggedPackets] = {}
    others: dict[DropLogged | ReplyDropLogged, list[Line]] = {}
    for line in context.block.lines:
        match = _PACKET.match(line.text)
        if match is None:
            continue
        context.at(line)
        traffic = _classify(match)
        host, prefix = _prefix(match["before"])
        if _ACCEPTS.search(prefix):
            continue
        where = host or context.block.host
        if drop := _logged_drop(match, where) or _logged_reply(match, where):
            others.setdefault(drop, []).append(line)
        if traffic is None:
            if match["protocol"].upper() in _ROUTING_PROTOCOLS or _TUNNEL_PORT.search(match["rest"]):
                context.report(line, "the firewall dropped cluster or routing traffic")
            continue
        if match["out"] and not match["in"]:
            traffic = (traffic[0], _OUTBOUND[traffic[1]])
        key = (*traffic, host, match["in"] or match["out"] or "")
        words = f"{prefix} SRC={match['source']} DST={match['target']} PROTO={match['protocol']}".strip()
        seen.setdefault(key, _LoggedPackets(line=line, host=host, words=words)).count += 1
    context.facts += [
        replace(drop, at=context.at(lines[0]), times=len(lines)) for drop, lines in others.items()
    ]
    for (family, dropped, _, interface), entry in seen.items():
        times = f", {entry.count} times" if entry.count > 1 else ""
        context.facts.append(
            HostFilter(
                where=entry.host or context.block.host,
                at=context.at(entry.line),
                drops=dropped,
                family=family,
                words=f"{entry.words} on {interface}{times}",
            )
        )


def _logged_drop(match: re.Match[str], host: str) -> DropLogged | None:
    """Return a fact for a logged packet of VRRP, corosync or corosync-qnetd, or for a multicast datagram."""
    ports = _ANY_PORT if is_group(match["target"]) else _CLUSTER_PORT
    protocol, port = match["protocol"].upper(), ports.search(match["rest"])
    if protocol not in {"112", "VRRP"} and port is None:
        return None
    return DropLogged(
        where=host,
        protocol=protocol if port else "VRRP",
        source=_normalised(match["source"]),
        destination=_normalised(match["target"]),
        port=int(port[1]) if port else None,
        is_outgoing=bool(match["out"] and not match["in"]),
    )


def _logged_reply(match: re.Match[str], host: str) -> ReplyDropLogged | None:
    """Return a fact for an incoming unicast datagram from the port of a discovery protocol."""
    port = _SOURCE_PORT.search(match["rest"])
    if match["protocol"].upper() not in {"UDP", "17"} or port is None or int(port[1]) not in DISCOVERY_PORTS:
        return None
    is_broadcast = "MAC=ff:ff:ff:ff:ff:ff" in match[0] or match["target"] == "255.255.255.255"
    source = next(iter(parse_ip_address(match["source"])), None)
    if source is None or match["out"] or is_group(match["target"]) or is_broadcast:
        return None
    if source.version == 4 and source.is_global:
        return None  # Scans and reflected floods from the Internet use the same source ports.
    return ReplyDropLogged(
        where=host,
        source=str(source).partition("%")[0],
        source_port=int(port[1]),
        destination=_normalised(match["target"]),
        interface=match["in"],
    )


def _normalised(text: str) -> str:
    """Compress an IPv6 address, which the kernel logs in full."""
    return next((str(address) for address in parse_ip_address(text)), text)


def _classify(match: re.Match[str]) -> tuple[Family, Filtered] | None:
    """Return the protocol family and traffic type of a logged packet.

    Return None if the packet is irrelevant to a cluster's multicast traffic.
    """
    protocol = match["protocol"].upper()
    if protocol in {"2", "IGMP"}:
        return Family.IGMP, Filtered.IGMP
    kind = _TYPE.search(match["rest"])
    if protocol in {"ICMPV6", "58"} and kind is not None and kind[1] in _MLD_TYPES:
        return Family.MLD, Filtered.IGMP
    target = try_parse(ip_address, match["target"])
    if target is None:
        return None
    if protocol in {"UDP", "17"} and target.is_multicast and str(target) not in _DISCOVERY_GROUPS:
        return (Family.IGMP if target.version == 4 else Family.MLD), Filtered.MULTICAST
    return None


def _prefix(before: str) -> tuple[str, str]:
    """Return the host name and the firewall rule's log prefix from the start of a log line.

    The host name is empty unless the line is in journal format.
    """
    journal = _JOURNAL.match(before)
    if journal is None:
        return "", _UPTIME.sub("", before).strip()
    return journal["host"] or "", _UPTIME.sub("", before[journal.end() :]).strip()


FORMATS = (define_format("log of a firewall", _PACKET.pattern, _log, holds=("IN=",)),)
