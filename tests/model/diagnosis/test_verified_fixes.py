"""A fix is verified only if the run without it fails and the run with it passes."""

import json
from dataclasses import replace

import pytest

import multicast_harness as mcast
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode
from _mcast.plan.build import build
from _mcast.reporting.timeline.builder import build_timeline
from _mcast_site.api import fixing
from _mcast_site.changes.advice import advice_for
from _mcast_site.search.audit import run as audit_run
from _mcast_site.search.audit.model import RemedyKind
from _mcast_site.search.audit.remedies import Candidate
from _mcast_site.search.fix.candidates import candidate_changes
from _mcast_site.search.fix.cluster_guard import ClusterGuard
from _mcast_site.search.fix.result import LabProof
from _mcast_site.search.fix.search import apply_changes

SWITCH = "switches: {sw1: {profile: class-d}}"
SUSPECTED = f"""
network: {{{SWITCH}, nodes: {{n: {{count: 2, on: sw1}}}}}}
traffic: {{ring: {{corosync: n, transport: knet}}}}
variants:
  suspected: {{role: fault, expect: [{{cluster: ring, at: 30s, ring: split}}]}}
  healthy: {{role: fix, expect: [{{cluster: ring, at: 30s, ring: whole}}]}}
"""
FORGETS = """
speed: 100
duration: 300s
network: {switches: {sw1: {profile: juniper-ex}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {feed: {group: 239.192.3.20}}
variants:
  fault: {role: fault, expect: [{deliver: feed, from: 280s, result: none}]}
  fix: {role: fix, network: {switches: {sw1: {querier: on}}}, expect: [{deliver: feed, result: all}]}
"""


@pytest.fixture
def write(tmp_path):
    def write_scenario(text):
        path = tmp_path / "case.scenario.yaml"
        path.write_text(f"scenario: a test\nsource: this test\n{text}", encoding="utf-8")
        return path

    return write_scenario


def find_fix(path, variant=None, expect=None):
    goal = expect and mcast.load_scenario(path, expect)
    return mcast.find_fix(mcast.load_scenario(path, variant), expect=goal, executor=Batch(jobs=1))


def texts(fixes):
    return [" and ".join(move.text for move in fix.moves) for fix in fixes]


def outage(count, keys, restore, expected):
    restored = f", {{at: {restore}, restore: {{between: [n2, sw1]}}}}" if restore else ""
    return f"""
network: {{{SWITCH}, nodes: {{n: {{count: {count}, on: sw1}}}}}}
traffic: {{ring: {{corosync: n, {keys}}}}}
timeline: [{{at: 20s, silence: {{between: [n2, sw1]}}}}{restored}]
expect: [{{cluster: ring, at: 60s, since: 15s, {expected}}}]
"""


def test_network_that_meets_the_other_expectations_gets_no_fix(write, capsys):
    assert execute(["fix", f"{write(SUSPECTED)}::suspected", "--as", "healthy"]) is ExitCode.PASSED
    assert "meets all the expectations of healthy; there is nothing to fix" in capsys.readouterr().out


def test_change_that_would_cause_the_expected_fault_is_not_a_fix(write):
    result = find_fix(write(FORGETS), "fix", expect="fault")
    assert (result.found.fixes, result.exit_code(strict=False)) == ((), ExitCode.FAILED)
    assert "describe the symptom" in result.notes[0]


def test_both_runs_use_the_expectations_of_the_other_variant(write):
    result = find_fix(write(FORGETS), "fault", expect="fix")
    before, after = result.plan, result.found.fixes[0].plan
    assert before.expectations == after.expectations
    assert [predict(plan).outcome.status for plan in (before, after)] == [Status.FAILED, Status.PASSED]
    assert result.as_data()["verified"]


def test_search_runs_as_long_as_the_other_variant(write):
    text = FORGETS.replace("from: 280s, result: none", "result: all").replace(
        "fault, ", "fault, duration: 60s, "
    )
    result = find_fix(write(text), "fault", expect="fix")
    assert (result.plan.duration_s, result.is_verified) == (300, True)


