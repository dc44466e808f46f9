"""Explains the delivery of a cluster's messages over kronosnet.

The recorded link states determine which link carries a message. If no link is up, the explanation follows the
pings instead, in both directions, because their loss is the reason why the message was never sent.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from _mcast.config.cluster import KnetLink, LinkMode
from _mcast.net.protocols.firewall.packet import Direction
from _mcast.net.protocols.knet.config import IP_AND_UDP, smallest_data_mtu
from _mcast.net.wire.knet import DATA_HEADER, LARGEST_HEADER, Crypto
from _mcast.plan.types.model import ActionKind
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.knet import describe_mismatch, link_timers
from _mcast.scenario.source.duration import text as seconds
from ..observations.phrases import format_time
from .firewalls import drops_exchange, trace_linux_state
from .hosts import explain_reverse_path_drop
from .model import Hop, HopKind
from .neighbours import is_cut, with_unresolved
from .reasons import sentences
from .subject import TracedDatagram
from .tools.messages import describe_unusable_address


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkTrace:
    """The hops of one packet on a kronosnet link. An empty ``cause`` means that the packet is delivered."""

    hops: tuple[Hop, ...]
    cause: str

    @property
    def is_dropped(self) -> bool:
        """Whether a hop is certain to drop the packet."""
        return any(hop.passes is False for hop in self.hops)


class KnetTracer:
    """Traces the packets between the sender and the receiver of ``case``, which are nodes of ``cluster``."""

    def __init__(self, case: TracedDatagram, cluster: PlanCorosync) -> None:
        self._case = case
        self._cluster = cluster
        self._log = case.network.history.tools.knet
        self._own = cluster.on(case.sender)
        self._links = sorted(self._own.knet.links, key=lambda link: (-link.priority, link.number))

    def trace_message(self) -> LinkTrace:
        """Trace the message on the links that carry it, or explain why no link does."""
        case = self._case
        usable = [link for link in self._links if self._is_up(link, case.sender, case.receiver)]
        if not usable:
            return self._trace_unreachable(case.sender, case.receiver)
        mode = self._own.knet.link_mode
        carriers = usable[:1] if mode is LinkMode.PASSIVE else usable
        traces = [(link, self._trace_data(link)) for link in carriers]
        choose = min if mode is LinkMode.ACTIVE else max
        link, trace = choose(traces, key=lambda entry: (entry[1].is_dropped, bool(entry[1].cause)))
        if trace.cause:
            return replace(trace, cause=self._sentences(trace.cause, *self._other_links(link, trace.cause)))
        if not any(self._is_up(link, case.receiver, case.sender) for link in self._links):
            return self._trace_unreachable(case.receiver, case.sender)
        return trace

    def trace_link_failure(self, link: KnetLink, node: str, peer: str) -> LinkTrace:
        """Explain why ``node`` receives no timely pongs from ``peer`` on a link.

        The fault may already have cleared. If the link is down, the network is therefore also examined at the
        timeline steps shortly before the link went down. The cause is empty if no fault is found.
        """
        case = self._case
        changes = self._log.link_changes(self._cluster.number, node, peer, link.number, case.at_s)
        times = [case.at_s]
        if changes and not changes[-1].up and not self._outlasts_reboot(link, node, peer):
            down_s = changes[-1].at_s
            since_s = down_s - 2 * sum(link_timers(self._cluster.on(node), link))
            steps = [step.at_s for step in case.network.steps if since_s <= step.at_s <= down_s]
            times += [*reversed(steps), since_s]
        traces = [self._trace_pings(link, node, peer, at_s) for at_s in times]
        found = next((trace for trace in traces if trace.cause), None)
        if found is not None:
            return found
        for trace in traces:
            if delay := next((hop for hop in trace.hops if hop.kind is HopKind.CABLE and hop.cause), None):
                timeout = seconds(link_timers(self._cluster.on(node), link)[1])
                late = f"the pongs arrive too late for kronosnet's ping timeout of {timeout}"
                return replace(trace, cause=self._sentences(delay.cause, late))
        return replace(traces[0], cause=self._sentences(str(trace_linux_state(case, node, peer))))

    def _outlasts_reboot(self, link: KnetLink, node: str, peer: str) -> bool:
        """Return whether a link stays down although the peer has booted again and has had time to answer."""
        history = self._case.network.history
        end_s = history.known_until_s
        last = self._log.link_changes(self._cluster.number, node, peer, link.number, end_s)[-1]
        recovery_s = (link.pong_count + 1) * sum(link_timers(self._cluster.on(node), link))
        boots = (item for item in history.plan.actions if (item.kind, item.target) == (ActionKind.BOOT, peer))
        latest_s = min(self._case.at_s, end_s - recovery_s)
        return not last.up and any(last.at_s < boot.at_s <= latest_s for boot in boots)

    # --- messages -------------------------------------------------------------------------------------------

    def _is_up(self, link: KnetLink, node: str, peer: str) -> bool:
        return self._log.is_up(self._cluster.number, node, peer, link.number, self._case.at_s)

    def _trace_data(self, link: KnetLink) -> LinkTrace:
        case, crypto = self._case, self._crypto(self._case.sender)
        data_mtu = self._log.data_mtu(self._cluster.number, case.sender, case.at_s) or smallest_data_mtu(
            crypto
        )
        length = crypto.wire_length(DATA_HEADER + min(case.stream.size, data_mtu))
        what = "the message" if case.stream.size <= data_mtu else "the message in fragments"
        trace = self._trace(link, case.sender, case.receiver, case.at_s, length=length, what=what)
        if not trace.is_dropped:
            return trace
        if self._trace_pings(link, case.sender, case.receiver, case.at_s).is_dropped:
            uses = f"{case.sender} sends to {case.receiver} on kronosnet link {link.number}"
            uses += f" until its ping timeout of {seconds(link_timers(self._own, link)[1])} expires"
            return replace(trace, cause=self._sentences(trace.cause, uses if len(self._links) > 1 else ""))
        fixed = self._own.knet.mtu
        until = (
            f"knet_mtu fixes the packet size at {fixed} bytes"
            if fixed
            else f"{case.sender} keeps sending large packets until path MTU discovery finds the smaller size"
        )
        black_hole = (
            f"this is an MTU black hole: the small pings keep kronosnet link {link.number} up, and {until}"
        )
        return replace(trace, cause=self._sentences(trace.cause, black_hole))

    def _other_links(self, failed: KnetLink, cause: str) -> Iterator[str]:
        """Yield the reasons why the other links cannot take over. ``cause`` is not repeated."""
        for link in self._links:
            trace = self.trace_link_failure(link, self._case.sender, self._case.receiver)
            if link is not failed and trace.is_dropped:
                fails = f"kronosnet link {link.number} fails too"
                yield fails if trace.cause in cause else f"{fails}. {trace.cause}"

    def _trace_unreachable(self, node: str, peer: str) -> LinkTrace:
        """Explain why ``node`` has no working link to ``peer`` and therefore exchanges no data with it."""
        links = self._cluster.on(node).knet.links
        traces = [(link, self.trace_link_failure(link, node, peer)) for link in links]
        failed = [(link, trace) for link, trace in traces if trace.cause]
        states = " and ".join(self._describe_down(link, node, peer) for link in links)
        unreachable = f"{node} considers {peer} unreachable: kronosnet {states}"
        if not failed:
            why = f"every hop forwards the pings, but a link needs {links[0].pong_count + 1} pongs to come up"
            return LinkTrace(hops=traces[0][1].hops, cause=self._sentences(unreachable, why))
        causes = dict.fromkeys(trace.cause for _, trace in failed)
        hops = failed[0][1].hops
        if not failed[0][1].is_dropped:
            why = f"exchanges no data with {peer} because kronosnet {states}"
            hops += (
                Hop(
                    kind=HopKind.RECEIVER,
                    device=node,
                    passes=False,
                    why=why,
                    cause=self._sentences(unreachable),
                ),
            )
        return LinkTrace(hops=hops, cause=self._sentences(*causes, unreachable))

    def _describe_down(self, link: KnetLink, node: str, peer: str) -> str:
        changes = self._log.link_changes(self._cluster.number, node, peer, link.number, self._case.at_s)
        if not changes:
            return f"link {link.number} has not come up"
        return f"link {link.number} has been down since {format_time(changes[-1].at_s)}"

    # --- single packets -------------------------------------------------------------------------------------

    def _trace_pings(self, link: KnetLink, node: str, peer: str, at_s: float) -> LinkTrace:
        """Trace a ping and its pong, and return the trace that is more likely to fail."""
        length = self._crypto(node).wire_length(LARGEST_HEADER)
        ping = self._trace(link, node, peer, at_s, length=length, what="a ping")
        if ping.is_dropped:
            return ping
        pong = self._trace(link, peer, node, at_s, length=length, what="a pong")
        return max((ping, pong), key=lambda trace: (trace.is_dropped, bool(trace.cause), _is_impaired(trace)))

    def _trace(
        self, link: KnetLink, sender: str, receiver: str, at_s: float, *, length: int, what: str
    ) -> LinkTrace:
        case = self._case.at(at_s)
        cluster, network = self._cluster, case.network
        own = cluster.on(sender)
        link = next((known for known in own.knet.links if known.number == link.number), link)
        interfaces = dict(zip(cluster.hosts, cluster.endpoints(link), strict=True))
        port = own.port_of(link)
        stream = replace(self._case.stream, port=port, source_port=port, size=length)
        packet = replace(
            case,
            stream=stream,
            sender=interfaces[sender],
            receiver=interfaces[receiver],
            is_one_datagram=True,
        )
        target = network.hosts[packet.receiver].unicast_for(stream.group)
        egress = network.routes.interface(network.hosts[packet.sender], target)
        size = length + IP_AND_UDP[target.version]
        sends = f"sends {what} ({size} bytes) to {target} port {port} on kronosnet link {link.number}"
        between = () if packet.tracer is None else packet.tracer(replace(packet, enters_at=egress))
        first = self._host_hop(packet, HopKind.SENDER, sends, self._why_not_sent(packet, sender, size))
        reverse = replace(packet, sender=packet.receiver, receiver=packet.sender)
        if network.history.has_resolved_neighbours and not is_cut(reverse):  # lost pongs are the first cause
            first = with_unresolved(replace(packet, enters_at=egress), first)
        hops = (
            first,
            *between,
            self._host_hop(
                packet,
                HopKind.RECEIVER,
                "is listening",
                self._why_not_received(packet, receiver)
                or describe_mismatch(cluster, sender, receiver, link),
            ),
        )
        stop = next((hop for hop in hops if hop.passes is False), None)
        chance = next((hop for hop in hops if hop.passes is None), None)
        if self._why_not_running(receiver, at_s):
            stop = hops[-1]  # the node's link is down too, but that is only a consequence
        return LinkTrace(hops=hops, cause=stop.cause if stop else chance.cause if chance else "")

    def _host_hop(self, packet: TracedDatagram, kind: HopKind, normal: str, fault: str) -> Hop:
        host = packet.network.hosts[packet.sender if kind is HopKind.SENDER else packet.receiver]
        cause = self._sentences(f"{host.owner} {fault}") if fault else ""
        return Hop(
            kind=kind,
            device=host.owner,
            port=host.interface,
            passes=not fault,
            why=fault or normal,
            cause=cause,
        )

    def _why_not_sent(self, packet: TracedDatagram, node: str, size: int) -> str:
        if stopped := self._why_not_running(node, packet.at_s) or describe_unusable_address(
            packet, packet.sender
        ):
            return stopped
        mtu = packet.network.hosts[packet.sender].mtu
        if size > mtu and not trace_linux_state(packet, node):
            return f"cannot send a packet of {size} bytes, because its interface has an MTU of {mtu}"
        rule = drops_exchange(packet, packet.sender, Direction.OUT)
        return (
            rule and f"drops outgoing packets to UDP port {packet.stream.port} in its firewall (rule: {rule})"
        )

    def _why_not_received(self, packet: TracedDatagram, node: str) -> str:
        if stopped := self._why_not_running(node, packet.at_s) or describe_unusable_address(
            packet, packet.receiver
        ):
            return stopped
        if elsewhere := explain_reverse_path_drop(packet, packet.source):
            return f"drops the packet because {elsewhere}"
        rule = drops_exchange(packet, packet.receiver, Direction.IN)
        return (
            rule
            and f"drops incoming packets for UDP port {packet.stream.port} in its firewall (rule: {rule})"
        )

    def _why_not_running(self, node: str, at_s: float) -> str:
        if not self._case.network.history.clusters.is_on(node, at_s):
            return "is powered off"
        if not self._case.network.history.clusters.is_running(node, at_s):
            return "has stopped corosync"
        if self._case.network.history.clusters.is_paused(node, at_s):
            return "is paused"
        start_s = self._cluster.start_of(node)
        return f"does not start corosync until {format_time(start_s)}" if max(at_s, 0) < start_s else ""

    def _crypto(self, node: str) -> Crypto:
        settings = self._cluster.on(node).knet
        return Crypto.named(settings.cipher, settings.hash)

    def _sentences(self, *clauses: str) -> str:
        return sentences(self._case.network, *clauses)


def _is_impaired(trace: LinkTrace) -> bool:
    return any(hop.kind is HopKind.CABLE and hop.cause for hop in trace.hops)
