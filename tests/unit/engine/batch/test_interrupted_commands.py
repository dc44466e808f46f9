"""A long command that is interrupted, and begun again."""

import os
import subprocess
import sys

import pytest

from _mcast.errors import ExitCode

KEEPS_ALL = """\
from _mcast import cli
from _mcast.engine.batch import cache, processes
cache.CACHE_AFTER_S = 0
processes.PARALLEL_AFTER_S = 0
cli.main()
"""
INTERRUPT_AFTER_FOUR = """\
import signal
from _mcast.engine.batch.cache import Cache
def store_and_interrupt(cache, answer, store=Cache.store):
    store(cache, answer)
    if len(list(cache.folder.iterdir())) == 4:
        signal.raise_signal(signal.SIGINT)
Cache.store = store_and_interrupt
"""


@pytest.fixture
def begin(file, tmp_path, warm_python):
    """Begin ``mcast`` as a process beside the scenario, with a cache of its own."""

    def run(*arguments, prelude=""):
        return subprocess.Popen(
            [sys.executable, "-c", prelude + KEEPS_ALL, *arguments],
            cwd=file.parent,
            env=os.environ | {"XDG_CACHE_HOME": str(tmp_path / "cache")},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    return run


@pytest.mark.slow
def test_ctrl_c_preserves_completed_predictions(begin, tmp_path):
    asked = ("what-if", "lost.scenario.yaml", "--vary", "seed=1..20")
    kept = tmp_path / "cache" / "multicast-harness" / "predictions"
    first = begin(*asked, "--jobs", "1", prelude=INTERRUPT_AFTER_FOUR)
    _, told = first.communicate(timeout=60)
    assert first.returncode == ExitCode.INTERRUPTED
    assert told.splitlines()[-1] == (
        "the completed predictions are cached; run the same command again to resume"
    )
    before = {file.name: file.stat().st_mtime_ns for file in kept.iterdir()}
    assert len(before) == 4

    table, _ = begin(*asked).communicate(timeout=120)

    assert before.items() <= {file.name: file.stat().st_mtime_ns for file in kept.iterdir()}.items()
    assert table == begin(*asked, "--no-cache").communicate(timeout=120)[0]
    assert table.startswith("lost::base  20 combinations\n")
