"""What holds for the snooping switch whatever happens to it."""

from dataclasses import replace
from ipaddress import IPv4Address

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from _mcast.analysis.observations.causes import format_cause, parse_cause
from _mcast.net.protocols.causes import NO_CAUSE
from _mcast.net.protocols.effects import ForwardingMode, Send, SnoopingTable
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire import igmp, membership
from tests.unit.net.protocols.switch_bench import HOST_MAC, PORTS, SWITCH, Bench, changes
from tests.unit.net.protocols.switch_strategies import (
    GROUPS,
    MEMBERSHIP_S,
    any_source_events,
    configs,
    play,
    stories,
)


class DataPlane:
    """Takes the effects as a data plane does, and refuses a change that is none."""

    def __init__(self) -> None:
        self.tables: dict[SnoopingTable, dict] = {table: {} for table in SnoopingTable}
        self.mode: ForwardingMode | None = None

    def obey(self, effects: list) -> None:
        for change in changes(effects):
            key = {
                SnoopingTable.MEMBER: (change.group, change.port),
                SnoopingTable.ROUTER_PORT: change.port,
                SnoopingTable.QUERIER: (change.address, change.port),
            }[change.table]
            table = self.tables[change.table]
            assert table.get(key) != (change.filter if change.present else None), f"no change: {change}"
            assert change.present or key in table
            assert parse_cause(format_cause(change.cause)) == change.cause != NO_CAUSE
            if change.present:
                table[key] = change.filter
            else:
                del table[key]
        for effect in effects:
            if isinstance(effect, ForwardingMode):
                assert parse_cause(format_cause(effect.cause)) == effect.cause != NO_CAUSE
                self.mode = effect

    @property
    def members(self) -> dict:
        return self.tables[SnoopingTable.MEMBER]


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(configs, stories)
def test_reported_changes_match_table_contents(config, story):
    bench = Bench(**config)
    plane = DataPlane()
    plane.obey([effect for _, effect in bench.log])
    for event in story:
        plane.obey(play(bench, event))
        assert tuple(sorted(plane.members.items())) == bench.switch.filters()
        routers = plane.tables[SnoopingTable.ROUTER_PORT]
        assert tuple(port for port in PORTS if port in routers) == bench.switch.router_ports()
        address = bench.switch.querier_address()
        assert [found for found, _ in plane.tables[SnoopingTable.QUERIER]] == (
            [] if address is None else [address]
        )
        assert plane.mode is not None
        if not bench.switch.config.snooping:
            assert not plane.mode.snooping and not plane.members and not routers


@pytest.mark.slow
@given(configs, stories)
def test_members_have_reported_and_frames_never_return_to_ingress_port(config, story):
    bench = Bench(**config)
    reported = set()
    down: set[str] = set()
    for event in story:
        effects = play(bench, event)
        what, port, detail = event
        if what == "report":
            found = [detail.group] if isinstance(detail, membership.Report) else [detail.records[0].group]
            reported |= {(group, port) for group in found}
        down = (down | {port}) if what == "down" else down - {port} if what == "up" else down
        assert set(bench.switch.members()) <= reported
        sends = [effect for effect in effects if isinstance(effect, Send)]
        assert not down & {effect.port for effect in sends}
        if what in ("report", "query", "leave"):
            relayed = [effect.port for effect in sends if effect.frame[6:12] == HOST_MAC]
            assert port not in relayed


@pytest.mark.slow
@given(configs, stories)
def test_all_members_expire_after_membership_interval_without_reports(config, story):
    bench = Bench(**config)
    for event in story:
        play(bench, event)
    bench.wait(MEMBERSHIP_S)
    assert bench.members() == []


@pytest.mark.slow
@given(configs, stories)
def test_a_restart_empties_the_tables(config, story):
    bench = Bench(**config)
    for event in story:
        play(bench, event)
    bench.switch.restart(bench.now)
    assert bench.members() == []
    assert set(bench.switch.router_ports()) <= set(bench.switch.config.static_router_ports)
    assert bench.switch.querier_address() in (None, SWITCH, IPv4Address(0))


@pytest.mark.slow
@given(configs, stories)
def test_the_same_inputs_give_the_same_effects(config, story):
    first, second = Bench(**config), Bench(**config)
    for event in story:
        play(first, event)
        play(second, event)
    assert first.log == second.log


@pytest.mark.slow
@given(configs, stories)
def test_late_tick_gives_same_members_as_timely_ticks(config, story):
    """A control plane that was held up catches up: nothing outlives its deadline."""
    timely, late = Bench(**config), Bench(**config)
    for event in story:
        play(timely, event)
        play(late, event)
    timely.wait(1000)
    late.switch.tick(late.now + 1000)
    assert timely.switch.filters() == late.switch.filters() == ()
    assert timely.switch.router_ports() == late.switch.router_ports()


@pytest.mark.slow
@pytest.mark.parametrize("ports", [10, 1000])
def test_refresh_cost_is_constant_with_1000_ports(ports, lines_run):
    """A busy switch hears a report from every port after each query."""
    names = tuple(f"p{number}" for number in range(ports))
    switch = SnoopingSwitch(SnoopingConfig(static_router_ports=("p0",)), names)
    switch.start(0.0)
    frame = igmp.igmp_frame(
        membership.Report(version=2, group=GROUPS[0]), source_mac=bytes(6), source=IPv4Address("10.77.0.1")
    )
    for port in names:
        switch.receive(port, frame, 0.0)

    def answer():
        for round_ in range(1, 11):
            for port in names:
                assert not changes(switch.receive(port, frame, round_ * 10.0))
                switch.next_deadline()

    _, lines = lines_run(answer)
    assert lines / 10 < 400 * ports
    assert len(switch.members()) == ports


@given(configs)
def test_reapplying_same_configuration_has_no_effect(config):
    bench = Bench(**config)
    bench.wait(1)
    assert bench.switch.reconfigure(replace(bench.switch.config), bench.now) == []


@pytest.mark.slow
@settings(max_examples=150, deadline=None)
@given(configs, st.lists(any_source_events, max_size=40))
def test_source_filtering_has_no_effect_without_sources(config, story):
    coarse = Bench(**{**config, "source_filtering": False})
    exact = Bench(**{**config, "source_filtering": True})
    for event in story:
        assert play(coarse, event) == play(exact, event)
        assert coarse.switch.filters() == exact.switch.filters()


@pytest.mark.slow
@settings(max_examples=200, deadline=None)
@given(configs, stories)
def test_members_with_source_filtering_are_subset_of_those_without(config, story):
    """Coarse is never less than exact, without a querier that would ask about groups in place of sources."""
    plain = {"most_groups": 0, "most_groups_per_port": 0, "querier": None, "fast_leave": False}
    plain |= {"fast_leave_ports": frozenset(), "snooping": True}
    coarse = Bench(**{**config, **plain, "source_filtering": False})
    exact = Bench(**{**config, **plain, "source_filtering": True})
    for event in story:
        if event[0] in ("configure", "query"):
            continue
        play(coarse, event)
        play(exact, event)
        assert set(exact.switch.members()) <= set(coarse.switch.members())
