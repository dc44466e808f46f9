"""Runs that find no room: whatever cannot be written is named, also when the run is over."""

import errno
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest

from _mcast.analysis.observations import record
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.errors import ExitCode, HostError
from _mcast.plan.types.model import Plan

BLOCK = 512
"""The unit of ``ulimit -f`` (POSIX)."""
SCENARIO = """\
scenario: a run that writes more than its plan is long
source: a test
speed: 20
duration: 20s
network: {switches: {sw1: {profile: class-c}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.192.0.1, rate: 20/s, size: 1000}}
expect: [{deliver: one, result: all, until: 10s}]
"""


@pytest.fixture
def full(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Nothing more can be written into records; those of a short run are written at its end."""

    def write(file: int, data: bytes) -> int:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    with monkeypatch.context() as patch:
        patch.setattr(record, "FLUSH_EVERY_S", float("inf"))
        patch.setattr(record, "os", SimpleNamespace(**(vars(os) | {"write": write})))
        yield


@pytest.mark.usefixtures("full")
@pytest.mark.parametrize("variant", ["good", "stopped", "broken"])
def test_full_disk_at_end_of_run_is_reported(
    variant: str, make_plan: Callable[..., Plan], tmp_path: Path
) -> None:
    request = RunRequest(plan=make_plan(variant), backend="fake", parent=tmp_path / "runs")
    with Pool(jobs=1) as pool:
        pool.submit("a", request)
        outcomes = (pool.wait("a"), run_plan(request))

    for outcome in outcomes:
        if variant == "broken":
            assert str(outcome.error) == "netlink: the kernel refused it"
            continue
        assert isinstance(outcome.error, HostError)
        assert "run.jsonl cannot be written: No space left on device; fix: free" in str(outcome.error)


@pytest.mark.lab
def test_file_that_exceeds_size_limit_is_named(tmp_path: Path) -> None:
    (tmp_path / "small.scenario.yaml").write_text(SCENARIO, encoding="utf-8")

    def run(blocks: int, *options: str) -> subprocess.CompletedProcess[str]:
        line = f'ulimit -f {blocks}; exec "$0" -m multicast_harness run small.scenario.yaml "$@"'
        return subprocess.run(
            ["/bin/sh", "-c", line, sys.executable, *options],
            capture_output=True,
            text=True,
            check=False,
            cwd=tmp_path,
            env=os.environ | {"PYTHONDONTWRITEBYTECODE": "1"},
        )

    capture = ("--pcap", "sw1:p1")
    assert run(4096, *capture).returncode == ExitCode.PASSED
    folder = tmp_path / ".harness" / "small-base-netns-1"
    cases = {"plan.json": (), "run.jsonl": (), "sw1-p1.pcap": capture}
    sizes = [(folder / name).stat().st_size for name in cases]
    assert sizes == sorted(sizes), "each file outgrows the one before"
    for size, (name, options) in zip(sizes, cases.items(), strict=True):
        done = run(size * 3 // 4 // BLOCK, *options)
        assert done.returncode == ExitCode.HOST_CANNOT, done.stdout + done.stderr
        assert f"{name} cannot be written: File too large; fix: free" in done.stdout
