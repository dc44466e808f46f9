"""Which memberships a switch can learn of, and forged packets as a plan and a file hold them."""

from dataclasses import replace
from ipaddress import IPv6Address
from pathlib import Path
from typing import Any

import pytest

from _mcast.engine.common.forged_frames import frame_of
from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import HeaderCheck
from _mcast.net.wire import igmp, mld, pim
from _mcast.net.wire.membership import Query
from _mcast.plan.build import build_all
from _mcast.plan.settings.hosts import LearningCertainty, count_initial_groups, learning_certainty
from _mcast.plan.types.model import ActionKind, Plan, PlanSwitch

GOLDEN = Path(__file__).parents[3] / "golden" / "hosts" / "in.scenario.yaml"
GOLDEN6 = GOLDEN.parents[1] / "hosts6" / "in.scenario.yaml"
FIREWALL = "firewall: {nft: add table inet f}"


def planned(folder: Path, node: str, group: str = "239.192.0.1") -> Plan:
    path = folder / "one.scenario.yaml"
    path.write_text(
        "scenario: one node\nsource: made up\n"
        "network:\n  switches: {sw1: {profile: class-c}}\n"
        f"  nodes: {{a: {{on: sw1}}, n: {{on: sw1, {node}}}}}\n"
        f'traffic: {{one: {{group: "{group}"}}}}\n'
        "expect: [{deliver: one, result: all, until: 5s}]\n",
        encoding="utf-8",
    )
    (plan,) = build_all(path)
    return plan


def with_settings(switch: PlanSwitch, dialect: Dialect, **settings: Any) -> PlanSwitch:
    behaviour = replace(switch.behaviour[dialect], **settings)
    return replace(switch, behaviour=switch.behaviour | {dialect: behaviour})


@pytest.mark.parametrize(
    ("node", "settings", "expected"),
    [
        ("igmp_version: 2", {}, LearningCertainty.CERTAIN),
        ("host: {}", {}, LearningCertainty.CERTAIN),
        ("host: {answers_queries: off}", {}, LearningCertainty.CERTAIN),
        ("host: {reports: off}", {}, LearningCertainty.NEVER),
        ("host: {reports: off}", {"snooping": False}, LearningCertainty.CERTAIN),
        ("host: {router_alert: off}", {}, LearningCertainty.CERTAIN),
        ("host: {router_alert: off}", {"checks": (HeaderCheck.ROUTER_ALERT,)}, LearningCertainty.NEVER),
        ("host: {ttl: 64}", {"checks": (HeaderCheck.ROUTER_ALERT,)}, LearningCertainty.CERTAIN),
        ("host: {ttl: 64}", {"checks": (HeaderCheck.HOPS,)}, LearningCertainty.NEVER),
        ("host: {}", {"checks": tuple(HeaderCheck)}, LearningCertainty.CERTAIN),
        ("host: {reports_to: 224.0.0.2}", {"checks": (HeaderCheck.DESTINATION,)}, LearningCertainty.NEVER),
        ("host: {reports_to: 224.0.0.2}", {}, LearningCertainty.CERTAIN),
        (FIREWALL, {}, LearningCertainty.POSSIBLE),
        (FIREWALL, {"snooping": False}, LearningCertainty.CERTAIN),
        ("igmp_version: 2", {"most_groups": 1}, LearningCertainty.POSSIBLE),
        ("igmp_version: 2", {"most_groups_per_port": 1}, LearningCertainty.POSSIBLE),
        ("igmp_version: 2", {"most_groups": 2}, LearningCertainty.CERTAIN),
        ("igmp_version: 2", {"any_source_in_ssm": False}, LearningCertainty.CERTAIN),
    ],
)
def test_igmp_learning_certainty_depends_on_host_settings(tmp_path, node, settings, expected):
    plan = planned(tmp_path, node)
    switch = with_settings(plan.switches[0], Dialect.IGMP, **settings)
    assert learning_certainty(switch, plan.host("n"), plan.streams[0], groups=2) is expected


@pytest.mark.parametrize(
    ("node", "settings", "expected"),
    [
        ("host: {reports_to: 'ff02::2'}", {"checks": (HeaderCheck.DESTINATION,)}, LearningCertainty.NEVER),
        ("host: {reports_to: 224.0.0.2}", {"checks": (HeaderCheck.DESTINATION,)}, LearningCertainty.CERTAIN),
        ("host: {router_alert: off}", {"checks": (HeaderCheck.ROUTER_ALERT,)}, LearningCertainty.NEVER),
        ("host: {reports: off}", {}, LearningCertainty.NEVER),
        ("host: {reports: off}", {"snooping": False}, LearningCertainty.CERTAIN),
    ],
)
def test_mld_learning_certainty_depends_on_host_settings(tmp_path, node, settings, expected):
    plan = planned(tmp_path, node, group="ff15::1")
    switch = with_settings(plan.switches[0], Dialect.MLD, **{"snooping": True, **settings})
    assert learning_certainty(switch, plan.host("n"), plan.streams[0], groups=1) is expected


@pytest.mark.parametrize(
    ("node", "versions"),
    [
        ("host: {}", (3, 2)),
        ("host: {version: 2}", (2, 1)),
        ("host: {version: 1}", (1, 1)),
        ("host: {version: 1, mld_version: 2}", (1, 2)),
    ],
)
def test_mld_version_follows_igmp_version_unless_set(tmp_path, node, versions):
    host = planned(tmp_path, node, group="ff15::1").host("n")
    assert tuple(machine.newest_version for machine in host.emulated.values()) == versions


def test_mld_is_not_emulated_without_ipv6(tmp_path):
    host = planned(tmp_path, "host: {}").host("n")
    assert list(host.emulated) == [Dialect.IGMP]


