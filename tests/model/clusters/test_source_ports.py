"""The built-in node uses corosync's source ports. The expected results were measured with corosync 3.1.7."""

import json

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from support.scenarios.predicted import plan_of, records_of

ESTABLISHED_ONLY = [
    "-P INPUT DROP",
    "-A INPUT -i lo -j ACCEPT",
    "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
]
EPHEMERAL = "32768:60999"


@pytest.mark.parametrize(
    ("transport", "accepted", "is_whole"),
    [
        ("udp", [], False),
        ("udp", ["5404"], True),
        ("udp", ["5405", EPHEMERAL], False),
        ("udpu", [], False),
        ("udpu", ["5404"], False),
        ("udpu", ["5405"], False),
        ("udpu", [EPHEMERAL], False),
        ("udpu", ["5405", EPHEMERAL], True),
    ],
)
def test_ring_forms_only_if_the_firewall_accepts_all_source_ports(tmp_path, transport, accepted, is_whole):
    rules = [f"-A INPUT -p udp --dport 5405 --sport {ports} -j ACCEPT" for ports in accepted]
    nodes = {name: {"on": "sw1"} for name in ("n1", "n2", "n3")}
    nodes["n2"]["firewall"] = {"iptables": [*ESTABLISHED_ONLY, *rules]}
    scenario = {
        "scenario": "Source ports",
        "source": "a test",
        "network": {"switches": {"sw1": {"snooping": "off"}}, "nodes": nodes},
        "traffic": {"ring": {"corosync": "all", "transport": transport}},
        "expect": [{"cluster": "ring", "at": "10s", "ring": "whole"}],
    }
    plan = plan_of(tmp_path, json.dumps(scenario))
    (verdict,) = judge(plan, records_of(plan))
    assert (verdict.status is Status.PASSED) is is_whole
    assert accepted or "in its firewall" in verdict.cause
