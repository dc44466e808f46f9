"""Members of more groups than one report can name: how hosts of the harness's own tell them, and Linux."""

from pathlib import Path

import pytest

from _mcast.net.protocols.dialect import Dialect, read
from _mcast.net.wire import pcap
from _mcast.net.wire.membership import RecordReport, RecordType
from tests.lab.model_comparison import run_both

pytestmark = pytest.mark.lab

GROUPS = 200
HEAD = """\
scenario: two members of many groups
source: a test
speed: 50
duration: 300s
network:
  switches: {sw1: {profile: class-c}}
  routers: {r1: {on: sw1, querier: {version: 3}}}
  nodes: {own: {on: sw1, host: {}}, linux: {on: sw1}, tx: {on: sw1}}
expect: [EXPECTED]
traffic:
"""


def test_host_with_200_groups_splits_reports_like_linux(tmp_path: Path) -> None:
    streams = (
        f"  s{n}: {{group: 239.1.0.{n}, senders: tx, receivers: [own, linux], rate: 2/m}}\n"
        for n in range(1, GROUPS + 1)
    )
    expected = ", ".join(f"{{deliver: s{n}, result: all}}" for n in range(1, GROUPS + 1))
    ports = {"own": "p1", "linux": "p2"}
    captures = tuple(("sw1", port) for port in ports.values())
    outcome = run_both(tmp_path, HEAD.replace("EXPECTED", expected) + "".join(streams), captures=captures)
    assert outcome.folder is not None
    last = {name: answers(outcome.folder / f"sw1-{port}.pcap")[-2:] for name, port in ports.items()}
    assert list(last.values()) == [[183, GROUPS - 183]] * 2


def answers(capture: Path) -> list[int]:
    """How many groups each answer to a general query names."""
    found = []
    with capture.open("rb") as file:
        for captured in pcap.read(file):
            told = read(captured.frame)
            if told is None or told[0] is not Dialect.IGMP or not isinstance(told[1].message, RecordReport):
                continue
            records = told[1].message.records
            if all(record.type is RecordType.IS_EX for record in records):
                found.append(len(records))
    return found
