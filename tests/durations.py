"""Record the CPU time of each test, and store the tests that are too expensive for ``make test``.

    pytest --record-durations RECORDING
    python -m tests.durations RECORDING...

The second command updates ``durations.txt`` for the modules in the recordings, and prints the most expensive
test functions. A recording has one JSON object per line, with the fields of ``Measurement``.

When ``make test`` becomes slower, run ``make durations`` and commit that file. After the CI run for a
release, the recording ``.harness/ci-durations.jsonl`` updates the file without another run.
"""

import json
import os
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Generator
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path

import pytest

STORED = Path(__file__).with_name("durations.txt")
MAX_FUNCTION_S = 0.3
"""The CPU time of all cases of a quick test function."""
MAX_TABLE_S, MAX_TABLE_CASE_S = 1.0, 0.02
"""The higher limit for a function with many cheap cases, and the mean CPU time of such a case."""
MAX_MODULE_MEAN_S = 0.05
"""The mean CPU time of the tests in a quick module, with shared fixtures and without expensive functions."""
HYSTERESIS = 0.6
"""The share of its limit below which a stored entry is removed, so that noise rarely changes the file."""
_CPU_FIELDS = slice(11, 15)
"""The fields from utime to cutime and cstime in /proc/PID/stat, counted from the state."""
_HEADER = "# CPU-seconds of the tests that `make test` leaves out. `make durations` updates this file.\n"


@dataclass(frozen=True, slots=True, kw_only=True)
class Measurement:
    """The cost of one test, including its child processes."""

    test: str
    cpu_s: float
    shared_cpu_s: float
    """The additional time for creating fixtures that other tests can reuse."""
    wall_s: float
    is_marked: bool
    """Whether a marker or a fixture determines the test's part, whatever its duration."""


IS_MARKED = pytest.StashKey[bool]()


def function_of(test: str) -> str:
    """Return a node ID without its parameters and without the group that xdist appends."""
    return test.partition("[")[0].partition("@")[0]


def module_of(test: str) -> str:
    """Return the path in a node ID."""
    return test.partition("::")[0]


def _descendants_cpu_s(process: str) -> float:
    """Return the CPU time of the running descendants, such as fork servers, and of their ended children."""
    ticks, cpu_s = 0, 0.0
    with suppress(OSError):  # The process has just ended, or this system has no /proc.
        for thread in Path("/proc", process, "task").iterdir():
            for child in (thread / "children").read_text(encoding="ascii").split():
                fields = Path("/proc", child, "stat").read_bytes().rpartition(b")")[2].split()
                ticks += sum(map(int, fields[_CPU_FIELDS]))
                cpu_s += _descendants_cpu_s(child)
    return cpu_s + ticks / os.sysconf("SC_CLK_TCK")


def _cpu_s() -> float:
    times = os.times()
    return time.process_time() + times.children_user + times.children_system + _descendants_cpu_s("self")


class Recorder:
    """A plugin that appends a measurement of each test to a file. Several workers can share the file."""

    def __init__(self, recording: Path) -> None:
        recording.parent.mkdir(parents=True, exist_ok=True)
        self._recording = recording
        self._shared_cpu_s = 0.0

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef) -> Generator[None, object, object]:
        """Measure shared fixtures separately, because the next test would pay if this one were left out."""
        if fixturedef.scope == "function":
            return (yield)
        offset_s = self._shared_cpu_s - _cpu_s()
        try:
            return (yield)
        finally:
            self._shared_cpu_s = offset_s + _cpu_s()

    @pytest.hookimpl(wrapper=True, trylast=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        """Measure a test with its fixtures."""
        self._shared_cpu_s = 0.0
        start_cpu_s, start_s = _cpu_s(), time.monotonic()
        result = yield
        measurement = Measurement(
            test=item.nodeid,
            cpu_s=round(_cpu_s() - start_cpu_s - self._shared_cpu_s, 4),
            shared_cpu_s=round(self._shared_cpu_s, 4),
            wall_s=round(time.monotonic() - start_s, 4),
            is_marked=item.stash[IS_MARKED],
        )
        with self._recording.open("a", encoding="utf-8") as file:
            file.write(json.dumps(asdict(measurement)) + "\n")
        return result


def read_recording(recording: Path) -> list[Measurement]:
    """Return the measurements in a file."""
    return [Measurement(**json.loads(line)) for line in recording.read_text(encoding="utf-8").splitlines()]


def read_stored(path: Path = STORED) -> dict[str, float]:
    """Return the CPU time of each expensive module and function, by its node ID."""
    stored = {}
    for line in path.read_text(encoding="utf-8").splitlines():
        if not line.startswith("#"):
            name, cpu_s = line.split()
            stored[name] = float(cpu_s)
    return stored


def _find_expensive(module: str, tests: list[Measurement], stored: dict[str, float]) -> dict[str, float]:
    """Return the expensive functions of a module, or the module if its other tests are expensive too."""

    def exceeds(name: str, cpu_s: float, limit_s: float) -> bool:
        return cpu_s > limit_s * (HYSTERESIS if name in stored else 1)

    cases = defaultdict(list)
    for test in tests:
        cases[function_of(test.test)].append(test.cpu_s)
    expensive, others = {}, []
    for function, times in cases.items():
        limit_s = max(MAX_FUNCTION_S, min(MAX_TABLE_S, MAX_TABLE_CASE_S * len(times)))
        if exceeds(function, sum(times), limit_s):
            expensive[function] = sum(times)
        else:
            others += times
    rest_s = sum(others) + sum(test.shared_cpu_s for test in tests)
    if not others or exceeds(module, rest_s / len(others), MAX_MODULE_MEAN_S):
        return {module: rest_s + sum(expensive.values())}
    return expensive


def update(stored: dict[str, float], measurements: list[Measurement]) -> dict[str, float]:
    """Replace the entries of the measured modules. An entry keeps its value unless that has changed a lot."""
    latest = {measurement.test: measurement for measurement in measurements}
    modules: dict[str, list[Measurement]] = {module_of(test): [] for test in latest}
    for test, measurement in latest.items():
        if not measurement.is_marked:
            modules[module_of(test)].append(measurement)
    updated = {name: cpu_s for name, cpu_s in stored.items() if module_of(name) not in modules}
    for module, tests in modules.items():
        if not tests:
            continue
        for name, cpu_s in _find_expensive(module, tests, stored).items():
            previous_s = stored.get(name, 0.0)
            updated[name] = previous_s if cpu_s / 2 < previous_s < cpu_s * 2 else cpu_s
    return updated


def main(recordings: list[str]) -> None:
    """Update the stored durations, and print the most expensive functions."""
    measurements = []
    for recording in recordings:
        measurements += read_recording(Path(recording))
    lines = []
    for name, cpu_s in sorted(update(read_stored(), measurements).items()):
        if (STORED.parents[1] / module_of(name)).exists():
            lines.append(f"{name} {cpu_s:.1f}\n")
    STORED.write_text(_HEADER + "".join(lines), encoding="utf-8")
    totals: Counter[str] = Counter()
    for measurement in measurements:
        totals[function_of(measurement.test)] += measurement.cpu_s + measurement.shared_cpu_s
    sys.stdout.write(f"{len(measurements)} tests took {totals.total():.0f} CPU-seconds. Most expensive:\n")
    for function, cpu_s in totals.most_common(30):
        sys.stdout.write(f"{cpu_s:7.1f} {function}\n")


if __name__ == "__main__":
    main(sys.argv[1:])
