"""Vendor behaviour that public sources document, and the assumptions that ``check-change`` lists."""

from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.errors import ExitCode, ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.build import build_all
from _mcast.scenario import profiles
from _mcast.scenario.profiles.loader import OPTIONAL, QUERIER, SETTINGS, read_profile
from _mcast_site.api.changes import check_change

HEADING = "scenario: A vendor default\nsource: a test\nspeed: 10\n"
IGMPV3 = """\
network:
  switches: {{sw1: {{snooping: on, {switch}}}}}
  routers: {{r1: {{on: sw1, querier: {{version: {version}}}}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic: {{video: {{group: 239.192.3.20, senders: n1, receivers: n2}}}}
expect: [{{switch: sw1, at: 30s, groups: {{239.192.3.20: {members}}}}}]
"""
TOPOLOGY_CHANGE = """\
network:
  spanning_tree: {{root: sw1, change_over: 30s}}
  switches: {{sw: {{count: 3, profile: ovs, snooping: on{settings}}}}}
  links: [[sw1, sw2], [sw1, sw3], [sw2, sw3]]
  nodes: {{q: {{on: sw1}}, n: {{count: 2, on: [sw1, sw3]}}}}
traffic: {{s: {{group: 239.1.1.3, senders: n1, receivers: n2}}}}
timeline:
  - {{at: 5s, forge: {{node: q, query: {{max_response: 1s}}}}}}
  - {{at: 20s, link_down: [sw1, sw2]}}
expect:
  - {{switch: sw3, at: 15s, router_ports: sw1, groups: {{239.1.1.3: n2}}}}
  - {{switch: sw3, at: 60s, router_ports: {routers}, groups: {{239.1.1.3: {members}}}}}
"""


@pytest.fixture
def plan(tmp_path):
    def build(text):
        path = tmp_path / "vendor.scenario.yaml"
        path.write_text(HEADING + text, encoding="utf-8")
        return build_all(path)[0]

    return build


def settings(assumptions):
    return {assumption.text.partition(":")[0] for assumption in assumptions}


def test_arista_switches_flood_without_a_querier(plan):
    text = """\
network:
  switches: {leaf: {count: 2, profile: arista}}
  links: chain
  nodes: {n: {count: 4, on: [leaf1, leaf2]}}
traffic: {totem: {group: 239.192.3.20}}
expect: [{deliver: totem, until: 300s, result: all}]
"""
    assert predict(plan(text)).outcome.status is Status.PASSED


@pytest.mark.parametrize(
    ("setting", "status"), [("", Status.PASSED), (", unregistered: router-ports", Status.FAILED)]
)
def test_cumulus_floods_unregistered_groups_unless_flooding_is_optimised(plan, setting, status):
    text = f"""\
network:
  switches: {{sw1: {{profile: cumulus{setting}}}}}
  routers: {{r1: {{on: sw1}}}}
  nodes: {{sender: {{on: sw1}}, silent: {{on: sw1, host: {{reports: off}}}}}}
traffic: {{video: {{group: 239.192.3.20, senders: sender, receivers: silent}}}}
expect: [{{deliver: video, from: 20s, until: 60s, result: all}}]
"""
    assert predict(plan(text)).outcome.status is status


@pytest.mark.parametrize(
    ("switch", "members"),
    [("", "none"), (", newest_version: 3", "n2"), (", querier: {version: 3, address: 10.77.0.250}", "n2")],
)
def test_comware_learns_from_igmpv3_reports_only_with_version_3(plan, switch, members):
    text = IGMPV3.format(switch=f"profile: comware{switch}", version=3, members=members)
    assert predict(plan(text)).outcome.status is Status.PASSED


def test_comware_querier_version_cannot_exceed_an_explicit_snooping_version(plan):
    switch = "profile: comware, newest_version: 2, querier: {version: 3}"
    with pytest.raises(ScenarioError, match="the querier version is too high"):
        plan(IGMPV3.format(switch=switch, version=3, members="n2"))


