"""The driver for one VLAN of a kernel bridge that carries several VLANs (see ``VlanFabric``).

If ``mcast_vlan_snooping`` is off, the drivers of all VLANs apply the same bridge-wide settings and read the
same querier and router ports. If the option is on, each driver uses the settings and the state of its own
VLAN.
"""

from collections.abc import Iterable, Iterator, Mapping

from _mcast.engine.common.base import Emit
from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.dialect import Dialect, read
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import Frame
from _mcast.net.wire.membership import Address, Query
from _mcast.plan.types.model import PlanSwitch
from ..links.fabric import Fabric
from ..links.wiring import BRIDGE
from ..linux import layers
from ..linux.mdb import RouterPort, parse_router_ports
from ..linux.messages import mac_field
from ..linux.sockets import INTERFACE_INDEX
from ..recording.clock import Clock
from .kernel_bridge import KernelBridge, parse_querier_state


class KernelBridgeVlan(KernelBridge):
    """Configures and monitors one VLAN of a VLAN-aware kernel bridge.

    ``switch`` represents the VLAN in the plan. ``siblings`` contains all VLANs of the same bridge, in plan
    order.
    """

    def __init__(
        self,
        switch: PlanSwitch,
        siblings: tuple[PlanSwitch, ...],
        fabric: Fabric,
        loop: Loop,
        clock: Clock,
        emit: Emit,
    ) -> None:
        super().__init__(switch, fabric, loop, clock, emit)
        self._vlan = (switch.vlan or 0) if switch.vlan_aware else 0
        self._bridge_mac = mac_field(siblings[0].mac)
        self._vlan_of = {
            (port.name, vlan if port.tagged else 0): vlan
            for sibling in siblings
            for vlan in (sibling.vlan or 0,)
            for port in sibling.ports
        }
        """Maps a captured frame's port name and VLAN tag (0 if untagged) to the VLAN that the frame belongs
        to.
        """
        self._tap.report_tags()

    @property
    def _has_own_state(self) -> bool:
        return self._behaviour.vlan_snooping

    def _set_options(self, options: Mapping[str, int]) -> None:
        mode = layers.vlan_snooping(INTERFACE_INDEX, on=self._has_own_state)
        what = f"set the snooping options of {self.name}"
        self._asking.request((mode,), what)
        if not self._has_own_state:
            super()._set_options(options)
            return
        own = {name: value for name, value in options.items() if name in layers.VLAN_OPTIONS}
        shared = {name: value for name, value in options.items() if name not in own}
        super()._set_options({**shared, "mcast_snooping": 1, "mcast_querier": 0})
        self._asking.request((layers.vlan_options(INTERFACE_INDEX, self._vlan, own),), what)

    def _set_port_options(self, port: str, options: Mapping[str, int]) -> None:
        super()._set_port_options(port, options)
        if self._has_own_state:
            index = self._fabric.port_index(self.name, port)
            message = layers.vlan_router_port(index, self._vlan, options["mcast_router"])
            self._asking.request((message,), f"set the router option of port {port} of {self.name}")

    def _router_ports(self) -> Iterable[RouterPort]:
        if not self._has_own_state:
            return super()._router_ports()
        return parse_router_ports(layers.read_vlan_state(self._asking, INTERFACE_INDEX, self._vlan)[1])

    def _elected_queriers(self) -> dict[Dialect, Address]:
        if not self._has_own_state:
            return super()._elected_queriers()
        state, _ = layers.read_vlan_state(self._asking, INTERFACE_INDEX, self._vlan)
        return parse_querier_state(state, self._own_addresses())

    def _control_frames(self) -> Iterator[Frame]:
        """Yield the captured IGMP and MLD frames that belong to this driver's VLAN.

        A query in another VLAN is not yielded, and only updates the state that the VLANs share.
        """
        for frame in self._tap.frames():
            vlan = self._vlan_of.get((frame.port, frame.vlan))
            if vlan == self._switch.vlan or self._is_own_query(frame):
                yield frame
            elif vlan is not None and not self._has_own_state and (found := read(frame.data)) is not None:
                _, control = found
                if isinstance(control.message, Query) and not frame.outgoing:
                    cause = TableChangeCause(kind=CauseKind.QUERY, address=str(control.source), vlan=vlan)
                    self._follow_query(cause, frame.at_s)

    def _is_own_query(self, frame: Frame) -> bool:
        """Return whether a captured frame is one of the bridge's own queries, as delivered locally to the
        bridge interface.
        """
        tag = self._vlan if self._has_own_state else 0
        return frame.port == BRIDGE and frame.vlan == tag and self._is_from_bridge(frame)
