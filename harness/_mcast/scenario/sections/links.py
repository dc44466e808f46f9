"""Scenario models for link impairments: loss, delay, reordering, duplication, corruption and rate limits.

An impairment can be limited to one kind of frame or one direction. An impairment under the ``impair`` key of
a node, router or link applies from the start of the scenario. Timeline steps use the same keys. Sizes are IP
packet sizes in bytes, and durations are in scenario time. This module also has the models for the spanning
tree and for flapping links.
"""

import math
from collections.abc import Mapping
from enum import StrEnum
from typing import Annotated, Any, ClassVar, Self

from pydantic import Discriminator, Field, Tag, model_validator

from ..dscp import Dscps
from ..fields import Bandwidth, DeviceName, Duration, Length, LinkName, OnOff, Pair, Share
from ..strict import Strict

MAX_FLAPS = 1000
IMPAIR_DESCRIPTION = "One impairment, or a list of impairments, that applies to the link from the start."
IMPAIRMENT_HINTS = {
    key: f'use "impair: {{{key}: ...}}" instead'
    for key in ("loss", "delay", "jitter", "reorder", "corrupt", "duplicate", "rate", "queue", "priority")
}
"""The hints for impairment keys that a file specifies outside ``impair``."""
_BOTH_ENDS = 'identify the link by both of its ends, such as "between: [n1, sw1]"'


class Only(StrEnum):
    """The kind of frame that is affected. By default, all frames are affected."""

    MULTICAST = "multicast"
    UNICAST = "unicast"
    IGMP = "igmp"
    MLD = "mld"
    LAST_HOP = "last-hop"


class Frames(Strict):
    """A filter that selects frames. Broadcasts, such as ARP requests, are neither multicast nor unicast."""

    only: Only | None = Field(
        None,
        description=(
            'Affect only this kind of frame. "multicast" includes IGMP and MLD. "last-hop" selects '
            "packets with a TTL of 1, which routers do not forward."
        ),
    )
    larger_than: int | None = Field(
        None, ge=0, le=65535, description="Affect only IP packets that are larger than this number of bytes."
    )


class Impairment(Frames):
    """A link impairment. If it has several effects, all of them apply, starting with loss."""

    loss: Share | None = Field(
        None, description="The percentage of frames that are dropped at random. 100% drops all frames."
    )
    burst: int | None = Field(
        None,
        ge=1,
        description="The mean number of consecutive frames that are dropped, at the same overall loss.",
    )
    delay: Length | None = Field(
        None, description="The delay that is added to every frame, such as 20ms or 200us."
    )
    jitter: Length | None = Field(
        None, description="The maximum variation of the delay. Jitter can reorder frames."
    )
    reorder: Share | None = Field(
        None, description="The percentage of frames that skip the delay and overtake the delayed frames."
    )
    corrupt: Share | None = Field(
        None, description="The percentage of frames that are corrupted at random. Receivers discard them."
    )
    duplicate: Share | None = Field(
        None, description="The percentage of frames that are duplicated at random."
    )
    rate: Bandwidth | None = Field(
        None, description="The bandwidth, including the Ethernet header. Excess frames are queued."
    )
    queue: int | None = Field(
        None, ge=64, le=1 << 30, description="The tail-drop queue size in bytes. Defaults to 65536."
    )
    priority: Dscps = Field(
        (), description="The DSCP values, such as cs6 or ef, that have a separate queue with strict priority."
    )

    @model_validator(mode="after")
    def _check_burst(self) -> Self:
        if self.burst is None:
            return self
        if not self.loss or self.loss == 1:
            raise ValueError(
                '"burst" is the mean length of a run of lost frames, and requires a "loss" below 100%; '
                'a "rate" has a "queue" (in bytes) instead of a token bucket'
            )
        # At least one frame passes between two runs.
        if self.burst < (shortest := math.ceil(round(self.loss / (1 - self.loss), 6))):
            raise ValueError(f"this loss needs longer runs; use a burst of at least {shortest}")
        return self

    @model_validator(mode="after")
    def _check_effects(self) -> Self:
        if self.reorder and self.delay is None:
            raise ValueError('"reorder" requires "delay", because reordered frames overtake delayed frames')
        if self.reorder == 1:
            raise ValueError("no frame is delayed or reordered if all skip the delay; use less than 100%")
        if not any((self.loss, self.delay, self.jitter, self.corrupt, self.duplicate, self.rate)):
            raise ValueError("this impairment has no effect; add loss, delay, corrupt, duplicate or rate")
        if self.jitter is not None and (self.delay is None or self.jitter > self.delay):
            raise ValueError("jitter requires a delay that is at least as long as the jitter")
        if self.queue is not None and self.rate is None:
            raise ValueError('"queue" requires "rate"')
        if self.priority and self.rate is None:
            raise ValueError('"priority" requires "rate"')
        return self


