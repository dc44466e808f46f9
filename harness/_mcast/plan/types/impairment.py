"""Link impairments as plain data for the backends, with their descriptions.

Times and rates are in scenario time. Sizes are IP packet sizes in bytes, except that queue sizes count whole
frames.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import Enum
from functools import cache

from _mcast.net.protocols.link_aggregation import HashPolicy, hash_of
from _mcast.net.wire.dscp import format_dscp
from _mcast.scenario.source.duration import text as seconds
from _mcast.scenario.values import split_vlan
from .optional import optional

QUEUE_BYTES = 65536
"""The default queue size of a rate-limited link, about 40 full-size frames."""


class FrameKind(Enum):
    """The frames that an impairment applies to, selected by destination or content.

    MULTICAST matches IPv4 and IPv6 packets sent to a group, including IGMP and MLD. UNICAST matches frames
    sent to a single station. Broadcasts match neither. LAST_HOP matches packets with a TTL or hop limit of 1,
    which routers do not forward.
    """

    ALL = "all"
    MULTICAST = "multicast"
    UNICAST = "unicast"
    IGMP = "igmp"
    MLD = "mld"
    LAST_HOP = "last-hop"


@cache
def kinds_of(to: FrameKind | None, hops: int) -> frozenset[FrameKind]:
    """Return the frame kinds that an impairment can use to match a datagram.

    ``to`` is MULTICAST, UNICAST, or None for a broadcast.
    """
    found = {FrameKind.ALL, *(() if to is None else (to,)), *((FrameKind.LAST_HOP,) if hops == 1 else ())}
    return frozenset(found)


@dataclass(frozen=True, slots=True, kw_only=True)
class OneCable:
    """Selects the frames that a bond sends over one of its member links.

    ``number`` is the zero-based index of the link among the ``count`` active links. ``name`` is the name of
    the member link, e.g. ``n1:eno2``.
    """

    name: str
    number: int
    count: int
    policy: HashPolicy
    takes_turns: bool = optional(False)
    """Whether the links send in turn, as in a balance-rr bond. ``policy`` then has no effect."""
    sends_igmp: bool = optional(False)
    """Whether this is the link on which a balance-rr bond sends all IGMP messages."""

    def takes(self, frame: bytes, turn: int = 0, *, is_igmp: bool = False) -> bool:
        """Return whether a frame is sent over this member link. Only the frame's headers are needed.

        ``turn`` is the number of frames other than IGMP that the bond has sent before.
        """
        if not self.takes_turns:
            return hash_of(frame, self.policy) % self.count == self.number
        return self.sends_igmp if is_igmp else turn % self.count == self.number

    def __str__(self) -> str:
        by = f"round-robin over {self.count} links" if self.takes_turns else f"hash {self.policy.value}"
        return f"sent over {self.name} ({by})" if self.count > 1 else f"sent over {self.name}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Impairment:
    """An impairment of frames that match ``kind`` and exceed ``larger_than`` bytes (any size if None).

    ``loss``, ``reorder``, ``duplicate`` and ``corrupt`` are probabilities from 0 to 1. ``delay_s`` varies by
    up to ``jitter_s`` in either direction, which may reorder frames. A frame that ``reorder`` selects skips
    the delay. A ``rate_bit_s`` of 0 means no limit. Frames above the rate wait in a queue of ``queue_bytes``
    and are dropped if it is full. The effects apply in this order: loss, corruption, rate limit, duplication,
    delay. If ``cable`` is set, only frames that a bond sends over that member link are affected.
    """

    kind: FrameKind = FrameKind.ALL
    larger_than: int | None = None
    loss: float = 0.0
    delay_s: float = 0.0
    jitter_s: float = 0.0
    duplicate: float = 0.0
    rate_bit_s: float = 0.0
    queue_bytes: int = QUEUE_BYTES
    cable: OneCable | None = None
    reorder: float = optional(0.0)
    corrupt: float = optional(0.0)
    priority: tuple[int, ...] = optional(())
    """The DSCP values whose frames have a second queue of ``queue_bytes``, which is served first."""
    loss_burst: int = optional(0)
    """The mean length of a run of lost frames, or 0 if each frame is lost independently."""

    @property
    def has_stateless_loss(self) -> bool:
        """Whether a drop rule implements the loss. Otherwise, the link's queue applies any loss."""
        return bool(self.loss) and self.cable is None and not self.loss_burst

    @property
    def effective_loss(self) -> float:
        """The probability that a frame is lost, or is corrupted so that its receiver discards it."""
        return 1 - (1 - self.loss) * (1 - self.corrupt)

    @property
    def holds_frames(self) -> bool:
        """Whether the impairment requires frames to be relayed, because a drop rule alone cannot implement
        it.
        """
        return bool(
            self.delay_s or self.duplicate or self.corrupt or self.rate_bit_s or self.cable or self.loss_burst
        )

    @property
    def rate_limit(self) -> Impairment:
        """The impairment without any effect other than its rate limit."""
        return replace(
            self, loss=0.0, loss_burst=0, delay_s=0.0, jitter_s=0.0, duplicate=0.0, reorder=0.0, corrupt=0.0
        )

    @property
    def without_rate_limit(self) -> Impairment:
        """The impairment with all effects except its rate limit."""
        return replace(self, rate_bit_s=0.0, priority=())

    @property
    def is_intermittent(self) -> bool:
        """Whether the impairment affects only those frames whose turn falls on one link of a bond."""
        return self.cable is not None and self.cable.takes_turns and self.cable.count > 1

    @property
    def is_repeatable(self) -> bool:
        """Whether identical frames are either all dropped or all forwarded without delay."""
        if self.is_intermittent:
            return False
        return self.loss in (0, 1) and not (self.delay_s or self.duplicate or self.corrupt or self.rate_bit_s)

    @property
    def frames(self) -> str:
        """A description of the affected frames, or "" if all frames are affected.

        An example is ``multicast, packets larger than 1472 bytes``. For a member link of a bond, the text
        ends with e.g. ``sent over n1:eno2 (hash layer2)``.
        """
        frames = [] if self.kind is FrameKind.ALL else [_KINDS[self.kind]]
        if self.larger_than is not None:
            frames.append(f"packets larger than {self.larger_than} bytes")
        words = ", ".join(frames)
        return words if self.cable is None else f"{words or 'frames'} {self.cable}"

    def __str__(self) -> str:
        """Describe the impairment, e.g. ``loss 20%, delay 20 ms +- 5 ms for multicast``."""
        effects = []
        if self.loss:
            effects.append("all frames dropped" if self.loss == 1 else f"loss {_share(self.loss)}")
        if self.loss_burst:
            effects[-1] += f" in bursts of {self.loss_burst}"
        if self.rate_bit_s:
            effects.append(f"rate {format_bandwidth(self.rate_bit_s)}, queue {self.queue_bytes} bytes")
        if self.priority:
            effects.append(f"priority for DSCP {' and '.join(map(format_dscp, self.priority))}")
        if self.delay_s:
            jitter = f" +- {seconds(self.jitter_s)}" if self.jitter_s else ""
            effects.append(f"delay {seconds(self.delay_s)}{jitter}")
        if self.reorder:
            effects.append(f"reordering {_share(self.reorder)}")
        if self.corrupt:
            effects.append(f"corruption {_share(self.corrupt)}")
        if self.duplicate:
            effects.append(f"duplication {_share(self.duplicate)}")
        return ", ".join(effects) + (f" for {self.frames}" if self.frames else "")


