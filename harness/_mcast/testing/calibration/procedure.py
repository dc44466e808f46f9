"""The order of a calibration's experiments, and the long experiments that measure timers.

A switch remembers queriers and router ports for minutes, and a calibration cannot reset it. The procedure
therefore listens before it sends any query, and turns further ports into router ports only at the end.
"""

import math
from collections.abc import Callable, Mapping
from contextlib import suppress
from enum import Enum
from functools import partial
from ipaddress import IPv4Address
from itertools import permutations
from typing import Any

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.wire.membership import Address, Query
from .bench import Bench, Experiment, InconclusiveError
from .observations import (
    IGNORED_QUERIES,
    Expiry,
    Observations,
    Role,
    Round,
    Sample,
    Silence,
    Snapshot,
    TimerSamples,
)
from .timers import Timers
from .trials import FAST_QUERY_INTERVAL_S, Trials

MAX_TIMER_S = 310.0
"""The longest timer that a calibration waits for by default. No built-in profile has a longer timer."""

_RESPONSE_S = 10.0
_QUERY_INTERVAL_S = 125.0
_RENEWAL_S = 3.0
_RECOVERY_S = 1.3
_SETTLE_S = _RESPONSE_S + 2
"""The time for which a switch may keep flooding after the first query, with a margin."""
_STAGGER = 0.115
"""The span of the start times of a timer's samples, as a fraction of the longest timer."""
_MEMBERSHIP_SAMPLES = 16
_COARSE, _FINE = 0.025, 0.003
_TIME_LIMIT = 3.8
"""The time by which repeated experiments must end, as a multiple of the longest timer."""
_MAX_SILENCES = 5
_SNAPSHOT_S = 4.0
"""The time to notice a change and take a snapshot, with a margin."""


class Stage(Enum):
    """The stages of a calibration, in order."""

    LISTENING = "observing the switch without sending queries"
    TRIALS = "testing forwarding, reports and leaves"
    ROUTER_TIMERS = "waiting for router ports and the querier to expire"
    MEMBERSHIP = "waiting for members to expire"
    REPETITIONS = "repeating the timers that are still imprecise"
    ROUTER_LEARNING = "testing the learning of router ports"


