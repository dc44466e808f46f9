"""A host lets a socket be in so many groups: the kernel refuses the next, and the model does the same."""

from pathlib import Path

import pytest

from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: sockets that may be in two groups
source: a test
speed: 10
duration: 40s
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    n: {count: 2, on: sw1}
    late: {on: sw1, starts: 20s}
    emulated: {on: sw1, igmp_max_memberships: 2, host: {}}
    joins-later: {on: sw1, igmp_max_memberships: 2}
traffic:
  any: {groups: 239.1.1.1-239.1.1.3, senders: [n1, late], receivers: [emulated, n2], rate: 2/s}
  ssm: {groups: 232.1.1.1-232.1.1.3, senders: [n, late], receivers: emulated, rate: 2/s, source_specific: on}
timeline:
  - {at: 10s, leave: {node: emulated, stream: any}}
  - {at: 15s, join: {node: emulated, stream: any}}
  - {at: 15s, join: {node: joins-later, stream: any}}
expect:
  - {deliver: any, to: n2, result: all}
  - {deliver: any, to: [emulated, joins-later], from: 17s, groups: 239.1.1.1-239.1.1.2, result: all}
  - {deliver: any, to: [emulated, joins-later], groups: 239.1.1.3, result: none}
  - {deliver: ssm, to: emulated, groups: 232.1.1.1-232.1.1.2, result: all}
  - {deliver: ssm, to: emulated, groups: 232.1.1.3, result: none}
"""


def test_kernel_and_model_reject_same_joins(tmp_path: Path) -> None:
    run_both(tmp_path, SCENARIO)
