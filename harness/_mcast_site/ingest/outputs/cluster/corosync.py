"""The output format for pasted logs of corosync, of the kernel and of the services that depend on corosync.

The parser is in ``logs``. It also reads whole log files, through ``log_stream``.
"""

import re
from collections.abc import Sequence
from dataclasses import replace

from _mcast_site.facts.event_kinds import VRRP_EVENTS
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.log_context import LogContext
from _mcast_site.facts.logs import NodeLog
from ..base.log_lines import MAX_WRAPS, PROCESS_ID, is_log_line, is_wrapped
from ..base.output_format import Block, ParseContext, define_format
from ..base.parsed_output import ParsedOutput
from ..base.text import Line
from .logs.context import ContextRecorder
from .logs.fragments import restore_prefix
from .logs.headers import KEEPALIVED_WORDS, has_device_timestamp
from .logs.scanner import LogScanner

_SUBSYSTEMS = ("TOTEM", "MAIN", "QUORUM", "KNET", "SERV", "QB", "CFG", "CPG", "VOTEQ", "WD", "CMAP", "CLM")
_PROGRAMS = (
    "pmxcfs",
    "pve-ha-",
    "watchdog-mux",
    "Keepalived",
    "pacemaker",
    "sbd[",
    "crmd",
    "pengine",
    "stonith-ng",
    "dlm_controld",
)
_MESSAGES = (
    "Totem is unable to form a cluster",
    "A processor failed, forming new",
    "Token has not been received",
    "parse error in config: ",
    "parser error: /",
    "Unit Hang",
    "NETDEV WATCHDOG",
    "Reset adapter",
    "with own address as source address",
    "table full, dropping packet",
    "table overflow",
    "UDP: bad checksum",
    "soft lockup",
    "Link is Down",
    ": Link Down",
    "link status definitely down",
    "TX timeout",
    "tx_timeout",
    "Tx hang",
    "Stopping Corosync",
    "Stopping corosync.service",
    "corosync.service: Main process exited",
    "] notice: node lost quorum",
    "] notice: node has quorum",
    "client watchdog expired",
    "corosync.service: Failed with result",
    "No 802.3ad response",
    "without any active interface",
    "Link is down",
    ": Link down",
    "hard LOCKUP",
    "Out of memory: Kill",
    "Kernel panic - not syncing",
    "kernel: Linux version ",
)
_LOGGED = (
    rf"\bcorosync\w*(?:{PROCESS_ID})?:? .{{0,60}}?\[[A-Za-z]+ *\] "
    rf"|(?:^\s*|\d +|\b(?:debug|info|notice|warning|error|crit) +)\[(?:{'|'.join(_SUBSYSTEMS)}) *\] "
    rf"|\b(?:pmxcfs|pve-ha-[lc]rm|watchdog-mux|corosync(?:-q\w+)?|Keepalived\w*|pacemaker-\w+){PROCESS_ID}: "
    rf"|\b(?:sbd|pacemakerd|crmd|pengine|stonith-ng|dlm_controld){PROCESS_ID}: "
    r"|(?:^|\s)(?:(?:Keepalived(?:_vrrp)?|watchdog-mux|pve-ha-[lc]rm): (?!\S+$)|pmxcfs: \[)"
    rf"|\b(?:pacemaker[\w-]+|crmd|pengine|stonith-ng)(?: *{PROCESS_ID} \(\S+\)|:)"
    r"\s+(?:info|notice|warning|error|crit):"
    r"|Killed process \d+ \(corosync\)"
    rf"|{'|'.join(_MESSAGES)}"
    rf"|^[^#!]{{0,200}}?(?:{'|'.join(map(re.escape, KEEPALIVED_WORDS))})"  # not in a configuration's comment
)
"""Matches a log line by its program or subsystem name, or by a cluster-related message."""
_MAX_FRAGMENTS = 200
"""The number of lines that are searched for messages without a prefix. Later lines remain unrecognised."""
_IN_A_LOG = ("corosync", *_PROGRAMS, *(f"[{name}" for name in _SUBSYSTEMS), *_MESSAGES, *KEEPALIVED_WORDS)


def _log(context: ParseContext) -> None:
    block = context.block
    unrelated: set[int] = set()
    scanner = LogScanner(lambda number, _: unrelated.add(number))
    scanner.scan((line.number, line.text) for line in block.lines)
    result = scanner.finish(block.source, block.host)
    context.understood.update(
        line.number for line in block.lines if line.text and line.number not in unrelated
    )
    context.facts += result.facts
    context.gaps += result.gaps
    kinds = {event.kind for fact in result.facts if isinstance(fact, NodeLog) for event in fact.events}
    if kinds and kinds <= VRRP_EVENTS:
        context.name = "log of keepalived"


def read_fragments(block: Block) -> ParseContext:
    """Parse the known log messages in lines that no other parser has recognised."""
    restored = {}
    for line in block.lines[:_MAX_FRAGMENTS]:
        if found := restore_prefix(line.text):
            restored[replace(line, text=found[1])] = found[0]
    context = ParseContext(block=replace(block, lines=tuple(restored)), name="log messages without a prefix")
    if restored:
        _log(context)
    for program, line in {
        name: line for line, name in restored.items() if line.number in context.understood
    }.items():
        context.report(line, f"the text is assumed to be a {program} log message", GapKind.GUESS)
    return context


def read_contexts(reading: ParsedOutput, lines: Sequence[Line], host: str) -> tuple[LogContext, ...]:
    """Summarise the log lines in pasted text, whether or not a parser has recognised them."""
    unknown = {line.number for line in reading.unknown}
    of_nodes: set[int] = set()
    of_other_logs: set[int] = set()
    for section in reading.sections:
        if any(isinstance(fact, NodeLog) for fact in section.facts):
            of_nodes.update(range(section.first, section.last + 1))
        elif "log" in section.name:
            of_other_logs.update(range(section.first, section.last + 1))
    messages: dict[int, str] = {}
    wrapped: dict[int, int] = {}
    start = 0  # the first line of a message that the next line may continue
    for line in lines:
        if line.number not in unknown and line.number not in of_other_logs:
            # The messages of the cluster's daemons are recognised even without a timestamp.
            start = line.number if line.number in of_nodes and line.text.strip("-=_* ") else 0
        elif is_log_line(line.text) or has_device_timestamp(line.text):
            start = line.number
        elif (
            start and line.number - start <= MAX_WRAPS and is_wrapped(lines[line.number - 2].text, line.text)
        ):
            wrapped[start] = line.number
        else:
            start = 0
        if start:
            messages[start] = f"{messages.get(start, '')} {line.text}".strip()
    recorder = ContextRecorder()
    recorder.add(list(messages), list(messages.values()))
    return tuple(replace(context, wrapped=wrapped) for context in recorder.finish(reading.source, host))


FORMATS = (define_format("log of corosync", _LOGGED, _log, holds=_IN_A_LOG),)
