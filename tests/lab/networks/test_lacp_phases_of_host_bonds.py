"""A pass must not rest on the phase of a kernel bond that the model cannot vary."""

from dataclasses import replace

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.findings import Review
from _mcast.review.further_labs import needs_further_labs
from multicast_harness import LabFailure, open_lab, run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

SCENARIO = """\
scenario: All members of a bond fall silent
duration: 200s
network:
  switches:
    sw: {{profile: class-c, snooping: off, ports: {{Po1: {{members: [g1, g2], lacp: active}}}}}}
  nodes:
    a: {host}
    b: {{on: sw, address: 10.1.0.2/24}}
traffic: {{feed: {{group: 239.1.1.1, senders: b, receivers: a}}}}
timeline: [{steps}]
expect: [{expectation}]
"""
FROM_COMMANDS = """
      nics: {e1: {on: "sw:g1", address: 10.1.0.1/24}, e2: {on: "sw:g2"}}
      linux:
        managed: off
        commands:
          - ip link add name bond0 up type bond miimon 100 mode 802.3ad
          - ip link set e1 master bond0
          - ip link set e2 master bond0
          - ip address add 10.1.0.1/24 dev bond0"""
DESCRIBED = '{address: 10.1.0.1/24, bond: {mode: 802.3ad, on: ["sw:g1", "sw:g2"]}}'


def write(tmp_path, host=FROM_COMMANDS, steps="", expectation=""):
    file = tmp_path / "phases.scenario.yaml"
    file.write_text(SCENARIO.format(host=host, steps=steps, expectation=expectation))
    return file


def on_both_members(kind, at_s):
    return ", ".join(f"{{at: {at_s}s, {kind}: {{between: [a.{name}, sw]}}}}" for name in ("e1", "e2"))


@pytest.mark.parametrize(("from_s", "causes"), [(152, ["lacp-timer"]), (180, [])])
def test_recovery_is_withheld_only_if_a_later_lacpdu_would_miss_it(tmp_path, from_s, causes):
    steps = f"{on_both_members('silence', 10)}, {on_both_members('restore', 130)}"
    before = "{deliver: feed, from: 11s, until: 129s, result: none}"
    file = write(
        tmp_path, steps=steps, expectation=f"{before}, {{deliver: feed, from: {from_s}s, result: all}}"
    )
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.status is Status.PASSED
    assert [item.parameter("cause") for item in outcome.counterexamples] == causes


def timeout_s(tmp_path, host, member, silent_from_s, seed=None, *, is_one_way=False):
    """Return the time after which the host's kernel gives up the LACP partner of a silent member."""
    with open_lab(write(tmp_path, host), backend="virtual", folder=tmp_path, seed=seed) as lab:
        lab.sleep(silent_from_s)
        lab.do(silence={"from": "sw", "to": member} if is_one_way else {"between": [member, "sw"]})
        began_s = lab.now
        show = ("sh", "-c", "ip -d link show type bond_slave")
        lab.wait_until(lambda: "expired" in lab.nodes["a"].run(*show).stdout, within=100)
        return lab.now - began_s


@pytest.mark.parametrize(
    ("host", "member"), [(FROM_COMMANDS, "a.e1"), (DESCRIBED, "a.eno1")], ids=["linux", "bond"]
)
@pytest.mark.parametrize("silent_from_s", [5, 20])
def test_python_test_meets_the_longest_timeout_by_default(tmp_path, host, member, silent_from_s):
    # With 100 timer interrupts per second, each of the driver's 900 ticks lasts 110 ms.
    assert timeout_s(tmp_path, host, member, silent_from_s) == pytest.approx(99, abs=1)


def test_one_way_silence_at_the_slow_rate_meets_the_longest_timeout(tmp_path):
    assert timeout_s(tmp_path, FROM_COMMANDS, "a.e1", 20, is_one_way=True) == pytest.approx(99, abs=1)


def test_other_seeds_meet_other_phases(tmp_path):
    first, second = (timeout_s(tmp_path, FROM_COMMANDS, "a.e1", 5, seed) for seed in (2, 6))
    assert abs(first - second) == pytest.approx(15, abs=2)


def silence_and_restore(lab, members, silent_s):
    lab.do(join={"node": "a", "stream": "feed"})
    lab.start_traffic()
    lab.sleep(10)
    for member in members:
        lab.do(silence={"between": [member, "sw"]})
    lab.sleep(silent_s)
    for member in members:
        lab.do(restore={"between": [member, "sw"]})


