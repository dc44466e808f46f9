"""Explanations use the configured names of ports and VLANs, and cite the setting at fault."""

import re
from pathlib import Path

import pytest

from _mcast.analysis.explanation import explain, lines
from _mcast.analysis.verdicts.judge import judge
from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from support.scenarios.predicted import history_of, plan_of

SCENARIOS = Path(__file__).parents[3] / "scenarios"


def first_failure(name):
    """Evaluate a scenario's fault against the expectations of its fix."""
    fault, *others = build_all(SCENARIOS / f"{name}.scenario.yaml")
    fix = next(plan for plan in others if plan.role == "fix")
    verdicts = judge(fault, predict(fault).records, fix.expectations)
    return next(verdict for verdict in verdicts if verdict.explanation is not None)


@pytest.mark.parametrize(
    ("name", "named"),
    [
        ("switch-ports/shut-port", "Gi1/0/3"),
        ("switch-ports/lacp-mode-mismatch", "Po1"),
        ("vlans/native-vlan-mismatch", "Gi1/0/48"),
        ("vlans/suspended-vlan", "VLAN 40"),
        ("vlans/tag-mismatch", "A3"),
    ],
)
def test_the_cause_names_the_port_or_vlan_and_its_line(name, named):
    verdict = first_failure(name)
    assert named in verdict.cause
    assert re.search(r"\.(?:yaml|cfg):\d+", verdict.cause)
    assert not re.findall(r"\bp\d+\b|\b(?:alder|birch|sw1)\.\d+", "\n".join(lines(verdict.explanation)))


def test_a_silent_querier_is_traced_to_its_vlan_interface():
    assert re.search(
        r"interface of VLAN 40 on alder is down.*yaml:\d+", first_failure("vlans/svi-down").cause
    )


def test_port_name_at_the_start_of_a_sentence_keeps_its_case(tmp_path):
    plan = plan_of(
        tmp_path,
        """\
        scenario: Two ports in different VLANs
        source: a test
        duration: 5s
        network:
          switches: {olt: {profile: class-d, vlans: {1: {}, 2: {}}, ports: {pon: {vlan: 2}, up: {}}}}
          nodes: {a: {on: "olt:up"}, b: {on: "olt:pon"}}
        traffic: {data: {group: 239.1.1.1}}
        expect: [{deliver: data, result: all}]
        """,
    )
    words = explain(history_of(plan), plan.streams[0], "a", "b", 1.0).summary.split()
    assert "pon" in words
    assert "Pon" not in words