class CableImpairment(Impairment):
    """An impairment that applies to a link from the start of the scenario.

    The link may belong to a node or router, or connect two switches.
    """

    from_: str | None = Field(
        None, alias="from", description="Impair only the direction in which this end is the sender."
    )


def _impairments_kind(value: Any) -> str:
    return "one" if isinstance(value, dict | CableImpairment) else "several"


CableImpairments = Annotated[
    Annotated[CableImpairment, Tag("one")] | Annotated[tuple[CableImpairment, ...], Tag("several")],
    Discriminator(_impairments_kind),
]


class CableDirection(Strict):
    """One direction of a link (``from`` and ``to``), or both directions (``between``).

    The ends must be directly connected: a node and its switch, or two switches.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        **dict.fromkeys(("link", "node", "switch"), _BOTH_ENDS),
        "port": 'matching a UDP or TCP port is not supported, so use "only" or a "firewall" on the node; '
        f"for a switch port, {_BOTH_ENDS}",
    }

    between: Pair | None = Field(None, description="The two ends of the link. Selects both directions.")
    from_: str | None = Field(
        None, alias="from", description="The sending end, to select a single direction."
    )
    to: str | None = Field(None, description="The receiving end, to select a single direction.")

    @model_validator(mode="before")
    @classmethod
    def _require_mapping(cls, value: Any) -> Any:
        if isinstance(value, str | list):
            raise ValueError(
                'expected a mapping: use "{between: [n1, sw1]}" for both directions, or "{from: n1, to: '
                'sw1}" for one direction'
            )
        return value

    @model_validator(mode="after")
    def _check_direction(self) -> Self:
        ends = (self.from_, self.to)
        if (self.between is None) == (ends == (None, None)) or (self.between is None and None in ends):
            raise ValueError(
                'the link direction is missing or ambiguous; use either "between: [a, b]" for both '
                'directions, or "from: a" and "to: b" for one direction'
            )
        return self


class LinkSilence(CableDirection, Frames):
    """A link, or one direction of a link, that silently drops all matching frames."""


class Impair(CableDirection, Impairment):
    """A timeline step that adds an impairment to a link.

    Existing impairments of the link remain in effect.
    """


class Flap(Strict):
    """A link that repeatedly goes down and comes back up.

    ``down`` and ``up`` are the durations of the two phases, and ``times`` is the number of cycles.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "between": 'a flap always affects both directions, so use "link: [n1, sw1]"'
    }

    link: LinkName = Field(description="The link, given as a node, a port (sw1:p3) or two switches.")
    down: Length = Field(description="How long the link stays down in each cycle.")
    up: Length = Field(description="How long the link stays up in each cycle.")
    times: int = Field(ge=1, le=MAX_FLAPS, description="The number of times that the link goes down.")


class SpanningTree(Strict):
    """Spanning tree settings. Redundant links are blocked until a link in the tree goes down."""

    root: DeviceName | None = Field(
        None, description="The root switch. Defaults to the first switch in the file."
    )
    change_over: Duration = Field(
        30.0,
        description=(
            "The convergence time, from a link change until another link starts forwarding. Defaults to the "
            'time that the switches\' "stp" settings give, or to 30s without such settings.'
        ),
    )
    native: OnOff = Field(
        False,
        description=(
            "If on, the Linux bridges and Open vSwitch switches of a lab run their own STP or RSTP, instead "
            "of following the computed tree."
        ),
    )
