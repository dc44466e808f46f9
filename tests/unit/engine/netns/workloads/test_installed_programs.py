"""How installed tools are called, and what is said where they are missing."""

import textwrap
from dataclasses import replace

import pytest

from _mcast.config.cluster import Transport
from _mcast.engine.common.host_programs import ProgramRole
from _mcast.engine.netns.workloads import installed_programs
from _mcast.engine.netns.workloads.installed_programs import check_tools, command_line
from _mcast.errors import HostError
from _mcast.plan.build import build_all
from _mcast.plan.types.implementations import Made
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from support.scenarios.probe_tools import probe_tool

SCENARIO = """\
scenario: tools
source: made up
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {one: {group: 239.1.1.1, rate: 1/s}}
expect: [{deliver: one, result: all}]
"""


@pytest.fixture
def plan(tmp_path):
    path = tmp_path / "tools.scenario.yaml"
    path.write_text(textwrap.dedent(SCENARIO), encoding="utf-8")
    (built,) = build_all(path)
    return built


def tool(kind=PlanOmping, **changes):
    return probe_tool(kind, {"made": Made.SYSTEM, "start_s": 1.0, "stop_s": 10.5}, **changes)


ASKING = {"hosts": ("n2",), "server": "n1"}


@pytest.mark.parametrize(
    ("settings", "role", "words"),
    [
        (ASKING | {"kind": PlanAsmping}, ProgramRole.SERVER, "ssmpingd"),
        (
            ASKING | {"kind": PlanAsmping, "count": 3, "size": 900},
            ProgramRole.CLIENT,
            "asmping -4 -I eth0 -c 3 -s 900 239.192.77.1 {n1}",
        ),
        (ASKING | {"kind": PlanSsmping}, ProgramRole.CLIENT, "ssmping -4 -I eth0 {n1}"),
        (
            {"kind": PlanMcfirst, "hosts": ("n3",), "port": 5405, "count": 2, "source": "n1"},
            ProgramRole.LISTENER,
            "mcfirst -4 -I eth0 -c 2 -t 9 {n1} 239.192.77.1 5405",
        ),
        (
            {"count": 10000, "period_s": 0.001, "port": 4500, "mode": "ssm"},
            ProgramRole.CLIENT,
            "omping -4 -F -i 0.001 -t 64 -M ssm -c 10000 -m 239.192.77.1 -p 4500 {n1} {n2} {n3}",
        ),
        ({"mode": "ipbc"}, ProgramRole.CLIENT, "omping -4 -F -i 1 -t 64 -M ipbc -p 4321 {n1} {n2} {n3}"),
    ],
)
def test_command_line_is_built_for_each_tool_and_role(plan, settings, role, words):
    addresses = {name: str(plan.host(name).address) for name in ("n1", "n2", "n3")}
    assert command_line(plan, tool(**settings), role) == tuple(words.format(**addresses).split())


@pytest.mark.parametrize(
    ("missing", "settings", "cure"),
    [
        ("asmping", ASKING | {"kind": PlanAsmping}, "apt-get install ssmping"),
        ("ssmpingd", ASKING | {"kind": PlanAsmping}, "apt-get install ssmping"),
        ("setpriv", {"kind": PlanMcfirst, "port": 5405}, "apt-get install util-linux"),
        ("omping", {}, "set tool: native"),
    ],
)
def test_missing_program_error_includes_hint(plan, monkeypatch, missing, settings, cure):
    monkeypatch.setattr(
        installed_programs, "find_tool", lambda name: None if name == missing else f"/usr/bin/{name}"
    )
    with pytest.raises(HostError) as caught:
        check_tools(replace(plan, tools=(tool(**settings),)))
    assert caught.value.missing == f"probe (tool: system) requires {missing}, which is not installed"
    assert cure in caught.value.cure


def test_native_tools_need_no_program(plan, monkeypatch):
    monkeypatch.setattr(installed_programs, "find_tool", lambda name: None)
    check_tools(replace(plan, tools=(tool(made=Made.NATIVE),)))


BUILT = """\
#!/bin/sh
echo "Corosync Cluster Engine, version '3.1.9'"
echo "Built-in features: {features}"
"""


@pytest.mark.parametrize(
    ("features", "transport", "lacking"),
    [
        ("dbus systemd xmlconf snmp", Transport.UDP, ""),
        ("systemd without_udpu", Transport.KNET, ""),
        ("systemd without_udpu", Transport.UDP, "the installed corosync was built without the udp transport"),
        (
            "systemd without_udpu",
            Transport.UDPU,
            "the installed corosync was built without the udpu transport",
        ),
    ],
)
def test_corosync_without_required_transport_is_reported_before_lab_starts(
    plan, tmp_path, monkeypatch, features, transport, lacking
):
    corosync = tmp_path / "corosync"
    corosync.write_text(BUILT.format(features=features), encoding="utf-8")
    corosync.chmod(0o755)
    monkeypatch.setattr(installed_programs, "find_tool", lambda name: str(tmp_path / name))
    ring = replace(plan, tools=(tool(kind=PlanCorosync, transport=transport),))
    if not lacking:
        check_tools(ring)
        return
    with pytest.raises(HostError) as caught:
        check_tools(ring)
    assert caught.value.missing == f"probe (tool: system) cannot run: {lacking}"
    assert caught.value.cure == "set tool: native"
