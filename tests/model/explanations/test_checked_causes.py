"""An explanation names a cause only if it has checked that cause."""

import pytest

from _mcast.analysis.explanation import HopKind
from multicast_harness import explain

OLD_BRIDGE = """\
scenario: A bridge cannot parse IGMPv3
source: a test
duration: 300s
network:
  switches: {lan: {profile: class-d}}
  bridges: {br0: {emulated: on, newest_version: 2}}
  links: [[lan, br0]]
  routers: {gw: {on: lan, querier: {version: 3}}}
  nodes: {server: {on: br0}, tv: {on: lan}}
traffic:
  ssdp: {group: 239.255.255.250, port: 1900, senders: tv, receivers: server}
"""
PAIR = """\
scenario: Two nodes
source: a test
duration: 400s
network:
  switches: {sw1: {profile: juniper-ex, querier: off}}
  nodes: {n1: {on: sw1}, n2: {on: sw1}}
traffic:
  video: {group: 239.1.2.3, senders: n1, receivers: n2}
"""


@pytest.fixture
def scenario(tmp_path):
    def write(text):
        file = tmp_path / "case.scenario.yaml"
        file.write_text(text, encoding="utf-8")
        return file

    return write


def test_unsupported_queries_are_not_reported_as_lost(scenario):
    found = explain(scenario(OLD_BRIDGE), "tv", "server", at=270)

    assert "IGMPv3" in found.summary
    assert "do not reach" not in found.summary


def test_loss_that_outlasts_a_link_failure_gets_a_second_cause(scenario):
    timeline = "timeline: [{at: 20s, link_down: n2}, {at: 30s, link_up: n2}]\n"
    file = scenario(PAIR + timeline)

    first, last = (explain(file, "n1", "n2", at=at_s) for at_s in (21, 398))

    assert "querier" in last.summary
    assert first.summary.endswith(last.summary)
    assert "down" in first.summary.removesuffix(last.summary)


def test_lasting_cause_is_stated_once(scenario):
    file = scenario(PAIR + "timeline: [{at: 350s, link_down: n1}]\n")

    found = explain(file, "n1", "n2", at=300)

    assert found.stopped_at.kind is HopKind.SWITCH
    assert found.summary == found.stopped_at.cause
