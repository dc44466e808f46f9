"""Find the speeds, counters, queue lengths and settings that rule out the result "no fault found".

Such a value establishes no cause: a counter may have stopped rising long ago, a queue length is a single
sample, and a low speed may be intended. Each value therefore comes with the command that decides.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.hosts import (
    BacklogCounters,
    Bond,
    Interface,
    InterfaceCounters,
    KnetLink,
    LinkMode,
    Queue,
    TotemCounters,
    UdpCounters,
    UdpSocket,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.probes import Pinged
from _mcast_site.facts.traffic import COROSYNC_PORT
from ..cause_types import Cause
from ..fact_index import FactIndex
from ..ranking import cited_facts
from ..topics.hosts.host_paths import cluster_paths
from ..topics.hosts.host_state import HostFacts, host_states
from ..topics.hosts.quality_findings import latency_weight

_MANY_EVENTS = 25
"""The number of link failures or lost tokens that years of reboots and maintenance rarely reach."""
_RISING_EVENTS = 3
"""The increase between two listings that a single failover test does not explain."""
_RECORDED_PAUSES = 10
"""The number of scheduling pauses that corosync stores."""
_MANY_PACKETS = 1000
_LOSS_SHARE = 0.01
_DELIBERATE_SHARE = 0.25
"""The limit for counters that include deliberate drops, such as those of shapers and unknown protocols."""
_LONG_QUEUE = 100_000
"""About half of the kernel's default socket buffer, in bytes."""
_SLOW_MBIT = 100
_SLOWEST_MBIT = 10

_SPEED = (
    "ethtool {0}; journalctl _TRANSPORT=kernel | grep -F {0}",
    "a link that negotiates less than both ends support has a damaged cable or a port with a fixed speed",
)
_FLAPS = (
    "journalctl _TRANSPORT=kernel --since -7d | grep -F {0}",
    "the counter has no dates; recent link messages show that the link still fails",
)
_LACP = (
    "cat /proc/net/bonding/{0}",
    "if the state persists, check min_links and the LACP state of the switch ports",
)
_LOCKED = (
    "bridge -d link show dev {0}; bridge fdb show dev {0}",
    "a locked port learns no addresses, so each peer needs a static entry to survive a carrier loss",
)
_DROPS = (
    "ip -s -s link show {0}; ethtool -S {0}; sleep 60; ip -s -s link show {0}; ethtool -S {0}",
    "a counter that still rises shows current loss, unless the frames belong to an unused VLAN or protocol",
)
_QDISC = (
    "tc -s qdisc show dev {0}; sleep 60; tc -s qdisc show dev {0}",
    "if the drop counter still rises, check whether the cluster's packets share the limited queue",
)
_RING = (
    "journalctl -u corosync --since -7d",
    "the counters have no dates; the log shows whether links or tokens were lost recently",
)
_STATISTICS = (
    "corosync-cmapctl -m stats; sleep 60; corosync-cmapctl -m stats",
    "a counter that still rises shows that corosync is losing packets now",
)
_SOCKET = (
    "ss -uanpm; sleep 5; ss -uanpm; ps -eo stat,wchan:20,comm",
    "a queue that stays long shows that the program is blocked or overloaded, or that the link cannot send",
)
_STACK = (
    "nstat -asz; cat /proc/net/softnet_stat; sleep 60; nstat -asz; cat /proc/net/softnet_stat",
    "a counter that still rises shows that the host is dropping packets now",
)
_PING = (
    "ip neigh; ping -c 100 -i 0.2 PEER",
    "duplicates indicate a loop or a duplicate address, and slow or corrupted replies indicate a poor path",
)


@dataclass(frozen=True, slots=True)
class Degradation:
    """An abnormal value, described as a clause.

    ``check`` holds a command, in which ``{0}`` stands for ``interface``, and the meaning of its output.
    ``is_on_path`` is false if the value concerns an interface or a socket that the traffic does not use.
    """

    fact: Fact
    symptom: str
    check: tuple[str, str]
    interface: str = ""
    is_on_path: bool = True


def degradation_gaps(case: FactIndex, faults: Sequence[Cause]) -> Iterator[Gap]:
    """Yield a gap for each abnormal value that none of the diagnosed faults accounts for."""
    cited = {fact for cause in faults for fact in cited_facts(cause)}
    located = {site.host for cause in faults for site in cause.sites}
    has_probable_fault = any(not cause.doubtful for cause in faults)
    for value in case.derived(find_degradations):
        fact = value.fact
        # Almost any fault makes corosync lose links, tokens and packets.
        is_effect = has_probable_fault and (not value.interface or fact.where in located)
        if not value.is_on_path:
            subject = value.interface or "sockets"
            reason = f"abnormal values of {subject}, which the traffic does not appear to use"
            yield Gap(kind=GapKind.NOT_CHECKED, reason=reason)
        elif fact not in cited and not is_effect:
            yield Gap(kind=GapKind.UNEXPLAINED, reason=value.symptom, at=fact.at)


