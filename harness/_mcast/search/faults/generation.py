"""Generate and shrink schedules with Hypothesis. This is the only module that imports it.

Hypothesis's own generation phase suits cheap tests: it starts with trivial examples, repeats examples with
small changes, and mixes in constants from the imported modules. This module instead feeds seeded random
bytes to ``fuzz_one_input``, so that every lab gets an independent schedule that depends only on the seed.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from random import Random
from typing import Any

from hypothesis import HealthCheck, Phase, Verbosity, given, settings, strategies
from hypothesis.database import InMemoryExampleDatabase

from .schedule import Schedule
from .space import KINDS, Choice, FaultSpace

_VARIATIONS = 4096
_BYTES_PER_FAULT = 64
_HYPOTHESIS_LIMIT_S = 300
_MAX_REPEATS = 200
"""The number of consecutive known schedules after which the space counts as exhausted."""


class _FailedError(Exception):
    """Tells Hypothesis that a schedule fails."""


class Generator:
    """Generates the schedules for one seed, and shrinks any of them."""

    def __init__(self, space: FaultSpace, seed: str) -> None:
        self._space = space
        self._rng = Random(seed)  # noqa: S311  not cryptography
        self._entropy: dict[Schedule, bytes] = {(): b""}
        """The random bytes from which each known schedule was generated."""

    def schedules(self) -> Iterator[Schedule]:
        """Yield distinct schedules that contain faults, until no new schedule turns up."""
        drawn: list[Schedule] = []
        test = self._hypothesis_test(drawn.append)
        repeats = 0
        while repeats < _MAX_REPEATS:
            entropy = self._rng.randbytes(_BYTES_PER_FAULT * (self._space.faults.max_faults + 1))
            test.hypothesis.fuzz_one_input(entropy)
            schedule = drawn.pop() if drawn else ()
            repeats = repeats + 1 if schedule in self._entropy else 0
            if schedule not in self._entropy:
                self._entropy[schedule] = entropy
                yield schedule

    def shrink(self, original: Schedule, fails: Callable[[Schedule], bool]) -> bool:
        """Call ``fails`` with ever simpler versions of a generated schedule, which must fail.

        Return False if Hypothesis may have stopped because of its own time limit.
        """

        def check(schedule: Schedule) -> None:
            if fails(schedule):
                raise _FailedError

        test = self._hypothesis_test(check)
        with suppress(_FailedError):
            test.hypothesis.fuzz_one_input(self._entropy[original])  # stores the example in the database
        began_s = time.monotonic()
        with suppress(_FailedError):
            test()
        return time.monotonic() - began_s < _HYPOTHESIS_LIMIT_S

    def _hypothesis_test(self, check: Callable[[Schedule], None]) -> Any:
        @settings(
            settings.get_profile("default"),
            database=InMemoryExampleDatabase(),
            phases=(Phase.reuse, Phase.shrink),
            backend="hypothesis",
            deadline=None,
            derandomize=False,
            print_blob=False,
            report_multiple_bugs=False,
            suppress_health_check=list(HealthCheck),
            verbosity=Verbosity.quiet,
        )
        @given(strategies.composite(self._draw_choices)())
        def test(choices: list[Choice]) -> None:
            check(self._space.schedule(choices))

        return test

    def _draw_choices(self, draw: strategies.DrawFn) -> list[Choice]:
        space = self._space
        # Swarm testing: a schedule that omits some kinds is more likely to repeat or combine the others.
        enabled = [kind for kind in space.kinds if draw(strategies.booleans())] or space.kinds
        choice = strategies.builds(
            Choice,
            strategies.sampled_from([kind for kind in enabled for _ in range(KINDS[kind])]),
            strategies.integers(0, _VARIATIONS - 1),
            strategies.sampled_from(space.durations_s),
            strategies.sampled_from(space.starts_s),
        )
        # A fault costs far less than a new lab, so long schedules are the best use of the budget.
        most = space.faults.max_faults
        return draw(strategies.lists(choice, min_size=(most + 1) // 2, max_size=most))
