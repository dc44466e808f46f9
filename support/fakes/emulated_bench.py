"""Calibrate an emulated switch from outside, on a simulated clock."""

import heapq
import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from ipaddress import IPv4Address, ip_address
from itertools import count
from random import Random
from unittest import mock

from _mcast.net.protocols import election, learning, snooping
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Effect, ForwardingMode, Send, TableChange
from _mcast.net.protocols.forwarding_rules import ForwardingTables
from _mcast.net.protocols.querier import Querier
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.queued_membership import GroupQueue
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.pim import carries_pim
from _mcast.plan.settings.behaviour import factory_defaults
from _mcast.plan.settings.mld import mld_factory_defaults
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.model import Value
from _mcast.testing.calibration.bench import Bench
from _mcast.testing.calibration.inference import LINK_LOCAL, MLD_VERSION, Finding
from _mcast.testing.calibration.procedure import MAX_TIMER_S, Procedure

PORTS = ("a", "b", "c", "d")
UPLINK = "uplink"
"""A port of the switch that is not cabled to the calibration."""

_MAC = "02:00:00:00:00:01"
_BROADCAST = b"\xff" * 6
_UDP = 17
_DATAGRAM_FIELDS = {Dialect.IGMP: (23, 26, 4), Dialect.MLD: (20, 22, 16)}
"""The offsets of the protocol and the source address in a frame, and the length of an address."""


class EmulatedSwitch:
    """The state machines and forwarding tables of a profile. ``settings`` override its IGMP configuration."""

    def __init__(self, profile: Profile, **settings: object) -> None:
        igmp = factory_defaults(profile, mac=_MAC, address=IPv4Address("10.77.0.2"))
        mld = mld_factory_defaults(profile, igmp, mac=_MAC)
        configs: list[SnoopingConfig] = [replace(igmp.behaviour, **settings), mld.behaviour]  # type: ignore[arg-type]
        queue = GroupQueue()
        self.machines = {
            config.dialect: SnoopingSwitch(config, (*PORTS, UPLINK), queue) for config in configs
        }
        self._tables = {config.dialect: ForwardingTables(config.forwarding) for config in configs}
        self.deadline_s = math.inf
        self.sent: list[Send] = []

    def call(self, method: Callable[[SnoopingSwitch], Iterable[Effect]]) -> None:
        """Call a method of both state machines, and apply its effects."""
        for dialect, machine in self.machines.items():
            for effect in method(machine):
                if isinstance(effect, Send):
                    self.sent.append(effect)
                elif isinstance(effect, TableChange):
                    self._tables[dialect].change(effect)
                elif isinstance(effect, ForwardingMode):
                    self._tables[dialect].set_mode(effect)
        deadlines = [machine.next_deadline() for machine in self.machines.values()]
        self.deadline_s = min((at_s for at_s in deadlines if at_s is not None), default=math.inf)

    def receive(self, ingress: str, frame: bytes, now: float) -> None:
        """Forward or snoop a frame."""
        if frame.startswith(_BROADCAST):
            self.sent += [Send(port=port, frame=frame) for port in PORTS if port != ingress]
            return
        dialect = Dialect.of_frame(frame)
        assert dialect is not None
        protocol_at, source_at, size = _DATAGRAM_FIELDS[dialect]
        if frame[protocol_at] != _UDP:
            self.call(lambda machine: machine.receive(ingress, frame, now))
        if frame[protocol_at] == _UDP or carries_pim(frame):
            source, group = (ip_address(frame[at : at + size]) for at in (source_at, source_at + size))
            for port in PORTS:
                if port != ingress and self._tables[dialect].rule(group, source, port).passes:
                    self.sent.append(Send(port=port, frame=frame))


def timer_wheel(hz: int) -> Callable[[float], float]:
    """Return the tick of a Linux timer as a function of its length (kernel/time/timer.c)."""
    return lambda length_s: 8 ** max(0, math.floor(math.log(length_s * hz / 63, 8)) + 1) / hz


