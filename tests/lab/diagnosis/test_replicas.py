"""``mcast diagnose`` restores recorded hosts in a lab, and finds the cause by experiment."""

import json
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path
from unittest.mock import Mock

import pytest

from _mcast.cli import execute
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ExitCode
from _mcast.plan.build import build_all
from _mcast_site.case.change import propose
from _mcast_site.case.regression import NoScenarioError
from _mcast_site.case.run import CaseInterrupt
from _mcast_site.cli.live import diagnose as diagnose_command
from _mcast_site.model.changes import HostCommands, ManualEdit
from _mcast_site.replica import cluster_runs
from _mcast_site.replica.budget import Budget, OutOfTimeError
from multicast_harness import diagnose_case

pytestmark = [
    pytest.mark.lab,
    pytest.mark.xdist_group("replicas"),
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(find_tool, ("corosync", "nft"))),
        reason="corosync is not installed; fix: apt-get install corosync nftables",
    ),
]
PORTS = "".join(
    f"interface GigabitEthernet1/0/{n}\n description n{n} e0\n"
    " switchport access vlan 20\n switchport mode access\n"
    for n in (1, 2, 3)
)
SWITCH = f"version 15.2\nhostname sw1\n!\nvlan 20\n!\n{PORTS} shutdown\n!\nend\n"
FLOW = "239.1.2.3:5004,from=n1,to=n3"


def dropping(match):
    chain = "add table inet f; add chain inet f in { type filter hook input priority 0; }"
    return f"nft '{chain}; add rule inet f in {match} drop'"


def dropping_at_ingress(match):
    chain = "add table netdev f; add chain netdev f in { type filter hook ingress device e0 priority 0; }"
    return f"nft '{chain}; add rule netdev f in {match} drop'"


CASES = {
    "corosync-whole": {"n2": dropping_at_ingress("ip ttl 7")},
    "corosync-whole-blocked": {"n2": dropping_at_ingress("udp dport 5405")},
    "corosync-whole-limited": {"n2": dropping_at_ingress("limit rate over 5000/second")},
    "corosync-rule": {
        "n1": "ip route add blackhole 192.0.2.0/24",
        "n3": f"{dropping('tcp dport 23')}; ip rule add priority 7 to 10.0.0.0/30 blackhole",
    },
    "corosync-silent": {"n3": "sysctl -qw net.ipv4.conf.all.arp_ignore=8"},
    "corosync-intact": {"n3": dropping("tcp dport 23")},
    "corosync-other-node": {"n1": dropping("udp dport 5405")},
    "flow-two-rules": {"n3": f"{dropping('udp dport 5004')}; nft add rule inet f in ip protocol udp drop"},
    "flow-igmp": {"n3": dropping("ip protocol igmp")},
    "keepalived": {
        "n1": "ip address add 10.0.0.100/32 dev e0",
        "n3": f"ip address add 10.0.0.100/32 dev e0; {dropping('ip ttl 255')}",
    },
}


@pytest.fixture(scope="module")
def archives(tmp_path_factory):
    folder = tmp_path_factory.mktemp("archives")
    script = [sys.executable, "-m", "tests.lab.recorded_clusters", folder, json.dumps(CASES)]
    subprocess.run(script, check=True, cwd=Path(__file__).parents[3])
    return folder


@pytest.fixture(scope="module")
def diagnose_once():
    """A ``diagnose_case`` that diagnoses each folder only once, for tests that use the same options."""
    cases = {}

    def diagnose(files, **options):
        folders = tuple(map(str, files))
        if folders not in cases:
            cases[folders] = diagnose_case(files, **options)
        return cases[folders]

    return diagnose


def test_routing_rule_is_found_fixed_and_written_as_a_scenario(
    archives, diagnose_once, tmp_path, capsys, monkeypatch
):
    monkeypatch.setattr(diagnose_command, "diagnose_case", diagnose_once)
    scenario = tmp_path / "site.scenario.yaml"
    code = execute(
        ["diagnose", "--json", "--within", "0", "--scenario", str(scenario), str(archives / "corosync-rule")]
    )
    data = json.loads(capsys.readouterr().out)
    assert code == ExitCode.FAILED
    assert data["replica"]["status"] == "reproduced"
    (cause,) = data["replica"]["causes"]
    assert (cause["host"], cause["class"]) == ("n3", "routing rule")
    assert cause["file"].endswith("commands/ip-rule.json")
    assert (data["causes"][0]["key"], data["causes"][0]["certainty"]) == ("replica-experiment", "probable")
    fix = data["fix"]
    assert (fix["verified"], fix["tested_in"]) == (True, "replica")
    assert fix["steps"][0]["commands"] == ["ip rule del priority 7 from all to 10.0.0.0/30 blackhole"]
    assert not any("undo" in note for note in fix["notes"])
    written = scenario.read_text()
    assert len(written.splitlines()) <= 80
    assert all(text in written for text in ("ip rule add priority 7", "restart_corosync: n3"))
    assert not any(text in written for text in ("192.0.2.0/24", "dport 23", "nodelist"))
    fault, fixed = build_all(scenario)
    assert (len(fault.expectations), len(fixed.expectations)) == (2, 2)


