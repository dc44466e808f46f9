"""Find the fragmented datagrams that br_netfilter does not forward unchanged (``br_nf_dev_queue_xmit``).

Connection tracking reassembles the datagrams from the ports that the firewall filters. The kernel fragments
them again only for a filtered port, and only if their fragments fit the MTU of the bridge.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast.net.protocols.fragments import MTU_MARGIN
from ..types.devices import PlanHost, PlanSwitch, Port
from ..types.filters import FragmentLimit, LimitEffect


@dataclass(frozen=True, slots=True, kw_only=True)
class BridgePorts:
    """One VLAN of a bridge, without the port of its own host. ``mtu`` is None unless the user has set it."""

    switch: PlanSwitch
    filtered: Sequence[Port]
    unfiltered: Sequence[Port]
    mtu: int | None


def fragment_limits(
    bridge: BridgePorts, tracked: tuple[int, ...], switches: Sequence[PlanSwitch], hosts: Sequence[PlanHost]
) -> Iterator[tuple[Sequence[Port], FragmentLimit]]:
    """Yield each limit for the datagrams from the filtered ports, with the egress ports that it concerns.

    ``tracked`` lists the IP versions for which the firewall tracks connections.
    """
    if not bridge.filtered:
        return
    # Unless the user sets the MTU of a bridge, it follows the smallest MTU of all ports.
    ports = (port for vlan in switches if vlan.chassis == bridge.switch.chassis for port in vlan.ports)
    mtu = bridge.mtu or max(bridge.switch.mtu, min(port.mtu for port in ports))
    largest_mtu = max(port.mtu for port in bridge.filtered)
    for port in bridge.filtered:
        if 4 not in tracked and mtu <= port.mtu < largest_mtu:
            yield [port], FragmentLimit(versions=(4,), fragment_size=port.mtu, effect=LimitEffect.DIVIDED)
    if not tracked:
        return
    if mtu < largest_mtu:
        yield bridge.filtered, FragmentLimit(versions=tracked, fragment_size=mtu)
    for port in bridge.unfiltered:
        size = _smallest_mtu_behind(port, bridge.switch, switches, hosts) + MTU_MARGIN
        yield [port], FragmentLimit(versions=tracked, datagram_size=size)
    if 6 in tracked and (tagged := [port for port in bridge.filtered if port.tagged]):
        yield tagged, FragmentLimit(versions=(6,), effect=LimitEffect.UNTAGGED)


def _smallest_mtu_behind(
    port: Port, bridge: PlanSwitch, switches: Sequence[PlanSwitch], hosts: Sequence[PlanHost]
) -> int:
    """Return the smallest MTU of a bridge's port, and of the ports and hosts that a frame can reach on it."""
    unvisited = {switch.name: switch for switch in switches if switch.name != bridge.name}
    host_mtus = {host.name: host.mtu for host in hosts}
    ports, mtu = [port], port.mtu
    for reached in ports:
        mtu = min(mtu, reached.mtu, host_mtus.get(reached.peer, mtu))
        if reached.peer in unvisited:
            ports += unvisited.pop(reached.peer).ports
    return mtu