@contextmanager
def coarse_clock(tick_of: Callable[[float], float]) -> Iterator[None]:
    """Delay the expiry of members, router ports and other queriers to the next tick of the switch's clock."""

    def deadline_after(now: float, interval_s: float) -> float:
        if not interval_s:
            return math.inf
        tick_s = tick_of(interval_s)
        return ((now + interval_s) // tick_s + 1) * tick_s

    with ExitStack() as stack:
        for module in (election, learning, snooping):
            stack.enter_context(mock.patch.object(module, "deadline_after", deadline_after))
        yield


Ingress = Callable[[str, bytes, float], float | None]
"""Returns the delay of a frame that enters a port at a time, or None if the switch drops the frame."""


def is_message(frame: bytes) -> bool:
    """Return whether a frame of a calibration is for the switch's processor, rather than a probe."""
    return frame[_DATAGRAM_FIELDS[Dialect.of_frame(frame)][0]] != _UDP


def slow(delay_s: float) -> Ingress:
    """Delay each message."""
    return lambda _port, frame, _now: delay_s if is_message(frame) else 0.0


def batched(period_s: float) -> Ingress:
    """Process the waiting messages periodically."""
    return lambda _port, frame, now: -now % period_s if is_message(frame) else 0.0


def queued(rate_per_s: float) -> Ingress:
    """Process the messages of all ports one after another."""
    busy_until_s = 0.0

    def ingress(_port: str, frame: bytes, now: float) -> float:
        nonlocal busy_until_s
        if not is_message(frame):
            return 0.0
        busy_until_s = max(busy_until_s, now) + 1 / rate_per_s
        return busy_until_s - now

    return ingress


def policed(rate_per_s: float, burst: int, *, shared: bool = False, probes: bool = False) -> Ingress:
    """Drop the messages, and optionally the probes, above a rate per port or for the whole switch."""
    buckets: dict[str, tuple[float, float]] = {}

    def ingress(port: str, frame: bytes, now: float) -> float | None:
        if not probes and not is_message(frame):
            return 0.0
        key = "" if shared else port
        tokens, counted_s = buckets.get(key, (burst, now))
        tokens = min(burst, tokens + (now - counted_s) * rate_per_s)
        buckets[key] = tokens - (tokens >= 1), now
        return 0.0 if tokens >= 1 else None

    return ingress


@dataclass(kw_only=True)
class Conditions:
    """The cabling of a simulated calibration, and its faults."""

    ports: int = 3
    seed: int = 0
    loss: float = 0.0
    """The probability that a frame is lost, on each link and in each direction."""
    lag_s: float = 0.0
    """The mean delay with which a busy test host resumes the calibration."""
    blocked: Callable[[str, float], bool] = lambda _port, _now: False
    """Whether a port passes no frames at a time."""
    events: list[tuple[float, Callable[[SnoopingSwitch, float], Iterable[Effect]]]] = field(
        default_factory=list
    )
    """The methods to call on the switch, in the order of their times."""
    ingress: Ingress = lambda _port, _frame, _now: 0.0
    trailer: bytes = b""
    """The bytes that the test host's adapters append to each received frame."""
    external_querier: bool = False
    uptime_s: float = 1000.0
    max_timer_s: float = MAX_TIMER_S
    interrupt_s: float = math.inf


def calibrate(switch: EmulatedSwitch, conditions: Conditions) -> Procedure:  # noqa: C901, PLR0912
    """Run a calibration, which starts at the time 1 s, and return it."""
    rng = Random(conditions.seed)
    macs = {port: bytes([2, 0, 0, 0, 1, number]) for number, port in enumerate(PORTS[: conditions.ports])}
    bench = Bench(macs, rng)
    procedure = Procedure(bench, conditions.max_timer_s)
    experiment, events = procedure.run(), list(conditions.events)
    now, resume_s = 1 - conditions.uptime_s, 1.0
    router = Querier(QuerierConfig(address=IPv4Address("10.77.0.9"), mac=bytes([2] * 6)), ports=(UPLINK,))
    switch.call(lambda machine: machine.start(now))
    routed = router.start(now) if conditions.external_querier else []
    delayed: list[tuple[float, int, Send]] = []
    order = count()

    def passes(port: str) -> bool:
        return port in macs and rng.random() >= conditions.loss and not conditions.blocked(port, now)

    while now < conditions.interrupt_s:
        while routed or switch.sent:
            for effect in routed:
                if isinstance(effect, Send):
                    switch.receive(UPLINK, effect.frame, now)
            routed, sent, switch.sent = [], switch.sent, []
            for send in sent:
                if send.port == UPLINK:
                    routed += router.receive(UPLINK, send.frame, now)
                elif now >= 1 and passes(send.port):
                    bench.receive(send.port, send.frame + conditions.trailer, now)
        router_s, event_s = router.next_deadline() or math.inf, events[0][0] if events else math.inf
        delayed_s = delayed[0][0] if delayed else math.inf
        now = max(now, min(resume_s, switch.deadline_s, router_s, event_s, delayed_s))
        if switch.deadline_s <= now:
            switch.call(lambda machine: machine.tick(now))  # noqa: B023  called at once
        elif delayed_s <= now:
            send = heapq.heappop(delayed)[-1]
            switch.receive(send.port, send.frame, now)
        elif router_s <= now:
            routed = router.tick(now)
        elif event_s <= now:
            switch.call(lambda machine: events[0][1](machine, now))  # noqa: B023  called at once
            del events[0]
        else:
            bench.now = now
            resume_s = next(experiment, math.inf)
            if resume_s == math.inf:
                break
            if conditions.lag_s:
                resume_s += rng.expovariate(1 / conditions.lag_s)
            for send in bench.outbox:
                delay_s = conditions.ingress(send.port, send.frame, now) if passes(send.port) else None
                if delay_s:
                    heapq.heappush(delayed, (round(now + delay_s, 6), next(order), send))
                elif delay_s is not None:
                    switch.receive(send.port, send.frame, now)
            bench.outbox.clear()
    return procedure


def true_values(profile: Profile, switch: EmulatedSwitch) -> dict[str, Value]:
    """Return the values of the profile that a switch was created from, and of the other findings."""
    mld = switch.machines[Dialect.MLD].config
    values = {origin.setting: profile.value_of(origin.setting) for origin in profile.provenance}
    return values | {"mld_snooping": mld.snooping, MLD_VERSION: mld.newest_version, LINK_LOCAL: True}


def observable(values: Mapping[str, Value], max_timer_s: float = MAX_TIMER_S) -> set[str]:
    """Return the settings that have an effect on the ports of a switch with these values during a run.

    The others need a topology change, a full table, a restart or a change of the configuration.
    """
    settings = {"snooping", "mld_snooping", LINK_LOCAL}
    if values["mld_snooping"]:
        settings |= {"floods_link_groups", MLD_VERSION}
    if not values["snooping"]:
        return settings
    settings |= {"querier", "newest_version", "unregistered", "fast_leave", "last_member_count", "lookup"}
    settings |= {"any_source_in_ssm", "checks", "learn_router_from_zero", "learn_router_from_pim"}
    settings |= {"relay_reports_to", "relay_records_to", "report_suppression"}
    timers = ("membership_interval", "router_port_interval")
    settings |= {timer for timer in timers if 0 < float(str(values[timer])) <= max_timer_s}
    if values["lookup"] == "ip" and values["newest_version"] == 3:
        settings.add("source_filtering")
    of_querier = set()
    if values["querier"]:
        version = values["querier_defaults.version"]
        of_querier = {"version", "query_interval", "other_querier_interval", "zero_address_wins"}
        of_querier |= {1: set(), 2: {"max_response"}, 3: {"max_response", "robustness"}}[int(str(version))]
        settings.add("querier_needs_address" if values["queries_from_zero"] else "queries_from_zero")
        if version != 1 and not values["fast_leave"]:
            settings.add("last_member_interval")
    else:
        settings.add("flood_until")
        if values["flood_until"] == "querier":
            of_querier = {"other_querier_interval", "zero_address_wins"}
    return settings | {f"querier_defaults.{name}" for name in of_querier}


def wrong_values(findings: Mapping[str, Finding], values: Mapping[str, Value]) -> dict[str, object]:
    """Return the measured values that differ from the true values. Timers may differ by 5%."""
    wrong: dict[str, object] = {}
    for setting, finding in findings.items():
        found, true = finding.value, values.get(setting)
        if isinstance(found, float) and isinstance(true, float) and abs(found - true) <= 0.05 * true:
            continue
        if finding.measured and found != true:
            wrong[setting] = (found, true)
    return wrong