def test_fix_is_not_verified_by_the_built_in_cluster_node(archives, monkeypatch):
    monkeypatch.setattr(cluster_runs, "has_corosync", lambda: False)
    report = diagnose_case(archives / "corosync-rule", within_s=0).report
    assert report.replica.status == "reproduced"
    assert (report.fix.tested_in, report.fix.is_verified) == ("replica", False)


def test_scenario_contains_the_whole_fix_or_is_not_written(archives, diagnose_once):
    case = diagnose_once([archives / "corosync-rule"], within_s=0)

    def with_part(edit):
        return replace(case, fix=replace(case.fix, parts=(*case.fix.parts, propose("another part", [edit]))))

    deletion = "ip route del blackhole 192.0.2.0/24"
    assert deletion in with_part(HostCommands(device="n1", commands=(deletion,))).as_scenario(shrink=False)
    with pytest.raises(NoScenarioError):
        with_part(ManualEdit(device="n1", text="replace the cable")).as_scenario(shrink=False)


def test_host_that_answers_no_arp_request_is_found_although_it_works_at_first(archives):
    report = diagnose_case(archives / "corosync-silent", within_s=0).report
    assert [(cause.host, cause.state_class) for cause in report.replica.causes] == [("n3", "sysctl")]


def test_fault_outside_the_hosts_is_injected_and_reported_as_a_hypothesis(archives):
    case = diagnose_case(archives / "corosync-intact", within_s=0)
    report = case.report
    assert (report.replica.status, case.exit_code) == ("injected", ExitCode.FAILED)
    assert (report.causes[0].key, report.causes[0].certainty) == ("replica-hypothesis", "possible")
    assert not report.fix.is_verified
    matches = case.as_data()["replica"]["hypotheses"]
    assert {"one-way-loss", "total-loss"} <= {match["kind"] for match in matches}
    assert all(match["devices"] == ["n3"] and match["command"] for match in matches)
    assert matches[0]["command"] in case.as_html()
    fault, _ = build_all(Path("case.scenario.yaml"), text=case.as_scenario(shrink=False))
    assert fault.actions

    first = case.reading.faults[0]
    querier = replace(first, kind=replace(first.kind, key="snooping-without-querier"))
    with pytest.raises(NoScenarioError):
        replace(case, reading=replace(case.reading, causes=(querier, *case.reading.causes))).as_scenario()


def test_switch_setting_is_found_in_the_same_search(archives, tmp_path):
    (switch := tmp_path / "sw1.cfg").write_text(SWITCH)
    case = diagnose_case([archives / "corosync-intact", switch], within_s=0)
    report = case.report
    assert report.replica.status == "reproduced"
    (cause,) = report.replica.causes
    assert (cause.host, cause.state_class, SWITCH.splitlines()[cause.line - 1]) == (
        "sw1",
        "switch",
        " shutdown",
    )
    assert report.fix.is_verified
    assert [step.commands for step in report.fix.steps] == [
        ("interface GigabitEthernet1/0/3", " no shutdown")
    ]
    # The port is shut down under the running cluster, and enabled again later.
    fault, fix = build_all(Path("case.scenario.yaml"), text=case.as_scenario(shrink=False))
    assert (len(fault.configure_steps), len(fix.configure_steps)) == (1, 2)


def test_time_limit_ends_the_search_with_the_findings_so_far(archives, monkeypatch):
    def expire(activity):
        if activity.startswith("running corosync"):
            monkeypatch.setattr(Budget, "check", Mock(side_effect=OutOfTimeError))

    report = diagnose_case(archives / "corosync-rule", within_s=0, on_progress=expire).report
    assert report.replica.status == "out-of-time"
    assert [cause.host for cause in report.replica.causes] == ["n3"]
    assert not report.fix.is_verified