def test_run_that_ends_before_the_fault_is_doubted_under_the_other_expectations(write):
    text = FORGETS.replace("300s", "60s").replace("from: 280s, result: none", "result: all")
    result = find_fix(write(text), "fault", expect="fix")
    assert AssumptionCode.EXPIRY_AFTER_END in {entry.code for entry in result.assumptions}


@pytest.mark.parametrize(("fixed_fault", "has_advice"), [("fault", True), ("twin", False)])
def test_advice_uses_a_fix_only_for_the_fault_that_it_names(write, fixed_fault, has_advice):
    text = FORGETS.replace("role: fix", f"fixes: {fixed_fault}") + "  twin: {role: fault}\n"
    outcome = predict(build(mcast.load_scenario(write(text), "fault"))).outcome
    assert (advice_for(outcome) is not None) is has_advice


@pytest.mark.parametrize(
    ("runs", "is_verified", "code"),
    [
        (("failed", "passed"), True, ExitCode.PASSED),
        (("passed", "passed"), False, ExitCode.UNVERIFIED),
        (("failed", "failed"), False, ExitCode.UNVERIFIED),
        (("inconclusive", "passed"), False, ExitCode.UNVERIFIED),
        (("failed", "inconclusive"), False, ExitCode.UNVERIFIED),
        (("not run: no bridge", "passed"), False, ExitCode.UNVERIFIED),
    ],
)
def test_lab_verifies_only_a_failure_followed_by_a_pass(write, monkeypatch, capsys, runs, is_verified, code):
    proof = LabProof(before=runs[0], after=runs[1])
    monkeypatch.setattr(fixing, "_run_before_and_after", lambda *_: proof)
    path = write(FORGETS)
    assert execute(["fix", f"{path}::fault", "--as", "fix"]) is code
    out = capsys.readouterr().out
    assert ("so the fix is not verified" not in out) is is_verified
    assert ("--no-lab" in out) is (proof.verification == "inconclusive")
    result = replace(mcast.verify_fix(find_fix(path, "fault", expect="fix")), assumptions=())
    assert result.as_data()["verified"] is is_verified
    assert (result.exit_code(strict=True) is ExitCode.PASSED) is is_verified


def test_scenario_with_programs_is_rejected_and_its_report_does_not_recommend_fix(write, capsys):
    path = write(FORGETS.replace("juniper-ex", "class-d") + "programs: {client: {on: n1, run: [sleep, '1']}}")
    assert execute(["fix", f"{path}::fault"]) is ExitCode.BAD_INPUT
    assert "the model cannot run programs" in capsys.readouterr().err
    plan = build(mcast.load_scenario(path, "fault"))
    without = replace(plan, programs=())
    run = predict(without)
    assert "mcast fix" in build_timeline(without, run.records, run.outcome.verdicts).summary.action
    assert "mcast fix" not in build_timeline(plan, run.records, run.outcome.verdicts).summary.action


@pytest.mark.parametrize(
    ("traffic", "can_move"),
    [
        ("pattern: mdns", False),
        ("pattern: keepalived, senders: n1", False),
        ("group: 224.0.1.129", False),
        ("group: 239.255.255.250", False),
        ("pattern: hazelcast", True),
        ("corosync: n, group: 239.255.255.250", True),
    ],
)
def test_group_that_a_protocol_specifies_is_not_moved(write, traffic, can_move):
    network = f"network: {{{SWITCH}, nodes: {{n: {{count: 2, on: sw1}}}}}}"
    variant = mcast.load_scenario(write(f"duration: 30s\n{network}\ntraffic: {{app: {{{traffic}}}}}"))
    places = [move.changes[0][0] for move in candidate_changes(variant, build(variant))]
    assert (("traffic", "app", "group") in places) is can_move


