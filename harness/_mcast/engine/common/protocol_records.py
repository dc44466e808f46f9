"""Record the state changes and messages of a device's protocol state machines, for all backends."""

from collections.abc import Callable
from functools import lru_cache

from _mcast.analysis.observations.model import Igmp, Mode, Queried, TableUpdate
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ForwardingMode, MessageSeen, TableChange
from _mcast.net.wire.membership import Address, Query
from .base import Emit


class Journal:
    """Writes the snooping table changes and protocol messages of one device to the run's records.

    Methods take timestamps from the backend's clock. ``scenario`` converts them to scenario time.
    """

    __slots__ = ("_device", "_emit", "_scenario")

    def __init__(self, device: str, emit: Emit, scenario: Callable[[float], float]) -> None:
        self._device = device
        self._emit = emit
        self._scenario = scenario

    def changed(self, dialect: Dialect, change: TableChange, now: float) -> None:
        """Record that a table entry was added or removed."""
        self._emit(
            TableUpdate(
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
        """Record a change of the forwarding mode."""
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
        """Record that a host received an IGMP or MLD query from ``source``."""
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
        """Record a message that the device received or sent."""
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
                max_response_s=round(self._scenario(now + heard.max_response_s) - self._scenario(now), 3),
            )
        )


@lru_cache(maxsize=256)
def _text(address: Address | None) -> str:
    """Format an address for a record.

    The result is cached because most records contain the same few group and querier addresses.
    """
    return str(address or "")
