"""Switch configurations, and the runbook steps that change them."""

from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from _mcast_site.rollouts.procedures.ordering.steps import StepAction

NODES = (1, 2, 3)
ACCESS = ("switchport mode access", "switchport access vlan 20", "spanning-tree portfast")
PROCURVE = """\
; J9728A Configuration Editor; Created on release #WB.16.10.0009
hostname "ash"
interface 1
   name "n1 eno1"
   exit
interface 2
   name "n2 eno1"
   exit
interface 3
   name "n3 eno1"
   exit
vlan 20
   untagged 1-3
   exit
"""


def catalyst(port=ACCESS, more="", version="15.2"):
    lines = [f"version {version}", "hostname ash", "spanning-tree mode rapid-pvst", "vlan 10,12,20"]
    for number in NODES:
        lines += [f"interface GigabitEthernet1/0/{number}", f" description n{number} eno1"]
        lines += [f" {line.format(number=number)}" for line in port]
    return "\n".join([*lines, more, "end", ""])


def switch_steps(runbook):
    return [step for step in runbook.steps if step.result.slot.transition.step.devices(StepAction.SWITCH)]


def lines_of(blocks, kind=CommandKind.SWITCH):
    return [line.strip() for block in blocks if block.kind is kind for line in block.lines]
