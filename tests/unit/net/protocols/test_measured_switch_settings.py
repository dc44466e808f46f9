"""The settings for behaviour that was measured on the Linux bridge and Open vSwitch, and is in no RFC."""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ForwardingMode, Send
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import FloodUntil, SnoopingConfig
from _mcast.net.wire import pim
from _mcast.net.wire.igmp import igmp_frame
from _mcast.net.wire.membership import GroupRecord, Leave, Message, Query, RecordReport, RecordType, Report
from _mcast.net.wire.mld import mld_frame

PORTS = ("p1", "p2", "p3")
GROUP, OTHER = IPv4Address("239.192.0.1"), IPv4Address("239.192.0.2")
LOW, HIGH, NOBODY = (IPv4Address(text) for text in ("10.77.0.1", "192.0.2.1", "0.0.0.0"))
SOURCE = IPv4Address("10.77.0.9")
CONFIG = SnoopingConfig(learn_router_from_zero=True, zero_is_querier=True)


class Bench:
    """A switch, and frames from hosts on its ports."""

    def __init__(self, config: SnoopingConfig) -> None:
        self.switch = SnoopingSwitch(config, PORTS)
        self.switch.start(0.0)

    def says(self, port: str, message: Message, source: IPv4Address = LOW, at_s: float = 1.0) -> list[str]:
        """Let a host speak; the ports that the switch relays it to."""
        frame = igmp_frame(message, source_mac=bytes(6), source=source)
        self.switch.tick(at_s)
        return [one.port for one in self.switch.receive(port, frame, at_s) if isinstance(one, Send)]

    def record(self, kind: RecordType, *sources: IPv4Address, at_s: float = 1.0) -> None:
        record = GroupRecord(type=kind, group=GROUP, sources=sources)
        self.says("p1", RecordReport(records=(record,)), at_s=at_s)


@pytest.mark.parametrize(("elected_only", "routers"), [(False, ("p1", "p2")), (True, ("p1",))])
def test_router_port_learning_from_losing_querier_is_configurable(
    elected_only: bool, routers: tuple[str, ...]
) -> None:
    bench = Bench(replace(CONFIG, elected_querier_only=elected_only))
    bench.says("p1", Query(version=2), LOW)
    bench.says("p2", Query(version=2), HIGH)
    assert bench.switch.router_ports() == routers
    assert bench.switch.querier_address() == LOW


def test_elected_querier_only_discards_other_candidates() -> None:
    bench = Bench(replace(CONFIG, elected_querier_only=True, other_querier_interval_s=100))
    bench.says("p2", Query(version=2), HIGH, at_s=1)
    bench.says("p1", Query(version=2), LOW, at_s=2)
    bench.says("p2", Query(version=2), HIGH, at_s=90)
    bench.switch.tick(103)
    assert bench.switch.querier_address() is None
    remembering = Bench(replace(CONFIG, other_querier_interval_s=100))
    remembering.says("p1", Query(version=2), LOW, at_s=2)
    remembering.says("p2", Query(version=2), HIGH, at_s=90)
    remembering.switch.tick(103)
    assert remembering.switch.querier_address() == HIGH


def test_zero_address_wins_election_but_loses_to_next_querier() -> None:
    bench = Bench(replace(CONFIG, elected_querier_only=True))
    for source in (LOW, NOBODY, HIGH):
        bench.says("p1", Query(version=2), source)
        assert bench.switch.querier_address() == source


@pytest.mark.parametrize(("elected_only", "queries_at_s"), [(False, [10.0, 41.25]), (True, [101.0, 132.25])])
def test_local_querier_waits_for_or_preempts_other_querier(
    elected_only: bool, queries_at_s: list[float]
) -> None:
    """The Linux bridge compares no addresses before it asks, and then begins with startup queries."""
    own = QuerierConfig(address=LOW, mac=bytes(6), other_querier_interval_s=100)
    config = replace(CONFIG, elected_querier_only=elected_only, other_querier_interval_s=100)
    bench = Bench(config)
    bench.says("p1", Query(version=2), HIGH, at_s=1)
    effects = bench.switch.reconfigure(replace(config, querier=own), 10.0)
    queried_s = [10.0] if any(isinstance(effect, Send) for effect in effects) else []
    while (due_s := bench.switch.next_deadline()) is not None and due_s < 134:
        if any(isinstance(effect, Send) for effect in bench.switch.tick(due_s)):
            queried_s.append(due_s)
    assert queried_s == queries_at_s
    assert bench.switch.querier_address() == LOW


