"""Select the observed datagrams that a program waits for and does not get.

No scenario states which hosts should receive a program's flow. A host counts as a receiver if it has joined
the group and bound the port. If it has done only one of the two, it counts unless it receives another flow
that explains its membership or its socket.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from dataclasses import replace
from ipaddress import ip_address
from itertools import islice

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.multicast import Channel, FlowSeen, MulticastLog, SocketsSeen
from _mcast.analysis.observations.phrases import names
from _mcast.net.wire.membership import is_automatic
from _mcast.plan.types.model import PlanHost
from ..lab_hosts.passages import Passage
from ..model import Explanation, HopKind
from ..network_state import NetworkState
from ..reasons import sentences
from ..trace import unexplained_passages
from .datagram import MAX_TRANSIT_S, ObservedDatagram
from .silence import explain_silence
from .sockets import JOIN_DELAY_S, find_join_obstacle

_MAX_TRACES = 200
_MAX_LOSSES = 3


def explain_flow(
    history: History, channel: Channel, sender: str, receiver: str, at_s: float
) -> Explanation | None:
    """Explain the last datagram that a host had sent to a channel by ``at_s``, or return None."""
    datagram = _last_datagram(NetworkState(history), history.multicast[sender].sent[channel], receiver, at_s)
    return None if datagram is None else datagram.explain()


def find_losses(history: History, at_s: float, hosts: Collection[str] = ()) -> list[Explanation]:
    """Explain a few losses that last until ``at_s``, or until their sender or receiver has ended.

    ``hosts`` selects the losses to these hosts, followed by those from them. Known causes come first.
    """
    network = NetworkState(history)
    candidates = []
    for datagram, records, receiver, until_s in _awaited_datagrams(network, at_s):
        if not hosts or receiver.host in hosts or records[0].host in hosts:
            candidates.append((datagram, records, receiver, until_s))
    candidates.sort(key=lambda candidate: candidate[0].has_arrived())
    in_scope = (candidate for candidate in candidates if not candidate[0].is_beyond_scope())
    losses = []
    for datagram, records, receiver, until_s in islice(in_scope, _MAX_TRACES):
        if loss := _find_loss(network, datagram, records, receiver, until_s):
            losses.append(loss)
    silent = (loss for loss in explain_silence(network, at_s) if not hosts or loss.receiver in hosts)
    losses += islice(silent, _MAX_LOSSES)
    losses.sort(key=lambda loss: (loss.receiver not in hosts, loss.stopped_at is None))
    distinct: dict[str, Explanation] = {}
    for loss in losses:
        distinct.setdefault(loss.summary, loss)
    return list(distinct.values())[:_MAX_LOSSES]


def describe_other_links(history: History, at_s: float) -> Iterator[str]:
    """Name a few hosts that wait for a link-local UDP channel whose senders are all on other links.

    Such a datagram is not lost, but a user may expect a protocol such as mDNS to cross a router.
    """
    senders: dict[tuple[str, Channel], list[ObservedDatagram]] = {}
    for datagram, _, receiver, _ in _awaited_datagrams(NetworkState(history), at_s):
        channel = datagram.sent.channel
        if channel.port and channel.group in receiver.sample_at(datagram.sent.at_s).groups:
            senders.setdefault((receiver.host, channel), []).append(datagram)
    isolated = (key for key, sent in senders.items() if all(each.is_beyond_scope() for each in sent))
    for host, channel in islice(isolated, _MAX_LOSSES):
        others = names(tuple(datagram.sent.host for datagram in senders[host, channel]))
        yield f"{host} waits for the link-local {channel}, which is sent only on other links (by {others})"


def unexplained_flow_passages(history: History) -> Iterator[Passage]:
    """Yield the passages of the flows that are being lost at the end, unless the network loses them."""
    end_s = history.plan.duration_s
    awaited = _awaited_datagrams(NetworkState(history), end_s)
    lost = (datagram for datagram, *_ in awaited if not datagram.has_arrived(MAX_TRANSIT_S))
    for datagram in islice(lost, _MAX_TRACES):
        if _is_running(datagram.sent, end_s) and (derived := datagram.as_stream(has_arrived=False)):
            # The lab has observed the two ends, which the explanation of a flow takes from those records.
            yield from (each for each in unexplained_passages(*derived) if each.incoming and each.outgoing)


def _is_running(sent: FlowSeen, at_s: float) -> bool:
    return at_s < sent.at_s + max(2 * sent.period_s, MAX_TRANSIT_S)


def _awaited_datagrams(
    network: NetworkState, at_s: float
) -> Iterator[tuple[ObservedDatagram, list[FlowSeen], MulticastLog, float]]:
    """Yield the last datagram of each item of ``_expected_flows``, followed by that item."""
    for records, receiver, until_s in _expected_flows(network.history, at_s):
        if datagram := _last_datagram(network, records, receiver.host, until_s):
            yield datagram, records, receiver, until_s


def _expected_flows(history: History, at_s: float) -> Iterator[tuple[list[FlowSeen], MulticastLog, float]]:
    """Yield the records of each sender and channel, with each receiver and the time until which it waited."""
    for sender in history.multicast.values():
        for channel in sender.sent:
            records = _own_records(history, sender, channel)
            if not records:
                continue
            for receiver in history.multicast.values():
                if receiver is sender or _is_stream(history, channel, sender.host, receiver.host):
                    continue
                until_s = _waits_until(history.plan.host(receiver.host), receiver, channel, at_s)
                if until_s is not None:
                    yield records, receiver, until_s


def _is_stream(history: History, channel: Channel, sender: str, receiver: str) -> bool:
    """Return whether a flow between two hosts is the lab's own traffic, which has its own expectations."""
    return any(
        (str(stream.group), stream.port) == (channel.group, channel.port)
        and sender in stream.senders
        and history.flow(stream.number, sender).sent
        and history.members.intervals(stream.number, receiver)
        for stream in history.plan.streams
    )


