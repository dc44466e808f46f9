"""Two runs made by hand: what parts them, where it is named, and what chance or this machine explains."""

from dataclasses import replace

import pytest

from _mcast.analysis.comparison.compare import compare
from _mcast.analysis.comparison.model import Agreement, DifferenceKind
from _mcast.analysis.observations.causes import parse_cause
from _mcast.analysis.observations.model import Ended, HostDisturbance, Mode, Sent, StepExecuted, TableUpdate
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.snooping import SnoopingConfig
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.impairment import Impairment
from _mcast.plan.types.model import (
    Audience,
    End,
    ExpectDelivery,
    ExpectTables,
    ImpairedEnd,
    Origin,
    PeerKind,
    PlanLink,
)
from _mcast.plan.types.model import Subject as Asked
from support.fakes.factory import (
    GROUP,
    before,
    node,
    nothing,
    plan,
    run,
    started,
    stream,
    switch,
    traffic,
    two_switches,
)

PLAN = plan(3, speed=1.0, duration_s=300.0)
"""Nobody asks, so hosts repeat a join within a second: chance explains little."""
AGED = "aged out: no report within the membership interval"


def member(at_s, port="p2", *, present=True, device="sw1", cause="", of=""):
    return TableUpdate(
        at_s=at_s,
        switch=device,
        table="member",
        present=present,
        port=port,
        group=str(GROUP),
        cause=parse_cause(cause or ("report from 10.77.0.2" if present else AGED)),
        filter=of,
    )


def line(at_s, table, *, present=True, port="", address="", device="sw1"):
    return TableUpdate(at_s=at_s, switch=device, table=table, present=present, port=port, address=address)


def all_members(device="sw1", ports=("p1", "p2", "p3")):
    return [member(0.0, port, device=device) for port in ports]


def of_model(records):
    """The same records as the run of another backend."""
    return [replace(records[0], backend="model"), *records[1:]]


def two(left, right, the_plan=PLAN):
    return compare(the_plan, run(the_plan, left), of_model(run(the_plan, right)))


def lossy(sender, receiver, n):
    return (sender, receiver, n) != ("n1", "n2", 100)


# --- alike --------------------------------------------------------------------------------------------------


def test_identical_records_match():
    records = [*all_members(), *traffic(PLAN)]
    found = two(records, records)
    assert found.agreement is Agreement.ALIKE
    assert (found.left, found.right) == ("netns", "model")
    assert found.first is None
    assert found.passes


def test_two_runs_of_same_backend_get_distinct_names():
    found = compare(PLAN, run(PLAN, traffic(PLAN)), run(PLAN, traffic(PLAN)))
    assert (found.left, found.right) == ("netns", "netns (second run)")


def test_slightly_earlier_entry_expiry_is_tolerated():
    left = [*all_members(), member(260.0, present=False), *traffic(PLAN, before(260))]
    right = [*all_members(), member(261.5, present=False), *traffic(PLAN, before(262))]
    assert two(left, right).agreement is Agreement.ALIKE
    assert two(right, left).agreement is Agreement.ALIKE


def test_order_of_simultaneous_records_is_ignored():
    left = [*all_members(), *traffic(PLAN)]
    assert two(left, [*reversed(all_members()), *traffic(PLAN)]).agreement is Agreement.ALIKE


# --- tables -------------------------------------------------------------------------------------------------


def test_early_member_expiry_is_reported_for_both_runs():
    left = [*all_members(), member(260.0, present=False)]
    right = [*all_members(), member(131.0, present=False)]
    found = two(left, right)
    assert found.agreement is Agreement.DIFFERENT
    assert not found.passes
    (first,) = found.differences
    assert (first.subject, first.at_s, first.until_s, first.hop) == (
        DifferenceKind.TABLE,
        131.0,
        260.0,
        "sw1",
    )
    assert first.left == f"has p2 as a member port for {GROUP} until 260.0 s ({AGED})"
    assert first.right == f"does not have p2 as a member port for {GROUP} since 131.0 s ({AGED})"


