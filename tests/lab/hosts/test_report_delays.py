"""A pass must not rest on the random delay of a report, even if the model cannot reproduce the lab."""

import shlex
import subprocess
import sys

import pytest

from _mcast.analysis.observations.model import Igmp
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.errors import ExitCode
from multicast_harness import LabFailure, open_lab, run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

SCENARIO = """\
scenario: A restarted switch learns a member from the answer to its query
duration: 45s
network:
  switches:
    sw: {{profile: linux-bridge, snooping: on, querier: {{version: 2, max_response: 10s}}}}
  nodes:
    a: {{on: sw, linux: {{commands: [ip link]}}}}
    b: {{on: sw}}
traffic: {{feed: {{group: 239.1.1.1, senders: b, receivers: a, rate: 10/s}}}}
timeline: [{steps}]
expect: [{expectation}]
"""
REJOIN = "{at: 15s, link_down: [a, sw]}, {at: 20s, link_up: [a, sw]}"

OWN_BOND = """\
scenario: A port-channel returns and queries its host
network:
  switches:
    sw:
      profile: class-c
      snooping: on
      querier: on
      ports: {Po1: {members: [g1, g2], lacp: active, lacp_rate: slow}}
  nodes:
    a:
      nics: {e1: {on: "sw:g1", address: 10.1.0.1/24}, e2: {on: "sw:g2"}}
      linux:
        managed: off
        commands:
          - ip link add name bond0 up type bond miimon 100 mode 802.3ad lacp_rate fast
          - ip link set e1 master bond0
          - ip link set e2 master bond0
          - ip address add 10.1.0.1/24 dev bond0
    b: {on: sw, address: 10.1.0.2/24}
traffic: {feed: {group: 239.1.1.1, senders: b, receivers: a, rate: 5/s}}
"""


def write(tmp_path, steps="", expectation=""):
    file = tmp_path / "delay.scenario.yaml"
    file.write_text(SCENARIO.format(steps=steps, expectation=expectation))
    return file


@pytest.mark.parametrize(("from_s", "is_withheld"), [(29, True), (31, False)])
def test_irrelevant_command_does_not_hide_a_late_report(tmp_path, from_s, is_withheld):
    file = write(tmp_path, REJOIN, f"{{deliver: feed, from: {from_s}s, result: all}}")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.status is Status.PASSED
    assert bool(outcome.counterexamples) is is_withheld


@pytest.mark.parametrize("idle_s", [15, 3700], ids=["running-program", "too-long-to-replay"])
def test_python_test_with_a_program_must_allow_for_the_delay(tmp_path, idle_s):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
        lab.nodes["b"].start("sleep", "10000")
        lab.do(join={"node": "a", "stream": "feed"})
        lab.sleep(idle_s)
        lab.start_traffic()
        lab.expect(deliver="feed", after=1, until=2, result="all")
        lab.do(link_down=["a", "sw"])
        lab.sleep(5)
        lab.do(link_up=["a", "sw"])
        returned_s = lab.now
        with pytest.raises(LabFailure, match="is unverified"):
            lab.expect(deliver="feed", after=9, until=20, result="all")
        lab.expect(deliver="feed", since=returned_s, after=11, until=20, result="all")


def test_lab_records_the_queries_that_a_returning_link_restarts(tmp_path):
    steps = "{at: 5s, link_down: [a, sw]}, {at: 10s, link_up: [a, sw]}"
    file = write(tmp_path, steps, "{deliver: feed, until: 4s, result: all}")
    records = read(run_scenario(file, backend="virtual", folder=tmp_path).folder)
    sent = [item for item in records if isinstance(item, Igmp) and item.sent and item.protocol == "igmp"]
    times_s = [item.at_s for item in sent if item.what == "query"]
    assert times_s == pytest.approx([0, 5, 10, 41.25], abs=1)


def test_join_just_after_a_query_is_not_a_delayed_answer(tmp_path):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
        lab.nodes["b"].run("true")
        lab.do(link_down=["a", "sw"])
        lab.sleep(15)
        lab.do(link_up=["a", "sw"])
        lab.sleep(2)
        lab.do(join={"node": "a", "stream": "feed"})
        lab.start_traffic()
        lab.expect(deliver="feed", after=1, until=20, result="all")


def test_answer_across_a_hosts_own_bond_can_follow_the_start_of_the_window(tmp_path):
    file = tmp_path / "bond.scenario.yaml"
    file.write_text(OWN_BOND)
    with (
        pytest.raises(LabFailure, match=r"(?s)unverified.*random delay"),
        open_lab(file, backend="virtual", folder=tmp_path) as lab,
    ):
        lab.do(join={"node": "a", "stream": "feed"})
        lab.start_traffic()
        for wait_s, kind in ((17.3, "silence"), (65, "restore")):
            lab.sleep(wait_s)
            for member in ("a.e1", "a.e2"):
                lab.do(**{kind: {"from": "sw", "to": member}})
        lab.expect(deliver="feed", after=10, until=90, result="all")


def reconnect_behind_a_firewall(tmp_path, seed, after_s, flush):
    """Run a test that the model fails, because only ``flush`` lets the host accept the stream."""
    file = write(tmp_path)
    firewall = "firewall: {iptables: [-A INPUT -p udp -j DROP]}"
    file.write_text(file.read_text().replace("linux:", f"{firewall}, linux:"))
    with open_lab(file, backend="virtual", seed=seed, folder=tmp_path) as lab:
        flush(lab)
        lab.do(join={"node": "a", "stream": "feed"})
        lab.start_traffic()
        for wait_s, kind in ((15, "link_down"), (5, "link_up")):
            lab.sleep(wait_s)
            lab.do(**{kind: ["a", "sw"]})
        lab.expect(deliver="feed", after=after_s, until=20, result="all")