def find_degradations(case: FactIndex) -> tuple[Degradation, ...]:
    """Return the abnormal values of all hosts. Use it through ``case.derived``."""
    found: dict[tuple[str, str], Degradation] = {}
    for host in case.derived(host_states).values():
        paths = [path for path in case.derived(cluster_paths) if path.host is host]
        used = {layer.name for path in paths for layer in path.stack}
        values = (*_slow_links(host), *_bonds(host), *_repeated_events(host), *_drops(host), *_locked(host))
        for value in (*values, *_ring(host), *_sockets(case, host), *_pings(case, host)):
            name = value.interface
            is_unused = name not in used and name in host.interfaces and bool(used or _is_idle(host, name))
            is_unused |= name == "lo" or (name not in used and host.is_for_guests(name))
            found.setdefault(
                (host.name, value.symptom), replace(value, is_on_path=False) if is_unused else value
            )
    return tuple(found.values())


def _is_idle(host: HostFacts, name: str) -> bool:
    link = host.interfaces[name]
    return not link.is_enabled and not link.master


def _slow_links(host: HostFacts) -> Iterator[Degradation]:
    for mode in host.all(LinkMode):
        speed, own, partner = mode.speed_mbit, mode.advertised_mbit, mode.partner_mbit
        if not speed or mode.detected is False:
            continue
        # Without the partner's modes, only a fallback to Fast Ethernet is unlikely to be intended.
        is_slow = speed < min(own, partner) if own and partner else speed <= _SLOW_MBIT < (own or 0)
        if is_slow or speed <= _SLOWEST_MBIT:
            yield Degradation(mode, f"{mode.interface} runs at only {speed} Mbit/s", _SPEED, mode.interface)


def _bonds(host: HostFacts) -> Iterator[Degradation]:
    for bond in host.all(Bond):
        up = [member for member in bond.members if member.is_up]
        fastest = max((member.speed_mbit or 0 for member in up), default=0)
        for member in up:
            speed = member.speed_mbit
            if speed and (speed <= _SLOWEST_MBIT or speed <= _SLOW_MBIT < fastest):
                yield Degradation(bond, f"{member.name} runs at only {speed} Mbit/s", _SPEED, member.name)
            if member.half_duplex:
                yield Degradation(bond, f"{member.name} runs in half duplex", _SPEED, member.name)
        # The rules for degraded bonds report the members without a partner or in another aggregator.
        active = (
            member for member in up if member.has_partner and bond.aggregator in {None, member.aggregator}
        )
        check = _LACP if " " not in bond.interface else (_LACP[0].format("*"), _LACP[1])
        if waiting := join_names(member.name for member in active if member.is_distributing is False):
            yield Degradation(bond, f"LACP does not forward on {waiting}", check, bond.interface)
        if up and bond.is_up is False:
            yield Degradation(
                bond, f"{bond.interface} is down although a member is up", check, bond.interface
            )


def _locked(host: HostFacts) -> Iterator[Degradation]:
    """Yield the locked bridge ports, which may work only with the addresses that they learned earlier."""
    for name, port in host.ports.items():
        if port.locked:
            yield Degradation(
                port, f"the bridge port {name} is locked against new MAC addresses", _LOCKED, name
            )


def _event_counts(host: HostFacts) -> Iterator[tuple[int, Degradation]]:
    """Yield each cumulative count of failures. The symptom contains ``#`` in place of the count."""
    for link in host.all(Interface):
        if link.carrier_changes is not None and link.kind not in {"bridge", "vlan"}:
            yield (
                link.carrier_changes // 2,
                Degradation(link, f"{link.name} has failed # times", _FLAPS, link.name),
            )
    for bond in host.all(Bond):
        for member in bond.members:
            if member.failures is not None:
                yield (
                    member.failures,
                    Degradation(bond, f"{member.name} has failed # times", _FLAPS, member.name),
                )
    for counters in host.all(InterfaceCounters):
        for name, count in counters.events:
            yield (
                count,
                Degradation(counters, f"{counters.interface} counts # {name}", _FLAPS, counters.interface),
            )
    for status in host.all(KnetLink):
        # A link that has never failed also counts one transition to each state.
        if transitions := max(status.times_down or 0, status.times_up or 0):
            text = f"link {status.link} to node {status.peer} has gone down # times"
            yield transitions - 1, Degradation(status, text, _RING)
    for ring in host.all(TotemCounters):
        for name, count in ring.events:
            yield count, Degradation(ring, f"corosync counts # {name}", _RING)


