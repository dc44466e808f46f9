"""Assumptions about the help that a lab's own sockets and settings give to the programs under test."""

from __future__ import annotations

from collections.abc import Container, Iterator

from ..assumptions import Assumption, AssumptionCode
from ..name_matching import format_names
from ..net.protocols.host_config import MAX_SOURCES_PER_SOCKET
from ..scenario.loader import LoadedVariant
from .types.model import ActionKind, Cast, ExpectProgram, Plan, PlanStream
from .types.programs import ProgramCheck


def shared_memberships(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each stream whose receivers also run a program that an expectation checks.

    Linux delivers a group to every socket on the datagram's port as soon as any socket has joined the group.
    """
    checked: set[str] = set()
    for expectation in plan.expectations:
        if isinstance(expectation, ExpectProgram) and expectation.check is not ProgramCheck.KEEPS_RUNNING:
            checked.update(plan.host(name).owner for name in expectation.hosts)
    if not checked:
        return
    for stream in plan.streams:
        if stream.cast is not Cast.MULTICAST or stream.name not in variant.scenario.traffic:
            continue
        joins = (action for action in plan.actions if action.kind is ActionKind.JOIN)
        members = (*stream.receivers, *(action.target for action in joins if action.stream == stream.number))
        hosts = tuple(dict.fromkeys(name for name in members if plan.host(name).owner in checked))
        if hosts:
            reason = (
                f"the lab joins the groups of {stream.name} on {format_names(hosts)}, so a program there can "
                'receive them without joining; to test its own join, remove its host from "receivers"'
            )
            yield _at_traffic(variant, stream, AssumptionCode.SHARED_MEMBERSHIP, reason)


def raised_source_limits(
    variant: LoadedVariant, plan: Plan, evaluated: Container[str]
) -> Iterator[Assumption]:
    """Yield an assumption for each ``evaluated`` traffic entry that needs more sources than Linux allows."""
    limit = MAX_SOURCES_PER_SOCKET[4]
    replies = (stream for tool in plan.tools for stream in tool.answers())
    for stream in (*plan.streams, *replies):
        if stream.name not in evaluated or not stream.source_specific or stream.group.version != 4:
            continue
        # A receiver does not request its own datagrams.
        has_only_senders = stream.receivers and set(stream.receivers) <= set(stream.senders)
        sources = len(stream.senders) - 1 if has_only_senders else len(stream.senders)
        if sources > limit:
            reason = (
                f"a receiver of {stream.name} joins {sources} sources on one socket, so "
                f"net.ipv4.igmp_max_msf is assumed to be raised from its default of {limit}"
            )
            yield _at_traffic(variant, stream, AssumptionCode.SOURCE_LIMIT, reason)


def _at_traffic(variant: LoadedVariant, stream: PlanStream, code: AssumptionCode, reason: str) -> Assumption:
    where = variant.where(("traffic", stream.name), key=True)
    return code.assumption(file=str(where.file), line=where.line, reason=reason, traffic=stream.name)
