"""Find the first LACPDU that a member link can have lost, if a silence resumes after a brief repair."""

import math
from bisect import bisect_right
from itertools import product

from _mcast.net.protocols.link_aggregation import LONGEST_TICK


class SilentPeriods:
    """The periods in which a member link has dropped all frames, since its carrier last changed."""

    def __init__(self) -> None:
        self._changes_s: list[float] = []
        """The start and the end of each period, in chronological order."""

    def note(self, at_s: float, *, is_silent: bool) -> None:
        """Record the state of the link. Calls must be made in chronological order."""
        if is_silent != len(self._changes_s) % 2:
            self._changes_s.append(at_s)

    def first_loss_s(self, interval_s: float) -> float:
        """Return the earliest time from which a link that is silent now can have lost every LACPDU."""
        first_s = since_s = self._changes_s[-1]
        expired = bisect_right(self._changes_s, since_s - 3 * interval_s) // 2
        starts_s = self._changes_s[2 * expired :: 2]
        # In the earliest phase, one of the first three lost LACPDUs is sent just as a period begins.
        for step_s, start_s, index in product((interval_s, interval_s * LONGEST_TICK), starts_s, range(3)):
            counts = range(-index, math.ceil((since_s - start_s) / step_s))
            if all(bisect_right(self._changes_s, start_s + count * step_s) % 2 for count in counts):
                first_s = min(first_s, start_s - index * step_s)
        return first_s