_KINDS = {
    FrameKind.MULTICAST: "multicast",
    FrameKind.UNICAST: "unicast",
    FrameKind.IGMP: "IGMP",
    FrameKind.MLD: "MLD",
    FrameKind.LAST_HOP: "packets with a TTL of 1",
}


def _share(share: float) -> str:
    return f"{share * 100:g}%"


def without_redundant_limits(impairments: Sequence[Impairment]) -> tuple[Impairment, ...]:
    """Keep only the lowest of the rate limits that select the same frames, or the latest of equal rates."""
    lowest: dict[str, int] = {}
    for index, impairment in enumerate(impairments):
        if 0 < impairment.rate_bit_s <= impairments[lowest.get(impairment.frames, index)].rate_bit_s:
            lowest[impairment.frames] = index
    return tuple(
        item if index in lowest.values() or not item.rate_bit_s else item.without_rate_limit
        for index, item in enumerate(impairments)
    )


def physical_link(*ends: tuple[str, str]) -> tuple[str, ...]:
    """Return names for the (device, port) ends of a link that are the same in all of its VLANs.

    The name of a host's end is empty, because a node has a separate interface for each VLAN.
    """
    return tuple("" if port == "eth0" else f"{split_vlan(device)[0]}:{port}" for device, port in ends)


def format_bandwidth(bit_s: float) -> str:
    """Format a bandwidth as in a scenario file, e.g. ``10Mbit/s``."""
    for unit, factor in (("G", 1e9), ("M", 1e6), ("k", 1e3)):
        if bit_s >= factor:
            return f"{bit_s / factor:g}{unit}bit/s"
    return f"{bit_s:g}bit/s"
