"""Streams that share group and port: each is judged by its own datagrams, in a lab as in the model."""

from pathlib import Path

import pytest

from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab

SCENARIO = """\
scenario: pairs of streams, each pair on one group and port
source: a test
speed: 20
duration: 60s
network:
  ipv6: on
  bridges: {sw1: {}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  one: {group: 239.1.1.1, senders: n1}
  two: {group: 239.1.1.1, senders: n2}
  one-source: {group: 239.1.1.2, senders: n1, source_specific: on}
  any-source: {group: 239.1.1.2, senders: [n1, n2]}
  first6: {group: "ff35::1", senders: n1, source_specific: on}
  second6: {group: "ff35::1", senders: n2, source_specific: on}
timeline:
  - {at: 30s, leave: {node: n3, stream: one}}
  - {at: 30s, leave: {node: n3, stream: any-source}}
expect:
  - {deliver: one, to: n3, until: 29s, result: all}
  - {deliver: one, to: n2, result: all}
  - {deliver: two, result: all}
  - {deliver: one-source, result: all}
  - {deliver: any-source, to: n3, until: 29s, result: all}
  - {deliver: any-source, to: [n1, n2], result: all}
  - {deliver: first6, result: all}
  - {deliver: second6, result: all}
"""


def test_streams_sharing_a_group_are_evaluated_separately(tmp_path: Path) -> None:
    run_both(tmp_path, SCENARIO)
