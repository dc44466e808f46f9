"""Capture the last LACPDU of each member link, so that a lab can read its rates and send it again."""

import socket
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from functools import partial

from _mcast.net.sockets.bpf import OUTGOING_LACPDUS
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.packet import Frame, Tap
from _mcast.net.wire.ethernet import ETHERTYPE_SLOW_PROTOCOLS
from _mcast.plan.lacp_phases import LacpLink
from _mcast.plan.types.model import End
from ..linux.layers import LACP_DEFAULTED, LACP_EXPIRED, LACP_SHORT_TIMEOUT
from ..linux.link_states import carrier_changes, get_link
from ..linux.namespaces import inside
from ..linux.netlink import NetlinkSocket, RefusedError
from ..linux.nft import Base, Rule, compare, mask, payload

_MAX_AGE_S = 35.0
"""The age of the last LACPDU above which a link no longer runs LACP. The slow interval is 30 s."""
_ACTOR_STATE = 32
"""The offset of the sender's state in an LACPDU."""

LACPDU: Rule = (payload((12, 2), base=Base.LINK), compare(ETHERTYPE_SLOW_PROTOCOLS.to_bytes(2)))
DEFAULTED_LACPDU: Rule = (
    *LACPDU,
    payload((_ACTOR_STATE, 1), base=Base.LINK),
    mask(bytes((LACP_DEFAULTED | LACP_EXPIRED,))),
    compare(bytes((LACP_DEFAULTED,))),
)
"""Matches the LACPDUs of an end that has given up its partner and no longer retries."""


class LastLacpdus:
    """The last LACPDU that has left each watched link end."""

    def __init__(self, loop: Loop) -> None:
        self._loop = loop
        self._taps: dict[End, Tap] = {}
        self._frames: dict[End, Frame] = {}
        self._interfaces: dict[End, tuple[int, int]] = {}
        """The namespace and the interface index of each end."""

    def watch(self, end: End, namespace: int, interface: str) -> None:
        """Start to capture at a link end, or move its capture to a new namespace."""
        self._unwatch(end)
        with inside(namespace), suppress(OSError):  # a host's commands can rename the interface
            self._interfaces[end] = namespace, socket.if_nametoindex(interface)
            self._taps[end] = Tap(interface, OUTGOING_LACPDUS, outgoing=True)
            self._loop.watch(self._taps[end].fileno(), partial(self._read, end))

    def repeat(self, ends: Iterable[End]) -> None:
        """Send the last LACPDU of each link end again, if it is recent."""
        for end in ends:
            if frame := self._recent(end):
                self._taps[end].send(frame.port, frame.data)

    def keep_recent(self, link: LacpLink) -> None:
        """Treat the last LACPDUs of a link as new, because the lab has dropped the later ones."""
        for end in self._frames.keys() & link:
            self._frames[end] = replace(self._frames[end], at_s=self._loop.now())

    def fast_rates(self, link: LacpLink) -> list[bool]:
        """Return whether each end requests the fast rate. The list is empty unless both ends run LACP."""
        frames = filter(None, map(self._recent, link))
        rates = [bool(frame.data[_ACTOR_STATE] & LACP_SHORT_TIMEOUT) for frame in frames]
        return rates if len(rates) == len(link) else []

    def carrier_changes(self, link: LacpLink) -> int:
        """Return how often the watched ends of a link have gone down or come up."""
        count = 0
        for namespace, index in (self._interfaces[end] for end in link if end in self._taps):
            with NetlinkSocket(namespace=namespace) as netlink, suppress(RefusedError):  # it can be deleted
                count += carrier_changes(netlink.ask(get_link(index)))
        return count

    def close(self) -> None:
        """Close the sockets."""
        for end in list(self._taps):
            self._unwatch(end)

    def _recent(self, end: End) -> Frame | None:
        if end in self._taps:
            self._read(end)
        frame = self._frames.get(end)
        return frame if frame and self._loop.now() - frame.at_s <= _MAX_AGE_S else None

    def _read(self, end: End) -> None:
        for frame in self._taps[end].frames():
            self._frames[end] = frame

    def _unwatch(self, end: End) -> None:
        self._frames.pop(end, None)
        if end in self._taps:
            self._loop.unwatch_and_close(self._taps.pop(end))
