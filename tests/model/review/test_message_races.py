"""A pass is withheld if it depends on one message, which Linux may or may not deliver."""

import pytest

from multicast_harness import predict

pytestmark = pytest.mark.slow

FAST_LEAVE = """\
scenario: One of two members behind a hub leaves
duration: 180s
network:
  switches:
    br0: {profile: linux-bridge, fast_leave: %s, querier: {version: 2, address: 10.77.0.250}}
    desk: {profile: unmanaged}
  nodes: {src: {on: br0}, rx: {count: 2, on: desk}}
  links: [[br0, desk]]
traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
timeline: [{at: 45s, leave: {node: rx2, stream: feed}}]
expect: [{deliver: feed, to: rx1, from: 50s, result: all}]
"""
RETURNING_BOND = """\
scenario: The bond of a querying bridge returns
duration: 120s
network:
  switches:
    br0: {profile: linux-bridge, querier: on}
    br1: {profile: linux-bridge, bond: {mode: 802.3ad, on: [br0, br0]}}
  nodes: {src: {on: br0}, rx: {on: br1}}
traffic: {feed: {group: 239.1.1.1, senders: src, receivers: rx}}
timeline: [{at: 50s, link_down: [br1, br0]}, {at: 60s, link_up: [br1, br0]}]
expect: [{deliver: feed, %s}]
"""


def results(folder, text):
    """Return the results of several seeds: the cause of the counterexample, or else the exit code."""
    found = set()
    for seed in range(1, 7):
        path = folder / f"{seed}.scenario.yaml"
        path.write_text(f"{text}seed: {seed}\n", encoding="utf-8")
        outcome = predict(path).outcome
        found.add(
            outcome.counterexamples[0].parameter("cause")
            if outcome.counterexamples
            else outcome.exit_code.name
        )
    return found


@pytest.mark.parametrize(
    ("fast_leave", "expected"), [("on", {"FAILED", "last-reporter"}), ("off", {"PASSED"})]
)
def test_no_seed_passes_because_a_leave_was_suppressed(tmp_path, fast_leave, expected):
    assert results(tmp_path, FAST_LEAVE % fast_leave) == expected


@pytest.mark.parametrize(
    ("window", "expected"),
    [
        ("from: 72s, until: 88s, result: none", {"bond-return"}),
        ("from: 51s, until: 62s, result: none", {"PASSED"}),
        ("from: 105s, result: all", {"PASSED"}),
    ],
)
def test_no_seed_passes_because_a_returning_bond_drops_the_first_query(tmp_path, window, expected):
    assert results(tmp_path, RETURNING_BOND % window) == expected


def test_no_seed_passes_because_a_returning_bond_drops_the_first_report(tmp_path):
    """The kernel's bond loses the bridge's query, but forwards the MLDv2 report that follows it."""
    text = """
scenario: A report crosses a negotiating bond
duration: 91s
network:
  switches: {br1: {querier: on}}
  nodes: {src: {on: br1}, rx: {bond: {mode: 802.3ad, on: [br1, br1]}}}
traffic: {feed: {group: "ff15::77", senders: src, receivers: [src, rx]}}
timeline: [{at: 22s, power_off: br1}, {at: 60s, power_on: br1}]
expect: [{deliver: feed, to: rx, from: 74s, result: none}]
"""
    assert results(tmp_path, text) == {"bond-return"}


@pytest.mark.parametrize(
    ("window", "expected"),
    [("from: 25s, until: 29s, result: none", {"link-monitor"}), ("from: 45s, result: all", {"PASSED"})],
)
def test_no_seed_passes_because_one_of_two_bonds_fails_over_first(tmp_path, window, expected):
    """The report of rx reaches sw2 only if the bond of its bridge has failed over by then."""
    text = f"""
scenario: A bond behind a bonded bridge
duration: 60s
network:
  switches:
    sw1: {{profile: linux-bridge}}
    sw2: {{profile: linux-bridge}}
    vmbr0: {{bond: {{mode: active-backup, on: [sw1, sw2]}}, querier: {{version: 3}}}}
  nodes: {{src: {{on: sw2}}, rx: {{bond: {{mode: active-backup, on: [sw1, vmbr0]}}}}}}
  links: [[sw1, sw2]]
traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx}}}}
timeline: [{{at: 21s, power_off: sw1}}]
expect: [{{deliver: feed, {window}}}]
"""
    assert results(tmp_path, text) == expected


@pytest.mark.parametrize(("up_s", "expected"), [(51, {"response-time"}), (52, {"PASSED"})])
def test_no_seed_passes_because_a_join_is_repeated_before_a_link_returns(tmp_path, up_s, expected):
    """The kernel rounds the delay of up to 1 s upwards, so the repetition can reach sw1."""
    text = f"""
scenario: A link returns just after a join
duration: 90s
network:
  switches: {{sw1: {{profile: linux-bridge}}, sw2: {{profile: linux-bridge}}}}
  routers: {{r1: {{on: sw1, querier: {{version: 3}}}}}}
  nodes: {{src: {{on: sw1}}, rx: {{on: sw2}}}}
  links: [[sw1, sw2]]
traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx}}}}
timeline:
  - {{at: 42s, leave: {{node: rx, stream: feed}}}}
  - {{at: 47s, link_down: [sw1, sw2]}}
  - {{at: 50s, join: {{node: rx, stream: feed}}}}
  - {{at: {up_s}s, link_up: [sw1, sw2]}}
expect: [{{deliver: feed, from: 55s, result: none}}]
"""
    assert results(tmp_path, text) - {"FAILED"} == expected
