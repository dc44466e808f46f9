"""A VXLAN in a lab, using one kernel VXLAN device per hypervisor.

The overlay switch is a namespace without a main bridge. Each port of the switch is bridged to a VXLAN device
that was created from a hypervisor's namespace. Such a device keeps using the hypervisor's namespace for its
underlay traffic, wherever the device is placed (``link-netns`` in ip-link(8)). The device's packets therefore
leave through the hypervisor's interface. When the device is brought up, the hypervisor's stack joins and
reports the group on that interface.
"""

from collections.abc import Callable

from _mcast.plan.types.model import PlanSwitch, PlanVxlan
from ..linux import messages
from ..linux.namespaces import inside
from ..linux.netlink import NetlinkSocket
from .passthrough import PassthroughSwitch

_FIRST_INDEX = 100
"""The first interface index for the bridge and the VXLAN device that are created for each overlay port.

These indexes stay below the indexes of the ports themselves.
"""


class VxlanSwitch(PassthroughSwitch):
    """The lab switch that represents all tunnel endpoints of one VXLAN. The switch has no tables and does not
    snoop.
    """

    def __init__(
        self,
        switch: PlanSwitch,
        vxlan: PlanVxlan,
        namespace: int,
        interface_of: Callable[[str, PlanVxlan], tuple[int, int]],
        port_index: Callable[[str, str], int],
    ) -> None:
        """Create the VXLAN's tunnel endpoints.

        The callback ``interface_of`` returns a host's namespace and the index of the interface on which the
        VXLAN joins its multicast group.
        """
        self.name = switch.name
        self._switch = switch
        self._vxlan = vxlan
        self._namespace = namespace
        self._interface_of = interface_of
        self._devices: dict[str, int] = {}
        self._members: set[str] = set()
        self._socket = NetlinkSocket(namespace=namespace)
        for number, (port, host) in enumerate(vxlan.endpoints):
            bridge = _FIRST_INDEX + 2 * number
            mac = next(candidate.mac for candidate in switch.ports if candidate.name == port)
            joint = messages.new_bridge(bridge, f"b{number}", mac, switch.mtu, {"mcast_snooping": 0})
            attach = messages.set_link(port_index(switch.name, port), master=bridge)
            self._socket.request((joint, attach), f"create the bridge of {switch.name} for {host}")
            self._devices[host] = bridge + 1
            self.create_endpoint(host)

    def create_endpoint(self, host: str) -> None:
        """Create a host's VXLAN device, if the host has an endpoint.

        The kernel deletes the device when the host's interface moves to a new namespace.
        """
        if (device := self._devices.get(host)) is None:
            return
        host_namespace, interface = self._interface_of(host, self._vxlan)
        description = f"create the VXLAN endpoint of {self.name} on {host}"
        name, data = f"vx{(device - _FIRST_INDEX) // 2}", _settings(self._vxlan, interface)
        made = messages.new_device(device, name, self._switch.mtu, self._namespace, "vxlan", data)
        with inside(host_namespace), NetlinkSocket() as socket:
            socket.request((made,), description)
        attach = messages.set_link(device, up=host in self._members, master=device - 1)
        self._socket.request((attach,), description)

    def set_member(self, host: str, *, joined: bool) -> None:
        """Bring a hypervisor's VXLAN device up or down, which joins or leaves the underlay multicast group.

        Raises RefusedError.
        """
        (self._members.add if joined else self._members.discard)(host)
        message = messages.set_link(self._devices[host], up=joined)
        self._socket.request((message,), f"update the VXLAN endpoint of {self.name} on {host}")


def _settings(vxlan: PlanVxlan, interface: int) -> messages.Attributes:
    group = "IFLA_VXLAN_GROUP" if vxlan.group.version == 4 else "IFLA_VXLAN_GROUP6"
    return [
        ("IFLA_VXLAN_ID", vxlan.vni),
        (group, str(vxlan.group)),
        ("IFLA_VXLAN_LINK", interface),
        ("IFLA_VXLAN_PORT", vxlan.port),
        ("IFLA_VXLAN_TTL", vxlan.ttl),
    ]
