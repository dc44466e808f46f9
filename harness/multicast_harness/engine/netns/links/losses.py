"""Packet loss on a link, implemented in the kernel by rules on the sender's netdev egress hook.

Random loss uses the kernel's random numbers, which cannot be seeded. Two runs therefore lose different
frames, and expectations about the loss need tolerances. The hook runs before the AF_PACKET taps of the
interface, so a capture on that interface does not show the lost frames.

A drop at this hook is reported to a sender on a packet socket (ENOBUFS), but not to a sender on a UDP or raw
IP socket. A real link never reports losses, and Open vSwitch reacts to the error by discarding the frames
queued behind the lost frame. Frames from Open vSwitch are therefore dropped in a way that its daemon cannot
detect.

Incoming frames are not affected. Delayed frames are handled by ``Relay``.
"""

from __future__ import annotations

import struct
from collections.abc import Iterable

from multicast_harness.engine.netns.linux.error_hints import EGRESS_HOOK, FORWARDING
from multicast_harness.engine.netns.linux.matches import IGMP, LAST_HOP, MLD
from multicast_harness.engine.netns.linux.namespaces import inside
from multicast_harness.engine.netns.linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from multicast_harness.engine.netns.linux.nft import (
    DROP,
    NFPROTO_NETDEV,
    Base,
    Cmp,
    Expression,
    Hook,
    Meta,
    Rule,
    compare,
    del_table,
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
from multicast_harness.plan.types.impairment import FrameKind, Impairment

_ETHERNET_HEADER = 14
_A_MILLION = 1_000_000
_DESTINATION_MAC = 0
_CHAIN = "egress"
_LOOPBACK_INDEX = 1
"""The interface index of the loopback interface, ``lo``.

In a switch's namespace the loopback interface is down, so the kernel discards frames that are sent to it.
"""
_DROPPED: Rule = (verdict(DROP),)
_SILENTLY_DROPPED: Rule = send_by(_LOOPBACK_INDEX)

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


def drop_action(*, unnoticed: bool) -> tuple[Rule, str]:
    """Return the nftables action that drops a frame at the egress hook, and the kernel feature that the
    action requires.

    If ``unnoticed`` is true, the sender does not get an error for the dropped frame.
    """
    return (_SILENTLY_DROPPED, FORWARDING) if unnoticed else (_DROPPED, EGRESS_HOOK)


def loss_rules(impairment: Impairment, lost: Rule = _DROPPED) -> tuple[Rule, ...]:
    """Return the nftables rules that implement the packet loss of a link impairment.

    ``lost`` is the action that the rules apply to a lost packet. The result is empty if the impairment causes
    no loss.
    """
    if not impairment.loss or impairment.cable is not None:  # the relay handles bond member links
        return ()
    size: Rule = ()
    if impairment.larger_than is not None:
        least = impairment.larger_than + _ETHERNET_HEADER
        size = (meta(Meta.NFT_META_LEN), to_network_order(), _compare_number(least, Cmp.NFT_CMP_GT))
    chance: Rule = ()
    if impairment.loss < 1:
        limit = round(impairment.loss * _A_MILLION)
        chance = (random_below(_A_MILLION), to_network_order(), _compare_number(limit, Cmp.NFT_CMP_LT))
    return tuple((*kind, *size, *chance, *lost) for kind in _KINDS[impairment.kind])


def _compare_number(number: int, op: Cmp) -> Expression:
    return compare(struct.pack("!I", number), op)


class Losses:
    """The nftables rules that drop outgoing frames on one interface to simulate packet loss.

    The interface's namespace is given by a file descriptor. With ``unnoticed``, drops are hidden even from
    senders that use packet sockets. That option requires ``lo`` to be down in the namespace.
    """

    def __init__(self, namespace: int, device: str, *, unnoticed: bool = False) -> None:
        self._device = device
        self._lost, self._needs = drop_action(unnoticed=unnoticed)
        self._table = f"losses-{device}"
        self._is_there = False
        with inside(namespace):
            self._socket = NetlinkSocket(NETLINK_NETFILTER)

    def set(self, impairments: Iterable[Impairment]) -> None:
        """Replace the interface's packet loss rules in one transaction, so that they match the given
        impairments.
        """
        rules = [rule for impairment in impairments for rule in loss_rules(impairment, self._lost)]
        messages = [del_table(NFPROTO_NETDEV, self._table)] if self._is_there else []
        if rules:
            messages += [
                new_table(NFPROTO_NETDEV, self._table),
                new_chain(NFPROTO_NETDEV, self._table, _CHAIN, Hook.NETDEV_EGRESS, 0, self._device),
                *(new_rule(NFPROTO_NETDEV, self._table, _CHAIN, rule) for rule in rules),
            ]
        if messages:
            self._socket.transaction(
                messages, f"set the packet loss rules on {self._device}", needs=self._needs
            )
        self._is_there = bool(rules)

    def close(self) -> None:
        """Close the socket. The rules remain until the namespace is destroyed."""
        self._socket.close()
