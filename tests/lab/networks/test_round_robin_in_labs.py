"""The kernel's balance-rr bond meets the expectations that the model meets."""

import pytest

from _mcast.analysis.observations.model import Remark
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from multicast_harness import run_scenario
from support.scenarios.round_robin import AGGREGATED, STATIC_CHANNEL

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

COMMANDS = """\
scenario: A round-robin bond that commands create
source: a test
duration: 16s
network:
  switches:
    sw1:
      profile: class-c
      membership_interval: 5s
      querier: {query_interval: 2s, max_response: 1s}
      ports: PORTS
  nodes:
    store:
      nics: {eno1: {on: "sw1:Gi1", address: 10.1.0.1/24}, eno2: {on: "sw1:Gi2"}}
      linux:
        managed: off
        commands:
          - ip link add name bond0 up type bond miimon 100
          - ip link set eno1 master bond0
          - ip link set eno2 master bond0
          - ip address add 10.1.0.1/24 dev bond0
    peer: {on: sw1, address: 10.1.0.2/24}
traffic: {ping: {mesh: [store, peer], group: 239.1.1.1}}
expect:
  - {deliver: ping, from: 3s, result: RESULT}
  - {deliver: ping, by: unicast, from: 3s, result: RESULT}
"""


def run(folder, text, selector=""):
    file = folder / "bond.scenario.yaml"
    file.write_text(text, encoding="utf-8")
    return run_scenario(f"{file}{selector}", backend="virtual", folder=folder)


@pytest.mark.parametrize("variant", AGGREGATED)
@pytest.mark.sweep(4)
def test_kernel_bond_meets_the_expectations(tmp_path, variant):
    outcome = run(tmp_path, STATIC_CHANNEL, f"::{variant}")

    assert outcome.status is Status.PASSED
    remarks = [record.text for record in read(outcome.folder) if isinstance(record, Remark)]
    assert any(text.startswith("real bonds") for text in remarks)


@pytest.mark.parametrize(
    ("ports", "result"),
    [("{Gi1: {}, Gi2: {}}", "all"), ("{Po1: {members: [Gi1, Gi2], lacp: active}}", "none")],
)
def test_default_bond_works_on_independent_ports_but_not_with_lacp(tmp_path, ports, result):
    assert run(tmp_path, COMMANDS.replace("PORTS", ports).replace("RESULT", result)).status is Status.PASSED