@pytest.mark.parametrize(("elected_only", "routers"), [(False, ("p1",)), (True, ())])
def test_router_port_learning_from_group_queries_is_configurable(
    elected_only: bool, routers: tuple[str, ...]
) -> None:
    bench = Bench(replace(CONFIG, elected_querier_only=elected_only))
    bench.says("p1", Query(version=2, group=GROUP))
    assert bench.switch.router_ports() == routers
    assert (bench.switch.querier_address() is None) is elected_only


@pytest.mark.parametrize("kind", RecordType)
def test_every_record_joins_except_empty_include(kind: RecordType) -> None:
    bench = Bench(replace(CONFIG, every_record_joins=True, fast_leave=True))
    bench.record(kind, SOURCE)
    assert bench.switch.members() == ((GROUP, "p1"),)
    bench.record(kind)
    leaves = kind in (RecordType.IS_IN, RecordType.TO_IN)
    assert bench.switch.members() == (() if leaves else ((GROUP, "p1"),))


def test_block_record_does_not_join_by_default() -> None:
    bench = Bench(CONFIG)
    bench.record(RecordType.BLOCK, SOURCE)
    assert bench.switch.members() == ()


@pytest.mark.parametrize(("one_list", "routers"), [(False, ()), (True, ("p2",))])
def test_router_port_learning_from_other_family_is_configurable(
    one_list: bool, routers: tuple[str, ...]
) -> None:
    bench = Bench(SnoopingConfig(one_list_of_routers=one_list))
    for port, source in (("p2", IPv6Address("fe80::1")), ("p3", IPv6Address("::"))):
        frame = mld_frame(Query(version=1), source_mac=bytes(6), source=source)
        assert not [one for one in bench.switch.receive(port, frame, 1.0) if isinstance(one, Send)]
    assert bench.switch.router_ports() == routers


@pytest.mark.parametrize("remembers", [False, True])
def test_retaining_querier_while_snooping_is_off_is_configurable(remembers: bool) -> None:
    config = replace(
        CONFIG, remembers_querier=remembers, flood_until=FloodUntil.QUERIER, other_querier_interval_s=100
    )
    bench = Bench(config)
    bench.says("p1", Query(version=2), LOW, at_s=1)
    assert bench.switch.reconfigure(replace(config, snooping=False), 20.0)
    assert bench.switch.querier_address() is None
    modes = [one for one in bench.switch.reconfigure(config, 50.0) if isinstance(one, ForwardingMode)]
    assert modes[-1].snooping is remembers
    assert bench.switch.querier_address() == (LOW if remembers else None)
    bench.switch.tick(101.0)
    assert bench.switch.querier_address() is None


def test_a_restart_forgets_the_querier() -> None:
    bench = Bench(replace(CONFIG, remembers_querier=True))
    bench.says("p1", Query(version=2), LOW)
    bench.switch.restart(20.0)
    assert bench.switch.querier_address() is None


@pytest.mark.parametrize(("needed", "members"), [(False, 2), (True, 1)])
def test_mld_without_router_alert_can_be_treated_as_data(needed: bool, members: int) -> None:
    config = SnoopingConfig(dialect=Dialect.MLD, mld_needs_alert=needed)
    switch = SnoopingSwitch(config, PORTS)
    switch.start(0.0)
    group, source = IPv6Address("ff15::1"), IPv6Address("fe80::1")

    def hear(port: str, message: Message, *, alert: bool) -> list[str]:
        frame = mld_frame(message, source_mac=bytes(6), source=source, router_alert=alert)
        assert switch.refresh(port, frame, 1.0) is None or not needed
        return [one.port for one in switch.receive(port, frame, 1.0) if isinstance(one, Send)]

    hear("p1", Report(version=1, group=group), alert=True)
    onward = hear("p2", Report(version=1, group=group), alert=False)
    assert len(switch.members()) == members
    assert onward == (["p1"] if needed else [])
    assert hear("p3", Query(version=1), alert=False) == ["p1", "p2"]
    assert switch.router_ports() == (() if needed else ("p3",))


