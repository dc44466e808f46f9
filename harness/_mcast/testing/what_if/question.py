"""A what-if question: a variant, and the settings to vary over all combinations of their values.

Each ``--vary`` option is an axis, and a ``Setting`` holds one value per axis. The values are applied to the
variant as if they were written in the file, so that normal scenario validation checks them. Errors in a value
refer to the option instead of a position in the file.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product
from pathlib import Path

from _mcast.errors import ExitCode, HarnessError, Problem, ScenarioError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant, revise_variant
from _mcast.scenario.source import Mapping, put
from . import paths
from .values import Value, ValuesError, read

OPTION = "--vary"
_EXAMPLE = "switches.*.querier=on,off"

Setting = tuple[Value, ...]
"""One combination of values, with one value for each ``--vary`` option in the order of the options."""


class VaryError(HarnessError):
    """Raised when ``--vary`` options are invalid or do not match the scenario.

    The exception holds one message per error.
    """

    exit_code = ExitCode.BAD_INPUT

    def __init__(self, messages: tuple[str, ...]) -> None:
        self.messages = tuple(dict.fromkeys(messages))
        super().__init__("\n".join(self.messages))


@dataclass(frozen=True, slots=True, kw_only=True)
class Axis:
    """One ``--vary`` option, with its path and values."""

    text: str
    path: paths.Path
    values: tuple[Value, ...]

    @property
    def place(self) -> Path:
        """The pseudo file name used in the source positions of this option's values."""
        return _place(self.text)

    def apply(self, tree: Mapping, value: Value) -> Mapping:
        """Return the scenario tree with a value set at every location that the option's path matches.

        Raises VaryError if the path matches no location.
        """
        try:
            found = self.path.places(tree)
        except paths.PathError as error:
            raise VaryError((f"{OPTION} {self.text}: {error}",)) from error
        for loc in found:
            tree = put(tree, loc, value.node)
        return tree


@dataclass(frozen=True, slots=True, kw_only=True)
class Question:
    """A what-if analysis: a scenario variant and the ``--vary`` options to apply to it."""

    variant: LoadedVariant
    axes: tuple[Axis, ...]

    @property
    def size(self) -> int:
        """The number of combinations of the ``--vary`` values."""
        return math.prod(len(axis.values) for axis in self.axes)

    def settings(self) -> Iterator[Setting]:
        """Iterate over all combinations of the ``--vary`` values. The last option's value changes fastest."""
        return product(*(axis.values for axis in self.axes))

    def scenario(self, setting: Setting) -> LoadedVariant:
        """Return the variant with one combination of values applied.

        Raises VaryError listing all schema errors.
        """
        return self._revised(tuple(zip(self.axes, setting, strict=True)))

    def plan(self, setting: Setting) -> Plan:
        """Return the plan for one combination of values. Raises VaryError listing all errors."""
        scenario = self.scenario(setting)
        try:
            return build(scenario)
        except ScenarioError as error:
            raise VaryError(self._messages(error.problems)) from error

    def validate(self) -> None:
        """Validate each ``--vary`` value on its own, without applying the other options.

        Raises VaryError listing all invalid values.
        """
        messages: list[str] = []
        for axis in self.axes:
            for value in axis.values:
                try:
                    self._revised(((axis, value),))
                except VaryError as error:
                    messages += [
                        text for text in error.messages if text.startswith(f"{OPTION} {axis.text}: ")
                    ]
        if messages:
            raise VaryError(tuple(messages))

    def _revised(self, changes: tuple[tuple[Axis, Value], ...]) -> LoadedVariant:
        def lay(tree: Mapping, *, early: bool) -> Mapping:
            for axis, value in changes:
                if axis.path.is_early is early:
                    tree = axis.apply(tree, value)
            return tree

        try:
            return revise_variant(
                self.variant,
                early=lambda tree: lay(tree, early=True),
                late=lambda tree: lay(tree, early=False),
            )
        except ScenarioError as error:
            raise VaryError(self._messages(error.problems)) from error

    def _messages(self, problems: tuple[Problem, ...]) -> tuple[str, ...]:
        """Format problems as messages. A problem in a value is attributed to its option."""
        options = {axis.place: axis.text for axis in self.axes}
        return tuple(
            f"{OPTION} {options[problem.file]}: {problem.message}"
            if problem.file in options
            else str(problem)
            for problem in problems
        )


def read_axes(texts: tuple[str, ...]) -> tuple[Axis, ...]:
    """Parse options of the form ``PATH=VALUES`` into axes. Raises VaryError with all errors."""
    axes: list[Axis] = []
    messages: list[str] = []
    for text in texts:
        path, equals, written = text.partition("=")
        try:
            if not equals:
                raise ValuesError(f"expected PATH=VALUES, such as {_EXAMPLE}")
            found = paths.parse(path)
            axes.append(Axis(text=text, path=found, values=read(written, _place(text))))
        except (paths.PathError, ValuesError) as error:
            messages.append(f"{OPTION} {text}: {error}")
    twice = [
        axis
        for number, axis in enumerate(axes)
        if axis.path.parts in [earlier.path.parts for earlier in axes[:number]]
    ]
    messages += [f"{OPTION} {axis.text}: {axis.path.text} is specified more than once" for axis in twice]
    if messages:
        raise VaryError(tuple(messages))
    return tuple(axes)


def _place(text: str) -> Path:
    return Path(f"{OPTION} {text}")
