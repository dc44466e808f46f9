"""Run ``mcast`` or ``pytest`` in a new interpreter, and count its plans, predictions and imported modules.

Unlike a time, these counts do not depend on the host. The command gets one core, so it starts no workers.
"""

import json
import os
import runpy
import subprocess
import sys
from collections import Counter
from pathlib import Path

from multicast_harness.shipped import PACKAGES

_MODULES = {"mcast": "multicast_harness", "pytest": "pytest"}


def count_work(command: list[str], folder: Path) -> tuple[int, dict[str, int]]:
    """Run a command in a folder, with an empty cache. Return its exit code and its counts."""
    result = folder / "counts.json"
    environment = {**os.environ, "XDG_CACHE_HOME": str(folder / "cache")}
    arguments = (sys.executable, "-P", __file__, result, *command)
    ran = subprocess.run(arguments, cwd=folder, env=environment, check=False, timeout=600)
    return ran.returncode, json.loads(result.read_text(encoding="utf-8"))


def _main() -> None:
    _, result, program, *arguments = sys.argv
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    from _mcast.engine.model import ModelBackend  # noqa: PLC0415  only in the new interpreter
    from _mcast.plan import build  # noqa: PLC0415

    counts = Counter(plans=0, predictions=0)

    def counted(name, function):
        def call(*positional, **keywords):
            counts[name] += 1
            return function(*positional, **keywords)

        return call

    build.build = counted("plans", build.build)
    ModelBackend.run = counted("predictions", ModelBackend.run)
    sys.argv = [program, *arguments]
    try:
        runpy.run_module(_MODULES[program], run_name="__main__")
    finally:
        counts["modules"] = sum(name.partition(".")[0] in PACKAGES for name in sys.modules)
        Path(result).write_text(json.dumps(counts), encoding="utf-8")


if __name__ == "__main__":
    _main()
