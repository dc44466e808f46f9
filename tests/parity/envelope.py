"""What the model says for certain of a scenario, and where a lab says otherwise.

Chance decides when hosts answer, and at times who does. So the model runs with several seeds: what is the
same in all of them, and was for ``tolerance_s`` before and is for as long after, does not hang on luck. A lab
that differs there has parted from the model. What differs among the model's own runs is not compared.

A fact is a line of a table, a querier, a mode, or how often a receiver gets a sender's datagrams; each is a
value that changes at times. Nothing is asserted here.
"""

import math
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise
from random import Random

from _mcast.analysis.comparison.tables import groups_of_bridges
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import HostDisturbance, Mode, Phase, Record, TableUpdate
from _mcast.engine.common.base import Options
from _mcast.engine.model import ModelBackend
from _mcast.engine.netns.hosts.router import WIRE_RESPONSE_S
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import HostQuerier, Plan
from _mcast.scenario.profiles import DataPlane

TOLERANCE_REAL_S = 0.05
"""How far apart in this machine's time the same things may happen in a lab and in the model."""
SEEDS, SEEDS_IN_DOUBT = 8, 64
"""How many runs of the model an envelope has, and one that must confirm a parting."""
_KNOWN_WITHIN_REAL_S = (0.03, 0.01)
"""A join is known so soon, on a busy machine and on an idle one, where nothing is in doubt."""
_LATE_REAL_S = 0.02
"""So much later each a lab's first queries may come ..."""
_LATE_SHARE = 0.45
"""... or by this share of the time that it took to settle: a busy machine starts its switches one by one."""
_DRIFT = 0.002
"""By how much a device's clock may be wrong."""
_BLIP_S = 0.5
"""What lasts shorter, in the customer's seconds, is no difference in what is delivered."""
_OPEN_VSWITCH_S = 5.0
"""The daemon counts whole seconds of a clock that is put forward, and ages what it has at its next turn."""
_LATE_TIMERS = 0.125
"""Linux bridge timers fire up to an eighth of their interval late (docs/internals/kernel-quirks.md)."""

Value = str | int | bool | None
Course = list[tuple[float, Value]]
"""The times at which a fact took a value, in their order. Before the first one it is None."""
Facts = dict[str, Course]


@dataclass(frozen=True, slots=True, kw_only=True)
class Parting:
    """A fact that is one thing in the lab and another in every run of the model, at a certain moment."""

    at_s: float
    fact: str
    lab: Value
    model: Value

    def __str__(self) -> str:
        return f"{self.at_s:.1f} s  {self.fact}: lab {_text(self.lab)}, model {_text(self.model)}"


def _text(value: Value) -> str:
    return "none" if value is None else str(value)


def partings(plan: Plan, lab: Iterable[Record], *, seeds: int = SEEDS) -> tuple[Parting, ...]:
    """Everything in which a lab parts from the model, the earliest first."""
    seen = tuple(lab)
    plan = as_held(plan)
    tolerance_s = _tolerance_s(plan, seen)
    observed = facts_of(plan, seen)
    settles_in_s = _settles_in_s(plan, seen)
    computed = [facts_of(plan, predicted(plan, seed, settles_in_s)) for seed in range(seeds)]
    times = (0.0, *sorted({action.at_s for action in plan.actions}), plan.duration_s)
    names = dict.fromkeys(name for facts in (observed, *computed) for name in facts)
    changes = {
        at_s
        for facts in computed
        for name, course in facts.items()
        if _is_of_tables(name)
        for at_s, _ in course
    }
    of_deliveries = tuple(sorted({*times, *(at_s for at_s in changes if 0 < at_s < plan.duration_s)}))
    tables = [course for name, course in observed.items() if _is_of_tables(name)]
    gaps = [blip for course in tables for blip in _blips(course, tolerance_s)]
    found: list[Parting] = []
    for name in names:
        courses = [facts.get(name, []) for facts in computed]
        course = observed.get(name, [])
        if _is_of_tables(name):
            course, at = _without_blips(course, tolerance_s), times
        else:
            course, at = _without_blips(_without_gaps(course, gaps, tolerance_s), _BLIP_S), of_deliveries
        parting = _first(name, course, courses, at, tolerance_s)
        if parting is not None:
            found.append(parting)
    return tuple(sorted(found, key=lambda parting: parting.at_s))