class Procedure:
    """A calibration of one switch. ``observations`` holds the results so far at any time."""

    def __init__(self, bench: Bench, max_timer_s: float = MAX_TIMER_S) -> None:
        self.bench = bench
        self.observations = Observations(ports=bench.ports, messages=bench.messages)
        self.stage = Stage.LISTENING
        self.is_finished = False
        self._stage_started_s = 0.0
        self._max_timer_s = max_timer_s
        self._stagger_s = max_timer_s * _STAGGER
        timer_s = max_timer_s + self._stagger_s
        self._durations_s = {
            Stage.LISTENING: timer_s + 10,
            Stage.TRIALS: 80.0,
            Stage.ROUTER_TIMERS: timer_s + 30,
            Stage.MEMBERSHIP: timer_s + _SETTLE_S,
            Stage.REPETITIONS: 0.0,
            Stage.ROUTER_LEARNING: 20.0,
        }
        self._router, self._member, self._bystander = bench.ports[:3]
        self._version = 2
        self._groups = {port: bench.new_group() for port in bench.ports}
        self._unregistered = bench.new_group()

    @property
    def remaining_s(self) -> float:
        """An estimate of the time until the end of the calibration."""
        stages = list(Stage)
        later_s = sum(self._durations_s[stage] for stage in stages[stages.index(self.stage) + 1 :])
        return later_s + max(0.0, self._stage_started_s + self._durations_s[self.stage] - self.bench.now)

    def run(self) -> Experiment[None]:
        """Run the stages. A stage that is inconclusive as a whole ends the calibration."""
        yield from self._attempt(self._stages())
        self.is_finished = True

    def _stages(self) -> Experiment[None]:
        seen, end_s = self.observations, self.bench.now + _TIME_LIMIT * self._max_timer_s
        self._enter(Stage.LISTENING)
        yield from self._listen()
        self._enter(Stage.TRIALS)
        if not (yield from self._run_trials()):
            return
        self._enter(Stage.ROUTER_TIMERS)
        seen.router = self._router
        yield from self._time_silence(seen.silences[0], self._stagger_s, self._max_timer_s)
        seen.expired = yield from self._snapshot()
        seen.silences[0].until_s = self.bench.now
        yield from self._attempt(self._query_from_zero())
        if self._durations_s[Stage.MEMBERSHIP]:
            self._enter(Stage.MEMBERSHIP)
            yield from self._attempt(self._time_membership_with_querier())
        yield from self._repeat_silence(end_s)
        self._enter(Stage.ROUTER_LEARNING)
        yield from self._as_querier(self._learn_router_ports())
        seen.is_complete = True

    def _enter(self, stage: Stage) -> None:
        self.stage, self._stage_started_s = stage, self.bench.now

    def _attempt[Result](self, experiment: Experiment[Result]) -> Experiment[Result | None]:
        """Run an experiment. If it is inconclusive, record the reason and return None."""
        try:
            return (yield from experiment)
        except InconclusiveError as error:
            problem = f"while {self.stage.value}: {error}"
            if problem not in self.observations.problems:
                self.observations.problems.append(problem)
            return None

    # --- building blocks ------------------------------------------------------------------------------------

    def _snapshot(self) -> Experiment[Snapshot]:
        """Let each port join a separate group, and find the ports that receive the other ports' groups."""
        bench, ports = self.bench, self.bench.ports
        # The state may change in the middle of a snapshot, and a rate limit may drop reports. A snapshot is
        # therefore repeated more slowly if it is inconsistent, or if one of the first reports had no effect.
        for gap_s in (0.0, 0.3, 0.7, 1.5):
            reached = {}
            for port, group in self._groups.items():
                if gap_s:
                    yield from bench.sleep(gap_s)
                bench.join(port, group)
            yield from bench.wait_for_switch()
            for port, group in self._groups.items():
                reached[port] = yield from bench.reach(group, ports)
            unregistered = yield from bench.reach(self._unregistered, ports)
            routers = frozenset(ports).intersection(*(found | {port} for port, found in reached.items()))
            # The groups of router ports are ignored, because Open vSwitch learns no members on these ports.
            hosts = [port for port in ports if port not in routers]
            if not gap_s and any(reached[port] == unregistered for port in hosts or ports):
                continue
            if not unregistered and not any(reached.values()):
                return Snapshot(
                    prunes=False, routers=frozenset(ports), unregistered=unregistered, is_blocked=True
                )
            if all(reached[port] == routers | {port} for port in hosts):
                return Snapshot(prunes=bool(hosts), routers=routers, unregistered=unregistered)
        raise InconclusiveError(
            "the switch does not deliver groups to exactly their members and router ports; it may "
            "limit the IGMP rate or the number of groups, or accept only reports from its --subnet"
        )

    def _assign_roles(self, state: Snapshot) -> bool:
        """Keep the member and the bystander off router ports. Return False if that is impossible."""
        hosts = [port for port in self.bench.ports if port not in state.routers]
        if len(hosts) < 2:
            return False
        self._member, self._bystander = hosts[-2:]
        self._router = (hosts[:-2] or [port for port in self.bench.ports if port in state.routers])[0]
        return True

    def _trials(self) -> Trials:
        return Trials(
            self.bench,
            member=self._member,
            bystander=self._bystander,
            router=self._router,
            version=self._version,
        )

    def _measure_latency(self) -> Experiment[None]:
        yield from self._trials().measure_latency()
        self.observations.latency_s = self.bench.latency_s

    def _other_queriers(self) -> set[Address]:
        """Return the sources of the queries that arrived before the calibration sent any."""
        until_s = self.observations.querying_from_s or math.inf
        queries = self.observations.general_queries(-math.inf, until_s)
        return {received.frame.source for received in queries}

    def _query(
        self,
        group: Address | None = None,
        response_s: float = _RESPONSE_S,
        *,
        port: str = "",
        source: Address | None = None,
    ) -> None:
        """Send an IGMP query, by default from the router port and with an address that wins the election."""
        bench, port = self.bench, port or self._router
        if source is None:
            lower = [int(other) - 1 for other in self._other_queriers() if int(other) > 1]
            source = IPv4Address(min([int(bench.address(self._router)), *lower]))
        query = Query(
            group=group,
            max_response_s=response_s,
            version=self._version,
            robustness=2 if self._version == 3 else 0,
            query_interval_s=_QUERY_INTERVAL_S if self._version == 3 else 0,
        )
        bench.send(port, bench.frame(port, query, source=source))

    def _keep_querier(self) -> None:
        self._query(response_s=1.0)
        for version in (2, 1):
            message = Query(version=version, max_response_s=1.0)
            self.bench.send(self._router, self.bench.frame(self._router, message, Dialect.MLD), copies=1)

    def _as_querier[Result](self, experiment: Experiment[Result]) -> Experiment[Result]:
        """Run an experiment while the router port sends frequent IGMP and MLD queries."""
        return self.bench.repeating(self._keep_querier, FAST_QUERY_INTERVAL_S, experiment)

    def _watch(
        self, group: Address, sender: str, expected: Mapping[str, bool], **polling: Any
    ) -> Experiment[Sample]:
        """Time the effect of the stimulus that was just sent. ``polling`` is passed to ``Bench.watch``."""
        bench, since_s = self.bench, self.bench.now
        yield from bench.wait_for_switch()
        change = yield from bench.watch(group, sender, expected, since_s=since_s, **polling)
        return Sample(since_s=since_s, change=change)

    def _watch_member(
        self, group: Address, ports: tuple[str, str, str], **polling: Any
    ) -> Experiment[Sample]:
        """Join a group, and time the membership. A join that has no effect is repeated.

        ``ports`` are the member, the sender and a port that must not receive the group.
        """
        member, sender, other = ports
        for attempt in range(4):
            if attempt:
                yield from self.bench.sleep_randomly(0.0, attempt)
            self.bench.join(member, group)
            sample = yield from self._watch(group, sender, {member: True, other: False}, **polling)
            if sample.change.earliest_s:
                break
        return sample

    def _expiry(self, sample: Sample) -> Experiment[Expiry]:
        return Expiry(since_s=sample.since_s, change=sample.change, state=(yield from self._snapshot()))

    def _canary(
        self, timer: TimerSamples, ports: tuple[str, str, str], resolution: float, proceed: Callable[[], bool]
    ) -> Experiment[None]:
        """Watch a membership that is renewed regularly, for as long as ``proceed`` returns True."""
        bench = self.bench
        group, renewed_s = bench.new_group(), bench.now

        def renew() -> bool:
            nonlocal renewed_s
            if bench.now >= renewed_s + _RENEWAL_S:
                bench.join(ports[0], group)
                renewed_s = bench.now
            return proceed()

        limit_s = (self._max_timer_s + self._stagger_s) + 2
        sample = yield from self._watch_member(
            group, ports, limit_s=limit_s, resolution=resolution, proceed=renew
        )
        timer.canary = yield from self._expiry(sample)

    # --- stages ---------------------------------------------------------------------------------------------

    def _listen(self) -> Experiment[None]:
        """Wait for queries and for the state of earlier queriers to expire, and time members if possible."""
        bench, seen, started_s = self.bench, self.observations, self.bench.now
        yield from self._measure_latency()  # ends the calibration at once if probes do not pass
        state = yield from self._attempt(self._snapshot())
        if state is not None and state.prunes and self._assign_roles(state):
            yield from self._time_membership()
        yield started_s + self._max_timer_s
        if self._other_queriers():
            self._durations_s[Stage.ROUTER_TIMERS] += self._max_timer_s / 2
            yield started_s + 1.25 * self._max_timer_s  # three queries at the standard interval
        seen.quiet = yield from self._snapshot()
        seen.listened_s, seen.listened_until_s = bench.now - started_s, bench.now
        seen.has_other_hosts |= bench.saw_pim_router
        self._assign_roles(seen.quiet)
        seen.leaving_port = self._member
        seen.leave_queries = yield from self._trials().queries_after_leaves()

    def _time_membership(self) -> Experiment[None]:
        """Time members on separate groups, whose start times cover the phases of the switch's clock.

        Two ports share the samples, because some switches limit the groups of a port to 32.
        """
        bench, ports = self.bench, (self._member, self._bystander)
        timers = {port: TimerSamples() for port in ports}
        ended: list[Sample] = []

        def sample(number: int) -> Experiment[None]:
            # The gaps between the samples shrink, so that they suit both slow and fast clocks.
            yield from bench.sleep(self._stagger_s * (1 - (1 - number / (_MEMBERSHIP_SAMPLES - 1)) ** 2))
            group, member, other = bench.new_group(), ports[number % 2], ports[1 - number % 2]
            result = yield from self._watch_member(
                group,
                (member, self._router, other),
                limit_s=self._max_timer_s,
                resolution=_FINE,
                is_paused=lambda: number > 0 and not ended,  # no sample expires before the first
            )
            ended.append(result)

        def is_running() -> bool:
            if len(ended) < _MEMBERSHIP_SAMPLES:
                return True
            last_s = ended[-1].since_s + ended[-1].change.earliest_s
            return bench.now < last_s + _COARSE * self._max_timer_s * 2

        experiments = [
            self._canary(timers[member], (member, self._router, other), _COARSE, is_running)
            for member, other in permutations(ports)
        ]
        experiments += map(sample, range(_MEMBERSHIP_SAMPLES))
        yield from bench.together(*map(self._attempt, experiments))
        survived = all(timer.canary and not timer.canary.change.happened for timer in timers.values())
        valid = [result for result in ended if result.change.earliest_s]
        if survived and len(valid) == _MEMBERSHIP_SAMPLES:
            self.observations.membership = valid
            self._durations_s[Stage.MEMBERSHIP] = 0.0

    def _time_membership_with_querier(self) -> Experiment[None]:
        """Time members with as few queries as possible, because some switches count unanswered queries."""
        timer = self.observations.silences[0]
        expiries = [*timer.samples.values(), *([timer.canary] if timer.canary else [])]
        lifetime_s = min((expiry.change.earliest_s for expiry in expiries), default=0.0)
        interval_s = min(_QUERY_INTERVAL_S, max(FAST_QUERY_INTERVAL_S, 0.4 * lifetime_s))

        def experiment() -> Experiment[None]:
            yield from self.bench.sleep(_SETTLE_S)
            if (yield from self._snapshot()).routers & {self._member, self._bystander}:
                raise InconclusiveError("too few ports are free of router traffic")
            yield from self._time_membership()

        return self.bench.repeating(self._query, interval_s, experiment())

    def _run_trials(self) -> Experiment[bool]:
        """Become the querier, and run the trials twice. Return whether the switch prunes multicast."""
        seen = self.observations
        seen.querying_from_s = self.bench.now
        # Older queries come last, because they put a switch into a compatibility mode.
        for self._version in (3, 2, 1):
            if (yield from self._as_querier(self._accepts_version())):
                break
        else:
            self._version = 2
        for _ in range(3):
            if len(seen.rounds) < 2:
                yield from self._attempt(self._round())
        return any(results.state.prunes for results in seen.rounds)

    def _accepts_version(self) -> Experiment[bool]:
        yield from self.bench.sleep(_SETTLE_S + 1)  # ends between two queries
        yield from self._measure_latency()
        state = yield from self._snapshot()
        if not state.prunes or self._router not in state.routers:
            return False
        router = self._router
        if not self._assign_roles(state):
            others = " and ".join(sorted(state.routers - {router}))
            message = f"{others} is a router port; remove its static router port setting, or add an interface"
            raise InconclusiveError(message)
        self._router = router
        for _ in range(3):
            with suppress(InconclusiveError):
                return (yield from self._trials().joined(self._version)) == Role.REGISTERED
        return False

    def _round(self) -> Experiment[None]:
        """Run the trials. The second round swaps two roles, and varies the max response time if needed."""
        rounds = self.observations.rounds
        response_s = float(math.ceil(1 + self.bench.latency_s))
        if rounds and rounds[0].after_group_query and rounds[0].after_group_query.happened:
            response_s *= 2
        results = Round(state=(yield from self._as_querier(self._snapshot())), response_s=response_s)
        if results.state.is_blocked:
            message = "no group passes: snooping is off while the ports block unknown multicast"
            raise InconclusiveError(f"{message}, or {IGNORED_QUERIES}")
        routers = results.state.routers & {self._member, self._bystander, self._router}
        if results.state.prunes and routers != {self._router}:
            message = f"the switch does not treat {self._router}, and only that port, as a router port"
            raise InconclusiveError(message if self._router in routers else IGNORED_QUERIES)
        yield from self._trials().run(results, self._query, self._keep_querier)
        if (yield from self._as_querier(self._snapshot())) != results.state:
            raise InconclusiveError("the state of the switch changed during the trials")
        rounds.append(results)
        self._member, self._bystander = self._bystander, self._member

    def _time_silence(self, silence: Silence, stagger_s: float, limit_s: float) -> Experiment[None]:
        """Move the querier to a second port for ``stagger_s``, and then stop it for up to ``limit_s``.

        The first port thus expires while the switch still knows a querier and prunes multicast.
        """
        bench, quiet, group = self.bench, self.observations.quiet, self._groups[self._member]
        end_s = bench.now + stagger_s + _RECOVERY_S + limit_s

        def sample(port: str, querying_s: float) -> Experiment[None]:
            query = partial(self._query, port=port)
            yield from bench.repeating(query, FAST_QUERY_INTERVAL_S, bench.sleep(querying_s))
            yield from bench.sleep(_RECOVERY_S)  # a rate limit must not drop the query that starts the timer
            query()
            silence.from_s = bench.now
            result = yield from self._watch(
                group, self._member, {port: True}, limit_s=limit_s, resolution=_FINE, proceed=is_running
            )
            silence.samples[port] = yield from self._expiry(result)

        def is_running() -> bool:
            # Once the switch floods as it did at the start, only the second port has yet to expire.
            first, canary = silence.samples.get(self._router), silence.canary
            if first and canary and not canary.state.prunes and canary.state == quiet:
                return bench.now < min(end_s, silence.from_s + first.change.latest_s)
            return bench.now < end_s + 2

        def wait() -> Experiment[None]:
            while is_running():
                yield from bench.sleep(1.0)

        experiments = (
            sample(self._router, 0.0),
            sample(self._bystander, stagger_s),
            self._canary(silence, (self._router, self._bystander, self._member), _FINE, is_running),
            wait(),
        )
        renew = partial(bench.join, self._member, group)
        yield from bench.repeating(renew, _RENEWAL_S, bench.together(*map(self._attempt, experiments)))

    def _repeat_silence(self, end_s: float) -> Experiment[None]:
        """Sample the router port and querier timers again while they are imprecise and there is time."""
        bench, silences = self.bench, self.observations.silences
        snapshot_s = _SNAPSHOT_S + 1.5 * bench.latency_s
        while len(silences) < _MAX_SILENCES:
            timers = Timers(self.observations)
            if (length_s := timers.imprecise_s()) is None:
                return
            # The two ports must expire on different ticks, and each repetition needs another phase.
            tick_s = timers.expected_tick_s(length_s)
            stagger_s, limit_s = tick_s + snapshot_s, length_s + tick_s + snapshot_s
            duration_s = _SETTLE_S + tick_s + stagger_s + limit_s
            if bench.now + duration_s > end_s:
                return
            self._durations_s[Stage.REPETITIONS] = duration_s
            self._enter(Stage.REPETITIONS)
            yield from self._as_querier(bench.sleep_randomly(_SETTLE_S, _SETTLE_S + tick_s))
            silences.append(Silence())
            yield from self._time_silence(silences[-1], stagger_s, limit_s)
            silences[-1].until_s = bench.now

    def _query_from_zero(self) -> Experiment[None]:
        """Send queries from 0.0.0.0 while the switch knows no other querier than possibly its own."""
        bench, seen = self.bench, self.observations
        # Another querier needs more than its query interval to show whether it yields.
        duration_s = _SETTLE_S + (self._max_timer_s / 2 if self._other_queriers() else 0)

        def experiment() -> Experiment[None]:
            yield from bench.sleep(duration_s)
            seen.after_zero_query = yield from self._snapshot()
            seen.zero_queries_until_s = bench.now

        query = partial(self._query, response_s=1.0, source=Dialect.IGMP.unspecified)
        return bench.repeating(query, FAST_QUERY_INTERVAL_S, experiment())

    def _learn_router_ports(self) -> Experiment[None]:
        bench, seen = self.bench, self.observations
        stimuli: dict[str, Callable[[str], None]] = {
            "learn_router_from_pim": lambda port: bench.send_hello(port, hold_time_s=30),
            "learn_router_from_zero": lambda port: self._query(port=port, source=Dialect.IGMP.unspecified),
        }
        yield from bench.sleep(_SETTLE_S)
        state = yield from self._snapshot()
        for setting, stimulus in stimuli.items():
            port = next((port for port in bench.ports if port not in state.routers), None)
            if port is None:
                return
            yield from bench.repeating(partial(stimulus, port), 1.0, bench.sleep(2.5))
            state = yield from self._snapshot()
            seen.becomes_router[setting] = port in state.routers