def test_entry_present_at_time_0_in_only_one_run_is_a_difference():
    found = two(all_members(), all_members(ports=("p1", "p3")))
    assert found.first is not None
    assert (found.first.at_s, found.first.until_s) == (0.0, 300.0)
    assert found.first.left.endswith("until the end of the run")
    assert found.first.right == f"does not have p2 as a member port for {GROUP}"


def test_filters_router_ports_queriers_and_modes_are_compared():
    mode = Mode(at_s=0.0, switch="sw1", snooping=True, unregistered="flood", cause=parse_cause("configured"))
    pairs = [
        ([member(0.0)], [member(0.0, of="include 10.77.0.1")], "(include 10.77.0.1)"),
        ([line(0.0, "router-port", port="p1")], [], "does not have p1 as a router port"),
        ([line(0.0, "querier", address="10.9.0.1")], [line(0.0, "querier", address="10.9.0.2")], "10.9.0.2"),
        ([mode], [replace(mode, unregistered="drop")], "has snooping enabled and drops unregistered groups"),
        ([mode], [replace(mode, snooping=False)], "has snooping disabled"),
    ]
    for left, right, words in pairs:
        found = two(left, right)
        assert found.first is not None, words
        assert words in found.first.right


def test_native_switch_mode_is_not_compared():
    mode = Mode(at_s=0.0, switch="sw1", snooping=True, unregistered="flood", cause=parse_cause("configured"))
    from _mcast.scenario.profiles import DataPlane  # noqa: PLC0415

    genuine = replace(PLAN, switches=(replace(PLAN.switches[0], data_plane=DataPlane.LINUX_BRIDGE),))
    assert two([mode], [replace(mode, snooping=False)], genuine).agreement is Agreement.ALIKE


def test_replaced_querier_counts_once():
    left = [
        line(0.0, "querier", address="10.9.0.2"),
        line(9.0, "querier", address="10.9.0.1"),
        line(9.0, "querier", address="10.9.0.2", present=False),
    ]
    right = [left[0], left[2], left[1]]
    assert two(left, right).agreement is Agreement.ALIKE


def test_most_upstream_differing_switch_is_listed_first():
    the_plan = replace(two_switches(), speed=1.0, duration_s=300.0, streams=(stream(2, stop_s=300.0),))
    lost = [
        line(100.0, "router-port", port="p9", device="sw2", present=False),
        line(100.0, "router-port", port="p9", present=False),
    ]
    both = [line(0.0, "router-port", port="p9", device="sw2"), line(0.0, "router-port", port="p9")]

    def one_way(sender, receiver, n):
        return sender != "n1" or n < 100

    found = two([*both, *traffic(the_plan)], [*both, *lost, *traffic(the_plan, one_way)], the_plan)
    assert [one.hop for one in found.differences] == ["sw1", "sw2", "between n1 and n2"]


# --- datagrams ----------------------------------------------------------------------------------------------


def test_single_lost_datagram_in_steady_state_is_a_difference():
    found = two([*all_members(), *traffic(PLAN)], [*all_members(), *traffic(PLAN, lossy)])
    (first,) = found.differences
    assert first.subject is DifferenceKind.DELIVERY
    assert (first.at_s, first.until_s, first.hosts) == (100.0, 100.0, ("n1", "n2"))
    assert first.hop == "the link from sw1:p2 to n2"
    assert first.left == "delivers 1 of 1 datagram of ring from n1 to n2 until 100.0 s"
    assert first.right == "delivers none"


def test_single_lost_datagram_near_table_change_is_tolerated():
    change = [member(100.5, "p3", present=False)]
    left = [*all_members(), *change, *traffic(PLAN)]
    assert two(left, [*all_members(), *change, *traffic(PLAN, lossy)]).agreement is Agreement.ALIKE


def test_lasting_difference_near_table_change_is_reported_from_its_start():
    change = [member(100.5, "p3", present=False)]

    def fate(sender, receiver, n):
        return receiver != "n2" or not 101 <= n < 140

    found = two([*all_members(), *change, *traffic(PLAN)], [*all_members(), *change, *traffic(PLAN, fate)])
    assert {(one.at_s, one.until_s) for one in found.differences} == {(101.0, 139.0)}


