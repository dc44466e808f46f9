"""Find open-ended expectations that pass only because the run ends before a membership expires.

A missing querier is harmless on many switches, and a running querier does not help a host that drops its
queries. The model therefore continues the run past the switches' timers, and shows whether delivery stops.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Igmp, Record, TableUpdate
from _mcast.analysis.observations.phrases import format_time
from _mcast.analysis.observations.switch_log import Tables, protocol_of
from _mcast.analysis.verdicts.judge import judge_expectation
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.snooping_config import FloodUntil
from _mcast.plan.snooping_settings import snooping_configurations
from _mcast.plan.types.model import (
    UNBOUNDED,
    Cast,
    Expectation,
    ExpectCluster,
    ExpectDelivery,
    ExpectHeal,
    ExpectMatrix,
    ExpectReport,
    ExpectSilence,
    Plan,
)
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.verdict.counterexamples import as_counterexample
from .continuation import MARGIN_S, MIN_PERIOD_S, Continuation, snooping_timers_s, timers_end_s
from .coverage import evaluated_until_s, horizon_s
from .variations import Path, what_if_command, with_settings

_MAX_RESPONSE_S = 26.0
"""A bound for the delay of a report. An IGMPv2 query allows at most 25.5 s."""


def may_expire_later(variant: LoadedVariant, plan: Plan) -> bool:
    """Return whether an open-ended expectation ends before the timers of the switches have run out once."""
    if variant.role is VariantRole.FAULT:  # it does not claim that the network works
        return False
    return bool(_open_ended(variant, plan)) and plan.duration_s < timers_end_s(plan)


def find_late_expiry(
    variant: LoadedVariant, history: History, continuation: Continuation
) -> Iterator[Assumption]:
    """Yield an assumption if an expectation would fail in a longer run. Raises KeyboardInterrupt."""
    plan = history.plan
    if not may_expire_later(variant, plan):
        return
    switches = [
        item.name for item in plan.switches if history.switches.tables_at(item.name, plan.duration_s).groups
    ]
    if not switches:
        return
    indexes = _open_ended(variant, plan)
    settings: dict[Path, str] = {}
    for index in indexes:
        settings |= _probe_limits(variant, plan, plan.expectations[index])
    if settings:
        continuation = continuation.of(with_settings(variant, settings))
    longer = continuation.history
    if longer is None:
        expectation, switch = plan.expectations[indexes[0]], _switch_without_renewal(history, switches)
        event = f"the memberships on {switch} expire for lack of queries or reports"
    else:
        expiry = _first_expiry(continuation.records, plan.duration_s)
        if expiry is None or (failed := _first_failure(longer, indexes, plan.duration_s)) is None:
            return
        expectation, switch = failed, expiry.switch
        entry = "membership" if expiry.table == "member" else "router port"
        event = f"a {entry} on {switch} expires at {format_time(expiry.at_s)}"
    if switch:
        limit = (
            'the probe with "stop"'
            if isinstance(expectation, ExpectReport)
            else 'the expectation with "until"'
        )
        alternative = "" if _may_postpone_expiry(variant, plan) else f", or limit {limit}"
        probes = " and let the probe run until the end" if settings else ""
        reason = (
            f"this expectation passes only because the run ends at {format_time(plan.duration_s)}, before "
            f'{event}; set "duration: {continuation.until_s:.0f}s"{probes}{alternative}'
        )
        finding = AssumptionCode.EXPIRY_AFTER_END.assumption(
            file=str(expectation.where.file), line=expectation.where.line, reason=reason, switch=switch
        )
        command = what_if_command(variant, plan, {("duration",): f"{continuation.until_s:.0f}s", **settings})
        yield finding if longer is None else as_counterexample(finding, reproduce=command)


def _probe_limits(variant: LoadedVariant, plan: Plan, expectation: Expectation) -> dict[Path, str]:
    """Return the settings that remove the count and the timeout of the probe that an expectation checks.

    These options end a test without stating that the network may fail afterwards, as ``stop`` does.
    """
    if not isinstance(expectation, ExpectReport):
        return {}
    name = plan.tool(expectation.tool).name
    written = variant.scenario.traffic[name]
    limits = [key for key in ("count", "timeout") if getattr(written, key, None) is not None]
    if not limits or getattr(written, "stop", None) is not None:
        return {}
    settings: dict[Path, str] = {("traffic", name, key): "null" for key in limits}
    if getattr(written, "interval", MIN_PERIOD_S) < MIN_PERIOD_S:
        settings["traffic", name, "interval"] = f"{MIN_PERIOD_S:g}s"
    return settings


def _may_postpone_expiry(variant: LoadedVariant, plan: Plan) -> bool:
    """Return whether a fix is checked beyond the timers, which one of its steps may only have restarted."""
    longest_s = max(snooping_timers_s(plan), default=0.0)
    return variant.role is VariantRole.FIX and 0 < longest_s < horizon_s(plan)


def _open_ended(variant: LoadedVariant, plan: Plan) -> list[int]:
    """Return the indexes of the expectations that demand multicast for as long as the run lasts.

    A fix that may postpone an expiry cannot limit its claim, so ``until`` does not exempt it.
    """
    is_unlimited = _may_postpone_expiry(variant, plan)
    end_s = horizon_s(plan) if is_unlimited else plan.duration_s
    indexes = []
    for index, written in enumerate(variant.scenario.expect):
        expectation = plan.expectations[index]
        is_open = is_unlimited or getattr(written, "until", None) is None
        reaches_end = evaluated_until_s(plan, expectation) >= end_s or _probe_limits(
            variant, plan, expectation
        )
        if is_open and reaches_end and _demands_multicast(plan, expectation):
            indexes.append(index)
    return indexes


def _demands_multicast(plan: Plan, expectation: Expectation) -> bool:
    match expectation:
        case ExpectReport(cast=Cast.MULTICAST.value, loss=(least, most)):
            return least == 0 and most < 1
        case ExpectCluster(throughout=True):
            cluster = plan.tool(expectation.tool)
            is_healthy = expectation.whole is not False and expectation.quorate != ()
            return is_healthy and any(stream.cast is Cast.MULTICAST for stream in cluster.answers())
        case ExpectDelivery():
            is_demand = expectation.loss_at_least == 0 and expectation.loss_at_most < 1
        case ExpectSilence():
            is_demand = expectation.at_most_s < UNBOUNDED
        case ExpectMatrix() | ExpectHeal():
            is_demand = True
        case _:
            return False
    return is_demand and plan.stream(expectation.subject.streams[0]).cast is Cast.MULTICAST


def _first_failure(longer: History, indexes: list[int], from_s: float) -> Expectation | None:
    """Return the first selected expectation that fails in the continued part of a run, or None."""
    for index in indexes:
        expectation = _between(longer.plan.expectations[index], from_s, longer.plan.duration_s)
        if judge_expectation(longer, expectation).status is Status.FAILED:
            return expectation
    return None


def _between(expectation: Expectation, from_s: float, until_s: float) -> Expectation:
    """Move an expectation to the continued part of the run, in which the streams can be slower."""
    if isinstance(expectation, ExpectCluster):  # a ring without multicast can stall and remain whole
        pause_s = (0.0, MARGIN_S / 2)
        return replace(
            expectation, since_s=from_s, at_s=until_s, new_rings=None, fenced=None, longest_pause_s=pause_s
        )
    if isinstance(expectation, ExpectReport):  # the probe no longer ends at the same time
        return replace(expectation, last_s=None, status=None)
    if isinstance(expectation, ExpectSilence):
        expectation = replace(expectation, at_least_s=0.0, at_most_s=expectation.at_most_s + MIN_PERIOD_S)
    if isinstance(expectation, ExpectDelivery | ExpectMatrix):
        expectation = replace(expectation, duplicates=None, latency=None, jitter=None, reordered=None)
    if isinstance(expectation, ExpectDelivery | ExpectMatrix | ExpectHeal | ExpectSilence):
        return replace(expectation, subject=replace(expectation.subject, from_s=from_s, until_s=until_s))
    return expectation


def _first_expiry(records: Iterable[Record], after_s: float) -> TableUpdate | None:
    """Return the first membership that a switch removes after a time, or else the first router port."""
    updates = (record for record in records if isinstance(record, TableUpdate))
    removed = [
        item for item in updates if item.at_s >= after_s and not item.present and item.table != "querier"
    ]
    return min(removed, key=lambda item: (item.table != "member", item.at_s), default=None)


def _switch_without_renewal(history: History, switches: list[str]) -> str:
    """Return a switch that drops expired groups and whose memberships are not renewed, or "".

    This is the evidence that remains for a network that only a lab can evaluate.
    """
    end_s = history.plan.duration_s
    for switch, config in snooping_configurations(history.plan):
        if switch not in switches or config.unregistered is Unregistered.FLOOD or not config.snooping:
            continue
        protocol = config.dialect.name.lower()
        tables = history.switches.tables_at(switch, end_s, protocol)
        if protocol not in map(protocol_of, tables.groups):
            continue
        events = history.switches.until(switch, end_s)
        messages = [item for item in events if isinstance(item, Igmp) and item.protocol == protocol]
        was_queried = any(item.what == "query" for item in messages)
        if not was_queried and config.flood_until is FloodUntil.NEVER:
            return switch
        if _has_silent_member(messages, tables, end_s):
            return switch
    return ""


def _has_silent_member(messages: list[Igmp], tables: Tables, end_s: float) -> bool:
    """Return whether a member port has not answered the last general query whose response time has passed."""
    query_s = 0.0
    reports_s = {}
    for message in messages:
        if message.what == "query" and not message.group and message.at_s + _MAX_RESPONSE_S < end_s:
            query_s = message.at_s
        elif message.what.startswith("report") and message.port in tables.groups.get(message.group, ()):
            reports_s[message.port] = message.at_s
    return any(at_s < query_s for port, at_s in reports_s.items() if port not in tables.router_ports)
