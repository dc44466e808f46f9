"""Checks the size of corosync's multicast packets on IP over InfiniBand."""

from __future__ import annotations

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.facts.cluster import TotemSettings
from _mcast_site.facts.host_multicast import HostAddress, InterfaceMtu
from _mcast_site.facts.names import join_names
from _mcast_site.model.infiniband import (
    MAX_MULTICAST_MTU,
    MULTICAST_LIMIT,
    USUAL_MULTICAST_MTU,
    looks_like_infiniband,
)
from ..firewall.flows import cluster_interfaces


def find_oversized_multicast(case: FactIndex) -> RuleFinding | None:
    """Detect a netmtu that no InfiniBand fabric can carry, on the interfaces that the cluster uses."""
    return _finding(case, MAX_MULTICAST_MTU, needs_certain_interface=True)


def find_possibly_oversized_multicast(case: FactIndex) -> RuleFinding | None:
    """Like ``find_oversized_multicast``, but the fabric's MTU or the cluster's interface is in doubt."""
    if find_oversized_multicast(case):
        return None
    return _finding(case, USUAL_MULTICAST_MTU, needs_certain_interface=False)


def _finding(case: FactIndex, limit: int, *, needs_certain_interface: bool) -> RuleFinding | None:
    settings = next((entry for entry in case.all(TotemSettings) if (entry.mtu or 0) > limit), None)
    if settings is None or case.traffic.transport != "udp":
        return None
    ports = []
    for port in case.all(InterfaceMtu):
        # Only connected mode allows an MTU above the fabric's limit.
        if port.mtu > MAX_MULTICAST_MTU and looks_like_infiniband(port.interface, port.mtu):
            used = cluster_interfaces(case, port.where)
            addressed = {fact.interface for fact in case.all(HostAddress) if fact.where == port.where}
            is_plausible = not needs_certain_interface or addressed - {"lo"} == {port.interface}
            if port.interface in used or (not used and is_plausible):
                ports.append(port)
    if not ports:
        return None
    names = join_names(port.interface for port in ports)
    return make_finding(
        f"netmtu is {settings.mtu}, and the name and MTU of {names} indicate InfiniBand in connected mode",
        (settings, *ports),
        title="corosync's multicast packets exceed the limit of IP over InfiniBand",
        command="dmesg | grep 'multicast packet drops'",
        at="on the nodes",
        tells=f"the driver's warning contains the limit; {MULTICAST_LIMIT}",
        remedy=f"set netmtu to {USUAL_MULTICAST_MTU} or less, and restart corosync on all nodes",
    )