def test_repeated_short_differences_are_reported_as_one():
    changes = [member(float(at_s), "p3", present=at_s % 2 == 0) for at_s in range(1, 300)]

    def every_second(sender, receiver, n):
        return receiver != "n2" or n % 2 == 0

    found = two([*changes, *traffic(PLAN)], [*changes, *traffic(PLAN, every_second)])
    assert found.agreement is Agreement.DIFFERENT
    assert found.first is not None
    assert (found.first.at_s, found.first.until_s) == (1.0, 299.0)


def test_flooding_to_non_members_is_compared():
    watched = replace(PLAN, streams=(stream(2, watchers=("n3",), stop_s=300.0),))

    def flooded(sender, receiver, n):
        return True

    found = two(traffic(watched, flooded=flooded), traffic(watched), watched)
    assert found.first is not None
    assert found.first.left.startswith("floods 300 of 300 datagrams of ring from n1 to n3")
    assert found.first.right == "floods none"


def test_duplicate_delivery_differs_from_single_delivery():
    records = traffic(PLAN)
    found = two([*records, *(one for one in records if not isinstance(one, Sent))], records)
    assert found.first is not None
    assert "300 of them more than once" in found.first.left


def test_datagrams_sent_in_only_one_run_are_a_difference_at_sender():
    records = traffic(PLAN)
    refused = [
        replace(one, error="EPERM") if isinstance(one, Sent) and one.sender == "n1" else one
        for one in records
    ]
    left = [one for one in refused if isinstance(one, Sent) or one.sender != "n1"]
    found = two(left, records)
    first = found.first
    assert first is not None
    assert (first.subject, first.hop, first.left) == (
        DifferenceKind.SENDING,
        "n1",
        "does not send these datagrams",
    )
    assert first.right == "sends 300 more datagrams of ring"


# --- verdicts -----------------------------------------------------------------------------------------------


def expects_all(until_s):
    where = Origin(file=PLAN.file, line=19, text="all")
    asked = Asked(
        streams=(1,),
        senders=("n1", "n2", "n3"),
        audience=Audience.MEMBERS,
        names=(),
        from_s=0.0,
        until_s=until_s,
    )
    return ExpectDelivery(where=where, subject=asked, loss_at_least=0.0, loss_at_most=0.0)


def test_differing_verdict_is_a_difference_even_within_tolerance():
    asked = replace(PLAN, expectations=(expects_all(200.0),))
    change = [member(0.0, "p3"), member(100.5, "p3", present=False)]
    found = two([*change, *traffic(asked)], [*change, *traffic(asked, lossy)], asked)
    (first,) = found.differences
    assert (first.subject, first.at_s, first.hop) == (DifferenceKind.VERDICT, 100.0, "n2")
    assert first.left.startswith("evaluates the expectation on line 19 as passed: ")
    assert first.right.startswith("evaluates it as failed: ")


def test_aborted_run_is_compared_up_to_its_end():
    asked = replace(PLAN, expectations=(expects_all(300.0),))
    whole = of_model(run(asked, traffic(asked)))
    cut = [started(asked), *traffic(asked, until_s=50.0), Ended(at_s=50.0, status="interrupted")]
    found = compare(asked, cut, whole)
    assert found.agreement is Agreement.INCONCLUSIVE
    assert found.doubts == ("netns did not finish, so the runs were compared only up to 49.999 s",)


def test_table_verdict_difference_is_located_at_its_switch():
    where = Origin(file=PLAN.file, line=23, text="tables")
    asked = replace(
        PLAN,
        expectations=(
            ExpectTables(
                where=where,
                switch="sw1",
                at_s=100.0,
                groups=((GROUP, ("p2",)),),
            ),
        ),
    )
    found = two(
        [member(0.0), member(99.0, present=False)], [member(0.0), member(101.0, present=False)], asked
    )
    assert [(one.subject, one.hop) for one in found.differences] == [(DifferenceKind.VERDICT, "sw1")]