def flush_in_a_step(lab):
    lab.do(linux={"node": "a", "commands": ["iptables -F"]})


def test_labs_with_other_seeds_find_a_race_of_a_python_test_that_the_rules_miss(tmp_path, monkeypatch):
    monkeypatch.setattr("_mcast.review.other_runs.find_untried_races", lambda *_: ())
    for seed in range(1, 20):
        with pytest.raises(LabFailure) as raised:
            reconnect_behind_a_firewall(tmp_path, seed, 5, flush_in_a_step)
        if "unverified" in str(raised.value):
            break
    assert "a lab fails it with seed" in str(raised.value)
    assert "mcast run" not in str(raised.value)


@pytest.mark.parametrize("flush", [flush_in_a_step, lambda lab: lab.nodes["a"].run("iptables", "-F")])
def test_safe_window_passes_even_if_the_replays_lack_a_needed_command(tmp_path, flush):
    reconnect_behind_a_firewall(tmp_path, 1, 11, flush)
    assert len(list(tmp_path.glob("**/controls/*/run.jsonl"))) == 7


LISTENER = """\
import socket, time
receiver = socket.socket(type=socket.SOCK_DGRAM)
receiver.bind(("", 5000))
receiver.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("239.1.1.1") + bytes(4))
last_s = time.monotonic()
while receiver.recv(2000):
    if time.monotonic() > last_s + 2:
        print("resumed", flush=True)
    last_s = time.monotonic()
"""
PROGRAM = """\
scenario: A program receives its group again after the answer to a query
duration: 45s
network:
  switches:
    sw: {{profile: linux-bridge, snooping: on, querier: {{version: 2, max_response: 10s}}}}
  nodes: {{a: {{on: sw}}, b: {{on: sw}}, c: {{on: sw}}}}
traffic: {{feed: {{group: 239.1.1.1, port: 5000, senders: b, receivers: c, rate: 10/s}}}}
programs: {{listener: {{on: a, run: [{python}, listener.py]}}}}
timeline: [{steps}]
expect: [{expectation}]
"""
NAMED_REJOIN = "{at: 15s, link_down: [a, sw]}, {at: 20s, name: up, link_up: [a, sw]}"


def run_listener(tmp_path, steps, expectation, seed=1):
    (tmp_path / "listener.py").write_text(LISTENER)
    file = tmp_path / "program.scenario.yaml"
    file.write_text(PROGRAM.format(python=sys.executable, steps=steps, expectation=expectation))
    return run_scenario(file, backend="virtual", seed=seed, folder=tmp_path, allow_programs=True)


@pytest.mark.parametrize(("within_s", "is_withheld"), [(5, True), (11, False)])
def test_expectation_about_a_program_must_hold_with_other_seeds(tmp_path, within_s, is_withheld):
    expectation = f"{{prints: listener, line: resumed, after: up, within: {within_s}s}}"
    outcomes = (run_listener(tmp_path, NAMED_REJOIN, expectation, seed) for seed in range(1, 20))
    outcome = next(item for item in outcomes if item.status is Status.PASSED)
    assert bool(outcome.counterexamples) is is_withheld
    for item in outcome.counterexamples:
        _, *arguments = shlex.split(item.parameter("reproduce"))
        command = [sys.executable, "-m", "multicast_harness", *arguments]
        assert (
            subprocess.run(command, cwd=tmp_path, capture_output=True, check=False).returncode
            == ExitCode.FAILED
        )


def test_join_of_a_starting_program_needs_no_further_labs(tmp_path):
    steps = "{at: 33s, restart_program: listener}"
    outcome = run_listener(tmp_path, steps, "{never_prints: listener, line: resumed}")
    assert (outcome.status, outcome.counterexamples) == (Status.PASSED, ())
    assert not (outcome.folder / "controls").exists()


def start_member(lab, tmp_path):
    (tmp_path / "listener.py").write_text(LISTENER)
    return lab.nodes["a"].start(sys.executable, str(tmp_path / "listener.py"))


@pytest.mark.parametrize("idle_s", [15, 3700], ids=["short", "too-long-to-replay"])
def test_silence_of_a_programs_group_must_allow_for_the_latest_answer(tmp_path, idle_s):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path, shared=[tmp_path]) as lab:
        start_member(lab, tmp_path)
        lab.sleep(idle_s)
        lab.start_traffic()
        lab.expect(deliver="feed", to="a", after=1, until=2, result="all")
        began_s = lab.now
        lab.do(link_down=["a", "sw"])
        lab.sleep(5)
        lab.do(link_up=["a", "sw"])
        lab.expect(silence="feed", to="a", since=began_s, until=30, at_most=17)
        with pytest.raises(LabFailure, match="is unverified"):
            lab.expect(silence="feed", to="a", since=began_s, until=30, at_most=14.9)


def test_programs_join_during_a_response_time_is_not_a_delayed_answer(tmp_path):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path, shared=[tmp_path]) as lab:
        lab.start_traffic()
        for _ in range(30):
            lab.do(restart_node="a")
            lab.sleep(2)
            member = start_member(lab, tmp_path)
            lab.expect(deliver="feed", to="a", after=0.5, until=9, result="all")
            member.stop()
