"""Estimate the load of a plan's built-in cluster nodes, and the highest speed that a lab can sustain."""

import math

from _mcast.config.cluster import Transport
from _mcast.net.protocols.knet.config import ping_timers
from _mcast.net.protocols.totem.packing import payload_capacity
from ..types.impairment import FrameKind
from ..types.implementations import Made
from ..types.model import Plan
from .corosync import PlanCorosync

_DATAGRAMS_PER_SECOND = 20_000.0
"""The number of datagrams that the nodes of a lab, which share one process, can receive per real second."""
_MIN_TOKEN_REAL_S = 0.025
"""The shortest token timeout, in real seconds, that ordinary scheduling delays do not trigger."""
_MIN_PERIOD_REAL_S = 0.005
"""The minimum real time that a lab needs for the token rotations that follow a batch of messages."""
_MIN_PING_REAL_S = 0.008
"""The shortest ping interval, in real seconds, at which a pong reliably arrives before the next ping."""
_EVERY_ROTATION_SPEED = 10.0
"""The highest speed at which a lab's token rotates often enough to see a realistic amount of random loss."""
_FORMING_ROUNDS, _FORMING_SHARE = 8, 1 / 3
"""Forming a ring takes about 8 messages from each node to all nodes, within a third of the token timeout."""
_MAX_TOKEN_HOPS = 110.0
"""The maximum number of token hops per second when idle rotations are collapsed into a single rotation."""
_ETHERNET_MTU, _KNET_MTU = 1500, 65536
_SPEEDS = (1000, 500, 200, 100, 50, 40, 30, 20, 15, 10, 8, 5, 4, 3, 2)


def needs_every_rotation(plan: Plan) -> bool:
    """Return whether a link ever delays a cluster's datagrams or drops them at random.

    If a link does, the outcome of the run depends on how often the token crosses that link.
    """
    return any(
        not impairment.is_repeatable and impairment.kind not in (FrameKind.IGMP, FrameKind.MLD)
        for end in plan.impaired_ever
        for impairment in end.impairments
    )


def totem_mtu(cluster: PlanCorosync) -> int:
    """Return the size of Totem's largest packet. By default, Totem leaves fragmentation to kronosnet."""
    is_default = cluster.transport is Transport.KNET and cluster.net_mtu == _ETHERNET_MTU
    return _KNET_MTU if is_default else cluster.net_mtu


def sustainable_speed(plan: Plan) -> float:
    """Return the plan's speed, or a lower speed if the built-in cluster nodes of a lab could not keep up."""
    clusters = [
        tool for tool in plan.tools if isinstance(tool, PlanCorosync) and tool.made is not Made.SYSTEM
    ]
    if not clusters:
        return plan.speed
    limits = [_DATAGRAMS_PER_SECOND / sum(map(_datagrams_per_second, clusters))]
    limits += [cluster.token_s / _MIN_TOKEN_REAL_S for cluster in clusters]
    limits += [
        interval_s / _MIN_PING_REAL_S for cluster in clusters for interval_s in _ping_intervals(cluster)
    ]
    limits += [cluster.period_s / _MIN_PERIOD_REAL_S for cluster in clusters]
    limits += [
        _DATAGRAMS_PER_SECOND * _FORMING_SHARE * cluster.token_s / (_FORMING_ROUNDS * len(cluster.hosts) ** 2)
        for cluster in clusters
    ]
    if needs_every_rotation(plan):
        limits.append(_EVERY_ROTATION_SPEED)
    limit = round(min(limits), 6)
    if plan.speed <= max(limit, 1.0):
        return plan.speed
    return float(next((speed for speed in _SPEEDS if speed <= limit), 1))


def _datagrams_per_second(cluster: PlanCorosync) -> float:
    """Estimate the datagrams that the nodes of a healthy cluster receive per second of scenario time."""
    nodes = len(cluster.hosts)
    pairs = nodes * (nodes - 1)
    fragments = math.ceil(cluster.size / payload_capacity(cluster.net_mtu))
    hops = min(_MAX_TOKEN_HOPS, 3 * nodes / min(cluster.period_s, cluster.token_s / 5))
    pings = sum(2 * pairs / interval_s for interval_s in _ping_intervals(cluster))
    return pairs * fragments / cluster.period_s + hops + pings


def _ping_intervals(cluster: PlanCorosync) -> list[float]:
    links = cluster.knet.links if cluster.transport is Transport.KNET else ()
    return [link.ping_interval_s or ping_timers(cluster.token_s, link.pong_count)[0] for link in links]