# --- this machine -------------------------------------------------------------------------------------------


def test_difference_explained_by_host_drops_is_inconclusive():
    dropped = HostDisturbance(at_s=99.0, what="socket", count=3, host="n2")
    left = [dropped, *all_members(), *traffic(PLAN, lossy)]
    found = two(left, [*all_members(), *traffic(PLAN)])
    assert found.agreement is Agreement.INCONCLUSIVE
    assert not found.passes
    (doubt,) = found.doubts
    assert "this host dropped 3 frames during the run (receive buffer of n2)" in doubt


def test_host_drops_at_another_receiver_do_not_excuse_difference():
    dropped = HostDisturbance(at_s=99.0, what="socket", count=3, host="n3")
    found = two([dropped, *traffic(PLAN, lossy)], traffic(PLAN))
    assert found.agreement is Agreement.DIFFERENT


def test_host_scheduling_delay_widens_tolerance():
    late = HostDisturbance(at_s=150.0, what="late", late_s=40.0)
    step = StepExecuted(at_s=99.0, text="a step", late_s=5.0)
    early, lately = member(100.0, present=False), member(130.0, present=False)
    assert two([member(0.0), early], [member(0.0), lately]).agreement is Agreement.DIFFERENT
    found = two([member(0.0), early, late, step], [member(0.0), lately])
    assert found.agreement is Agreement.ALIKE
    assert (40.0, "this host had scheduling delays") in found.tolerance.parts


# --- chance -------------------------------------------------------------------------------------------------


def with_loss(share, end=None, **more):
    end = end or End(device="sw1", port="p2")
    impairment = Impairment(loss=share, **more)
    return replace(PLAN, impaired=(ImpairedEnd(end=end, impairments=(impairment,)),))


def every(period, phase=0):
    return lambda sender, receiver, n: receiver != "n2" or n % period != phase


def test_random_losses_are_compared_by_loss_ratio():
    chance = with_loss(0.1)
    found = two(traffic(chance, every(10)), traffic(chance, every(10, 3)), chance)
    assert found.agreement is Agreement.ALIKE
    assert found.chance == (
        "datagrams of ring delivered to n2 were compared by loss ratio (10% and 10% lost)",
    )


def test_loss_ratio_outside_random_variation_is_a_difference():
    chance = with_loss(0.1)
    found = two(traffic(chance, every(10)), traffic(chance, every(2)), chance)
    (first,) = found.differences
    assert (first.subject, first.hop) == (DifferenceKind.SHARE, "n2")
    assert first.left == "loses 60 of 600 datagrams of ring"


def test_link_with_total_loss_is_compared_exactly():
    sure = with_loss(1.0)
    found = two(traffic(sure, every(10)), traffic(sure, every(10, 3)), sure)
    assert found.first is not None
    assert found.first.subject is DifferenceKind.DELIVERY


def test_stream_below_impairment_size_is_compared_per_datagram():
    large = with_loss(0.5, larger_than=1000)
    found = two(traffic(large), traffic(large, lossy), large)
    assert found.first is not None
    assert found.first.subject is DifferenceKind.DELIVERY


def test_tables_behind_link_with_random_report_loss_are_not_compared():
    chance = with_loss(0.5, End(device="n2", port="eth0"))
    gone = member(100.0, present=False)
    found = two([*all_members(), *traffic(chance)], [*all_members(), gone, *traffic(chance)], chance)
    assert found.agreement is Agreement.ALIKE
    assert found.chance == ("the tables of sw1 were not compared because they depend on random packet loss",)
    other = member(100.0, "p3", present=False)
    assert two(all_members(), [*all_members(), other], chance).agreement is Agreement.DIFFERENT


def test_deliveries_through_nondeterministic_tables_are_not_compared():
    chance = with_loss(0.5, End(device="n2", port="eth0"))
    gone = [member(100.0, present=False)]
    found = two([*all_members(), *traffic(chance)], [*all_members(), *gone, *traffic(chance, lossy)], chance)
    assert found.agreement is Agreement.ALIKE
    assert (
        "deliveries of ring to n2 were not compared because they pass through a switch whose tables "
        "depend on random packet loss" in found.chance
    )


