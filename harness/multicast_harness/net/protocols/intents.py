"""A version-independent interpretation of IGMP and MLD messages as joins and leaves.

Sources are not tracked, so a host that wants a group from some sources counts as joining the group. This is
how switches that forward by group treat records (RFC 4541 section 2.1.2), and their tables cannot express
more.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import assert_never

from multicast_harness.net.protocols.dialect import Dialect, can_have_members
from multicast_harness.net.protocols.effects import MessageSeen
from multicast_harness.net.wire import membership
from multicast_harness.net.wire.membership import Address, RecordType


class Intent(Enum):
    """The sender's intent for a group.

    DOUBT represents a BLOCK record. The host may have left or may only be blocking one source, so it
    justifies a query but not pruning the group immediately.
    """

    JOIN = "join"
    LEAVE = "leave"
    DOUBT = "doubt"


def intents(message: membership.Message) -> Iterator[tuple[Intent, Address]]:
    """Yield the intent for each group in a report or leave, in message order.

    Groups that are never pruned are skipped. Queries yield nothing.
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
    label, group = _label_and_group(frame.message, frame.source)
    return MessageSeen(what=label, port=port, source=frame.source, group=group)


def sent_entry(message: membership.Message, source: Address) -> MessageSeen:
    """Return the log entry for a sent message."""
    label, group = _label_and_group(message, source)
    return MessageSeen(what=label, port="", source=source, group=group, sent=True)


def _label_and_group(message: membership.Message, source: Address) -> tuple[str, Address | None]:
    """Return a message's label and group.

    A report with records has a group only if it has exactly one record.

    Labels use each protocol's own version numbers, so a report with records is "report v3" in IGMP and
    "report v2" in MLD. An MLD Done message is labelled "leave".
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
    """Return a record's intent for its group, ignoring which sources it lists (RFC 9776 section 4.2.13)."""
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
