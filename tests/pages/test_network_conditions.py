"""The diagram of a run shows the state of devices and links at each time."""

import json
import re
from functools import cache
from pathlib import Path

import pytest
from selenium.webdriver.common.by import By

from _mcast.analysis.observations.model import NodeBooted, NodeReset, PortState
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.reporting.html.masking import Mask
from _mcast.reporting.html.picture import lay_out_run
from _mcast.reporting.html.report import render_run_page
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.scenario.loader import load
from tests.pages.page_elements import Elements, written_by_others

pytestmark = pytest.mark.xdist_group("browser")

BOND = """\
scenario: A bond survives the loss of a switch
duration: 30s
network:
  switches: {sw: {count: 2, profile: cisco-nxos}}
  links: [[sw1, sw2]]
  nodes: {n: {count: 3, bond: {mode: active-backup, on: [sw1, sw2]}}}
traffic:
  pve: {corosync: all, transport: knet}
timeline: [{at: 10s, power_off: sw1}]
variants:
  single-homed:
    role: fault
    network: {nodes: {n3: {bond: null, on: sw1}}}
    expect: [{cluster: pve, at: 29s, ring: split}]
  bonded:
    expect: [{cluster: pve, at: 29s, ring: whole}]
"""
TREE = """\
scenario: A ring of switches
duration: 100s
network:
  spanning_tree: {root: sw1, change_over: 10s}
  switches: {sw: {count: 3, profile: class-d}}
  nodes:
    n: {count: 3, on: [sw1, sw2, sw3]}
    b: {bond: {mode: 802.3ad, on: [sw1, sw1]}}
  links: [[sw1, sw2], [sw2, sw3], [sw1, sw3]]
traffic:
  s: {group: 239.1.1.1, rate: 1/s}
timeline:
  - {at: 10s, link_down: [sw2, sw3]}
  - {at: 15s, link_up: [sw2, sw3]}
  - {at: 20s, link_down: [sw1, sw2]}
  - {at: 40s, link_up: [sw1, sw2]}
  - {at: 60s, link_down: ["b:eno2", sw1]}
  - {at: 60s, silence: {between: [n1, sw1]}}
  - {at: 60s, crash: n3}
  - {at: 70s, link_up: ["b:eno2", sw1]}
  - {at: 70s, restore: {between: [n1, sw1]}}
  - {at: 70s, boot: n3}
  - {at: 80s, power_off: sw3}
  - {at: 85s, power_on: sw3}
expect: [{deliver: s, from: 5s, result: all}]
"""


@cache
def predicted(text, variant=0):
    plan = build(load(Path("conditions.scenario.yaml"), text=text).variants[variant])
    return plan, predict(plan)


def shown(text, variant=0, extra_records=()):
    plan, prediction = predicted(text, variant)
    story = build_timeline(plan, (*prediction.records, *extra_records), prediction.outcome.verdicts)
    return story, lay_out_run(story, plan)


def labels_at(run, at_s):
    """Return the labels in a page's data, keyed by a device or by the sorted ends of a link."""
    picture = run[1]
    (data,) = json.loads(re.search(r'id="data">(.*?)</script>', render_run_page(*run), re.DOTALL)[1])
    labels = {}
    for number, is_link, _, label, from_s, until_s in data["conditions"]:
        if from_s <= at_s < until_s:
            ends = (picture.lines[number].a, picture.lines[number].b) if is_link else ()
            labels["-".join(sorted(ends)) or picture.boxes[number].name] = label
    return labels


@pytest.mark.parametrize(
    ("at_s", "expected"),
    [
        (5, {"sw2-sw3": "blocked"}),
        (12, {"sw2-sw3": "down"}),
        (25, {"sw1-sw2": "down", "sw2-sw3": "blocked"}),
        (35, {"sw1-sw2": "down"}),
        (45, {"sw1-sw2": "blocked", "sw2-sw3": "blocked"}),
        (65, {"sw2-sw3": "blocked", "b-sw1": "eno2 down", "n1-sw1": "silent", "n3": "off", "n3-sw3": "down"}),
        (79, {"sw2-sw3": "blocked"}),
        (82, {"sw3": "off", "sw1-sw3": "down", "sw2-sw3": "down", "n3-sw3": "down"}),
        (99, {"sw2-sw3": "blocked"}),
    ],
)
def test_conditions_follow_the_timeline_and_the_spanning_tree(at_s, expected):
    assert labels_at(shown(TREE), at_s) == expected


