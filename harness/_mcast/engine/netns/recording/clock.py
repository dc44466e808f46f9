"""Convert between scenario time and the host's monotonic time, which differ by the factor ``speed``."""

import time
from dataclasses import dataclass


def to_microseconds(seconds: float) -> float:
    """Round a time difference in seconds to the nearest microsecond.

    The value is first rounded to nanoseconds, so that ties are rounded the same way regardless of when the
    lab started.
    """
    return (round(seconds * 1e9) + 500) // 1000 / 1e6


@dataclass(slots=True, kw_only=True)
class Clock:
    """Converts between scenario time and monotonic time. Scenario time is 0 until ``start`` is called."""

    speed: float
    zero_s: float | None = None

    def start(self) -> None:
        """Define the current time as scenario time 0."""
        self.zero_s = time.monotonic()

    def real(self, at_s: float) -> float:
        """Convert scenario time to monotonic time. Before ``start``, assume that the scenario starts now."""
        zero_s = time.monotonic() if self.zero_s is None else self.zero_s
        return zero_s + at_s / self.speed

    def scenario(self, real_s: float) -> float:
        """Convert monotonic time to scenario time, rounded to microseconds.

        Times before the start map to 0, which keeps records in chronological order even if some were created
        before the scenario began.
        """
        return 0.0 if self.zero_s is None else max(0.0, to_microseconds((real_s - self.zero_s) * self.speed))

    def now(self) -> float:
        """Return the current scenario time."""
        return self.scenario(time.monotonic())
