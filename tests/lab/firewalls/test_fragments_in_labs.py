"""A lab filters the later fragments of a datagram as Linux does."""

import sys

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from multicast_harness import open_lab, run_scenario
from support.scenarios import bridge_memory, bridge_reassembly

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
EMULATED_BRIDGE = """\
scenario: With br_netfilter, the kernel skips a bridge's nftables chains of priority 0
duration: 15s
network:
  bridges:
    br0:
      emulated: on
      snooping: on
      querier: on
      forward_firewall: {iptables: [-A FORWARD -p tcp -j DROP, -A INPUT -m conntrack --ctstate NEW -j ACCEPT]}
  nodes: {a: {on: br0}, b: {on: br0}, c: {on: br0}}
traffic: {feed: {group: 239.1.1.2, senders: a, receivers: b, size: 4000}}
expect: [{deliver: feed, result: all}, {deliver: feed, to: non-members, from: 12s, result: none}]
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
PROGRAMS = """\
scenario: A program sends fragments to a host that accepts only some ports
duration: 4s
network:
  switches: {{sw: {{profile: unmanaged}}}}
  nodes: {{a: {{on: sw}}, b: {{on: sw, address: 10.77.0.9, {firewall}}}}}
programs:
  sender: {{on: a, run: [{python}, -c, "{send}"], may_exit: true}}
  receiver: {{on: b, run: [{python}, -uc, "{receive}"], may_exit: true}}
  {loader}
expect: [{{prints: receiver, line: received}}]
"""
SEND = (
    "import socket, time; s = socket.socket(type=socket.SOCK_DGRAM); "
    "[(s.sendto(bytes(SIZE), ('DESTINATION', 5405)), time.sleep(1)) for _ in range(4)]"
)
RECEIVE = (
    "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 5405)); "
    "s.setsockopt(0, socket.IP_ADD_MEMBERSHIP, bytes([239, 1, 1, 2, 0, 0, 0, 0])); "
    "s.recv(1); print('received')"
)
LOW_PORTS = (
    "table inet t { chain p { type filter hook prerouting priority 0; "
    "udp dport 0-6000 accept; meta l4proto udp drop; }; }"
)


def run(folder, text, backend="virtual"):
    file = folder / "fragments.scenario.yaml"
    file.write_text(text)
    return run_scenario(file, backend=backend, folder=folder, allow_programs=True)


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


@pytest.mark.parametrize(("name", "version"), bridge_reassembly.RUNS)
def test_real_bridge_forwards_fragments_as_the_cases_state(tmp_path, name, version):
    case = bridge_reassembly.CASES[name]
    outcome = run(tmp_path, bridge_reassembly.scenario(case, version, is_real=True))
    assert outcome.exit_code == bool(case.cause)
    assert outcome.status is (Status.FAILED if case.cause else Status.PASSED)


@pytest.mark.parametrize(("name", "version"), bridge_reassembly.RUNS)
def test_forward_firewall_forwards_fragments_like_a_real_bridge(tmp_path, name, version):
    case = bridge_reassembly.CASES[name]
    bridge_reassembly.assert_like_real_bridge(run(tmp_path, bridge_reassembly.scenario(case, version)), case)


@pytest.mark.parametrize("name", ["untagged", "to a trunk", "jumbo fragments at a small bridge"])
def test_forward_firewall_reassembles_in_namespaces(tmp_path, name):
    case = bridge_reassembly.CASES[name]
    (verdict,) = run(tmp_path, bridge_reassembly.scenario(case, 4), "netns").verdicts
    assert bool(verdict.first_wrong) is bool(case.cause)
    assert case.cause in verdict.cause


def test_pass_is_withheld_if_a_real_bridge_loses_the_tag_of_ipv6_fragments(tmp_path):
    texts = (bridge_reassembly.scenario(bridge_reassembly.LOST_TAG, 6, is_real=is_real) for is_real in (1, 0))
    real, planned = (run(tmp_path, text) for text in texts)
    assert real.status is Status.FAILED
    assert [item.code for item in planned.counterexamples] == [AssumptionCode.KERNEL_VERSION]


def test_emulated_bridge_that_reassembles_still_prunes_groups(tmp_path):
    assert run(tmp_path, EMULATED_BRIDGE).status is Status.PASSED


def test_port_rule_for_later_fragments_never_passes_and_is_named(tmp_path):
    """An older kernel drops the fragments, and a newer kernel delivers them."""
    outcome = run(tmp_path, NFT_HOST.replace("RULE", "udp dport != 5405 drop"))
    if outcome.status is Status.FAILED:
        assert "udp dport != 5405 drop" in outcome.verdicts[0].cause
    else:
        assert [item.code for item in outcome.counterexamples] == [AssumptionCode.KERNEL_VERSION]


@pytest.mark.parametrize("destination", ["239.1.1.2", "10.77.0.9"])
@pytest.mark.parametrize(("size", "is_loaded_by_program"), [(4000, False), (4000, True), (1000, False)])
def test_port_rule_for_the_fragments_of_a_program_never_passes(
    tmp_path, size, is_loaded_by_program, destination
):
    """An older kernel reads the zeros of the payload as a low port, and a newer kernel finds no port."""
    loader = f'loader: {{on: b, run: [nft, "{LOW_PORTS}"], may_exit: true}}'
    text = PROGRAMS.format(
        python=sys.executable,
        send=SEND.replace("SIZE", str(size)).replace("DESTINATION", destination),
        receive=RECEIVE,
        firewall="" if is_loaded_by_program else f'firewall: {{nft: "{LOW_PORTS}"}}',
        loader=loader if is_loaded_by_program else "",
    )
    outcome = run(tmp_path, text)
    if size == 1000:
        assert outcome.exit_code == 0
    elif outcome.status is Status.PASSED:
        assert [item.code for item in outcome.counterexamples] == [AssumptionCode.KERNEL_VERSION]
    else:
        assert "meta l4proto udp drop" in outcome.verdicts[0].cause


@pytest.mark.parametrize("size", [4000, 1000])
def test_python_test_gets_the_counterexample_for_the_fragments_of_a_program(tmp_path, size):
    network = NFT_HOST.partition("traffic:")[0].replace("RULE", "udp dport != 5405 drop")
    (tmp_path / "a.scenario.yaml").write_text(network)
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.nodes["b"].start(sys.executable, "-uc", RECEIVE, may_exit=True)
        send = SEND.replace("SIZE", str(size)).replace("DESTINATION", "239.1.1.2")
        lab.nodes["a"].run(sys.executable, "-c", send)
        found = lab.counterexamples
        lab._session.raised.update(found)  # the plugin would otherwise fail this test too
    assert [item.code for item in found] == ([AssumptionCode.KERNEL_VERSION] if size > 1000 else [])


@pytest.mark.parametrize("is_started", [True, False])
def test_python_test_gets_the_counterexample_for_a_stream_that_its_program_receives(tmp_path, is_started):
    (tmp_path / "a.scenario.yaml").write_text(NFT_HOST.replace("RULE", "udp dport != 5405 drop"))
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        lab.nodes["b"].start(sys.executable, "-uc", RECEIVE, may_exit=True)
        if is_started:
            lab.start_traffic("feed")
        lab.sleep(2)
        found = lab.counterexamples
        lab._session.raised.update(found)  # the plugin would otherwise fail this test too
    assert [item.code for item in found] == ([AssumptionCode.KERNEL_VERSION] if is_started else [])


@pytest.mark.parametrize("name", bridge_memory.CASES)
def test_incomplete_datagrams_fill_the_memory_of_a_real_bridge(tmp_path, name):
    changes, is_dropped = bridge_memory.CASES[name]
    outcome = run(tmp_path, bridge_memory.scenario(changes, is_real=True))
    assert outcome.status is (Status.FAILED if is_dropped else Status.PASSED)


def test_lab_withholds_the_pass_if_a_real_bridge_would_be_full(tmp_path):
    outcome = run(tmp_path, bridge_memory.scenario({}))
    assert AssumptionCode.REASSEMBLY_MEMORY in {item.code for item in outcome.counterexamples}


@pytest.mark.parametrize("prefix", ["239.1.1.", "ff15::"])
def test_lab_names_the_full_memory_of_a_bridge_with_filters(tmp_path, prefix):
    changes, _ = bridge_memory.CASES["blocked stream"]
    (verdict,) = run(tmp_path, bridge_memory.scenario(changes | {"prefix": prefix})).verdicts
    assert verdict.status is Status.FAILED
    assert "br0, whose firewall tracks connections" in verdict.cause


@pytest.mark.parametrize("destination", ["239.1.1.2", "10.77.0.9"])
@pytest.mark.parametrize(("loss", "is_dropped"), [("5%", True), ("0.1%", False)])
def test_fragments_of_a_program_fill_the_memory_of_a_bridge(tmp_path, destination, loss, is_dropped):
    send = SEND.replace("SIZE", "60000").replace("DESTINATION", destination)
    send = send.replace("sleep(1)", "sleep(1 / 15)").replace("range(4)", "range(120)")
    programs = f"""programs:
  sender: {{on: a, run: [{sys.executable}, -c, "{send}"], may_exit: true}}
  receiver: {{on: b, run: [{sys.executable}, -c, "{RECEIVE}"], may_exit: true}}
