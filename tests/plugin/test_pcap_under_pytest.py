"""The ``--harness-pcap`` option."""

import os
from pathlib import Path

import pytest

from _mcast.engine.kernels import cache
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import HostError
from _mcast.net.wire import pcap

pytest_plugins = ["pytester"]

SCENARIO = """\
scenario: Two nodes
source: a test
duration: 5s
speed: 5
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {video: {group: 239.1.2.3, senders: n1}}
expect: [{deliver: video, result: all}]
"""
TEST = """
import sys
import pytest

SEND = "import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', ('239.1.2.3', 9))"

@pytest.mark.mcast_lab("two.scenario.yaml")
def test_send(mcast_lab):
    mcast_lab.nodes["n1"].run(sys.executable, "-c", SEND)
"""
GROUP_MAC = bytes.fromhex("01005e010203")
CACHE_HOME = os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
"""The cache that contains the kernel. ``pytester`` replaces the home directory."""


@pytest.fixture
def project(pytester):
    (pytester.path / "two.scenario.yaml").write_text(SCENARIO)
    (pytester.path / "test_own.py").write_text(TEST)
    return pytester


@pytest.mark.lab
@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_scenario_item_and_fixture_write_captures(project, backend, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", CACHE_HOME)
    try:
        NetnsBackend().check_host() if backend == "netns" else cache.find()
    except HostError as error:
        pytest.skip(str(error))

    result = project.runpytest(
        f"--harness-backend={backend}", "--harness-pcap=sw1:p1", "--harness-pcap=sw1:p2"
    )

    result.assert_outcomes(passed=2)
    files = list(project.path.glob(".harness/**/*.pcap"))
    assert sorted(file.name for file in files) == ["sw1-p1.pcap"] * 2 + ["sw1-p2.pcap"] * 2
    for file in files:
        with file.open("rb") as opened:
            assert any(captured.frame.startswith(GROUP_MAC) for captured in pcap.read(opened)), file


def test_unknown_port_fails_the_tests_without_a_lab(project):
    result = project.runpytest("--harness-backend=netns", "--harness-pcap=sw1:p7")

    result.assert_outcomes(failed=1, errors=1)
    assert "sw1:p7" in result.stdout.str()
    assert not list(project.path.glob(".harness/**/run.jsonl"))


@pytest.mark.parametrize(
    "options", [("--harness-pcap=sw1",), ("--harness-pcap=sw1:p1", "--harness-backend=model")]
)
def test_malformed_port_or_backend_without_lab_is_a_usage_error(project, options):
    assert project.runpytest(*options).ret == pytest.ExitCode.USAGE_ERROR
