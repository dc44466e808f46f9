"""A version-independent interpretation of IGMP and MLD messages as joins and leaves.

Sources are not tracked, so a host that requests a group from specific sources counts as joining the whole
group. Switches that forward by group alone treat records in the same way (RFC 4541 section 2.1.2), because
their tables cannot store sources.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import assert_never

from ..wire import membership
from ..wire.membership import Address, RecordType
from .dialect import Dialect, can_have_members
from .effects import MessageSeen


class Intent(Enum):
    """The meaning of a report or leave message for one group: a join, a leave, or a possible leave.

    A possible leave (DOUBT) results from a BLOCK record. The host may have left the group or may only be
    blocking one source, so a switch may send a query but must not prune the group immediately.
    """

    JOIN = "join"
    LEAVE = "leave"
    DOUBT = "doubt"


def intents(message: membership.Message) -> Iterator[tuple[Intent, Address]]:
    """Classify each group in a report or leave as a join, a leave or a possible leave.

    Yield (classification, group) pairs in message order. Groups that are never pruned are skipped. Queries
    yield nothing.
    """
    match message:
        case membership.Query():
            return
        case membership.Report():
            found = [(Intent.JOIN, message.group)]
        case membership.Leave():
            found = [(Intent.LEAVE, message.group)]
        case membership.RecordReport():
            found = [
                (intent, record.group)
                for record in message.records
                if (intent := intent_of(record)) is not None
            ]
        case _:
            assert_never(message)
    for intent, group in found:
        if can_have_members(group):
            yield intent, group


def received_entry(port: str, frame: membership.ControlFrame) -> MessageSeen:
    """Return the log entry for a received message."""
    return _entry(frame.message, frame.source, port)


def sent_entry(message: membership.Message, source: Address) -> MessageSeen:
    """Return the log entry for a sent message."""
    return _entry(message, source, "", sent=True)


def _entry(message: membership.Message, source: Address, port: str, *, sent: bool = False) -> MessageSeen:
    label, group = _label_and_group(message, source)
    delay_s = message.max_response_s if isinstance(message, membership.Query) else 0.0
    return MessageSeen(what=label, port=port, source=source, group=group, sent=sent, max_response_s=delay_s)


def _label_and_group(message: membership.Message, source: Address) -> tuple[str, Address | None]:
    """Return the log label of an IGMP or MLD message, and the group that the message refers to.

    For an IGMPv3 or MLDv2 report, the group is None unless the report has exactly one group record.

    Labels use each protocol's own version numbers, so such a report is "report v3" in IGMP and "report v2" in
    MLD. An MLD Done message is labelled "leave".
    """
    match message:
        case membership.Query(group=group):
            return "query" if group is None else "group query", group
        case membership.Report(version=version, group=group):
            return f"report v{version}", group
        case membership.RecordReport(records=records):
            version = Dialect.of(source).records_version
            return f"report v{version}", records[0].group if len(records) == 1 else None
        case membership.Leave(group=group):
            return "leave", group
        case _:
            assert_never(message)


def intent_of(record: membership.GroupRecord) -> Intent | None:
    """Classify a group record as a join, a leave or a possible leave (RFC 9776 section 4.2.13).

    The result depends on the record type and on whether the source list is empty, but not on the source
    addresses. Return None if the record has no effect on membership.
    """
    match record.type:
        case RecordType.IS_EX | RecordType.TO_EX:
            return Intent.JOIN
        case RecordType.IS_IN | RecordType.ALLOW:
            return Intent.JOIN if record.sources else None
        case RecordType.TO_IN:
            return Intent.JOIN if record.sources else Intent.LEAVE
        case RecordType.BLOCK:
            return Intent.DOUBT
        case _:
            assert_never(record.type)
