"""Follow a datagram's path hop by hop and assemble the explanation.

A datagram takes about a millisecond to cross a lab, so the switch tables may change between its scheduled
send time and its arrival at a switch. If the tables contradict the observed outcome, the trace is also tried
at slightly earlier and later times.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import product

from _mcast.name_matching import format_names
from _mcast.net.protocols.fragments import MTU_MARGIN
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.device_names import chassis_of, is_cable
from _mcast.plan.topology.bonds import HOST_PORT
from _mcast.plan.types.live_ports import PortStatus
from _mcast.plan.types.model import Cast, End, Plan, PlanStream
lazy from _mcast.plan.workloads.corosync import PlanCorosync
from ..observations.history import History
from ..observations.model import ClusterLink
from ..observations.phrases import format_time
from ..observations.schedule import first_due
from ..observations.spans import intersect
from .bonds import describe_active_interface
from .changed_settings import CITATION_PREFIX
from .configured_names import with_chassis_names, with_configured_names
from .filters import explain_partition, filter_hop
from .firewalls import describe_programs, trace_linux_state
from .fragments import describe_fragment_loss, with_bridge_memory, with_reassembly
from .hosts import receiver_hop, sender_hop
from .lab_hosts.bridges import joining_hosts
from .lab_hosts.findings import HOST_KINDS, with_unplanned_state
from .lab_hosts.passages import Passage, passages
from .model import Explanation, Hop, HopKind
from .neighbours import with_unresolved
from .network_state import DirectedLink, NetworkState, format_end
from .path import own_links
from .port_faults import (
    access_port,
    describe_stranded_host,
    explain_later_block,
    port_vlans,
    separating_faults,
)
from .reasons import sentences
from .receiver_groups import explain_not_wanted, is_watched_at_interface
from .routed_path import networks, router_hop
from .storms import with_storm_control
from .subject import BridgeAssumption, TracedDatagram, link_effect
from .switches import forwarding_hop, switch_hop
from .tools.delays import explain_delay
from .tools.messages import between_cluster_interfaces, cluster_of, with_later_address
from .tools.start_up import skip_start_up
from .vxlans import vxlan_hop, vxlan_of
lazy from .knet import KnetTracer
lazy from .tools.stalls import trace_stall

NO_CAUSE = "The cause is unknown: according to the run's records, every hop forwards the datagram."


def explain(history: History, stream: PlanStream, sender: str, receiver: str, at_s: float) -> Explanation:
    """Explain why the last datagram scheduled at or before ``at_s`` was or was not delivered.

    If no datagram was scheduled by then, explain why. If the loss outlasts its cause, the summary also
    explains the end of the loss. For a tool, the trace may show a later packet of the same loss.
    Raises KeyError if a host is not in the plan.
    """
    at_s = skip_start_up(history, stream, sender, receiver, at_s)
    found = _explain_datagram(history, stream, sender, receiver, at_s)
    later = _explain_rest_of_loss(history, stream, found) or explain_later_block(
        history, stream, found, lambda later_s: _explain_datagram(history, stream, sender, receiver, later_s)
    )
    if later is not None:
        rest = f"Later in the same loss, at {format_time(later.at_s)}: {later.summary}"
        found = replace(found, summary=f"{found.summary} {rest}")
    return with_later_address(history, stream, found)


def unexplained_passages(history: History, stream: PlanStream) -> Iterator[Passage]:
    """Yield the passages of a stream's last datagram to the hosts that lost it, unless the network did."""
    number = _number(history, stream, history.plan.duration_s)
    at_s = stream.sent_at(number)
    network = NetworkState(history, at_s)
    for sender, receiver in product(stream.senders, dict.fromkeys((*stream.receivers, *stream.watchers))):
        case = build_case(network, stream, sender, receiver, at_s)
        if _delivered(case, number) is not False:
            continue
        if is_watched_at_interface(case):
            is_unexplained = _reaches(tuple(hops_between(case)))
        else:
            stops = (hop for hop in hops_between(case) if hop.passes is False)
            is_unexplained = not explain_not_wanted(case) and all(hop.kind in HOST_KINDS for hop in stops)
        if is_unexplained:
            yield from passages(case)


