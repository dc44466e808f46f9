"""A size limit below netmtu is an assumption unless the cluster's packets exceed it."""

import pytest

from _mcast.engine.runner.predict import predict
from support.scenarios.predicted import plan_of

SCENARIO = """\
scenario: Jumbo frames on a switch with a lower MTU
duration: 10s
network:
  switches: {sw1: {profile: unmanaged, mtu: %d}}
  nodes: {n: {count: 2, on: sw1, mtu: 9000}}
traffic: {ring: {corosync: n, transport: udpu, %s}}
expect: [{cluster: ring, at: 9s, ring: whole}]
"""


@pytest.mark.parametrize(
    ("mtu", "keys", "is_assumed"),
    [
        (1800, "netmtu: 8982", True),
        (1800, "netmtu: 8982, size: 4000", False),
        (1800, "netmtu: 1500", False),
        (9000, "netmtu: 8982", False),
    ],
)
def test_only_an_untested_limit_is_an_assumption(tmp_path, mtu, keys, is_assumed):
    outcome = predict(plan_of(tmp_path, SCENARIO % (mtu, keys))).outcome
    assert any(entry.code == "cluster-setting" for entry in outcome.assumptions) is is_assumed
