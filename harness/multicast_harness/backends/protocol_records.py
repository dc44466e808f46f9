"""What a device's protocol machines decide and hear, written into the record: the same in every backend."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache

from multicast_harness.backends.base import Emit
from multicast_harness.observations.model import Igmp, Mode, Queried, TableLine
from multicast_harness.protocols.dialect import Dialect
from multicast_harness.protocols.effects import ForwardingMode, MessageSeen, TableChange
from multicast_harness.wire.membership import Address, Query


class Journal:
    """The record of one device, by its name.

    It is told moments of the backend's clock; ``scenario`` turns them into those of the scenario.
    """

    __slots__ = ("_device", "_emit", "_scenario")

    def __init__(self, device: str, emit: Emit, scenario: Callable[[float], float]) -> None:
        self._device = device
        self._emit = emit
        self._scenario = scenario

    def changed(self, dialect: Dialect, change: TableChange, now: float) -> None:
        """A line of a table came or went."""
        self._emit(
            TableLine(
                at_s=self._scenario(now),
                switch=self._device,
                table=change.table.value,
                present=change.present,
                port=change.port,
                group=_text(change.group),
                address=_text(change.address),
                cause=change.cause,
                filter=str(change.filter) if change.present else "",
                protocol=dialect.value,
            )
        )

    def forwards(self, dialect: Dialect, mode: ForwardingMode, now: float) -> None:
        """Datagrams are forwarded in another way."""
        self._emit(
            Mode(
                at_s=self._scenario(now),
                switch=self._device,
                snooping=mode.snooping,
                unregistered=mode.unregistered.value,
                cause=mode.cause,
                protocol=dialect.value,
            )
        )

    def queried(self, dialect: Dialect, query: Query, source: Address, now: float) -> None:
        """A query came to the device, a host, from this address."""
        self._emit(
            Queried(
                at_s=self._scenario(now),
                host=self._device,
                source=_text(source),
                version=query.version,
                group=_text(query.group),
                protocol=dialect.value,
            )
        )

    def heard(self, dialect: Dialect, heard: MessageSeen, now: float) -> None:
        """A message was heard, or sent by the device itself."""
        self._emit(
            Igmp(
                at_s=self._scenario(now),
                switch=self._device,
                port=heard.port,
                what=heard.what,
                source=_text(heard.source),
                group=_text(heard.group),
                sent=heard.sent,
                protocol=dialect.value,
            )
        )


@lru_cache(maxsize=256)
def _text(address: Address | None) -> str:
    """An address as records have it: a few groups and queriers are in most of them."""
    return str(address or "")
