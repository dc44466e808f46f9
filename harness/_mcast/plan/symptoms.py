"""Find the expectations of a fault that state its symptoms, and transfer them to the plan of a fix."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from .control_scope import peers_of, receiver_periods, running_nodes
from .types.model import (
    Audience,
    Expectation,
    ExpectCluster,
    ExpectConnections,
    ExpectDelivery,
    ExpectFound,
    ExpectLoad,
    ExpectMatrix,
    ExpectProgram,
    ExpectQueries,
    ExpectReport,
    ExpectSilence,
    ExpectStop,
    ExpectTables,
    Plan,
)
from .types.programs import ProgramCheck


@dataclass(frozen=True, slots=True, kw_only=True)
class Part:
    """An expectation that is limited to one host, or to one cluster.

    ``name`` is the traffic entry or the program. ``aspect`` distinguishes independent results of that entry.
    """

    expectation: Expectation
    name: str
    hosts: tuple[str, ...]
    aspect: str = ""

    @property
    def key(self) -> tuple[str, str, tuple[str, ...]]:
        """The identity of the checked result, which is the same in all variants."""
        return self.name, self.aspect, () if isinstance(self.expectation, ExpectCluster) else self.hosts


def split_by_host(expectation: Expectation, plan: Plan) -> Iterator[Part]:
    """Yield the part of an expectation for each host that it checks."""

    def part(limited: Expectation, name: str, host: str, aspect: str = "") -> Part:
        return Part(expectation=limited, name=name, hosts=(host,), aspect=aspect)

    match expectation:
        case ExpectCluster():
            cluster = plan.tool(expectation.tool)
            yield Part(expectation=expectation, name=cluster.name, hosts=cluster.hosts)
        case ExpectTables():
            yield part(expectation, "the tables", expectation.switch)
        case ExpectConnections():
            pairs = next(entry.pairs for entry in plan.connections if entry.name == expectation.name)
            for sender, receiver in (pair for pair in pairs if pair not in expectation.excepted):
                others = tuple(pair for pair in pairs if pair != (sender, receiver))
                yield part(replace(expectation, excepted=others), expectation.name, receiver, sender)
        case ExpectQueries() | ExpectProgram():
            if getattr(expectation, "check", None) is not ProgramCheck.KEEPS_RUNNING:  # it is implicit
                name = getattr(expectation, "program", "the queries")
                yield from (
                    part(replace(expectation, hosts=(host,)), name, host) for host in expectation.hosts
                )
        case ExpectFound() | ExpectReport():
            name, cast = plan.tool(expectation.tool).name, getattr(expectation, "cast", "")
            for host in (host for host in expectation.hosts if peers_of(expectation) != (host,)):
                yield part(replace(expectation, hosts=(host,)), name, host, cast)
        case _:
            subject = expectation.subject
            stream = plan.stream(subject.streams[0])
            for host in receiver_periods(subject, plan):
                if subject.senders != (host,):
                    limited = replace(expectation, subject=replace(subject, only=(host,)))
                    yield part(limited, stream.name, host, stream.cast.value)


def find_symptoms(fault: Plan) -> list[Part]:
    """Return the parts of a fault's expectations that state a harm.

    A switch's tables, a number of queries and a program's output can be either a symptom or a circumstance.
    They count if the fault states no other harm.
    """
    parts = [part for expectation in fault.expectations for part in split_by_host(expectation, fault)]
    harms = [part for part in parts if states_harm(part, fault)]
    neutral = ExpectTables | ExpectQueries | ExpectProgram
    return harms or [part for part in parts if isinstance(part.expectation, neutral)]


def states_harm(part: Part, plan: Plan) -> bool:  # noqa: PLR0911  one return per kind of expectation
    """Return whether a part of an expectation requires a harm, such as a loss or an outage."""
    expectation = part.expectation
    match expectation:
        case ExpectCluster():
            return states_cluster_harm(expectation, plan)
        case ExpectConnections():
            return expectation.must_fail
        case ExpectFound():
            return not expectation.others
        case ExpectReport():
            has_loss = has_minimum(expectation.loss) or expectation.last_s is not None
            return has_loss or has_minimum(expectation.duplicates) or bool(expectation.status)
        case ExpectProgram():
            return expectation.check is ProgramCheck.EXITS and expectation.status != 0
        case ExpectLoad():
            return expectation.share_at_least > 0
        case ExpectDelivery() | ExpectMatrix() | ExpectSilence() | ExpectStop():
            members = receiver_periods(replace(expectation.subject, audience=Audience.MEMBERS), plan)
            return part.hosts[0] in members and _states_datagram_harm(expectation, part.hosts[0])
    return False


def _states_datagram_harm(expectation: Expectation, member: str) -> bool:
    match expectation:
        case ExpectDelivery():
            is_late = any(bounds.at_least_s for bounds in expectation.delay_bounds.values())
            counts = (expectation.duplicates, expectation.reordered)
            return expectation.loss_at_least > 0 or is_late or any(map(has_minimum, counts))
        case ExpectMatrix():
            return any(member not in (sender, *receivers) for sender, receivers in expectation.hears)
        case ExpectSilence():
            return expectation.at_least_s > 0
    return True


def states_cluster_harm(check: ExpectCluster, plan: Plan) -> bool:
    """Return whether an expectation requires an outage or a loss of redundancy."""
    running = set(running_nodes(check, plan))
    lists = [ring for _, ring in check.members or ()]
    if check.quorate is not None:
        lists.append(check.quorate)
    omits_node = any(not running <= set(nodes) for nodes in lists)
    return omits_node or requires_disturbance(check) or check.link_down or check.device_votes is False


def requires_disturbance(check: ExpectCluster) -> bool:
    """Return whether an expectation requires an outage, and so evidently means only the final state."""
    if check.fenced or check.whole is False:
        return True
    return has_minimum(check.new_rings) or has_minimum(check.longest_pause_s)


def has_minimum(bounds: tuple[float, float] | None) -> bool:
    """Return whether the bounds of an expectation exclude zero."""
    return bounds is not None and bounds[0] > 0


def in_plan(expectation: Expectation, fault: Plan, fix: Plan) -> Expectation | None:  # noqa: PLR0911  one per kind
    """Return an expectation of a fault with the stream and tool numbers of a fix.

    Return None if the fix lacks the traffic, the program or the device.
    """
    match expectation:
        case ExpectCluster() | ExpectFound() | ExpectReport():
            own = fault.tool(expectation.tool)
            hosts = set(getattr(expectation, "hosts", ()))
            for tool in fix.tools:
                if (tool.name, tool.program) == (own.name, own.program) and hosts <= set(tool.parties):
                    return replace(expectation, tool=tool.number)
            return None
        case ExpectConnections():
            own_pairs = next(entry.pairs for entry in fault.connections if entry.name == expectation.name)
            for entry in fix.connections:
                if entry.name == expectation.name:
                    added = (pair for pair in entry.pairs if pair not in own_pairs)
                    return replace(expectation, excepted=(*expectation.excepted, *added))
            return None
        case ExpectTables():
            devices = {switch.name for switch in fix.switches} | {host.name for host in fix.querying_hosts}
            return expectation if expectation.switch in devices else None
        case ExpectQueries():
            return expectation if set(expectation.hosts) <= {host.name for host in fix.hosts} else None
        case ExpectProgram():
            return expectation if any(item.name == expectation.program for item in fix.programs) else None
    first = fault.stream(expectation.subject.streams[0])
    numbers = tuple(item.number for item in fix.streams if (item.name, item.cast) == (first.name, first.cast))
    return replace(expectation, subject=replace(expectation.subject, streams=numbers)) if numbers else None
