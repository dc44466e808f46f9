"""A host's fast path for a repeated query has the same effects as the full processing."""

from random import Random

import pytest

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, Send, SourceFilter
from _mcast.net.wire.membership import Message, Query, Report
from tests.unit.net.protocols.host_bench import (
    GROUP,
    OTHER,
    OTHER_GROUP,
    OTHER_MAC,
    ROUTER,
    ROUTER_MAC,
    HostBench,
)

ONE_SOURCE = SourceFilter(mode=FilterMode.INCLUDE, sources=(OTHER,))
CONFIGS = (
    {},
    {"linux": True},
    {"version": 1},
    {"version": 2},
    {"extra_delay_s": 12.0, "query_interval_s": 4.0},
    {"answers_queries": False},
)


class Long(HostBench):
    """Keeps the bytes that were sent, with their times."""

    def __init__(self, **config: object) -> None:
        super().__init__(**config)
        self.sent: list[tuple[float, bytes]] = []

    def keep(self, effects):
        self.sent += [(self.now, one.frame) for one in effects if isinstance(one, Send)]
        return []

    def told(self, message: Message) -> None:
        source, mac = (OTHER, OTHER_MAC) if isinstance(message, Report) else (ROUTER, ROUTER_MAC)
        self.take(Dialect.IGMP.frame(message, source_mac=mac, source=source))

    def take(self, frame: bytes) -> None:
        self.host.receive_parsed(Dialect.IGMP.parse(frame), self.now)


class Short(Long):
    """Offers every frame, and what is due, to the short way first."""

    def __init__(self, **config: object) -> None:
        super().__init__(**config)
        self.again = 0

    def take(self, frame: bytes) -> None:
        read = Dialect.IGMP.parse(frame)
        if self.host.receive_repeated_query(read, self.now) is None:
            self.host.receive_parsed(read, self.now)
        else:
            self.again += 1

    def wait(self, seconds: float):
        end = self.now + seconds
        while (due_s := self.host.next_answer_s) <= end:
            self.now = due_s
            frame = self.host.answer_repeated_query(due_s)
            self.keep(self.host.tick(due_s) if frame is None else [Send(port="eth0", frame=frame)])
        self.now = end


def a_query(chance: Random) -> Query:
    version, response_s = chance.randint(1, 3), chance.choice((10.0, 1.0))
    if version < 3:
        return Query(version=version, max_response_s=response_s)
    robustness, interval_s = chance.choice((2, 3)), chance.choice((125.0, 20.0))
    return Query(version=3, max_response_s=response_s, robustness=robustness, query_interval_s=interval_s)


def an_event(chance: Random):
    """Something that can be done to a host on a bench, as a function of the bench."""
    group, seconds = chance.choice((GROUP, OTHER_GROUP)), chance.uniform(0, 400)
    sources, query = chance.choice((ANY_SOURCE, ONE_SOURCE)), a_query(chance)
    report = Report(version=chance.randint(1, 2), group=group)
    return chance.choice(
        (
            lambda bench: bench.told(query),
            lambda bench: bench.told(Query(version=2, group=group, max_response_s=1.0)),
            lambda bench: bench.told(report),
            lambda bench: bench.join(group, sources),
            lambda bench: bench.leave(group),
            lambda bench: bench.keep(bench.host.rejoin(bench.now, carrier=seconds > 200)),
            lambda bench: bench.wait(seconds),
        )
    )


@pytest.mark.slow
def test_fast_path_matches_slow_path():
    again = 0
    for seed in range(500):
        chance = Random(seed)
        config, usual = chance.choice(CONFIGS), a_query(chance)
        long, short = Long(**config), Short(**config)
        for bench in (long, short):
            bench.join()
        for _ in range(8):
            event, times, apart_s = an_event(chance), chance.randint(1, 4), chance.choice((125, 125, 20, 0.5))
            for bench in (long, short):
                for _ in range(times):
                    bench.told(usual)
                    bench.wait(apart_s)
                event(bench)
            assert short.sent == long.sent, seed
        for bench in (long, short):
            bench.leave()
            bench.join()
        assert short.sent == long.sent, seed
        assert short.host.next_deadline() == long.host.next_deadline(), seed
        again += short.again
    assert again > 1000


@pytest.mark.parametrize("version", [1, 2, 3])
def test_repeated_query_takes_fast_path(version):
    bench = Short()
    bench.join()
    for _ in range(10):
        bench.told(Query(version=version, max_response_s=10.0))
        bench.wait(125.0)
    assert bench.again == 8  # the first answer is new, and so is what the host says after the second query
    assert len(bench.sent) >= 10