def _explain_rest_of_loss(history: History, stream: PlanStream, first: Explanation) -> Explanation | None:
    """Explain the end of an uninterrupted loss, or return None if ``first`` also explains it."""
    if first.delivered is not False:
        return None
    number, flow = _number(history, stream, first.at_s), history.flow(stream.number, first.sender)
    wanted = intersect(flow.sent, history.members.spans(stream.number, first.receiver))
    end = next((end for start, end in wanted if start <= number < end), number)
    arrivals = flow.heard.get(first.receiver, b"")[number:end]
    if any(arrivals):
        end -= len(arrivals.lstrip(b"\0"))
    # The very last datagram may coincide with the change that ends the loss.
    later_s, stop = stream.sent_at(end - 2), first.stopped_at
    times = [step.at_s for step in history.steps]
    times += (execution.started.at_s for execution in history.programs.executions)
    may_change = stop is None or stop.is_transient or any(first.at_s < at_s <= later_s for at_s in times)
    if later_s <= first.at_s:
        return None
    if not may_change:
        return _explain_further_cause(history, stream, first, later_s)
    later = _explain_datagram(history, stream, first.sender, first.receiver, later_s)
    if stop is None:
        return later if later.stopped_at is not None else None
    for hop in later.hops:
        is_same_place = (hop.kind, hop.device, hop.port) == (stop.kind, stop.device, stop.port)
        if is_same_place and (hop.cause == stop.cause or (hop.is_transient and stop.is_transient)):
            return None
    return later


def _explain_further_cause(
    history: History, stream: PlanStream, first: Explanation, later_s: float
) -> Explanation | None:
    """Explain a cause that a switch has at ``later_s`` in addition to the first. Return None if it has none.

    Memberships expire one by one, and the settings for unregistered groups apply only after the last expiry.
    """
    stop = first.stopped_at
    if stop is None or not history.switches.change_times(stop.device, first.at_s, later_s):
        return None
    later = _explain_datagram(history, stream, first.sender, first.receiver, later_s)
    further = later.summary.removeprefix(f"{first.summary} ")
    return None if further == later.summary else replace(later, summary=further)


def _explain_datagram(
    history: History, stream: PlanStream, sender: str, receiver: str, at_s: float
) -> Explanation:
    number = _number(history, stream, at_s)
    due_s = max(stream.sent_at(number), 0.0) if number >= 0 else at_s
    network = NetworkState(history, due_s)
    case = build_case(network, stream, sender, receiver, due_s)
    delivered = _delivered(case, number)
    cluster = cluster_of(case) if number >= 0 else None
    if cluster is not None and cluster.on(sender).uses_knet:
        found = _explain_knet(case, cluster, delivered)
    else:
        found = _explain_hops(case, number, delivered)
    is_explained = any(hop.passes is False and not hop.is_transient for hop in found.hops)
    if cluster is None or delivered or is_explained:
        return found
    delay = explain_delay(history, cluster, 0.0, due_s) if found.summary.startswith(NO_CAUSE) else ""
    return _explain_stall(case, cluster, delivered) or replace(found, summary=delay or found.summary)


def _explain_hops(case: TracedDatagram, number: int, delivered: bool | None) -> Explanation:
    hops, network = _hops(case, number, delivered), case.network
    member = not explain_not_wanted(case)
    if delivered is not None and delivered is not _reaches(hops, receiver_too=member):
        for like in _alternatives(case):
            other = _hops(like, number, delivered)
            if _reaches(other, receiver_too=member) is delivered:
                hops, network = other, like.network
                break
    if delivered is False:
        hops = with_unplanned_state(case, number, hops, _hops_in_network)
    return _assemble(replace(case, network=network), hops, _summary(case, hops, delivered), delivered)


def _explain_stall(case: TracedDatagram, cluster: PlanCorosync, delivered: bool | None) -> Explanation | None:
    """Explain a lost message by the large packet that holds it up, or return None if there is none."""
    log = case.network.history.clusters
    together_s = log.together_s(cluster.number, case.receiver, case.sender)
    if case.sender not in log.members(cluster.number, case.receiver, together_s):
        return None
    case = case.at(max(case.at_s, together_s))
    if (trace := trace_stall(case, cluster)) is None:
        return None
    return _assemble(case, trace.hops, trace.cause, delivered)


