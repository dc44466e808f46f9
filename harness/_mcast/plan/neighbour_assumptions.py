"""Find the steps and settings whose effect on unicast traffic depends on neighbour resolution.

Each becomes a conditional assumption, which a result lists if the run did not resolve neighbours.
"""

import math
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import combinations, product

from ..assumptions import AssumptionCode
from ..net.protocols.dialect import Dialect
from .neighbours import HEAVY_LOSS, PROBES_S, has_packet_filters, has_unknown_behaviour, unicast_traffic
from .snooping_settings import snooping_configurations
from .topology.next_hops import Routes
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.devices import HostCommand
from .types.impairment import FrameKind
from .types.model import ActionKind, Cast, End, ImpairedEnd, Plan, PlanHost
from .types.multicast_paths import find_domains

_FAILOVERS = frozenset({ActionKind.TOPOLOGY_CHANGE, ActionKind.CHANGE_OVER, ActionKind.ADD_ADDRESS})

_REASONS = {
    "path-change": "after this step, real hosts may have to resolve their neighbours again, which can delay "
    "the recovery of unicast",
    "one-way-loss": "real hosts stop sending unicast in both directions if a link drops frames in one "
    "direction",
    "lossy-link": "real hosts pause unicast when a lossy link drops their requests",
    "ipv6-multicast": "real hosts lose IPv6 unicast if snooping, a filter or a link drops their multicast "
    "neighbour solicitations",
    "vxlan": "real hosts lose unicast if the VXLAN's multicast group does not carry their requests",
    "arp-flux": "a real node answers for all of its addresses on each interface in a broadcast domain, which "
    "decides where its filters receive the packets",
    "other-interface": "a real node answers for all of its addresses on each interface, so unicast can reach "
    "it on another network than the addressed interface is connected to",
    "lost-routes": "a real node loses the routes of this interface, and may then send unicast through "
    "another interface, on which its peers also answer",
    "unplanned": "hosts, programs or ports in this lab can change a path or an address",
}
_PERMANENT = "permanent neighbour entries replace ARP and neighbour discovery, but "
_UNSCALED = "speed does not shorten the ARP and neighbour discovery timers of a host's own interfaces"


@dataclass(frozen=True, slots=True)
class _Cause:
    """A reason why permanent entries can change a result from ``at_s`` on. ``name`` is a key of _REASONS."""

    name: str
    at_s: float = 0.0
    line: int = 0


def neighbour_assumptions(plan: Plan) -> Iterator[ConditionalAssumption]:
    """Yield one assumption for the first occurrence of each cause, if the plan has unicast traffic."""
    yield from _other_interfaces(plan)
    versions = unicast_traffic(plan)
    if not versions:
        return
    traffic = tuple(versions)
    first: dict[str, _Cause] = {}
    causes = (*_settings(plan), *_path_changes(plan), *_losses(plan), *_arp_flux(plan))
    for cause in sorted(causes, key=lambda item: item.at_s):
        first.setdefault(cause.name, cause)
    for cause in first.values():
        yield _permanent(plan, cause, traffic)
    yield from _lost_routes(plan, traffic)
    ipv6 = tuple(name for name, version in versions.items() if version == 6)
    if ipv6 and _can_drop_solicitations(plan):
        yield _permanent(plan, _Cause("ipv6-multicast"), ipv6)
    if _has_own_interfaces(plan):
        yield ConditionalAssumption(
            assumption=AssumptionCode.NEIGHBOUR_TIMERS.assumption(file=str(plan.file), reason=_UNSCALED),
            condition=AssumptionCondition.UNSCALED_TIMERS,
            subjects=traffic,
        )


def _lost_routes(plan: Plan, traffic: tuple[str, ...]) -> Iterator[ConditionalAssumption]:
    """Yield an assumption if a step removes some of the routes of a node with several interfaces.

    A cluster is exempt, because each of its links needs the node's address in both directions.
    """
    clusters = {tool.name for tool in plan.tools if tool.program == "corosync"}
    others = tuple(name for name in traffic if name not in clusters)
    for action in plan.actions if others else ():
        is_fault = action.kind in {ActionKind.INTERFACE_DOWN, ActionKind.REMOVE_ADDRESS}
        if is_fault and len(plan.interfaces_of(action.target)) > 1:
            yield _permanent(plan, _Cause("lost-routes", action.at_s, action.line), others)
            return