@pytest.mark.parametrize("ignored", [False, True])
def test_ignoring_leaves_while_igmpv1_host_is_present_is_configurable(ignored: bool) -> None:
    bench = Bench(replace(CONFIG, ignore_older_hosts=ignored, fast_leave=True))
    bench.says("p1", Report(version=1, group=GROUP))
    bench.says("p1", Leave(group=GROUP))
    assert bench.switch.members() == (() if ignored else ((GROUP, "p1"),))


@pytest.mark.parametrize(("ends", "left"), [(False, 1), (True, 0)])
def test_leave_handling_without_querier_is_configurable(ends: bool, left: int) -> None:
    bench = Bench(replace(CONFIG, leave_without_querier=ends))
    bench.says("p1", Report(version=2, group=GROUP), at_s=1)
    bench.says("p1", Leave(group=GROUP), at_s=5)
    bench.switch.tick(6.9)
    assert len(bench.switch.members()) == 1
    bench.switch.tick(7.1)
    assert len(bench.switch.members()) == left


def test_leave_is_deferred_to_known_querier() -> None:
    bench = Bench(replace(CONFIG, leave_without_querier=True))
    bench.says("p2", Query(version=2))
    bench.says("p1", Report(version=2, group=GROUP), at_s=1)
    bench.says("p1", Leave(group=GROUP), at_s=5)
    bench.switch.tick(10)
    assert bench.switch.members() == ((GROUP, "p1"),)


@pytest.mark.parametrize(("none_there", "members"), [(False, 2), (True, 1)])
def test_member_learning_on_router_ports_is_configurable(none_there: bool, members: int) -> None:
    bench = Bench(replace(CONFIG, no_members_on_router_ports=none_there))
    bench.says("p1", Report(version=2, group=OTHER))
    bench.says("p1", Query(version=2))
    bench.says("p1", Report(version=2, group=GROUP))
    assert len(bench.switch.members()) == members


def test_keep_on_link_down_preserves_learned_entries() -> None:
    bench = Bench(replace(CONFIG, keep_on_link_down=True))
    bench.says("p1", Report(version=2, group=GROUP))
    bench.says("p1", Query(version=2))
    bench.switch.port_down("p1", 2.0)
    assert bench.switch.members() == ((GROUP, "p1"),)
    assert bench.switch.router_ports() == ("p1",)


def test_reports_are_flooded_until_querier_is_known() -> None:
    config = replace(CONFIG, flood_until=FloodUntil.QUERIER, grace=False)
    assert Bench(config).says("p1", Report(version=2, group=GROUP)) == []
    bench = Bench(replace(config, floods_reports=True))
    assert bench.says("p1", Report(version=2, group=GROUP)) == ["p2", "p3"]
    bench.says("p3", Query(version=2))
    assert bench.says("p1", Report(version=2, group=GROUP)) == ["p3"]
    assert bench.says("p3", Report(version=2, group=GROUP)) == []


@pytest.mark.parametrize(("ignored", "ports_then", "ports_later"), [(True, ("p1",), ()), (False, (), ())])
def test_handling_of_zero_hold_time_hello_is_configurable(
    ignored: bool, ports_then: tuple[str, ...], ports_later: tuple[str, ...]
) -> None:
    bench = Bench(replace(CONFIG, learn_router_from_pim=True, ignores_hold_time=ignored))
    frame = pim.hello_frame(pim.Hello(source=LOW, hold_time_s=0.0), source_mac=b"\x02\0\0\0\0\x01")
    bench.switch.receive("p1", frame, 1.0)
    assert bench.switch.router_ports() == ports_then
    bench.switch.tick(1.0 + CONFIG.router_port_interval_s)
    assert bench.switch.router_ports() == ports_later
