"""Run the stages of one case as child processes, and store their results in the case's folder.

A folder contains the archives and switch configurations in ``input``, the saved scenario in ``output``, and
``truth.json``, ``answer.json``, ``replay.json`` and ``healing.json``.
"""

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
from typing import Any

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from benchmarks.accuracy.replica_cases import expectations
from benchmarks.accuracy.replica_cases.experiments import MCAST
from benchmarks.accuracy.replica_cases.plans import build_site, plan
from benchmarks.accuracy.replica_cases.sites import Site
from support import REPOSITORY

_WORKER = f"{__package__}.worker"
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
SCENARIO = "case.scenario.yaml"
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
        "taskset",
        "--cpu-list",
        cpus[site.seed % len(cpus)],
        kernel,
        f"mem={512 + 256 * len(site.nodes)}M",
        "root=/dev/root",
        "rootfstype=hostfs",
        "ro",
        f"uml_dir={folder}",
        "time-travel=inf-cpu",
        "seccomp=auto",
        "random.trust_cpu=on",
        "norandmaps",
        "quiet",
        "panic=-1",
        "con=null",
        "ssl=null",
        "con0=null,fd:1",
        "initcall_blacklist=dp_init",
        f"init={sys.executable}",
        "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
        f"PYTHONPATH={REPOSITORY}",
        "--",
        "-P",
        "-m",
        _WORKER,
        folder,
    ]


def _run_job(site: Site, job: dict, destination: Path) -> dict:
    """Run a job in new namespaces, or in the kernel for virtual time if the site has VLANs on bonds."""
    guest = site if site.needs_guest_kernel else None
    return run_worker(_WORKER, job | {"in_guest": site.needs_guest_kernel}, destination, guest)


def run_worker(worker: str, job: dict, destination: Path, guest: Site | None = None) -> dict:
    """Run a module that reads FOLDER/job.json, and return its result. Its input folder is stored."""
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name:
        folder = Path(name)
        (folder / "job.json").write_text(json.dumps(job))
        command = ["unshare", "-nmpf", "--kill-child", "--mount-proc", sys.executable, "-m", worker, folder]
        if guest:
            command = _format_guest_command(guest, folder)
        with (folder / "console").open("w") as console:
            _run(command, _LAB_TIMEOUT_S, signal.SIGKILL, cwd=REPOSITORY, stdout=console, stderr=console)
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


def store(folder: Path, name: str, result: dict) -> dict:
    (folder / f"{name}.json").write_text(json.dumps(result, indent=2) + "\n")
    return result


def remove_results(folder: Path) -> None:
    for name in ("answer", "replay", "healing"):
        (folder / f"{name}.json").unlink(missing_ok=True)
    shutil.rmtree(folder / "output", ignore_errors=True)


def generate(seed: int, node_count: int | None, kind: str | None, folder: Path) -> dict:
    """Record the lab of a seed unless the folder already contains it, and return the ground truth."""
    if truth := load(folder, "truth"):
        return truth
    planned = plan(seed, node_count, kind)
    return store(folder, "truth", _run_job(build_site(planned), {"plan": planned}, folder))


def collect_again(folder: Path) -> dict:
    """Replace the archives of a stored lab, without repeating the search for its changes."""
    truth = load(folder, "truth")
    truth = _run_job(build_site(truth), {"truth": truth}, folder)
    remove_results(folder)
    return store(folder, "truth", truth)


def _run_mcast(arguments: Sequence[object], directory: str, log_path: Path) -> tuple[int, Any]:
    """Run a command of the product, and return its exit code and the JSON document that it printed."""
    with tempfile.TemporaryFile() as output, log_path.open("w") as log:
        streams = {"cwd": directory, "stdout": output, "stderr": log}
        code = _run([MCAST, *arguments], _DIAGNOSIS_TIMEOUT_S, signal.SIGINT, **streams)
        output.seek(0)
        try:
            return code, json.load(output)
        except json.JSONDecodeError as error:
            raise StageError(f"exit code {code} without JSON: {log_path.read_text()[-500:]}") from error


def diagnose(folder: Path) -> dict:
    """Run the diagnosis on a copy of the input, so that it cannot read the ground truth."""
    remove_results(folder)
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name:
        shutil.copytree(folder / "input", name, dirs_exist_ok=True)
        arguments = ["diagnose", "--json", *sorted(path.name for path in Path(name).iterdir())]
        (output := Path(name, "output")).mkdir()
        # A healthy cluster has no scenario, and the exit code for a missing scenario would hide an alarm.
        if load(folder, "truth").get("faults", True):
            arguments += ["--scenario", f"output/{SCENARIO}"]
        started_s = time.monotonic()
        try:
            code, answer = _run_mcast(arguments, name, folder / "diagnose.log")
        except StageError as error:
            if interrupted.is_set():
                raise
            code, answer = None, {"error": str(error)}
        answer |= {"exit_code": code, "elapsed_s": round(time.monotonic() - started_s, 1)}
        shutil.copytree(output, folder / "output")
    return store(folder, "answer", answer | {"has_scenario": (folder / "output" / SCENARIO).exists()})


def _find_failed_variant(scenario: Path, log_path: Path) -> str:
    arguments = [
        "run",
        "--backend",
        "virtual",
        "--json",
        "--jobs",
        1,
        "--variant",
        "fault",
        "--variant",
        "fix",
    ]
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name:
        code, results = _run_mcast([*arguments, scenario], name, log_path)
    for result in results if isinstance(results, list) else [results]:
        if result.get("status") != "passed":
            failed = [each["text"] for each in result.get("expectations", ()) if each["status"] != "passed"]
            return f"the variant {result.get('variant')} did not pass: {result.get('error') or failed}"
    return f"the run ended with exit code {code}" if code else ""


def replay(folder: Path) -> dict:
    """Check the expectations of the saved scenario against the ground truth, and run both variants."""
    scenario = folder / "output" / SCENARIO
    problem = expectations.find_problem(scenario.read_text(), load(folder, "truth"))
    try:
        problem = problem or _find_failed_variant(scenario, folder / "replay.log")
    except StageError as error:
        if interrupted.is_set():
            raise
        problem = str(error)
    return store(folder, "replay", {"problem": problem, "lines": len(scenario.read_text().splitlines())})


def heal(folder: Path) -> dict:
    """Test the stored fix in a rebuilt lab."""
    truth = load(folder, "truth")
    job = {"truth": truth, "fix": load(folder, "answer")["fix"]}
    return store(folder, "healing", _run_job(build_site(truth), job, folder))