def _own_records(history: History, log: MulticastLog, channel: Channel) -> list[FlowSeen]:
    """Return the records of the datagrams that a host has sent, without those that it has forwarded."""

    def order(seen: FlowSeen) -> tuple[float, bool]:
        # In virtual time, a datagram can arrive and leave at once. The owner of its source then decides.
        owner = history.plan.host_with(ip_address(seen.source))
        return seen.first_s, seen.outgoing == (owner is not None and owner.owner != log.host)

    is_own: dict[str, bool] = {}
    for seen in sorted((*log.sent[channel], *log.arrived.get(channel, ())), key=order):
        is_own.setdefault(seen.source, seen.outgoing or seen.interface == "lo")
    return [seen for seen in log.sent[channel] if is_own[seen.source]]


def _waits_until(host: PlanHost, log: MulticastLog, channel: Channel, at_s: float) -> float | None:
    """Return the last time up to ``at_s`` at which a host waited for a channel, or None if it never did."""
    until_s = at_s
    for sample in reversed(log.samples):
        if sample.previous_s > at_s:
            continue
        if _is_waiting(host, log, sample, channel):
            return until_s
        until_s = min(until_s, sample.at_s - JOIN_DELAY_S)
    return None


def _is_waiting(host: PlanHost, log: MulticastLog, sample: SocketsSeen, channel: Channel) -> bool:
    has_joined, has_port = channel.group in sample.groups, channel.port in sample.ports
    if not channel.port or has_joined == has_port:
        return has_joined
    if is_automatic(ip_address(channel.group)) or (
        has_port and find_join_obstacle(host, sample, channel.group)
    ):
        return True
    served = [other for other in log.arrived if other.group in sample.groups and other.port in sample.ports]
    if has_port:
        return all(other.port != channel.port for other in served)
    # A socket that only sends has a port too.
    sending = {
        records[-1].source_port
        for other, records in log.sent.items()
        if records[-1].source_port != other.port
    }
    return bool(set(sample.ports) - sending) and all(other.group != channel.group for other in served)


def _last_datagram(
    network: NetworkState, records: list[FlowSeen], receiver: str, at_s: float
) -> ObservedDatagram | None:
    """Return the last datagram up to a time. If it was sent on several interfaces, choose the best copy."""
    copies: dict[tuple[str, str, int], FlowSeen] = {}
    for seen in records:
        if seen.first_s <= at_s:
            copies[seen.interface, seen.source, seen.ttl] = seen.until(at_s)
    # A copy that ended before another one began has been replaced, for example after a change of routes.
    starts = {(seen.interface, seen.source, seen.ttl): seen.first_s for seen in reversed(records)}
    latest = max(copies, key=lambda key: copies[key].at_s, default=None)
    if latest is None:
        return None
    current = (seen for seen in copies.values() if seen.at_s >= starts[latest] - MAX_TRANSIT_S)
    return max((ObservedDatagram(network, seen, receiver) for seen in current), key=lambda each: each.rank)


