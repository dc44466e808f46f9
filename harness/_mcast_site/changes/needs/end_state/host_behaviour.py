"""Evaluate the ways in which a host may end in another state than a boot with the assumed tool gives.

The needs are evaluated again with such a host, so that a change is doubted only if it depends on the host.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import Transport
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.host_settings.reloads import kept_mtus, kept_options
from _mcast_site.model.host_settings.tool_doubts import guessed_settings, tool_doubts
from _mcast_site.model.host_settings.tools import Tool
from _mcast_site.model.hosts import HostNetwork
from ..assessment import Assessment, NeedResult
from ..cablings.snooping import question_about_flooding
from .results import end_state_needs
from .subnets import configured_nodes


def reload_assumptions(old: Assessment, new: Assessment, source: str) -> Iterator[Assumption]:
    """Yield the old values that a reload may keep, if they matter. A runbook sets such values itself."""
    mtus: list[str] = []
    options: list[str] = []
    unchanged_hosts = []
    for host in configured_nodes(new.state):
        before = old.state.hosts.get(host.name)
        if before is None or before.configuration is None:
            continue
        if host.configuration is None or host.configuration.platform is RUNNING_STATE:
            continue  # The input shows the result of the reload.
        # Even if all nodes keep the MTU, they disagree as soon as one of them boots.
        mtus += [f"the MTU of {name} on {host.name}" for name in kept_mtus(before.tracer, host.tracer)]
        for interface, option in kept_options(before.device, host.device):
            options.append(f"the {option} setting of {interface} on {host.name}")
            unchanged_hosts.append(before)
    if options and not _impaired_need(old, new, _with_hosts(new, unchanged_hosts)):
        options.clear()
    for setting in (*mtus, *options):
        reason = f"a reload may leave {setting} at its old value until the next boot"
        yield AssumptionCode.KEPT_SETTING.assumption(file=source, reason=reason)


def tool_assumptions(old: Assessment, new: Assessment, source: str) -> Iterator[Assumption]:
    """Yield an assumption if OLD would also work with the original ifupdown, but NEW would not."""
    if not any(any(guessed_settings(host.device)) for host in configured_nodes(new.state)):
        return
    old_variant, new_variant = _with_original_ifupdown(old), _with_original_ifupdown(new)
    if _impaired_need(old, old, old_variant):
        return  # The running site rules that tool out.
    if need := _impaired_need(old, new, new_variant):
        effect = f"{need.title} is {need.health}"
    elif question_about_flooding(old_variant.state, [new_variant.state]):
        effect = "multicast begins to depend on flooding"
    else:
        return
    reason = f"ifupdown2 is assumed, but with the original ifupdown, {effect}"
    yield AssumptionCode.USUAL_TOOL.assumption(file=source, reason=reason, reversed_by=Tool.IFUPDOWN.value)


def tolerated_mtu_races(old: Assessment, new: Assessment) -> set[tuple[str, str]]:
    """Return the file and the name of each bridge whose specified MTU may not apply.

    Return nothing unless the needs are also met if all those bridges get the larger MTU of their ports.
    Between unequal MTUs, TCP negotiates its segment size and knet discovers the path MTU.
    """
    if new.state.config.transport is not Transport.KNET:
        return set()
    doubts, raced_hosts = set(), []
    for host in configured_nodes(new.state):
        assert host.configuration is not None
        network = host.device.network
        interfaces = dict(network.interfaces)
        for doubt in tool_doubts(host.device):
            if doubt.code is not AssumptionCode.HOST_MTU or doubt.interface not in host.device.bridges:
                continue
            bridge = interfaces[doubt.interface]
            port_mtu = min(host.tracer.mtu(port.name) for port in network.lower(bridge))
            if bridge.mtu and bridge.mtu < port_mtu and _has_known_ports(new, host, bridge.name):
                interfaces[bridge.name] = replace(bridge, mtu=port_mtu)
                doubts.add((host.configuration.coverage.source, bridge.name))
        device = replace(host.device, network=HostNetwork(interfaces.values()))
        raced_hosts.append(replace(host, device=device))
    if doubts and _impaired_need(old, new, _with_hosts(new, raced_hosts)):
        return set()
    return doubts


def _has_known_ports(assessment: Assessment, host: Host, bridge: str) -> bool:
    for attachment in host.tracer.from_guest(bridge):
        cable = assessment.state.cables.get(Card(host.name, attachment.port))
        if cable is None or not cable.is_known:
            return False
    return True


def _with_original_ifupdown(assessment: Assessment) -> Assessment:
    hosts = []
    for host in configured_nodes(assessment.state):
        if host.configuration is None or not host.device.tooling.is_guessed:
            continue
        coverage = host.configuration.coverage
        text = "\n".join(line.text for line in coverage.lines)
        if parsed := read(text, coverage.source, network_tool=Tool.IFUPDOWN):
            hosts.append(replace(host, device=parsed.device, configuration=parsed))
    return _with_hosts(assessment, hosts)


def _with_hosts(assessment: Assessment, hosts: Iterable[Host]) -> Assessment:
    state = assessment.state
    return Assessment(replace(state, hosts={**state.hosts, **{host.name: host for host in hosts}}))


def _impaired_need(old: Assessment, expected: Assessment, variant: Assessment) -> NeedResult | None:
    """Return a need that is worse in a variant of a state than in the state itself, or None."""
    expected_needs = expected.needs | end_state_needs(old, expected)[1]
    for name, need in (variant.needs | end_state_needs(old, variant)[1]).items():
        if name not in old.state.setting.ignored and need.is_worse_than(expected_needs.get(name)):
            return need
    return None
