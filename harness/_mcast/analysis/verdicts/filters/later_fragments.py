"""Find the passes that depend on how the firewall of a kernel version treats fragments.

On Linux 7.2, nft finds no ports in later fragments, and the model follows it. Linux 6.1 to 6.18 read
unrelated bytes instead. On Linux 6.1, a bridge also loses the VLAN tag of a reassembled IPv6 datagram.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace

from _mcast.analysis.explanation.lab_hosts.loaded_rules import recorded_firewall
from _mcast.analysis.explanation.subject import stream_packet
from _mcast.analysis.observations.history import History
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.plan.fragmented_flows import FragmentedFlow, fragmented_flows
from _mcast.plan.router_rules import command_histories, firewall_at
from _mcast.plan.settings.hosts import with_ipv6_hosts
from _mcast.plan.types.filtering import dropping_rule
from _mcast.plan.types.filters import LimitEffect, SwitchFilter
from _mcast.plan.types.model import Audience, Expectation, ExpectProgram, PlanHost, Subject
from _mcast.verdict.counterexamples import as_counterexample
from ..paths import networks_until, reachable_switches
lazy from .program_fragments import observable_streams, program_streams

_REASON = (
    "the firewall of {} treats the fragments of {} differently on Linux 6.1 to 6.18, where nft reads "
    "unrelated bytes as the ports of later fragments; use a rule that tracks connections, or avoid fragments"
)
_TAG_REASON = (
    "the firewall of {} reassembles the IPv6 datagrams of {}, and Linux 6.1 then sends their fragments "
    "without a VLAN tag; avoid fragments, or accept this if the host has Linux 7.3 or later"
)


def evaluated_flows(history: History, expectation: Expectation) -> Iterator[FragmentedFlow]:
    """Yield the fragmented flows on which an expectation depends."""
    subject: Subject | None = getattr(expectation, "subject", None)
    streams = [] if subject is None else list(map(history.plan.stream, subject.streams))
    if (tool := history.plan.tool_of(expectation)) is not None:
        streams = [replace(stream, size=tool.largest_payload) for stream in tool.answers()]
    elif isinstance(expectation, ExpectProgram):
        streams = list(observable_streams(history, expectation.until_s))
        streams += program_streams(history, expectation.until_s)
    for flow in fragmented_flows(history.plan, streams):
        if subject is not None and subject.audience is Audience.NAMED:
            yield replace(flow, receivers=tuple(name for name in subject.names if name != flow.sender))
        else:
            yield flow


def fragment_assumptions(
    history: History, flows: Iterable[FragmentedFlow], until_s: float
) -> Iterator[Assumption]:
    """Yield a counterexample for each firewall whose verdict on evaluated datagrams depends on the kernel."""
    plan = with_ipv6_hosts(history.plan) if history.multicast else history.plan
    found: dict[tuple[str, str, str], str] = {}
    for flow in flows:
        for receiver in map(plan.host, flow.receivers):
            packet = stream_packet(flow.stream, plan.host(flow.sender), receiver, flow.sizes)
            found |= dict.fromkeys(_differing_devices(history, packet, receiver, until_s), flow.stream.name)
    for (kind, name, template), traffic in found.items():
        reason = template.format(name, traffic)
        finding = AssumptionCode.KERNEL_VERSION.assumption(file=str(plan.file), reason=reason)
        yield as_counterexample(finding, **{kind: name})


def _differing_devices(
    history: History, packet: Packet, receiver: PlanHost, until_s: float
) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the name and the reason for each device before a receiver where the kernels differ."""
    plan = history.plan
    for network in networks_until(plan, until_s):
        for name in sorted(reachable_switches(network, (network.host(receiver.name).switch,))):
            switch = network.switch(name)
            for item in switch.filters:
                if _depends_on_kernel(item, packet):
                    yield "switch", switch.chassis, _TAG_REASON if item.limit else _REASON
    routed = ((plan.host(route.came_in), plan.host(route.goes_out).interface) for route in plan.routes)
    for host, egress in ((receiver, ""), *routed):
        newer_packet = replace(packet, interface=host.interface)
        times_s = (at_s for at_s, _ in command_histories(plan, host.owner) if at_s <= until_s)
        firewalls = [firewall_at(plan, host.owner, at_s) for at_s in times_s]
        if (log := history.multicast.get(host.owner)) is not None:
            firewalls += (recorded_firewall(plan, seen) for seen in log.filters if seen.since_s <= until_s)
        for evaluate in (firewall.evaluate for firewall in firewalls):
            with suppress(UnsupportedRuleError):
                older_packet = replace(newer_packet, on_older_kernel=True)
                if evaluate(newer_packet, egress).passes != evaluate(older_packet, egress).passes:
                    yield "node", host.owner, _REASON


def _depends_on_kernel(item: SwitchFilter, packet: Packet) -> bool:
    if item.limit is not None:
        return item.limit.causes(LimitEffect.UNTAGGED, packet)
    if not item.older_fragment_rules or dropping_rule(item.rules, packet):
        return False
    newer, older = (
        dropping_rule(rules, packet) for rules in (item.fragment_rules, item.older_fragment_rules)
    )
    return (newer is None) != (older is None)
