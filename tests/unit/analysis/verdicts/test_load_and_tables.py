"""Load on those who did not ask, and the tables of a switch."""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.analysis.observations.causes import parse_cause
from _mcast.analysis.observations.model import Mode, TableUpdate
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.by_protocol import NEITHER, ByProtocol
from _mcast.plan.types.model import Audience, ExpectLoad, ExpectTables
from support.fakes.factory import GROUP, everything, nothing, plan, run, stream, subject, traffic, where

PLAN = plan(
    4, streams=(stream(4, receivers=("n1", "n2"), watchers=("n3", "n4", "r1")),), speed=1.0, router=True
)


def load(least, most, audience=Audience.NON_MEMBERS, of=PLAN, **changes):
    return ExpectLoad(
        where=where(),
        subject=subject(of, audience=audience, **changes),
        share_at_least=least,
        share_at_most=most,
    )


def one(records, expectation, of=PLAN):
    (verdict,) = judge(of, records, [expectation])
    return verdict


def test_zero_load_passes_without_flooding():
    verdict = one(run(PLAN, traffic(PLAN)), load(0.0, 0.0))
    assert verdict.status is Status.PASSED
    assert verdict.expected.startswith("exactly 0% of the datagrams reach each host that has not joined")
    assert verdict.got == "the worst host, n3, received 0 of 180 datagrams (0%)"


def test_load_is_relative_to_datagrams_sent_by_other_hosts():
    records = run(PLAN, traffic(PLAN, flooded=lambda s, w, n: w == "n4" and n < 12))
    assert one(records, load(0.0, 0.2)).status is Status.PASSED
    verdict = one(records, load(0.0, 0.19))
    assert verdict.status is Status.FAILED
    assert verdict.got == (
        "the share is outside this range on 1 of 2 hosts; the worst host, n4, received 36 of 180 "
        "datagrams (20%)"
    )
    assert verdict.first_wrong.receiver == "n4"
    assert verdict.first_wrong.what == "delivered"


def test_minimum_load_applies_to_every_host():
    records = run(PLAN, traffic(PLAN, flooded=lambda s, w, n: w != "n3" or n % 2 == 0))
    assert one(records, load(0.5, 1.0)).status is Status.PASSED
    verdict = one(records, load(0.99, 1.0))
    assert verdict.status is Status.FAILED
    assert verdict.got == (
        "the share is outside this range on 1 of 2 hosts; the worst host, n3, received 90 of 180 "
        "datagrams (50%)"
    )
    assert verdict.first_wrong.at_s == 1.0


def test_load_can_be_evaluated_on_router_ports():
    records = run(PLAN, traffic(PLAN, flooded=lambda s, w, n: w == "r1"))
    assert one(records, load(1.0, 1.0, Audience.ROUTER_PORTS)).status is Status.PASSED
    assert one(records, load(0.0, 0.0, Audience.NON_MEMBERS)).status is Status.PASSED
    assert one(records, load(0.0, 0.0, Audience.NAMED, names=("n3",))).status is Status.PASSED


def test_load_counts_other_groups_flooded_to_members():
    first = stream(3, receivers=("n1", "n2"), watchers=("n3",))
    second = replace(
        first,
        number=2,
        name="other",
        group=IPv4Address("239.192.0.2"),
        receivers=("n3",),
        watchers=("n1", "n2"),
    )
    both = plan(3, streams=(first, second), speed=1.0)
    records = run(both, traffic(both), traffic(both, flooded=lambda s, w, n: w == "n1", number=2))
    members = load(0.0, 0.1, Audience.MEMBERS, of=both, streams=(1, 2))
    verdict = one(records, members, both)
    assert verdict.status is Status.FAILED
    assert verdict.got == (
        "the share is outside this range on 1 of 3 hosts; the worst host, n1, received 120 of 120 "
        "datagrams (100%)"
    )


def test_zero_load_without_traffic_is_inconclusive():
    assert one(run(PLAN), load(0.0, 0.0)).status is Status.INCONCLUSIVE
    everyone = plan(speed=1.0)
    verdict = one(run(everyone, traffic(everyone)), load(0.0, 0.0, of=everyone), everyone)
    assert verdict.status is Status.INCONCLUSIVE
    assert "no receiver to evaluate" in verdict.got


# --- tables -----------------------------------------------------------------------------------------------


def line(at_s, table, present=True, port="", group="", address=""):
    return TableUpdate(
        at_s=at_s,
        switch="sw1",
        table=table,
        present=present,
        port=port,
        group=group,
        address=address,
        cause=parse_cause("aged out" if not present else ""),
    )


