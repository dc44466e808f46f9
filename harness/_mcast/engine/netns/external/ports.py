"""Send and receive frames on interfaces that the user has cabled to a real switch.

``open_ports`` is the only way in which the harness sends test traffic to a switch outside a lab. Every change
that it makes belongs to a socket: the lock, promiscuous mode, and the nftables table that disconnects the
host's own network stack. The kernel therefore restores the interfaces when the process exits for any reason.
"""

import errno
import selectors
import socket
import struct
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from enum import StrEnum
from itertools import islice

from _mcast.errors import HostError
from _mcast.net.protocols.storm_control import PortLimit, TokenBucket
from _mcast.net.sockets.interfaces import LocalInterface, interfaces
from _mcast.net.sockets.packet import (
    PACKET_IGNORE_OUTGOING,
    PACKET_MR_PROMISC,
    PACKET_VNET_HDR,
    READ_AT_ONCE,
    SOL_PACKET,
    VNET_HEADER,
    Frame,
    Tap,
    set_receive_mode,
)
from ..linux import nft
from ..linux.error_hints import EGRESS_HOOK
from ..linux.link_states import carrier_changes, get_link
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket
from .eligibility import eligible_interfaces

MAX_FRAMES_PER_S = 2000
"""The rate limit of each interface, which is also the size of the largest burst."""

_MARK = 0x4D45
_UNMARKED = nft.meta(nft.Meta.NFT_META_MARK), nft.compare(struct.pack("=I", _MARK), nft.Cmp.NFT_CMP_NEQ)
_TABLE = "mcast-external-{}"


class Loss(StrEnum):
    """The reasons why this host, rather than the switch, loses a frame."""

    RATE_LIMIT = f"exceeded the limit of {MAX_FRAMES_PER_S} frames per second"
    TOO_LONG = "exceeded the interface's MTU"
    NOT_SENT = "could not be sent"
    OVERFLOW = "were not read in time"


class ExternalPort:
    """An interface of this host that is cabled to a switch port. Use ``open_ports`` to create instances."""

    def __init__(self, interface: LocalInterface, tap: Tap, netlink: NetlinkSocket) -> None:
        self.name = interface.name
        self.mtu = interface.mtu
        self.mac: bytes = tap.socket.getsockname()[-1]
        self._index = interface.index
        self._tap = tap
        self._netlink = netlink
        self._bucket = TokenBucket(PortLimit(port=self.name, rate_per_s=MAX_FRAMES_PER_S), time.monotonic())
        self._losses = Counter[Loss]()

    def fileno(self) -> int:
        """Return the file descriptor that becomes readable when a frame arrives."""
        return self._tap.fileno()

    def send(self, frame: bytes) -> bool:
        """Send a frame whose checksums are complete. Return False if ``losses`` counts it instead."""
        if not self._bucket.try_consume(time.monotonic()):
            self._losses[Loss.RATE_LIMIT] += 1
            return False
        try:
            self._tap.socket.send(bytes(VNET_HEADER) + frame)
        except OSError as error:
            self._losses[Loss.TOO_LONG if error.errno == errno.EMSGSIZE else Loss.NOT_SENT] += 1
            return False
        return True

    def frames(self) -> Iterator[Frame]:
        """Yield a batch of the frames that have arrived, without their outer VLAN tags."""
        for frame in islice(self._tap.frames(), READ_AT_ONCE):
            yield replace(frame, data=frame.data[VNET_HEADER:], offload=frame.data[:VNET_HEADER])

    def losses(self) -> Counter[Loss]:
        """Return the number of frames that this host has lost since the last call, by reason."""
        losses, self._losses = self._losses, Counter()
        return losses + Counter({Loss.OVERFLOW: self._tap.drops()})

    def has_carrier(self) -> bool:
        """Return whether the link is up. The caller must be in the interface's network namespace."""
        return any(interface.running for interface in interfaces() if interface.index == self._index)

    def carrier_changes(self) -> int:
        """Return how often the link has gone down or come up. The caller can be in any namespace."""
        return carrier_changes(self._netlink.ask(get_link(self._index)))


