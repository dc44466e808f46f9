"""The replica benchmark credits a cause only if it identifies the changed object or its location."""

from collections import Counter
from dataclasses import asdict
from random import Random

import pytest
import yaml

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases import expectations, grammar, plans, scoring, sites, summary, wiring
from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS, Target
from benchmarks.accuracy.replica_cases.switch_commands import configure
from benchmarks.accuracy.replica_cases.switch_files import format_configuration


def change(host, kind, *identifiers):
    return {"host": host, "kind": kind, "commands": ["true"], "identifiers": identifiers}


SAVED = {"exit_code": 1, "has_scenario": True, "elapsed_s": 30}
TRUTH = {
    "node_count": 3,
    "faults": [change("n2", "ip route", ["10.0.0.1"]), change("n3", "nft", ["udp dport 5405 drop"])],
    "harmless": [
        change("n3", "nft", ["iifname eth9 udp dport 5405 drop"]),
        change("n2", "ip route", ["10.9.0.0/16"]),
    ],
}


def answer_by_experiment(host, state_class, text, status="reproduced"):
    found = {"host": host, "class": state_class, "text": text, "quote": ""}
    cause = {"key": "replica-experiment", "fault": True, "certainty": "probable"}
    return SAVED | {"causes": [cause], "replica": {"status": status, "causes": [found]}}


def answer_by_rule(key, title, devices=("n2",)):
    cause = {"key": key, "title": title, "fault": True, "certainty": "probable", "devices": devices}
    cause |= {"supports": [], "quotes": [], "explained_by": []}
    return SAVED | {"causes": [cause], "reproduction": {"status": "reproduced"}}


@pytest.mark.parametrize(
    ("host", "state_class", "text", "right"),
    [
        ("n2", "route", "blackhole 10.0.0.1/32", True),
        ("n3", "firewall", "udp dport 5405 counter packets 7 bytes 900 drop # handle 4", True),
        ("n1", "route", "blackhole 10.0.0.1", False),
        ("n2", "neighbour", "10.0.0.1 is permanent", False),
        ("n2", "route", "blackhole 10.0.0.12", False),
        ("n3", "firewall", "the rule set of n3", False),
        ("n3", "firewall", 'iifname "eth9" udp dport 5405 drop', False),
    ],
)
def test_cause_needs_host_class_and_object_of_a_harmful_change(host, state_class, text, right):
    result = scoring.score(TRUTH, answer_by_experiment(host, state_class, text))
    assert (result.named_first, bool(result.wrong)) == (right, not right)


@pytest.mark.parametrize(
    ("status", "changes", "replay", "missed"),
    [
        ("reproduced", {}, {"problem": ""}, []),
        ("different", {}, {}, ["90% get a scenario"]),
        ("reproduced", {"exit_code": 5, "has_scenario": False}, {}, ["90% get a scenario"]),
        ("reproduced", {}, {"problem": "the variant fix did not pass"}, ["90% get a scenario"]),
        ("reproduced", {"elapsed_s": 61}, {}, ["the median for three nodes is under 60 s"]),
    ],
)
def test_right_cause_meets_the_targets_only_with_a_timely_scenario(status, changes, replay, missed):
    answer = answer_by_experiment("n2", "route", "blackhole 10.0.0.1", status) | changes
    assert summary.list_missed_targets([scoring.score(TRUTH, answer, replay)]) == missed


@pytest.mark.parametrize(
    ("key", "title", "verdict"),
    [
        ("no-route", "the route to 10.0.0.1 is a blackhole", "ok"),
        ("no-route", "n2 has no route to n1", "NOT NAMED FIRST"),
        ("no-route", "the route to 10.9.0.0/16 is a blackhole", "NOT NAMED FIRST, WRONG PROBABLE CAUSE"),
        (
            "host-firewall-cluster-port",
            "n2 drops packets from 10.0.0.1",
            "NOT NAMED FIRST, WRONG PROBABLE CAUSE",
        ),
    ],
)
def test_inferred_cause_is_right_imprecise_or_wrong(key, title, verdict):
    assert scoring.score(TRUTH, answer_by_rule(key, title)).verdict == verdict


