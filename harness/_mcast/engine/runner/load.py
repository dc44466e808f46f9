"""Estimate the load that a lab adds to this host.

Labs are mostly idle, so a host can run many more labs than it has cores, as long as they do not delay each
other.
"""

import math
from dataclasses import replace

from _mcast.net.sockets import platform
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Plan
lazy from _mcast.plan.workloads.cluster_pace import sustainable_speed
from ..common.arrivals import deliveries_per_second
from ..common.priority import can_raise_priority

LABS_PER_CORE = 12
"""Maximum number of concurrent labs per core, regardless of the measured load."""
LABS_PER_CORE_WITH_PRIORITY = 20
"""The maximum number of concurrent labs per core if labs have scheduling priority.

With priority, building or evaluating one lab does not delay the other labs.
"""
BUSY_SHARE = 0.75
"""The labs' share of the processors, from 0 to 1, above which no further lab is started."""
TIMED_SHARE = 0.6
"""The timelines' share of the processors below which a lab starts even if ``BUSY_SHARE`` is exceeded.

This applies only if timelines have priority, so that builds and evaluations use the remaining time.
"""
WINDOW_S = 0.05
"""The shortest interval over which the kernel's counters (10 ms ticks) give a usable load figure."""
EXCLUSIVE_HOSTS = 100
EXCLUSIVE_DELIVERIES_PER_SECOND = 50_000.0
HOSTS_PER_SLOT = 16
DELIVERIES_PER_SLOT = 8_000.0
MESSAGES_PER_SLOT = 500.0
"""The corosync message rate, per second, at which a lab occupies one slot in the pool of concurrent labs.

Each message is processed at both the sender and the receiver, and the token adds further load.
"""
COST_FACTORS = {"mininet": 4}
"""Cost multipliers for backends whose labs are CPU-intensive to build.

Such labs occupy more pool slots and take more time.
"""
SPEEDUP_FACTORS = {"model": 20}
"""The factor by which each simulated backend runs faster than a lab.

The factors were measured on the bundled scenarios.
"""
MIN_SAVING_S = 20.0
"""The time that a run must save to be worth a kernel of its own.

A lab that waits in real time runs beside many others, whereas a kernel occupies a core. Short runs would
therefore make a batch slower in virtual time, although each of them would end sooner on its own.
"""
_KERNEL_START_S = 3.5
_BOOT_S = 7.0
_DELIVERY_S = 0.00004
_BULK_FRAME_S = 0.0004
_BUILT_IN_MESSAGE_S, _INSTALLED_MESSAGE_S = 0.0008, 0.007
_INSTALLED_SECOND_S = 0.013
"""The CPU times of a lab in virtual time, measured with Linux 6.1 on a 2.0 GHz core.

They apply to the start of the kernel, the boot of a node, a stream's datagram at one receiver, a frame of a
bulk flow, a tool's message to one peer, and each second for which a real program runs on one host.
"""


def cores() -> int:
    """Return how many cores this process may use."""
    return platform.cores()


def slot_count() -> int:
    """Return how many small labs may run at once on this host."""
    return (LABS_PER_CORE_WITH_PRIORITY if can_raise_priority() else LABS_PER_CORE) * cores()


def messages_per_second(plan: Plan) -> float:
    """Return the total number of messages that the plan's corosync nodes receive per wall-clock second."""
    rings = (tool for tool in plan.tools if tool.program == "corosync")
    return sum(len(ring.hosts) * (len(ring.hosts) - 1) * plan.speed / ring.period_s for ring in rings)


def limit_speed(plan: Plan) -> tuple[Plan, tuple[str, ...]]:
    """Return the plan at a speed that a lab can sustain, and a remark if the speed was lowered."""
    if not plan.tools:
        return plan, ()
    speed = sustainable_speed(plan)
    if speed == plan.speed:
        return plan, ()
    remark = (
        f"the lab ran at speed {speed:g} instead of {plan.speed:g}, because the cluster's nodes cannot "
        "keep up with a higher speed"
    )
    return replace(plan, speed=speed), (remark,)


def weight(plan: Plan, backend: str = "") -> int:
    """Return the number of slots that a lab occupies in the pool of concurrent labs.

    A small lab occupies one slot.
    """
    by_hosts = math.ceil(len(plan.hosts) / HOSTS_PER_SLOT)
    by_traffic = (
        deliveries_per_second(plan) / DELIVERIES_PER_SLOT + messages_per_second(plan) / MESSAGES_PER_SLOT
    )
    return max(1, by_hosts, math.ceil(by_traffic)) * COST_FACTORS.get(backend, 1)


def needs_exclusive_run(plan: Plan) -> bool:
    """Return whether a lab is so large that it must run alone, because concurrent labs would delay it."""
    return len(plan.hosts) >= EXCLUSIVE_HOSTS or deliveries_per_second(plan) > EXCLUSIVE_DELIVERIES_PER_SECOND


def expected_real_s(plan: Plan, backend: str = "") -> float:
    """Estimate the wall-clock duration of a lab, including its build time (measured at 2 ms per host)."""
    in_lab_s = plan.duration_s / plan.speed + 0.1 + 0.002 * len(plan.hosts)
    return in_lab_s / SPEEDUP_FACTORS.get(backend, 1)


def real_time_s(plan: Plan) -> float:
    """Return the duration of a plan's timeline in a lab that follows the host's clock."""
    return plan.duration_s / limit_speed(plan)[0].speed


def virtual_cpu_s(plan: Plan) -> float:
    """Estimate the CPU time of a lab in virtual time. User programs are assumed to be mostly idle."""
    per_second_s = deliveries_per_second(plan) / plan.speed * _DELIVERY_S
    per_second_s += (len(plan.programs) + len(plan.booted_nodes)) * _INSTALLED_SECOND_S
    for flow in plan.bulk:
        per_second_s += max(phase.frames_per_s for phase in flow.phases) * _BULK_FRAME_S
    for tool in plan.tools:
        hosts = len(tool.parties)
        messages = hosts * max(hosts - 1, 1) / tool.period_s
        if tool.made is Made.SYSTEM:
            per_second_s += messages * _INSTALLED_MESSAGE_S + hosts * _INSTALLED_SECOND_S
        else:
            per_second_s += messages * _BUILT_IN_MESSAGE_S
    return _KERNEL_START_S + len(plan.booted_nodes) * _BOOT_S + per_second_s * plan.duration_s


def mostly_waits(plan: Plan) -> bool:
    """Return whether a lab in virtual time is expected to save half of the real time, and ``MIN_SAVING_S``.

    The plan does not show how long the user's programs compute, and virtual time would hide a slow program.
    Booted nodes are an exception, because their scenarios test the configuration of a host.
    """
    if plan.programs and not plan.booted_nodes:
        return False
    real_s = real_time_s(plan)
    return real_s - virtual_cpu_s(plan) >= max(real_s / 2, MIN_SAVING_S)
