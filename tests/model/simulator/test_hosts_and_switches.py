"""Hosts and switches of the model: what of a lab's kernel had to be said by hand."""

import pytest

from _mcast.analysis.observations.model import Igmp, Sent, TableUpdate
from _mcast.engine.model.limits import refusals
from support.scenarios.predicted import history_of, plan_of, records_of

NETWORK = """
    scenario: "by hand"
    source: ["made for this test"]
    duration: {duration}
    network:
      switches:
        sw1: {{profile: class-b}}
      nodes:
        n: {{count: 3, on: sw1{node}}}
    traffic:
      totem: {{group: {group}, senders: [n1], rate: 1/s}}
    timeline:
      - {{at: 10s, {step}}}{more}
    expect:
      - {{deliver: totem, until: 5s, result: all}}
"""


def plan(folder, *, group="239.192.7.7", node="", steps=("restart_node: n2",), duration="30s", **changes):
    first, *others = steps
    more = "".join(f"\n      - {step}" for step in others)
    text = NETWORK.format(group=group, node=node, step=first, more=more, duration=duration)
    for old, new in changes.items():
        text = text.replace(f"profile: {old.replace('_', '-')}", new)
    return plan_of(folder, text)


def reports(records, port, since_s):
    return [
        record
        for record in records
        if isinstance(record, TableUpdate)
        and (record.table, record.port, record.present) == ("member", port, True)
        and record.at_s >= since_s
    ]


def test_restarted_node_reports_again_after_switch_sees_link_down(tmp_path):
    records = records_of(plan(tmp_path))
    assert [record.at_s for record in reports(records, "p2", 1.0)] == [10.0]
    assert reports(records, "p3", 1.0) == []


@pytest.mark.parametrize(("group", "comes_back"), [("239.192.7.7", False), ("ff15::77", True)])
def test_carrier_return_triggers_mld_reports_but_not_igmp(tmp_path, group, comes_back):
    steps = ("link_down: [n2, sw1]", "{at: 20s, link_up: [n2, sw1]}")
    made = plan(tmp_path, group=group, steps=steps, class_b="profile: class-b, mld: {snooping: on}")
    assert bool(reports(records_of(made), "p2", 20.0)) is comes_back


def test_node_answers_its_own_query(tmp_path):
    text = """
        scenario: "a daemon asks"
        source: ["made for this test"]
        duration: 30s
        network:
          switches:
            sw1: {profile: class-b}
          nodes:
            n: {count: 2, on: sw1}
            daemon: {on: sw1, querier: {version: 2, query_interval: 20s, max_response: 5s}}
        traffic:
          totem: {group: 239.192.7.7, senders: [n1], rate: 1/s}
        expect:
          - {deliver: totem, until: 5s, result: all}
    """
    records = records_of(plan_of(tmp_path, text))
    asked = [record for record in records if isinstance(record, Igmp) and record.what == "query"]
    assert asked
    assert {record.port for record in asked} == {"p3"}


def test_output_firewall_drop_returns_error_to_sender(tmp_path):
    node = ', firewall: {iptables: ["-A OUTPUT -d 239.0.0.0/8 -j DROP"]}'
    made = plan(tmp_path, node=node)
    sent = [record for record in records_of(made) if isinstance(record, Sent)]
    assert {record.error for record in sent} == {"EPERM"}
    assert not any(history_of(made).flow(1, "n1").heard.values())


def test_unsupported_firewall_rule_is_rejected_and_quoted(tmp_path):
    node = ', firewall: {iptables: ["-A INPUT -m u32 --u32 0=0 -j DROP"]}'
    found = refusals(plan(tmp_path, node=node))
    assert len(found) == 1
    assert "n1" in found[0]
    assert "u32" in found[0]
    assert "--backend netns" in found[0]
    assert refusals(plan(tmp_path)) == ()


def test_reports_that_only_refresh_are_not_recorded(tmp_path):
    records = records_of(plan(tmp_path, duration="600s", class_b="profile: class-b, querier: on"))
    heard = [record for record in records if isinstance(record, Igmp) and record.what.startswith("report")]
    learned = [line for port in ("p1", "p2", "p3") for line in reports(records, port, 0.0)]
    assert len(heard) == len(learned) == 4


CHAIN = """
    scenario: "bridges that hear the first query"
    source: ["made for this test"]
    duration: 30s
    network:
      switches:
        sw1: {profile: class-b, querier: on}
        sw2: {profile: linux-bridge}
        sw3: {profile: linux-bridge}
        sw4: {profile: class-b}
      nodes:
        n1: {on: sw3}
        n2: {on: sw1}
      links: chain
    traffic:
      totem: {group: 239.192.7.7, senders: [n2], receivers: [n1], rate: 1/s}
    expect:
      - {deliver: totem, until: 5s, result: all}
"""


def test_every_linux_bridge_floods_reports_while_the_first_query_is_answered(tmp_path):
    records = records_of(plan_of(tmp_path, CHAIN))
    learned = {one.switch for one in records if isinstance(one, TableUpdate) and one.table == "member"}
    assert learned == {"sw1", "sw2", "sw3", "sw4"}
