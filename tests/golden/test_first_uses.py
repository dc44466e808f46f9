"""Store everything that a new user sees, with only times and paths masked.

After an intended change, write the files anew, and read the difference as a user would:
``python -m tests.golden.test_first_uses [CASE]...`` in the root of the repository.
"""

import io
import math
import re
import shlex
import subprocess
import sys
import tempfile
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

import pytest

from _mcast import cli
from _mcast.cli.shared import heartbeat, progress
from _mcast.engine import host_checks, readiness
from _mcast.engine.host_checks import Finding
from _mcast.engine.images import installation
from _mcast.engine.kernels import building, cache
from _mcast.engine.runner import trial
from support.processes.transcripts import commands, save_files

GOLDEN = Path(__file__).with_name("first_uses")
MODEL = "--harness-backend model"
QUERIER = "mcast examples --copy examples/querier"
DIAGNOSE_QUERIER = "mcast diagnose querier/old querier/omping.txt --write-fix fixed --html case.html"
PROXMOX = "mcast examples --copy proxmox-ve"
QUICK_CASES = {
    "help": ["mcast --help"],
    "doctor-complete": ["mcast doctor"],
    "doctor-new-user": ["mcast doctor"],
    "typing-error": [
        "sed s/profile/profle/ mine.scenario.yaml > new.scenario.yaml",
        "mcast run new.scenario.yaml",
    ],
}
CASES = {
    **QUICK_CASES,
    "copied-scenario": ["mcast examples --copy switch-restarts", f"pytest -q switch-restarts {MODEL}"],
    "predict": ["mcast predict mine.scenario.yaml"],
    "pytest": [f"pytest -q mine.scenario.yaml {MODEL}"],
    "pytest-strict": [f"pytest -q mine.scenario.yaml {MODEL} --harness-strict"],
    "pytest-failure": [
        "sed 's/{stops.*}/{deliver: totem, result: all}/' mine.scenario.yaml > failing.scenario.yaml",
        f"pytest -q failing.scenario.yaml::as-shipped {MODEL} --harness-html=report.html",
    ],
    "diagnose-and-rehearse": [
        QUERIER,
        DIAGNOSE_QUERIER,
        "mcast rehearse fixed/mcast-fix.json fixed --no-lab",
    ],
    "diagnose-omping": [QUERIER, "mcast diagnose querier/omping.txt --no-lab"],
    "diagnose-omping-and-corosync-conf": [
        QUERIER,
        "mcast diagnose querier/omping.txt querier/old/corosync.conf --no-lab",
    ],
    "diagnose-proxmox-ve": [
        PROXMOX,
        "cp -r proxmox-ve/running today && cp -r proxmox-ve/link-down/. today",
        "mcast diagnose today --no-lab --write-scenario link0.scenario.yaml",
        f"pytest -q link0.scenario.yaml {MODEL} --harness-strict",
    ],
    "check-change-harmful": [
        PROXMOX,
        "cp -r proxmox-ve/running edited && cp proxmox-ve/link-down/sw1.cfg edited",
        "mcast check-change proxmox-ve/running edited",
    ],
    "check-change-harmless": [
        PROXMOX,
        "cp -r proxmox-ve/running planned && cp -r proxmox-ve/new-vlan/. planned",
        "mcast check-change proxmox-ve/running planned",
    ],
}
"""The commands of each case. They run in a folder that contains only the README's scenario."""
_DURATION = re.compile(
    r"(?<= in )[\d.]+ ?m?s\b(?: \(\d+:\d\d:\d\d\))?(?=$| \(\d+ s simulated|\))", re.MULTILINE
)
_PYTEST_VARIABLES = ("CI", "BUILD_NUMBER", "PY_COLORS", "FORCE_COLOR", "PYTEST_XDIST_WORKER")


