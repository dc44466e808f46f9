"""Find the traffic that a fix checks, and that is less demanding than in its fault."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from string import digits

from .types.model import ExpectConnections, Plan, PlanStream
from .types.outages import find_cluster_stops, is_running
from .types.tools import PlanTool


@dataclass(frozen=True, slots=True, kw_only=True)
class Reduction:
    """A quantity of the traffic ``name`` that is lower in a fix than in its fault."""

    name: str
    quantity: str
    in_fix: float
    in_fault: float


def checked_traffic(plan: Plan) -> set[str]:
    """Return the names of the traffic entries that the expectations of a plan evaluate."""
    checked = set()
    for expectation in plan.expectations:
        if (subject := getattr(expectation, "subject", None)) is not None:
            checked.add(plan.stream(subject.streams[0]).name)
        elif isinstance(expectation, ExpectConnections):
            checked.add(expectation.name)
        checked.update(tool.name for tool in plan.tools if tool.number == getattr(expectation, "tool", 0))
    return checked


def find_reductions(fix: Plan, fault: Plan) -> Iterator[Reduction]:
    """Yield each size, rate or number of groups that a fix lowers in the traffic that it checks."""
    for name in sorted(checked_traffic(fix)):
        before = _demands(fault, name)
        for quantity, value in _demands(fix, name).items():
            if value < before.get(quantity, 0):
                yield Reduction(name=name, quantity=quantity, in_fix=value, in_fault=before[quantity])


def find_lost_participants(fix: Plan, fault: Plan, removed: Collection[str]) -> Iterator[Reduction]:
    """Yield each number of hosts that a fix lowers in the traffic that it checks.

    The nodes and node groups in ``removed`` do not count, because the fix has deleted them by name.
    """
    for name in sorted(checked_traffic(fix)):
        before = _participants(fault, name)
        for role, hosts in _participants(fix, name).items():
            in_fault = sum(not _is_listed(host, removed) for host in before.get(role, ()))
            if len(hosts) < in_fault:
                yield Reduction(name=name, quantity=f"number of {role}", in_fix=len(hosts), in_fault=in_fault)
                break  # a host often has several roles


def _is_listed(node: str, names: Collection[str]) -> bool:
    """Return whether a node or its group is listed. The nodes of a group have its name and a number."""
    return node in names or node.rstrip(digits) in names


def _participants(plan: Plan, name: str) -> dict[str, set[str]]:
    """Return the nodes that take part in a traffic entry, by their role."""
    roles: dict[str, set[str]] = {}
    for stream in plan.streams:
        if stream.name == name:
            roles.setdefault("senders", set()).update(stream.senders)
            roles.setdefault("receivers", set()).update(stream.receivers)
    stops = find_cluster_stops(plan.actions)
    for tool in plan.tools:
        if tool.name != name:
            continue
        roles["running nodes"] = {host for host in tool.hosts if is_running(stops, host, plan.duration_s)}
        if (fencing := getattr(tool, "fencing", None)) is not None:
            roles["nodes with fencing"] = set(tool.hosts if fencing.nodes is None else fencing.nodes)
    owners = {host.name: host.owner for host in plan.hosts}
    return {role: {owners.get(host, host) for host in hosts} for role, hosts in roles.items()}


def _demands(plan: Plan, name: str) -> dict[str, float]:
    demands: dict[str, float] = {}
    entries: list[PlanStream | PlanTool] = [*plan.streams, *plan.tools]
    for entry in entries:
        if entry.name != name:
            continue
        if size := getattr(entry, "size", None):
            demands["size"] = size
        if period_s := getattr(entry, "period_s", None) or getattr(entry, "interval_s", None):
            demands["rate"] = 1 / period_s
    if groups := {stream.group for stream in plan.streams if stream.name == name}:
        demands["number of groups"] = len(groups)
    return demands
