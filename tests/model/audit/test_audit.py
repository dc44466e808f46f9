"""``mcast audit``: the failures that it tries, what it finds, and when it doubts a harmless result."""

import json
import shlex
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.scenario.loader import load
from _mcast.search.failures.components import SiteComponents, pairs_of
from _mcast.verdict import Claim, Context, can_hide_failure
from _mcast_site.search.audit.model import AuditStatus, FailureImpact, FailureTrial, RemedyKind, Severity
from _mcast_site.search.audit.reduction import read_site
from _mcast_site.search.audit.remedies import Adviser
from _mcast_site.search.audit.run import audit

SWITCHES = "switches: {sw: {count: 2, profile: class-d}}"
TWO_LINKS = "transport: knet, links: [eth0, eth1], fencing: proxmox"
NICS = "nics: {eth0: {on: sw1, address: 10.7.0.1/24}, eth1: {on: sw2, address: 10.7.1.1/24}}"
REDUNDANT = f"{SWITCHES}, nodes: {{n: {{count: 3, {NICS}}}}}"
MLAG = """switches: {
    a: {profile: class-d, mlag_peer: b, ports: &ports {
      Po1: {members: [e1], lacp: active, mlag: 1}, Po2: {members: [e2], lacp: active, mlag: 2}, x: {}}},
    b: {profile: class-d, mlag_peer: a, ports: *ports}},
  links: [["a:x", "b:x"]],
  nodes: {
    n1: {bond: {mode: 802.3ad, on: ["a:e1", "b:e1"], lacp_rate: fast}},
    n2: {bond: {mode: 802.3ad, on: ["a:e2", "b:e2"], lacp_rate: fast}}}"""
FILE = Path("site.scenario.yaml")


@pytest.fixture(autouse=True)
def _in_a_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def site(network, cluster="transport: knet", more=""):
    traffic = f"traffic: {{ring: {{corosync: all, {cluster}}}}}" if cluster else "duration: 1s"
    FILE.write_text(
        f"scenario: a site\nsource: a test\nnetwork: {{{network}}}\n{traffic}\n{more}", encoding="utf-8"
    )
    return load(FILE).variants[0]


def failures(network, cluster="transport: knet"):
    found = read_site(site(network, cluster))
    listed = SiteComponents(found).failures()
    for failure in listed:
        found.plan_for(failure)
    return {failure.name: failure for failure in listed}


def command(capsys, *options):
    code = execute(["audit", str(FILE), "--jobs", "1", *options])
    return code, capsys.readouterr().out


def outcomes(result):
    return {finding.failure.name: finding for finding in result.findings}


# --- what is tried ------------------------------------------------------------------------------------------


def test_audit_covers_every_component_kind():
    network = """switches: {sw1: {profile: class-c, querier: on}, sw2: {profile: class-c}}, links: chain,
      routers: {r1: {on: sw2}},
      nodes: {n1: {bond: {mode: 802.3ad, on: [sw1, sw1]}}, n2: {bond: {mode: active-backup, on: [sw1, sw2]}},
        q: {on: sw2}, guest: {on: sw2}}"""
    site(network, "")
    traffic = "traffic: {ring: {corosync: [n1, n2], transport: knet, quorum_device: q}}"
    FILE.write_text(FILE.read_text(encoding="utf-8").replace("duration: 1s", traffic), encoding="utf-8")
    found = SiteComponents(read_site(load(FILE).variants[0])).failures()
    kinds = [failure.kinds[0].value for failure in found]
    assert {kind: kinds.count(kind) for kind in kinds} == {
        "switch": 2,
        "link-down": 3,
        "link-silent": 3,
        "member-down": 4,
        "member-silent": 4,
        "querier": 2,
        "node": 2,
        "quorum-device": 1,
        "router": 1,
    }


def test_vlans_on_one_link_fail_together():
    network = """switches: {sw1: {profile: class-d, vlans: [10, 20], ports: {e1: {mode: trunk}}}},
      nodes: {n1: {nics: {a: {on: "sw1:e1", vlan: 10, tagged: on}, b: {on: "sw1:e1", vlan: 20, tagged: on}}},
        n2: {on: sw1.10}}"""
    steps = failures(network)["link-down-n1-sw1-e1"].steps
    assert steps == ({"link_down": ["n1", "sw1:e1"]}, {"link_down": ["n1.b", "sw1:e1"]})


def test_a_bridge_with_one_node_is_part_of_that_node():
    found = failures(
        f"{SWITCHES}, bridges: {{br: {{}}}}, links: [[br, sw1]], nodes: {{n1: {{on: br}}, n2: {{on: sw1}}}}"
    )
    assert "switch-br" not in found
    assert found["node-n1"].steps == ({"crash": "n1"}, {"power_off": "br"})
    assert sum(name.startswith("link-down") for name in found) == 2


