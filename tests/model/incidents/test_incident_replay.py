"""``mcast diagnose`` replays a past incident in the model, and tries remedies under the same replay."""

import json

import pytest

import multicast_harness as mcast
from _mcast.errors import HostError
from _mcast_site.case.incident import experiment, replay
from _mcast_site.case.regression import NoScenarioError
from _mcast_site.case.run import CaseInterrupt
from _mcast_site.facts.triggers import Trigger, TriggerKind
from support.sites.past_incidents import (
    NODES,
    START,
    carrier,
    isolation,
    link_outage,
    passing_variants,
    survivors,
    write_blocked_flap,
    write_site,
)

pytestmark = pytest.mark.slow
START_S = START.timestamp()
FENCING = ("app1", 9, "pacemaker-schedulerd[7]: warning: Scheduling node app2 for fencing")


def diagnose(folder):
    return mcast.diagnose_case(folder, lab=False)


def give_trigger(monkeypatch, kind, start_s, end_s, device="app2", **fields):
    times = {"start_s": START_S + start_s, "end_s": end_s and START_S + end_s}
    trigger = Trigger(kind=kind, device=device, **times, **fields)
    monkeypatch.setattr(replay, "find_triggers", lambda *_: (trigger,))


def test_flap_is_the_trigger_and_missing_portfast_is_the_weakness(tmp_path):
    case = diagnose(write_blocked_flap(tmp_path / "site"))
    incident = json.loads(json.dumps(case.as_data()))["incident"]
    assert incident["status"] == "predicted"
    assert incident["trigger"]["kind"] == "carrier-loss"
    assert (incident["weakness"]["kind"], incident["weakness"]["device"]) == ("no-portfast", "cedar")
    assert [(step["time_s"], step["origin"]) for step in incident["steps"]] == [(0, "logged"), (1, "logged")]
    assert incident["remedies"][0]["settings"] == {"ports": ["cedar:GigabitEthernet1/0/2"]}
    assert not case.report.fix.is_verified
    assert not any(remedy["verified"] for remedy in incident["remedies"])
    assert list(passing_variants(case, tmp_path)) == ["fault", "fix"]
    assert "Replay of the incident" in case.as_html()
    assert not case.change.obstacles
    assert " spanning-tree portfast" in case.change.switch_commands("cedar").commands


def test_hypothesis_does_not_replace_a_flap_that_is_too_short_for_the_outage(tmp_path):
    case = diagnose(write_site(tmp_path, carrier("app2", 0, 1) + isolation(34)))
    incident = case.report.incident
    assert (incident.status, incident.trigger.kind) == ("different", "carrier-loss")
    assert {step.origin for step in incident.steps} == {"logged"}
    assert (incident.remedies, case.replay.fix, case.replay.precaution) == ((), None, None)
    assert case.replay.ends_search


def test_hung_adapter_is_replayed_as_a_silent_link(tmp_path):
    prefix = "kernel: e1000e 0000:05:00.0 eno2:"
    entries = [
        ("app2", 2, f"{prefix} Detected Hardware Unit Hang:"),
        ("app2", 11, f"{prefix} Reset adapter unexpectedly"),
        ("app2", 15, f"{prefix} NIC Link is Up 1000 Mbps Full Duplex"),
    ]
    incident = diagnose(write_site(tmp_path, entries + isolation(17))).report.incident
    assert (incident.status, incident.trigger.kind) == ("predicted", "adapter-hang")
    assert [step.origin for step in incident.steps] == ["inferred", "logged"]


def test_switch_restart_needs_a_link_on_another_switch(tmp_path, monkeypatch):
    give_trigger(monkeypatch, TriggerKind.SWITCH_RESTART, 0, 95, device="cedar")
    entries = []
    for link in (0, 1):
        for first, second in (("app1", "app2"), ("app1", "app3"), ("app2", "app3")):
            entries += link_outage(first, second, 2, 98, link)
    for number, node in enumerate(NODES, 1):
        others = " ".join(str(other) for other in (1, 2, 3) if other != number)
        formed = "corosync[9]:   [TOTEM ] A new membership (1.44) was formed. Members"
        entries += [(node, 8, f"{formed} left: {others}"), (node, 99, f"{formed} joined: {others}")]
        entries += [
            (node, 8, f"corosync[9]:   [TOTEM ] Failed to receive the leave message. failed: {others}")
        ]
    case = diagnose(write_site(tmp_path, entries, links=2))
    incident = case.report.incident
    assert (incident.weakness.kind, incident.weakness.device) == ("shared-path", "cedar")
    assert survivors(case) == ["independent-link"]
    assert incident.remedies[0].settings == {"link": 1}
    assert list(passing_variants(case, tmp_path)) == ["fault", "fix"]


def test_network_restart_also_interrupts_an_added_link(tmp_path, monkeypatch):
    give_trigger(monkeypatch, TriggerKind.NETWORK_RESTART, 0, 50)
    case = diagnose(write_site(tmp_path, isolation(53)))
    assert case.report.incident.status == "predicted"
    assert case.report.incident.remedies
    assert not survivors(case)
    assert list(passing_variants(case, tmp_path)) == ["fault"]