def _other_interfaces(plan: Plan) -> Iterator[ConditionalAssumption]:
    """Yield an assumption for each traffic entry whose ARP requests reach only the wrong interface of a node.

    Swapped cables have this effect. IPv6 is not affected, because an interface answers only for itself.
    """
    if not any(host.node for host in plan.nodes):
        return
    routes = Routes(plan.hosts, plan.switches, plan.links_after(0))
    domains = find_domains((host.switch for host in plan.hosts), plan.links)

    def is_misdirected(sender: PlanHost, target: PlanHost) -> bool:
        if sender.owner == target.owner:
            return False
        domain = domains[plan.host(routes.interface(sender, target.address)).switch]
        if target.switch in domain or routes.lacks_gateway(sender, target):
            return False
        return any(other.switch in domain for other in plan.interfaces_of(target.name))

    unicast = unicast_traffic(plan)
    for name, interfaces in _ipv4_endpoints(plan):
        hosts = [plan.host(interface) for interface in interfaces]
        targets = [host for host in hosts if len(plan.interfaces_of(host.name)) > 1]
        if any(is_misdirected(sender, target) for sender, target in product(hosts, targets)):
            found = _permanent(plan, _Cause("other-interface"), (name,))
            yield found if name in unicast else replace(found, condition=AssumptionCondition.PREDICTED)


def _ipv4_endpoints(plan: Plan) -> Iterator[tuple[str, set[str]]]:
    """Yield each traffic entry that sends IPv4 unicast, with the interfaces whose addresses it uses."""
    for stream in plan.streams:
        if stream.cast is Cast.UNICAST and stream.group.version == 4:
            yield stream.name, {*stream.senders, *stream.receivers}
    for tool in plan.tools:
        if tool.version == 4 and tool.program == "corosync":
            yield tool.name, {*(interface for interface, _ in tool.ports), *tool.helpers}
        elif tool.version == 4 and tool.unicasts:
            yield tool.name, set(tool.parties)


def with_unplanned_steps(plan: Plan) -> Plan:
    """Return a copy of the plan for a lab that a test or a user controls."""
    assumption = _permanent(plan, _Cause("unplanned"), tuple(unicast_traffic(plan)))
    marked = replace(assumption, condition=AssumptionCondition.UNPLANNED_STEPS)
    return replace(plan, conditional_assumptions=(*plan.conditional_assumptions, marked))


def _permanent(plan: Plan, cause: _Cause, traffic: tuple[str, ...]) -> ConditionalAssumption:
    return ConditionalAssumption(
        assumption=AssumptionCode.PERMANENT_NEIGHBOURS.assumption(
            file=str(plan.file), line=cause.line, reason=_PERMANENT + _REASONS[cause.name], cause=cause.name
        ),
        condition=AssumptionCondition.PERMANENT_NEIGHBOURS,
        subjects=traffic,
        from_s=cause.at_s,
    )


def _settings(plan: Plan) -> Iterator[_Cause]:
    if has_unknown_behaviour(plan):
        yield _Cause("unplanned")
    if plan.vxlans:
        yield _Cause("vxlan")


def _path_changes(plan: Plan) -> Iterator[_Cause]:
    """Yield the actions that open a path. A path that only fails has the same effect with any entries."""
    for action in plan.actions:
        is_link_up = action.kind is ActionKind.LINK_UP and action.ends
        is_command = action.kind is ActionKind.LINUX and action.commands and action.at_s > 0
        if is_link_up or is_command or action.kind in _FAILOVERS:
            yield _Cause("path-change", action.at_s, action.line)


