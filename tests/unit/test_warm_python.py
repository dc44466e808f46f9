"""The fork server behind the ``warm_python`` fixture runs programs as a new interpreter would."""

import subprocess
import sys
from pathlib import Path

import pytest

import multicast_harness
from support.processes.warm_python import serve

pytestmark = pytest.mark.usefixtures("warm_python")

LIMIT_S = 120
REAL_PYTHON = sys.executable


def python(*arguments, **options):
    command = (sys.executable, *arguments)
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=LIMIT_S, **options)


def test_program_gets_the_arguments_environment_folder_and_streams_of_the_command(tmp_path):
    (tmp_path / "program.py").write_text(
        "import os, sys\nprint(sys.argv[1:], os.environ['WORD'], os.getcwd(), input())\nsys.exit('failed')\n",
        encoding="utf-8",
    )
    done = python("-m", "program", "a", cwd=tmp_path, env={"WORD": "b"}, input="c")
    assert (done.returncode, done.stdout, done.stderr) == (1, f"['a'] b {tmp_path} c\n", "failed\n")


@pytest.mark.parametrize(
    ("code", "status"),
    [("pass", 0), ("raise SystemExit(7)", 7), ("1 / 0", 1), ("import os; os.kill(os.getpid(), 9)", 137)],
)
def test_command_exits_with_the_status_of_the_program(code, status):
    assert python("-c", code).returncode == status


def test_programs_do_not_share_state():
    code = "import pytest; print(hasattr(pytest, 'changed')); pytest.changed = True"
    assert [python("-c", code).stdout for _ in range(2)] == ["False\n", "False\n"]


def test_program_ends_when_the_command_is_killed():
    command = (sys.executable, "-u", "-c", "import signal; print('ready'); signal.pause()")
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "ready\n"
        process.kill()
        assert process.communicate(timeout=LIMIT_S) == ("", None)  # the program has closed the pipe


@pytest.mark.slow
def test_server_imports_the_copy_of_the_package_in_pythonpath(tmp_path, monkeypatch):
    copy = tmp_path / "copy" / "multicast_harness"
    copy.parent.mkdir()
    copy.symlink_to(Path(multicast_harness.__file__).parent)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", "copy")
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")  # the copy shares the cache of the original
    monkeypatch.setattr(sys, "executable", REAL_PYTHON)
    with serve() as command:
        monkeypatch.setattr(sys, "executable", str(command))
        done = python("-c", "import multicast_harness; print(multicast_harness.__path__[0])")
    assert done.stdout == f"{copy}\n"
