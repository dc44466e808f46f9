"""The model reproduces a loss of multicast at any time of collection, but no other fault."""

from dataclasses import replace
from pathlib import Path

import pytest

import multicast_harness as mcast
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.plan.build import build_all
from _mcast.testing.trial import TimedBatch
from _mcast_site.case.loss_trace import with_directions
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.start_state.start_comparison import agrees_with_evidence
from _mcast_site.diagnosis.topics.hosts.link_directions import Delivery, LinkDirection
from _mcast_site.health.comparison import Aspect
from _mcast_site.health.observation import observe
from _mcast_site.ingest.load import load_site
from support.sites.collected_sites import write_site
from support.sites.symptom_sites import PHASES, Evidence, Fault, write_case

RECORDED = Path(__file__).parent / "recorded_symptoms"
"""Trimmed archives from labs with corosync 3.1.7, whose switch files and systemd logs were scripted."""
NO_QUERIER, PROVIDER = Fault("no-querier"), Fault("provider")
DEAF, CUT = Fault("multicast-in-dropped", 1), Fault("wrong-vlan", 1)

pytestmark = pytest.mark.slow


def diagnose(folder):
    return mcast.diagnose_case(folder, within_s=600, lab=False)


def passing_variants(case, tmp_path):
    plans = build_all(tmp_path / "site.scenario.yaml", text=case.as_scenario(shrink=False))
    return [plan.variant for plan in plans if predict(plan).outcome.status is Status.PASSED]


def agrees_at_start(folder):
    site = load_site([folder])
    return agrees_with_evidence(Cablings([site, site]).old, site)


def selected_keys(assumptions):
    return [entry.parameter("selected") for entry in assumptions if entry.parameter("selected")]


@pytest.mark.parametrize(
    ("name", "cause"),
    [
        ("queries-dropped", "host-firewall-igmp"),
        ("srx-one-vlan", "querier-in-other-vlan"),
        ("bridge-querier-lost", "snooping-without-querier"),
    ],
)
def test_recorded_loss_of_multicast_gets_its_cause_and_a_scenario(tmp_path, name, cause):
    case = diagnose(RECORDED / name)
    assert (case.report.causes[0].key, case.report.causes[0].certainty) == (cause, "probable")
    assert case.report.reproduction.status == "reproduced"
    assert case.simulation.explains(case.reading)
    assert passing_variants(case, tmp_path) == ["fault", "fix"]


def test_recorded_provider_gets_a_scenario_that_loses_only_multicast(tmp_path):
    case = diagnose(RECORDED / "hosted-no-multicast")
    assert case.report.causes[0].key == "all-multicast-filtered"
    losses = case.simulation.filtered.failing.losses
    assert (len(losses.multicast), len(losses.unicast)) == (6, 0)
    assert passing_variants(case, tmp_path) == ["fault", "fix"]


def test_node_without_its_cluster_address_gets_no_vlan_fault():
    case = diagnose(RECORDED / "missing-auto")
    keys = [cause.key for cause in case.report.causes]
    assert keys[0] == "interface-down"
    assert "vlan-mismatch" not in keys
    assert case.report.reproduction.status != "reproduced"


def test_router_queries_without_snooping():
    assert diagnose(RECORDED / "ok-srx").exit_code is ExitCode.PASSED
    assert agrees_at_start(RECORDED / "ok-srx")


@pytest.mark.parametrize("phase", PHASES)
def test_every_phase_of_a_break_up_matches_the_same_fault(tmp_path, phase):
    folder = write_case(tmp_path, DEAF, Evidence(DEAF, phase))
    assert diagnose(folder).report.reproduction.status == "reproduced"
    assert agrees_at_start(folder)


@pytest.mark.parametrize(
    ("site", "evidence"),
    [
        pytest.param(DEAF, Evidence(NO_QUERIER, starved=2), id="another node"),
        pytest.param(DEAF, Evidence(Fault("multicast-out-dropped", 2), has_omping=True), id="other paths"),
        pytest.param(CUT, Evidence(DEAF, "retransmitting"), id="site loses unicast"),
        pytest.param(DEAF, Evidence(CUT), id="evidence loses unicast"),
        pytest.param(Fault("igmp-dropped", 1), Evidence(PROVIDER), id="earlier loss"),
    ],
)
def test_evidence_of_another_fault_is_not_reproduced(tmp_path, site, evidence):
    assert diagnose(write_case(tmp_path, site, evidence)).report.reproduction.status != "reproduced"


