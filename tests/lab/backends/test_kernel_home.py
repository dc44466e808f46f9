"""The kernel for virtual time neither needs the user's home folder nor leaves its files there."""

import os
import subprocess
import sys

import pytest

from _mcast import caches
from _mcast.errors import ExitCode

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

SCENARIO = """\
scenario: Two nodes
source: a test
network: {switches: {sw1: {profile: class-a}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: one, until: 2s, result: all}]
"""


@pytest.mark.parametrize("has_home", [False, True])
def test_the_kernel_does_not_use_the_home_folder(tmp_path, has_home):
    (tmp_path / "two.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    home = tmp_path / "home"
    home.mkdir()
    environment = os.environ | {"XDG_CACHE_HOME": str(caches.folder("kernels").parents[1]), "HOME": str(home)}
    if not has_home:
        del environment["HOME"]
    command = (sys.executable, "-m", "multicast_harness", "run", "--backend", "virtual", "two.scenario.yaml")

    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)

    assert done.returncode == ExitCode.PASSED, done.stdout + done.stderr
    assert not (home / ".uml").exists()
