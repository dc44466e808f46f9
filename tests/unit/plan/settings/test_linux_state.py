"""Planning the native commands and the files of hosts."""

from pathlib import Path

import pytest

from _mcast.engine.model.limits import refusals
from _mcast.engine.runner import plan_file
from _mcast.engine.runner.scenario_copy import scenario_copy
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.serialize.text import digest
from _mcast.plan.types.model import Plan


def scenario(node: str = "", step: str = "") -> str:
    return f"""\
scenario: Linux hosts
source: a test
network:
  switches: {{sw1: {{profile: linux-bridge}}}}
  nodes: {{n: {{count: 2, on: sw1, {node}}}}}
traffic: {{one: {{group: 239.192.0.1}}, ping: {{omping: n}}}}
timeline: [{step and f"{{at: 1s, linux: {step}}}"}]
expect: [{{deliver: one, result: all, until: 2s}}]
"""


def plan_of(node: str = "", step: str = "") -> Plan:
    return build_all(Path("hosts.scenario.yaml"), text=scenario(node, step))[0]


@pytest.mark.parametrize(
    ("node", "step", "hosts"),
    [
        ("linux: {managed: off}", "", "n1, n2"),
        ("linux: {files: {/etc/gai.conf: ''}}", "", "n1, n2"),
        ("", "{node: n2, commands: [ip link set eth0 down]}", "n2"),
        ("", "{node: n, commands: [ip link set eth0 down]}", "n1, n2"),
    ],
)
def test_model_rejects_linux_state(node: str, step: str, hosts: str) -> None:
    (refusal,) = refusals(plan_of(node, step))
    assert f"files of {hosts}; run the scenario in a lab" in refusal


@pytest.mark.parametrize(
    ("node", "step", "message"),
    [
        ("linux: {commands: [ip netns add a]}", "", '5:.*"ip netns" is not allowed'),
        ("", "{node: n1, commands: [{run: nft -f -, input: include a}]}", "7:.*reads another file"),
        ("", "{node: n9, commands: [ip link]}", "n9"),
        ("", "{node: n1}", "changes nothing"),
        ("", "{node: n1, files: {/etc/hosts: a}}", "only once"),
        ("linux: {files: {/etc/ld.so.preload: a}}", "", "is not allowed"),
        ("linux: {files: {/etc/corosync/../profile: a}}", "", "is not allowed"),
        ("igmp_version: 2, linux: {managed: off}", "", "has no effect"),
    ],
)
def test_invalid_linux_state_is_an_error(node: str, step: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=message):
        plan_of(node, step)


def test_stored_plan_keeps_commands(tmp_path: Path) -> None:
    plan = plan_of("linux: {managed: off, commands: [ip link]}", "{node: n1, commands: [ip rule]}")
    (tmp_path / "plan.json").write_text(plan_file.dump(plan), encoding="utf-8")

    assert plan_file.load(tmp_path / "plan.json") == plan
    assert digest(plan) != digest(plan_of("linux: {managed: off}", "{node: n1, commands: [ip rule]}"))


def test_run_folder_contains_no_secrets_of_files(tmp_path: Path) -> None:
    node = 'linux: {files: {/etc/corosync/authkey: sesame, /etc/keepalived/k.conf: "auth_pass sesame"}}'
    (tmp_path / "a.scenario.yaml").write_text(scenario(node), encoding="utf-8")

    for stored in (plan_file.dump(plan_of(node)), scenario_copy(tmp_path / "a.scenario.yaml").decode()):
        assert "auth_pass" in stored
        assert "sesame" not in stored
