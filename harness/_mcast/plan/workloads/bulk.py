"""Plan the bulk flows of a scenario: their ports, their rates, and the factors by which a lab scales them."""

import math
from dataclasses import replace
from itertools import count

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.traffic import Bulk
from ..resolve.names import ErrorCollector, Loc, Names
from ..types.bulk import BulkPhase, PlanBulk
from ..types.model import Plan
from .bottlenecks import path_rates

_FIRST_PORT = 28001
_OVERLOAD = 2
"""The default ratio of a flow's offered rate to the rate of its path."""


def with_bulk(
    plan: Plan,
    variant: LoadedVariant,
    times: dict[str, tuple[float, float]],
    names: Names,
    errors: ErrorCollector,
) -> Plan:
    """Add the bulk flows to a plan, collecting validation errors and assumptions.

    ``times`` maps the name of each flow to its start and stop times.
    """
    used = {stream.port for stream in plan.streams} | {port for tool in plan.tools for _, port in tool.ports}
    ports = (port for port in count(_FIRST_PORT) if port not in used)
    flows = []
    for name, (start_s, stop_s) in times.items():
        written, loc = variant.scenario.traffic[name], ("traffic", name)
        assert isinstance(written, Bulk)
        has_sender = names.known("node", written.from_, names.nodes, (*loc, "from"), errors)
        receivers = names.nodes + names.interfaces
        if not (names.known("node", written.to, receivers, (*loc, "to"), errors) and has_sender):
            continue
        flow = PlanBulk(
            name=name,
            is_tcp=written.bulk == "tcp",
            sender=names.canonical(written.from_),
            receiver=names.canonical(written.to),
            port=next(ports),
            phases=(),
            stop_s=min(stop_s, plan.duration_s),
        )
        if phases := _phases(plan, flow, written, start_s, loc, errors):
            flows.append(replace(flow, phases=phases))
            _assume_scaling(variant, flows[-1], errors)
    return replace(plan, bulk=tuple(flows))


def _phases(
    plan: Plan, flow: PlanBulk, written: Bulk, start_s: float, loc: Loc, errors: ErrorCollector
) -> tuple[BulkPhase, ...]:
    """Return the offered rates of a flow, or an empty tuple after a validation error.

    While the path is down or has no rate, the flow keeps its previous rate, or else uses its first rate.
    """
    sender, receiver = plan.host(flow.sender), plan.host(flow.receiver)
    if sender.owner == receiver.owner:
        errors.add((*loc, "to"), f"{flow.name} starts and ends on {sender.owner}; use two different nodes")
        return ()
    if plan.vxlans and not {sender.switch, receiver.switch} <= plan.carriers:
        errors.add(loc, "bulk traffic through a VXLAN is not supported; send it between the hypervisors")
        return ()
    changes = path_rates(plan, flow.sender, flow.receiver)
    rates = {max(at_s, start_s): rate for at_s, rate in changes if at_s < flow.stop_s}
    phases: list[BulkPhase] = []
    for at_s, rate in rates.items():
        if rate is None or rate == math.inf:
            continue
        offered = written.rate or _OVERLOAD * rate
        if flow.is_tcp:
            offered = min(offered, _OVERLOAD * rate)
        if not phases or phases[-1].rate_bit_s != offered:
            phases.append(BulkPhase(at_s=at_s if phases else start_s, rate_bit_s=offered))
    path = f"path from {flow.sender} to {flow.receiver}"
    if not any(rates.values()):
        problem = f"there is no layer 2 {path} while {flow.name} runs, and bulk traffic is not routed"
        errors.add(loc, f"{problem}; use two nodes in the same VLAN")
    elif not phases:
        problem = f"no link on the {path} has a rate while {flow.name} runs"
        errors.add(loc, f'{problem}; add "impair: {{rate: 1Gbit/s}}" to a node or link')
    return tuple(phases)


def _assume_scaling(variant: LoadedVariant, flow: PlanBulk, errors: ErrorCollector) -> None:
    where = variant.where(("traffic", flow.name), key=True)
    for scale in dict.fromkeys(phase.scale for phase in flow.phases if phase.scale > 1):
        reason = (
            f"the lab scales {flow.name} and its share of each link down by a factor of {scale}; the "
            "queueing delay is kept, but the loss rate of other traffic is approximate"
        )
        errors.assumptions.append(
            AssumptionCode.SCALED_RATE.assumption(
                file=str(where.file), line=where.line, reason=reason, traffic=flow.name, factor=str(scale)
            )
        )
