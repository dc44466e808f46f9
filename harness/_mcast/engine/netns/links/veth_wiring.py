"""The built-in ``Wiring``, which creates namespaces, bridges and links with batched netlink requests.

This implementation is fast because all veth pairs of a switch are created in one request, links are never
deleted explicitly, and all namespaces are released together (measured on Linux 6.18). The module is
independent of addresses, multicast groups, scenarios and traffic.
"""

import os
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from functools import cached_property

from ..linux import messages
from ..linux.messages import VethEnd
from ..linux.namespaces import create_namespace, creating_namespaces, inside, quiet_namespace
from ..linux.netlink import NetlinkSocket
from ..linux.sockets import INTERFACE, INTERFACE_INDEX
from .bundles import Bundles
from .cabling import RELAY, Cable
from .descriptor_fabric import DescriptorFabric
from .relayed_links import RelayedLinks
from .wiring import BRIDGE, HostSpec, SwitchSpec


class VethWiring(DescriptorFabric):
    """Builds a lab's network from switch, host and link specifications, using veth pairs."""

    def build(self) -> None:
        """Create all namespaces, bridges and links."""
        with ExitStack() as stack:
            sockets = {switch.name: self._make_switch(switch, stack) for switch in self._switches}
            if self._cabling.inner:
                self._cut = RelayedLinks(create_namespace(), self._cabling.inner)
                sockets[RELAY] = self._prepare_namespace(self._cut.fd, stack)
            with creating_namespaces() as create:
                for host in self._hosts:
                    own = create() if not host.node else os.dup(self._host_fds[host.node])
                    self._host_fds[host.name] = own
            self._create_links(sockets)
            self._stack_devices(self._hosts)

    def carrier_follows(self, device: str, port: str, *, up: bool) -> None:
        """Propagate a port's up or down state to the carrier at the far end of a relayed link or a bundle."""
        super().carrier_follows(device, port, up=up)
        self.bundles.set_end((device, port), up=up)

    def _adapters(self, host: str) -> Sequence[VethEnd]:
        return [member.veth for member in self.bundles.members_of((host, INTERFACE))] or super()._adapters(
            host
        )

    def _stack_devices(self, hosts: Sequence[HostSpec]) -> None:
        """Create the bonds of the given hosts, and then their bridges."""
        self.bundles.create_on({host.name: 0 for host in hosts})
        super()._stack_devices(hosts)

    @cached_property
    def bundles(self) -> Bundles:
        """The links that consist of several member links."""
        return Bundles(self._cabling.bundles, self._namespace_of, super().carrier_follows)

    def _namespace_of(self, device: str) -> int:
        return self._host_fds[device] if device in self._host_fds else self._switch_fds[device]

    def _make_switch(self, switch: SwitchSpec, stack: ExitStack) -> NetlinkSocket:
        self._switch_fds[switch.name] = create_namespace()
        socket = self._prepare_namespace(self._switch_fds[switch.name], stack)
        if switch.bridged:
            off = {"mcast_snooping": 0}
            bridge = messages.new_bridge(INTERFACE_INDEX, BRIDGE, switch.mac, switch.mtu, off)
            socket.request((bridge,), f"create the bridge of {switch.name}")
        return socket

    def _prepare_namespace(self, fd: int, stack: ExitStack) -> NetlinkSocket:
        """Disable IPv6 and bridge netfilter in a namespace, and open a netlink socket in it."""
        with inside(fd):
            quiet_namespace()
            return stack.enter_context(NetlinkSocket())

    def _create_links(self, sockets: Mapping[str, NetlinkSocket]) -> None:
        """Create each switch's links in one netlink request.

        Where the far end of a link is a port of another switch, that port is then attached to its bridge.
        """
        masters = {switch.name: INTERFACE_INDEX if switch.bridged else 0 for switch in self._switches}
        fds = self._host_fds | self._switch_fds
        made: dict[str, list[Cable]] = {device: [] for device in sockets}
        for cable in self._cabling.cables:
            made[cable.near.device].append(cable)
        for device, cables in made.items():
            batch = []
            for cable in cables:
                near, far = cable.near, cable.far
                master = 0 if near.is_member else masters.get(device, 0)
                is_up = bool(near.up) and not near.is_member
                batch.append(messages.new_veth(near.veth, master, far.veth, fds[far.device], up=is_up))
            sockets[device].request(batch, [str(cable) for cable in cables])
        self.bundles.create_on(masters)
        for cable in self._cabling.cables:
            far = cable.far
            if far.up is not None and not far.is_member:
                join = messages.set_link(far.veth.index, up=far.up, master=masters[far.device])
                sockets[far.device].request((join,), str(cable))
