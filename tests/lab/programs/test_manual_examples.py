"""The manual's tests of a packaged daemon and of a fault search pass as they are printed."""

import shutil
import subprocess
import sys

import pytest

from support import REPOSITORY
from support.processes.transcripts import save_files

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs"), pytest.mark.usefixtures("kernel")]


def run_example(page, name, folder):
    shutil.copytree(REPOSITORY / "examples/python-cluster", folder, dirs_exist_ok=True)
    save_files(page, folder)
    command = (sys.executable, "-m", "pytest", "--quiet", name)
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False, timeout=900)
    assert result.returncode == 0, result.stdout
    assert "1 passed" in result.stdout


@pytest.mark.release
def test_keepalived_example_passes(tmp_path):
    if not shutil.which("/usr/sbin/keepalived"):
        pytest.skip("keepalived is not installed; fix: sudo .ci/install keepalived")
    run_example("docs/guides/testing-programs.md", "test_failover.py", tmp_path)


@pytest.mark.release
def test_fault_search_example_passes(tmp_path):
    run_example("docs/reference/programs.md", "test_search.py", tmp_path)
