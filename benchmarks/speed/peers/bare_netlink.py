"""The baseline cost of a network: a single thread creates the devices over netlink and does nothing else.

All bridges share one namespace. Names are not validated, no tables are maintained, and ports cannot be looked
up afterwards.
"""

import os
from ipaddress import IPv4Address, IPv4Interface

from _mcast.engine.netns.linux import messages
from _mcast.engine.netns.linux.messages import VethEnd
from _mcast.engine.netns.linux.namespaces import creating_namespaces, current_namespace
from _mcast.engine.netns.linux.netlink import NetlinkSocket

_FIRST_BRIDGE, _UPLINKS, _DOWNLINKS, _PORTS = 2, 4000, 5000, 10_000
"""The first interface index for each kind of device."""
_HOST = VethEnd(index=2, name="eth0", mac="02:00:00:00:00:01", mtu=1500)


class BareNetwork:
    """A network of ``switches`` bridges with ``hosts`` hosts each. Multiple bridges share a core bridge."""

    def __init__(self, switches: int, hosts: int) -> None:
        self._hosts = [_FIRST_BRIDGE + switch for switch in range(switches) for _ in range(hosts)]
        """The bridge of each host."""
        self._edge = range(_FIRST_BRIDGE, _FIRST_BRIDGE + switches)
        core = self._edge.stop
        self._bridges = [*self._edge, core] if switches > 1 else [*self._edge]
        self._netlink = NetlinkSocket()
        self._namespaces: list[int] = []

    def build(self) -> None:
        """Create all devices. The ports start forwarding shortly after this method returns."""
        self._netlink.request(
            [
                messages.new_bridge(bridge, f"br{bridge}", _mac(1, bridge), 1500, {"mcast_snooping": 0})
                for bridge in self._bridges
            ]
        )
        if len(self._bridges) > 1:
            self._plug_into_core()
        sockets = []
        with creating_namespaces() as create:
            for _ in self._hosts:
                self._namespaces.append(create())
                sockets.append(NetlinkSocket())
        self._netlink.request(
            [
                messages.new_veth(_port(_PORTS + number, "p"), bridge, _HOST, namespace, up=True)
                for number, (bridge, namespace) in enumerate(zip(self._hosts, self._namespaces, strict=True))
            ]
        )
        settings = messages.host_settings(_HOST.index, messages.HostSettings())
        for number, socket in enumerate(sockets):
            address = messages.address(_HOST.index, IPv4Interface((IPv4Address("10.0.0.1") + number, 16)))
            socket.request((settings, address, messages.link_up(_HOST.index)))
            socket.close()
        self._snoop(on=True)

    def _plug_into_core(self) -> None:
        here = current_namespace()
        for bridge in self._edge:
            up, down = _port(_UPLINKS + bridge, "u"), _port(_DOWNLINKS + bridge, "d")
            self._netlink.request(
                [
                    messages.new_veth(up, bridge, down, here, up=True),
                    messages.set_link(down.index, up=True, master=self._edge.stop),
                ]
            )
        os.close(here)

    def _snoop(self, *, on: bool) -> None:
        for bridge in self._bridges:
            self._netlink.request(messages.bridge_options(bridge, {"mcast_snooping": int(on)}))

    def close(self) -> None:
        """Release the namespaces so that the kernel removes their devices."""
        self._snoop(on=False)
        self._netlink.close()
        for namespace in self._namespaces:
            os.close(namespace)


def _port(index: int, kind: str) -> VethEnd:
    return VethEnd(index=index, name=f"{kind}{index}", mac=_mac(2, index), mtu=1500)


def _mac(kind: int, number: int) -> str:
    return f"02:{kind:02x}:00:00:{number >> 8:02x}:{number & 255:02x}"