def _assemble(
    case: TracedDatagram, hops: tuple[Hop, ...], summary: str, delivered: bool | None
) -> Explanation:
    network = case.network
    return Explanation(
        stream=case.stream.name,
        group=case.group if case.stream.cast is Cast.MULTICAST else str(_unicast(case)),
        sender=case.sender,
        receiver=case.receiver,
        at_s=case.at_s,
        hops=tuple(with_configured_names(network, hop) for hop in hops),
        delivered=delivered,
        summary=with_chassis_names(network, summary),
    )


def explain_link_failure(history: History, cluster: PlanCorosync, from_s: float, until_s: float) -> str:
    """State why the first kronosnet link went down in a period, or else name a delay, or else return ""."""
    changes = (record for record in history.tools.knet.records if isinstance(record, ClusterLink))
    failures = (change for change in changes if change.tool == cluster.number and not change.up)
    first = next((change for change in failures if from_s <= change.at_s <= until_s), None)
    if first is None:
        return explain_delay(history, cluster, from_s, until_s)
    return explain_down_link(history, cluster, first.link, (first.host, first.peer), first.at_s)


def explain_down_link(
    history: History, cluster: PlanCorosync, number: int, ends: tuple[str, str], at_s: float
) -> str:
    """State why the first node in ``ends`` considers a kronosnet link to the second node to be down."""
    network = NetworkState(history, at_s)
    node, peer = ends
    case = build_case(network, replace(cluster.answers()[0], cast=Cast.UNICAST), node, peer, at_s)
    cluster = history.clusters.as_configured(cluster, at_s)
    links = (*cluster.on(node).knet.links, *cluster.knet.links)
    link = next((link for link in links if link.number == number), None)
    if link is None:
        return sentences(network, f"kronosnet link {number} has been removed from the configuration")
    cause = KnetTracer(case, cluster).trace_link_failure(link, node, peer).cause
    changes = history.tools.knet.link_changes(cluster.number, node, peer, number, at_s)
    if changes and not changes[-1].up:
        effect = f"{node} marked kronosnet link {number} to {peer} as down at {format_time(changes[-1].at_s)}"
    else:
        effect = f"kronosnet link {number} from {node} to {peer} has not come up"
    return with_chassis_names(network, sentences(network, cause, effect))


def _explain_knet(case: TracedDatagram, cluster: PlanCorosync, delivered: bool | None) -> Explanation:
    case = replace(case, stream=replace(case.stream, cast=Cast.UNICAST))
    trace = KnetTracer(case, cluster).trace_message()
    summary = trace.cause or _summary(case, trace.hops, delivered)
    if delivered and trace.cause:
        summary = f"{trace.cause} Totem delivered the message nevertheless, possibly by retransmitting it."
    return _assemble(case, trace.hops, summary, delivered)


def _alternatives(case: TracedDatagram) -> Iterator[TracedDatagram]:
    """Yield variations of a traced datagram to try if the trace contradicts the observed outcome.

    Each variation has a slightly different time, or a different assumption about whether Linux bridges flood
    multicast.
    """
    history = case.network.history
    if history.send_times.competes(case.stream, case.sender, case.at_s):
        yield case.at(history.send_times.sent_at(case.stream, case.sender, first_due(case.stream, case.at_s)))
    for shift_s in (history.guard_s, -history.guard_s):
        yield case.at(case.at_s + shift_s)
    if any(case.is_native(switch) for switch in case.network.switches):
        yield replace(case, assumed=BridgeAssumption.FLOODS)
        yield replace(case, assumed=BridgeAssumption.PRUNES)


def _unicast(case: TracedDatagram) -> Address:
    return case.network.hosts[case.receiver].unicast_for(case.stream.group)


def _number(history: History, stream: PlanStream, at_s: float) -> int:
    """Return the sequence number of the last datagram scheduled at or before ``at_s``.

    Return -1 if no datagram is scheduled by then.
    """
    most = first_due(stream, min(stream.stop_s, history.plan.duration_s))
    number = first_due(stream, at_s)
    if number >= most or stream.sent_at(number) > at_s:
        number -= 1
    return min(number, most - 1)


def _delivered(case: TracedDatagram, number: int) -> bool | None:
    """Return whether the datagram reached the receiver's socket or interface.

    Return None if the run did not observe the outcome.
    """
    history, stream = case.network.history, case.stream
    if number < 0 or case.sender not in stream.senders:
        return None
    flow = history.flow(stream.number, case.sender)
    if not any(first <= number < end for first, end in flow.sent):
        return None
    rows = [
        row for row in (flow.heard.get(case.receiver), flow.flooded.get(case.receiver)) if row is not None
    ]
    if any(row[number] for row in rows):
        return True
    watched = case.receiver in stream.watchers or case.receiver in stream.receivers
    return False if watched and case.sender != case.receiver else None