def _repeated_events(host: HostFacts) -> Iterator[Degradation]:
    """Yield the counts of failures that are high, or that rise within one input from a named host."""
    first: dict[tuple[object, ...], int] = {}
    for count, value in _event_counts(host):
        source = value.fact.at and value.fact.at.source
        increase = count - first.setdefault((type(value.fact), value.symptom, source), count)
        symptom = value.symptom.replace("#", str(count))
        if host.name and increase >= _RISING_EVENTS:
            yield replace(value, symptom=f"{symptom}, {increase} more than in the first listing")
        elif count >= _MANY_EVENTS:
            yield replace(value, symptom=symptom)


def _is_large(count: int, total: int | None, share: float = _LOSS_SHARE) -> bool:
    """Return whether many packets were lost, both absolutely and relative to the ``total`` that passed."""
    return count >= _MANY_PACKETS and count >= share * (count + (total or 0))


def _drops(host: HostFacts) -> Iterator[Degradation]:
    listings = host.all(InterfaceCounters)
    received = {each.interface: each.received for each in listings if each.received is not None}
    sent = {each.interface: each.sent for each in listings if each.sent is not None}
    members = {member.name for bond in host.all(Bond) for member in bond.members}
    members.update(name for name, link in host.interfaces.items() if "SLAVE" in link.flags)
    for counters in listings:
        name = counters.interface
        for counter, count in counters.discards:
            is_deliberate = counter == "rx_dropped"
            if is_deliberate and name in members:
                continue  # A backup member drops all frames that it receives.
            total = (sent if "tx" in counter else received).get(name)
            if _is_large(count, total, _DELIBERATE_SHARE if is_deliberate else _LOSS_SHARE):
                yield Degradation(counters, f"{name} counts {count} {counter}", _DROPS, name)
    for queue in host.all(Queue):
        if _is_large(queue.drops, queue.packets, _DELIBERATE_SHARE):
            yield Degradation(queue, queue.describe(), _QDISC, queue.interface)
    for backlog in host.all(BacklogCounters):
        if _is_large(backlog.drops, backlog.processed):
            yield Degradation(backlog, backlog.describe(), _STACK)
    for udp in host.all(UdpCounters):
        for counter, count in udp.errors:
            if _is_large(count, udp.received):
                yield Degradation(udp, f"the kernel counts {count} {counter}", _STACK)


def _ring(host: HostFacts) -> Iterator[Degradation]:
    for status in host.all(KnetLink):
        if _is_large(status.send_errors or 0, status.packets_sent):
            text = f"link {status.link} to node {status.peer} has {status.send_errors} send errors"
            yield Degradation(status, text, _STATISTICS)
    for ring in host.all(TotemCounters):
        for name, count in ring.alarms:
            yield Degradation(ring, f"corosync reports {name} = {count}", _STATISTICS)
        if _is_large(ring.retransmits, ring.messages):
            yield Degradation(ring, f"corosync has retransmitted {ring.retransmits} messages", _STATISTICS)
        if ring.pauses >= _RECORDED_PAUSES:
            yield Degradation(ring, f"corosync was not scheduled in time at least {ring.pauses} times", _RING)


def _sockets(case: FactIndex, host: HostFacts) -> Iterator[Degradation]:
    ports = {link.port for link in case.traffic.links} or {COROSYNC_PORT}
    for socket in host.all(UdpSocket):
        is_corosync = socket.program == "corosync" or (not socket.program and socket.port in ports)
        is_used = is_corosync or not case.traffic.has_cluster
        limit = min(_LONG_QUEUE, socket.buffer // 2) if socket.buffer else _LONG_QUEUE
        for name, length in (("receive", socket.receive_queue), ("send", socket.send_queue)):
            if length and length >= limit:
                text = f"the {name} queue of UDP port {socket.port} holds {length} bytes"
                yield Degradation(socket, text, _SOCKET, is_on_path=is_used)


def _pings(case: FactIndex, host: HostFacts) -> Iterator[Degradation]:
    for run in host.all(Pinged):
        for name, count in run.extras:
            yield Degradation(run, f"the replies from {run.peer} include {count} {name}", _PING)
        if run.mean_s and latency_weight(case, host, run.mean_s):
            text = f"the mean round-trip time to {run.peer} is {run.mean_s * 1000:.0f} ms"
            yield Degradation(run, text, _PING)
