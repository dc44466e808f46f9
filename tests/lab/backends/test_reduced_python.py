"""Labs on a Python without pidfd and memfd functions, such as conda-forge's 3.13 and 3.14."""

import os
import shutil
import subprocess
import sys

import pytest

pytestmark = pytest.mark.lab

MCAST = """\
import os, signal
for module, name in (os, "pidfd_open"), (os, "P_PIDFD"), (os, "memfd_create"), (signal, "pidfd_send_signal"):
    vars(module).pop(name, None)
from _mcast.cli import main
main()
"""
SCENARIO = """\
scenario: Two nodes on a switch that floods
source: a test
speed: 10
duration: 8s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {one: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: one, result: all, until: 3s}]
variants:
  plain: {}
  firewall:
    network: {nodes: {n: {firewall: {iptables: ["-A INPUT -p udp -j ACCEPT", "-P INPUT DROP"]}}}}
  open-vswitch:
    network: {switches: {sw1: {profile: ovs}}}
  installed-tool:
    speed: 1
    duration: 4s
    traffic: {test: {asmping: [n2], server: n1, group: 224.0.2.1, count: 2, tool: system}}
    expect: [{reports: test, by: unicast, loss: {at_most: 0%}}]
"""


@pytest.fixture
def mcast(tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(SCENARIO, encoding="utf-8")

    def run(*arguments):
        done = subprocess.run(
            [sys.executable, "-c", MCAST, *arguments],
            cwd=tmp_path,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    return run


def needs(program, package):
    is_installed = shutil.which(program) or shutil.which(program, path="/usr/sbin:/sbin")
    return pytest.mark.skipif(not is_installed, reason=f"apt-get install {package}")


@pytest.mark.parametrize(
    "variant",
    [
        "plain",
        pytest.param("firewall", marks=needs("iptables", "iptables")),
        pytest.param("open-vswitch", marks=needs("ovs-vswitchd", "openvswitch-switch")),
        pytest.param("installed-tool", marks=needs("asmping", "ssmping")),
    ],
)
def test_a_lab_runs(mcast, variant):
    assert "PASSED" in mcast("run", f"a.scenario.yaml::{variant}")


@pytest.mark.usefixtures("kernel")
def test_a_lab_runs_in_virtual_time(mcast):
    assert "PASSED" in mcast("run", "a.scenario.yaml::plain", "--backend", "virtual")


@pytest.mark.quick
def test_a_persistent_lab_can_be_entered_and_ended(mcast):
    name = f"reduced-python-{os.getpid()}"
    mcast("up", "a.scenario.yaml::plain", "--name", name)
    try:
        assert mcast("exec", "--lab", name, "n2", "--", "uname", "-n") == "n2\n"
    finally:
        mcast("down", "--lab", name)
    assert name not in mcast("ps", "--json")