def test_link_that_is_moved_by_a_configure_step_is_marked_before_the_step():
    move = "timeline:\n  - {at: 5s, configure: {nodes: {n1: {on: sw2}}}}\n"
    text = (
        TREE.partition("timeline:")[0].replace("n: {count: 3, on: [sw1, sw2, sw3]}", "n1: {on: sw1}") + move
    )
    plan, prediction = predicted(text)
    story = build_timeline(plan, prediction.records, ())
    run = story, lay_out_run(story, plan.network_at(10))

    assert labels_at(run, 2)["n1-sw2"] == "reconfigured"
    assert "n1-sw2" not in labels_at(run, 50)


def test_recorded_reset_shows_the_node_as_fenced_until_it_boots():
    records = (NodeReset(at_s=2, host="n3", cause="watchdog"), NodeBooted(at_s=4, host="n3"))
    run = shown(BOND, 0, records)

    assert labels_at(run, 3)["n3"] == "fenced"
    assert "n3" not in labels_at(run, 5)


def test_active_member_follows_the_recorded_failover_of_a_kernel_bond():
    run = shown(BOND, 1, (PortState(at_s=3, port="n1.bond", state="forwarding", member="eno2"),))

    labels = labels_at(run, 5)
    assert (labels["n1-sw1"], labels["n1-sw2"]) == ("standby", "active")
    assert (labels["n2-sw1"], labels["n2-sw2"]) == ("active", "standby")


def test_cause_names_the_node_that_depends_on_the_switch_without_power():
    assert "only link of n3 leads to sw1" in shown(BOND, 0)[0].summary.cause


def test_healthy_unicast_cluster_has_no_cause_and_no_snooping_state():
    story, picture = shown(BOND, 1)

    assert "<dt>Cause</dt>" not in render_run_page(story, picture)
    assert story.known == ()
    assert {event.kind.value for event in story.events} == {"step", "cluster"}
    assert shown(TREE)[0].known


def test_conditions_are_masked_and_stay_text():
    run = shown(TREE)
    story, plan = run[0], predicted(TREE, 0)[0]
    mask = Mask()
    mask.learn(plan)
    masked = mask.data(story), lay_out_run(mask.data(story), mask.data(plan))

    assert not re.search(r"\b(sw|n)[123]\b", render_run_page(*masked))
    assert labels_at(masked, 82)["switch-3"] == "off"
    assert Elements(render_run_page(*written_by_others(run))).found == Elements(render_run_page(*run)).found


def test_slider_shows_the_failover_of_a_passed_run_without_an_alert(opened):
    browser = opened(render_run_page(*shown(BOND, 1), before=shown(BOND, 0)))

    def states_at(at_s):
        script = "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('input'))"
        browser.execute_script(script, browser.find_element(By.ID, "moment"), at_s)
        return sorted(
            label.text
            for label in browser.find_elements(By.CSS_SELECTOR, "[data-run='1'] .state")
            if label.text
        )

    assert browser.find_elements(By.CSS_SELECTOR, ".network .stopped")
    assert states_at(5) == 3 * ["active"] + 3 * ["standby"]
    assert not browser.find_elements(By.CSS_SELECTOR, ".network .stopped")
    assert states_at(10.5) == 3 * ["active"] + 4 * ["down"] + ["off"]
    assert not browser.find_elements(By.CSS_SELECTOR, "button.wrong")
    assert not re.search("querier|unexpected|router port", browser.find_element(By.TAG_NAME, "main").text)
    assert browser.find_element(By.CSS_SELECTOR, "[data-run='1'] .hearing").text.startswith("Of 3 receivers")