def _find_loss(
    network: NetworkState,
    datagram: ObservedDatagram,
    records: list[FlowSeen],
    receiver: MulticastLog,
    until_s: float,
) -> Explanation | None:
    found = datagram.explain()
    settled_s = network.history.plan.duration_s - MAX_TRANSIT_S
    if not found.delivered and found.stopped_at is None and found.at_s > settled_s:  # it may be on its way
        if (earlier := _last_datagram(network, records, receiver.host, settled_s)) is None:
            return None
        datagram, found = earlier, earlier.explain()
    sent = datagram.sent
    if found.delivered:
        same = [seen for seen in records if (seen.interface, seen.source) == (sent.interface, sent.source)]
        return _find_size_limit(network, same, receiver.host, until_s) or _find_random_loss(
            network, found, same, receiver
        )
    if found.delivered is None or _is_harmless(network.history, found, sent, receiver):
        return None
    return found


def _is_harmless(history: History, found: Explanation, sent: FlowSeen, receiver: MulticastLog) -> bool:
    """Return whether a healthy network loses such a datagram too."""
    stop, channel = found.stopped_at, sent.channel
    if (
        stop is not None
        and stop.kind in {HopKind.ROUTER, HopKind.CABLE}
        and _has_relay(history, sent, receiver)
    ):
        return True
    joined_s = next((sample.at_s for sample in receiver.samples if sent.group in sample.groups), None)
    if joined_s is None:
        # Several publishers may bind the group's port. Their subscribers are the members that do not send.
        others = (log for log in history.multicast.values() if channel not in log.sent)
        has_subscriber = any(sent.group in log.sample_at(sent.at_s).groups for log in others)
        return channel in receiver.sent and has_subscriber
    if sent.at_s > joined_s + JOIN_DELAY_S or (stop and stop.kind not in {HopKind.SWITCH, HopKind.RECEIVER}):
        return False
    # A late join matters only if the flow has ended, and the receiver neither sends queries nor gets data.
    is_served = any(seen.at_s > joined_s for seen in receiver.arrived.get(channel, ()))
    return is_served or _is_running(sent, history.plan.duration_s) or channel in receiver.sent


def _has_relay(history: History, sent: FlowSeen, receiver: MulticastLog) -> bool:
    """Return whether a program such as an mDNS reflector takes part in the networks of both hosts."""
    heard = {seen.source for seen in receiver.arrived.get(sent.channel, ())}
    for log in history.multicast.values():
        incoming = {
            seen.interface for seen in log.arrived.get(sent.channel, ()) if seen.source == sent.source
        }
        if incoming and sent.channel in log.sent:
            own = _own_records(history, log, sent.channel)
            onward = (seen for seen in own if seen.interface not in incoming)
            if any(seen.source in heard for seen in onward):
                return True
    return False


def _find_size_limit(
    network: NetworkState, records: list[FlowSeen], receiver: str, until_s: float
) -> Explanation | None:
    """Explain the loss of a flow's largest datagram, unless the same hop would drop an empty datagram too."""
    candidates = (seen for seen in records if seen.max_size_s <= until_s)
    if (largest := max(candidates, key=lambda seen: (seen.max_size, seen.at_s), default=None)) is None:
        return None
    sent = replace(largest.until(largest.max_size_s), at_s=largest.max_size_s, size=largest.max_size)
    datagram = ObservedDatagram(network, sent, receiver)
    if datagram.has_arrived() or (found := datagram.explain()).stopped_at is None:
        return None
    empty = ObservedDatagram(network, replace(sent, size=0), receiver).trace(has_arrived=False)
    if empty is None or found.hops[-1].passes is False:
        return None
    return None if any(hop.why == found.stopped_at.why for hop in empty.hops) else found


def _find_random_loss(
    network: NetworkState, found: Explanation, records: list[FlowSeen], receiver: MulticastLog
) -> Explanation | None:
    """Report the missing datagrams of a flow whose last datagram has passed a lossy hop."""
    lossy = next((hop for hop in found.hops if hop.passes is None and not hop.unknown), None)
    sent = sum(seen.count for seen in records)
    arrivals: Counter[str] = Counter()  # a bridge and its port both count the same datagram
    for seen in receiver.arrived[records[0].channel]:
        if seen.source == records[0].source:
            arrivals[seen.interface] += seen.count
    arrived = max(arrivals.values())
    if lossy is None or receiver.missed or arrived >= sent:
        return None
    counts = f"{arrived} of the {sent} datagrams have reached {receiver.host}"
    return replace(found, summary=sentences(network, lossy.cause, counts))
