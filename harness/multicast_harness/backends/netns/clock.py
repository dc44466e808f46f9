"""The customer's time and this machine's: scenario seconds against monotonic seconds, ``speed`` apart."""

from __future__ import annotations

import time
from dataclasses import dataclass


def to_microseconds(seconds: float) -> float:
    """Round a difference of two moments, of which no more than nanoseconds is meant.

    What lies in the middle then goes the same way whenever the lab began.
    """
    return (round(seconds * 1e9) + 500) // 1000 / 1e6


@dataclass(slots=True, kw_only=True)
class Clock:
    """Converts moments. Until ``start`` is called the scenario stands at its zero."""

    speed: float
    zero_s: float | None = None

    def start(self) -> None:
        """Make this moment the scenario's zero."""
        self.zero_s = time.monotonic()

    def real(self, at_s: float) -> float:
        """Return the monotonic moment of a scenario moment; before ``start``, as if it started now."""
        zero_s = time.monotonic() if self.zero_s is None else self.zero_s
        return zero_s + at_s / self.speed

    def scenario(self, real_s: float) -> float:
        """Return the scenario moment of a monotonic one, to the microsecond; what came before zero is at 0.

        So records stay in the order in which things happened, also where the first were made before zero.
        """
        return 0.0 if self.zero_s is None else max(0.0, to_microseconds((real_s - self.zero_s) * self.speed))

    def now(self) -> float:
        """Return the present scenario moment."""
        return self.scenario(time.monotonic())
