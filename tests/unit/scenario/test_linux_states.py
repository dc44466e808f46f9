"""Named Linux states, which nodes, routers and steps include."""

from pathlib import Path

import pytest

from _mcast.engine.runner.scenario_copy import scenario_copy
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.live_steps import LiveScenario
from _mcast.scenario.loader import load

FILE = Path("states.scenario.yaml")
SCENARIO = """\
scenario: Named states
source: a test
duration: 2s
network:
  switches: {sw1: {profile: class-d}}
  nodes:
    n1: {on: sw1, linux: {state: [first, second], commands: [ip rule], files: {/etc/hosts: own}}}
  routers:
    r1: {on: sw1, linux: {state: first}}
timeline:
  - {at: 1s, linux: {node: n1, state: second}}
variants:
  both: {}
  one: {network: {nodes: {n1: {linux: {state: second}}}}}
linux_states:
  first:
    commands: [ip link]
    files: {/etc/hosts: first, /etc/hostname: first, /etc/gai.conf: first}
  second:
    commands: [ip route]
    files: {/etc/hostname: second}
"""


def commands(owner):
    return [(str(command), int(command.line.rpartition(":")[2])) for command in owner.commands]


def test_states_precede_own_content_and_keep_their_lines():
    both, one = build_all(FILE, text=SCENARIO)
    assert commands(both.host("n1")) == [("ip link", 17), ("ip route", 20), ("ip rule", 7)]
    files = {"/etc/hosts": "own", "/etc/hostname": "second", "/etc/gai.conf": "first"}
    assert dict(both.host("n1").files) == files
    assert commands(both.host("r1")) == [("ip link", 17)]
    assert commands(both.actions[0]) == [("ip route", 20)]
    assert commands(one.host("n1")) == [("ip route", 20), ("ip rule", 7)]


def test_step_in_a_running_lab_can_name_a_state():
    live = LiveScenario(variant=load(FILE, text=SCENARIO).variants[0], at_rest=True)
    plan = live.with_steps(["linux: {node: n1, state: first}"], 5.0, live.plan()).plan()
    assert commands(plan.actions[-1]) == [("ip link", 17)]
    assert len(plan.host("n1").commands) == 3


@pytest.mark.parametrize(
    ("old", "new", "line", "quoted"),
    [
        ("n1, state: second", "n1, state: secnd", 11, '"second"'),
        ("{state: first}", "{state: {first: on}}", 9, ""),
        ("{state: first}", "{state: [[first]]}", 9, ""),
        ("{state: first}", "{state: first, commands: ip link}", 9, ""),
        ("[ip route]", "[reboot]", 20, '"reboot"'),
        ("[ip route]", "ip route", 20, ""),
        ("{/etc/hostname: second}", "{/etc/shadow: second}", 21, "/etc/shadow"),
        ("commands: [ip route]", "state: first", 20, '"state"'),
    ],
)
def test_error_points_to_the_invalid_line(old, new, line, quoted):
    with pytest.raises(ScenarioError) as raised:
        build_all(FILE, text=SCENARIO.replace(old, new))
    assert {problem.line for problem in raised.value.problems} == {line}
    assert quoted in raised.value.problems[0].message


def test_copy_in_the_run_folder_omits_the_key_in_a_state(tmp_path):
    file = tmp_path / FILE
    file.write_text(SCENARIO.replace("/etc/hostname: second", "/etc/corosync/authkey: s3cr3t"))
    assert b"s3cr3t" not in scenario_copy(file)
