"""The timed faults of a replay, and the timeline steps that inject them."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from _mcast.algorithms import merged
from _mcast.analysis.verdicts.availability import Period
from _mcast.config.cluster import Transport
from _mcast.search.failures.components import Wire, wire_failures
from _mcast.search.failures.model import BlockingPort, Failure, FailureKind, StepData
from _mcast.testing.scenario_data import OneLine
from _mcast.testing.trial import duration
from _mcast_site.facts.triggers import TriggerKind
from _mcast_site.search.audit.returns import recovery_steps
from ..presentation.content import IncidentFactor, ReplayStep
from .network import ReplayNetwork
from .outcome import TIMESTAMP_S, ReplayClock

LOGGED, INFERRED = "logged", "inferred"
MIN_LENGTH_S = 0.5
"""The length of a fault whose start and end have the same timestamp."""
_PHASE_SHARE = 0.45
"""The share of the token timeout by which an outage varies: one ping interval, and one hold of the token."""
_INFERRED_SHARE = 0.25
"""The share of an inferred duration that is added to it when a remedy is tested."""
_UNANSWERED_JOIN_TOKENS = 2.5
"""The token timeouts after which the peers of a silent node have formed a ring without it."""
_BULK_BITS_PER_S = 100_000_000
PRIORITY_DSCP = "cs6"


@dataclass(frozen=True, slots=True, kw_only=True)
class Instant:
    """The start or the end of a fault, on the clock of the logs. ``location`` is the line that shows it."""

    time_s: float
    text: str
    is_logged: bool = False
    location: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Transfer:
    """A bulk flow between two nodes, which congests the link between two ``ends``."""

    sender: str
    receiver: str
    ends: tuple[str, str]


@dataclass(frozen=True, slots=True, kw_only=True)
class Episode:
    """A fault from its start to its end. The audit's ``failure`` holds its steps and their recovery.

    ``isolated`` names a node that loses all of its links, including those that a remedy adds. In a lab, the
    ``transfer`` replaces the steps, because only a lab has queues. ``excess_s`` is the time by which the
    logged length is taken to exceed the real length.
    """

    start: Instant
    end: Instant
    failure: Failure
    isolated: str = ""
    transfer: Transfer | None = None
    excess_s: float = 0.0

    @property
    def is_logged(self) -> bool:
        """Whether the logs state both times."""
        return self.start.is_logged and self.end.is_logged


@dataclass(frozen=True, slots=True, kw_only=True)
class Script:
    """One explanation of an incident: its trigger, and the faults that replay it."""

    trigger: IncidentFactor
    episodes: tuple[Episode, ...]

    @property
    def start_s(self) -> float:
        """The time of the first step."""
        return min(episode.start.time_s for episode in self.episodes)

    @property
    def has_transfer(self) -> bool:
        """Whether the model can only approximate the script."""
        return any(episode.transfer is not None for episode in self.episodes)

    @property
    def paused_nodes(self) -> set[str]:
        """The nodes on which the script pauses corosync."""
        nodes: set[str] = set()
        for episode in self.episodes:
            nodes.update(str(step["pause"]) for step in episode.failure.steps if "pause" in step)
        return nodes

    @property
    def is_pause(self) -> bool:
        """Whether the script only pauses corosync, and leaves the network intact."""
        return all("pause" in step for episode in self.episodes for step in episode.failure.steps)

    @property
    def is_planned(self) -> bool:
        """Whether the script only takes hosts away whose votes the cluster needs."""
        return self.trigger.kind in {TriggerKind.REBOOT, TriggerKind.QUORUM_SERVER_LOSS}

    @property
    def failure(self) -> Failure:
        """All faults as one failure, for which the audit can propose remedies."""
        kinds: list[FailureKind] = []
        devices: list[str] = []
        ports: list[BlockingPort] = []
        for episode in self.episodes:
            kinds += episode.failure.kinds
            devices += episode.failure.devices
            ports += episode.failure.blocking_ports
        return replace(
            self.episodes[0].failure,
            kinds=tuple(dict.fromkeys(kinds)),
            devices=tuple(dict.fromkeys(devices)),
            blocking_ports=tuple(dict.fromkeys(ports)),
        )

    def steps(self) -> tuple[ReplayStep, ...]:
        """Return the steps for the report."""
        steps = []
        for episode in self.episodes:
            for instant in (episode.start, episode.end):
                step = ReplayStep(
                    time_s=round(instant.time_s - self.start_s, 1),
                    text=instant.text,
                    origin=LOGGED if instant.is_logged else INFERRED,
                    location=instant.location,
                )
                steps.append(step)
        return tuple(sorted(dict.fromkeys(steps), key=lambda step: step.time_s))

    def with_inferred_ends_moved(self, offset_s: float) -> Script:
        """Return the script with each inferred end moved by an offset."""
        episodes = []
        for episode in self.episodes:
            end = episode.end
            if not end.is_logged:
                end = replace(end, time_s=max(end.time_s + offset_s, episode.start.time_s + MIN_LENGTH_S))
            episodes.append(replace(episode, end=end))
        return replace(self, episodes=tuple(episodes))


def link_failure(network: ReplayNetwork, wires: Sequence[Wire], *, keeps_carrier: bool) -> Failure:
    """Return the simultaneous failure of some physical links, with its recovery."""
    failures = []
    steps: list[StepData] = []
    devices: list[str] = []
    ports: list[BlockingPort] = []
    for wire in wires:
        down, silent = wire_failures(wire)
        failure = silent if keeps_carrier else down
        failures.append(failure)
        steps += failure.steps
        devices += wire.devices
        if not keeps_carrier:
            ports += network.blocking_ports(wire.devices, wire.ends)
    return replace(
        failures[0],
        steps=tuple(steps),
        recovery=recovery_steps(tuple(steps)),
        devices=tuple(devices),
        blocking_ports=tuple(ports),
    )


class Timetable:
    """The steps and the bulk flows of a script in one network, on the clock of a run.

    The first step is at ``first_s``. With ``has_margin``, each fault lasts as long as the uncertainty of its
    times allows.
    """

    def __init__(
        self, script: Script, network: ReplayNetwork, clock: ReplayClock, first_s: float, *, has_margin: bool
    ) -> None:
        self._network = network
        self.offset_s = first_s - clock.convert(script.start_s)
        """The difference between the clock of the run and the clock of the replay."""
        periods: dict[str, list[Period]] = {}
        episodes: dict[str, Episode] = {}
        for episode in script.episodes:
            start_s = clock.convert(episode.start.time_s) + self.offset_s
            end_s = max(clock.convert(episode.end.time_s) + self.offset_s, start_s + MIN_LENGTH_S)
            if has_margin:
                end_s += self._margin_s(episode, end_s - start_s)
            else:
                start_s = min(start_s + episode.excess_s, end_s - MIN_LENGTH_S)
            # Overlapping faults of one component become one fault, because a link cannot go down twice.
            key = repr(episode.failure.steps)
            periods.setdefault(key, []).append((start_s, end_s))
            episodes[key] = episode
        self._faults: list[tuple[Episode, Period]] = []
        for key, episode in episodes.items():
            for period in merged(periods[key]):
                self._faults.append((episode, period))
        self.end_s = max(end_s for _, (_, end_s) in self._faults)

    def _margin_s(self, episode: Episode, length_s: float) -> float:
        margin_s = _PHASE_SHARE * self._network.cluster.token_s
        if not episode.is_logged:
            return margin_s + 2 * TIMESTAMP_S + _INFERRED_SHARE * length_s
        is_rounded = episode.end.time_s % TIMESTAMP_S == 0
        return margin_s + TIMESTAMP_S if is_rounded else margin_s

    def timeline(self, *, has_queues: bool) -> list[StepData]:
        """Return the timeline. Without queues, a congested link drops all frames."""
        timed: list[tuple[float, StepData]] = []
        for episode, (start_s, end_s) in self._faults:
            if has_queues and episode.transfer is not None:
                timed.append((start_s, self._queue(episode.transfer)))
                continue
            failure = episode.failure
            if episode.isolated:
                wires = self._network.wires_of(episode.isolated)
                keeps_carrier = failure.kinds[0] in {FailureKind.LINK_SILENT, FailureKind.MEMBER_SILENT}
                failure = link_failure(self._network, wires, keeps_carrier=keeps_carrier)
            timed += ((start_s, step) for step in failure.steps)
            timed += ((end_s, step) for step in failure.recovery)
        timed.sort(key=lambda entry: entry[0])
        return [OneLine(at=duration(at_s), **step) for at_s, step in timed]

    def flows(self) -> Iterator[tuple[str, dict[str, Any]]]:
        """Yield the name and the section of each bulk flow."""
        for number, (episode, (start_s, end_s)) in enumerate(self._faults, 1):
            if (transfer := episode.transfer) is not None:
                flow = {"bulk": "udp", "from": transfer.sender, "to": transfer.receiver}
                yield f"transfer{number}", flow | {"start": duration(start_s), "stop": duration(end_s)}

    def _queue(self, transfer: Transfer) -> StepData:
        """Return a queue that delays each frame for long enough that the nodes lose each other."""
        cluster = self._network.cluster
        # The token timeout is twice kronosnet's ping timeout. Otherwise, the consensus must time out too.
        delay_s = cluster.token_s * (1 if cluster.transport is Transport.KNET else _UNANSWERED_JOIN_TOKENS)
        size = round(delay_s * _BULK_BITS_PER_S / 8)
        queue: dict[str, Any] = {"between": list(transfer.ends), "rate": f"{_BULK_BITS_PER_S // 10**6}Mbit/s"}
        queue["queue"] = size
        if self._network.audited.plan.dscp_of(self._network.cluster.name):
            queue["priority"] = PRIORITY_DSCP
        return {"impair": queue}