def _reaches(hops: tuple[Hop, ...], *, receiver_too: bool = False) -> bool:
    """Return whether a datagram reaches the receiver's interface without being dropped by any hop.

    With ``receiver_too``, the datagram must also reach the receiver's socket.
    """
    return all(hop.passes is not False for hop in hops if receiver_too or hop.kind is not HopKind.RECEIVER)


def _hops(case: TracedDatagram, number: int, delivered: bool | None) -> tuple[Hop, ...]:
    between = between_cluster_interfaces(case)
    hops = [with_unresolved(between, sender_hop(case, number, between))]
    hops += hops_between(between)
    reached = _reaches(tuple(hops))
    unwanted = explain_not_wanted(case)
    last = receiver_hop(networks(between)[-1][0], unwanted=unwanted, reached=reached, delivered=delivered)
    last = with_reassembly(between, last, delivered)
    if delivered is False and all(hop.passes and not hop.unknown for hop in (*hops, last)):
        last = with_bridge_memory(between, last)
    return (*hops, last)


def build_case(
    network: NetworkState, stream: PlanStream, sender: str, receiver: str, at_s: float
) -> TracedDatagram:
    """Return a datagram whose hops, including those across a VXLAN's underlay, can be traced."""
    return TracedDatagram(
        network=network, stream=stream, sender=sender, receiver=receiver, at_s=at_s, tracer=hops_between
    )


def hops_between(case: TracedDatagram) -> Iterator[Hop]:
    """Yield the hops between the sender's and the receiver's interfaces, including any routers."""
    for within, crossing in networks(case):
        yield from _hops_in_network(within)
        if crossing is not None:
            yield router_hop(within, crossing, case.receiver)


def _hops_in_network(case: TracedDatagram) -> Iterator[Hop]:
    """Yield the hops within one network, up to the receiver's interface or the next router."""
    cables = case.path_between()
    if not cables:
        yield from _hops_without_path(case)
    for index, cable in enumerate(cables):
        yield _cable_hop(case, cable)
        if index + 1 < len(cables):
            yield _switch(case, cable.far, cables[index + 1].near.port)


def _switch(case: TracedDatagram, came_in: End, port: str) -> Hop:  # noqa: PLR0911  one return per kind of switch
    switch = came_in.device
    if case.network.switches[switch].is_bond:
        cable = came_in.port if port == HOST_PORT else port
        why = describe_active_interface(switch, cable, case.network.until(case.at_s))
        return Hop(kind=HopKind.CABLE, device=switch, port=port, passes=True, why=why)
    if is_cable(switch):
        return Hop(kind=HopKind.CABLE, device=switch, port=port, passes=True, why="")
    if (vxlan := vxlan_of(case, switch)) is not None:
        return vxlan_hop(case, vxlan, came_in.port, port)
    if (filtered := filter_hop(case, came_in, port)) is not None:
        return filtered
    if switch in case.network.plan.real_switches:
        why = f"{switch} is a real switch, whose settings and tables are unknown"
        cause = sentences(case.network, why)
        return Hop(
            kind=HopKind.SWITCH, device=switch, port=port, passes=None, why=why, cause=cause, unknown=why
        )
    if case.stream.cast is Cast.MULTICAST and not case.is_broadcast:
        hop = switch_hop(case, switch, port)
        if hop.because and case.network.reaches_real_switch(switch):
            # The reasons follow queries and reports through the network, as if all switches were known.
            hop = replace(hop, because=(), cause=sentences(case.network, hop.why))
        return with_storm_control(case, came_in, hop)
    why = f"{switch} forwards the datagram to port {case.towards(switch, port)} by destination MAC address"
    if case.is_broadcast:
        why = f"{switch} floods the broadcast, including to port {case.towards(switch, port)}"
    return forwarding_hop(case, switch, port, why)


