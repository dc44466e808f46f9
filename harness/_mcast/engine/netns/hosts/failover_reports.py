"""Emulate the membership reports that Linux sends to the new switch after a bond failover.

Only the real bonding driver can make the kernel send these reports (ip_mc_rejoin_groups,
ipv6_mc_rejoin_groups). This module therefore builds the reports from the memberships of the node's sockets,
in the protocol version that the kernel uses, and sends them through the node's own stack and firewall.
"""

import random

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ANY_SOURCE, Send, SourceFilter
from _mcast.net.protocols.host import NO_SOURCE, MembershipHost
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.interface_state import InterfaceFilters
from _mcast.net.sockets.memberships import read_table, source_filters
from _mcast.net.wire.membership import Address
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.plan.types.model import PlanHost
from ..linux.sockets import announce, index_of
from .router import StackSender


class FailoverReporter:
    """Sends a bonded node's membership reports after a bond failover.

    The object must be created and used inside the node's network namespace.
    """

    def __init__(self, host: PlanHost, prefix_length: int, mld_version: int) -> None:
        """Create the object that sends a node's membership reports after a bond failover.

        ``mld_version`` is the node's MLD version, which the kernel does not expose.
        """
        self._host = host
        self._prefix_length = prefix_length
        self._mld_version = mld_version
        self._wants = InterfaceFilters()
        self._wanted: dict[Address, SourceFilter] = dict.fromkeys(host.own_groups, ANY_SOURCE)
        self.open()

    def open(self) -> None:
        """Open the sockets in the current thread's namespace."""
        self._senders = {
            dialect: StackSender(dialect, index_of(self._host))
            for dialect in Dialect
            if dialect is Dialect.IGMP or self._host.link_local is not None
        }

    def want(self, number: int, group: Address, wanted: SourceFilter | None) -> None:
        """Set a group's source filter for the stream or tool with the given number.

        A filter of None leaves the group.
        """
        self._wanted[group] = self._wants.change(group, number, wanted)

    def announce(self) -> None:
        """Send a broadcast so that the switches learn the node's new port, as a bond does with gratuitous
        ARP.
        """
        announce(self._host.interface)

    def send(self) -> None:
        """Report all memberships immediately."""
        memberships = self._memberships()
        for dialect, sender in self._senders.items():
            machine = MembershipHost(self._config(dialect), random.Random(0))  # noqa: S311  its delays are unused
            for group, wanted in memberships.items():
                if Dialect.of(group) is dialect:
                    machine.join(group, 0.0, wanted)
            for effect in machine.report_again():
                if isinstance(effect, Send):
                    sender.send(effect.frame)

    def _memberships(self) -> dict[Address, SourceFilter]:
        """Return the filter of each group. Only the kernel knows the groups of user programs."""
        found = {group: wanted for group, wanted in self._wanted.items() if wanted != NO_SOURCE}
        for (interface, group), wanted in source_filters().items():
            if interface == self._host.interface:
                found.setdefault(group, wanted)
        return found

    def _config(self, dialect: Dialect) -> HostConfig:
        host, of_igmp = self._host, dialect is Dialect.IGMP
        return HostConfig(
            address=host.address if of_igmp or host.link_local is None else host.link_local,
            mac=mac_bytes(host.mac),
            prefix_length=self._prefix_length if of_igmp else 64,
            dialect=dialect,
            version=igmp_version(read_table("igmp"), host.interface) if of_igmp else self._mld_version,
            mtu=host.mtu,
            linux=True,
        )

    def close(self) -> None:
        """Close the sockets."""
        for sender in self._senders.values():
            sender.close()


def igmp_version(table: str, interface: str) -> int:
    """Return an interface's IGMP version from the contents of /proc/net/igmp.

    Return the newest IGMP version if the interface is not listed.
    """
    for line in table.splitlines():
        words = line.replace(":", " ").split()
        if len(words) == 4 and words[1] == interface and words[3].startswith("V"):
            return int(words[3][1:])
    return Dialect.IGMP.records_version
