"""Find the passes that depend on whether nft finds ports in the later fragments of a datagram.

Linux 7.2 finds none, and the model follows it. Linux 6.1 to 6.18 read unrelated bytes instead.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.frames import EPHEMERAL_PORT, udp_packet
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.protocols.fragments import packet_sizes
from _mcast.plan.router_rules import command_histories, firewall_at
from _mcast.plan.types.filtering import dropping_rule
from _mcast.plan.types.filters import SwitchFilter
from _mcast.plan.types.model import Audience, Cast, Expectation, Plan, PlanHost, PlanStream, Subject
from _mcast.plan.types.tools import PlanTool
from _mcast.verdict.counterexamples import as_counterexample
from ..host_load import end_time_s
from ..paths import networks_until, reachable_switches

_REASON = (
    "the firewall of {} treats the fragments of {} differently on Linux 6.1 to 6.18, where nft reads "
    "unrelated bytes as the ports of later fragments; use a rule that tracks connections, or avoid fragments"
)


def fragment_assumptions(plan: Plan, expectation: Expectation, tool: PlanTool | None) -> Iterator[Assumption]:
    """Yield a counterexample for each firewall whose verdict on evaluated datagrams depends on the kernel."""
    subject: Subject | None = getattr(expectation, "subject", None)
    streams = tool.answers() if tool else () if subject is None else map(plan.stream, subject.streams)
    found: dict[tuple[str, str], str] = {}
    for stream in streams:
        joined = (action.target for action in plan.actions if action.stream == stream.number and not tool)
        receivers = (*stream.receivers, *joined)
        if subject is not None and subject.audience is Audience.NAMED:
            receivers = subject.names
        for sender in map(plan.host, stream.senders):
            sizes = packet_sizes(
                tool.largest_payload if tool else stream.size, sender.mtu, stream.group.version
            )
            if len(sizes) <= 1:
                continue
            for name in receivers:
                if name != sender.name:
                    packet = _packet(stream, sender, plan.host(name), sizes)
                    devices = _differing_devices(plan, packet, plan.host(name), end_time_s(expectation))
                    found |= dict.fromkeys(devices, stream.name)
    for (kind, name), traffic in found.items():
        reason = _REASON.format(name, traffic)
        finding = AssumptionCode.KERNEL_VERSION.assumption(file=str(plan.file), reason=reason)
        yield as_counterexample(finding, **{kind: name})


def _packet(stream: PlanStream, sender: PlanHost, receiver: PlanHost, sizes: tuple[int, ...]) -> Packet:
    ends = sender.address_for(stream.group), stream.group
    if stream.cast is Cast.UNICAST:
        ends = sender.unicast_for(stream.group), receiver.unicast_for(stream.group)
    port = stream.source_port or EPHEMERAL_PORT
    return udp_packet(*ends, stream.port, stream.hops, sizes, source_port=port, protocol=stream.protocol)


def _differing_devices(
    plan: Plan, packet: Packet, receiver: PlanHost, until_s: float
) -> Iterator[tuple[str, str]]:
    """Yield the kind and the name of each device before a receiver at which the kernels disagree."""
    for network in networks_until(plan, until_s):
        for name in sorted(reachable_switches(network, (network.host(receiver.name).switch,))):
            switch = network.switch(name)
            if any(_depends_on_kernel(item, packet) for item in switch.filters):
                yield "switch", switch.chassis
    routed = ((plan.host(route.came_in), plan.host(route.goes_out).interface) for route in plan.routes)
    for host, egress in ((receiver, ""), *routed):
        newer_packet = replace(packet, interface=host.interface)
        for at_s in (at_s for at_s, _ in command_histories(plan, host.owner) if at_s <= until_s):
            evaluate = firewall_at(plan, host.owner, at_s).evaluate
            with suppress(UnsupportedRuleError):
                older_packet = replace(newer_packet, on_older_kernel=True)
                if evaluate(newer_packet, egress).passes != evaluate(older_packet, egress).passes:
                    yield "node", host.owner


def _depends_on_kernel(item: SwitchFilter, packet: Packet) -> bool:
    if not item.older_fragment_rules or dropping_rule(item.rules, packet):
        return False
    newer, older = (
        dropping_rule(rules, packet) for rules in (item.fragment_rules, item.older_fragment_rules)
    )
    return (newer is None) != (older is None)
