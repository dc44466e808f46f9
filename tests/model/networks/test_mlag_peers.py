"""Each MLAG peer applies its own settings to its members, and a step can name the members of one peer."""

import pytest

from _mcast.analysis.verdicts.judge import judge_expectation
from _mcast.analysis.verdicts.model import Status
from support.scenarios.predicted import history_of, plan_of

SCENARIO = """
    scenario: a bond to an MLAG pair
    source: made for this test
    duration: 120s
    network:
      switches:
        swa:
          profile: class-d
          mlag_peer: swb
          acls: {closed: [{action: deny}]}
          ports: {Po1: {members: [e1, e2], lacp: active, mlag: 1, SWA}}
        swb:
          profile: class-d
          mlag_peer: swa
          acls: {closed: [{action: deny}]}
          ports: {Po1: {members: [e1, e2], lacp: active, mlag: 1, SWB}}
      nodes:
        n1: {bond: {mode: 802.3ad, on: ["swa:e1", "swa:e2", "swb:e1", "swb:e2"], lacp_rate: fast}}
        n2: {on: swa}
    traffic: {data: {mesh: [n1, n2], group: 239.1.1.1}}
    timeline: [{at: 10s, STEP}]
    expect: [{deliver: data, by: unicast, senders: n1, from: 15s, until: 20s, result: RESULT}]
"""
CLOSED = "acl_in: closed"


def plan(folder, step, *, swa="", swb="", result="all"):
    text = SCENARIO.replace("STEP", step).replace("RESULT", result)
    return plan_of(folder, text.replace("SWA", swa).replace("SWB", swb))


def verdict(planned):
    return judge_expectation(history_of(planned), planned.expectations[0])


@pytest.mark.parametrize(
    ("names", "down"),
    [
        ("[n1.eno3, swb]", [2]),
        ("[swb, n1.eno4]", [3]),
        ("[n1, swa]", [0, 1]),
        ("[n1, swb]", [2, 3]),
        ('"swb:Po1"', [2, 3]),
    ],
)
def test_step_selects_the_members_on_the_named_peer(tmp_path, names, down):
    members = plan(tmp_path, f"link_down: {names}").actions[-1].impaired[0].members
    assert [position for position, member in enumerate(members) if not member.is_up] == down


@pytest.mark.parametrize(("member", "removed_s"), [("[n1.eno1, swa]", 100), ("[n1.eno3, swb]", 13)])
def test_each_peer_removes_a_silent_member_at_its_own_rate(tmp_path, member, removed_s):
    planned = plan(tmp_path, f"silence: {{between: {member}}}", swb="lacp_rate: fast")
    assert planned.actions[-1].at_s == removed_s
    assert planned.bonds[0].has_mixed_rates


@pytest.mark.parametrize(("peer", "other"), [("swa", "swb"), ("swb", "swa")])
def test_acl_of_one_peer_applies_while_its_members_are_up(tmp_path, peer, other):
    remaining = verdict(plan(tmp_path, f"link_down: [n1, {other}]", **{peer: CLOSED}))
    assert remaining.status is Status.FAILED
    assert f"Po1 of {peer}" in remaining.cause
    assert verdict(plan(tmp_path, f"link_down: [n1, {peer}]", **{peer: CLOSED})).status is Status.PASSED


@pytest.mark.parametrize(
    ("down", "swa", "status"),
    [
        ("n1.eno1", "", Status.INCONCLUSIVE),
        ("[n1, swa]", "", Status.PASSED),
        ("n1.eno1", CLOSED, Status.PASSED),
    ],
)
def test_expected_loss_passes_only_if_every_member_has_the_acl(tmp_path, down, swa, status):
    assert verdict(plan(tmp_path, f"link_down: {down}", swa=swa, swb=CLOSED, result="none")).status is status


@pytest.mark.parametrize("setting", ["protected: on", "portfast: off"])
def test_setting_that_only_one_peer_simulates_withholds_a_pass_if_the_peers_differ(tmp_path, setting):
    assert plan(tmp_path, "link_down: n1.eno1", swb=setting).doubtful_warnings
    assert not plan(tmp_path, "link_down: n1.eno1", swa=setting, swb=setting).doubtful_warnings