def fake_host(patch: pytest.MonkeyPatch, *, is_complete: bool) -> None:
    """Let doctor see an ordinary user's host, on which labs work, with or without the optional parts."""
    absent = set() if is_complete else {"corosync", "mmdebstrap", "newuidmap"}
    patch.setattr("shutil.which", lambda name, **_: None if name in absent else f"/usr/bin/{name}")
    patch.setattr("os.geteuid", lambda: 1000)
    patch.setattr(host_checks, "run_kernel_checks", lambda: (Finding(name="labs", ok=True, detail="works"),))
    patch.setattr(host_checks, "_start_lab", lambda _: None)
    patch.setattr(trial, "check_virtual_time", lambda *_, **__: None)
    patch.setattr(host_checks, "_number", lambda _: None)
    patch.setattr(host_checks, "_KEYRINGS", Path())
    Path("debian-archive-keyring.gpg").touch()
    for module in (host_checks, readiness):
        patch.setattr(module, "is_supported_host", lambda: True)
    if is_complete:
        patch.setattr(installation, "require_subordinate_ids", lambda: None)
        patch.setattr(cache, "find", Path)
        patch.setattr(cache, "release", lambda _: f"6.1{cache.MARK}")
    else:
        patch.setattr(cache, "require_supported_host", lambda: None)
        patch.setattr(cache, "wheel_folder", lambda: None)
        patch.setattr(building, "_has_headers", lambda: True)
        patch.setattr(building, "newest_source", lambda: None)


def run(command: str) -> tuple[str, str, int]:
    """Return the standard output, the standard error and the exit code of a command."""
    program, *arguments = shlex.split(command)
    if program == "mcast":
        with redirect_stdout(io.StringIO()) as out, redirect_stderr(io.StringIO()) as err:
            code = cli.execute(arguments)
        return out.getvalue(), err.getvalue(), int(code)
    argv = (sys.executable, "-m", program, *arguments) if program == "pytest" else ("sh", "-c", command)
    result = subprocess.run(argv, capture_output=True, text=True, check=False)
    return result.stdout, result.stderr, result.returncode


def transcript(case: str, folder: Path) -> str:
    """Run the commands of a case in an empty folder, and return their output."""
    save_files("README.md", folder)
    text = ""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("XDG_CACHE_HOME", str(folder / ".cache"))
        patch.setenv("COLUMNS", "80")
        patch.setenv("PYTEST_ADDOPTS", "-rN")  # The list of failures depends on the version of pytest.
        for name in _PYTEST_VARIABLES:
            patch.delenv(name, raising=False)
        # The speed of the host decides whether progress appears.
        patch.setattr(progress, "_SILENT_S", math.inf)
        patch.setattr(heartbeat, "MAX_SILENCE_S", math.inf)
        if case.startswith("doctor"):
            fake_host(patch, is_complete=case == "doctor-complete")
        for command in CASES[case]:
            out, err, code = run(command)
            text += f"$ {command}\n{out}"
            text += "".join(f"[stderr] {line}".rstrip() + "\n" for line in err.splitlines())
            text += f"[exit code {code}]\n\n"
    return _DURATION.sub("TIME", text.replace(str(folder), "FOLDER")).removesuffix("\n")


def stored(case: str) -> str:
    return (GOLDEN / f"{case}.txt").read_text(encoding="utf-8")


@pytest.mark.parametrize("case", QUICK_CASES)
def test_quick_first_use_matches_golden_file(case: str, tmp_path: Path) -> None:
    assert transcript(case, tmp_path.resolve()) == stored(case)


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python", "default_alternatives")
@pytest.mark.parametrize("case", [case for case in CASES if case not in QUICK_CASES])
def test_first_use_matches_golden_file(case: str, tmp_path: Path) -> None:
    assert transcript(case, tmp_path.resolve()) == stored(case)


@pytest.mark.parametrize(("case", "limit"), [("help", 40), ("doctor-complete", 20)])
def test_output_fits_on_a_screen(case: str, limit: int) -> None:
    assert len(stored(case).splitlines()[1:-1]) <= limit


def test_every_command_of_the_readme_has_a_case() -> None:
    def without_options(command: str) -> str:
        return re.sub(f" -q| --no-lab| {MODEL}", "", command)

    covered = {without_options(command) for case in CASES.values() for command in case}
    # The Python test needs a lab, so tests/unit/docs/test_readme.py compares its output.
    covered |= {"mcast examples --copy python-cluster", "pytest test_cluster.py"}
    assert set(map(without_options, commands("README.md", "command"))) <= covered


if __name__ == "__main__":
    for name in sys.argv[1:] or CASES:
        with tempfile.TemporaryDirectory() as temporary:
            output = transcript(name, Path(temporary).resolve())
        (GOLDEN / f"{name}.txt").write_text(output, encoding="utf-8")
