"""Parser for the logs of corosync and of the cluster services that depend on corosync.

It recognises the messages of corosync 1.4 to 3.1, with a journal, syslog or corosync prefix. A line that is
neither a known event nor a routine message is reported as unexplained.
"""

from __future__ import annotations

import re

from multicast_harness.diagnostics.diagnosis.facts import Totem, TotemLogged, TotemSettings
from multicast_harness.ingest.outputs.base._log_lines import is_routine, repetitions
from multicast_harness.ingest.outputs.base._symptoms import UNKNOWN_MESSAGE
from multicast_harness.ingest.outputs.base.output_format import ParseContext, define_format
from multicast_harness.ingest.outputs.base.text import Line

_EVENTS = (
    (re.compile(r"Retransmit List: "), Totem.RETRANSMITS),
    (re.compile(r"FAILED TO RECEIVE"), Totem.DEAF),
    (
        re.compile(r"A processor failed|Token has not been received in|The token was lost in the"),
        Totem.RING_LOST,
    ),
    (re.compile(r"Members(?: joined:[ \d]*)? left: |Failed to receive the leave message"), Totem.LEFT),
    (re.compile(r"Totem is unable to form a cluster"), Totem.CANNOT_FORM),
    (
        re.compile(r"membership \(127\.0\.0\.1:|\[127\.0\.0\.1\] is now up|network interface is down"),
        Totem.LOOPBACK,
    ),
    (re.compile(r"consensus timeout expired"), Totem.DISAGREES),
    (re.compile(r"\blink: \d+ is down"), Totem.LINK_DOWN),
    (re.compile(r"main process was not scheduled for|Process pause detected"), Totem.BLOCKED),
)
_TRANSPORTS = (
    (re.compile(r"\[KNET *\]|Initializing transport \(Kronosnet\)"), "knet"),
    (re.compile(r"\bUDPU member\b|Initializing transport \(UDP/IP Unicast\)"), "udpu"),
    (re.compile(r"Initializing transport \(UDP/IP Multicast\)"), "udp"),
)
_LOGGED = (
    r"\bcorosync\w*(?:\[\d+\])?:? .{0,60}?\[[A-Za-z]+ *\] |^\[(?:TOTEM|MAIN|QUORUM|KNET) *\] "
    r"|\bpmxcfs\[\d+\]: \[|\b(?:pve-ha-[lc]rm|watchdog-mux|corosync(?:-q\w+)?)\[\d+\]: "
    r"|\b(?:debug|info|notice|warning|error|crit) +\[(?:TOTEM|MAIN|QUORUM|KNET|SERV|QB|CFG|CPG|VOTEQ|WD) *\] "
    r"|Totem is unable to form a cluster|A processor failed, forming new|Token has not been received in \d"
)
"""Matches a cluster log line by its program or subsystem name, or by a message that only corosync prints."""
_IN_A_LOG = (
    *("corosync", "pmxcfs", "pve-ha-", "watchdog-mux", "[TOTEM", "[MAIN", "[QUORUM", "[KNET"),
    *("[SERV", "[QB", "[CFG", "[CPG", "[VOTEQ", "[WD"),
    *("Totem is unable", "A processor failed", "Token has not been"),
)
_SHUT_DOWN = re.compile(r"Node (?P<node>\d+) was shut down by sysadmin")
_LINK_UP = re.compile(r"host: (?P<node>\d+) link: \d+ is up|because host (?P<joined>\d+) joined")
_LINK_DOWN = re.compile(r"host: (?P<node>\d+) link: \d+ is down")
_NO_LINKS = re.compile(r"host: (?P<node>\d+) has no active links")
_JOINED = re.compile(r"Members joined:(?P<nodes>[ \d]+)")
_LEFT = re.compile(r"(?:Members(?: joined:[ \d]*)? left|Sync left\[\d+\]):(?P<nodes>[ \d]+)$")


class _Peers:
    """Tracks the state of the peer nodes in a corosync log.

    The state is used to distinguish a node's startup or planned shutdown from a failure.
    """

    def __init__(self) -> None:
        self._shut_down: set[str] = set()
        self._link_lost: set[str] = set()
        self.unreachable: dict[str, Line] = {}
        """Maps each peer node that has not yet had a working link to the log line that reports the missing
        link.

        At startup, kronosnet logs such a line for every node.
        """

    def accounts_for(self, line: Line) -> bool:
        """Process a log line, and return whether the line is explained by a node's startup or planned
        shutdown.
        """
        text = line.text
        if match := _SHUT_DOWN.search(text):
            self._shut_down.add(match["node"])
        elif match := _LINK_DOWN.search(text):
            self._link_lost.add(match["node"])
            return match["node"] in self._shut_down
        elif match := _NO_LINKS.search(text):
            if match["node"] not in self._link_lost and match["node"] not in self._shut_down:
                self.unreachable.setdefault(match["node"], line)
            return True
        elif match := _LEFT.search(text):
            return self._shut_down.issuperset(match["nodes"].split())
        elif match := _LINK_UP.search(text):
            self._returned([match["node"] or match["joined"]])
        elif match := _JOINED.search(text):
            self._returned(match["nodes"].split())
        return False

    def _returned(self, nodes: list[str]) -> None:
        for node in nodes:
            self._shut_down.discard(node)
            self._link_lost.discard(node)
            self.unreachable.pop(node, None)


def _log(sheet: ParseContext) -> None:
    first: dict[Totem, Line] = {}
    times: dict[Totem, int] = {}
    known = re.compile(_LOGGED)
    spoken: dict[str, Line] = {}
    peers = _Peers()
    unexplained: list[Line] = []
    for line in sheet.block.lines:
        if known.search(line.text) is None:
            continue
        sheet.understood.add(line.number)
        for words, transport in _TRANSPORTS:
            if words.search(line.text):
                spoken.setdefault(transport, line)
        if peers.accounts_for(line):
            continue
        events = [kind for words, kind in _EVENTS if words.search(line.text)]
        for kind in events:
            first.setdefault(kind, line)
            times[kind] = times.get(kind, 0) + repetitions(line.text)
        if not events and not is_routine(line.text):
            unexplained.append(line)
    _report(sheet, unexplained, peers, has_departures=Totem.LEFT in first)
    for transport, line in spoken.items():
        sheet.facts.append(TotemSettings(where=sheet.block.host, at=sheet.at(line), transport=transport))
    for kind, line in first.items():
        sheet.facts.append(
            TotemLogged(where=sheet.block.host, at=sheet.at(line), what=kind, times=times[kind])
        )


def _report(sheet: ParseContext, unexplained: list[Line], peers: _Peers, *, has_departures: bool) -> None:
    for line in unexplained:
        # "Sync left" only repeats the membership message.
        if not has_departures or _LEFT.search(line.text) is None:
            sheet.report(line, UNKNOWN_MESSAGE)
    for node, line in peers.unreachable.items():
        sheet.report(line, f"the log does not show that a link to node {node} came up")


FORMATS = (define_format("log of corosync", _LOGGED, _log, holds=_IN_A_LOG),)
