"""The time limit for the experiments on a replica."""

import math
import time

DEFAULT_S = {True: 900.0, False: 1200.0}
"""The default limit, by whether the labs run in virtual time."""


class OutOfTimeError(Exception):
    """Raised instead of starting an experiment after the time limit."""


class Budget:
    """Limits the elapsed time, because a lab's processes are not children whose CPU time could be read."""

    def __init__(self, within_s: float) -> None:
        self._deadline_s = time.monotonic() + within_s

    @property
    def left_s(self) -> float | None:
        """The remaining time, or None if there is no limit."""
        return None if math.isinf(self._deadline_s) else max(0.0, self._deadline_s - time.monotonic())

    def check(self) -> None:
        """Raise OutOfTimeError if the time is up."""
        if time.monotonic() >= self._deadline_s:
            raise OutOfTimeError
