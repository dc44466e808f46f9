"""Find open-ended expectations that pass only because the run ends before a membership expires.

A missing querier is harmless on many switches, and a running querier does not help a host that drops its
queries. The model therefore continues the run past the switches' timers, and shows whether delivery stops.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.model import Igmp, TableUpdate
from multicast_harness._internal.analysis.observations.phrases import format_time
from multicast_harness._internal.analysis.observations.switch_log import Tables, protocol_of
from multicast_harness._internal.analysis.verdicts.model import Status
from multicast_harness._internal.analysis.verdicts.races.random_outcomes import snooping_configurations
from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.errors import ScenarioError
from multicast_harness._internal.net.protocols.effects import Unregistered
from multicast_harness._internal.net.protocols.snooping_config import FloodUntil
from multicast_harness._internal.plan.build import build
from multicast_harness._internal.plan.controls import with_duration
from multicast_harness._internal.plan.types.model import (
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
from multicast_harness._internal.scenario.loader import LoadedVariant
from multicast_harness._internal.scenario.model import VariantRole
from ..predict import Prediction, predict_or_interrupt
from .coverage import evaluated_until_s, horizon_s

_MARGIN_S = 60.0
"""The time for which the run continues after the timers. It allows for delayed reports and a visible loss."""
_MAX_RESPONSE_S = 26.0
"""A bound for the delay of a report. An IGMPv2 query allows at most 25.5 s."""
_MIN_PERIOD_S = 1.0
"""The shortest send interval in the continued run. A higher rate would only cost CPU time."""


def may_expire_later(variant: LoadedVariant, plan: Plan) -> bool:
    """Return whether an open-ended expectation ends before the timers of the switches have run out once."""
    if variant.role is VariantRole.FAULT:  # it does not claim that the network works
        return False
    return bool(_open_ended(variant, plan)) and plan.duration_s < _timers_end_s(plan)


def find_late_expiry(variant: LoadedVariant, history: History) -> Iterator[Assumption]:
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
    until_s = float(round(_timers_end_s(plan) + _MARGIN_S))
    longer = _predict_longer(variant, plan, indexes, until_s)
    if longer is None:
        expectation, switch = plan.expectations[indexes[0]], _switch_without_renewal(history, switches)
        event = f"the memberships on {switch} expire for lack of queries or reports"
    else:
        failed = (verdict for verdict in longer.outcome.verdicts if verdict.status is Status.FAILED)
        verdict, expiry = next(failed, None), _first_expiry(longer, plan.duration_s)
        if verdict is None or expiry is None:
            return
        expectation, switch = verdict.expectation, expiry.switch
        entry = "membership" if expiry.table == "member" else "router port"
        event = f"a {entry} on {switch} expires at {format_time(expiry.at_s)}"
    if switch:
        alternative = "" if _may_postpone_expiry(variant, plan) else ', or limit the expectation with "until"'
        reason = (
            f"this expectation passes only because the run ends at {format_time(plan.duration_s)}, before "
            f'{event}; set "duration: {until_s:.0f}s"{alternative}'
        )
        yield AssumptionCode.EXPIRY_AFTER_END.assumption(
            file=str(expectation.where.file), line=expectation.where.line, reason=reason, switch=switch
        )


def _timers_end_s(plan: Plan) -> float:
    """Return the time by which the last change has outlasted every timer, or 0 without snooping."""
    longest_s = _longest_timer_s(plan)
    changes_s = [*(action.at_s for action in plan.actions), *(tool.start_s for tool in plan.tools)]
    return max(changes_s, default=0.0) + longest_s if longest_s else 0.0


def _longest_timer_s(plan: Plan) -> float:
    longest_s = 0.0
    for _, config in snooping_configurations(plan):
        if config.snooping:
            longest_s = max(longest_s, config.membership_interval_s, config.router_port_interval_s)
    return longest_s


def _may_postpone_expiry(variant: LoadedVariant, plan: Plan) -> bool:
    """Return whether a fix is checked beyond the timers, which one of its steps may only have restarted."""
    return variant.role is VariantRole.FIX and 0 < _longest_timer_s(plan) < horizon_s(plan)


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
        if (
            is_open
            and _demands_multicast(plan, expectation)
            and evaluated_until_s(plan, expectation) >= end_s
        ):
            indexes.append(index)
    return indexes


def _demands_multicast(plan: Plan, expectation: Expectation) -> bool:
    match expectation:
        case ExpectReport(cast=Cast.MULTICAST.value, loss=(least, most)):
            return least == 0 and most < 1
        case ExpectCluster(throughout=True):
            (cluster,) = (tool for tool in plan.tools if tool.number == expectation.tool)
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


def _predict_longer(
    variant: LoadedVariant, plan: Plan, indexes: list[int], until_s: float
) -> Prediction | None:
    """Predict the selected expectations for the time after the run. Return None if the model cannot."""
    try:
        longer = build(with_duration(variant, until_s))
    except ScenarioError:
        return None
    streams = tuple(replace(item, period_s=max(item.period_s, _MIN_PERIOD_S)) for item in longer.streams)
    expectations = tuple(_between(longer.expectations[index], plan.duration_s, until_s) for index in indexes)
    prediction = predict_or_interrupt(
        replace(longer, seed=plan.seed, streams=streams, expectations=expectations)
    )
    return prediction if prediction.outcome.error is None else None


def _between(expectation: Expectation, from_s: float, until_s: float) -> Expectation:
    """Move an expectation to the continued part of the run, in which the streams can be slower."""
    if isinstance(expectation, ExpectCluster):  # a ring without multicast can stall and remain whole
        pause_s = (0.0, _MARGIN_S / 2)
        return replace(
            expectation, since_s=from_s, at_s=until_s, new_rings=None, fenced=None, longest_pause_s=pause_s
        )
    if isinstance(expectation, ExpectSilence):
        expectation = replace(expectation, at_least_s=0.0, at_most_s=expectation.at_most_s + _MIN_PERIOD_S)
    if isinstance(expectation, ExpectDelivery | ExpectMatrix):
        expectation = replace(expectation, duplicates=None)
    if isinstance(expectation, ExpectDelivery | ExpectMatrix | ExpectHeal | ExpectSilence):
        return replace(expectation, subject=replace(expectation.subject, from_s=from_s, until_s=until_s))
    return expectation


def _first_expiry(prediction: Prediction, after_s: float) -> TableUpdate | None:
    """Return the first membership that a switch removes after a time, or else the first router port."""
    updates = (record for record in prediction.records if isinstance(record, TableUpdate))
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
