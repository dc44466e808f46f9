"""A rehearsal starts with the fault that the diagnosis has reproduced."""

import json
from dataclasses import replace

import pytest

import multicast_harness as mcast
from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.change_check.inputs.written_fix import INDEX, FixIndex
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.changes.needs.cablings.stated_multicast import lost_connections
from _mcast_site.changes.needs.predicted_health import predict_pattern
from _mcast_site.health.comparison import Aspect, Property
from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.draft.measured_profiles import list_alternatives
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import NO_CONDITIONS, FaultConditions, UnknownNetwork
from _mcast_site.replica.cluster_scenario import HEAVY_LOAD
from _mcast_site.rollouts.rehearsal.host_links import host_table
from support.sites.collected_sites import INTERFACES, interfaces_file, write_fix, write_site
from support.sites.symptom_sites import Evidence, Fault, write_case

NO_QUERIER, IGMP_DROPPED = Fault("no-querier"), Fault("igmp-dropped", 1)


def write_without_switch(folder, fault, evidence):
    write_case(folder, fault, evidence)
    (folder / "sw1.cfg").unlink(missing_ok=True)
    return folder


def start_of(folder, diagnosed=NO_CONDITIONS):
    site = load_site([folder])
    return Cablings([site, replace(site, conditions=diagnosed)])


def doubted_codes(assumptions):
    return {entry.code for entry in assumptions if entry.parameter("reversed_by")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "write", "network"),
    [
        (Fault("querier-in-other-vlan"), write_case, UnknownNetwork.FORWARDS),
        (Fault("wrong-vlan", 3), write_case, UnknownNetwork.FORWARDS),
        (NO_QUERIER, write_without_switch, UnknownNetwork.SNOOPS),
        (Fault("provider"), write_without_switch, UnknownNetwork.DROPS),
    ],
    ids=["vendor default", "no conditions", "unknown switch", "provider"],
)
def test_written_fix_is_rehearsed_from_the_reproduced_fault(tmp_path, fault, write, network):
    case = mcast.diagnose_case(write(tmp_path / "case", fault, Evidence(fault)), lab=False, within_s=600)
    assert case.change.conditions.network is network
    written = mcast.write_fix(case.change, tmp_path / "planned")

    rehearsal = mcast.rehearse(written.old, written.new, accept_loss=written.accept_loss, lab=False)

    assert rehearsal.runbook.trial.scenario.assessments[0].state.setting.conditions == case.change.conditions
    assert rehearsal.need_states[0] == ("quorum", "broken", "healthy")
    assert AssumptionCode.START_MISMATCH not in {entry.code for entry in rehearsal.assumptions}
    # The provider's archives do not show that unicast works.
    assert bool(doubted_codes(rehearsal.assumptions)) is (network is UnknownNetwork.DROPS)
    if network is UnknownNetwork.DROPS:
        limits = mcast.check_change(written.old, written.new).limits
        assert AssumptionCode.SNOOPING_STATE in {limit.code for limit in limits}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "receivers", "is_doubted"),
    [(NO_QUERIER, {"n1", "n2", "n3"}, False), (IGMP_DROPPED, {"n1"}, True)],
    ids=["no querier", "dropped queries"],
)
def test_snooping_is_inferred_for_a_change_without_conditions(tmp_path, fault, receivers, is_doubted):
    start = start_of(write_without_switch(tmp_path, fault, Evidence(fault)))
    assert {connection.receiver for connection in lost_connections(start.old)} == receivers
    assert bool(doubted_codes(start.versions.assumptions)) is is_doubted


@pytest.mark.slow
def test_diagnosed_snooping_withholds_the_pass_unless_the_loss_began_at_the_expiry(tmp_path):
    folder = write_without_switch(tmp_path, NO_QUERIER, Evidence(Fault("new filter of a provider")))
    start = start_of(folder, FaultConditions(network=UnknownNetwork.SNOOPS))
    assert lost_connections(start.old)
    assert doubted_codes(start.versions.assumptions) == {AssumptionCode.SNOOPING_STATE}