def test_unlogged_end_is_inferred_and_fencing_rules_out_a_longer_token(tmp_path, monkeypatch):
    give_trigger(monkeypatch, TriggerKind.ADDRESS_REMOVAL, 0, None, address="10.44.0.22")
    case = diagnose(write_site(tmp_path, [*isolation(20), FENCING]))
    steps = case.report.incident.steps
    assert [step.origin for step in steps] == ["logged", "inferred"]
    assert 15 < steps[1].time_s < 20
    assert [remedy.kind for remedy in case.report.incident.remedies] == ["independent-link"]
    assert passing_variants(case, tmp_path)["fault"]["expect"][-1]["fenced"] == ["app2"]


def test_fencing_of_another_node_is_different(tmp_path):
    fencing = (*FENCING[:2], FENCING[2].replace("app2", "app3"))
    case = diagnose(write_site(tmp_path, [*carrier("app2", 0, 17), *isolation(20), fencing]))
    incident = case.report.incident
    assert (incident.status, incident.weakness, incident.remedies) == ("different", None, ())
    with pytest.raises(NoScenarioError):
        case.as_scenario()


def test_link_that_a_crash_took_down_does_not_reproduce_the_crash(tmp_path, monkeypatch):
    give_trigger(monkeypatch, TriggerKind.CARRIER_LOSS, 0, 37, device="cedar", interface="Gi1/0/2")
    entries = [entry for entry in isolation(40) if entry[0] != "app2"]
    assert diagnose(write_site(tmp_path / "link", entries)).report.incident.status == "predicted"
    for at_s, text in (
        (37, "[MAIN  ] Corosync Cluster Engine 3.1.7 starting up"),
        (37, "[TOTEM ] Initializing transport (Kronosnet)."),
        (41, "[TOTEM ] A new membership (1.48) was formed. Members joined: 1 3"),
        (41, "[QUORUM] Members[3]: 1 2 3"),
    ):
        entries.append(("app2", at_s, f"corosync[8]:   {text}"))
    assert diagnose(write_site(tmp_path / "crash", entries)).report.incident.status == "different"


def test_token_timeout_must_outlast_a_pause_with_a_margin(tmp_path, monkeypatch):
    give_trigger(monkeypatch, TriggerKind.PAUSE, 0, 9)
    remedies = diagnose(write_site(tmp_path, isolation(12))).report.incident.remedies
    (survivor,) = (remedy for remedy in remedies if remedy.survives)
    assert survivor.kind == "token"
    assert survivor.settings["token_ms"] >= 20000


def test_token_timeout_that_expires_while_the_links_are_down_does_not_survive(tmp_path, monkeypatch):
    # With a token timeout of 30 s, the installed corosync split in three of four runs of such an outage.
    give_trigger(monkeypatch, TriggerKind.NETWORK_RESTART, 0, 21)
    remedies = diagnose(write_site(tmp_path, isolation(24))).report.incident.remedies
    assert [remedy.survives for remedy in remedies if remedy.kind == "token"] == [False]


def test_outage_without_a_trigger_is_a_hypothesis_that_yields_no_fix(tmp_path):
    case = diagnose(write_site(tmp_path, isolation(7200)))
    incident = case.report.incident
    assert (incident.trigger.kind, incident.trigger.device) == ("total-loss", "app2")
    assert {incident.trigger.origin, *(step.origin for step in incident.steps)} == {"inferred"}
    assert case.replay.fix is None
    assert case.replay.fault.setup.end_s < 600


def test_loss_of_a_redundant_link_needs_no_remedy(tmp_path):
    entries = link_outage("app1", "app2", 2, 43) + link_outage("app3", "app2", 2, 43)
    case = diagnose(write_site(tmp_path, carrier("app2", 0, 40) + entries, links=2))
    assert (case.report.incident.status, case.report.incident.remedies) == ("predicted", ())
    assert passing_variants(case, tmp_path)["fault"]["expect"][1]["links"] == "down"


def test_host_without_labs_gets_a_prediction(tmp_path, monkeypatch):
    def refuse(_names):
        raise HostError("there is no kernel", "build one")

    monkeypatch.setattr(experiment.backends, "first_available", refuse)
    report = mcast.diagnose_case(write_blocked_flap(tmp_path)).report
    assert (report.incident.status, report.fix.is_verified) == ("predicted", False)


def test_interrupt_keeps_the_prediction(tmp_path, monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    monkeypatch.setattr(experiment.ReplayExperiment, "confirm", interrupt)
    with pytest.raises(CaseInterrupt) as raised:
        mcast.diagnose_case(write_blocked_flap(tmp_path))
    report = raised.value.case.report
    assert (report.incident.status, report.fix.is_verified) == ("interrupted", False)
    assert report.incident.weakness.kind == "no-portfast"


def test_trigger_is_named_without_the_model(tmp_path):
    incident = mcast.diagnose_case(write_blocked_flap(tmp_path), within_s=0).report.incident
    assert (incident.status, incident.trigger.kind) == ("not-attempted", "carrier-loss")


def test_preliminary_result_precedes_the_lab_and_equals_that_without_labs(tmp_path, monkeypatch):
    preliminary = []

    def confirm(*_):
        assert len(preliminary) == 1

    monkeypatch.setattr(experiment.ReplayExperiment, "confirm", confirm)
    site = write_blocked_flap(tmp_path)
    mcast.diagnose_case(site, on_preliminary=preliminary.append)
    assert [case.report.summary for case in preliminary] == [diagnose(site).report.summary]


def test_report_does_not_call_the_model_unused_above_a_replay(tmp_path):
    case = diagnose(write_blocked_flap(tmp_path))
    assert case.as_data()["reproduction"]["status"] == "not-attempted"
    assert not case.report.model_status
    assert "Reproduction in the network model" not in case.as_html()