def test_new_group_of_an_application_is_not_an_edit_to_corosync_conf(write):
    result = find_fix(
        write("""
duration: 20s
network:
  switches: {sw: {count: 2, profile: class-d}}
  routers: {gw: {nics: {eth0: {on: sw1}, eth1: {on: sw2}}, routes: on}}
  nodes: {n: {count: 2, on: [sw1, sw2]}}
traffic: {feed: {group: 224.0.0.200, ttl: 8}}
expect: [{deliver: feed, result: all}]
""")
    )
    assert texts(result.found.fixes) == ["change the multicast group of feed to 239.192.77.1"]
    assert "corosync" not in json.dumps(result.as_data())


@pytest.mark.parametrize(("transport", "restore"), [("knet", "27s"), ("udp", "27s"), ("knet", "45s")])
@pytest.mark.slow
def test_longer_token_that_prevents_fencing_is_offered_with_its_cost(write, transport, restore):
    keys = f"transport: {transport}, token: 1650ms, fencing: pacemaker"
    data = find_fix(write(outage(3, keys, restore, "fenced: none"))).as_data()
    (change,) = data["fixes"][0]
    assert data["verified"]
    assert "raise the token timeout" in change["text"]
    assert "a failed node then stalls the cluster" in change["cost"]


@pytest.mark.slow
def test_longer_token_is_not_offered_for_a_permanent_outage(write):
    assert not find_fix(
        write(outage(3, "transport: knet, fencing: pacemaker", "", "fenced: none"))
    ).found.fixes


def test_longer_stall_is_rejected_if_it_prevents_no_fencing(write):
    variant = mcast.load_scenario(
        write(outage(3, "transport: knet, token: 1650ms", "27s", "longest_pause: 99s"))
    )
    longer = next(move for move in candidate_changes(variant, build(variant)) if move.text.endswith("10 s"))
    guard = ClusterGuard(build(variant), Batch(jobs=1))
    assert "the cluster stalls for" in guard.objection(build(apply_changes(variant, [longer])))


def test_no_token_is_proposed_that_could_make_the_proxmox_watchdog_expire(write):
    variant = mcast.load_scenario(
        write(outage(3, "transport: knet, fencing: proxmox", "27s", "fenced: none"))
    )
    proposed = [move.text for move in candidate_changes(variant, build(variant))]
    assert "raise the token timeout of ring to 10 s" in proposed
    assert "raise the token timeout of ring to 20 s" not in proposed


@pytest.mark.slow
def test_fence_delay_is_offered_for_a_race_but_the_inconclusive_run_verifies_nothing(write):
    keys = "transport: knet, two_node: on, fencing: pacemaker"
    result = find_fix(write(outage(2, keys, "", "quorate: all, fenced: n2")))
    assert texts(result.found.fixes) == ["delay the fencing of n1 by 15 s (pcmk_delay_base)"]
    assert "pcs stonith update FENCE-DEVICE pcmk_delay_base=15s" in map(str.strip, result.instructions)
    assert not result.is_verified
    assert "race to fence each other" in result.notes[0]
    assert replace(result, assumptions=()).exit_code(strict=True) is ExitCode.UNVERIFIED


@pytest.mark.slow
def test_fence_delay_that_protects_the_wrong_node_is_corrected(write):
    keys = "transport: knet, two_node: on, fencing: {policy: pacemaker, delay: {n2: 10s}}"
    result = find_fix(write(outage(2, keys, "", "fenced: n2")))
    assert "delay the fencing of n1 by 25 s (pcmk_delay_base)" in texts(result.found.fixes)
    assert result.is_verified


def nft_table(name, hook, rules):
    return f"table {name} {{\n chain own {{\n  type filter hook {hook} priority 0; {rules}\n }}\n}}\n"