"""
    changes = {
        "bulky": "group: 239.1.1.1, senders: c, receivers: d",
        "fault": f"from: a, to: s1, loss: {loss}",
    }
    real, planned = (
        run(tmp_path, bridge_memory.scenario(changes, is_real=is_real) + programs)
        for is_real in (True, False)
    )
    assert real.status is (Status.FAILED if is_dropped else Status.PASSED)
    assert (AssumptionCode.REASSEMBLY_MEMORY in {item.code for item in planned.counterexamples}) is is_dropped


def test_burst_of_unicast_fragments_fills_the_memory_of_a_bridge_in_a_long_run(tmp_path):
    """Averaged over the run, the program's incomplete datagrams would fit into the memory."""
    send = SEND.replace("SIZE", "60000").replace("DESTINATION", "10.77.0.9")
    send = send.replace("sleep(1)", "sleep(1 / 15)").replace("range(4)", "range(120)")
    programs = f"""programs:
  sender: {{on: a, run: [{sys.executable}, -c, "{send}"], may_exit: true}}
  receiver: {{on: b, run: [{sys.executable}, -c, "{RECEIVE}"], may_exit: true}}
"""
    changes = {"bulky": "group: 239.1.1.1, senders: c, receivers: d"}
    texts = (bridge_memory.scenario(changes, is_real=is_real) + programs for is_real in (True, False))
    real, planned = (run(tmp_path, text.replace("duration: 8s", "duration: 200s")) for text in texts)
    assert real.status is Status.FAILED
    assert AssumptionCode.REASSEMBLY_MEMORY in {item.code for item in planned.counterexamples}
