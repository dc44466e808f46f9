"""The installed corosync runs from Debian images, and shares its sandbox with the node's programs."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from multicast_harness import run_scenario

pytestmark = [
    pytest.mark.lab,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("corosync", "mmdebstrap"))),
        reason="corosync or mmdebstrap is not installed; fix: apt-get install corosync mmdebstrap",
    ),
]
EXAMPLES = Path(__file__).parents[3] / "examples/images"
CLUSTER = """\
scenario: One node has an image
source: a test
duration: 12s
images: {new: {debian: trixie, packages: [corosync]}}
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n1: {on: sw1, image: new}, n2: {on: sw1}}
"""


def run(scenario, folder):
    return run_scenario(scenario, backend="virtual", folder=folder, allow_programs=True)


def test_rolling_upgrade_changes_the_version_and_is_repeatable(tmp_path):
    records = []
    for name in ("a", "b"):
        outcome = run(f"{EXAMPLES}/upgrade.scenario.yaml::knet", tmp_path / name)
        assert outcome.exit_code == ExitCode.PASSED
        records.append((outcome.folder / "run.jsonl").read_text().splitlines()[1:-1])
    assert records[0] == records[1]
    for node in ("n1", "n2", "n3"):
        log = (outcome.folder / f"ring-{node}.txt").read_text()
        assert re.findall(r"Engine (\S+) starting up", log) == ["3.1.7", "3.1.9"]


@pytest.mark.parametrize("variant", ["before-upgrade", "upgraded", "longer-token"])
def test_example_of_a_version_dependent_fault_passes(tmp_path, variant):
    assert run(f"{EXAMPLES}/short-token.scenario.yaml::{variant}", tmp_path).exit_code == ExitCode.PASSED


def test_programs_reach_the_corosync_of_their_node(tmp_path):
    text = """\
traffic: {ring: {corosync: all, transport: knet, tool: system}}
programs: {status: {run: [/usr/sbin/corosync-cfgtool, -s], autostart: false, may_exit: true}}
timeline: [{at: 8s, reload_corosync: n1}, {at: 9s, start_program: status}]
expect:
  - {prints: status, on: n1, line: '2:\\s+connected'}
  - {prints: status, on: n2, line: '1:\\s+connected'}
  - {cluster: ring, at: 11s, ring: whole}
"""
    (tmp_path / "a.scenario.yaml").write_text(CLUSTER + text)
    assert run(tmp_path / "a.scenario.yaml", tmp_path).exit_code == ExitCode.PASSED


def test_corosync_that_exits_in_an_image_does_not_satisfy_an_expected_fault(tmp_path):
    text = """\
traffic: {ring: {corosync: all, transport: knet, tool: system, token: 300ms}}
expect: [{cluster: ring, at: 11s, quorate: none}]
"""
    (tmp_path / "a.scenario.yaml").write_text(CLUSTER + text)
    outcome = run(tmp_path / "a.scenario.yaml", tmp_path)
    assert outcome.fault
    assert outcome.exit_code != ExitCode.PASSED
