"""Describe the fragmented datagrams that user programs have sent or can receive as streams."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import chain, product

from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.explanation.programs.datagram import ObservedDatagram
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.multicast import MulticastLog
from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT
from _mcast.net.protocols.fragments import udp_payload
from _mcast.net.wire.membership import Address
from _mcast.plan.settings.hosts import with_ipv6_hosts
from _mcast.plan.types.model import Cast, PlanStream

_INSTANT_S = 1e-3
_DEFAULT_TTL = 64


def observable_streams(history: History, until_s: float) -> Iterator[PlanStream]:
    """Yield the planned streams that programs can have received before ``until_s``, with those receivers."""
    for stream in history.plan.streams if history.multicast else ():
        is_sent = any(history.flow(stream.number, sender).sent for sender in stream.senders)
        if is_sent and stream.start_s < until_s:
            logs = _members(history.multicast.values(), str(stream.group))
            listeners = (host.name for log in logs for host in history.plan.interfaces_of(log.host))
            yield replace(stream, receivers=(*stream.receivers, *listeners))


def _members(logs: Iterable[MulticastLog], group: str) -> Iterator[MulticastLog]:
    return (log for log in logs if any(group in sample.groups for sample in log.samples))


def network_for(history: History, stream: PlanStream, at_s: float) -> NetworkState:
    """Return the network in which a stream can be traced, even if it represents a program's datagrams."""
    if stream.number == history.unused_stream_number:
        history = history.with_datagram(with_ipv6_hosts(history.plan), stream, (), has_arrived=False)
    return NetworkState(history, at_s)


def program_streams(history: History, until_s: float) -> Iterator[PlanStream]:
    """Yield the streams that begin before ``until_s`` and may exceed their sender's MTU."""
    network = NetworkState(history)
    for log in history.multicast.values():
        others = [other for other in history.multicast.values() if other is not log]
        mtu = min(host.mtu for host in history.plan.interfaces_of(log.host))
        for seen in chain.from_iterable(log.sent.values()):
            if seen.first_s > until_s or seen.max_size <= udp_payload(mtu, 6):
                continue
            if (derived := ObservedDatagram(network, seen, log.host).as_stream(has_arrived=True)) is None:
                continue
            members = _members(others, seen.group)
            yield replace(
                derived[1],
                receivers=tuple(ObservedDatagram(network, seen, other.host).target.name for other in members),
                size=seen.max_size,
                start_s=seen.first_s,
            )
        yield from _unicast_streams(history, log, others, until_s)


def _unicast_streams(
    history: History, log: MulticastLog, others: list[MulticastLog], until_s: float
) -> Iterator[PlanStream]:
    """Yield the alternative streams that can explain a host's fragmentation counters.

    A lab does not record unicast, so the datagrams may have gone to any UDP socket of another host.
    """
    seen = next(chain((item for item in log.filters if item.at_s >= until_s), reversed(log.filters)), None)
    if seen is None or not seen.fragmented:
        return
    for sender, other in product(history.plan.interfaces_of(log.host), others):
        ports = {EPHEMERAL_PORT}.union(*(sample.ports for sample in other.samples))
        addresses: list[Address] = [sender.address, sender.address6] if sender.address6 else [sender.address]
        for address, port in product(addresses, sorted(ports)):
            interfaces = history.plan.interfaces_of(other.host)
            yield PlanStream(
                name=f"the programs on {log.host}",
                number=history.unused_stream_number,
                cast=Cast.UNICAST,
                group=address,
                port=port,
                senders=(sender.name,),
                receivers=tuple(host.name for host in interfaces if address.version == 4 or host.address6),
                period_s=max(seen.at_s, _INSTANT_S) / seen.fragmented,
                size=udp_payload(sender.mtu, 4) * seen.fragments // seen.fragmented,
                ttl=_DEFAULT_TTL,
                start_s=0.0,
                stop_s=seen.at_s,
            )