def _arp_flux(plan: Plan) -> Iterator[_Cause]:
    """Yield the filters and failures that concern a node with two interfaces in one broadcast domain."""
    interfaces = {host.owner: plan.interfaces_of(host.name) for host in plan.hosts if host.node}
    domains = find_domains((host.switch for own in interfaces.values() for host in own), plan.links)
    sharing: list[PlanHost] = []
    for own in interfaces.values():
        for first, second in combinations(own, 2):
            if second.switch in domains[first.switch]:
                sharing += (first, second)
    if not sharing:
        return
    if any(host.strict_reverse_path or host.firewall for host in sharing):
        yield _Cause("arp-flux")
    for action in plan.actions:
        # The other interface can take over the addresses of a failed interface, or lose its own.
        if action.kind in {ActionKind.LINK_DOWN, ActionKind.SILENCE, ActionKind.REMOVE_ADDRESS}:
            yield _Cause("path-change", action.at_s, action.line)


def _losses(plan: Plan) -> Iterator[_Cause]:
    """Yield the impairments that last long enough to make an entry fail."""
    changes = [(0.0, 0, plan.impaired)]
    changes += [(action.at_s, action.line, action.impaired) for action in plan.actions if action.impaired]
    peers = link_peers(plan) if any(plan.impaired_ever) else {}
    losses: dict[End, float] = {}
    active: dict[tuple[End, str], _Cause] = {}
    for at_s, line, impaired in changes:
        losses |= {item.end: _loss_of_requests(item) for item in impaired}
        current = [(end, name) for end in losses if (name := _classify(losses, end, peers.get(end)))]
        for key in [key for key in active if key not in current]:
            yield from _ended(active.pop(key), at_s, line)
        for key in current:
            active.setdefault(key, _Cause(key[1], at_s, line))
    for cause in active.values():
        yield from _ended(cause, math.inf, 0)


def _classify(losses: dict[End, float], end: End, peer: End | None) -> str:
    """Return the name of the cause for the loss at a link end, "outage", or an empty string."""
    if losses[end] < 1:
        return "lossy-link" if losses[end] >= HEAVY_LOSS else ""
    return "outage" if peer is not None and losses.get(peer) == 1 else "one-way-loss"


def _ended(cause: _Cause, at_s: float, line: int) -> Iterator[_Cause]:
    """Yield the cause for a loss that ends at ``at_s``. A loss from the start prevents the first request."""
    fails_s = cause.at_s + PROBES_S if cause.at_s > 0 else 0.0
    if at_s <= fails_s:
        return
    if cause.name != "outage":
        yield replace(cause, at_s=fails_s)
    elif at_s < math.inf:
        yield _Cause("path-change", at_s, line)


def _loss_of_requests(impaired: ImpairedEnd) -> float:
    """Return the highest loss of small frames. The verdicts check a silent member of a bond."""
    losses = (
        impairment.effective_loss
        for impairment in impaired.impairments
        if impairment.kind in {FrameKind.ALL, FrameKind.UNICAST}
        and impairment.larger_than is None
        and (impairment.cable is None or impairment.cable.count == 1 or impairment.effective_loss < 1)
    )
    return max(losses, default=0.0)


def link_peers(plan: Plan) -> dict[End, End]:
    """Map each link end to the other end of its link."""
    peers = {}
    for switch in plan.switches:
        for port in switch.ports:
            near, far = End(device=switch.name, port=port.name), End(device=port.peer, port=port.peer_port)
            peers[near], peers[far] = far, near
    return peers


def _can_drop_solicitations(plan: Plan) -> bool:
    snoops = any(item.dialect is Dialect.MLD and item.snooping for _, item in snooping_configurations(plan))
    if snoops or has_packet_filters(plan):
        return True
    impairments = (impairment for end in plan.impaired_ever for impairment in end.impairments)
    return any(item.kind is FrameKind.MULTICAST and item.effective_loss for item in impairments)


def _has_own_interfaces(plan: Plan) -> bool:
    commands: list[Iterable[HostCommand]] = [host.commands for host in plan.hosts]
    commands += [action.commands for action in plan.actions]
    return any(_adds_interface(command) for group in commands for command in group)


def _adds_interface(command: HostCommand) -> bool:
    """Return whether a command can create an interface, for which ``ip`` requires the keyword "type"."""
    return command.argv[0] == "ip" and "type" in (*command.argv, *command.input.split())
