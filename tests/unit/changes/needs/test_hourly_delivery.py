"""The multicast loss of each pair of nodes in a simulated hour, with and without a restart of a switch."""

from itertools import pairwise

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.testing.trial import trial_scenario
from _mcast_site.changes.needs.delivery_check import (
    HOUR_S,
    RESTART_S,
    DeliveryLoss,
    explain_first_losses,
    explain_losses,
    measure_delivery,
    one_hour_scenario,
)
from _mcast_site.ingest.draft.model import Draft, DraftLink, DraftNode, DraftSwitch
from _mcast_site.ingest.draft.text import network_text
from support.tables import row

BOTH_DIRECTIONS = {("n1", "n2"), ("n2", "n1")}
MESH = {"mesh": ["n1", "n2"], "group": "239.1.1.1"}


def network(*switches: str, **settings) -> Draft:
    """Return a row of switches, with n1 on the first one and n2 on the last one."""
    settings = {"profile": "class-c", "snooping": False} | settings
    return Draft(
        vlan=None,
        why_vlan="",
        subnet="10.0.0.0/24",
        switches=tuple(DraftSwitch(name=name, title=name, settings=settings) for name in switches),
        nodes=(DraftNode(name="n1", on=switches[0]), DraftNode(name="n2", on=switches[-1])),
        links=tuple(DraftLink(between=pair) for pair in pairwise(switches)),
        cluster="",
    )


@pytest.mark.parametrize(
    ("lasts_s", "last_at_s", "breaks"),
    [
        row("a long loss", 10, 500, True),
        row("the loss is shorter than the token timeout", 2, 500, False),
        row("it ends while the queriers start", 10, 40, False),
    ],
)
def test_loss_breaks_a_cluster(lasts_s, last_at_s, breaks):
    assert DeliveryLoss(at_s=30, lasts_s=lasts_s, last_at_s=last_at_s).breaks_cluster(token_s=3) is breaks


def test_each_draft_runs_undisturbed_and_with_a_restart_of_each_switch():
    draft = network("a", "b")
    restarted = ("", "a", "b")
    results = [measure_delivery(predict(build(one_hour_scenario(draft, name)))) for name in restarted]
    assert all(set(result.pairs) == BOTH_DIRECTIONS and not result.losses for result in results)
    assert [len(result.snooping) for result in results] == [2, 2, 2]


def test_invalid_draft_raises_its_error():
    with pytest.raises(HarnessError):
        build(one_hour_scenario(network("a", profile="no-such-switch")))


@pytest.mark.parametrize(
    ("restarted", "times"), [row("no restart", "", []), row("a restart", "a", [RESTART_S])]
)
def test_scenario_has_the_given_traffic_and_restart(restarted, times):
    plan = build(one_hour_scenario(network("a"), restarted, MESH))
    assert [action.at_s for action in plan.actions] == times
    assert str(plan.streams[0].group) == MESH["group"]


def outage(start_s: int, end_s: int) -> list[dict]:
    return [{"at": f"{start_s}s", "link_down": "n2"}, {"at": f"{end_s}s", "link_up": "n2"}]


def prediction(steps: list[dict], **settings):
    text = network_text(network("a", **settings))
    return predict(build(trial_scenario(text, {"totem": MESH}, steps, duration_s=HOUR_S, speed=100)))


RESTART = {"at": f"{RESTART_S}s", "restart_switch": "a"}


@pytest.mark.parametrize(
    ("steps", "start_s", "end_s"),
    [
        row("a loss at half time without a restart", outage(1805, 1815), 1805, 1815),
        row("the recovery from a restart is excused for 30 s", [RESTART, *outage(1805, 1900)], 1830, 1900),
        row("a later loss", [RESTART, *outage(2000, 2020)], 2000, 2020),
    ],
)
def test_time_and_duration_of_a_loss(steps, start_s, end_s):
    result = measure_delivery(prediction(steps))
    assert result.losses.keys() == result.unicast_losses.keys() == BOTH_DIRECTIONS
    loss = result.losses["n1", "n2"]
    assert (loss.at_s, loss.lasts_s, loss.last_at_s) == pytest.approx(
        (start_s, end_s - start_s, end_s), abs=2
    )


def test_loss_before_a_restart_is_not_excused():
    result = measure_delivery(prediction([*outage(100, 120), RESTART]))
    assert result.losses["n1", "n2"].at_s == pytest.approx(100, abs=2)


def test_snooping_without_a_querier_loses_only_multicast():
    found = prediction([], snooping=True)
    result = measure_delivery(found)
    assert (result.losses.keys(), result.unicast_losses) == (BOTH_DIRECTIONS, {})
    assert explain_first_losses(found).keys() == BOTH_DIRECTIONS
    assert len(explain_losses(found, limit=1)) == 1


def test_multicast_loss_is_explained_before_the_unicast_loss_of_the_same_pair():
    causes = explain_losses(prediction(outage(3000, 3020), snooping=True))
    assert causes.keys() == BOTH_DIRECTIONS
    assert all("quer" in cause for cause in causes.values())
