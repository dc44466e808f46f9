"""Generate the timeline of a case, and derive the tolerance of each phase from the protocols' timers.

A phase lasts from one step to the next. Most phases outlast every timer that their step starts. Some faults
end earlier, which tests the timers that should not expire.
"""

import math
from dataclasses import dataclass
from enum import Enum, auto
from random import Random
from typing import Any

from .networks import GATEWAY, HOST, MAX_RESPONSE_S, QUERY_INTERVAL_S, Network

SEND_INTERVAL_S = 0.5
FIRST_STEP_S = 10
WINDOW_S = 3
"""The length of the window at the end of a phase in which delivery is evaluated."""
LACP_NEGOTIATION_S = 4
"""The aggregate wait time of 2 s, and two exchanges of LACPDUs."""
ARP_RETRANSMISSION_S = 1
_MISSED_PERIODS = 3
"""The number of silent periods after which LACP and the ARP monitor have given up a link."""
_MEMBERSHIP_CHANGE_S = 10
"""Enough time for the token and consensus timeouts of three nodes."""

Step = dict[str, Any]


class Kind(Enum):
    """The effect of a fault on the bond."""

    CARRIER = auto()
    SWITCH = auto()
    NODE = auto()
    SILENCE = auto()
    ONE_WAY = auto()
    LOSS = auto()
    HARMLESS = auto()
    """An impairment that drops no frames."""


SILENT_KINDS = (Kind.SILENCE, Kind.ONE_WAY)
RESTART_KINDS = (Kind.CARRIER, Kind.SWITCH, Kind.NODE)


@dataclass(frozen=True, slots=True, kw_only=True)
class Fault:
    """The step that starts a fault, and the step that ends it unless it ends by itself."""

    kind: Kind
    start: Step
    end: Step | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Phase:
    """The time between two steps."""

    start_s: int
    end_s: int
    step: Step
    kinds: frozenset[Kind]
    """The kinds of the faults that are in effect, or that ``step`` ends."""
    tolerance_s: float
    """The largest permitted difference between the outages of two forms."""
    is_cut_short: bool = False
    """Whether the next step follows before all timers have expired, so that the phase has no final state."""
    is_random: bool = False
    """Whether a link drops frames at random, so that the length of an outage is not defined."""
    has_spare_member: bool = True
    """Whether the bond has more members than there are faults, counting the fault that ``step`` ends."""

    @property
    def window_s(self) -> tuple[float, float] | None:
        """Return the window of the phase's expectations, or None if the phase is cut short."""
        # The last datagram before a step can be in transit when the step is executed.
        until_s = self.end_s - SEND_INTERVAL_S
        if self.is_cut_short:
            return None
        if self.is_random:
            return self.start_s + SEND_INTERVAL_S, until_s
        return until_s - WINDOW_S, until_s


def _generate_member_fault(rng: Random, network: Network, index: int) -> Fault:
    port = network.members[index]
    both = {"between": [port, HOST]}
    draw = rng.random()
    if draw < 0.42:
        link = rng.choice((port,) * 4 + (f"{HOST}:eno{index + 1}", f"{HOST}.eno{index + 1}"))
        return Fault(kind=Kind.CARRIER, start={"link_down": link}, end={"link_up": link})
    if draw < 0.7:
        return Fault(kind=Kind.SILENCE, start={"silence": both}, end={"restore": both})
    if draw < 0.8:
        direction = rng.choice(({"from": port, "to": HOST}, {"from": HOST, "to": port}))
        return Fault(kind=Kind.ONE_WAY, start={"silence": direction}, end={"restore": direction})
    if draw < 0.88:
        return Fault(kind=Kind.LOSS, start={"impair": both | {"loss": "10%"}}, end={"repair": port})
    impairment = rng.choice(({"delay": "20ms"}, {"rate": "100Mbit/s"}, {"duplicate": "20%"}))
    return Fault(kind=Kind.HARMLESS, start={"impair": both | impairment}, end={"repair": port})


def _generate_other_fault(rng: Random, network: Network) -> Fault:
    switch = rng.choice(list(network.switches))
    flap = {"link": rng.choice(network.members), "down": "500ms", "up": "1500ms", "times": 2}
    power = Fault(kind=Kind.SWITCH, start={"power_off": switch}, end={"power_on": switch})
    faults = [
        power,
        power,
        power,
        Fault(kind=Kind.SWITCH, start={"restart_switch": switch}),
        Fault(kind=Kind.NODE, start={"crash": HOST}, end={"boot": HOST}),
        Fault(kind=Kind.NODE, start={"shutdown": HOST}, end={"boot": HOST}),
        Fault(kind=Kind.NODE, start={"restart_node": HOST}),
        Fault(kind=Kind.CARRIER, start={"flap": flap}),
    ]
    links = [HOST]
    if network.has_channel:
        links += [f"{switch}:Po1"] * 2
    if "arp_ip_target" in network.options:
        links.append(GATEWAY)
    faults += [Fault(kind=Kind.CARRIER, start={"link_down": link}, end={"link_up": link}) for link in links]
    return rng.choice(faults)