@pytest.mark.parametrize(
    ("exit_code", "verdict"), [(0, "ok"), (7, "UNVERIFIED"), (1, "ALARM"), (None, "ALARM")]
)
def test_healthy_lab_is_scored_by_exit_code(exit_code, verdict):
    assert scoring.score(TRUTH | {"faults": []}, {"exit_code": exit_code}).verdict == verdict


def test_any_130_seeds_include_30_healthy_labs_40_outside_faults_and_every_kind():
    kinds = Counter(map(plans.choose_kind, range(501, 631)))
    assert kinds[plans.HEALTHY] == 30
    assert sum(kinds[kind] for kind in OUTSIDE_KINDS) == 40
    assert set(kinds) == set(plans.ALL_KINDS)


def test_generated_sysctls_belong_to_a_network_namespace():
    site, rng = sites.generate_site(7), Random(0)
    for _ in range(300):
        (command,) = grammar.draw_change(site, 0, "sysctl", rng).commands
        assert command.startswith(("sysctl -w net.ipv4.", "sysctl -w net.ipv6."))
        assert "gc_thresh" not in command
        assert ".neigh.default." not in command


@pytest.mark.parametrize(("interface", "right"), [("eth0", True), ("eth1", False)])
def test_rule_is_identified_without_its_hidden_comment(interface, right):
    fault = change("n2", "iptables", ["-A INPUT -i eth0 -m comment --comment ops1 -j DROP"])
    answer = answer_by_experiment("n2", "firewall", f"-A INPUT -i {interface} -j DROP")
    assert scoring.score(TRUTH | {"faults": [fault]}, answer).named_first == right


def draw_outside_fault(kind, **layout):
    plan = plans.plan(1, 3, kind)
    plan["layout"] |= layout
    target = Target(plans.build_site(plan), kind, Random(0))
    (fault,) = OUTSIDE_KINDS[kind].draw(target)
    return target, plan | {"faults": [asdict(fault)], "harmless": []}


def answer_by_hypothesis(kind, device, link, certainty):
    found = {"kind": kind, "devices": [device], "link": link, "text": "frames are lost"}
    cause = {"key": "replica-hypothesis", "fault": True, "certainty": certainty}
    return SAVED | {"causes": [cause], "replica": {"status": "reproduced", "hypotheses": [found]}}


def test_switch_setting_is_identified_by_its_switch_and_port():
    target, truth = draw_outside_fault("access-vlan")
    switch, port = target.switch.name, target.port.name
    other_port = next(name for name in target.switch.ports if name != port)

    def judge(*found):
        return scoring.score(truth, answer_by_experiment(*found)).verdict

    assert judge(switch, "switch", f"the access VLAN of {port}") == "ok"
    wrong = "NOT NAMED FIRST, WRONG PROBABLE CAUSE"
    assert judge(switch, "switch", f"the access VLAN of {other_port}") == wrong
    assert judge(switch, "switch", f"the access VLAN of {port}1") == wrong
    assert judge(target.name, "link", f"the VLAN of {target.network.nics[0]}") == wrong


@pytest.mark.parametrize(
    ("kind", "node_offset", "link_offset", "certainty", "verdict"),
    [
        ("one-way-loss", 0, 0, "probable", "ok"),
        ("random-loss", 0, 0, "possible", "ok"),
        ("random-loss", 0, 0, "probable", "WRONG PROBABLE CAUSE"),
        ("one-way-loss", 1, 0, "possible", "NOT NAMED FIRST"),
        ("one-way-loss", 0, 1, "probable", "NOT NAMED FIRST, WRONG PROBABLE CAUSE"),
    ],
)
def test_hypothesis_needs_the_location_and_if_probable_the_kind(
    kind, node_offset, link_offset, certainty, verdict
):
    target, truth = draw_outside_fault("one-way-loss")
    node = target.site.nodes[target.node - node_offset]
    answer = answer_by_hypothesis(kind, node, target.link + link_offset, certainty)
    assert scoring.score(truth, answer).verdict == verdict