FIREWALLS = {
    "raw table": (
        {"iptables": ["-t raw -A PREROUTING -p udp -j DROP", "-A INPUT -p tcp -j DROP"]},
        ["iptables -t raw -I PREROUTING -m addrtype --dst-type MULTICAST -j ACCEPT"],
    ),
    "legacy back end": (
        {"iptables": ["iptables-legacy -A INPUT -p udp -j DROP"]},
        ["iptables-legacy -I INPUT -m addrtype --dst-type MULTICAST -j ACCEPT"],
    ),
    "several tables": (
        {
            "iptables": ["-A INPUT -p tcp -j DROP"],
            "nft": [
                nft_table("inet edge", "prerouting", "policy drop;")
                + nft_table("ip host", "input", "policy accept;\n  ip protocol udp drop")
                + nft_table("inet bans", "input", "policy accept;\n  ip saddr 192.0.2.1 drop")
            ],
        },
        [
            "nft --echo --handle insert rule inet edge own ip daddr 224.0.0.0/4 accept",
            "nft --echo --handle insert rule ip host own ip daddr 224.0.0.0/4 accept",
        ],
    ),
    "ip6tables": (
        {"ip6tables": ["-A INPUT -p udp -j DROP"]},
        ["ip6tables -I INPUT -d ff00::/8 -j ACCEPT"],
    ),
}


@pytest.mark.parametrize("case", FIREWALLS)
def test_firewall_commands_name_exactly_the_tables_that_drop(write, case):
    firewall, commands = FIREWALLS[case]
    group = "'ff15::20'" if "ip6tables" in firewall else "239.192.3.20"
    result = find_fix(
        write(f"""
duration: 20s
network: {{{SWITCH}, nodes: {{a: {{on: sw1}}, b: {{on: sw1, firewall: {json.dumps(firewall)}}}}}}}
traffic: {{feed: {{group: {group}}}}}
expect: [{{deliver: feed, result: all}}]
""")
    )
    lines = [line.strip() for line in result.instructions]
    assert [line for line in lines if line.startswith(("iptables", "ip6tables", "nft"))] == commands
    assert result.is_verified
    assert not any("cluster" in text for text in texts(result.found.fixes))


@pytest.mark.parametrize(("table", "is_managed"), [("inet proxmox-firewall", True), ("inet filter", False)])
def test_fix_warns_that_a_firewall_service_removes_the_rule(write, table, is_managed):
    firewall = json.dumps({"nft": [nft_table(table, "input", "policy drop;")]})
    result = find_fix(
        write(f"""
duration: 20s
network: {{{SWITCH}, nodes: {{a: {{on: sw1}}, b: {{on: sw1, firewall: {firewall}}}}}}}
traffic: {{feed: {{group: 239.192.3.20}}}}
expect: [{{deliver: feed, result: all}}]
""")
    )
    assert any("host.fw" in line for line in result.instructions) is is_managed


@pytest.mark.slow
def test_audit_names_the_failures_that_a_remedy_does_not_cover(write, monkeypatch):
    bond = "bond: {on: [sw1, sw1], mode: 802.3ad}"
    path = write(f"""
duration: 30s
network: {{{SWITCH}, nodes: {{a: {{{bond}}}, b: {{{bond}}}}}}}
traffic: {{ring: {{corosync: all, transport: knet, two_node: on}}}}
""")

    def finding_with_fast_lacp_on(*nodes):
        edits = tuple((("network", "nodes", node, "bond", "lacp_rate"), "fast") for node in nodes)
        monkeypatch.setattr(
            audit_run.Adviser,
            "candidates",
            lambda *_: (Candidate(kind=RemedyKind.VOTES, text="", edits=edits),),
        )
        findings = audit_run.audit(mcast.load_scenario(path), batch=Batch(jobs=1)).findings
        return next(found for found in findings if found.failure.kinds == ("member-silent",))

    complete = finding_with_fast_lacp_on("a", "b")
    assert complete.remedy.is_simulated
    assert not complete.remedy.remaining
    first = "a" if "a" in complete.failure.devices else "b"
    partial = finding_with_fast_lacp_on(first)
    assert partial.remedy.is_simulated
    assert partial.remedy.remaining
    assert not any(first in failure.devices for failure in partial.remedy.remaining)
