"""The nodes whose own bridges or routes may join networks that the plan does not connect."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from _mcast.plan.topology import cables
from ..model import Hop, HopKind
from ..reasons import sentences
from ..subject import TracedDatagram

_BRIDGE_COMMANDS = frozenset({"bridge", "brctl", "ovs-vsctl"})


def joining_hosts(case: TracedDatagram, start: str, goal: str) -> tuple[str, ...]:
    """Return the hosts on a shortest path between two switches, in path order.

    The path may lead through hosts that have Linux state, or whose programs have configured a bridge. The
    result is empty if there is no such path.
    """
    plan = case.network.plan
    commands = case.network.history.programs.mentioning(_BRIDGE_COMMANDS)
    hosts = {*plan.linux_hosts, *(command.host for command in commands if command.at_s <= case.at_s)}
    edges = [(link.a[0], link.b[0]) for link in plan.links]
    edges += ((host.owner, host.switch) for host in plan.hosts if host.owner in hosts)
    for port in plan.live_ports:
        edges += ((plan.host(port.members[0].host).owner, vlan.switch) for vlan in port.vlans)
    devices = cables.path(edges, goal, start)[::-1]
    return tuple(device for device in devices[1:] if device in hosts)


def with_dropping_bridge(
    case: TracedDatagram, hops: tuple[Hop, ...], trace_network: Callable[[TracedDatagram], Iterator[Hop]]
) -> tuple[Hop, ...]:
    """Attribute a loss to the node that joins two networks, if everything else forwards the datagram."""
    network = case.network
    # For a program's datagram, the lab has observed the interfaces at both ends.
    doubtful = [hop for hop in (hops[1:-1] if case.is_observed else hops) if hop.unknown or not hop.passes]
    if len(doubtful) != 1 or any(record.count for record in network.history.impairments):
        return hops
    (bridge,) = doubtful
    if bridge.kind is not HopKind.CABLE or not bridge.passes or bridge.because:
        return hops
    interfaces = network.plan.interfaces_of(bridge.device)
    ingress = [host for host in interfaces if host.switch in network.domain(case.sender)]
    egress = [host for host in interfaces if host.switch in network.domain(case.receiver)]
    if len(ingress) != 1 or len(egress) != 1:
        return hops
    inward = replace(case, receiver=ingress[0].name, destination=case.receiver)
    onward = replace(case, enters_at=egress[0].name)
    if any(hop.unknown or not hop.passes for leg in (inward, onward) for hop in trace_network(leg)):
        return hops
    why = f"does not forward the datagram from {ingress[0].interface} to {egress[0].interface}"
    evidence = f"the only path leads through {bridge.device}, and every other hop forwards the datagram"
    dropping = Hop(
        kind=HopKind.ROUTER,
        device=bridge.device,
        port=egress[0].interface,
        passes=False,
        why=why,
        because=(evidence,),
        cause=sentences(network, f"{bridge.device} {why}"),
    )
    return tuple(dropping if hop is bridge else hop for hop in hops)
