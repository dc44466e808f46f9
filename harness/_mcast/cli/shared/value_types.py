"""The types of the option values that several commands accept."""

from collections.abc import Callable, Sequence
from typing import Any

import click

from _mcast.platform_names import resolve_platform
from _mcast.scenario.source import duration


class Duration(click.ParamType[float]):
    """A duration with a unit, or a plain number of seconds. The value is in seconds."""

    name = "duration"

    def __init__(self, minimum_s: float = 0.0) -> None:
        self._minimum_s = minimum_s

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Parse the value, and check its minimum."""
        try:
            seconds = duration.parse_argument(str(value))
        except ValueError as error:
            self.fail(str(error), param, ctx)
        if seconds < self._minimum_s:
            self.fail(f"the minimum is {self._minimum_s:g}s", param, ctx)
        return seconds


class PlatformChoice(click.Choice[str]):
    """A platform under either of its names. The names are listed on demand, because that can be slow."""

    def __init__(self, list_names: Callable[[], Sequence[str]]) -> None:
        self.case_sensitive = True
        self._list_names = list_names

    @property
    def choices(self) -> Sequence[str]:  # type: ignore[override]
        """The names that the command uses."""
        return self._list_names()

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Return the name that the command uses."""
        return super().convert(resolve_platform(value, self.choices), param, ctx)