def _cable_hop(case: TracedDatagram, cable: DirectedLink) -> Hop:
    passes, why = link_effect(case, cable, case.frames)
    if (blocked := _blocked_ports(case)) and case.network.describe_carrier_loss(cable, case.at_s):
        why += f", and the spanning tree still blocks {format_names(blocked)}"
    if passes is not False and (partition := explain_partition(case, cable)):
        passes, why = False, partition
    if passes is not False:
        for end in (cable.near, cable.far):
            mtu = case.network.mtu(end)
            if case.packet > mtu + MTU_MARGIN:
                passes = False
                why = (
                    f"the packet of {case.packet} bytes exceeds the MTU of {mtu} on {format_end(end)} and is "
                    f"silently dropped{case.network.changes.cite_mtu(end)}"
                )
                break
    return Hop(
        kind=HopKind.CABLE,
        device=cable.near.device,
        port=cable.near.port,
        passes=passes,
        why=why,
        cause=sentences(case.network, (passes is False and describe_stranded_host(case, cable)) or why),
    )


def _blocked_ports(case: TracedDatagram) -> list[str]:
    """Return the ports between switches that a native spanning tree blocks at the traced time."""
    network = case.network
    if not network.plan.native_trees:
        return []
    ends = [end for link in network.plan.links for end in (link.a, link.b)]
    ports = (f"{switch}:{port}" for switch, port in ends)
    return [port for port in ports if network.port_status(port, "", case.at_s)[0] is PortStatus.BLOCKING]


def _hops_without_path(case: TracedDatagram) -> Iterator[Hop]:
    """Yield the hops between two networks that the plan does not connect, although a Linux host may."""
    network, stop = case.network, _no_path_hop(case)
    first, last = own_links(network, case.enters_at or case.sender, case.receiver)
    ends = {network.hosts[name].owner for name in (case.sender, case.receiver)}
    hosts = joining_hosts(case, first.far.device, last.near.device)
    if not hosts or (stop.because and ends.issuperset(hosts)):
        yield stop
        return
    state = '"linux" commands' if set(hosts) <= set(network.plan.linux_hosts) else "bridge configuration"
    why = (
        f"the only path from {first.far.device} to {last.near.device} leads through {format_names(hosts)}, "
        f"whose {state} this explanation cannot evaluate"
    )
    unknown = sentences(network, why, *stop.because[:2]).removesuffix(".")
    yield _cable_hop(case, first)
    yield Hop(
        kind=HopKind.CABLE, device=hosts[0], passes=True, why=why, because=stop.because, unknown=unknown
    )
    yield _cable_hop(case, last)


def _no_path_hop(case: TracedDatagram) -> Hop:
    """Return a hop which explains that there is no path between the sender's and the receiver's networks.

    The two networks may be VLANs of one physical network.
    """
    network = case.network
    here, there = network.hosts[case.sender].switch, network.hosts[case.receiver].switch
    why, faults = f"there is no layer 2 path from {here} to {there}", separating_faults(case)
    near, far = (access_port(network, name).device for name in (case.sender, case.receiver))
    reasons = faults or (*_why_unconnected(network.plan, near, far), *port_vlans(case))
    cause = sentences(network, *(faults[:2] or (*_unused_interfaces(case), *(reasons or (why,)))))
    cause = _with_separation(case, cause)
    return Hop(kind=HopKind.CABLE, device=here, passes=False, why=why, because=reasons, cause=cause)


def _unused_interfaces(case: TracedDatagram) -> Iterator[str]:
    """Name the interface of either host that is in the network of the other host."""
    network = case.network
    for name, peer in ((case.receiver, case.sender), (case.sender, case.receiver)):
        used = network.hosts[name]
        for other in network.plan.interfaces_of(used.owner):
            if other.name != name and other.switch in network.domain(peer):
                yield f"{used.owner} uses {used.interface}, but {peer} is connected to its {other.interface}"
                return


def _with_separation(case: TracedDatagram, cause: str) -> str:
    """Add the step that has broken the last path between the hosts, unless the cause already cites a step.

    The stated fault may be older than that step, for example if it is on a redundant link.
    """
    start = case.enters_at or case.sender
    changed = "" if CITATION_PREFIX in cause else case.network.changes.cite_separation(start, case.receiver)
    if not changed:
        return cause
    separation = f"the new configuration separates {start} from {case.receiver}{changed}"
    return sentences(case.network, cause, separation)


