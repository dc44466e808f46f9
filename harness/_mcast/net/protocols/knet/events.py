"""The events that the kronosnet transport reports."""

from __future__ import annotations

from dataclasses import dataclass

from _mcast.net.wire.membership import Address
from ..probes.program import Event


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkChanged(Event):
    """The link with the number ``link`` to the node ``peer`` came up or went down."""

    peer: Address
    link: int
    up: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class MtuChanged(Event):
    """A round of path MTU discovery has changed the number of data bytes per packet to ``size``."""

    size: int
