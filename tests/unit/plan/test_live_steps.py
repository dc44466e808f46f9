from pathlib import Path

import pytest

from _mcast.name_matching import UnknownNameError
from _mcast.plan.live_steps import LiveScenario, StepError, all_link_ends
from _mcast.plan.types.model import ActionKind
from _mcast.scenario.loader import load

SCENARIO = """\
scenario: Two switches with a spanning tree
source: a test
duration: 60s
network:
  spanning_tree: on
  switches:
    sw: {count: 3, profile: juniper-ex}
  nodes: {n: {count: 3, on: sw1}}
  routers: {rt: {on: sw1, querier: on}}
  links: [[sw1, sw2], [sw2, sw3], [sw3, sw1]]
traffic:
  totem: {group: 239.192.3.20, rate: 1/s, start: 5s, stop: later + 10s}
  asked: {omping: all}
timeline:
  - {at: 20s, name: later, link_down: [sw1, sw2]}
expect:
  - {deliver: totem, from: later, result: all}
"""


@pytest.fixture
def scenario(tmp_path: Path) -> LiveScenario:
    file = tmp_path / "a.scenario.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    return LiveScenario(variant=load(file).variants[0], at_rest=True)


def changed(scenario: LiveScenario, *steps: str, at_s: float = 100.0) -> list[tuple[float, str]]:
    plan = scenario.with_steps(steps, at_s, scenario.plan()).plan()
    return [(action.at_s, action.text) for action in plan.actions]


def test_idle_scenario_has_no_actions_or_tools(scenario: LiveScenario) -> None:
    plan = scenario.plan()

    assert not plan.actions
    assert not plan.tools
    assert [(stream.name, stream.start_s) for stream in plan.streams] == [("totem", 0.0)]


@pytest.mark.parametrize(
    ("step", "text"),
    [
        ("sw1.querier=on", "sw1: querier on"),
        ("sw1.fast_leave = on", "sw1: fast leave on"),
        ("rt.querier=off", "rt: querier off"),
        ("stop_querier=rt", "rt: querier off"),
        ("link_down=n3", "link n3 - sw1:p3 down"),
        ("link_down: n3", "link n3 - sw1:p3 down"),
        ("{restart_switch: sw2}", "restart sw2"),
        ("leave: {node: n1, stream: totem}", "n1 leaves totem"),
    ],
)
def test_step_accepts_short_form_or_timeline_syntax(scenario: LiveScenario, step: str, text: str) -> None:
    assert changed(scenario, step) == [(100.0, text)]


def test_follow_up_actions_of_step_are_planned(scenario: LiveScenario) -> None:
    first, *later = changed(scenario, "link_down=[sw1, sw2]")

    assert first[0] == 100.0
    assert later
    assert all(at_s > 100.0 for at_s, _ in later)


def test_steps_accumulate_and_are_formatted_as_timeline(scenario: LiveScenario) -> None:
    plan = scenario.plan()
    pulled = scenario.with_steps(("link_down=n3",), 100.25, plan)
    with pytest.raises(StepError, match="restore"):
        pulled.with_steps(("restore: {between: [n1, sw1]}",), 101.0, plan).plan()
    mended = pulled.with_steps(("link_up=n3",), 101.0, plan)

    assert [action.kind for action in mended.plan().actions] == [ActionKind.LINK_DOWN, ActionKind.LINK_UP]
    assert mended.text() == "  - {at: 100.25s, link_down: n3}\n  - {at: 101s, link_up: n3}\n"


@pytest.mark.parametrize(
    ("step", "told"),
    [
        ("sw1.querrier=on", 'sw1.querrier=on: unknown key "querrier"; did you mean "querier"?'),
        ("lnk_down=n3", 'did you mean "link_down"?'),
        ("link_down: n9", 'unknown device "n9"'),
        ("link_down: [n3", 'is missing a "," or its closing "]"'),
        (
            "n1.mtu=1400",
            (
                "n1.mtu: n1 is not a switch; use a setting such as sw1.querier=on, or a timeline step such "
                "as 'link_down: n3'"
            ),
        ),
        (
            "{at: 5s, link_down: n3}",
            '{at: 5s, link_down: n3}: the step is applied immediately, so it cannot have a time; remove "at"',
        ),
        ("querier", "use a setting such as sw1.querier=on"),
    ],
)
def test_step_error_does_not_refer_to_scenario_file(scenario: LiveScenario, step: str, told: str) -> None:
    with pytest.raises(StepError) as caught:
        changed(scenario, step)
    assert told in str(caught.value)
    assert "a.scenario.yaml" not in str(caught.value)


def test_ambiguous_device_error_lists_candidates(scenario: LiveScenario) -> None:
    with pytest.raises(UnknownNameError, match="sw1, sw2, sw3"):
        changed(scenario, "sw.querier=on")


def test_live_delay_step_makes_only_its_link_relayed(scenario: LiveScenario) -> None:
    delayed = LiveScenario(variant=scenario.variant, at_rest=True)
    plan = delayed.with_steps(("impair: {between: [n1, sw1], delay: 1s}",), 1.0, scenario.plan()).plan()

    assert plan.relayed
    assert set(plan.relayed) < set(all_link_ends(plan))
