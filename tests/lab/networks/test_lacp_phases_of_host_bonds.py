"""A pass must not rest on the phase of a kernel bond that the model cannot vary."""

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import open_lab, run_scenario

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