@contextmanager
def open_ports(
    names: Sequence[str], check: Callable[[Mapping[str, ExternalPort]], None]
) -> Iterator[dict[str, ExternalPort]]:
    """Lock unused interfaces of the current namespace, and provide them by name once ``check`` has returned.

    The names must come from the user's options, never from a scenario file. During ``check``, containers on
    the interfaces are still connected, and the ports receive their frames.

    Raises ArgumentError if an interface is rejected. Raises HostError if an interface is not ready, or if
    privileges or kernel features are missing.
    """
    chosen = eligible_interfaces(names)
    with ExitStack() as stack:
        taps = {}
        for interface in chosen:
            stack.enter_context(_locked(interface))
            taps[interface.name] = stack.enter_context(_promiscuous_tap(interface.name))
        links = stack.enter_context(NetlinkSocket())
        ports = {interface.name: ExternalPort(interface, taps[interface.name], links) for interface in chosen}
        netlink = stack.enter_context(NetlinkSocket(NETLINK_NETFILTER))
        for interface in chosen:
            _silence_host(interface, ports[interface.name].mac, netlink)
        check(ports)
        for interface in chosen:
            _disconnect_host_stack(interface, netlink)
            taps[interface.name].socket.setsockopt(SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
        yield ports


def receive_frames(ports: Iterable[ExternalPort], duration_s: float) -> Iterator[Frame]:
    """Yield the frames that arrive on the ports for ``duration_s`` seconds."""
    end_s = time.monotonic() + duration_s
    with selectors.DefaultSelector() as selector:
        for port in ports:
            selector.register(port, selectors.EVENT_READ, port)
        while True:
            left_s = end_s - time.monotonic()
            for key, _ in selector.select(left_s):
                yield from key.data.frames()
            if left_s <= 0:
                return


@contextmanager
def _locked(interface: LocalInterface) -> Iterator[None]:
    """Reserve an interface with an abstract socket address, which is local to the network namespace."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as lock:
        try:
            lock.bind(f"\0multicast-harness-interface-{interface.index}")
        except OSError as error:
            raise HostError(
                f"{interface.name} is in use by another run", "wait for that run to end"
            ) from error
        yield


@contextmanager
def _promiscuous_tap(name: str) -> Iterator[Tap]:
    """Open a packet socket that also captures outgoing frames, which reveal containers on the interface."""
    with ExitStack() as stack:
        try:
            tap = stack.enter_context(closing(Tap(name, outgoing=True)))
            tap.socket.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, _MARK)
        except PermissionError as error:
            remedy = "run as root, or with the capabilities CAP_NET_RAW and CAP_NET_ADMIN"
            raise HostError(f"this process is not permitted to send frames on {name}", remedy) from error
        tap.report_tags()
        tap.socket.setsockopt(SOL_PACKET, PACKET_VNET_HDR, 1)
        set_receive_mode(tap.socket, name, PACKET_MR_PROMISC)
        yield tap


def _silence_host(interface: LocalInterface, mac: bytes, netlink: NetlinkSocket) -> None:
    """Drop the host's own frames, such as router solicitations, until the netlink socket is closed.

    Frames from other addresses still pass, so that the survey finds containers without cutting them off.
    """
    from_host = nft.payload((len(mac), len(mac)), base=nft.Base.LINK), nft.compare(mac)
    rule = (*_UNMARKED, *from_host, nft.verdict(nft.DROP))
    messages = nft.egress_table(_TABLE.format(interface.index), interface.name, [rule], owned=True)
    netlink.transaction(messages, f"block this host's own traffic on {interface.name}", needs=EGRESS_HOOK)


def _disconnect_host_stack(interface: LocalInterface, netlink: NetlinkSocket) -> None:
    """Extend the table of ``_silence_host`` to all frames in both directions, except for the test frames.

    The host would otherwise answer test queries, and ARP requests for any of its addresses. Packet sockets
    receive frames before the ingress hook drops them.
    """
    family, table, drop = nft.NFPROTO_NETDEV, _TABLE.format(interface.index), nft.verdict(nft.DROP)
    messages = (
        nft.new_chain(family, table, "ingress", nft.Hook.NETDEV_INGRESS, 0, interface.name),
        nft.new_rule(family, table, "ingress", (drop,)),
        nft.new_rule(family, table, "egress", (*_UNMARKED, drop)),
    )
    netlink.transaction(messages, f"disconnect this host from {interface.name}")