def test_evidence_selects_a_vendor_default_for_the_scenario_and_the_rehearsal(tmp_path):
    """The Catalyst profile assumes that a VLAN without a router port is flooded."""
    folder = write_case(tmp_path / "case", NO_QUERIER, Evidence(NO_QUERIER))
    case = diagnose(folder)
    assert (case.report.causes[0].key, case.report.fix.is_verified) == ("snooping-without-querier", True)
    assert selected_keys(case.report.assumptions) == ["unregistered"]
    assert passing_variants(case, tmp_path) == ["fault", "fix"]

    mcast.write_fix(case.change, tmp_path / "planned")
    rehearsal = mcast.rehearse(folder, tmp_path / "planned", lab=False)
    assert AssumptionCode.START_MISMATCH not in [entry.code for entry in rehearsal.assumptions]
    assert selected_keys(rehearsal.assumptions) == ["unregistered"]
    _title, *quorum = rehearsal.need_states[0]
    assert quorum == ["broken", "healthy"]


@pytest.mark.parametrize("fault", [PROVIDER, Fault("new filter of a provider")], ids=str)
def test_provider_without_a_probe_is_suggested_but_not_confirmed(tmp_path, fault):
    case = diagnose(write_case(tmp_path / "case", fault, Evidence(fault)))
    assert (case.report.causes[0].key, case.report.causes[0].certainty) == (
        "all-multicast-filtered",
        "possible",
    )
    assert case.report.reproduction.status == "partly-reproduced"
    assert passing_variants(case, tmp_path) == ["fault", "fix"]


def test_dropped_igmp_is_reproduced_if_the_switch_is_assumed_to_flood(tmp_path):
    """The Arista profile assumes that a group without members is flooded."""
    fault = Fault("igmp-dropped", 1)
    folder = write_case(tmp_path, fault, Evidence(fault))
    rules = next(folder.glob("n1/commands/iptables-save*"))
    for node in ("n2", "n3"):
        (folder / node / "commands" / rules.name).write_text(rules.read_text())
    switch = folder / "sw1.cfg"
    text = switch.read_text().replace("version 15.2", "! device: sw1 (DCS-7050TX-64, EOS-4.28.3M)")
    text = text.replace("GigabitEthernet1/0/", "Ethernet").replace(" 255.255.255.0", "/24")
    switch.write_text(
        text.replace("querier\n", "querier\nip igmp snooping vlan 10 querier address 10.0.0.250\n")
    )
    case = diagnose(folder)
    assert (case.report.causes[0].key, case.report.reproduction.status) == (
        "host-firewall-igmp",
        "reproduced",
    )
    assert selected_keys(case.report.assumptions) == ["unregistered"]


def test_one_way_loss_matches_only_in_the_same_direction(tmp_path):
    rules = "*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -p udp -j DROP\nCOMMIT\n"
    case = diagnose(write_site(tmp_path, [(1, 2), (3,)], {3: {"iptables-save -c": rules}}))

    def differing_aspects(lost):
        directions = {lost: Delivery.NONE, lost.reverse(): Delivery.ALL}
        observed = replace(observe(case.reading.facts), directions=directions)
        batch, traffic = TimedBatch(600, lambda _: None), case.reading.assessment.traffic
        predicted = with_directions(case.simulation.forecast, observed, batch, traffic)
        return {key.aspect for key in predicted.differences(observed)}

    assert not differing_aspects(LinkDirection(0, "n3", "n1"))
    assert differing_aspects(LinkDirection(0, "n1", "n3")) == {Aspect.DIRECTION}


@pytest.mark.parametrize("is_stateful", [True, False])
def test_firewall_that_drops_both_directions_receives_only_on_a_tracked_connection(tmp_path, is_stateful):
    tracked = "-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT\n" if is_stateful else ""
    rules = f"*filter\n:INPUT DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n{tracked}-A OUTPUT -p udp -j DROP\nCOMMIT\n"
    case = diagnose(write_site(tmp_path, [(1, 2), (3,)], {3: {"iptables-save -c": rules}}))
    lost = LinkDirection(0, "n3", "n1")
    observed = replace(
        observe(case.reading.facts), directions={lost: Delivery.NONE, lost.reverse(): Delivery.ALL}
    )
    batch, traffic = TimedBatch(600, lambda _: None), case.reading.assessment.traffic
    predicted = with_directions(case.simulation.forecast, observed, batch, traffic)
    assert bool(predicted.differences(observed)) is not is_stateful
    edits = case.simulation.repair.fix.change.edits
    assert {edit.commands[0].split()[2] for edit in edits} == {"INPUT", "OUTPUT"}


@pytest.mark.parametrize(("partitions", "is_doubted"), [([(1, 2), (3,)], False), ([(1,), (2,), (3,)], True)])
def test_fix_of_one_node_is_not_verified_if_its_peers_are_also_apart(tmp_path, partitions, is_doubted):
    rules = {"iptables-save -c": "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p udp -j DROP\nCOMMIT\n"}
    case = diagnose(write_site(tmp_path, partitions, {3: rules}, transport="udp"))
    codes = {entry.code for entry in case.simulation.assumptions}
    assert (AssumptionCode.START_MISMATCH in codes) is is_doubted
    assert case.report.fix.is_verified is not is_doubted
