"""The device that stands for an active-backup bond in a lab: an emulated bond, or a kernel bond's cabling.

An emulated bond is a non-snooping bridge between a node and the bond's member links.
As with the kernel's bonding driver, a standby link keeps its carrier, so the switch at the far end continues
to flood traffic to that link. One nftables rule in the bridge family drops this traffic before the bridge can
learn an address from it. A second rule keeps the node's traffic off the standby link. Both rules stay in
effect when the link goes down and comes back up.
"""

from collections.abc import Iterable

from _mcast.plan.types.model import PlanSwitch
from ..links.fabric import Fabric
from ..links.relay_bypass import connect_interfaces
from ..linux import error_hints
from ..linux.messages import name_field
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from ..linux.nft import (
    DROP,
    NFPROTO_BRIDGE,
    Hook,
    Meta,
    compare,
    flush_chain,
    meta,
    new_chain,
    new_rule,
    new_table,
    verdict,
)
from .passthrough import PassthroughSwitch

_TABLE = "bond"
_PRIORITY = -300
_CHAINS = (("in", Hook.PREROUTING, Meta.NFT_META_IIFNAME), ("out", Hook.FORWARD, Meta.NFT_META_OIFNAME))


class BondDriver(PassthroughSwitch):
    """The driver for one emulated bond.

    The bond forwards all traffic. The only setting that can change is the set of active member links.
    """

    def __init__(self, bond: PlanSwitch, namespace: int, carrying: Iterable[str]) -> None:
        self.name = bond.name
        self._cables = tuple(port.name for port in bond.ports[1:])
        self._socket = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace)
        made = [new_table(NFPROTO_BRIDGE, _TABLE)]
        made += [new_chain(NFPROTO_BRIDGE, _TABLE, name, hook, _PRIORITY) for name, hook, _ in _CHAINS]
        self._socket.transaction((*made, *self._rules(carrying)), self.name, needs=error_hints.DATA_PLANE)

    def carry(self, cables: Iterable[str]) -> None:
        """Make the given member links the only active links of the bond."""
        flushed = [flush_chain(NFPROTO_BRIDGE, _TABLE, name) for name, _, _ in _CHAINS]
        self._socket.transaction((*flushed, *self._rules(cables)), f"change the active links of {self.name}")

    def _rules(self, carrying: Iterable[str]) -> list[bytes]:
        standing_by = [cable for cable in self._cables if cable not in tuple(carrying)]
        return [
            new_rule(NFPROTO_BRIDGE, _TABLE, chain, (meta(key), compare(name_field(cable)), verdict(DROP)))
            for cable in standing_by
            for chain, _, key in _CHAINS
        ]


class PatchPanel(PassthroughSwitch):
    """Connects each member of a kernel bond to its link. Steps can therefore address the plan's links."""

    def __init__(self, bond: PlanSwitch, fabric: Fabric) -> None:
        self.name = bond.name
        stem, *ports = bond.ports
        sinks = {}
        for port, member in zip(ports, fabric.bundles.members_of((bond.name, stem.name)), strict=True):
            sinks[port.name] = member.veth.index
            sinks[member.veth.name] = fabric.port_index(bond.name, port.name)
        self._socket = NetlinkSocket(NETLINK_NETFILTER, namespace=fabric.switch_fd(bond.name))
        connect_interfaces(self._socket, sinks)