@pytest.mark.parametrize(
    ("host", "members", "silent_s"),
    [
        pytest.param(FROM_COMMANDS, ("a.e1", "a.e2"), 120, id="linux", marks=pytest.mark.release),
        pytest.param(FROM_COMMANDS, ("a.e1", "a.e2"), 80, id="linux-before-the-longest-timeout"),
        pytest.param(DESCRIBED, ("a.eno1", "a.eno2"), 80, id="bond", marks=pytest.mark.release),
    ],
)
def test_python_test_meets_the_latest_rejoin_by_default(tmp_path, host, members, silent_s):
    with open_lab(write(tmp_path, host), backend="virtual", folder=tmp_path) as lab:
        silence_and_restore(lab, members, silent_s)
        repaired_s = lab.now
        lab.sleep(60)
        with pytest.raises(LabFailure, match=r"(?s)cause: .*LACP.*lost 32 of 32"):
            lab.expect(deliver="feed", since=repaired_s, until=32, result="all")
        lab.expect(deliver="feed", since=repaired_s, after=38, result="all")


@pytest.mark.release
def test_outage_that_needs_the_latest_rejoin_is_withheld(tmp_path):
    with open_lab(write(tmp_path, DESCRIBED), backend="virtual", folder=tmp_path) as lab:
        silence_and_restore(lab, ("a.eno1", "a.eno2"), 120)
        with pytest.raises(LabFailure, match="unverified"):
            lab.expect(deliver="feed", until=25, result="none")


@pytest.mark.parametrize(
    ("host", "members"),
    [(FROM_COMMANDS, ("a.e1", "a.e2")), (DESCRIBED, ("a.eno1", "a.eno2"))],
    ids=["linux", "bond"],
)
def test_outage_of_one_phase_is_withheld_at_the_end_of_a_test_with_a_program(tmp_path, host, members):
    with (
        pytest.raises(LabFailure, match=r"(?s)unverified.*result='none'.*LACP"),
        open_lab(write(tmp_path, host), backend="virtual", folder=tmp_path) as lab,
    ):
        lab.nodes["b"].start("sleep", "1000")
        silence_and_restore(lab, members, 120)
        lab.expect(deliver="feed", until=25, result="none")


@pytest.mark.release
def test_delivery_that_needs_the_longest_timeout_is_withheld(tmp_path):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
        lab.do(join={"node": "a", "stream": "feed"})
        lab.start_traffic()
        lab.sleep(10)
        for member in ("a.e1", "a.e2"):
            lab.do(silence={"from": member, "to": "sw"})
        lab.expect(deliver="feed", until=55, result="all")
        lab.check()
        lab.expect(deliver="feed", until=35, result="all")
        with pytest.raises(LabFailure, match="unverified"):
            lab.check()


@pytest.mark.release
def test_outage_is_withheld_if_the_replay_lacks_the_bond(tmp_path):
    without_bond, _, commands = FROM_COMMANDS.partition("        commands:")
    with open_lab(write(tmp_path, without_bond), backend="virtual", folder=tmp_path) as lab:
        for command in commands.split("- ")[1:]:
            lab.nodes["a"].run(*command.split())
        lab.sleep(5)
        silence_and_restore(lab, ("a.e1", "a.e2"), 120)
        lab.expect(deliver="feed", until=25, result="none")
        with pytest.raises(LabFailure, match="no LACP bond"):
            lab.check()


def test_python_test_meets_the_latest_rejoin_after_an_interrupted_silence(tmp_path):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
        silence_and_restore(lab, ("a.e1", "a.e2"), 40)
        lab.sleep(2)
        for kind, duration_s in (("silence", 40), ("restore", 0)):
            for member in ("a.e1", "a.e2"):
                lab.do(**{kind: {"between": [member, "sw"]}})
            lab.sleep(duration_s)
        with pytest.raises(LabFailure, match="lost 20 of 20"):
            lab.expect(deliver="feed", until=20, result="all")


@pytest.mark.release
def test_repaired_member_loses_nothing_beside_a_working_member(tmp_path):
    for member in ("a.e1", "a.e2"):
        with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
            silence_and_restore(lab, (member,), 70)
            lab.expect(deliver="feed", until=25, result="all")


