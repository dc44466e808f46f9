"""A pass reports the events in a cluster that its expectations have missed."""

import pytest

from _mcast.plan.build import build_variants
from _mcast.review.checks import preview
from multicast_harness import predict

SCENARIO = """\
scenario: a cluster
speed: 20
duration: {duration}s
network:
  switches: {{sw1: {{profile: {profile}}}}}
  nodes: {{n: {{count: 3, on: sw1}}, other: {{on: sw1}}}}
traffic: {{ha: {{corosync: {cluster}}}}}
timeline: [{steps}]
variants: {{only: {{role: {role}, expect: [{{cluster: ha, {expect}}}]}}}}
"""
PAIR = "[n1, n2], transport: knet"
TRIO = "n, transport: knet"
DEVICE = f"{PAIR}, quorum_device: other"
CRASH = "{at: 15s, crash: n1}"
MULTICAST = {"cluster": "n, transport: udp, messages: 6/m"}
DEAF = {**MULTICAST, "steps": "{at: 15s, silence: {from: sw1, to: n3, only: multicast}}"}
RESTORED = {**DEAF, "steps": DEAF["steps"] + ", {at: 50s, restore: {from: sw1, to: n3, only: multicast}}"}


def write(folder, expect, **keys):
    keys = {
        "cluster": TRIO,
        "steps": CRASH,
        "duration": 40,
        "profile": "unmanaged",
        "role": "control",
        **keys,
    }
    path = folder / "a.scenario.yaml"
    path.write_text(SCENARIO.format(expect=expect, **keys), encoding="utf-8")
    return path


def review_of(folder, expect, **keys):
    outcome = predict(write(folder, expect, **keys)).outcome
    assert outcome.status.value == "passed"
    return outcome.review


EARLY = {
    "token": ("at: 16s, quorate: [n2]", {"cluster": PAIR}),
    "consensus": ("at: 21s, quorate: [n2, n3]", {}),
    "long-token": ("at: 24s, quorate: [n2]", {"cluster": f"{PAIR}, token: 10s"}),
    "period": ("from: 10s, until: 17s, quorate: all", {"steps": "{at: 15s, link_down: n1}"}),
    "heartbeat": ("at: 22s, device_vote: all", {"cluster": DEVICE, "steps": "{at: 15s, link_down: other}"}),
    "device-sync": (
        "at: 24s, quorate: [n2]",
        {"cluster": DEVICE, "steps": CRASH + ", {at: 15s, crash: other}"},
    ),
    "watchdog": (
        "at: 39s, quorate: [n2, n3]",
        {"cluster": f"{TRIO}, fencing: proxmox", "steps": "{at: 15s, link_down: n1}"},
    ),
}
STALLED = {
    "at-the-check": ("at: 55s, ring: whole", {**DEAF, "duration": 55}),
    "short-but-open": ("at: 40s, ring: whole", {**DEAF, "cluster": "n, transport: udp"}),
    "before-the-check": ("at: 80s, ring: whole", {**RESTORED, "duration": 80}),
    "after-the-check": (
        "at: 25s, ring: whole, longest_pause: 25s",
        {"steps": "", "duration": 300, **MULTICAST, "profile": "class-c"},
    ),
}
SOUND = {
    "new-ring": ("at: 24s, quorate: [n2, n3]", {}),
    "clean-shutdown": ("at: 19s, ring: whole", {"steps": "{at: 15s, shutdown: n1}"}),
    "harmless-fault": (
        "at: 20s, ring: whole",
        {"steps": "{at: 15s, impair: {between: [n1, sw1], delay: 1ms}}"},
    ),
    "other-host": ("at: 16s, ring: whole", {"steps": "{at: 15s, crash: other}"}),
    "repair": ("at: 31s, ring: split", {"steps": "{at: 15s, link_down: n1}, {at: 30s, link_up: n1}"}),
    "fault-variant": ("at: 16s, quorate: [n2]", {"cluster": PAIR, "role": "fault"}),
    "bounded-stall": ("at: 80s, ring: whole, longest_pause: 60s", {**RESTORED, "duration": 80}),
    "recovery-from-stall": ("from: 70s, ring: whole", {**RESTORED, "duration": 80}),
    "paused-node": (
        "at: 70s, ring: whole",
        {"steps": "{at: 15s, pause: n1}, {at: 55s, resume: n1}", "duration": 70},
    ),
    "steady-since": ("since: 10s, at: 40s, quorate: all, longest_pause: 15s", {}),
    "required-disturbance": ("since: 10s, at: 40s, ring: whole, new_rings: {at_least: 1}", {}),
}