def _joining_in_another_order(plan: Plan, chance: Random) -> Plan:
    """The plan with another seed, whose hosts start and join in another order, as in a lab."""

    def shuffled[Shuffled](found: tuple[Shuffled, ...]) -> tuple[Shuffled, ...]:
        return tuple(chance.sample(found, len(found)))

    streams = (replace(stream, receivers=shuffled(stream.receivers)) for stream in plan.streams)
    changed = replace(plan, seed=chance.randrange(1 << 30), streams=shuffled(tuple(streams)))
    return replace(changed, hosts=shuffled(plan.hosts))


def _by_other_clocks(plan: Plan, chance: Random) -> Plan:
    """The plan with a clock for each device that runs a little fast or slow: so nothing is due together.

    What two devices do at one moment by the plan, a lab does in one order or the other.
    """
    names = (device.name for device in (*plan.switches, *plan.hosts))
    pace = {name: 1 + chance.uniform(-_DRIFT, _DRIFT) for name in names}

    def paced(behaviour: ByProtocol[SnoopingConfig], name: str) -> ByProtocol[SnoopingConfig]:
        return behaviour.each(lambda config: config.scaled(pace[name]))

    def paced_querier(querier: HostQuerier, name: str) -> HostQuerier:
        return replace(querier, config=querier.config.scaled(pace[name]))

    return replace(
        plan,
        switches=tuple(replace(one, behaviour=paced(one.behaviour, one.name)) for one in plan.switches),
        hosts=tuple(
            replace(one, querier=one.querier.each(partial(paced_querier, name=one.name)))
            for one in plan.hosts
        ),
        actions=tuple(
            replace(one, behaviour=paced(one.behaviour, one.target)) if one.target in pace else one
            for one in plan.actions
        ),
    )


def _settles_in_s(plan: Plan, lab: Iterable[Record]) -> float:
    """How long a lab took from switching everything on to the scenario's zero, in the customer's seconds."""
    phases = {record.name: record.real_s for record in lab if isinstance(record, Phase)}
    if not {"settle", "run"} <= phases.keys():
        return 0.0
    return (phases["run"] - phases["settle"]) * plan.speed


def as_held(plan: Plan) -> Plan:
    """The plan with the times that a lab does not divide by its speed.

    How long a host's querier waits after a leave is at least a tenth of a second on the wire. What a query of
    IGMPv1 leaves hosts to answer the kernel's bridge takes for ten seconds of its own.
    """

    def held(querier: HostQuerier) -> HostQuerier:
        config = querier.config
        least_s = max(config.last_member_interval_s, WIRE_RESPONSE_S[config.dialect] * plan.speed)
        return replace(querier, config=replace(config, last_member_interval_s=least_s))

    hosts = (replace(host, querier=host.querier.each(held)) for host in plan.hosts)
    genuine = {one.name for one in plan.switches if one.data_plane is DataPlane.LINUX_BRIDGE}

    def slow(behaviour: ByProtocol[SnoopingConfig]) -> ByProtocol[SnoopingConfig]:
        igmp = behaviour[Dialect.IGMP]
        return behaviour | {Dialect.IGMP: replace(igmp, v1_response_s=igmp.v1_response_s * plan.speed)}

    switches = (
        replace(one, behaviour=slow(one.behaviour)) if one.name in genuine else one for one in plan.switches
    )
    actions = (
        replace(one, behaviour=slow(one.behaviour)) if one.behaviour and one.target in genuine else one
        for one in plan.actions
    )
    return replace(plan, hosts=tuple(hosts), switches=tuple(switches), actions=tuple(actions))