@pytest.mark.slow
def test_lab_has_the_load_and_the_start_order_of_the_replica(tmp_path):
    old = write_site(tmp_path / "old", [(1, 2), (3,)])
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3) + " mtu 9000\n"})
    conditions = FaultConditions(has_heavy_load=True, first_node="n3")
    (new / INDEX).write_text(FixIndex(inputs=["../old"], originals={}, conditions=conditions).as_text())
    cluster = mcast.rehearse(old, new, lab=False).runbook.trial.scenario.sections["traffic"]["cluster"]
    assert (cluster["size"], set(cluster["starts"])) == (HEAVY_LOAD["size"], {"n1", "n2"})


def test_conditions_do_not_apply_to_archives_of_a_healthy_cluster(tmp_path):
    start = start_of(write_site(tmp_path, transport="udp"), FaultConditions(network=UnknownNetwork.SNOOPS))
    assert start.old.setting.conditions == NO_CONDITIONS


@pytest.mark.parametrize(
    ("name", "lines"),
    [
        ("br9", " bridge-ports none\n"),
        ("br9.5", "auto br9\niface br9 inet manual\n bridge-ports none\n"),
        ("br9", " ovs_type OVSBridge\n"),
    ],
    ids=["bridge", "VLAN", "Open vSwitch"],
)
def test_interface_without_a_card_diverts_only_the_packets_that_its_host_sends(tmp_path, name, lines):
    stanza = f"auto {name}\niface {name} inet static\n address 10.0.0.99/25\n{lines}"
    folder = write_site(tmp_path, overrides={3: {INTERFACES: interfaces_file(3) + stanza}})
    site = replace(load_site([folder]), persistent={"n3"})
    start = Cablings([site, site]).old
    assert host_table(start.hosts["n3"], vlans=()).links[name].addresses == ("10.0.0.99/25",)
    holds = predict_pattern(Assessment(start)).holds
    assert holds[Property.of_pair(Aspect.LINK, ("n1", "n3"), 0)] is False
    assert Property(Aspect.DIRECTION, ("n1", "n3"), 0) not in holds


@pytest.mark.parametrize("setting", ["flood_until", "checks", "querier_defaults.query_interval"])
def test_index_stores_the_conditions(tmp_path, setting):
    default = next(list_alternatives([("cisco-catalyst", setting)]))
    conditions = FaultConditions(
        default=default, network=UnknownNetwork.QUERIES, has_heavy_load=True, first_node="n2"
    )
    index = FixIndex(inputs=["../case"], originals={}, conditions=conditions)
    (tmp_path / INDEX).write_text(index.as_text())
    assert json.loads(index.as_text())["version"] == 3
    assert FixIndex.read(tmp_path / INDEX) == index


@pytest.mark.parametrize("data", [{"version": 1}, {"version": 2, "options": {"fencing": "none"}}])
def test_index_of_an_earlier_format_has_no_conditions(tmp_path, data):
    (tmp_path / INDEX).write_text(json.dumps({"inputs": [], "originals": {}, **data}))
    assert FixIndex.read(tmp_path / INDEX).conditions == NO_CONDITIONS


@pytest.mark.parametrize(
    "damage",
    [
        {"network": "floods"},
        {"first_node": 1},
        {"default": []},
        {"default": {"profile": "cisco-catalyst", "setting": "ports", "value": 1}},
        {"default": {"profile": "cisco-catalyst", "setting": "unregistered", "value": 1}},
    ],
)
def test_index_with_invalid_conditions_is_rejected(tmp_path, damage):
    data = json.loads(
        FixIndex(inputs=[], originals={}, conditions=FaultConditions(first_node="n1")).as_text()
    )
    data["conditions"] |= damage
    (tmp_path / INDEX).write_text(json.dumps(data))
    with pytest.raises(InputFileError):
        FixIndex.read(tmp_path / INDEX)
