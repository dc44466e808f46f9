"""Limit the token rotations and messages of corosync, which account for most of a rehearsal's CPU time."""

from collections.abc import Sequence

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast.config.linux_commands import LinuxCommand, parse_command
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.replica.plans import SOURCE

_MESSAGE_BYTES = 8000
_IDLE_ROTATIONS = 8
"""The rotations after the last message, which are 30 by default.

A node requests a missing message after five rotations, so the first retransmission is not delayed.
"""
_PACKETS_PER_NODE_S = 100
"""The packet rate of a card, for each node of the cluster. Join messages need a fifth of this rate."""
_BURST_PACKETS = 200
_OVERHEAD_BYTES = 10_000
"""The bytes that are added to the size of each packet, so that a byte rate limits the number of packets."""
FEWER_ROTATIONS = AssumptionCode.REPLICA_STAND_IN.assumption(
    file=SOURCE, reason=f"an idle ring holds its token after {_IDLE_ROTATIONS} rotations instead of 30"
)
PACED_TOKEN = AssumptionCode.REPLICA_STAND_IN.assumption(
    file=SOURCE, reason="the nodes limit their UDP packet rate, so a broken ring passes its token more slowly"
)


def idle_rotation_section(config: ClusterConfig, states: Sequence[SiteState]) -> str:
    """Return the section of corosync.conf that makes a ring hold its token soon after the last message.

    The result is empty if the number of rotations matters, because the file has a setting that counts them,
    or because a firewall limits the rate of packets in any state of the rollout.
    """
    times = config.times
    counts = (times.seqno_unchanged_const, times.miss_count_const, times.fail_recv_const)
    if any(count is not None for count in counts) or any(map(_has_firewall_limit, states)):
        return ""
    return f"totem {{\n  seqno_unchanged_const: {_IDLE_ROTATIONS}\n}}\n"


def message_bytes(states: Sequence[SiteState]) -> int:
    """Return the size of the messages. Over multicast, one full packet suffices unless a rate is limited."""
    for state in states:
        if _has_firewall_limit(state) or _has_storm_control(state):
            return _MESSAGE_BYTES
        for config in state.running.values():
            if not config.transport.needs_multicast or (config.net_mtu or 0) > STANDARD_MTU:
                return _MESSAGE_BYTES
    return STANDARD_MTU


def _has_firewall_limit(state: SiteState) -> bool:
    firewalls = (state.firewall(host) for host in state.hosts)
    return any(firewall and firewall.has_rate_limit for firewall in firewalls)


def _has_storm_control(state: SiteState) -> bool:
    for switch in state.switches.values():
        if any(port.storm_control is not None for port in switch.ports.values()):
            return True
    return False


def pacing_commands(card: str, node_count: int) -> list[LinuxCommand]:
    """Return the commands that limit the rate of UDP packets on a card, by queueing them.

    While only some nodes receive multicast, the token can circulate without a pause until a timer expires.
    Links have no latency in virtual time, so it would make 10,000 rotations per second. A working ring stays
    far below the limit.
    """
    rate_bits = _PACKETS_PER_NODE_S * node_count * _OVERHEAD_BYTES * 8
    burst_bytes = _BURST_PACKETS * _OVERHEAD_BYTES
    limit = f"rate {rate_bits} burst {burst_bytes} cburst {burst_bytes} overhead {_OVERHEAD_BYTES}"
    lines = (
        f"tc qdisc add dev {card} root handle 1: htb",
        f"tc class add dev {card} parent 1: classid 1:1 htb {limit} quantum {_OVERHEAD_BYTES}",
        f"tc filter add dev {card} parent 1: protocol all u32 match ip protocol 17 0xff flowid 1:1",
    )
    return [parse_command(line) for line in lines]
