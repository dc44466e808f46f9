"""The replica benchmark credits a cause only if it identifies the changed object."""

from random import Random

import pytest

from benchmarks.accuracy.replica_cases import experiments, grammar, scoring, sites


def change(host, kind, *identifiers):
    return {"host": host, "kind": kind, "commands": ["true"], "identifiers": identifiers}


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
    return {"exit_code": 1, "causes": [cause], "replica": {"status": status, "causes": [found]}}


def answer_by_rule(key, title):
    cause = {"key": key, "title": title, "fault": True, "certainty": "probable", "devices": ["n2"]}
    cause |= {"supports": [], "quotes": [], "explained_by": []}
    return {"exit_code": 1, "causes": [cause], "reproduction": {"status": "reproduced"}}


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
    assert (result.right, bool(result.wrong)) == (right, not right)


def test_right_cause_without_reproduction_misses_the_target():
    result = scoring.score(TRUTH, answer_by_experiment("n2", "route", "blackhole 10.0.0.1", "different"))
    assert result.verdict == "NOT REPRODUCED"
    assert not scoring.meets_targets([result])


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


def test_any_130_seeds_include_30_healthy_labs():
    assert sum(map(experiments.is_healthy_seed, range(501, 631))) == 30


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
    assert scoring.score(TRUTH | {"faults": [fault]}, answer).right == right
