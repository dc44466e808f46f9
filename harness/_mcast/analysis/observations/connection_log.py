"""The results of a run's connection probes."""

from collections.abc import Iterable

from .host_checks import ConnectionsProbed, NeighbourFault

_DIGITS = 6


def connections_record(name: str, at_s: float, failed: Iterable[tuple[str, str]]) -> ConnectionsProbed:
    """Return the record of a probe in which the given (sender, receiver) pairs failed."""
    receivers: dict[str, list[str]] = {}
    for sender, receiver in failed:
        receivers.setdefault(sender, []).append(receiver)
    rows = tuple(" ".join((sender, *names)) for sender, names in receivers.items())
    return ConnectionsProbed(at_s=at_s, name=name, failed=rows)


class ConnectionLog:
    """An index of the connection probes by traffic entry and time."""

    def __init__(self) -> None:
        self._records: dict[tuple[str, float], ConnectionsProbed] = {}
        self._faults: dict[tuple[str, float], list[NeighbourFault]] = {}

    def add(self, record: ConnectionsProbed | NeighbourFault) -> None:
        """Add a record of a probe."""
        at_s = round(record.at_s, _DIGITS)
        if isinstance(record, NeighbourFault):
            self._faults.setdefault((record.host, at_s), []).append(record)
        else:
            self._records[record.name, at_s] = record

    def neighbour_faults(self, host: str, at_s: float) -> tuple[NeighbourFault, ...]:
        """Return the faults that were found on a host after the probe that began at ``at_s``."""
        return tuple(self._faults.get((host, round(at_s, _DIGITS)), ()))

    def failed(self, name: str, at_s: float) -> frozenset[tuple[str, str]] | None:
        """Return the (sender, receiver) pairs that failed, or None if there was no probe at ``at_s``."""
        record = self._records.get((name, round(at_s, _DIGITS)))
        if record is None:
            return None
        pairs: set[tuple[str, str]] = set()
        for sender, *receivers in map(str.split, record.failed):
            pairs.update((sender, receiver) for receiver in receivers)
        return frozenset(pairs)
