"""Start, watch and reconfigure all live ports of a lab. A ``PortMonitor`` operates each port."""

import time
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from _mcast.analysis.observations.model import Remark
from _mcast.name_matching import format_names
from _mcast.net.protocols.link_aggregation import LACP_TICK_S
from _mcast.plan.resolve.device_names import is_cable
from _mcast.plan.types.live_ports import LivePort, address_only_interfaces, by_interface
from _mcast.plan.types.model import End, PlanHost
from ..lab_part import LabContext, LabPart
from ..links.fabric import Fabric
from ..links.live_fabric import LiveFabric
from ..linux import layers
from ..linux.change_watcher import ChangeWatcher
from ..linux.interfaces import LINK_CHANGES
from ..linux.link_states import get_link, get_links
from ..linux.namespaces import inside
from ..linux.netlink import NetlinkSocket
from .drivers import SwitchDriver
from .port_monitor import PortMonitor

_NEGOTIATION_LIMIT_S = 10.0
"""The time allowed for LACP at the start. A mode mismatch never converges, so the timeout is not an error."""
_UPDELAY_POLL_S = 1.0


class LivePorts(LabPart):
    """All live ports of a lab. ``switches`` must contain the drivers before ``negotiate`` is called."""

    def __init__(self, lab: LabContext, fabric: Fabric, switches: Mapping[str, SwitchDriver]) -> None:
        super().__init__(lab)
        plan = lab.plan
        self._fabric = fabric
        self._switches = switches
        self._monitors = [self._create_monitor(port) for port in plan.live_ports]
        self._watchers: dict[str, ChangeWatcher] = {}
        """For each host, the watcher of the link changes in the namespace of its live ports."""
        self._hosts = [plan.host(name) for name in by_interface(plan.live_ports)]
        self._ends = {End(device=host.switch, port=host.port): host for host in self._hosts}

    @property
    def _live_fabric(self) -> LiveFabric:
        assert isinstance(self._fabric, LiveFabric)
        return self._fabric

    def _create_monitor(self, port: LivePort) -> PortMonitor:
        return PortMonitor(self._lab, port, self._live_fabric, self._switches)

    def adapter_at(self, end: End) -> PlanHost | None:
        """Return the adapter if a port of the plan stands for a member of a live port, and otherwise None."""
        return self._ends.get(end)

    def lacks_adapter(self, interface: str) -> bool:
        """Return whether an interface only names an address."""
        return interface in address_only_interfaces(self._plan.live_ports)

    def negotiate(self, wait: Callable[[float], None]) -> None:
        """Wait for the bonds, connect the ports that are up without any forward delay, and start to monitor.

        ``wait`` lets a number of seconds pass while all links forward.
        """
        for host in self._plan.hosts:
            if host.commands:
                self._wait_for_updelay(host, wait)
        limit_s = time.monotonic() + _NEGOTIATION_LIMIT_S
        while self._is_negotiating() and time.monotonic() < limit_s:
            wait(LACP_TICK_S)
        for host in self._hosts:
            if host.owner not in self._watchers:
                self._watch(host)
        for monitor in self._monitors:
            monitor.start()
        ports = self._plan.live_ports_ever
        trunks = dict.fromkeys(port.name for port in ports if any(vlan.tag for vlan in port.vlans))
        if trunks and not layers.has_vlan_filtering():
            text = f"this kernel has no bridge VLAN filtering, so {format_names(trunks)} carry only their "
            self._emit(Remark(at_s=0.0, text=f"{text}native VLAN; use --backend virtual for tagged frames"))

    def settle(self) -> None:
        """Run the lab until the ports whose hosts have just booted forward."""
        loop, monitors = self._loop, self._monitors
        loop.wait_until(lambda: not self._is_negotiating(), loop.now() + _NEGOTIATION_LIMIT_S)
        self.update()
        delay_s = max((monitor.port.forward_delay_s for monitor in monitors), default=0.0) + LACP_TICK_S
        loop.wait_until(lambda: not any(map(PortMonitor.is_blocking, monitors)), loop.now() + delay_s)

    def _wait_for_updelay(self, host: PlanHost, wait: Callable[[float], None]) -> None:
        """Wait until the bonds of a host use all members, as they do on a host that has been up for long."""
        with NetlinkSocket(namespace=self._fabric.host_fd(host.name)) as socket:
            updelay_s = max(map(layers.updelay_s, socket.dump(get_links())))
            limit_s = time.monotonic() + updelay_s + _NEGOTIATION_LIMIT_S
            while updelay_s and time.monotonic() < limit_s:
                wait(_UPDELAY_POLL_S)
                if not any(layers.BondMember(link).awaits_updelay for link in socket.dump(get_links())):
                    return

    def _is_negotiating(self) -> bool:
        if any(monitor.is_negotiating() for monitor in self._monitors):
            return True
        for host in self._plan.hosts:  # a bond on direct cables has a carrier before it carries traffic
            if host.has_linux_state and host.up and is_cable(host.switch):
                with inside(self._fabric.host_fd(host.name)), NetlinkSocket() as socket:
                    link = socket.ask(get_link(self._fabric.host_index(host.name)))
                    if layers.BondMember(link).is_negotiating:
                        return True
        return False

    def _watch(self, host: PlanHost) -> None:
        with inside(self._live_fabric.member_fd(host.name)):
            update = partial(self._update_ports, host.owner)
            self._watchers[host.owner] = ChangeWatcher(self._loop, [LINK_CHANGES], update)

    def _update_ports(self, owner: str) -> None:
        for monitor in self._monitors:
            if self._plan.host(monitor.port.members[0].host).owner == owner:
                monitor.update()

    def restart(self, adapter: str) -> None:
        """Notify the port of an adapter that the adapter has been restarted."""
        for monitor in self._monitors:
            if any(member.host == adapter for member in monitor.port.members):
                monitor.restart(adapter)

    def reconfigure(self, ports: Sequence[LivePort]) -> None:
        """Replace all live ports. A port that continues to exist keeps its state, and a new port is down."""
        if not self._hosts:
            return
        successors = self._live_fabric.replace_ports(ports)
        continuing: dict[LivePort, PortMonitor] = {}
        # A VLAN link can pass from one port to another, so all ports disconnect before any port connects.
        for monitor in self._monitors:
            if successor := successors.get(monitor.port):
                continuing[successor] = monitor
                monitor.change(successor)
            else:
                monitor.remove()
        self._monitors = [continuing.get(port) or self._create_monitor(port) for port in ports]
        self.update()

    def update(self) -> None:
        """Bring all ports in line with the current state of their members."""
        for monitor in self._monitors:
            monitor.update()

    def close(self) -> None:
        """Stop monitoring."""
        for monitor in self._monitors:
            monitor.close()
        for watcher in self._watchers.values():
            watcher.close()