def _is_of_tables(name: str) -> bool:
    """Whether a fact is one of a switch's; deliveries hang on all of these."""
    return " heard by " not in name and " at the interface of " not in name


def _without_blips(course: Course, longest_s: float) -> Course:
    """A course without what was so only for a moment, as where two things were due together.

    An entry that ages and is reported anew may be gone for as long as either may come too early or too late.
    """
    kept: Course = []
    for index, (at_s, value) in enumerate(course):
        if index + 1 < len(course) and course[index + 1][0] - at_s < longest_s:
            continue
        if not kept or kept[-1][1] != value:
            kept.append((at_s, value))
    return kept


def _blips(course: Course, longest_s: float) -> Iterator[tuple[float, float]]:
    """From when until when a course had a value only for a moment."""
    for (at_s, _), (until_s, _) in pairwise(course):
        if until_s - at_s < longest_s:
            yield at_s, until_s


def _without_gaps(course: Course, gaps: Sequence[tuple[float, float]], tolerance_s: float) -> Course:
    """The course of a delivery without what a table did that was wrong for a moment.

    A membership that is as long as hosts may take to renew it ages now and then in a lab, whose hosts answer
    some thousandths of a second late.
    """
    kept: Course = []
    for index, (at_s, value) in enumerate(course):
        until_s = course[index + 1][0] if index + 1 < len(course) else math.inf
        if any(start_s <= at_s and until_s < end_s + tolerance_s for start_s, end_s in gaps if at_s < end_s):
            continue
        if not kept or kept[-1][1] != value:
            kept.append((at_s, value))
    return kept


