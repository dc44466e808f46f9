"""Commands whose result cannot be written, or that began without a standard output."""

import os
import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.errors import ExitCode

COMMANDS = (
    "--help",
    "profiles",
    "check small.scenario.yaml",
    "predict small.scenario.yaml",
    "plan small.scenario.yaml",
    "run small.scenario.yaml --backend model",
    "explain small.scenario.yaml --from n1 --to n2 --at 3s",
)


PROGRESS = re.compile(r"[0-9]+ s: ")
"""What a busy machine says while a prediction takes longer than a second."""


def run(command: str, redirection: str) -> subprocess.CompletedProcess[str]:
    line = f'"$0" -m multicast_harness {command} {redirection}'
    return subprocess.run(
        ["/bin/sh", "-c", line, sys.executable], capture_output=True, text=True, check=False, timeout=60
    )


@pytest.fixture(autouse=True)
def _small(scenario: Callable[..., Path]) -> None:
    scenario("small", "good")


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
def test_full_disk_is_reported(command: str) -> None:
    done = run(command, ">/dev/full")

    assert done.returncode == ExitCode.HOST_CANNOT
    assert done.stderr.endswith(
        "cannot write the output: No space left on device; "
        "fix: free up disk space, or redirect the output to another location\n"
    )


@pytest.mark.slow
@pytest.mark.parametrize("closed", [">&-", "<&- >&- 2>&-", "2>/dev/full"])
def test_closed_standard_stream_preserves_exit_code(closed: str) -> None:
    for command in COMMANDS[:4]:
        done = run(command, closed)
        messages = [line for line in done.stderr.splitlines() if not PROGRESS.match(line)]
        assert (done.returncode, messages) == (ExitCode.PASSED, []), command


@pytest.mark.slow
def test_broken_pipe_exits_as_interrupted() -> None:
    command = (sys.executable, "-m", "multicast_harness", "profiles")
    reader, writer = os.pipe()
    os.close(reader)
    with os.fdopen(writer, "wb") as pipe:
        done = subprocess.run(command, stdout=pipe, stderr=subprocess.PIPE, text=True, check=False)

    assert (done.returncode, done.stderr) == (ExitCode.INTERRUPTED, "")