def test_fault_on_another_node_than_observed_is_not_verified(archives):
    report = diagnose_case(archives / "corosync-other-node", within_s=0).report
    assert report.replica.status == "different"
    assert not report.fix.is_verified
    assert [cause.certainty for cause in report.causes if cause.key == "replica-experiment"] == ["possible"]


def test_replica_of_a_healthy_cluster_clears_a_harmless_netdev_rule(archives):
    assert diagnose_case(archives / "corosync-whole", within_s=0, lab=False).exit_code == ExitCode.UNVERIFIED
    case = diagnose_case(archives / "corosync-whole", within_s=0)
    assert (case.exit_code, case.report.replica.status) == (ExitCode.PASSED, "healthy")
    assert "nft-ruleset.txt:4" in case.report.replica.text


@pytest.mark.parametrize("name", ["corosync-whole-blocked", "corosync-whole-limited"])
def test_netdev_rule_that_drops_probes_or_needs_load_remains_unverified(archives, name):
    case = diagnose_case(archives / name, within_s=0)
    assert case.exit_code == ExitCode.UNVERIFIED
    assert any(entry.text.endswith(" drop") for entry in case.report.assumptions)


def test_dropped_queries_are_found_with_snooping_switches(archives):
    case = diagnose_case(archives / "flow-igmp", flows=FLOW, within_s=0)
    (step,) = case.report.fix.steps
    assert step.commands == ("nft --echo --handle insert rule inet f in ip protocol igmp accept",)
    assert case.report.fix.is_verified
    assert not any("undo" in note for note in case.report.fix.notes)
    assert any("assumed to snoop" in entry.reason for entry in case.report.assumptions)
    assert "querier" in case.as_scenario(shrink=False)


def test_one_exemption_covers_two_rules_of_a_chain(archives):
    fix = diagnose_case(archives / "flow-two-rules", flows=FLOW, within_s=0).report.fix
    assert fix.is_verified
    assert [step.commands for step in fix.steps] == [
        ("nft --echo --handle insert rule inet f in ip saddr 10.0.0.1 udp dport 5004 accept",)
    ]


@pytest.mark.skipif(
    not find_tool("keepalived"), reason="keepalived is not installed; fix: apt-get install keepalived"
)
def test_second_vrrp_master_is_traced_to_a_firewall_rule(archives):
    case = diagnose_case(archives / "keepalived", within_s=0)
    report = case.report
    assert report.replica.status == "reproduced"
    assert "web is MASTER on n1 and n3" in report.replica.state
    assert [(cause.host, cause.quote) for cause in report.replica.causes] == [("n3", "ip ttl 255 drop")]
    assert report.fix.is_verified
    assert "pattern: keepalived" in case.as_scenario(shrink=False)


def test_ctrl_c_keeps_the_findings_and_removes_the_lab(archives, tmp_path, monkeypatch):
    def interrupt(activity):
        if activity.startswith("running corosync"):
            raise KeyboardInterrupt

    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    with pytest.raises(CaseInterrupt) as caught:
        diagnose_case(archives / "corosync-rule", within_s=0, on_progress=interrupt)
    report = caught.value.case.report
    assert report.replica.status == "interrupted"
    assert [cause.host for cause in report.replica.causes] == ["n3"]
    assert not report.fix.is_verified
    assert not list(tmp_path.glob("mcast-replica-*"))


def test_ctrl_c_before_the_first_experiment_keeps_the_preliminary_result(archives):
    def interrupt(activity):
        if activity.startswith("restoring the hosts"):
            raise KeyboardInterrupt

    preliminary = []
    with pytest.raises(CaseInterrupt) as caught:
        diagnose_case(
            archives / "corosync-rule", within_s=0, on_progress=interrupt, on_preliminary=preliminary.append
        )
    report = caught.value.case.report
    assert report.replica.status == "interrupted"
    assert [case.report.summary for case in preliminary] == [report.summary]


def test_no_lab_option_skips_the_replica(archives, capsys):
    execute(["diagnose", "--no-lab", "--within", "0", str(archives / "corosync-rule")])
    assert "Replica: not attempted" in capsys.readouterr().out


def test_corrupt_archive_gives_the_diagnosis_without_a_replica(archives, tmp_path):
    for archive in (archives / "corosync-rule").iterdir():
        shutil.unpack_archive(archive, tmp_path)
    for name in ("ip-link.json", "ip-address.json"):
        next(tmp_path.glob(f"*n3*/commands/{name}")).write_text('[{"ifname": ')
    case = diagnose_case(tmp_path, within_s=0)
    assert case.report.replica.status == "failed"
    assert "n3" in case.report.replica.text
    assert case.exit_code != ExitCode.PASSED