def predicted(plan: Plan, seed: int, settles_in_s: float = 0.0) -> tuple[Record, ...]:
    """The records of the model with another chance, and queriers that started so long before the scenario.

    A lab does not tell when in that time the nodes joined: in every other run it is late. Nor does it do
    everything at once: the first queries come at any time of it, and in every fourth run one after the other.
    """
    settles_in_s -= seed // 2 % 3 * max(_LATE_REAL_S * plan.speed, _LATE_SHARE * settles_in_s)
    known_within_s = _KNOWN_WITHIN_REAL_S[seed // 4 % 2] * plan.speed
    joins_after_s = max(0.0, settles_in_s - known_within_s) if seed % 2 else 0.0
    records: list[Record] = []
    changed = _by_other_clocks(_joining_in_another_order(plan, Random(seed)), Random(seed)) if seed else plan
    apart_s = _LATE_REAL_S * plan.speed if seed % 4 == 2 else 0.0
    backend = ModelBackend(settles_in_s, joins_after_s, plan.speed, apart_s)
    backend.run(changed, Options(folder=plan.file.parent), records.append)
    return tuple(records)


def facts_of(plan: Plan, records: Sequence[Record]) -> Facts:
    """The course of every fact in the records of a run."""
    facts: Facts = {}
    genuine = {switch.name for switch in plan.switches if switch.data_plane is not DataPlane.EMULATED}
    bridges_own = frozenset(groups_of_bridges(plan))
    queriers: dict[str, dict[str, None]] = {}
    for record in sorted(
        (one for one in records if isinstance(one, TableUpdate | Mode)), key=lambda one: one.at_s
    ):
        match record:
            case Mode():
                if record.switch not in genuine:  # those tell what is configured, not what they do
                    text = f"snooping {record.snooping}, unregistered {record.unregistered}"
                    _note(facts, f"{record.switch}: mode of {record.protocol}", record.at_s, text)
            case TableUpdate(table="querier"):
                name = f"{record.switch}: querier of {record.protocol}"
                known = queriers.setdefault(name, {})
                if record.present:
                    known[record.address] = None
                else:
                    known.pop(record.address, None)
                _note(facts, name, record.at_s, next(reversed(known), None))
            case TableUpdate(table="member", port=""):
                pass  # Open vSwitch does not show them
            case TableUpdate(table="member") if record.group in bridges_own:
                pass
            case TableUpdate(table="member"):
                name = f"{record.switch}: {record.group} on {record.port}"
                _note(facts, name, record.at_s, (record.filter or "every source") if record.present else None)
            case TableUpdate():
                name = f"{record.switch}: {record.protocol} router port {record.port}"
                _note(facts, name, record.at_s, "there" if record.present else None)
    facts.update(_deliveries(plan, records))
    return facts


def _note(facts: Facts, name: str, at_s: float, value: Value) -> None:
    course = facts.setdefault(name, [])
    if course and course[-1][0] == at_s:
        course.pop()
    course.append((at_s, value))


def _deliveries(plan: Plan, records: Iterable[Record]) -> Iterator[tuple[str, Course]]:
    history = History(records, plan)
    for stream in plan.streams:
        for sender in stream.senders:
            flow = history.flow(stream.number, sender)
            for what, rows in (("heard by", flow.heard), ("at the interface of", flow.flooded)):
                for host, row in rows.items():
                    course: Course = []
                    for number, count in enumerate(row):
                        if not course or course[-1][1] != (count or None):
                            course.append((stream.sent_at(number), count or None))
                    yield f"{stream.name} ({stream.cast.value}) of {sender} {what} {host}", course


def _tolerance_s(plan: Plan, lab: Iterable[Record]) -> float:
    """In the customer's seconds: what any machine is late, and what this one was."""
    late_s = max((record.late_s for record in lab if isinstance(record, HostDisturbance)), default=0.0)
    tolerance_s = TOLERANCE_REAL_S * plan.speed + late_s
    bridges = [switch for switch in plan.switches if switch.data_plane is DataPlane.LINUX_BRIDGE]
    slack = (
        _LATE_TIMERS * max(igmp.membership_interval_s, igmp.other_querier_interval_s)
        for igmp in (one.behaviour[Dialect.IGMP] for one in bridges)
    )
    daemons = any(switch.data_plane is DataPlane.OPENVSWITCH for switch in plan.switches)
    return tolerance_s + max(slack, default=0.0) + (_OPEN_VSWITCH_S if daemons else 0.0)


def _first(
    name: str, lab: Course, courses: Sequence[Course], times: Sequence[float], tolerance_s: float
) -> Parting | None:
    """The first moment at which the lab contradicts what all runs of the model agree on."""
    for start_s, end_s, value in _agreed(courses, times):
        from_s, until_s = start_s + tolerance_s, end_s - tolerance_s
        if from_s >= until_s:
            continue
        at = bisect_right(lab, from_s, key=lambda change: change[0])
        if (seen := lab[at - 1][1] if at else None) != value:
            return Parting(at_s=from_s, fact=name, lab=seen, model=value)
        for at_s, seen in lab[at:]:
            if at_s >= until_s:
                break
            if seen != value:
                return Parting(at_s=at_s, fact=name, lab=seen, model=value)
    return None


def _agreed(courses: Sequence[Course], times: Sequence[float]) -> Iterator[tuple[float, float, Value]]:
    """Stretches in which all courses have one value, and no step was taken: (start, end, value)."""
    changes = {at_s for course in courses for at_s, _ in course if times[0] < at_s < times[-1]}
    ordered = sorted(changes | set(times))
    at = [0] * len(courses)
    for start_s, end_s in pairwise(ordered):
        values = []
        for index, course in enumerate(courses):
            while at[index] < len(course) and course[at[index]][0] <= start_s:
                at[index] += 1
            values.append(course[at[index] - 1][1] if at[index] else None)
        if all(value == values[0] for value in values):
            yield start_s, end_s, values[0]
