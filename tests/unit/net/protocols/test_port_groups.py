"""What is settled for single ports: groups entered by hand, groups refused, and ports spared of floods."""

from ipaddress import IPv4Address

import pytest

from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.effects import ForwardingMode, SnoopingTable, Unregistered
from _mcast.net.protocols.forwarding_rules import ForwardingRule, ForwardingTables
from _mcast.net.protocols.port_groups import RefusedGroups, StaticGroup
from _mcast.net.protocols.snooping_config import ForwardingSettings, SnoopingConfig
from _mcast.net.wire.membership import GroupRecord, RecordReport, RecordType
from tests.unit.net.protocols.switch_bench import GROUP, OTHER_GROUP, Bench, changes, host, querier, sent_to

STATIC = (StaticGroup(group=GROUP, port="p1"),)
REFUSED = (RefusedGroups(first=GROUP, last=GROUP, port="p1"),)


def test_a_static_group_neither_ages_nor_leaves() -> None:
    bench = Bench(static_groups=STATIC, fast_leave=True)
    (line,) = changes([effect for _, effect in bench.log], SnoopingTable.MEMBER)
    assert line.cause.kind is CauseKind.CONFIGURED
    bench.join("p1")
    bench.leave("p1")
    bench.wait(1000)
    assert bench.members() == [(str(GROUP), "p1")]
    bench.keep(bench.switch.port_down("p1", bench.now))
    assert bench.members() == [(str(GROUP), "p1")]


def test_a_static_port_receives_every_source() -> None:
    bench = Bench(static_groups=STATIC, source_filtering=True, querier=querier(version=3))
    bench.records("p1", RecordType.ALLOW, "10.0.0.1")
    assert bench.filter("p1") == "exclude"
    bench.keep(bench.switch.reconfigure(SnoopingConfig(source_filtering=True), bench.now))
    assert bench.filter("p1") == "include 10.0.0.1"


def test_formerly_static_member_ages_from_its_last_report() -> None:
    bench = Bench(static_groups=STATIC)
    bench.join("p1")
    bench.wait(100)
    assert changes(bench.keep(bench.switch.reconfigure(SnoopingConfig(), bench.now))) == []
    bench.wait(159)
    assert bench.members()
    bench.wait(2)
    assert not bench.members()


def test_static_groups_are_restored_after_restart_or_enabling_snooping() -> None:
    bench = Bench(static_groups=STATIC)
    lines = changes(bench.keep(bench.switch.restart(bench.now)), SnoopingTable.MEMBER)
    assert [line.present for line in lines] == [False, True]
    bench.keep(bench.switch.reconfigure(SnoopingConfig(snooping=False, static_groups=STATIC), bench.now))
    assert not bench.members()
    bench.keep(bench.switch.reconfigure(SnoopingConfig(static_groups=STATIC), bench.now))
    assert bench.members() == [(str(GROUP), "p1")]


def test_static_groups_do_not_block_queued_ageing() -> None:
    bench = Bench(static_groups=STATIC, ages_in_turn=True)
    bench.join("p1")
    bench.join("p2", OTHER_GROUP)
    bench.wait(1000)
    assert bench.members() == [(str(GROUP), "p1")]


def test_denied_group_is_neither_learned_nor_relayed() -> None:
    bench = Bench(refused_groups=REFUSED, static_router_ports=("p4",))
    assert sent_to(bench.join("p1")) == []
    assert sent_to(bench.join("p1", OTHER_GROUP)) == ["p4"]
    assert sent_to(bench.join("p2")) == ["p4"]
    assert bench.members() == [(str(GROUP), "p2"), (str(OTHER_GROUP), "p1")]
    assert sent_to(bench.leave("p1")) == []


def test_only_denied_records_of_a_report_are_ignored() -> None:
    bench = Bench(refused_groups=REFUSED, static_router_ports=("p4",))
    both = tuple(GroupRecord(type=RecordType.TO_EX, group=group) for group in (GROUP, OTHER_GROUP))
    assert sent_to(bench.hear("p1", RecordReport(records=both), host("p1"))) == ["p4"]
    assert bench.members() == [(str(OTHER_GROUP), "p1")]
    assert sent_to(bench.records("p1", RecordType.TO_EX)) == []


@pytest.mark.parametrize(
    ("snooping", "group", "all_floods", "rule"),
    [
        (True, "239.1.1.1", False, ForwardingRule.SPARED),
        (True, "224.0.0.251", False, ForwardingRule.NEVER_PRUNED),
        (True, "224.0.0.251", True, ForwardingRule.SPARED),
        (False, "239.1.1.1", False, ForwardingRule.NOT_SNOOPING),
        (False, "239.1.1.1", True, ForwardingRule.SPARED),
    ],
)
def test_port_with_flooding_disabled_is_excluded_from_floods(
    snooping: bool, group: str, all_floods: bool, rule: ForwardingRule
) -> None:
    """A Linux bridge with ``mcast_flood off`` at a port keeps back all that floods."""
    settings = ForwardingSettings(no_unregistered_ports=frozenset({"p1"}), spared_all_floods=all_floods)
    tables = ForwardingTables(settings)
    cause = Bench().log[0][1].cause
    tables.set_mode(ForwardingMode(snooping=snooping, unregistered=Unregistered.FLOOD, cause=cause))
    source = IPv4Address("10.0.0.1")
    assert tables.rule(IPv4Address(group), source, "p1") is rule
    assert tables.rule(IPv4Address(group), source, "p2").passes
    tables.routers.add("p1")
    assert tables.rule(IPv4Address("239.1.1.1"), source, "p1").passes is (snooping or not all_floods)


def test_port_excluded_from_all_floods_receives_no_forwarded_queries() -> None:
    bench = Bench(no_unregistered_ports=frozenset({"p1"}), spared_all_floods=True, querier=querier())
    assert sent_to(bench.query("p4")) == ["p2", "p3"]
    assert "p1" in sent_to([effect for _, effect in bench.log])
