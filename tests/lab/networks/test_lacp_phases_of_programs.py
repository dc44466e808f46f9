"""The pass of a program must hold whenever LACP removes a silent member."""

import sys

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

SCENARIO = """\
scenario: A receiver waits for the removal of a silent member
duration: 130s
seed: {seed}
network:
  switches: {{sw: {{profile: unmanaged}}}}
  nodes:
    a: {{bond: {{mode: 802.3ad, on: [sw, sw]}}}}
    b: {{on: sw, address: 10.77.0.9}}
programs:
  sender: {{on: a, run: [sh, -c, "{check} && exec {python} -S {folder}/send.py"]}}
  receiver: {{on: b, run: [{python}, -uS, {folder}/receive.py, "{timeout_s}"]}}
timeline: [{{at: 10s, silence: {{between: [a.{member}, sw]}}}}]
expect: [{expectation}]
"""
SEND = """\
import socket, time
sender = socket.socket(type=socket.SOCK_DGRAM)
while True:
    sender.sendto(b"x", ("10.77.0.9", 7000))
    time.sleep(0.5)
"""
RECEIVE = """\
import socket, sys
receiver = socket.socket(type=socket.SOCK_DGRAM)
receiver.bind(("", 7000))
receiver.settimeout(float(sys.argv[1]))
while True:
    try:
        receiver.recv(1)
    except TimeoutError:
        print("timed out")
"""
SURVIVES = "{never_prints: receiver, line: timed out}"
TIMES_OUT = "{prints: receiver, line: timed out}"
NEEDS_KERNEL_BOND = "cat /proc/net/bonding/*"
MANY_LABS = pytest.mark.release
"""A pass that is not withheld runs every further lab."""


def run(tmp_path, timeout_s, expectation, *, member="eno2", check="true", seed=1):
    (tmp_path / "send.py").write_text(SEND)
    (tmp_path / "receive.py").write_text(RECEIVE)
    file = tmp_path / "phases.scenario.yaml"
    values = {"member": member, "timeout_s": timeout_s, "expectation": expectation, "check": check}
    file.write_text(SCENARIO.format(python=sys.executable, folder=tmp_path, seed=seed, **values))
    return run_scenario(file, backend="virtual", folder=tmp_path, allow_programs=True)


def test_first_lab_has_the_latest_removal(tmp_path):
    assert run(tmp_path, 95, SURVIVES).status is Status.FAILED


@pytest.mark.parametrize(
    ("timeout_s", "expectation", "options", "is_withheld"),
    [
        pytest.param(92, SURVIVES, {"seed": 2}, True, id="late-removal"),
        pytest.param(110, SURVIVES, {}, False, id="long-timeout", marks=MANY_LABS),
        pytest.param(30, SURVIVES, {"member": "eno1"}, False, id="unused-member", marks=MANY_LABS),
        pytest.param(70, TIMES_OUT, {}, True, id="early-removal"),
        pytest.param(50, TIMES_OUT, {}, False, id="short-timeout", marks=MANY_LABS),
        pytest.param(80, TIMES_OUT, {"check": NEEDS_KERNEL_BOND}, True, id="early-removal-by-kernel"),
        pytest.param(
            110, SURVIVES, {"check": NEEDS_KERNEL_BOND}, False, id="long-timeout-by-kernel", marks=MANY_LABS
        ),
    ],
)
def test_pass_is_withheld_only_if_another_phase_fails(tmp_path, timeout_s, expectation, options, is_withheld):
    outcome = run(tmp_path, timeout_s, expectation, **options)
    assert outcome.status is Status.PASSED
    causes = {item.parameter("cause") for item in outcome.counterexamples}
    assert causes == ({"lacp-timer"} if is_withheld else set())
