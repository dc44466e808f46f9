"""The model finds no ports in later fragments, and withholds a pass that an older kernel would reverse."""

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.verdict.acceptance import subjects_of
from support.scenarios.predicted import plan_of

FEED = "group: 239.1.1.2, port: 5405, ttl: 4, senders: a, receivers: b"
NETWORKS = {
    "b": """
        switches: {sw: {profile: unmanaged}}
        nodes: {a: {on: sw}, b: {on: sw, firewall: {nft: "RULES"}}}""",
    "br0": """
        bridges: {br0: {snooping: off, forward_firewall: {nft: "RULES"}}}
        nodes: {a: {on: br0}, b: {on: br0}}""",
    "r1": """
        switches: {sw: {count: 2, profile: unmanaged}}
        nodes: {a: {on: sw1, address: 10.1.0.2/24}, b: {on: sw2, address: 10.2.0.2/24}}
        routers:
          r1:
            routes: on
            forwarding: static
            nics: {eth0: {on: sw1, address: 10.1.0.1/24}, eth1: {on: sw2, address: 10.2.0.1/24}}
            linux: {commands: ["nft 'RULES'"]}""",
}


@pytest.mark.parametrize("device", NETWORKS)
@pytest.mark.parametrize(
    ("rule", "size", "result", "is_withheld"),
    [
        ("udp dport != 5405 drop", 4000, "all", True),
        ("udp dport 0-6000 accept; meta l4proto udp drop", 4000, "none", True),
        ("udp dport != 5405 drop", 1000, "all", False),
        ("udp dport 53 drop", 4000, "all", False),
        ("udp dport != 53 drop", 4000, "none", False),
        ("ct state invalid drop; udp dport != 5405 drop", 4000, "all", False),
    ],
)
def test_pass_is_withheld_only_if_the_kernels_disagree(tmp_path, device, rule, size, result, is_withheld):
    rules = f"table inet t {{ chain p {{ type filter hook prerouting priority 0; {rule}; }}; }}"
    text = (
        f"scenario: fragments\nduration: 3s\nnetwork:{NETWORKS[device].replace('RULES', rules)}\n"
        f"traffic: {{feed: {{{FEED}, size: {size}}}}}\n"
        f"expect: [{{deliver: feed, result: {result}}}]\n"
    )
    outcome = predict(plan_of(tmp_path, text)).outcome
    assert outcome.status is Status.PASSED
    found = [(item.code, *subjects_of(item)) for item in outcome.counterexamples]
    assert found == ([(AssumptionCode.KERNEL_VERSION, device)] if is_withheld else [])