@pytest.mark.parametrize(("expect", "keys"), EARLY.values(), ids=EARLY)
def test_check_before_a_timer_expires_is_a_doubt(tmp_path, expect, keys):
    doubt = review_of(tmp_path, expect, **keys).doubts[0]
    assert (doubt.code, doubt.parameter("traffic"), doubt.parameter("at")) == ("early-check", "ha", "15 s")


@pytest.mark.parametrize(("expect", "keys"), STALLED.values(), ids=STALLED)
def test_stall_that_no_expectation_names_is_a_doubt(tmp_path, expect, keys):
    (doubt,) = review_of(tmp_path, expect, **keys).doubts
    assert (doubt.code, set(dict(doubt.parameters))) == ("unexpected-stall", {"traffic", "nodes"})


@pytest.mark.parametrize(("expect", "keys"), SOUND.values(), ids=SOUND)
def test_sound_cluster_expectation_has_no_finding(tmp_path, expect, keys):
    review = review_of(tmp_path, expect, **keys)
    assert (review.doubts, review.warnings) == ((), ())


def test_state_that_differed_after_since_is_a_doubt(tmp_path):
    (doubt,) = review_of(tmp_path, "since: 10s, at: 40s, ring: whole, longest_pause: 15s").doubts
    assert (doubt.code, dict(doubt.parameters)) == ("unchecked-state", {"traffic": "ha", "at": "40.0 s"})


@pytest.mark.parametrize("step", ["crash: other", "shutdown: n2"])
def test_later_stop_does_not_hide_a_state_that_differed(tmp_path, step):
    steps = f"{{at: 15s, link_down: n1}}, {{at: 30s, link_up: n1}}, {{at: 50s, {step}}}"
    review = review_of(
        tmp_path, "since: 10s, at: 65s, ring: whole, longest_pause: 15s", steps=steps, duration=70
    )
    assert [(doubt.code, "22.5" in doubt.reason) for doubt in review.doubts] == [("unchecked-state", True)]


@pytest.mark.parametrize(
    ("stated", "codes"),
    [
        ("at: 12s, ring: {n1: [n2]}", ["split-brain"]),
        ("at: 30s, ring: {n1: [n1]}", []),
        ("at: 30s, ring: split", []),
    ],
)
def test_split_brain_is_a_doubt_unless_its_rings_are_stated(tmp_path, stated, codes):
    expect = f"{stated}}}, {{cluster: ha, at: 39s, quorate: all"
    review = review_of(tmp_path, expect, cluster=f"{PAIR}, two_node: on", steps="{at: 15s, link_down: n1}")
    assert [doubt.code for doubt in review.doubts] == codes


@pytest.mark.parametrize(
    ("role", "step", "codes"),
    [
        ("fault", "boot: n1", []),
        ("fault", "crash: other", ["unchecked-step"]),
        ("control", "boot: n1", ["unchecked-step"]),
    ],
)
def test_only_a_fault_may_leave_its_repair_unchecked(tmp_path, role, step, codes):
    review = review_of(
        tmp_path, "at: 30s, quorate: [n2, n3]", role=role, steps=f"{CRASH}, {{at: 35s, {step}}}"
    )
    assert [doubt.code for doubt in review.doubts] == codes


def test_open_ended_period_is_a_doubt_if_a_membership_expires_later(tmp_path):
    keys = {**MULTICAST, "steps": "", "profile": "class-c"}
    (doubt,) = review_of(tmp_path, "from: 10s, ring: whole", **keys).doubts
    assert doubt.code == "expiry-after-end"


def test_preview_reports_an_early_check(tmp_path):
    ((variant, plan),) = build_variants(write(tmp_path, "at: 16s, quorate: [n2]", cluster=PAIR))
    assert [doubt.code for doubt in preview(variant, plan).doubts] == ["early-check"]
