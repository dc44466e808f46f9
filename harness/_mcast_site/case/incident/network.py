"""The imported site in which an incident is replayed, and the links that the names in the logs refer to."""

from collections.abc import Iterable, Sequence
from itertools import chain

from _mcast.plan.resolve.device_names import chassis_of
from _mcast.search.failures.components import SiteComponents, Wire
from _mcast.search.failures.model import BlockingPort
from _mcast.search.failures.network import AuditedNetwork
from _mcast.testing.trial import Edit
from _mcast_site.diagnosis.traffic import Traffic
from _mcast_site.ingest.draft.hosts.uplinks import uplink_at
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.load import Site
from _mcast_site.model.names import match_device_name, match_port_name
from _mcast_site.replica.lab_corosync import LabCorosync
from _mcast_site.search.audit.returns import blocking_ports
from ..forecast import node_names


class ReplayNetwork:
    """A network with one cluster, and the input that it was imported from."""

    def __init__(self, audited: AuditedNetwork, site: Site, traffic: Traffic) -> None:
        self.audited = audited
        self.cluster = audited.cluster
        self.inventory = SiteComponents(audited)
        self.wires = self.inventory.wires()
        self.site = site
        self._traffic = traffic
        names = node_names(audited.plan, traffic)
        self._nodes = {names[host]: host for host in self.cluster.hosts}

    @property
    def corosync(self) -> LabCorosync:
        """The corosync that a lab runs."""
        return LabCorosync.of(self.site)

    def revised(self, edits: Iterable[Edit]) -> ReplayNetwork:
        """Return the network with the edits applied. Raises ScenarioError."""
        return ReplayNetwork(self.audited.revised(edits), self.site, self._traffic)

    def node(self, logged_name: str) -> str:
        """Return the cluster node that has a name or ID in the logs, or "" if there is no such node."""
        return self._nodes.get(self._traffic.name_of(logged_name), "")

    def switch(self, logged_name: str) -> str:
        """Return the switch that has a name in the logs, or "" if there is no such switch."""
        switches = self.inventory.switches
        if not self.site.switches and len(switches) == 1:
            return switches[0]  # The placeholder stands for every switch of the site.
        return match_device_name(logged_name, switches)

    @property
    def query_interval_s(self) -> float:
        """The longest query interval of the network's queriers, or 0 if it has none."""
        return max((querier.query_interval_s for querier in self.audited.queriers()), default=0.0)

    @property
    def membership_s(self) -> float:
        """The longest time for which a switch keeps a membership without a report."""
        configs = [config for switch in self.audited.plan.switches for _, config in switch.behaviour.items()]
        return max((config.membership_interval_s for config in configs), default=0.0)

    def is_imported(self, switch: str) -> bool:
        """Return whether a switch is a real one, rather than a placeholder."""
        return switch in named_switches(self.site.devices)

    def wires_of(self, device: str) -> list[Wire]:
        """Return all links of a node or a switch."""
        return [wire for wire in self.wires if device in wire.devices]

    def trunks(self) -> list[Wire]:
        """Return the links between switches."""
        switches = set(self.inventory.switches)
        return [wire for wire in self.wires if switches.issuperset(wire.devices)]

    def endpoints(self, node: str) -> dict[int, str]:
        """Return the planned host that represents a node on each corosync link."""
        index = self.cluster.hosts.index(node)
        return {link.number: self.cluster.endpoints(link)[index] for link in self.cluster.knet.links}

    def address(self, node: str, link: int) -> str:
        """Return the address of a node on a corosync link."""
        return str(self.audited.plan.host(self.endpoints(node)[link]).address)

    def link_wires(self, node: str, links: Iterable[int]) -> list[Wire]:
        """Return the physical links that carry some corosync links of a node."""
        owners: set[str] = set()
        for link in links:
            host = self.audited.plan.host(self.endpoints(node)[link])
            owners.add(host.name)
            if chassis_of(host.switch) in self.inventory.host_bridges:
                owners.add(chassis_of(host.switch))
        found = []
        for wire in self.wires_of(node):
            ends = chain.from_iterable(wire.names)
            if any(end.partition(":")[0] in owners for end in ends):
                found.append(wire)
        return found

    def interface_wires(self, node: str, interface: str, lost_links: Sequence[int]) -> list[Wire]:
        """Return the physical links below an interface of a node. They are empty if corosync uses none.

        If the input does not show the node's interfaces, the interface is taken to carry the ``lost_links``.
        """
        found: list[Wire] = []
        for link in self.endpoints(node):
            wires = self.link_wires(node, [link])
            uplink = uplink_at(self.site.hosts, self.address(node, link))
            if uplink is None or not interface:
                if link in lost_links:
                    found += wires
            elif uplink.bond is not None and interface in uplink.bond.members:
                # The importer numbers the members of a bond in their original order.
                member = f":eno{uplink.bond.members.index(interface) + 1}"
                found += (wire for wire in wires if not wire.is_member or wire.ends[0].endswith(member))
            elif interface in {uplink.interface, uplink.port}:
                found += wires
        return list(dict.fromkeys(found))

    def port_wires(self, switch: str, port: str) -> list[Wire]:
        """Return the physical links of a switch port or a port-channel, whose name may be abbreviated."""
        by_port: dict[str, list[Wire]] = {}
        for wire in self.wires_of(switch):
            for end in dict.fromkeys((*wire.ends, *wire.port_channel)):
                device, _, name = end.partition(":")
                if device == switch:
                    by_port.setdefault(name, []).append(wire)
        return by_port.get(match_port_name(port, by_port), [])

    def ends_from(self, device: str, wire: Wire) -> list[tuple[str, str]]:
        """Return the names of a link in timeline steps. Each name starts with the end on ``device``."""
        if wire.devices[0] == device:
            return list(wire.names)
        return [(far, near) for near, far in wire.names]

    def blocking_ports(self, devices: Sequence[str], ends: Sequence[str] = ()) -> tuple[BlockingPort, ...]:
        """Return the ports that block when a device returns, or the link with these devices and ``ends``."""
        found = []
        for port in blocking_ports(self.audited, self.inventory):
            names = {port.name, *(f"{port.switch}:{member}" for member in port.members)}
            is_on_link = not ends or not port.label or not names.isdisjoint(ends)
            if port.devices.issuperset(devices) and is_on_link:
                found.append(port)
        return tuple(found)