def test_verified_fix_for_a_hypothesis_misses_a_target():
    target, truth = draw_outside_fault("one-way-loss")
    answer = answer_by_hypothesis("one-way-loss", target.name, target.link, "possible")
    result = scoring.score(truth, answer | {"fix": {"verified": True}})
    assert summary.list_missed_targets([result]) == ["no fix for a hypothesis is verified"]


def test_symptom_locates_a_cable_fault_only_if_it_singles_out_the_node():
    target, truth = draw_outside_fault("random-loss")
    title = f"link {target.link} of {target.name} is down"

    def judge(key, devices):
        return scoring.score(truth, answer_by_rule(key, title, devices)).verdict

    assert judge("link-down", [target.name]) == "ok"
    assert judge("link-down", target.site.nodes) == judge("link-down", []) == "NOT NAMED FIRST"
    assert judge("host-firewall-cluster-port", [target.name]) == "NOT NAMED FIRST, WRONG PROBABLE CAUSE"


@pytest.mark.parametrize(
    ("symptoms", "fault", "fix", "problem"),
    [
        (["links", "members"], {"ring": {"n1": ["n2"], "n3": "n3"}}, {}, ""),
        (["links", "members"], {"ring": {"n1": ["n2", "n3"]}}, {}, "expects no outage"),
        (["links", "members"], {"longest_pause": {"at_least": "5s"}}, {}, "expects stalled"),
        (["stalled"], {"ring": "whole", "longest_pause": {"at_least": "5s"}}, {}, ""),
        (["stalled"], {"longest_pause": {"at_least": "0s"}}, {}, "expects no outage"),
        (["links"], {"ring": "split"}, {}, "expects members"),
        (["re-forming"], {"new_rings": {"at_least": 2}}, {"quorate": ["n1", "n2"]}, "fix variant"),
    ],
)
def test_scenario_must_expect_the_recorded_outage_and_its_end(symptoms, fault, fix, problem):
    variants = {
        "fault": {"expect": [{"cluster": "ring"} | fault]},
        "fix": {"expect": [{"cluster": "ring", "ring": "whole"} | fix]},
    }
    found = expectations.find_problem(
        yaml.dump({"variants": variants}), {"node_count": 3, "symptoms": symptoms}
    )
    assert problem in found
    assert bool(found) == bool(problem)


@pytest.mark.parametrize("kind", [name for name, kind in OUTSIDE_KINDS.items() if kind.group == "switch"])
def test_switch_fault_changes_both_the_configuration_and_the_lab(kind):
    target, truth = draw_outside_fault(kind)
    (fault,) = truth["faults"]
    switch = next(switch for switch in target.switches if switch.name == fault["host"])
    before = format_configuration(switch), wiring.format_state_script(target.site, target.switches)
    configure(switch, fault["commands"])
    assert format_configuration(switch) != before[0]
    assert wiring.format_state_script(target.site, target.switches) != before[1]


@pytest.mark.parametrize(
    "commands",
    [
        ["no shutdown"],
        ["interface Ethernet1/99", "no shutdown"],
        ["interface Ethernet1/48", "no switchport protected"],
        ["vlan configuration 10", "ip igmp snooping querier"],
        ["ip access-list EDGE", "10 permit udp any"],
        ["reload"],
    ],
)
def test_switch_rejects_commands_that_are_unknown_or_out_of_context(commands):
    target, _ = draw_outside_fault("trunk-vlan", platform="nxos")
    with pytest.raises(LabError, match=target.switch.name):
        configure(target.switch, commands)
