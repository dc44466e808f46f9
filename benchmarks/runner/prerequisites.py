"""Check whether this host can run a benchmark."""

import os
import shutil
from functools import cache
from importlib.util import find_spec

from _mcast.engine.runner import backends
from _mcast.errors import HarnessError
from benchmarks.accuracy.systemd_nodes.sandbox import find_missing_prerequisite
from benchmarks.agreement.host_tool_cases.comparison import IFUPDOWN_PACKAGES
from benchmarks.agreement.runbook_lab.machine import TOOLS
from benchmarks.runner.index import Benchmark
from support.reference.machine import IFUPDOWN2

_BACKENDS = {"labs": backends.NETNS, "kernel": backends.VIRTUAL}
_UNPACKED = {"ifupdown": IFUPDOWN_PACKAGES, "ifupdown2": [IFUPDOWN2], "node-tools": [TOOLS]}


def find_skip_reason(benchmark: Benchmark) -> str:
    """Return the reason why a benchmark cannot run, or an empty string if it can."""
    if benchmark.outside_data:
        return f"needs outside data; fix: run the script with {benchmark.outside_data}"
    return next(filter(None, map(_describe_missing, benchmark.needs)), "")


@cache
def _describe_missing(need: str) -> str:
    if need in _BACKENDS:
        return _describe_unusable_backend(_BACKENDS[need])
    if need == "root":
        return _describe_missing("labs") or ("needs root; fix: run as root" if os.geteuid() else "")
    if need == "node-root":
        return find_missing_prerequisite()
    if need in _UNPACKED:
        missing = next((folder.name for folder in _UNPACKED[need] if not folder.exists()), "")
        script = need if need == "node-tools" else f"unpack {missing}"
        return missing and f"{missing} has not been unpacked; fix: run .ci/{script}"
    if need.startswith("python:"):
        package = need.removeprefix("python:")
        return "" if find_spec(package) else f"{package} is missing; fix: .venv/bin/pip install {package}"
    return "" if shutil.which(need) else f"{need} is not in PATH; fix: install it"


def _describe_unusable_backend(name: str) -> str:
    try:
        backends.create(name).check_host()
    except HarnessError as error:
        return str(error)
    return ""
