"""A plain scenario loads no cluster, firewall or report code, and its lab imports nothing while it runs."""

import subprocess
import sys
from pathlib import Path

import pytest

INTERNAL = "_mcast"
SCENARIO = """\
scenario: A switch without a querier forgets its members
duration: 280s
speed: 100
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
variants:
  as-shipped:
    role: fault
    expect: [{stops: totem, between: [240s, 275s]}]
  querier-on:
    fixes: as-shipped
    network: {switches: {sw1: {querier: on}}}
    expect: [{deliver: totem, result: all}]
"""
LOGGING_PYTEST = """\
import sys, traceback, pytest

class ImportLog:
    def find_spec(self, name, *_):
        callers = {frame.f_code.co_qualname for frame, _ in traceback.walk_stack(sys._getframe())}
        with open("imports", "a") as log:
            print(name, "late" if callers & {"Lab.settle", "Lab.run_timeline"} else "early", file=log)

sys.meta_path.insert(0, ImportLog())
sys.exit(pytest.main(["-p", "_mcast.pytest_plugin", "--harness-require"]))
"""
"""Runs pytest, and logs the imports of its process and of the labs, which inherit the finder."""
UNNEEDED = (
    "config.cluster",
    "plan.workloads.corosync",
    "plan.workloads.tool_kinds",
    "scenario.cluster_config",
    "net.protocols.totem",
    "net.protocols.knet",
    "net.protocols.quorum",
    "net.protocols.probes.program",
    "net.protocols.firewall.loading",
    "engine.netns.workloads.probes",
    "engine.netns.boot",
    "engine.images.containers",
    "analysis.comparison.compare",
    "reporting.html",
    "secrets",
)


@pytest.mark.lab
@pytest.mark.slow
def test_plain_scenario_loads_only_the_simulator_core(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "plain.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")

    ran = subprocess.run(
        [sys.executable, "-c", LOGGING_PYTEST],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
        timeout=300,
    )

    assert ran.returncode == 0, ran.stdout + ran.stderr
    imports = dict(map(str.split, (tmp_path / "imports").read_text(encoding="utf-8").splitlines()))
    assert f"{INTERNAL}.engine.netns.lab" in imports
    assert not imports.keys() & {
        "_mcast_site",
        "networkx",
        "rich",
        "jinja2",
        *(f"{INTERNAL}.{name}" for name in UNNEEDED),
    }
    assert [name for name, time in imports.items() if time == "late"] == []