def test_random_duplicates_are_ignored():
    doubled = replace(
        PLAN,
        impaired=(ImpairedEnd(end=End(device="sw1", port="p2"), impairments=(Impairment(duplicate=0.5),)),),
    )
    records = traffic(doubled)
    again = [
        replace(one, hosts=("n2",)) for one in records if not isinstance(one, Sent) and one.sender == "n1"
    ]
    assert two([*records, *again], records, doubled).agreement is Agreement.ALIKE


# --- the tolerance ------------------------------------------------------------------------------------------


def parts(the_plan):
    return {why: seconds for seconds, why in two([], [], the_plan).tolerance.parts}


RANDOM = "hosts send and repeat their reports after random delays"


def test_tolerance_includes_querier_max_response_time():
    querier = replace(PLAN.switches[0].querier_ready[Dialect.IGMP], max_response_s=25.0)
    behaviour = ByProtocol({Dialect.IGMP: SnoopingConfig(querier=querier)})
    asking = replace(PLAN, switches=(replace(PLAN.switches[0], behaviour=behaviour),))
    assert parts(PLAN)[RANDOM] == 1.0
    assert parts(asking)[RANDOM] == 25.0


def test_tolerance_is_ten_seconds_for_hosts_with_older_version():
    old = replace(PLAN.hosts[0], forced_version=ByProtocol({Dialect.IGMP: 2}))
    machine = HostConfig(address=PLAN.hosts[0].address, mac=bytes(6), version=1)
    emulated = replace(PLAN.hosts[0], emulated=ByProtocol({Dialect.IGMP: machine}))
    for host in (old, emulated):
        assert parts(replace(PLAN, hosts=(host, *PLAN.hosts[1:])))[RANDOM] == 10.0


def test_settling_tolerance_scales_with_speed():
    fast = parts(replace(PLAN, speed=100.0))
    assert fast["a lab takes time to settle"] == pytest.approx(3.0)
    assert parts(PLAN)["a lab takes time to settle"] == pytest.approx(0.03)


# --- the quirk ----------------------------------------------------------------------------------------------


def test_declared_quirk_allows_difference():
    quirky = replace(PLAN, quirk="docs/internals/kernel-quirks.md")
    found = two(traffic(quirky), traffic(quirky, nothing), quirky)
    assert found.agreement is Agreement.DIFFERENT
    assert found.passes
    assert found.quirk == "docs/internals/kernel-quirks.md"


# --- where it happens ---------------------------------------------------------------------------------------


def tree():
    """n1 on sw1, n2 and n3 on sw2, in a chain of p9."""
    the_plan = replace(two_switches(), speed=1.0, duration_s=300.0)
    right = switch(
        "sw2",
        [
            ("p2", "n2", "eth0", PeerKind.NODE),
            ("p3", "n3", "eth0", PeerKind.NODE),
            ("p9", "sw1", "p9", PeerKind.SWITCH),
        ],
    )
    return replace(
        the_plan,
        switches=(the_plan.switches[0], right),
        hosts=(*the_plan.hosts, node(3, switch="sw2")),
        links=(PlanLink(a=("sw1", "p9"), b=("sw2", "p9"), mtu=1500, b_mtu=1500, up=True),),
        streams=(stream(3, senders=("n1",), stop_s=300.0),),
    )


@pytest.mark.parametrize(
    ("deaf", "hop"), [(("n2",), "the link from sw2:p2 to n2"), (("n2", "n3"), "between n1 and n2")]
)
def test_difference_is_localised_using_hosts_that_still_receive(deaf, hop):
    the_plan = tree()

    def fate(sender, receiver, n):
        return receiver not in deaf

    found = two(traffic(the_plan), traffic(the_plan, fate), the_plan)
    assert found.first is not None
    assert found.first.hop == hop