def test_any_source_join_in_ssm_range_is_not_learned_if_disabled(tmp_path):
    plan = planned(tmp_path, "igmp_version: 3", group="232.1.1.1")
    switch = with_settings(plan.switches[0], Dialect.IGMP, any_source_in_ssm=False)
    stream = plan.streams[0]
    specific = replace(stream, source_specific=True)
    assert learning_certainty(switch, plan.host("n"), stream, groups=1) is LearningCertainty.NEVER
    # One that follows an older querier names no sources.
    assert learning_certainty(switch, plan.host("n"), specific, groups=1) is LearningCertainty.POSSIBLE
    assert (
        learning_certainty(plan.switches[0], plan.host("n"), specific, groups=1) is LearningCertainty.CERTAIN
    )
    assert count_initial_groups(plan) == 1


def test_ssm_membership_with_itself_as_only_source_is_never_learned(tmp_path):
    plan = planned(tmp_path, "igmp_version: 3", group="232.1.1.1")
    alone = replace(plan.streams[0], source_specific=True, senders=("n",))
    assert learning_certainty(plan.switches[0], plan.host("n"), alone, groups=1) is LearningCertainty.NEVER
    assert learning_certainty(plan.switches[0], plan.host("a"), alone, groups=1) is LearningCertainty.CERTAIN


@pytest.mark.parametrize("golden", [GOLDEN, GOLDEN6], ids=["IGMP", "MLD"])
def test_plan_with_hosts_and_forged_packets_round_trips(tmp_path, golden):
    (plan,) = build_all(golden)
    path = tmp_path / "plan.json"
    path.write_text(plan_file.dump(plan), encoding="utf-8")
    assert plan_file.load(path) == plan


def test_repeated_step_expands_to_actions_and_only_first_is_named():
    (plan,) = build_all(GOLDEN)
    forged = [action for action in plan.actions if action.kind is ActionKind.FORGE]
    assert [(one.at_s, one.name) for one in forged if one.line == forged[0].line] == [
        (5.0, "lied"),
        (15.0, None),
        (25.0, None),
    ]
    assert [one.at_s for one in plan.actions] == sorted(one.at_s for one in plan.actions)


def test_forged_query_has_scaled_timers_and_planned_destination():
    (plan,) = build_all(GOLDEN)
    forged = [action.forgery for action in plan.actions if action.forgery is not None]
    general = igmp.parse_igmp_frame(frame_of(forged[0], speed=10))
    assert general.message == Query(version=2, max_response_s=0.5)
    (to_switch,) = (one for one in forged if one.destination_mac is not None)
    frame = frame_of(to_switch, speed=1)
    assert frame[:6].hex(":") == plan.switches[0].mac
    assert igmp.parse_igmp_frame(frame).destination == plan.switches[0].address


def forged_report(report: str):
    text = (
        "scenario: A forged report\nduration: 2s\n"
        "network: {switches: {sw1: {profile: class-c}}, nodes: {n1: {on: sw1}}}\n"
        f"timeline: [{{at: 1s, forge: {{node: n1, report: {{{report}}}}}}}]\n"
    )
    (plan,) = build_all(Path("forged.scenario.yaml"), text=text)
    return plan.actions[0]


@pytest.mark.parametrize(
    ("fields", "number", "described"),
    [
        ("record: is-include, sources: [192.0.2.1]", 1, "with the record is-include 192.0.2.1"),
        ("record: is-exclude", 2, "with the record is-exclude (version 3)"),
        ("record: to-include, sources: [192.0.2.1]", 3, "with the record to-include 192.0.2.1"),
        ("record: to-include", 3, "a leave for 239.1.1.1"),
        ("record: to-exclude, sources: [192.0.2.1]", 4, "with the record to-exclude 192.0.2.1"),
        ("sources: []", 4, "a report for 239.1.1.1 (version 3)"),
        ("record: allow", 5, "with the record allow"),
        ("sources: [192.0.2.1]", 5, "a report for 239.1.1.1 from 192.0.2.1"),
        ("record: block, sources: [192.0.2.1]", 6, "with the record block 192.0.2.1"),
    ],
)
def test_forged_report_has_the_record_type_of_rfc_9776(fields, number, described):
    action = forged_report(f"version: 3, group: 239.1.1.1, {fields}")
    (record,) = igmp.parse_igmp_frame(frame_of(action.forgery)).message.records
    assert record.type == number
    assert described in action.text


@pytest.mark.parametrize(("group", "version"), [("239.1.1.1", 3), ("'ff15::1'", 2)])
def test_record_type_requires_a_version_with_records(group, version):
    with pytest.raises(ScenarioError, match=f"record type requires version {version}"):
        forged_report(f"group: {group}, record: block")


def test_forged_mld_messages_have_link_local_source():
    (plan,) = build_all(GOLDEN6)
    forged = [action.forgery for action in plan.actions if action.forgery is not None]
    frames = [frame_of(one, speed=10) for one in forged]
    read = [mld.parse_mld_frame(frame) for frame in frames]
    own = plan.host("plain").link_local
    assert read[0].source == IPv6Address("fe80::1")
    assert read[0].message == Query(version=1, max_response_s=0.5)
    assert (read[1].source, read[1].destination) == (own, mld.ALL_NODES)
    assert read[2].message.sources == (IPv6Address("fd77::1"), IPv6Address("fd77::2"))
    (to_switch,) = (number for number, one in enumerate(forged) if one.destination_mac is not None)
    assert frames[to_switch][:6].hex(":") == plan.switches[0].mac
    assert pim.parse_hello(frames[-1]) == pim.Hello(source=own, hold_time_s=10.0)
