"""Packet loss on a link, implemented in the kernel by rules on the sender's netdev egress hook.

Random loss uses the kernel's random numbers, which cannot be seeded. Two runs therefore lose different
frames, and expectations about the loss need tolerances. The hook runs before the AF_PACKET taps of the
interface, so a capture on that interface does not show the lost frames.

A plain drop at this hook is reported (ENOBUFS) to a sender that uses a packet socket or has set IP_RECVERR. A
real link never reports losses. Open vSwitch reacts to the error by discarding the frames queued behind the
lost frame, and kronosnet repeats the send for ever. Frames from hosts and from Open vSwitch are therefore
forwarded to an interface that does not exist, which discards them without an error.

Incoming frames are not affected. Delayed frames are handled by ``Relay``.
"""

import socket
from collections.abc import Iterable

from _mcast.net.protocols.fragments import MTU_MARGIN
from _mcast.plan.types.impairment import FrameKind, Impairment
from ..linux.drop_log import LOG_DROP
from ..linux.error_hints import EGRESS_HOOK, FORWARDING
from ..linux.matches import IGMP, LAST_HOP, MLD
from ..linux.namespaces import inside
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket, RefusedError
from ..linux.nft import (
    DROP,
    NFPROTO_NETDEV,
    Base,
    Cmp,
    Meta,
    Rule,
    compare,
    compare_number,
    del_table,
    destroy_table,
    egress_table,
    exceeds,
    mask,
    meta,
    new_chain,
    new_rule,
    new_table,
    payload,
    random_below,
    send_by,
    to_network_order,
    verdict,
)

_ETHERNET_HEADER = 14
_A_MILLION = 1_000_000
_DESTINATION_MAC = 0
_CHAIN = "egress"
_UNUSED_INDEX = 0x7FFFFFFF
"""An interface index that no interface in a lab has."""
_DROPPED: Rule = (verdict(DROP),)
_SILENTLY_DROPPED: Rule = send_by(_UNUSED_INDEX)
_TAGGED: Rule = (payload((12, 2), base=Base.LINK), compare(b"\x81\x00"))
"""Matches the EtherType of IEEE 802.1Q. nftables also sees a tag that the kernel keeps outside the frame."""

_KINDS: dict[FrameKind, tuple[Rule, ...]] = {
    FrameKind.ALL: ((),),
    # RFC 1112 section 6.4 and RFC 2464 section 7.
    FrameKind.MULTICAST: (
        (payload((_DESTINATION_MAC, 3), base=Base.LINK), compare(b"\x01\x00\x5e")),
        (payload((_DESTINATION_MAC, 2), base=Base.LINK), compare(b"\x33\x33")),
    ),
    FrameKind.UNICAST: ((payload((_DESTINATION_MAC, 1), base=Base.LINK), mask(b"\x01"), compare(b"\x00")),),
    FrameKind.IGMP: (IGMP,),
    FrameKind.MLD: MLD,
    FrameKind.LAST_HOP: LAST_HOP,
}


def drop_action(*, unnoticed: bool, logged: bool = False) -> tuple[Rule, str]:
    """Return the nftables action that drops a frame at the egress hook, and the kernel feature that the
    action requires.

    If ``unnoticed`` is true, the sender does not get an error for the dropped frame. If ``logged`` is true,
    ``read_drops`` reports the frame.
    """
    action, needs = (_SILENTLY_DROPPED, FORWARDING) if unnoticed else (_DROPPED, EGRESS_HOOK)
    return (LOG_DROP, *action) if logged else action, needs


def require_silent_drops(namespace: int) -> None:
    """Raise HostRefusedError if the kernel cannot drop a frame without an error for its sender."""
    _try_rule(namespace, _SILENTLY_DROPPED, "hide packet loss from the sender")


def can_log_drops(namespace: int) -> bool:
    """Return whether the kernel can report the frames that a rule drops."""
    try:
        _try_rule(namespace, (LOG_DROP,), "log dropped frames")
    except RefusedError:
        return False
    return True


