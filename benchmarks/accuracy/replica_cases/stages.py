"""Run the stages of one case as child processes, and store their results in the case's folder.

A folder contains the archives in ``input``, and ``truth.json``, ``answer.json`` and ``healing.json``.
"""

from __future__ import annotations

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from threading import Event

from multicast_harness._internal.engine.kernels import cache
from multicast_harness._internal.errors import HostError

from benchmarks.accuracy.replica_cases.experiments import MCAST
from benchmarks.accuracy.replica_cases.sites import Site, generate_site

_WORKER = Path(__file__).with_name("worker.py")
_TOOLS = (
    "corosync",
    "ip",
    "bridge",
    "tc",
    "nft",
    "iptables",
    "ipset",
    "sysctl",
    "unshare",
    "nsenter",
    "setpriv",
)
_LAB_TIMEOUT_S, _DIAGNOSIS_TIMEOUT_S, _CLEANUP_S = 3600, 900, 20
interrupted = Event()
"""Set this event to end all child processes."""


class StageError(Exception):
    """A stage gave no result."""


def find_missing_requirement() -> str:
    """Return the reason why this host cannot build the labs, or "" if it can."""
    if missing := [tool for tool in _TOOLS if not shutil.which(tool)]:
        return f"the labs need {', '.join(missing)}; fix: install the missing programs"
    probe = subprocess.run(["unshare", "-nmpf", "--mount-proc", "true"], capture_output=True, check=False)
    if os.geteuid() or probe.returncode:
        return "the labs need privileges to create namespaces; fix: run as root, outside a container"
    return ""


def _run(command: Sequence[object], timeout_s: float, stop: signal.Signals, **options: object) -> int:
    """Run a command in its own process group, which is ended after a timeout or an interruption."""
    process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, process_group=0, **options)
    deadline_s = time.monotonic() + timeout_s
    try:
        while not interrupted.is_set() and time.monotonic() < deadline_s:
            with suppress(subprocess.TimeoutExpired):
                return process.wait(0.5)
        raise StageError("interrupted" if interrupted.is_set() else f"no result within {timeout_s} s")
    finally:
        with suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, stop)
            process.wait(_CLEANUP_S)
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def _format_guest_command(site: Site, folder: Path) -> list[object]:
    try:
        kernel = cache.find()
    except HostError as error:
        raise StageError(str(error)) from error
    # The kernel and its programs take turns, which is faster on one CPU.
    cpus = sorted(os.sched_getaffinity(0))
    return [
        *("taskset", "--cpu-list", cpus[site.seed % len(cpus)]),
        *(kernel, f"mem={512 + 256 * len(site.nodes)}M", "root=/dev/root", "rootfstype=hostfs", "ro"),
        *(f"uml_dir={folder}", "time-travel=inf-cpu", "seccomp=auto", "random.trust_cpu=on", "norandmaps"),
        *("quiet", "panic=-1", "con=null", "ssl=null", "con0=null,fd:1", "initcall_blacklist=dp_init"),
        *(f"init={sys.executable}", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "--", "-P", _WORKER, folder),
    ]


def _run_job(site: Site, job: dict, destination: Path) -> dict:
    """Run a job in new namespaces, or in the kernel for virtual time if the site has VLANs on bonds."""
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name:
        folder = Path(name)
        (folder / "job.json").write_text(json.dumps(job | {"in_guest": site.needs_guest_kernel}))
        command = ["unshare", "-nmpf", "--kill-child", "--mount-proc", sys.executable, "-P", _WORKER, folder]
        if site.needs_guest_kernel:
            command = _format_guest_command(site, folder)
        with (folder / "console").open("w") as console:
            _run(command, _LAB_TIMEOUT_S, signal.SIGKILL, stdout=console, stderr=console)
        if not (folder / "result.json").exists():
            raise StageError(f"the lab ended without a result: {(folder / 'console').read_text()[-2000:]}")
        result = json.loads((folder / "result.json").read_text())
        if "error" in result:
            raise StageError(f"{result['error']}\n{(folder / 'console').read_text()[-1000:]}")
        if (folder / "input").exists():
            shutil.rmtree(destination / "input", ignore_errors=True)
            shutil.copytree(folder / "input", destination / "input")
    return result


def load(folder: Path, name: str) -> dict:
    """Return a stored result. It is empty if the stage has not run."""
    path = folder / f"{name}.json"
    return json.loads(path.read_text()) if path.exists() else {}


def _store(folder: Path, name: str, result: dict) -> dict:
    (folder / f"{name}.json").write_text(json.dumps(result, indent=2) + "\n")
    return result


def generate(seed: int, node_count: int | None, folder: Path) -> dict:
    """Record the lab of a seed unless the folder already contains it, and return the ground truth."""
    if truth := load(folder, "truth"):
        return truth
    job = {"seed": seed, "node_count": node_count}
    return _store(folder, "truth", _run_job(generate_site(seed, node_count), job, folder))


def collect_again(folder: Path) -> dict:
    """Replace the archives of a stored lab, without repeating the search for its changes."""
    truth = load(folder, "truth")
    truth = _run_job(generate_site(truth["seed"], truth["node_count"]), {"truth": truth}, folder)
    for name in ("answer", "healing"):
        (folder / f"{name}.json").unlink(missing_ok=True)
    return _store(folder, "truth", truth)


def diagnose(folder: Path) -> dict:
    """Run the diagnosis on a copy of the archives, so that it cannot read the ground truth."""
    (folder / "healing.json").unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name, tempfile.TemporaryFile() as output:
        shutil.copytree(folder / "input", name, dirs_exist_ok=True)
        command = [MCAST, "diagnose", "--json", *sorted(path.name for path in Path(name).iterdir())]
        started_s = time.monotonic()
        try:
            with (folder / "diagnose.log").open("w") as log:
                code = _run(command, _DIAGNOSIS_TIMEOUT_S, signal.SIGINT, cwd=name, stdout=output, stderr=log)
            output.seek(0)
            answer = json.load(output) | {"exit_code": code}
        except (StageError, json.JSONDecodeError) as error:
            if interrupted.is_set():
                raise
            answer = {"exit_code": None, "error": str(error)}
    return _store(folder, "answer", answer | {"elapsed_s": round(time.monotonic() - started_s, 1)})


def heal(folder: Path) -> dict:
    """Test the stored fix in a rebuilt lab."""
    truth = load(folder, "truth")
    job = {"truth": truth, "fix": load(folder, "answer")["fix"]}
    return _store(folder, "healing", _run_job(generate_site(truth["seed"], truth["node_count"]), job, folder))