def test_every_pair_can_be_simulated_and_names_two_components():
    found = read_site(
        site(f"{SWITCHES}, nodes: {{n1: {{bond: {{mode: 802.3ad, on: [sw1, sw1]}}}}, n2: {{on: sw1}}}}")
    )
    pairs = pairs_of(SiteComponents(found).failures())
    assert "member-down-n1-eno1-sw1+member-down-n1-eno2-sw1" in {pair.name for pair in pairs}
    for pair in pairs:
        assert len(pair.components) == 2
        found.plan_for(pair)


# --- findings -----------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_redundant_site_passes_although_crashed_nodes_leave(capsys):
    site(REDUNDANT, TWO_LINKS)
    code, output = command(capsys, "--format", "json")
    report = json.loads(output)
    assert (code, report["status"], report["findings"]) == (ExitCode.PASSED, "passed", [])
    assert len(report["failures"]) == report["planned"] == 17
    assert not Path(".harness").exists()


@pytest.mark.slow
def test_links_that_share_a_switch_are_found_and_reproduced(capsys):
    site(REDUNDANT.replace("on: sw2", "on: sw1") + ", links: [[sw1, sw2]]", TWO_LINKS)
    code, output = command(capsys, "--html", "audit.html")
    assert code is ExitCode.FAILED
    assert " 1  outage    switch sw1 loses power" in output
    assert " 2  " not in output
    assert "links 0 and 1 fail together" in Path("audit.html").read_text(encoding="utf-8")
    _, _, file = shlex.split(output.partition("Reproduce: ")[2].splitlines()[0])
    assert [variant.name for variant in load(Path(file)).variants] == ["failure", "remedy"]
    assert execute(["predict", file]) is ExitCode.PASSED


@pytest.mark.slow
def test_slow_lacp_outlasts_the_watchdog_and_two_nodes_need_a_third_vote():
    network = (
        "switches: {sw1: {profile: class-d}}, nodes: {n: {count: 2, bond: {mode: 802.3ad, on: [sw1, sw1]}}}"
    )
    result = audit(site(network), fencing="proxmox")
    silent = next(finding for finding in result.findings if finding.failure.kinds[0] == "member-silent")
    assert silent.severity is Severity.OUTAGE
    assert silent.trials[0].impact.recovers
    assert (silent.remedy.text[:25], silent.remedy.is_simulated) == ("Set the LACP rate to fast", True)
    crash = outcomes(result)["node-n1"].remedy
    assert (crash.text[:19], crash.is_simulated) == ("Add a quorum device", True)
    assert not any(finding.failure.kinds[0] == "member-down" for finding in result.findings)


@pytest.mark.slow
def test_a_lost_querier_is_observed_until_the_memberships_expire():
    network = """switches: {sw1: {profile: class-c, querier: on}, sw2: {profile: class-c}}, links: chain,
      nodes: {n: {count: 2, on: sw1}}"""
    found = outcomes(audit(site(network, "transport: udp, two_node: true")))
    assert found["querier-sw1"].trials[0].impact.began_s > 120
    assert found["querier-sw1"].remedy.is_simulated
    assert found["switch-sw1"].severity is Severity.SPLIT_BRAIN


def test_switch_that_loses_its_link_to_the_querier_can_take_over():
    network = """switches: {sw1: {profile: class-c, querier: on}, sw2: {profile: class-c}}, links: chain,
      nodes: {n: {count: 2, on: sw2}}"""
    audited = read_site(site(network, "transport: udp, two_node: true"))
    inventory = SiteComponents(audited)
    cuts = [failure for failure in inventory.failures() if set(failure.devices) == {"sw1", "sw2"}]
    trial = FailureTrial(failure=cuts[0], impact=FailureImpact(survivors=("n1", "n2"), began_s=260))
    candidates = Adviser(audited, inventory).candidates(trial)
    (querier,) = (candidate for candidate in candidates if candidate.kind is RemedyKind.QUERIER)
    assert querier.edits == ((("network", "switches", "sw2", "querier"), True),)


def test_a_multicast_cluster_fails_just_after_a_periodic_query_was_answered():
    network = "switches: {sw1: {profile: class-c, querier: on}}, nodes: {n: {count: 2, on: sw1}}"
    assert 31.25 + 10 < read_site(site(network, "transport: udp")).fails_at_s < 45


def test_an_unhealthy_cluster_is_not_audited(capsys):
    site(f"{SWITCHES}, nodes: {{n: {{count: 2, on: [sw1, sw2]}}}}")
    code, output = command(capsys)
    assert code is ExitCode.FAILED
    assert output.startswith("UNHEALTHY")
    assert "Tried" not in output


def test_interrupt_preserves_partial_results():
    def interrupt(done, _total, _text):
        if done == 1:
            raise KeyboardInterrupt

    result = audit(site(REDUNDANT.replace("on: sw2", "on: sw1"), TWO_LINKS), on_progress=interrupt)
    assert (result.exit_code, len(result.trials), result.planned) == (ExitCode.INTERRUPTED, 1, 17)
    assert not result.findings[0].remedy.is_simulated


