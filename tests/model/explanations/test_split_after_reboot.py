"""A reboot that is over is not the cause of a later split."""

from multicast_harness import predict
from support.scenarios.predicted import plan_of

SCENARIO = """
scenario: A node reboots before another node loses its link
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {ring: {corosync: all, transport: udpu, messages: 1/s}}
timeline:
  - {at: 10s, crash: n1}
  - {at: 20s, boot: n1}
  - {at: 40s, link_down: n3}
expect: [{cluster: ring, at: 60s, ring: whole}]
"""


def test_explanation_traces_a_loss_after_the_reboot(tmp_path):
    (verdict,) = predict(plan_of(tmp_path, SCENARIO)).outcome.verdicts
    assert verdict.first_wrong.at_s >= 39
    assert "n3" in (verdict.first_wrong.sender, verdict.first_wrong.receiver)
