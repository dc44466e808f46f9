"""A variant with "fixes" is merged onto the fault that it names."""

import pytest

from _mcast.errors import ScenarioError
from _mcast.plan.build import build, build_all
from _mcast.scenario.loader import load
from support.scenarios.missing_querier import DELIVERS, FAULT, STOPS, write_scenario

PULLED = {
    **FAULT,
    "about": "A cable is pulled.",
    "duration": "300s",
    "network": {"nodes": {"n3": {"mtu": 1400}}},
    "timeline": [{"at": "10s", "name": "pulled", "link_down": "n3"}],
}
REPAIR = {
    "fixes": "pulled",
    "timeline": [{"at": "pulled + 5s", "link_up": "n3"}],
    "expect": [{**DELIVERS, "from": "20s"}],
}


def test_fix_inherits_the_settings_and_steps_but_not_the_expectations_or_description(tmp_path):
    early = {**DELIVERS, "until": "5s"}
    path = write_scenario(
        tmp_path, expect=[early], variants={"repair": REPAIR, "pulled": PULLED, "other": FAULT}
    )
    fix = load(path).variant("repair")
    plan = build(fix)
    assert (fix.role, fix.about, [fault.name for fault in fix.faults]) == ("fix", "", ["pulled"])
    assert (plan.duration_s, plan.host("n3").mtu) == (300, 1400)
    assert [step.action for step in fix.scenario.timeline] == ["link_down", "link_up"]
    assert [(item.subject.from_s, item.subject.until_s) for item in plan.expectations] == [(0, 5), (20, 300)]


def test_null_removes_a_setting_of_the_fault(tmp_path):
    repair = {**REPAIR, "network": {"nodes": {"n3": {"mtu": None}}}}
    path = write_scenario(tmp_path, variants={"pulled": PULLED, "repair": repair})
    assert build(load(path).variant("repair")).host("n3").mtu == 1500


@pytest.mark.parametrize(
    ("variants", "text"),
    [
        ({"pulled": PULLED, "repair": {**REPAIR, "fixes": "puled"}}, "fixes: puled"),
        ({"pulled": {**PULLED, "role": None}, "repair": REPAIR}, "fixes: pulled"),
        ({"pulled": PULLED, "repair": {**REPAIR, "fixes": "repair"}}, "fixes: repair"),
        ({"pulled": PULLED, "repair": {**REPAIR, "role": "fault"}}, "role: fault"),
        ({"pulled": PULLED, "repair": {**REPAIR, "fixes": ["pulled"]}}, "- pulled"),
    ],
    ids=["unknown", "no-role", "itself", "other-role", "list"],
)
def test_invalid_link_gives_one_error_at_its_line(tmp_path, variants, text):
    path = write_scenario(tmp_path, variants=variants)
    with pytest.raises(ScenarioError) as raised:
        build_all(path)
    lines = path.read_text().splitlines()
    assert [lines[problem.line - 1].strip() for problem in raised.value.problems] == [text]


def test_key_is_rejected_outside_a_variant(tmp_path):
    with pytest.raises(ScenarioError):
        load(write_scenario(tmp_path, fixes="base", expect=[STOPS]))
