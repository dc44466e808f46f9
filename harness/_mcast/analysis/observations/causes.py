"""Format the causes of switch table changes for display, and parse such causes from text.

The wording in this module is only shown to users and may change. ``run.jsonl`` uses the fixed wording in
``stored_causes``.
"""

import re
from functools import cache, lru_cache

from _mcast.net.protocols.causes import NO_CAUSE, UNEXPLAINED, CauseKind, TableChangeCause
from .stored_causes import STORED_SENTENCES, VIA_VLAN, fill_template

_DISPLAY_SENTENCES = {
    CauseKind.UNKNOWN: "{text}",
    CauseKind.REPORT: "report from {address}",
    CauseKind.FAST_LEAVE: "fast leave triggered by a leave from {address}",
    CauseKind.LEAVE_UNANSWERED: "no member answered the query that followed a leave",
    CauseKind.SOURCE_UNANSWERED: "no member answered a source-specific query",
    CauseKind.MEMBER_AGED: "aged out: no report within the membership interval",
    CauseKind.SOURCE_AGED: "aged out: no report for the source within the membership interval",
    CauseKind.MEMBER_AGED_IN_TURN: (
        "aged out: no report within the membership interval, and the group was next in the ageing queue"
    ),
    CauseKind.LAST_MEMBER_LEFT: (
        "the last member has left, but the group has not reached the head of the ageing queue"
    ),
    CauseKind.SOURCES_NOT_KEPT: "source tracking was disabled",
    CauseKind.QUERY: "query from {address}",
    CauseKind.PIM_HELLO: "PIM hello from {address}",
    CauseKind.PIM_GOODBYE: "PIM goodbye (hello with hold time 0) from {address}",
    CauseKind.CROWDED: "the port exceeded its group limit and now receives all groups",
    CauseKind.CROWDED_NO_LONGER: "the port is back within its group limit",
    CauseKind.ROUTER_PORT_AGED: "aged out: no query within the router port interval",
    CauseKind.PIM_NEIGHBOUR_AGED: "aged out: no PIM hello within the hold time",
    CauseKind.QUERIER_SILENT: "no query from {address} within the other querier present interval",
    CauseKind.QUERIERS_SILENT: "no query within the other querier present interval",
    CauseKind.QUERIER_STARTED: "querier started",
    CauseKind.QUERIER_STOPPED: "querier stopped",
    CauseKind.QUERIER_CONFIGURED: "querier configured",
    CauseKind.SWITCH_STARTED: "switch started",
    CauseKind.SWITCH_RESTARTED: "switch restarted",
    CauseKind.SNOOPING_SWITCHED_ON: "snooping was enabled",
    CauseKind.SNOOPING_SWITCHED_OFF: "snooping was disabled",
    CauseKind.VLAN_SNOOPING_CHANGED: "per-VLAN snooping was enabled or disabled",
    CauseKind.TOPOLOGY_FLUSH: "flushed after a spanning tree topology change",
    CauseKind.TABLE_OVERFLOWED: "the group table overflowed, which disabled snooping",
    CauseKind.CONFIGURED: "configured",
    CauseKind.PORT_DOWN: "port {port} down",
    CauseKind.PORT_UP: "port {port} up",
    CauseKind.SNOOPING_OFF: "snooping is off",
    CauseKind.TOPOLOGY_CHANGED: "flooding after a topology change, general queries remaining: {queries}",
    CauseKind.QUERIER_KNOWN: "querier {address} is known",
    CauseKind.NO_QUERIER_KNOWN: "no querier is known, so all multicast is flooded",
    CauseKind.FIRST_QUERY: "waiting for hosts to answer the first query within its max response time",
    CauseKind.ROUTER_PORT_KNOWN: "a router port is known",
    CauseKind.NO_ROUTER_PORT_KNOWN: "no router port is known, so unregistered groups are flooded",
    CauseKind.READ_FROM_LINUX_BRIDGE: "reported by the Linux bridge",
    CauseKind.READ_FROM_OPEN_VSWITCH: "reported by Open vSwitch",
}
_PLACEHOLDERS = {
    "{address}": r"(?P<address>[0-9a-f.:]+)",
    "{port}": "(?P<port>.+)",
    "{queries}": "(?P<queries>[0-9]+)",
}
_CACHE_SIZE = 4096


def format_cause(cause: TableChangeCause) -> str:
    """Format the cause of a switch table change, for example ``report from 10.77.0.3``.

    Return an empty string if there is no cause.
    """
    return fill_template(_DISPLAY_SENTENCES[cause.kind], cause)


def in_brackets(cause: TableChangeCause) -> str:
    """Format the cause of a switch table change in parentheses, such as `` (port p2 down)``.

    Return an empty string if no reason for the change was recorded.
    """
    return f" ({format_cause(cause)})" if _has_reason(cause) else ""


def _has_reason(cause: TableChangeCause) -> bool:
    return cause != NO_CAUSE and cause.kind not in UNEXPLAINED


@lru_cache(_CACHE_SIZE)
def parse_cause(text: str) -> TableChangeCause:
    """Parse the cause of a switch table change from a sentence, in either the stored or the display wording.

    An unrecognised sentence is preserved in a cause of kind UNKNOWN.
    """
    for kind, pattern in _patterns():
        if (found := pattern.fullmatch(text)) is not None:
            facts = found.groupdict()
            queries = int(facts.get("queries", 0))
            return TableChangeCause(
                kind=kind,
                address=facts.get("address", ""),
                port=facts.get("port", ""),
                queries=queries,
                vlan=int(facts["vlan"] or 0),
            )
    return TableChangeCause(kind=CauseKind.UNKNOWN, text=text)


def _pattern(template: str) -> re.Pattern[str]:
    """Compile a sentence template into a pattern that captures its placeholders."""
    parts = re.split(r"(\{\w+\})", template)
    pattern = "".join(_PLACEHOLDERS.get(part) or re.escape(part) for part in parts)
    return re.compile(f"{pattern}(?:{VIA_VLAN}(?P<vlan>[0-9]{{1,4}}))?")


@cache
def _patterns() -> tuple[tuple[CauseKind, re.Pattern[str]], ...]:
    """Compile the patterns on first use, because only stored runs need them."""
    return tuple(
        (kind, _pattern(template))
        for kind, template in dict.fromkeys((*STORED_SENTENCES.items(), *_DISPLAY_SENTENCES.items()))
        if kind is not CauseKind.UNKNOWN
    )