@pytest.mark.parametrize(("version", "is_listed"), [(3, True), (2, False)])
def test_inherited_snooping_version_is_listed_only_with_igmpv3_reports(plan, version, is_listed):
    outcome = predict(plan(IGMPV3.format(switch="profile: unifi", version=version, members="n2"))).outcome
    assert ("newest_version" in settings(outcome.assumptions)) is is_listed


@pytest.mark.parametrize(("protocol", "is_listed"), [("igmp", True), ("tcp", False)])
def test_unverified_snooping_state_is_listed_if_a_firewall_drops_queries(plan, protocol, is_listed):
    text = f"""\
network:
  switches: {{sw1: {{profile: unifi}}}}
  routers: {{r1: {{on: sw1}}}}
  nodes: {{n: {{count: 3, on: sw1, firewall: {{iptables: ["-A INPUT -p {protocol} -j DROP"]}}}}}}
traffic: {{totem: {{group: 239.192.3.20}}}}
expect: [{{deliver: totem, until: 300s, result: all}}]
"""
    outcome = predict(plan(text)).outcome
    assert outcome.status is Status.PASSED
    assert ("snooping" in settings(outcome.assumptions)) is is_listed


@pytest.mark.parametrize("name", profiles.names())
def test_every_value_of_a_profile_has_a_source(name):
    recorded = {origin.setting for origin in profiles.load(name).provenance}
    assert recorded == {*SETTINGS, *(f"querier_defaults.{key}" for key in QUERIER)}


def test_values_that_a_custom_profile_omits_count_as_inherited(tmp_path):
    original = Path(profiles.__file__).with_name("class-c.yaml").read_text(encoding="utf-8")
    lines = [line for line in original.splitlines() if line.partition(":")[0] not in OPTIONAL]
    path = tmp_path / "class-c.profile.yaml"
    path.write_text("\n".join(lines), encoding="utf-8")
    assert set(read_profile(path).inherited()) == OPTIONAL


def test_catalyst_querier_timeout_does_not_follow_the_query_interval(plan):
    switch = "profile: cisco-catalyst, querier: {query_interval: 100s}"
    behaviour = plan(IGMPV3.format(switch=switch, version=2, members="n2")).switch("sw1").behaviour
    assert behaviour[Dialect.IGMP].other_querier_interval_s == 120


@pytest.mark.parametrize(
    ("added", "routers", "members"),
    [("", "none", "none"), (", on_topology_change: nothing", "sw1", "n2")],
    ids=["stp", "rstp"],
)
def test_open_vswitch_flushes_its_tables_after_an_stp_topology_change(plan, added, routers, members):
    text = TOPOLOGY_CHANGE.format(settings=added, routers=routers, members=members)
    assert predict(plan(text)).outcome.status is Status.PASSED


PORTS = "".join(
    f"interface GigabitEthernet1/0/{n}\n description n{n}\n switchport access vlan 30\n" for n in (1, 2, 3)
)
CATALYST = f"version 17.9\nhostname sw1\nvlan 30\n{PORTS}interface Vlan30\n ip address 10.30.0.1 255.0.0.0\n"
QUERIER_LINE = "ip igmp snooping querier\n"


@pytest.fixture
def strict_check(tmp_path):
    def run(old, new):
        for side, text in (("old", old), ("new", new)):
            (tmp_path / side).mkdir()
            (tmp_path / side / "sw1.cfg").write_text(CATALYST + text, encoding="utf-8")
        return check_change(tmp_path / "old", tmp_path / "new", vlan=30, strict=True)

    return run


def test_check_change_lists_the_defaults_that_let_a_network_work_without_a_querier(strict_check):
    report = strict_check(QUERIER_LINE, "")
    assert report.exit_code is ExitCode.UNVERIFIED
    assert {"flood_until", "unregistered"} <= settings(report.result.assumptions)


def test_check_change_lists_no_defaults_if_snooping_is_unaffected(strict_check):
    report = strict_check("system mtu 1500\n", "system mtu 9000\n")
    assert report.result.comparisons
    assert not [entry for entry in report.result.assumptions if entry.kind.value == "vendor-default"]