LINES = [
    line(0.0, "member", port="p1", group=str(GROUP)),
    line(0.0, "member", port="p2", group=str(GROUP)),
    line(5.0, "router-port", port="p5"),
    line(5.0, "querier", address="10.77.0.5"),
    line(26.0, "member", present=False, port="p2", group=str(GROUP)),
]
NOT_JUDGED = object()
GROUP6 = IPv6Address("ff15::1")
OF_MLD = [
    replace(line(0.0, "member", port="p3", group=str(GROUP6)), protocol="mld"),
    replace(line(0.0, "router-port", port="p4"), protocol="mld"),
    replace(line(0.0, "querier", address="fe80::9"), protocol="mld"),
]


def tables(at_s, groups=None, router_ports=None, querier=NOT_JUDGED):
    return ExpectTables(
        where=where(),
        switch="sw1",
        at_s=at_s,
        groups=groups,
        router_ports=NEITHER if router_ports is None else ByProtocol({Dialect.IGMP: router_ports}),
        querier=NEITHER if querier is NOT_JUDGED else ByProtocol({Dialect.IGMP: querier}),
    )


@pytest.mark.parametrize(
    ("expectation", "got"),
    [
        (tables(25.0, groups=((GROUP, ("p2", "p1")),)), "as expected"),
        (tables(26.0, groups=((GROUP, ("p1",)),)), "as expected"),
        (tables(20.0, groups=((IPv4Address("239.1.1.1"), ()),)), "as expected"),
        (tables(4.0, router_ports=()), "as expected"),
        (tables(6.0, router_ports=("p5",), querier=IPv4Address("10.77.0.5")), "as expected"),
        (tables(4.0, querier=None), "as expected"),
        (tables(25.0, groups=((GROUP, ("p1",)),)), f"sw1 at 25.0 s: {GROUP} -> p1 p2"),
        (
            tables(27.0, groups=((GROUP, ()),), router_ports=(), querier=None),
            f"sw1 at 27.0 s: {GROUP} -> p1; router ports: p5; querier: 10.77.0.5",
        ),
        (tables(4.0, querier=IPv4Address("10.77.0.5")), "sw1 at 4.0 s: querier: none"),
    ],
)
def test_switch_table_expectations(expectation, got):
    verdict = one(run(PLAN, LINES), expectation)
    assert verdict.got == got
    assert verdict.status is (Status.PASSED if got == "as expected" else Status.FAILED)
    assert verdict.matrix is None


def test_the_last_change_is_the_cause():
    verdict = one(run(PLAN, LINES), tables(27.0, groups=((GROUP, ("p1", "p2")),)))
    assert verdict.cause == f"26.0 s sw1: p2 is no longer a member port for {GROUP} (aged out)"
    assert verdict.expected == f"sw1 at 27.0 s: {GROUP} -> p1 p2"


def test_disabled_snooping_is_cause_only_for_its_protocol():
    cause = parse_cause("snooping is off")
    off = Mode(at_s=0.0, switch="sw1", snooping=False, unregistered="flood", cause=cause, protocol="mld")
    missed = replace(tables(27.0), querier=ByProtocol({Dialect.MLD: IPv6Address("fe80::9")}))
    assert one(run(PLAN, LINES, [off]), missed).cause == "0.0 s sw1: MLD snooping is off"
    assert one(run(PLAN, LINES), missed).cause == ""


def test_table_change_at_evaluation_time_is_inconclusive():
    fast = plan(speed=1000.0)
    both = tables(26.5, groups=((GROUP, ("p1", "p2")),))
    verdict = one(run(fast, LINES), both, fast)
    assert verdict.status is Status.INCONCLUSIVE
    assert verdict.got.endswith("but the tables changed too close to that time for a reliable result")
    assert one(run(PLAN, LINES), both).status is Status.FAILED


def test_full_load_is_measured_without_member_delivery():
    assert one(run(PLAN, traffic(PLAN, nothing, flooded=everything)), load(1.0, 1.0)).status is Status.PASSED


@pytest.mark.parametrize(
    ("written", "got"),
    [
        ({"groups": ((GROUP6, ("p3",)), (GROUP, ("p1", "p2")))}, "as expected"),
        ({"router_ports": {Dialect.MLD: ("p4",), Dialect.IGMP: ("p5",)}}, "as expected"),
        (
            {"querier": {Dialect.MLD: IPv6Address("fe80::9"), Dialect.IGMP: None}},
            "sw1 at 6.0 s: querier: 10.77.0.5",
        ),
        (
            {
                "groups": ((GROUP6, ("p1",)),),
                "router_ports": {Dialect.MLD: ()},
                "querier": {Dialect.MLD: None},
            },
            "sw1 at 6.0 s: ff15::1 -> p3; MLD router ports: p4; MLD querier: fe80::9",
        ),
    ],
)
def test_mld_tables_are_evaluated_alongside_igmp_tables(written, got):
    fields = {
        name: ByProtocol(value) if isinstance(value, dict) else value for name, value in written.items()
    }
    verdict = one(run(PLAN, LINES, OF_MLD, traffic(PLAN)), replace(tables(6.0), **fields), PLAN)
    assert verdict.got == got
