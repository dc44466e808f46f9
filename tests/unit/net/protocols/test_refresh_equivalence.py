"""A switch's fast path for a refreshing report matches the full processing after any sequence of events."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from _mcast.net.protocols.effects import MessageSeen, Send
from _mcast.net.protocols.port_groups import StaticGroup
from _mcast.net.wire.membership import GroupRecord, RecordReport, RecordType, Report
from tests.unit.net.protocols.switch_bench import GROUP, HOST_MAC, Bench, host
from tests.unit.net.protocols.switch_strategies import GROUPS, configs, play, ports, stories

joins = st.builds(Report, version=st.just(2), group=st.sampled_from(GROUPS)) | st.builds(
    lambda group: RecordReport(records=(GroupRecord(type=RecordType.IS_EX, group=group),)),
    st.sampled_from(GROUPS),
)
told_again = st.lists(
    st.tuples(st.just("report"), ports, joins) | st.tuples(st.just("wait"), st.just(""), st.floats(0, 90)),
    max_size=20,
)


class ShortWay(Bench):
    """Offers every frame to ``refresh`` first."""

    def __init__(self, **settings: object) -> None:
        self.refreshed = 0
        super().__init__(**settings)
        receive = self.switch.receive

        def offered(port, frame, now):
            onward = self.switch.refresh(port, frame, now)
            if onward is None:
                return receive(port, frame, now)
            self.refreshed += 1
            return [Send(port=name, frame=frame) for name in onward]

        self.switch.receive = offered  # type: ignore[method-assign]


def beside_the_record(effects):
    return [effect for effect in effects if not (isinstance(effect, MessageSeen) and not effect.sent)]


def state(bench):
    switch = bench.switch
    return switch.filters(), switch.router_ports(), switch.querier_address(), switch.next_deadline()


@pytest.mark.slow
@settings(max_examples=150)
@given(configs, st.booleans(), stories, told_again, stories)
def test_fast_path_matches_slow_path(config, static, before, again, after):
    config["static_groups"] = (StaticGroup(group=GROUPS[0], port="p1"),) if static else ()
    long, short = Bench(**config), ShortWay(**config)
    assert state(short) == state(long)
    for event in (*before, *again, *after):
        assert beside_the_record(play(short, event)) == beside_the_record(play(long, event))
        assert state(short) == state(long)


def test_repeated_report_takes_fast_path():
    bench = ShortWay(membership_interval_s=260.0)
    bench.join("p1")
    assert bench.refreshed == 0
    bench.wait(100.0)
    bench.join("p1")
    bench.wait(200.0)
    assert bench.refreshed == 1
    assert bench.members() == [(str(GROUP), "p1")]


def test_report_suppression_applies_on_the_fast_path():
    long, short = Bench(report_suppression=True), ShortWay(report_suppression=True)
    relayed = []
    for bench in (long, short):
        bench.join("p1")
        bench.join("p2")
        for _ in range(2):
            bench.query("p3")
            relayed += [[e.port for e in bench.join(port) if isinstance(e, Send)] for port in ("p2", "p1")]
    assert relayed == [["p3"], []] * 4
    assert short.refreshed == 4


def test_fast_path_skips_other_frames():
    bench = Bench()
    frame = bench.dialect.frame(Report(version=2, group=GROUP), source_mac=HOST_MAC, source=host("p1"))
    assert bench.switch.refresh("p1", frame, 0.0) is None
    assert bench.members() == []
    assert bench.switch.refresh("p1", b"noise", 0.0) is None
