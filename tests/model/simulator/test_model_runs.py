"""A run of the model through the same door as a lab's: a folder, verdicts, and the same bytes every time."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode

SCENARIOS = Path(__file__).parents[3] / "scenarios"
SOME = (
    "cables/one-bad-cable",
    "linux-bridge/too-many-groups",
    "querier-missing/only-igmp-querier",
    "spanning-tree/link-fails",
    "vlans/guests-behind-access-ports",
)


def run_arguments(folder, names, *options):
    files = [str(SCENARIOS / f"{name}.scenario.yaml") for name in names]
    return ["run", *files, "--backend", "model", "--folder", str(folder), *options]


def read_records(folder):
    """Return the records of each run in a folder, by the name of the run."""
    return {file.parent.name: file.read_bytes() for file in sorted(folder.glob("*/run.jsonl"))}


@pytest.mark.slow
def test_the_same_seed_gives_the_same_bytes(tmp_path):
    for hash_seed in ("1", "2"):
        arguments = run_arguments(tmp_path / hash_seed, SOME, "--alternatives", "0")
        command = [sys.executable, "-m", "multicast_harness", *arguments]
        environment = os.environ | {"PYTHONHASHSEED": hash_seed}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
    first, second = read_records(tmp_path / "1"), read_records(tmp_path / "2")
    for name in SOME:
        assert any(folder.startswith(Path(name).name) for folder in first), name
    assert first == second


@pytest.mark.slow
def test_different_seed_gives_different_random_results(tmp_path):
    arrived = []
    for seed in ("1", "2"):
        arguments = run_arguments(tmp_path / seed, ["cables/one-bad-cable"], "--seed", seed)
        assert execute(arguments) is ExitCode.PASSED
        runs = read_records(tmp_path / seed).values()
        arrived.append([[line for line in records.splitlines() if b'"arrived"' in line] for records in runs])
    assert arrived[0] != arrived[1]
