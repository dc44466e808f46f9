"""Find the first LACPDU that a member link can have lost, if a silence resumes after a brief repair."""

import math
from itertools import product

from _mcast.net.protocols.link_aggregation import LONGEST_TICK, SLOW_TIMEOUT_S


class SilentPeriods:
    """The recent periods in which a member link has dropped all frames, since its carrier last changed."""

    def __init__(self) -> None:
        self._ended: list[tuple[float, float]] = []
        self._since_s: float | None = None

    def note(self, at_s: float, *, is_silent: bool) -> None:
        """Record the state of the link. Calls must be made in chronological order."""
        if is_silent and self._since_s is None:
            self._ended = [period for period in self._ended if period[1] > at_s - SLOW_TIMEOUT_S]
            self._since_s = at_s
        elif not is_silent and self._since_s is not None:
            self._ended.append((self._since_s, at_s))
            self._since_s = None

    def first_loss_s(self, interval_s: float) -> float:
        """Return the earliest time from which a silent link can have lost every LACPDU."""
        assert self._since_s is not None
        first_s = since_s = self._since_s
        ended = [period for period in self._ended if period[1] > since_s - 3 * interval_s]
        starts_s = (since_s, *(start_s for start_s, _ in ended))
        # In the earliest phase, one of the first three lost LACPDUs is sent just as a period begins.
        for step_s, start_s, index in product((interval_s, interval_s * LONGEST_TICK), starts_s, range(3)):
            counts = range(-index, math.ceil((since_s - start_s) / step_s))
            times_s = (start_s + count * step_s for count in counts)
            if all(any(low <= at_s < high for low, high in ended) for at_s in times_s):
                first_s = min(first_s, start_s - index * step_s)
        return first_s
