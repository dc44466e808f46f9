"""Convert the times in a scenario file to seconds since the start of the scenario.

A time may be specified relative to a named timeline step.
"""

import math

from _mcast.scenario.fields import Moment
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.window import Window
from _mcast.scenario.source.duration import text as seconds
from .names import ErrorCollector, Loc

_DIGITS = 9
"""The number of decimal places to which sums of times are rounded, so that 0.1 s + 0.2 s equals 0.3 s."""


class TimeResolver:
    """Converts scenario times to seconds, and caches the time of each named timeline step."""

    def __init__(self, timeline: tuple[Step, ...], errors: ErrorCollector) -> None:
        self._errors = errors
        self._steps: dict[str, tuple[int, Moment]] = {}
        self._at_s: dict[str, float | None] = {}
        for index, step in enumerate(timeline):
            if step.name is None:
                continue
            if step.name in self._steps:
                errors.add(("timeline", index, "name"), f'duplicate step name "{step.name}"', certain=True)
            self._steps.setdefault(step.name, (index, step.at))
        for name in self._steps:
            self._resolve(name)

    def at_s(self, moment: Moment, loc: Loc) -> float | None:
        """Convert a scenario time to seconds.

        If the time is invalid, report an error at ``loc`` and return None.
        """
        start_s = 0.0
        if moment.step is not None:
            if moment.step not in self._steps:
                self._errors.add_unknown(loc, "step", moment.step, self._steps)
                return None
            known = self._at_s[moment.step]
            if known is None:
                return None
            start_s = known
        at_s = round(start_s + moment.offset_s, _DIGITS)
        if at_s < 0:
            self._errors.add(loc, f"{moment} is before the start of the scenario")
            return None
        return at_s

    def check_within_duration(self, at_s: float, loc: Loc, duration_s: float) -> bool:
        """Return whether a time is within the scenario's duration, and report an error if it is not."""
        if at_s > duration_s:
            self._errors.add(loc, f"{seconds(at_s)} is after the end of the scenario ({seconds(duration_s)})")
        return at_s <= duration_s

    def within_s(self, moment: Moment, loc: Loc, duration_s: float) -> float | None:
        """Like ``at_s``, but a time after the end of the scenario is invalid too."""
        at_s = self.at_s(moment, loc)
        return at_s if at_s is not None and self.check_within_duration(at_s, loc, duration_s) else None

    def range_s(self, moments: tuple[Moment, Moment], loc: Loc) -> tuple[float, float] | None:
        """Convert the two ends of a range. Report an error and return None if the range is invalid."""
        start_s, end_s = self.at_s(moments[0], (*loc, 0)), self.at_s(moments[1], (*loc, 1))
        if start_s is None or end_s is None:
            return None
        if end_s <= start_s:
            self._errors.add(
                loc, f"the end of the range ({seconds(end_s)}) must be after its start ({seconds(start_s)})"
            )
            return None
        return start_s, end_s

    def window_s(
        self, written: Window, loc: Loc, start_s: float, duration_s: float
    ) -> tuple[float, float] | None:
        """Convert the time window of an expectation, which opens at ``start_s`` by default.

        Report an error and return None if the window is empty or exceeds the scenario.
        """
        opens = (*loc, "from" if written.opens is None else written.opens[0])
        from_s = start_s if written.opens is None else self.at_s(written.opens[1], opens)
        until_s = duration_s if written.until is None else self.at_s(written.until, (*loc, "until"))
        if from_s is None or until_s is None:
            return None
        if until_s <= from_s and (written.until is not None or from_s <= duration_s):
            self._errors.add(
                loc if written.until is None else (*loc, "until"),
                f"the time window is empty: it starts at {seconds(from_s)} and ends at {seconds(until_s)}",
            )
            return None
        in_time = (
            self.check_within_duration(from_s, opens, duration_s),
            self.check_within_duration(until_s, (*loc, "until"), duration_s),
        )
        return (from_s, until_s) if all(in_time) else None

    def traffic_times_s(self, name: str, start: Moment, stop: Moment | None) -> tuple[float, float]:
        """Convert the start and stop times of a traffic entry. Without a stop time, it never ends."""
        loc = ("traffic", name)
        start_s = self.at_s(start, (*loc, "start"))
        stop_s = math.inf if stop is None else self.at_s(stop, (*loc, "stop"))
        if start_s is None or stop_s is None:
            return 0.0, math.inf
        if stop_s <= start_s:
            problem = f"the stop time of {name} ({seconds(stop_s)}) must be after its start time"
            self._errors.add((*loc, "stop"), f"{problem} ({seconds(start_s)})")
        return start_s, stop_s

    def _resolve(self, name: str) -> None:
        """Resolve the time of the timeline step ``name``.

        If the time is given relative to other steps, those steps are resolved first.
        """
        waiting = [name]
        while waiting and waiting[-1] not in self._at_s:
            index, moment = self._steps[waiting[-1]]
            before = moment.step
            if before is None or before not in self._steps or before in self._at_s:
                self._at_s[waiting.pop()] = self.at_s(moment, ("timeline", index, "at"))
                waiting = waiting or [name]
            elif before in waiting:
                ring = " -> ".join((*waiting[waiting.index(before) :], before))
                self._errors.add(
                    ("timeline", index, "at"), f"the times of these steps form a circular reference: {ring}"
                )
                self._at_s.update(dict.fromkeys(waiting))
            else:
                waiting.append(before)
