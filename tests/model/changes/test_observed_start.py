"""A change counts as a repair only if its start shows the fault that the archives show."""

import shutil
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.start_state.start_comparison import agrees_with_evidence, start_mismatches
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.health.symptom import Symptom, View
from _mcast_site.ingest.load import load_site
from multicast_harness import check_change, rehearse
from support.sites.collected_sites import (
    DOWN,
    INTERFACES,
    NO_CARRIER,
    NODES,
    interfaces_file,
    listings,
    quorum_status,
    write_fix,
    write_site,
)

QUERIER = Path(__file__).parents[3] / "examples/querier"
WHOLE, N3_ALONE, N2_ALONE = [NODES], [(1, 2), (3,)], [(1, 3), (2,)]
SPARE = "iface spare0 inet manual\n"
MISSING_AUTO = {3: {INTERFACES: interfaces_file(3, starts=False), **listings(3, DOWN)}}
UNPLUGGED = {3: listings(3, NO_CARRIER)}
STOPPED = {3: {"corosync-quorumtool -s": "Cannot initialize CMAP service\n"}}
RULES = "*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n{}-A OUTPUT -p udp -j DROP\nCOMMIT\n"
TRACKING = "-A OUTPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n"


def has_mismatch(assumptions):
    return any(entry.code is AssumptionCode.START_MISMATCH for entry in assumptions)


def start_of(folder):
    site = load_site([folder])
    return resolve_versions([site, site]).states[0], site


def quorum_states(rehearsal):
    _title, before, after = rehearsal.need_states[0]
    return before, after


@pytest.mark.parametrize(
    ("partitions", "overrides", "agrees"),
    [
        pytest.param(WHOLE, {}, True, id="healthy"),
        pytest.param(N3_ALONE, UNPLUGGED, True, id="same fault"),
        pytest.param(N3_ALONE, STOPPED, True, id="stopped daemon"),
        pytest.param(N3_ALONE, {}, False, id="fault missing from the start"),
        pytest.param(N2_ALONE, UNPLUGGED, False, id="fault of another node"),
        pytest.param(WHOLE, UNPLUGGED, False, id="fault missing from the status"),
        pytest.param(WHOLE, {3: {"iptables-save -c": RULES.format("")}}, False, id="stateless filter"),
        pytest.param(
            WHOLE, {3: {"iptables-save -c": RULES.format(TRACKING)}}, True, id="tracked connections"
        ),
    ],
)
def test_state_agrees_with_the_archives_only_if_the_same_nodes_fail(tmp_path, partitions, overrides, agrees):
    assert agrees_with_evidence(*start_of(write_site(tmp_path, partitions, overrides))) is agrees


def test_tracked_connections_excuse_a_start_only_if_the_change_keeps_them(tmp_path):
    state, site = start_of(write_site(tmp_path, WHOLE, {3: {"iptables-save -c": RULES.format(TRACKING)}}))
    assert has_mismatch(start_mismatches(Assessment(state), site, keeps_connections=False))


def test_incident_that_has_ended_is_no_present_fault(tmp_path):
    log = ""
    for time, event in (
        ("10:00:00", "[TOTEM ] A processor failed, forming new configuration."),
        ("10:00:04", "[TOTEM ] A new membership (1.10) was formed. Members left: 3"),
        ("10:00:04", "[QUORUM] Members[2]: 1 2"),
        ("10:02:00", "[TOTEM ] A new membership (1.14) was formed. Members joined: 3"),
        ("10:02:00", "[QUORUM] Members[3]: 1 2 3"),
    ):
        log += f"2024-05-01T{time}+0000 n1 corosync[900]:   {event}\n"
    write_site(tmp_path, WHOLE, {1: {"journalctl -u corosync": log}})
    assert agrees_with_evidence(*start_of(tmp_path))


