"""A booted node cannot change its host, and leaves no cgroups. The kernel for virtual time is the host."""

import json
import sys

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from multicast_harness import open_lab
from support.fakes.runnable_images import program_layer, write_root
from tests.lab.backends import booted_stand_in

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("booted-protection")]
NETWORK = """\
scenario: A stand-in for the host
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {host: {on: sw1}}
"""


@pytest.fixture(scope="module")
def results(tmp_path_factory):
    try:
        cache.release(cache.find())
    except HostError as error:
        pytest.skip(str(error))
    folder = tmp_path_factory.mktemp("booted")
    root = write_root(folder / "root", program_layer("sh", "sleep", "mkdir", "mknod", "date", "mount"))
    (folder / "a.scenario.yaml").write_text(NETWORK)
    with open_lab(
        "a.scenario.yaml", backend="virtual", directory=folder, folder=folder, allow_host_control=True
    ) as lab:
        finished = lab.nodes["host"].run(sys.executable, booted_stand_in.__file__, root, within=120)
    return json.loads(finished.stdout)


def test_every_attempt_succeeds_outside_a_booted_node(results):
    assert results["allowed"]["control"] == list(booted_stand_in.ATTEMPTS)


@pytest.mark.parametrize("process", ["init", "program", "exec"])
def test_booted_node_changes_only_its_own_settings(results, process):
    assert results["allowed"][process] == ["network sysctl", "interface", "cgroup"]


def test_link_in_the_files_of_a_node_does_not_lead_to_the_host(results):
    assert not results["escaped"]


def test_cgroups_end_with_the_process_of_the_lab(results):
    assert results["after close"] == 0
    assert results["interrupted"] == results["lab killed"] == [1, 0, 0]


def test_next_lab_removes_the_cgroups_if_all_processes_were_killed(results):
    assert results["all killed"] == [1, 1, 0]