# --- doubts -------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_either_mlag_peer_may_fail_but_the_peer_link_is_unverified():
    network = MLAG.replace("lacp: active", "lacp: active, lacp_rate: fast")
    result = audit(site(network, "transport: knet, two_node: true"))
    assert (result.status, result.exit_code) == (AuditStatus.UNVERIFIED, ExitCode.UNVERIFIED)
    assert [trial.failure.name for trial in result.unverified] == ["link-down-a-x-b-x", "link-silent-a-x-b-x"]
    assert not result.doubts


@pytest.mark.parametrize(("more", "doubted"), [("", set()), (", n3: {on: b}", {"member-silent"})])
def test_peer_link_member_is_doubted_only_if_mlag_ports_share_a_vlan_with_other_ports(more, doubted):
    network = MLAG.replace("x: {}", "x: {members: [x1, x2], lacp: active}").removesuffix("}") + more + "}"
    members = [found for found in failures(network).values() if set(found.devices) == {"a", "b"}]
    assert {found.kinds[0].value for found in members if found.doubt} == doubted
    assert [bool(pair.doubt) for pair in pairs_of(members)] == [True] * 4


def test_importer_guess_can_hide_a_failure():
    guess = "assumptions: [{kind: guess, file: corosync.conf, reason: link 1 is placed on sw2}]"
    found = read_site(site(REDUNDANT, TWO_LINKS, guess))
    assert [can_hide_failure(item, Context(Claim.AUDIT)) for item in found.plan_for(None).assumptions] == [
        True,
        False,
    ]


def test_guessed_fencing_policy_is_a_doubt_only_if_another_policy_would_fence():
    guess = "assumptions: [{kind: guess, code: fencing-policy, file: a, reason: sbd}]"
    found = read_site(site(REDUNDANT, TWO_LINKS, guess))
    item = found.plan_for(None).assumptions[0]
    assert can_hide_failure(item, Context(Claim.AUDIT, depends_on_policy=True))
    assert not can_hide_failure(item, Context(Claim.AUDIT, depends_on_policy=False))
    assert not can_hide_failure(item.with_parameters(evidence="strong"), Context(Claim.AUDIT))


def test_explicit_fencing_policy_replaces_importer_guess():
    variant = site(
        REDUNDANT, TWO_LINKS, "assumptions: [{kind: guess, code: fencing-policy, file: a, reason: sbd}]"
    )
    assert read_site(variant).plan.assumptions
    assert not read_site(variant, fencing="proxmox").plan.assumptions


def test_site_with_sbd_and_a_quorum_device_gets_the_shortest_working_watchdog_timeout():
    network = "switches: {sw1: {profile: class-d}}, nodes: {n: {count: 2, on: sw1}, q: {on: sw1}}"
    site(network, "transport: knet, quorum_device: {on: q, sync_timeout: 20s}")
    FILE.write_text(
        FILE.read_text(encoding="utf-8").replace("corosync: all", "corosync: n"), encoding="utf-8"
    )

    cluster = read_site(load(FILE).variants[0], fencing="sbd").cluster

    assert cluster.fencing.watchdog_s == 20
    assert not cluster.fencing_conflict


def test_a_silent_standby_member_of_a_transmit_balancing_bond_is_unverified():
    network = (
        f"{SWITCHES}, links: chain, nodes: {{n: {{count: 2, bond: {{mode: balance-tlb, on: [sw1, sw2]}}}}}}"
    )
    found = failures(network)
    assert found["member-silent-n1-eno2-sw2-p1"].doubt
    assert not found["member-down-n1-eno2-sw2-p1"].doubt


# --- invalid input ------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("cluster", "more", "options", "message"),
    [
        ("", "", (), "there is no corosync cluster"),
        (TWO_LINKS, "", ("--cluster", "rung"), 'unknown cluster "rung"'),
        (TWO_LINKS, "variants: {a: {}, b: {}}", (), "has 2 variants"),
        (TWO_LINKS, "", ("--max-pause", "long"), "not a valid duration"),
    ],
)
def test_unusable_input_is_rejected(capsys, cluster, more, options, message):
    site(REDUNDANT, cluster, more)
    assert execute(["audit", str(FILE), *options]) is ExitCode.BAD_INPUT
    assert message in capsys.readouterr().err


def test_host_name_from_a_folder_cannot_hide_a_failure():
    guess = "assumptions: [{kind: guess, code: host-identity, file: n1, reason: no etc/hostname}]"
    found = read_site(site(REDUNDANT, TWO_LINKS, guess))
    item = found.plan_for(None).assumptions[0]

    assert can_hide_failure(item, Context(Claim.AUDIT))
    assert not can_hide_failure(item.with_parameters(subject="folder-name"), Context(Claim.AUDIT))
