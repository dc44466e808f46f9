"""Convert the times in a scenario file to seconds since the start of the scenario.

A time may be specified relative to a named timeline step.
"""

from _mcast.scenario.fields import Moment
from _mcast.scenario.sections.timeline import Step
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