def _generate_events(rng: Random, network: Network) -> list[tuple[Fault, bool]]:
    """Return the steps in order, each as its fault and whether the step ends that fault."""
    indexes = range(len(network.members))
    if rng.random() < 0.2:
        # Two members fail at overlapping times, and recover in either order.
        faults = [_generate_member_fault(rng, network, index) for index in rng.sample(indexes, 2)]
        return [(fault, False) for fault in faults] + [(fault, True) for fault in rng.sample(faults, 2)]
    events = []
    for _ in range(rng.choice((1, 2, 2))):
        if rng.random() < 0.5:
            fault = _generate_member_fault(rng, network, rng.choice(indexes))
        else:
            fault = _generate_other_fault(rng, network)
        events.append((fault, False))
        if fault.end is not None:
            events.append((fault, True))
    return events


def _settling_time_s(network: Network, fault: Fault, *, is_recovery: bool) -> float:
    """Return the time after which the timers that a step starts have expired."""
    time_s = network.timer_s("miimon") + _MISSED_PERIODS * network.timer_s("arp_interval")
    if network.has_snooping:
        time_s += QUERY_INTERVAL_S
    if fault.kind in SILENT_KINDS and is_recovery:
        time_s += network.lacp_period_s + network.port_delay_s
    elif fault.kind in SILENT_KINDS:
        time_s += _MISSED_PERIODS * network.lacp_period_s
    elif fault.kind in RESTART_KINDS:
        time_s += network.timer_s("downdelay")
        if is_recovery:
            time_s += network.timer_s("updelay") + network.port_delay_s
    return time_s


def _tolerance_s(network: Network, *, is_recovery: bool, awaits_lacpdu: bool) -> float:
    """Add up the periods of the timers whose phase is arbitrary, and the duration of negotiations."""
    # The ARP monitor needs one interval to send a request, and another one to evaluate the reply.
    tolerance_s = SEND_INTERVAL_S + network.timer_s("miimon") + 2 * network.timer_s("arp_interval")
    if network.has_snooping:
        tolerance_s += MAX_RESPONSE_S
    if awaits_lacpdu:
        tolerance_s += network.lacp_period_s
    if is_recovery:
        tolerance_s += ARP_RETRANSMISSION_S
        if network.lacp_period_s:
            tolerance_s += LACP_NEGOTIATION_S
    return tolerance_s


def generate_phases(rng: Random, network: Network, *, has_cluster: bool) -> list[Phase]:
    """Choose the faults and their times. The first phase precedes all steps."""
    phases = [Phase(start_s=0, end_s=FIRST_STEP_S, step={}, kinds=frozenset(), tolerance_s=SEND_INTERVAL_S)]
    active: list[tuple[Fault, int]] = []
    for fault, is_end in _generate_events(rng, network):
        start_s = phases[-1].end_s
        is_recovery = is_end or fault.end is None
        if not is_recovery:
            active.append((fault, start_s))
        length_s = math.ceil(_settling_time_s(network, fault, is_recovery=is_recovery)) + WINDOW_S + 5
        length_s += LACP_NEGOTIATION_S if network.lacp_period_s else 0
        length_s += _MEMBERSHIP_CHANGE_S if has_cluster else 0
        is_cut_short = not is_recovery and fault.kind is not Kind.LOSS and rng.random() < 0.25
        if is_cut_short:
            length_s = rng.choice((3, 6))

        # The phase of the LACPDUs matters only if a silence lasts long enough for the timeout to expire.
        earliest_timeout_s = (_MISSED_PERIODS - 1) * network.lacp_period_s
        kinds = {fault.kind}
        awaits_lacpdu = False
        for other, since_s in active:
            kinds.add(other.kind)
            until_s = start_s if is_end and other is fault else start_s + length_s
            if other.kind in SILENT_KINDS and until_s - since_s >= earliest_timeout_s:
                awaits_lacpdu = True
        harmful_count = sum(other.kind is not Kind.HARMLESS for other, _ in active)
        if is_end:
            active = [entry for entry in active if entry[0] is not fault]
        phase = Phase(
            start_s=start_s,
            end_s=start_s + length_s,
            step=fault.end if is_end and fault.end else fault.start,
            kinds=frozenset(kinds),
            tolerance_s=_tolerance_s(network, is_recovery=is_recovery, awaits_lacpdu=awaits_lacpdu),
            is_cut_short=is_cut_short,
            is_random=any(other.kind is Kind.LOSS for other, _ in active),
            has_spare_member=harmful_count < len(network.members),
        )
        phases.append(phase)
    return phases
