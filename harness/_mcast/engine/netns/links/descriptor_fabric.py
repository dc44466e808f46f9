"""A base class for ``Wiring`` implementations whose network is kept alive only by file descriptors.

The network has no named objects on the host. When the descriptors are closed, the kernel removes all devices
in one batch.
"""

import os
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from socket import if_nameindex

from _mcast.errors import LabError
from ..linux import messages
from ..linux.namespaces import create_namespace, inside
from ..linux.netlink import NetlinkSocket
from .cabling import Cabling
from .relayed_links import RelayedLinks
from .wiring import HOST_BRIDGE_PORT, HostSpec, LinkSpec, SwitchSpec


class DescriptorFabric:
    """Implements the namespace accessors and teardown of ``Wiring``. Subclasses provide ``build``."""

    def __init__(
        self, switches: Sequence[SwitchSpec], hosts: Sequence[HostSpec], links: Sequence[LinkSpec]
    ) -> None:
        self._switches = tuple(switches)
        self._hosts = tuple(hosts)
        self._cabling = Cabling(switches, hosts, links)
        self._switch_fds: dict[str, int] = {}
        self._host_fds: dict[str, int] = {}
        self._cut: RelayedLinks | None = None

    def switch_fd(self, switch: str) -> int:
        """Return the file descriptor of a switch's network namespace.

        Raises KeyError if the switch is unknown.
        """
        return self._switch_fds[switch]

    def host_fd(self, host: str) -> int:
        """Return the file descriptor of a host's network namespace.

        Raises KeyError if the host is unknown.
        """
        return self._host_fds[host]

    def renew_host(self, node: str) -> None:
        """Move a node's interfaces to a new namespace, in the state in which ``build`` created them.

        Open connections can keep the old namespace alive, so all its other devices are deleted. A VLAN
        device, for example, could otherwise still send through the interface that it was created on.
        """
        hosts = [host for host in self._hosts if node in {host.name, host.node}]
        adapters = {end.index: end for host in hosts for end in self._adapters(host.name)}
        with inside(self._host_fds[node]):
            old = NetlinkSocket()
            present = [index for index, _ in if_nameindex()]
        with old, ExitStack() as stack:
            if missing := [end.name for index, end in adapters.items() if index not in present]:
                raise LabError(f"cannot boot {node}, because a program has removed {missing[0]} from it")
            for index in present:
                if index not in adapters:
                    with suppress(LabError):  # lo cannot be deleted, and a device can vanish with its parent
                        old.request((messages.delete_link(index),))
            namespace = create_namespace()
            stack.callback(os.close, namespace)
            old.request([messages.move_link(index, namespace) for index in adapters], f"boot {node}")
            for host in hosts:
                os.dup2(namespace, self._host_fds[host.name], inheritable=False)
        with inside(self._host_fds[node]), NetlinkSocket() as socket:
            socket.request([messages.reset_veth(end) for end in adapters.values()], f"boot {node}")
        self._stack_devices(hosts)

    def _adapters(self, host: str) -> Sequence[messages.VethEnd]:
        """Return the veth interfaces that connect a host to its link."""
        return [cable.far.veth for cable in self._cabling.cables if cable.far.device == host]

    def port_index(self, switch: str, port: str) -> int:
        """Return the interface index of a switch port. Raises KeyError if the port is unknown.

        The index is valid in the switch's namespace.
        """
        return self._cabling.ports[switch, port]

    def inner_end(self, device: str, port: str) -> tuple[int, str]:
        """Return the namespace descriptor and name of the delay relay's interface that is connected to the
        given port.
        """
        if self._cut is None:
            raise KeyError(device)
        return self._cut.fd, self._cut.name((device, port))

    def carrier_follows(self, device: str, port: str, *, up: bool) -> None:
        """Propagate a port's up or down state to the carrier at the far end of a relayed link.

        A direct link needs no action, because the kernel propagates its carrier automatically.
        """
        if self._cut is not None:
            self._cut.follow((device, port), up=up)

    def close(self) -> None:
        """Release the network namespaces in reverse order of creation."""
        errors: list[str] = []
        for fds in (self._host_fds, self._switch_fds):
            for name, fd in reversed(fds.items()):
                try:
                    os.close(fd)
                except OSError as error:
                    errors.append(f"{name}: {error}")
        if self._cut is not None:
            self._cut.close()
        self._host_fds, self._switch_fds, self._cut = {}, {}, None
        if errors:
            raise LabError("; ".join(errors))

    def _stack_devices(self, hosts: Sequence[HostSpec]) -> None:
        """Create a Linux bridge on each host that is configured to have one, and attach the host's veth
        interface as a bridge port.

        Multicast groups can be joined on both the bridge and the port.
        """
        for host in hosts:
            if not host.bridged:
                continue
            bridge = messages.new_bridge(
                host.index, host.interface, host.mac, host.mtu, {"mcast_snooping": 0}
            )
            port = messages.set_link(HOST_BRIDGE_PORT[1], up=True, master=host.index)
            reports = messages.HostSettings(
                igmpv2_report_interval_ms=host.unsolicited_v2_ms,
                igmpv3_report_interval_ms=host.unsolicited_v3_ms,
                ipv6=None,
            )
            settings = messages.host_settings(HOST_BRIDGE_PORT[1], reports)
            with inside(self._host_fds[host.name]), NetlinkSocket() as socket:
                socket.request((bridge, settings, port), f"create the bridge of {host.name}")
