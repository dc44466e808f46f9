"""The report of a failure names the kernel features that its programs may need and that this host lacks."""

from dataclasses import replace

import pytest

from _mcast.engine.runner import kernel_features
from multicast_harness import open_lab, run_scenario

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: A router with a program
duration: 1s
network:
  switches: {sw: {count: 2, profile: unmanaged}}
  nodes: {n1: {on: sw1}, n2: {on: sw2}}
  routers: {r1: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}}}
"""
MISSING = "does not support"


@pytest.fixture
def file(tmp_path, monkeypatch):
    """Make multicast routing fail and bonding work on every kernel."""
    routing = replace(kernel_features.MULTICAST_ROUTING, command="ip link set absent0 up")
    bonding = replace(kernel_features.BONDING, command="ip link set v0 up")
    monkeypatch.setattr(kernel_features, "MULTICAST_ROUTING", routing)
    monkeypatch.setattr(kernel_features, "FEATURES", (bonding, routing))
    path = tmp_path / "a.scenario.yaml"
    path.write_text(SCENARIO)
    return path


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_lab_names_a_missing_feature_only_if_a_program_may_need_it(file, backend, request):
    if backend == "virtual":
        request.getfixturevalue("kernel")
    with open_lab(file, backend=backend, folder=file.parent) as lab:
        lab.routers["r1"].run("echo", "bond")
        assert MISSING not in lab.describe()
        lab.routers["r1"].run("echo", "/usr/lib/frr/pimd")
        assert ("CONFIG_IP_MROUTE" in lab.describe()) is (backend == "netns")


@pytest.mark.parametrize(
    ("group", "result", "is_named"),
    [("239.1.2.3", "all", True), ("239.1.2.3", "none", False), ("224.0.0.251", "all", False)],
    ids=["failed", "passed", "link-local"],
)
def test_scenario_names_missing_multicast_routing_if_it_fails(file, group, result, is_named):
    file.write_text(
        f"{SCENARIO}programs: {{daemon: {{on: r1, run: [sleep, '60']}}}}\n"
        f"traffic: {{s: {{group: {group}, senders: n1, receivers: n2, ttl: 3, rate: 10/s}}}}\n"
        f"expect: [{{deliver: s, result: {result}}}]\n"
    )
    outcome = run_scenario(file, backend="netns", folder=file.parent, allow_programs=True, retry=False)
    assert any("CONFIG_IP_MROUTE" in remark for remark in outcome.remarks) is is_named
