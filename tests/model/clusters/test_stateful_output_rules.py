"""A kronosnet link comes up through stateful firewalls only if one end can send the first packet."""

import json

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast_site.ingest.outputs.read import read
from support.scenarios.predicted import plan_of, records_of
from support.sites.firewalled_cluster import PORT, cluster, probable


def stateful(*chains):
    """Return rules that drop new packets in the given chains."""
    rules = ["-P FORWARD ACCEPT"]
    for chain in chains:
        rules += [f"-P {chain} DROP", f"-A {chain} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"]
    return rules


@pytest.mark.parametrize(
    ("first", "second", "connects"),
    [
        (["OUTPUT"], [], True),
        (["OUTPUT"], ["INPUT"], True),
        (["INPUT"], ["INPUT"], True),
        (["OUTPUT"], ["OUTPUT"], False),
        (["OUTPUT", "INPUT"], [], False),
    ],
)
def test_diagnosis_and_model_agree_on_stateful_firewalls(tmp_path, first, second, connects):
    rules = {"n1": stateful(*first), "n2": stateful(*second), "n3": stateful()}
    facts = cluster()
    for host, own in rules.items():
        facts += read("\n".join(own), f"{host}-firewall", host=host).facts
    assert probable(*facts) == ([] if connects else [PORT])

    nodes = {host: {"on": "sw", "firewall": {"iptables": rules[host]}} for host in ("n1", "n2")}
    scenario = {
        "scenario": "Stateful firewalls",
        "source": "a test",
        "network": {"switches": {"sw": {"profile": "class-d"}}, "nodes": nodes},
        "traffic": {"ring": {"corosync": "all", "transport": "knet"}},
        "expect": [{"cluster": "ring", "at": "15s", "ring": "whole"}],
    }
    plan = plan_of(tmp_path, json.dumps(scenario))
    (verdict,) = judge(plan, records_of(plan))
    assert (verdict.status is Status.PASSED) is connects
    assert connects or "in its firewall" in verdict.cause