@pytest.mark.release
def test_restarted_link_rejoins_without_waiting_for_the_slow_interval(tmp_path):
    with open_lab(write(tmp_path), backend="virtual", folder=tmp_path) as lab:
        silence_and_restore(lab, ("a.e1", "a.e2"), 120)
        for state in ("down", "up"):
            lab.sleep(1)
            lab.do(linux={"node": "a", "commands": [f"ip link set e1 {state}"]})
        lab.expect(deliver="feed", after=6, until=20, result="all")


@pytest.mark.release
def test_port_channel_that_no_longer_runs_lacp_works_right_after_a_repair(tmp_path):
    static = "{at: 1s, configure: {switches: {sw: {ports: {Po1: {lacp: off}}}}}}"
    static += ", {at: 2s, link_down: [a.e2, sw]}"  # without a partner, the host uses only one member
    steps = f"{static}, {on_both_members('silence', 110)}, {on_both_members('restore', 180)}"
    file = write(tmp_path, steps=steps, expectation="{deliver: feed, from: 182s, result: all}")
    file.write_text(file.read_text() + "programs: {idle: {on: b, run: [sleep, '1000']}}\n")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path, allow_programs=True)
    assert outcome.status is Status.PASSED


DIRECT = """\
scenario: Two bonds without a switch
duration: 100s
network:
  nodes:
    a:
      nics: {{e1: {{on: b.e1, address: 10.1.0.1/24}}, e2: {{on: b.e2}}}}
      linux: {{managed: off, commands: [{commands}, ip address add 10.1.0.1/24 dev bond0]}}
    b:
      nics: {{e1: {{on: a.e1, address: 10.1.0.2/24}}, e2: {{on: a.e2}}}}
      linux: {{managed: off, commands: [{commands}, ip address add 10.1.0.2/24 dev bond0]}}
traffic: {{feed: {{group: 239.1.1.1, senders: a, receivers: b}}}}
timeline: [{steps}]
expect: [{expectation}]
"""


def write_direct(tmp_path, options, steps="", expectation=""):
    commands = [f"ip link add name bond0 up type bond miimon 100 {options}"]
    commands += [f"ip link set {name} master bond0" for name in ("e1", "e2")]
    file = tmp_path / "direct.scenario.yaml"
    file.write_text(DIRECT.format(commands=", ".join(commands), steps=steps, expectation=expectation))
    return file


def seconds_until(lab, *, is_used, within):
    """Return the time after which the bond of node a starts or stops to use its first member."""
    began_s = lab.now

    def uses_member():
        state = lab.nodes["a"].run("ip", "-d", "link", "show", "e1").stdout
        return "distributing" in state.partition("ad_partner")[0]

    lab.wait_until(lambda: uses_member() is is_used, within=within, every=0.5)
    return lab.now - began_s


def test_direct_cable_meets_the_longest_outage_and_the_latest_rejoin(tmp_path):
    with open_lab(write_direct(tmp_path, "mode 4 lacp_rate fast"), backend="virtual", folder=tmp_path) as lab:
        lab.sleep(5)
        silenced_s = lab.now
        lab.do(silence={"from": "a.e1", "to": "b.e1"})
        # The two bonds start at the same time. In that phase, the outage would last about 6 s.
        assert seconds_until(lab, is_used=False, within=11) > 8.5
        lab.sleep(silenced_s + 11 - lab.now)
        lab.do(restore={"from": "a.e1", "to": "b.e1"})
        assert seconds_until(lab, is_used=True, within=32) > 27


def test_outage_on_a_direct_cable_is_withheld_if_an_earlier_timeout_ends_it(tmp_path):
    step = "{at: 5s, silence: {between: [a.e1, b.e1]}}"
    file = write_direct(tmp_path, "mode 4", step, "{deliver: feed, from: 6s, result: none}")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.status is Status.PASSED
    assert "lacp-timer" in [item.parameter("cause") for item in outcome.counterexamples]


@pytest.mark.release
def test_direct_cable_without_lacp_needs_no_further_labs(tmp_path):
    step = "{at: 5s, silence: {between: [a.e1, b.e1]}}"
    file = write_direct(tmp_path, "mode active-backup", step, "{deliver: feed, from: 6s, result: none}")
    outcome = run_scenario(file, backend="virtual", folder=tmp_path)
    assert outcome.status is Status.PASSED
    assert not needs_further_labs(replace(outcome, review=Review()))
