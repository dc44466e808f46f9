"""Explains why a router that follows memberships has no usable join for a datagram."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.net.protocols.dialect import Dialect, source_specific
from multicast_harness._internal.plan.types.model import PlanHost
from multicast_harness._internal.plan.types.routing import following_interfaces
from .members import trace_missing_reports
from .queriers import trace_ignored_any_source_join, trace_no_query_since, trace_older_querier
from .reasons import Evidence, root_cause, root_causes
from .receiver_groups import explain_not_reported
from .subject import TracedDatagram


def lacks_join(case: TracedDatagram, egress: PlanHost) -> bool:
    """Return whether an interface needs a join for the traced datagram, and has none.

    The loss is attributed to the last router, so the result is False if the receiver is behind another router
    that follows memberships.
    """
    scene, group = case.scene, case.stream.group
    if egress.name not in following_interfaces(scene.plan.routes):
        return False
    is_last_hop = scene.hosts[case.receiver].switch in scene.domain(egress.switch)
    if not is_last_hop and any(
        route.downstream for route in scene.plan.routes if route.goes_out == egress.name
    ):
        return False
    source = scene.hosts[case.sender].address_for(group)
    periods = scene.history.switches.periods_without_member(egress.name, group, source)
    return any(from_s <= case.at_s < until_s for from_s, until_s in periods)


def trace_missing_join(case: TracedDatagram, egress: PlanHost) -> Iterator[Evidence]:
    """Explain why no report of the receiver has created or renewed a membership on a router's interface."""
    scene = case.scene
    if scene.hosts[case.receiver].switch not in scene.domain(egress.switch):
        yield root_cause(f"{case.receiver} is behind another router, whose static routes send no joins")
        return
    if why := explain_not_reported(case):
        yield root_cause(why)
        return
    if source_specific(case.stream.group) and (reasons := tuple(_trace_omitted_sources(case, egress))):
        yield from reasons
        yield trace_ignored_any_source_join(case, egress.owner)
        return
    reasons = tuple(trace_missing_reports(case, egress.name))
    yield from reasons
    if not root_causes(scene, reasons) and (queries := case.queries(egress.name)):
        yield from trace_no_query_since(case, egress.name, queries[-1])


def _trace_omitted_sources(case: TracedDatagram, egress: PlanHost) -> Iterator[Evidence]:
    dialect = Dialect(case.protocol)
    version = case.scene.hosts[case.receiver].forced_version.get(dialect, dialect.records_version)
    if not case.stream.source_specific:
        yield root_cause(f"{case.receiver} joins {case.group} without a source")
    elif version < dialect.records_version:
        yield root_cause(f"{case.receiver} uses {dialect.name}v{version}, whose reports have no sources")
    else:
        yield from trace_older_querier(case, egress.switch)
