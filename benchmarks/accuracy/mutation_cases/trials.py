"""A pytest plugin that runs the tests once, and then tests each mutant in a fork of the session."""

import gc
import os
import signal
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from enum import IntEnum
from itertools import pairwise
from multiprocessing.sharedctypes import RawValue

import pytest

from .mutants import Mutant, Mutants

_NO_MUTANT = -1
_HANG_S = 3.0
"""The additional CPU time after which a test counts as an endless loop, which detects the mutant."""


class Result(IntEnum):
    """The result for a mutant, which is also the exit status of its fork."""

    DETECTED = 10
    SURVIVED = 11
    """All tests in which the mutant changes a value have passed."""
    UNFINISHED = 12
    """The tests that fit into the time limit have passed."""
    UNCOVERED = 13
    """The mutant changes no value in any test."""


class _Silence:
    """A plugin that suppresses the progress character of each test."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_report_teststatus(self) -> tuple[str, str, str]:
        return "", "", ""


def _clear_caches(modules: Iterable[str]) -> None:
    for name in sys.modules.keys() & modules:
        for value in vars(sys.modules[name]).values():
            if hasattr(value, "cache_clear"):
                value.cache_clear()


class Trials:
    """Tests each mutant for about ``limit_s`` of CPU time, and passes its result to ``report``.

    The function caches of ``cached_modules`` are cleared first, because a cached result would hide a mutant.
    """

    def __init__(
        self,
        mutants: Mutants,
        *,
        limit_s: float,
        cached_modules: Iterable[str],
        report: Callable[[Mutant, Result], None],
    ) -> None:
        self._mutants = mutants
        self._limit_s = limit_s
        self._cached_modules = tuple(cached_modules)
        self._report = report
        self._cost_s: dict[pytest.Item, float] = {}
        self._tests: dict[int, list[pytest.Item]] = defaultdict(list)
        self._is_repeatable: dict[pytest.Item, bool] = {}
        self._position = RawValue("i")
        """The index of the test that a fork is running, in shared memory."""

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        """Record the CPU time of a test, and the mutants that could affect it."""
        if self._mutants.active is not None:
            return (yield)
        self._mutants.effective.clear()
        started_s = time.process_time()
        result = yield
        self._cost_s[item] = time.process_time() - started_s
        for number in self._mutants.effective:
            self._tests[number].append(item)
        return result

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, call: pytest.CallInfo) -> None:
        """End a fork at its first failure, before pytest spends time on a traceback."""
        if self._mutants.active is None or call.excinfo is None:
            return
        if not call.excinfo.errisinstance(pytest.skip.Exception):
            os._exit(Result.DETECTED)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Iterator[None]:
        """Test the mutants if all tests pass without a mutant."""
        result = yield
        if session.testsfailed:
            return result
        print()
        _clear_caches(self._cached_modules)
        gc.freeze()  # a collection in a fork would copy all memory pages
        for number, mutant in enumerate(self._mutants.all):
            self._report(mutant, self._try_mutant(number))
        return result

    def _try_mutant(self, number: int) -> Result:
        """Test a mutant. A test that also fails in a fork without the mutant is left out."""
        items = self._ordered(self._tests[number])
        while items:
            result = self._test_in_fork(number, items)
            if result is not Result.DETECTED:
                return result
            failed = items[self._position.value]
            if failed not in self._is_repeatable:
                self._is_repeatable[failed] = self._test_in_fork(_NO_MUTANT, [failed]) is Result.SURVIVED
                if not self._is_repeatable[failed]:
                    print(f"ignoring {failed.nodeid}, which fails when it is repeated", flush=True)
            if self._is_repeatable[failed]:
                return result
            items.remove(failed)
        return Result.SURVIVED if self._tests[number] else Result.UNCOVERED

    def _test_in_fork(self, number: int, items: list[pytest.Item]) -> Result:
        if child := os.fork():
            status = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
            return Result.DETECTED if status == -signal.SIGPROF else Result(status)
        try:
            os._exit(self._test(number, items))
        finally:
            os._exit(Result.DETECTED)  # pytest does not catch the KeyboardInterrupt that a mutant may raise

    def _test(self, number: int, items: list[pytest.Item]) -> Result:
        self._mutants.active = number
        items[0].config.pluginmanager.register(_Silence())
        for position, (item, following) in enumerate(pairwise([*items, None])):
            if position and time.process_time() > self._limit_s:
                return Result.UNFINISHED
            self._position.value = position
            signal.setitimer(signal.ITIMER_PROF, 3 * self._cost_s[item] + _HANG_S)
            item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
        return Result.SURVIVED

    def _ordered(self, items: list[pytest.Item]) -> list[pytest.Item]:
        """Order tests so that all test functions get the same share of time, cheapest cases first."""
        spent_s: dict[str, float] = defaultdict(float)
        turns = {}
        for item in sorted(items, key=self._cost_s.__getitem__):
            function = item.nodeid.partition("[")[0]
            spent_s[function] += self._cost_s[item]
            turns[item] = spent_s[function]
        return sorted(items, key=turns.__getitem__)
