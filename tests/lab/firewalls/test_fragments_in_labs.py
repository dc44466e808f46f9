"""A lab filters the later fragments of a datagram as Linux does."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

TRACKING_BRIDGE = """\
scenario: Fragments that pass the bridge would fill the reassembly memory of b
duration: 4s
network:
  bridges:
    br0:
      snooping: off
      forward_firewall: {{{tool}: [{rules}, -A INPUT -m conntrack --ctstate NEW -j ACCEPT]}}
  nodes: {{a: {{on: br0}}, b: {{on: br0}}}}
traffic:
  blocked: {{group: "{prefix}1", port: 6000, senders: a, receivers: b, size: 60000, rate: 30/s}}
  feed: {{group: "{prefix}2", port: 7000, senders: a, receivers: b, size: 4000}}
expect: [{{deliver: feed, result: all}}, {{deliver: blocked, result: none}}]
"""
NFT_HOST = """\
scenario: A rule that drops all other ports before the reassembly
duration: 2s
network:
  switches: {sw: {profile: unmanaged}}
  nodes:
    a: {on: sw}
    b:
      on: sw
      firewall: {nft: "table inet t { chain p { type filter hook prerouting priority 0; RULE; }; }"}
traffic: {feed: {group: 239.1.1.2, port: 5405, senders: a, receivers: b, size: 4000}}
expect: [{deliver: feed, result: all}]
"""


def run(folder, text):
    file = folder / "fragments.scenario.yaml"
    file.write_text(text)
    return run_scenario(file, backend="virtual", folder=folder)


@pytest.mark.parametrize(("tool", "prefix"), [("iptables", "239.1.1."), ("ip6tables", "ff15::")])
@pytest.mark.parametrize(
    "rules",
    [
        "-A FORWARD -p udp --dport 6000 -j DROP",
        "-A FORWARD -p udp --dport 7000 -j ACCEPT, -A FORWARD -p udp -j DROP",
        "'-t raw -A PREROUTING -p udp ! --dport 7000 -j DROP'",
    ],
    ids=["drop", "accept", "negated-in-prerouting"],
)
def test_bridge_that_tracks_connections_drops_all_fragments(tmp_path, tool, prefix, rules):
    outcome = run(tmp_path, TRACKING_BRIDGE.format(tool=tool, prefix=prefix, rules=rules))
    assert outcome.status is Status.PASSED
    assert not outcome.counterexamples


def test_port_rule_for_later_fragments_never_passes_and_is_named(tmp_path):
    """An older kernel drops the fragments, and a newer kernel delivers them."""
    outcome = run(tmp_path, NFT_HOST.replace("RULE", "udp dport != 5405 drop"))
    if outcome.status is Status.FAILED:
        assert "udp dport != 5405 drop" in outcome.verdicts[0].cause
    else:
        assert [item.code for item in outcome.counterexamples] == [AssumptionCode.KERNEL_VERSION]