@pytest.mark.parametrize(("members", "agrees"), [(NODES, True), ((1, 2), False)])
def test_pasted_status_is_evidence(tmp_path, members, agrees):
    archive = write_site(tmp_path / "archives") / "n1"
    (tmp_path / "site").mkdir()
    shutil.copy(archive / "files/etc/corosync/corosync.conf", tmp_path / "site")
    (tmp_path / "site/status.txt").write_text(f"root@n1:~# corosync-quorumtool -s\n{quorum_status(members)}")
    assert agrees_with_evidence(*start_of(tmp_path / "site")) is agrees


@pytest.mark.parametrize(("version", "agrees"), [("old", True), ("new", False)])
def test_lost_probes_require_a_start_that_loses_multicast(tmp_path, version, agrees):
    shutil.copytree(QUERIER / version, tmp_path / "site")
    shutil.copy(QUERIER / "omping.txt", tmp_path / "site")
    assert agrees_with_evidence(*start_of(tmp_path / "site")) is agrees


def test_start_of_a_lab_replaces_the_prediction(tmp_path):
    state, site = start_of(write_site(tmp_path, N3_ALONE, UNPLUGGED))
    view = View(members=frozenset(state.running), count=3, is_quorate=True)
    whole = Symptom(size=3, views=dict.fromkeys(state.running, view))
    assert not start_mismatches(Assessment(state), site, keeps_connections=False)
    assert has_mismatch(start_mismatches(Assessment(state), site, keeps_connections=False, measured=whole))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "new_file", "after"),
    [
        pytest.param(MISSING_AUTO, interfaces_file(3), "healthy", id="auto for the right card"),
        pytest.param(MISSING_AUTO, interfaces_file(3, starts=False) + SPARE, "broken", id="useless edit"),
        pytest.param(UNPLUGGED, interfaces_file(3) + SPARE, "broken", id="no carrier"),
        pytest.param({3: listings(3, None)}, interfaces_file(3) + SPARE, "broken", id="missing card"),
    ],
)
def test_edited_host_starts_with_the_faults_of_its_interfaces(tmp_path, overrides, new_file, after):
    old = write_site(tmp_path / "old", N3_ALONE, overrides)
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": new_file})

    rehearsal = rehearse(old, new, lab=False)
    report = check_change(old, new, require_healthy=True, lab=False)

    assert quorum_states(rehearsal) == ("broken", after)
    assert (report.needs[0].before.health, report.needs[0].after.health) == ("broken", after)
    assert (rehearsal.exit_code is ExitCode.FAILED) == (after == "broken")
    assert (report.exit_code is ExitCode.FAILED) == (after == "broken")
    assert not has_mismatch((*rehearsal.assumptions, *report.result.assumptions))


@pytest.mark.slow
def test_interface_that_was_started_by_hand_stays_up(tmp_path):
    without_auto = interfaces_file(3, starts=False)
    old = write_site(tmp_path / "old", WHOLE, {3: {INTERFACES: without_auto}})
    rehearsal = rehearse(
        old, write_fix(tmp_path / "new", {f"n3{INTERFACES}": without_auto + SPARE}), lab=False
    )
    assert quorum_states(rehearsal) == ("healthy", "healthy")
    assert not has_mismatch(rehearsal.assumptions)


@pytest.mark.slow
def test_fault_that_no_file_contains_is_a_mismatch_in_both_commands(tmp_path):
    old = write_site(tmp_path / "old", N3_ALONE)
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3) + SPARE})
    assert has_mismatch(rehearse(old, new, lab=False).assumptions)
    assert has_mismatch(check_change(old, new, require_healthy=True, lab=False).result.assumptions)


@pytest.mark.slow
def test_stopped_daemon_is_a_mismatch_only_for_the_command_that_does_not_start_it(tmp_path):
    old = write_site(tmp_path / "old", N3_ALONE, STOPPED)
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3) + SPARE})
    assert not has_mismatch(rehearse(old, new, lab=False).assumptions)
    assert has_mismatch(check_change(old, new, lab=False).result.assumptions)