def _why_unconnected(plan: Plan, here: str, there: str) -> Iterator[str]:
    near, far = plan.switch(here), plan.switch(there)
    if near.vlan is None or far.vlan is None:
        return
    if near.vlan != far.vlan:
        yield (
            f"the sender is in VLAN {near.vlan} and the receiver is in VLAN {far.vlan}, and no router "
            "forwards between them"
        )
        return
    both = {near.chassis, far.chassis}
    lanes = [link for link in plan.links if both & {chassis_of(link.a[0]), chassis_of(link.b[0])}]
    carried = sorted({vlan for link in lanes if (vlan := plan.switch(link.a[0]).vlan) is not None})
    if near.vlan in carried:
        yield f"the links that carry VLAN {near.vlan} do not connect {near.chassis} to {far.chassis}"
    elif carried:
        listed = f"VLAN{'s' if len(carried) > 1 else ''} {', '.join(map(str, carried))}"
        yield f"the trunks of {near.chassis} and {far.chassis} carry only {listed}, not VLAN {near.vlan}"


def _summary(case: TracedDatagram, hops: tuple[Hop, ...], delivered: bool | None) -> str:
    """Explain in complete sentences why the datagram was or was not delivered."""
    stop = next((hop for hop in hops if hop.passes is False), None)
    programs = describe_programs(
        case, case.sender, case.receiver, *(host.name for host in case.network.plan.routers)
    )
    changes = programs and f"programs may have changed addresses, routes or firewall rules ({programs})"
    if delivered:
        if stop is not None and stop is not hops[-1]:
            surprise = "The datagram was delivered although the run's records indicate a drop."
            return sentences(case.network, f"{surprise} {stop.cause}", changes)
        return _last_deciding(hops).cause or "Every hop forwards the datagram."
    linux = str(trace_linux_state(case))
    if stop is not None:
        # An unmanaged host can send on another link than the traced one, or with another MTU.
        ends = (name for name in (case.sender, case.receiver) if name not in case.network.live_ports)
        is_managed = all(case.network.hosts[name].managed for name in ends)
        is_certain = is_managed or stop.kind is not HopKind.CABLE
        cause = _with_separation(case, stop.cause)
        return cause if is_certain else sentences(case.network, cause, linux)
    unknown = [hop.unknown for hop in hops if hop.unknown]
    chance = next((hop for hop in hops if hop.passes is None), None)
    if chance is not None:
        others = [text for text in unknown if text != chance.unknown]
        lost = "this datagram may have been lost there" if others else "this datagram was probably lost there"
        outcome = lost if delivered is False else "some datagrams may be lost"
        return sentences(case.network, chance.cause, outcome, describe_fragment_loss(case, chance), *others)
    if delivered is False:
        return sentences(
            case.network,
            *(("the cause is unknown", *unknown) if unknown else (linux or NO_CAUSE,)),
            "" if unknown else changes,
            _describe_last_sighting(case),
            "This host had dropped or delayed frames earlier in the run."
            if case.network.history.impaired_until(case.at_s)
            else "",
        )
    return sentences(
        case.network, *(unknown or ["every hop forwards the datagram"]), _last_deciding(hops).cause
    )


def _describe_last_sighting(case: TracedDatagram) -> str:
    """State how far a lost datagram is known to have travelled, judging by the hosts that received it."""
    stream, history = case.stream, case.network.history
    furthest, place = -1, f"when {case.sender} sent it"
    if stream.cast is Cast.MULTICAST and not case.program:  # a tool may send a separate copy for each peer
        flow, number = history.flow(stream.number, case.sender), _number(history, stream, case.at_s)
        path = _devices_on_path(case)
        for host, row in sorted((*flow.heard.items(), *flow.flooded.items())):
            if host == case.sender or not row[number]:
                continue
            for device in _devices_on_path(replace(case, receiver=host)):
                if device in path[furthest + 1 :]:
                    furthest, place = path.index(device), f"at {device}, which forwarded it towards {host}"
            if furthest == len(path) - 1:
                break
    return f"the datagram was last seen {place}"


def _devices_on_path(case: TracedDatagram) -> list[str]:
    return [hop.device for hop in hops_between(case) if hop.kind is not HopKind.CABLE]


def _last_deciding(hops: tuple[Hop, ...]) -> Hop:
    """Return the last switch hop, which forwarded the datagram onto the receiver's link."""
    return next((hop for hop in reversed(hops) if hop.kind is HopKind.SWITCH), hops[0])
