"""Find the datagrams that a bridge's firewall delivers in other packets than those of their sender.

Neither the model nor a lab changes the packets at a ``forward_firewall``, so both drop these datagrams.
"""

from itertools import pairwise

from _mcast.analysis.explanation.routed_path import crossed_links
from _mcast.analysis.explanation.subject import TracedDatagram
from _mcast.analysis.explanation.trace import build_case
from _mcast.analysis.observations.history import History
from _mcast.net.protocols.fragments import MTU_MARGIN
from _mcast.plan.types.filters import LimitEffect
from _mcast.plan.types.model import Expectation
from ..host_load import end_time_s
from .later_fragments import evaluated_flows
lazy from .program_fragments import network_for

_LIMIT = (
    "a real bridge like {} can deliver the datagrams from {} to {}, because its firewall {}; only a bridge "
    'from "linux" commands reproduces this'
)


def describe_fragment_limit(history: History, expectation: Expectation) -> str:
    """Describe an evaluated flow that a real bridge may deliver although the run drops it, or return ""."""
    plan, at_s = history.plan, end_time_s(expectation)
    effects = {item.limit.effect for switch in plan.switches_ever for item in switch.filters if item.limit}
    if not effects:
        return ""
    for flow in evaluated_flows(history, expectation):
        network = network_for(history, flow.stream, at_s)
        for receiver in flow.receivers:
            if LimitEffect.DIVIDED not in effects and flow.stream.size > plan.host(receiver).mtu:
                continue  # the receiver would drop the unfragmented datagram
            case = build_case(network, flow.stream, flow.sender, receiver, at_s)
            if limit := _describe_change(case):
                return limit
    return ""


def _describe_change(case: TracedDatagram) -> str:
    network, packet = case.network, case.to_packet(case.fragments)
    links = [link for _, link in crossed_links(case)]
    for index, (incoming, outgoing) in enumerate(pairwise(links), 1):
        if (switch := network.switches.get(incoming.far.device)) is None:
            continue
        for item in switch.filters:
            if not (item.limit and incoming.far.port in item.ingress and outgoing.near.port in item.egress):
                continue
            mtu = min(network.mtu(end) for link in links[index:] for end in (link.near, link.far))
            is_whole = item.limit.datagram_size and item.limit.causes(LimitEffect.DROPPED, packet)
            change = ""
            if is_whole and packet.size <= mtu + MTU_MARGIN:
                change = "forwards each of them as one packet"
            elif item.limit.causes(LimitEffect.DIVIDED, packet):
                change = "divides their fragments"
            if change:
                return _LIMIT.format(switch.chassis, case.sender, case.receiver, change)
    return ""
