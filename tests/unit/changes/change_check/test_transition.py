"""What is lost at the moment of a change."""

import pytest

from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.changes.change_check.formatting import format_transition
from _mcast_site.changes.change_check.transition import Precaution, predict_transitions

NODES = """\
scenario: a bridge at each node
source: the test
speed: 20
duration: 60s
network:
  switches: {{sw1: {{profile: class-c, snooping: off}}}}
  bridges: {{vmbr1: {{{settings}}}, vmbr2: {{}}, vmbr3: {{}}, vmbr4: {{}}}}
  links: star
  nodes: {{n: {{count: 4, on: [vmbr1, vmbr2, vmbr3, vmbr4]}}}}
traffic: {{totem: {{group: 239.192.3.20}}}}
expect: [{{deliver: totem, result: all}}]
"""


@pytest.fixture
def variant(tmp_path):
    def made(settings):
        path = tmp_path / f"{len(settings)}.scenario.yaml"
        path.write_text(NODES.format(settings=settings), encoding="utf-8")
        return load(path).variants[0]

    return made


def test_new_igmpv2_querier_interrupts_members_but_igmpv3_does_not(variant):
    plain, newer = predict_transitions(variant(""), build(variant("querier: on")))
    assert plain.first == ""
    assert len({gap.receiver for gap in plain.gaps}) >= 2
    assert 15 <= plain.longest_s <= 35
    assert all(gap.after_s >= 9 for gap in plain.gaps)
    assert newer.first is Precaution.VERSION_3
    assert newer.longest_s <= 1
    first, second = format_transition((plain, newer))
    assert first.startswith("while the change is applied: ")
    assert second.startswith("  configure the new querier to send IGMPv3 queries: ")


def test_harmless_change_needs_no_precaution(variant):
    (way,) = predict_transitions(variant(""), build(variant("snooping: off")))
    assert way.gaps == ()
    assert list(format_transition((way,))) == ["while the change is applied: no node loses multicast"]


def test_transition_report_is_empty_without_changes(variant):
    assert list(format_transition(predict_transitions(variant(""), build(variant(""))))) == []


def test_transition_report_includes_fencing_margin(tmp_path):
    def cluster(settings):
        text = NODES.format(settings=settings).partition("traffic:")[0]
        path = tmp_path / f"{len(settings)}.scenario.yaml"
        path.write_text(f"{text}traffic: {{ring: {{corosync: all, fencing: proxmox}}}}\n", encoding="utf-8")
        return load(path).variants[0]

    (plain,) = predict_transitions(cluster(""), build(cluster("querier: on")), ())
    assert plain.fencing.outage_s > 5
    assert "its watchdog expires after 50 to 60 s" in next(format_transition((plain,)))
