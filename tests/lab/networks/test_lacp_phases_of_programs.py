"""The pass of a program must hold whenever LACP removes a silent member."""

import sys

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

SCENARIO = """\
scenario: A receiver waits for the removal of a silent member
duration: 130s
network:
  switches: {{sw: {{profile: unmanaged}}}}
  nodes:
    a: {{bond: {{mode: 802.3ad, on: [sw, sw]}}}}
    b: {{on: sw, address: 10.77.0.9}}
programs:
  sender: {{on: a, run: [{python}, {folder}/send.py]}}
  receiver: {{on: b, run: [{python}, -u, {folder}/receive.py, "{timeout_s}"]}}
  inspector: {{on: a, run: [sh, -c, "cat /proc/net/bonding/*"], may_exit: true}}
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
HAS_KERNEL_BOND = "{prints: inspector, line: Bonding Mode}"


@pytest.mark.parametrize(
    ("member", "timeout_s", "expectation", "is_withheld"),
    [
        ("eno2", 92, SURVIVES, True),
        ("eno2", 110, SURVIVES, False),
        ("eno1", 30, SURVIVES, False),
        ("eno2", 70, TIMES_OUT, True),
        ("eno2", 50, TIMES_OUT, False),
        ("eno2", 110, HAS_KERNEL_BOND, False),
    ],
    ids=["late-removal", "long-timeout", "unused-member", "early-removal", "short-timeout", "needs-bond"],
)
def test_pass_is_withheld_only_if_another_phase_fails(tmp_path, member, timeout_s, expectation, is_withheld):
    (tmp_path / "send.py").write_text(SEND)
    (tmp_path / "receive.py").write_text(RECEIVE)
    file = tmp_path / "phases.scenario.yaml"
    values = {"member": member, "timeout_s": timeout_s, "expectation": expectation}
    file.write_text(SCENARIO.format(python=sys.executable, folder=tmp_path, **values))
    outcome = run_scenario(file, backend="virtual", folder=tmp_path, allow_programs=True)
    assert outcome.status is Status.PASSED
    causes = [item.parameter("cause") for item in outcome.counterexamples]
    assert causes == (["lacp-timer"] if is_withheld else [])
