"""Read the number of aggregated Ethernet interfaces that a Junos configuration creates and uses."""

import re
from dataclasses import dataclass

from _mcast_site.model.devices import Device
from ..base.line_coverage import Clause, LineCoverage

_DEVICE_COUNT = re.compile(r"chassis aggregated-devices ethernet device-count (\d{1,9})")
_LAG = re.compile(r"ae(\d{1,9})")


@dataclass(frozen=True, slots=True, kw_only=True)
class LagCount:
    """The ``numbers`` of the LAGs, and the ``limit`` that ``line`` sets. Both are 0 without such a line."""

    numbers: frozenset[int]
    limit: int
    line: int

    @property
    def is_exceeded(self) -> bool:
        """Whether more LAGs are configured than created."""
        return len(self.numbers) > self.limit

    @property
    def beyond_limit(self) -> set[int]:
        """The LAGs that do not exist if the switch numbers its interfaces consecutively from ae0."""
        return {number for number in self.numbers if number >= self.limit}

    @property
    def sufficient(self) -> int:
        """The lowest limit that certainly creates all LAGs."""
        return max(self.numbers, default=-1) + 1


def device_count(clause: Clause) -> int | None:
    """Return the value of a ``device-count`` statement, or None for any other statement."""
    match = _DEVICE_COUNT.fullmatch(clause.text)
    return int(match[1]) if match else None


def read_lag_count(device: Device, coverage: LineCoverage) -> LagCount | None:
    """Return the LAGs and their limit. Return None for other platforms, and for a fragment without one."""
    if not device.platform.startswith("junos"):
        return None
    numbers = frozenset(int(match[1]) for match in map(_LAG.fullmatch, device.lags) if match)
    for line in reversed(coverage.lines):
        for clause in coverage.clauses(line):
            if (limit := device_count(clause)) is not None:
                return LagCount(numbers=numbers, limit=limit, line=line.number)
    return LagCount(numbers=numbers, limit=0, line=0) if device.release else None
