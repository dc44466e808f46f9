"""Reports and the MTU: nothing is too long, nothing is lost that the RFCs do not give up."""

from collections import defaultdict
from ipaddress import IPv4Address, IPv6Address

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.report_size import reports
from _mcast.net.wire.membership import GroupRecord, RecordReport, RecordType
from tests.unit.net.protocols.host_bench import HostBench

ETHERNET = 14
EXCLUDES = {RecordType.IS_EX, RecordType.TO_EX}
FIRST_GROUP = {Dialect.IGMP: IPv4Address("239.1.0.1"), Dialect.MLD: IPv6Address("ff15::1:1")}
FIRST_SOURCE = {Dialect.IGMP: IPv4Address("10.0.0.1"), Dialect.MLD: IPv6Address("fe80::1")}


def of(dialect: Dialect, *shapes: tuple[RecordType, int]) -> tuple[GroupRecord, ...]:
    group, source = FIRST_GROUP[dialect], FIRST_SOURCE[dialect]
    return tuple(
        GroupRecord(type=kind, group=group + at, sources=tuple(source + n for n in range(count)))
        for at, (kind, count) in enumerate(shapes)
    )


def shapes_at(mtu: int, *shapes: tuple[RecordType, int], dialect: Dialect = Dialect.IGMP) -> list[list[int]]:
    """How many sources the records of each report have."""
    found = reports(of(dialect, *shapes), mtu - dialect.report_header_bytes)
    return [[len(record.sources) for record in report] for report in found]


def test_two_hundred_groups_take_two_reports() -> None:
    groups = [(RecordType.IS_EX, 0)] * 200
    assert [len(report) for report in shapes_at(1500, *groups)] == [183, 17]
    assert [len(report) for report in shapes_at(1500, *groups, dialect=Dialect.MLD)] == [72, 72, 56]


@pytest.mark.parametrize(
    ("shapes", "wanted"),
    [
        ([(RecordType.ALLOW, 366)], [[365], [1]]),
        ([(RecordType.TO_EX, 366)], [[365]]),
        ([(RecordType.IS_IN, 300), (RecordType.IS_IN, 300)], [[300, 63], [237]]),
        ([(RecordType.IS_IN, 300), (RecordType.IS_EX, 300)], [[300], [300]]),
        ([(RecordType.IS_IN, 364), (RecordType.IS_IN, 1)], [[364], [1]]),
    ],
    ids=["divided", "cut", "begins in what is left", "begins anew", "no room for a source"],
)
def test_long_record_is_split_as_on_linux(
    shapes: list[tuple[RecordType, int]], wanted: list[list[int]]
) -> None:
    assert shapes_at(1500, *shapes) == wanted


@given(
    dialect=st.sampled_from(Dialect),
    shapes=st.lists(st.tuples(st.sampled_from(RecordType), st.integers(0, 60)), min_size=1, max_size=20),
    spare=st.integers(0, 300),
)
def test_reports_fit_mtu_and_cover_every_source(
    dialect: Dialect, shapes: list[tuple[RecordType, int]], spare: int
) -> None:
    records = of(dialect, *shapes)
    mtu = dialect.report_header_bytes + 40 + spare
    told: dict[tuple[RecordType, object], list[object]] = defaultdict(list)
    for part in reports(records, mtu - dialect.report_header_bytes):
        frame = dialect.frame(RecordReport(records=part), source_mac=bytes(6), source=FIRST_SOURCE[dialect])
        assert len(frame) - ETHERNET <= mtu
        for record in part:
            assert record.type not in EXCLUDES or (record.type, record.group) not in told
            told[record.type, record.group] += record.sources
    assert list(told) == [(record.type, record.group) for record in records]
    for record in records:
        found = told[record.type, record.group]
        assert found == list(record.sources[: len(found)])
        assert record.type in EXCLUDES or len(found) == len(record.sources)


def test_general_query_response_is_split_to_fit_mtu() -> None:
    bench = HostBench(mtu=576)
    for number in range(100):
        bench.join(IPv4Address("239.1.0.1") + number)
    bench.wait(10)

    bench.query(version=3, max_response_s=1.0)
    answers = bench.wait(1)

    assert [len(report.records) for report in answers if isinstance(report, RecordReport)] == [68, 32]
