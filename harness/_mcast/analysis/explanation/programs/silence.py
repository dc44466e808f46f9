"""Explain why a host sends nothing to a group.

Its own firewall and a missing carrier drop a datagram before the lab can see it.
"""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address
from itertools import permutations, product

from _mcast.analysis.observations.multicast import Channel, FlowSeen, MulticastLog
from _mcast.analysis.observations.phrases import format_time
from _mcast.net.protocols.firewall.packet import UDP, Direction
from ..firewalls import drops_datagram
from ..model import Explanation, Hop, HopKind
from ..network_state import NetworkState
from ..reasons import sentences
from ..subject import TracedDatagram
from .datagram import ObservedDatagram

_MAX_GUESSES = 8


def explain_silence(network: NetworkState, at_s: float) -> Iterator[Explanation]:
    """Yield an explanation for each host that cannot send to a channel for which another host is waiting."""
    network = network.at(at_s)
    for sender, receiver in permutations(network.history.multicast.values(), 2):
        for last in _silent_flows(network, sender, receiver, at_s):
            datagram = ObservedDatagram(network, replace(last, at_s=at_s), receiver.host)
            if not (obstacle := _find_obstacle(network, datagram, sender)) or datagram.is_beyond_scope():
                continue
            since = f" since {format_time(last.at_s)}" if last.count else ""
            why = f"has sent nothing to {last.channel}{since}"
            cause = sentences(network, obstacle, f"{sender.host} {why}")
            hop = Hop(
                kind=HopKind.SENDER,
                device=sender.host,
                passes=False,
                why=why,
                because=(obstacle,),
                cause=cause,
            )
            yield Explanation(
                stream=str(last.channel),
                group=last.group,
                sender=sender.host,
                receiver=receiver.host,
                at_s=at_s,
                hops=(hop,),
                delivered=False,
                summary=cause,
            )


def _silent_flows(
    network: NetworkState, sender: MulticastLog, receiver: MulticastLog, at_s: float
) -> Iterator[FlowSeen]:
    """Yield the last record of each overdue flow, or else an empty record for each awaited channel."""
    waiting = receiver.sample_at(at_s)
    for channel, records in sender.sent.items():
        earlier = [seen for seen in records if seen.first_s <= at_s and seen.interface != "lo"]
        if earlier and channel.group in waiting.groups:
            last = max(earlier, key=lambda seen: seen.at_s)
            if last.at_s + 2 * last.period_s < at_s:
                yield last
    host = network.hosts[sender.host]
    has_sent = any(channel.group in waiting.groups for channel in sender.sent)
    if has_sent or not (sender.sample_at(at_s).ports or _has_discards(sender, at_s)):
        return
    channels = [Channel(group, UDP, port) for group, port in product(waiting.groups, waiting.ports)]
    # The channels that are in use show which of the ports belongs to which group.
    in_use = [channel for channel in channels if channel in receiver.sent or channel in receiver.arrived]
    for channel in (in_use or channels)[:_MAX_GUESSES]:
        group = ip_address(channel.group)
        if group.version == 4 or host.address6 is not None:
            yield FlowSeen(
                **channel._asdict(),
                at_s=at_s,
                host=host.name,
                outgoing=True,
                interface=host.interface,
                source=str(host.address_for(group)),
                ttl=1,
                source_port=0,
                first_s=at_s,
                count=0,
                size=0,
                max_size=0,
                max_size_s=at_s,
            )


def _has_discards(log: MulticastLog, at_s: float) -> bool:
    filters = log.filters_at(at_s)
    return filters is not None and filters.discards > 0


def _find_obstacle(network: NetworkState, datagram: ObservedDatagram, sender: MulticastLog) -> str:
    origin, at_s = datagram.origin, datagram.sent.at_s
    if origin is None or sender.missed:
        return ""
    link = network.link_at(origin.name, "eth0")
    if link is not None and (outage := network.describe_carrier_loss(link, at_s)):
        return f"the link {link} has been {outage}"
    if not _has_discards(sender, at_s) or (derived := datagram.as_stream(has_arrived=False)) is None:
        return ""
    history, stream = derived
    case = TracedDatagram(
        network=NetworkState(history, at_s),
        stream=stream,
        sender=origin.name,
        receiver=datagram.target.name,
        at_s=at_s,
    )
    if rule := drops_datagram(case, origin.name, Direction.OUT):
        return f"the firewall on {sender.host} drops outgoing datagrams to {stream.name} (rule: {rule})"
    return ""
