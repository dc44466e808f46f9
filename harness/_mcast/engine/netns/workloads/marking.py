"""Set the DSCP of a cluster's packets with nftables, because many corosync builds cannot set it."""

import socket
from collections.abc import Iterator

from _mcast.plan.types.model import Cast, Plan
from _mcast.plan.types.tools import PlanTool
from ..linux import nft
from ..linux.namespaces import Enter
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket

_TABLE, _CHAIN = "lab-dscp", "output"
_FAMILIES = {4: 2, 6: 10}
"""NFPROTO_IPV4 and NFPROTO_IPV6 (linux/netfilter.h)."""
_BEFORE_MANGLE = -160
"""A chain priority that lets the host's own rules see and change the mark."""
_DSCP_SHIFTS = {4: 2, 6: 6}
"""The position of the DSCP in the first two octets of the IP header."""
_DESTINATIONS = {4: (16, 4), 6: (24, 16)}
_DESTINATION_PORT = (2, 2)
_IPV4_CHECKSUM = (1, 10)
"""NFT_PAYLOAD_CSUM_INET and the offset of the checksum."""


class ClusterMarks:
    """The marking rules on the nodes of a lab. A node's own ``nft flush ruleset`` does not remove them."""

    def __init__(self, plan: Plan, enter: Enter) -> None:
        self._plan = plan
        self._enter = enter
        self._sockets: dict[tuple[str, int], NetlinkSocket] = {}

    def install(self, node: str | None = None) -> None:
        """Install the rules on all nodes, or on one node after its boot. Raises HostRefusedError."""
        for tool in self._plan.tools:
            for host in map(self._plan.host, tool.hosts if self._plan.dscp_of(tool.name) else ()):
                if node in {None, host.owner}:
                    self._install(tool, host.owner)

    def _install(self, tool: PlanTool, node: str) -> None:
        family, table = _FAMILIES[tool.version], f"{_TABLE}-{tool.number}"
        if (old := self._sockets.pop((node, tool.number), None)) is not None:
            old.close()
        with self._enter(node):
            netlink = self._sockets[node, tool.number] = NetlinkSocket(NETLINK_NETFILTER)
        messages = (
            nft.new_table(family, table, owned=True),
            nft.new_chain(family, table, _CHAIN, nft.Hook.OUTPUT, _BEFORE_MANGLE),
            *(nft.new_rule(family, table, _CHAIN, rule) for rule in self._rules(tool)),
        )
        netlink.transaction(messages, f"set the DSCP of {tool.name} on {node}")

    def _rules(self, tool: PlanTool) -> Iterator[nft.Rule]:
        # Streams use corosync's port by default, and have their own marks.
        groups = {stream.group for stream in self._plan.streams if stream.cast is Cast.MULTICAST}
        for group in groups - {tool.heard_group}:
            if group.version == tool.version:
                destination = nft.payload(_DESTINATIONS[tool.version])
                yield destination, nft.compare(group.packed), nft.verdict(nft.ACCEPT)
        shift, register = _DSCP_SHIFTS[tool.version], nft.Regs.NFT_REG_1
        keep, mark = 0xFFFF & ~(0x3F << shift), self._plan.dscp_of(tool.name) << shift
        checksum = _IPV4_CHECKSUM if tool.version == 4 else ()
        for port in sorted({port for _, port in tool.ports}):
            yield (
                nft.meta(nft.Meta.NFT_META_L4PROTO),
                nft.compare(bytes((socket.IPPROTO_UDP,))),
                nft.payload(_DESTINATION_PORT, base=nft.Base.TRANSPORT),
                nft.compare(port.to_bytes(2)),
                nft.payload((0, 2)),
                nft.expression(
                    "bitwise", register, register, 2, nft.value(keep.to_bytes(2)), nft.value(mark.to_bytes(2))
                ),
                nft.expression("payload", None, nft.Base.NETWORK, 0, 2, register, *checksum),
            )

    def close(self) -> None:
        """Close the sockets, which removes the rules."""
        while self._sockets:
            self._sockets.popitem()[1].close()