def _try_rule(namespace: int, rule: Rule, purpose: str) -> None:
    table = "rule-test"
    messages = (
        new_table(NFPROTO_NETDEV, table),
        new_chain(NFPROTO_NETDEV, table, _CHAIN),
        new_rule(NFPROTO_NETDEV, table, _CHAIN, rule),
        del_table(NFPROTO_NETDEV, table),
    )
    with inside(namespace), NetlinkSocket(NETLINK_NETFILTER) as netlink:
        netlink.transaction(messages, purpose, needs=FORWARDING)


def drop_oversized(device: str, far_mtu: int, *, owner: NetlinkSocket, logged: bool = False) -> None:
    """Silently drop the outgoing UDP packets that exceed the MTU at the far end of an interface's link.

    The veth driver would drop these packets too, but it reports the drop to the sender. Like the driver, the
    rule leaves room for a VLAN tag. TCP is exempt because its packets are segmented after this hook.
    Only ``owner`` can remove the rule.
    """
    table = f"oversized-{device}"
    dropped, _ = drop_action(unnoticed=True, logged=logged)
    size = exceeds(Meta.NFT_META_LEN, far_mtu + _ETHERNET_HEADER + MTU_MARGIN)
    udp = (meta(Meta.NFT_META_L4PROTO), compare(bytes((socket.IPPROTO_UDP,))))
    messages = (
        *destroy_table(NFPROTO_NETDEV, table),
        *egress_table(table, device, [(*size, *udp, *dropped)], owned=True),
    )
    owner.transaction(messages, f"drop oversized packets on {device}", needs=FORWARDING)


def drop_tagged(device: str, *, unnoticed: bool, owner: NetlinkSocket) -> None:
    """Drop the outgoing frames of an interface that have a VLAN tag. Only ``owner`` can remove the rule."""
    table = f"tagged-{device}"
    dropped, needs = drop_action(unnoticed=unnoticed)
    messages = [
        *destroy_table(NFPROTO_NETDEV, table),
        *egress_table(table, device, [(*_TAGGED, *dropped)], owned=True),
    ]
    owner.transaction(messages, f"drop tagged frames on {device}", needs=needs)


def loss_rules(impairment: Impairment, lost: Rule = _DROPPED) -> tuple[Rule, ...]:
    """Return the nftables rules that implement the packet loss of a link impairment.

    ``lost`` is the action that the rules apply to a lost packet. The result is empty if the impairment causes
    no loss.
    """
    if not impairment.has_stateless_loss:
        return ()
    size: Rule = ()
    if impairment.larger_than is not None:
        size = exceeds(Meta.NFT_META_LEN, impairment.larger_than + _ETHERNET_HEADER)
    chance: Rule = ()
    if impairment.loss < 1:
        limit = round(impairment.loss * _A_MILLION)
        chance = (random_below(_A_MILLION), to_network_order(), compare_number(limit, Cmp.NFT_CMP_LT))
    return tuple((*kind, *size, *chance, *lost) for kind in _KINDS[impairment.kind])


class Losses:
    """The nftables rules that drop outgoing frames on one interface to simulate packet loss.

    The interface's namespace is given by a file descriptor. With ``unnoticed``, drops are hidden even from
    senders that use packet sockets or IP_RECVERR. The rules belong to this object's socket, so "nft flush
    ruleset" on the host does not remove them.
    """

    def __init__(self, namespace: int, device: str, *, unnoticed: bool = False, logged: bool = False) -> None:
        self._device = device
        self._lost, self._needs = drop_action(unnoticed=unnoticed, logged=logged)
        self._table = f"losses-{device}"
        self._is_there = False
        self._socket = NetlinkSocket(NETLINK_NETFILTER, namespace=namespace)

    def set(self, impairments: Iterable[Impairment], match: Rule | None = None) -> None:
        """Replace the interface's loss rules in one transaction. They also drop the frames of ``match``."""
        rules = [rule for impairment in impairments for rule in loss_rules(impairment, self._lost)]
        if match is not None:
            rules.append((*match, *self._lost))
        messages = [*destroy_table(NFPROTO_NETDEV, self._table)] if self._is_there else []
        if rules:
            messages += egress_table(self._table, self._device, rules, owned=True)
        if messages:
            self._socket.transaction(
                messages, f"set the packet loss rules on {self._device}", needs=self._needs
            )
        self._is_there = bool(rules)

    def close(self) -> None:
        """Close the socket, which removes the rules."""
        self._socket.close()
