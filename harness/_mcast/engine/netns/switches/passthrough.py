"""A base class for lab devices that forward frames like a switch but have no multicast state."""

from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.membership import Address
from ..linux.netlink import NetlinkSocket


class PassthroughSwitch:
    """A switch driver that ignores all snooping operations. Every port receives every group."""

    _socket: NetlinkSocket

    def start(self) -> None:
        """Do nothing, because the device forwards as soon as it is created."""

    def has_member(self, group: Address, port: str) -> bool:
        """Return False, because the device has no membership table."""
        del group, port
        return False

    def knows(self, group: Address, port: str, sources: tuple[Address, ...] = ()) -> bool:
        """Return whether a port is ready to receive a group.

        The result is always True, because the device forwards every group to every port.
        """
        del group, port, sources
        return True

    def configure(self, behaviour: SnoopingConfig) -> None:
        """Do nothing, because the device has no settings."""

    def port_changed(self, port: str, *, up: bool) -> None:
        """Do nothing, because the device has no per-port state."""

    def restart(self) -> None:
        """Do nothing, because the device has no tables."""

    def keep_reports_from_nodes(self, kept: bool) -> None:
        """Ignore a request to stop or resume forwarding membership reports to nodes.

        Only snooping switches filter membership reports.
        """

    def topology_changed(self) -> None:
        """Do nothing, because the device is not part of the spanning tree."""

    def report_drops(self) -> None:
        """Do nothing, because the device reads no frames in userspace."""

    def close(self) -> None:
        """Close the netlink socket.

        The kernel objects that were created through the socket remain until the namespace is destroyed.
        """
        self._socket.close()
