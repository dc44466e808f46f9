"""Each kind of hop: who sends, what a cable does, by which rule a switch decides, who takes it."""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.analysis.explanation import HopKind, explain
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import HostDisturbance, Membership, Sent
from _mcast.net.protocols.snooping_config import Lookup
from _mcast.plan.types.impairment import FrameKind, Impairment
from _mcast.plan.types.model import ActionKind, Cast, FirewallCommand, ImpairedEnd, PlanLink
from support.fakes.factory import GROUP, plan, run, stream, traffic, two_switches
from support.scenarios.paths import exits
from tests.unit.analysis.explanation.story import (
    SPEED_ONE,
    acted,
    aged,
    explained,
    link_steps,
    lossy,
    member,
    mode,
    router_port,
    step,
    with_host,
    with_mld,
    with_switch,
)

TOPOLOGY_CHANGE = "topology change: everything floods, general queries to come: 2"
ALL_MEMBERS = [mode(), *(member(f"p{number}") for number in range(1, 5))]
CHAIN = two_switches()
BOTH_FLOOD = [mode("sw1", snooping=False), mode("sw2", snooping=False)]


def came(s, r, n):
    return True


def kinds(found):
    return [hop.kind for hop in found.hops]


def only_stop(found, kind):
    stop = found.stopped_at
    assert stop is not None
    assert stop.kind is kind
    return stop


# --- the way ------------------------------------------------------------------------------------------------


def test_path_between_two_switches():
    assert exits(CHAIN, "n1", "n2") == (("sw1", "p9"), ("sw2", "p2"))
    assert exits(CHAIN, "n2", "n1") == (("sw2", "p9"), ("sw1", "p1"))
    assert exits(SPEED_ONE, "n1", "n3") == (("sw1", "p3"),)
    assert exits(replace(CHAIN, links=()), "n1", "n2") == ()


def test_every_device_and_link_on_path_is_a_hop():
    found = explained(CHAIN, BOTH_FLOOD, at_s=30.0, fate=came)
    assert kinds(found) == [
        HopKind.SENDER,
        HopKind.CABLE,
        HopKind.SWITCH,
        HopKind.CABLE,
        HopKind.SWITCH,
        HopKind.CABLE,
        HopKind.RECEIVER,
    ]
    assert [(hop.device, hop.port) for hop in found.hops if hop.kind is HopKind.SWITCH] == [
        ("sw1", "p9"),
        ("sw2", "p2"),
    ]
    assert found.delivered
    assert found.stopped_at is None


def test_last_datagram_before_given_time_is_explained():
    assert explained(SPEED_ONE, ALL_MEMBERS, at_s=30.7, fate=came).at_s == 30.0
    assert explained(SPEED_ONE, ALL_MEMBERS, at_s=4000.0, fate=came).at_s == 399.0


def test_path_through_ring_avoids_blocked_links():
    spare = PlanLink(a=("sw1", "p8"), b=("sw2", "p8"), mtu=1500, b_mtu=1500, up=False, blocked=True)
    ring = replace(CHAIN, links=(spare, *CHAIN.links))
    found = explained(ring, BOTH_FLOOD, at_s=30.0, fate=came)
    assert [hop.port for hop in found.hops if hop.kind is HopKind.SWITCH] == ["p9", "p2"]


# --- the sender ---------------------------------------------------------------------------------------------


def test_non_sender_stops_at_sender_hop():
    silent = replace(SPEED_ONE, streams=(stream(4, senders=("n1",), stop_s=400.0),))
    found = explained(silent, ALL_MEMBERS, sender="n3")
    assert only_stop(found, HopKind.SENDER).why == "is not a sender of stream ring (senders: n1)"
    assert found.delivered is None


def test_delivery_is_unknown_before_first_datagram():
    late = replace(SPEED_ONE, streams=(stream(4, start_s=50.0, stop_s=400.0),))
    found = explained(late, ALL_MEMBERS, at_s=30.0)
    assert only_stop(found, HopKind.SENDER).why == "does not start sending until 50.0 s"
    assert found.delivered is None


def test_kernel_send_error_names_firewall_rule():
    command = FirewallCommand(tool="iptables", arguments=("-A", "OUTPUT", "-d", "224.0.0.0/4", "-j", "DROP"))
    guarded = with_host(SPEED_ONE, "n1", firewall=(command,))
    refused = Sent(at_s=399.0, stream=1, sender="n1", first=0, count=400, error="Operation not permitted")
    found = explain(
        History(run(guarded, ALL_MEMBERS, [refused]), guarded), guarded.streams[0], "n1", "n2", 30.0
    )
    stop = only_stop(found, HopKind.SENDER)
    assert (
        stop.why
        == "could not send the datagram because the kernel returned an error: Operation not permitted"
    )
    assert stop.because == (
        ("the firewall on n1 drops the outgoing datagram (rule: iptables -A OUTPUT -d 224.0.0.0/4 -j DROP)"),
    )


# --- cables -------------------------------------------------------------------------------------------------


def test_down_link_names_timeline_step():
    steps = link_steps(20.0)
    found = explained(replace(CHAIN, actions=steps), BOTH_FLOOD, at_s=30.0)
    assert only_stop(found, HopKind.CABLE).why == (
        "the link sw1:p9 - sw2:p9 has been down since 20.0 s (line 14)"
    )


def test_restored_link_forwards():
    steps = link_steps(20.0, 25.0)
    assert explained(replace(CHAIN, actions=steps), BOTH_FLOOD, at_s=30.0, fate=came).stopped_at is None


def test_unexecuted_step_has_no_effect():
    undone = replace(CHAIN, actions=link_steps(20.0))
    everything = run(undone, BOTH_FLOOD, traffic(undone))
    found = explain(History(everything, undone), undone.streams[0], "n1", "n2", 30.0)
    assert found.stopped_at is None


def test_blocked_link_stops_datagram():
    blocked = replace(CHAIN, links=(replace(CHAIN.links[0], up=False, blocked=True),))
    found = explained(blocked, BOTH_FLOOD, at_s=30.0)
    assert (
        only_stop(found, HopKind.CABLE).why
        == "the link sw1:p9 - sw2:p9 has been blocked by spanning tree since the start"
    )


def test_unplugged_host_link_stops_datagram():
    found = explained(with_host(SPEED_ONE, "n2", up=False), ALL_MEMBERS)
    assert only_stop(found, HopKind.CABLE).why == "the link sw1:p2 - n2 has been unplugged since the start"


@pytest.mark.parametrize(
    ("impairment", "passes"),
    [
        (Impairment(loss=1.0), False),
        (Impairment(kind=FrameKind.MULTICAST, loss=1.0), False),
        (Impairment(kind=FrameKind.UNICAST, loss=1.0), True),
        (Impairment(kind=FrameKind.IGMP, loss=1.0), True),
        (Impairment(loss=1.0, larger_than=91), False),
        (Impairment(loss=1.0, larger_than=92), True),
        (Impairment(loss=0.2), None),
        (Impairment(rate_bit_s=512e3), None),
        (Impairment(delay_s=0.1), True),
    ],
)
def test_impairment_is_reported_only_if_it_matches_datagram(impairment, passes):
    impaired = replace(SPEED_ONE, impaired=(lossy("sw1", "p2", impairment),))
    found = explained(impaired, ALL_MEMBERS, fate=came if passes else None)
    (hop,) = [hop for hop in found.hops if hop.kind is HopKind.CABLE and hop.device == "sw1"]
    assert hop.passes is passes
    concerns = passes is not True or impairment.delay_s > 0
    assert bool(hop.why) is concerns


def test_impairment_applies_only_at_sending_end():
    other_way = replace(SPEED_ONE, impaired=(lossy("n2", "eth0", Impairment(loss=1.0)),))
    assert explained(other_way, ALL_MEMBERS, fate=came).stopped_at is None


def test_silenced_link_names_timeline_step():
    silence = ImpairedEnd(end=lossy("sw1", "p2").end, impairments=(Impairment(loss=1.0),))
    silenced = replace(
        SPEED_ONE,
        actions=(step(60.0, ActionKind.SILENCE, "silence sw1 -> n2", line=16, impaired=(silence,)),),
    )
    found = explained(silenced, ALL_MEMBERS)
    assert only_stop(found, HopKind.CABLE).why == (
        "the link sw1:p2 - n2 drops all frames, starting at 60.0 s (line 16)"
    )
    assert explained(silenced, ALL_MEMBERS, at_s=59.0, fate=came).stopped_at is None


@pytest.mark.parametrize(("size", "passes"), [(1472, True), (1476, True), (1477, False)])
def test_packet_above_mtu_is_dropped(size, passes):
    """Four bytes more pass: the room of a VLAN tag."""
    large = with_host(replace(SPEED_ONE, streams=(stream(4, size=size, stop_s=400.0),)), "n1", mtu=9000)
    found = explained(large, ALL_MEMBERS, fate=came if passes else None)
    assert (found.stopped_at is None) is passes
    if not passes:
        stop = only_stop(found, HopKind.CABLE)
        assert (
            stop.why == "the packet of 1505 bytes exceeds the MTU of 1500 on sw1:p1 and is silently dropped"
        )


def test_packet_fragmented_by_sender_is_forwarded():
    large = replace(SPEED_ONE, streams=(stream(4, size=8972, stop_s=400.0),))
    found = explained(large, ALL_MEMBERS, fate=came)
    assert found.stopped_at is None
    assert found.hops[0].why.endswith(
        f"a packet of 9000 bytes to {GROUP}, in fragments of at most 1500 bytes"
    )


def test_missing_path_to_receiver_is_reported():
    apart = replace(CHAIN, links=())
    assert (
        only_stop(explained(apart, BOTH_FLOOD, at_s=30.0), HopKind.CABLE).why
        == "there is no layer 2 path from sw1 to sw2"
    )


def test_datagram_does_not_cross_vlans():
    switches = tuple(
        replace(one, vlan=vlan, chassis="sw") for one, vlan in zip(CHAIN.switches, (10, 20), strict=True)
    )
    found = explained(replace(CHAIN, links=(), switches=switches), BOTH_FLOOD, at_s=30.0)
    assert only_stop(found, HopKind.CABLE).because == (
        ("the sender is in VLAN 10 and the receiver is in VLAN 20, and no router forwards between them"),
    )


# --- switches: every rule -----------------------------------------------------------------------------------


def at_sw1(found):
    (hop,) = [hop for hop in found.hops if hop.kind is HopKind.SWITCH]
    return hop


def test_switch_forwards_to_member_port():
    hop = at_sw1(explained(SPEED_ONE, ALL_MEMBERS, fate=came))
    assert hop.why == f"port p2 (to n2) on sw1 is a member port for {GROUP}"
    assert hop.because == ("the table entry has existed since the start (report from 10.77.0.2)",)
    assert hop.rule == "RFC 4541 section 2.1.2 (1)"


def test_switch_forwards_to_router_port():
    hop = at_sw1(explained(SPEED_ONE, [mode(), member("p3"), router_port("p2", 45.0)], fate=came))
    assert hop.why == "port p2 (to n2) on sw1 is a router port"
    assert hop.because == ("the table entry has existed since 45.0 s (query from 10.77.0.5)",)


def test_switch_does_not_forward_registered_group_to_non_member_port():
    hop = at_sw1(explained(SPEED_ONE, [mode(), member("p3"), member("p4")]))
    assert hop.passes is False
    assert hop.why == f"port p2 (to n2) on sw1 is neither a member port for {GROUP} nor a router port"
    assert hop.knew == "member ports: p3 p4; router ports: none; querier: none"


@pytest.mark.parametrize(
    ("unregistered", "passes", "says"),
    [
        ("flood", True, "floods unregistered groups"),
        ("router-ports", False, "forwards unregistered groups only to router ports (p5)"),
        ("drop", False, "drops unregistered groups"),
    ],
)
def test_unregistered_group_follows_switch_setting(unregistered, passes, says):
    records = [mode(unregistered=unregistered), router_port("p5")]
    hop = at_sw1(explained(SPEED_ONE, records, fate=came if passes else None))
    assert hop.passes is passes
    assert hop.why == f"sw1 has no members for {GROUP} and {says}"
    assert hop.rule == "profile rfc"


@pytest.mark.parametrize(
    ("profile", "behaviour", "rule"),
    [
        ("juniper-ex", {}, "profile juniper-ex, unverified"),
        ("juniper-srx", {}, "profile juniper-srx, inherited from juniper-ex"),
        ("class-c", {}, "profile class-c"),
        ("class-b", {}, "set by the scenario"),
        ("./mine.profile.yaml", {}, "profile ./mine.profile.yaml"),
    ],
)
def test_setting_is_attributed_to_profile_or_scenario(profile, behaviour, rule):
    """The machine's own default is to give unregistered groups to router ports; class B floods them."""
    shipped = with_switch(SPEED_ONE, profile=profile, behaviour=behaviour)
    assert at_sw1(explained(shipped, [mode()])).rule == rule


def test_switch_without_snooping_floods():
    off = with_switch(SPEED_ONE, behaviour={"snooping": False})
    hop = at_sw1(explained(off, [mode(snooping=False, cause="snooping is off")], fate=came))
    assert hop.why == "sw1 floods all groups because IGMP snooping is disabled"


def test_topology_change_flooding_reports_start_time():
    records = [*ALL_MEMBERS, mode(snooping=False, at_s=90.0, cause=TOPOLOGY_CHANGE)]
    hop = at_sw1(explained(SPEED_ONE, records, fate=came))
    assert hop.why == "sw1 floods all groups (flooding after a topology change, general queries remaining: 2)"
    assert hop.because == ("flooding started at 90.0 s",)


def test_switch_drops_excluded_source():
    filtering = with_switch(SPEED_ONE, behaviour={"source_filtering": True})
    records = [mode(), member("p2", 5.0, filter="include 10.77.0.3")]
    hop = at_sw1(explained(filtering, records))
    assert hop.why == (
        f"port p2 (to n2) on sw1 accepts {GROUP} only from 10.77.0.3, but the sender is n1 (10.77.0.1)"
    )
    assert hop.rule == "RFC 9776 section 6.2"
    assert at_sw1(explained(filtering, records, sender="n3", fate=came)).passes
    excluding = [mode(), member("p2", 5.0, filter="exclude 10.77.0.1")]
    assert "from all sources except 10.77.0.1" in at_sw1(explained(filtering, excluding)).why


def test_link_local_group_is_flooded():
    link = replace(SPEED_ONE, streams=(stream(4, group=IPv4Address("224.0.0.251"), stop_s=400.0),))
    hop = at_sw1(explained(link, [mode()], fate=came))
    assert hop.why == "sw1 floods 224.0.0.251 to every port because the group is in the link-local range"


def test_group_with_link_local_mac_is_flooded_only_with_mac_lookup():
    alias = replace(SPEED_ONE, streams=(stream(4, group=IPv4Address("239.128.0.5"), stop_s=400.0),))
    by_mac = with_switch(alias, behaviour={"lookup": Lookup.MAC})
    hop = at_sw1(explained(by_mac, [mode()], fate=came))
    assert "239.128.0.5 shares 01:00:5e:00:00:05 with a group in 224.0.0.0/24" in hop.why
    assert hop.rule == "profile rfc"
    assert at_sw1(explained(alias, [mode()])).passes is False


def test_mac_lookup_forwards_to_members_of_aliased_group():
    by_mac = with_switch(SPEED_ONE, behaviour={"lookup": Lookup.MAC})
    hop = at_sw1(explained(by_mac, [mode(), member("p2", group="238.64.0.1")], fate=came))
    assert hop.why == (
        "port p2 (to n2) on sw1 is a member port for 238.64.0.1, which shares 01:00:5e:40:00:01 "
        f"with {GROUP}, and the switch forwards by MAC address"
    )


def test_unicast_is_forwarded_by_mac_address():
    unicast = replace(SPEED_ONE, streams=(stream(4, cast=Cast.UNICAST, stop_s=400.0),))
    found = explained(unicast, [mode()], fate=came)
    assert found.group == "10.77.0.2"
    assert at_sw1(found).why == "sw1 forwards the datagram to port p2 (to n2) by destination MAC address"
    assert found.hops[-1].why == "is listening"


def six(the_plan):
    """The same network with IPv6, whose stream goes to a group of it."""
    hosts = tuple(replace(one, address6=IPv6Address("fd77::") + one.number) for one in the_plan.hosts)
    streams = (replace(the_plan.streams[0], group=IPv6Address("ff15::1")),)
    return with_mld(replace(the_plan, hosts=hosts, streams=streams))


def test_ipv6_is_forwarded_by_mld_table():
    records = [mode(), member("p2"), mode(protocol="mld"), member("p3", group="ff15::1", protocol="mld")]
    hop = at_sw1(explained(six(SPEED_ONE), records))
    assert hop.passes is False
    assert hop.knew == "member ports: p3; router ports: none; querier: none"
    assert hop.rule == "RFC 4541 section 3"


def test_a_switch_without_mld_floods_ipv6():
    bare = replace(six(SPEED_ONE), switches=SPEED_ONE.switches)
    assert (
        at_sw1(explained(bare, [mode()], fate=came)).why
        == "sw1 does not support MLD snooping and floods all IPv6 multicast"
    )


# --- the receiver -------------------------------------------------------------------------------------------


def change(at_s, joined, name="n2"):
    return Membership(at_s=at_s, node=name, stream=1, joined=joined)


def test_receiver_hop_reports_join_time():
    assert (
        explained(SPEED_ONE, ALL_MEMBERS, fate=came).hops[-1].why
        == f"has been a member of {GROUP} since the start"
    )
    joins = replace(SPEED_ONE, streams=(stream(4, receivers=("n3",), stop_s=400.0),))
    found = explained(joins, [*ALL_MEMBERS, change(20.0, True)], fate=came)
    assert found.hops[-1].why == f"has been a member of {GROUP} since 20.0 s"


@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ([], f"never joins {GROUP}"),
        ([change(350.0, True)], f"does not join {GROUP} until 350.0 s"),
        ([change(20.0, True), change(40.0, False)], f"left {GROUP} at 40.0 s"),
    ],
)
def test_non_member_does_not_receive_datagram(changes, why):
    guest = replace(SPEED_ONE, streams=(stream(4, receivers=("n3",), watchers=("n2",), stop_s=400.0),))
    found = explained(guest, [mode(), member("p3"), *changes])
    assert found.hops[-1].why == why
    assert at_sw1(found).because == (f"n2 {why}",)
    assert found.delivered is False


@pytest.mark.parametrize(
    ("specific", "why"),
    [
        (True, f"has not joined stream ring and accepts {GROUP} only from n3"),
        (False, f"has not joined stream ring and is a member of {GROUP} only for other"),
    ],
)
def test_membership_through_another_stream_is_recognised(specific, why):
    """Its reports speak for all of its sockets, so the switch is right to know it."""
    asked = stream(4, receivers=("n3",), watchers=("n2",), stop_s=400.0)
    other = stream(4, number=2, name="other", senders=("n3",), receivers=("n2",), source_specific=specific)
    both = replace(SPEED_ONE, streams=(asked, other))
    found = explained(both, [mode(), member("p3"), member("p2"), aged("p2", 260.5)])
    assert found.hops[-1].why == why
    first = f"n2 {why}" if specific else "the membership of port p2 (to n2) on sw1 expired at 260.5 s"
    assert at_sw1(found).because[0].startswith(first)


def test_flooding_to_non_member_is_explained():
    guest = replace(SPEED_ONE, streams=(stream(4, receivers=("n3",), watchers=("n2",), stop_s=400.0),))
    records = run(guest, [mode(unregistered="flood")], traffic(guest, flooded=came))
    found = explain(History(records, guest), guest.streams[0], "n1", "n2", 300.0)
    assert found.delivered
    assert found.hops[-1].why == f"never joins {GROUP}, but the datagram still reaches its interface"
    assert found.summary == f"sw1 has no members for {GROUP} and floods unregistered groups."


def test_receiver_firewall_is_evaluated():
    commands = (
        FirewallCommand(tool="iptables", arguments=("-A", "INPUT", "-i", "lo", "-j", "ACCEPT")),
        FirewallCommand(tool="iptables", arguments=("-A", "INPUT", "-p", "udp", "-j", "DROP")),
    )
    found = explained(with_host(SPEED_ONE, "n2", firewall=commands), ALL_MEMBERS)
    stop = only_stop(found, HopKind.RECEIVER)
    assert stop.why == "drops the datagram in its firewall (rule: iptables -A INPUT -p udp -j DROP)"
    assert found.summary == f"n2 {stop.why}."


def test_unsupported_firewall_rule_is_quoted_only_without_other_cause():
    odd = FirewallCommand(
        tool="iptables", arguments=("-A", "INPUT", "-m", "u32", "--u32", "6=1", "-j", "DROP")
    )
    guarded = with_host(SPEED_ONE, "n2", firewall=(odd,))
    found = explained(guarded, ALL_MEMBERS)
    assert found.stopped_at is None
    assert found.hops[-1].unknown.startswith(
        "n2 has firewall rules that could not be evaluated: `iptables -A INPUT -m u32"
    )
    assert not explained(guarded, ALL_MEMBERS, fate=came).hops[-1].unknown


# --- what the records do not explain ------------------------------------------------------------------------


def test_unexplained_loss_reports_unknown_cause():
    found = explained(SPEED_ONE, ALL_MEMBERS)
    assert found.stopped_at is None
    assert found.summary == (
        "The cause is unknown: according to the run's records, every hop forwards the datagram. "
        "The datagram was last seen when n1 sent it."
    )


def test_host_frame_drops_are_mentioned_in_summary():
    lost = HostDisturbance(at_s=10.0, what="backlog", count=3)
    found = explained(SPEED_ONE, [*ALL_MEMBERS, lost])
    assert found.summary.endswith("This host had dropped or delayed frames earlier in the run.")


def test_table_change_within_guard_interval_is_considered():
    """The datagram of 300 s met a table line that the records have a little later, within the guard."""
    fast = plan(speed=100.0, duration_s=400.0)
    records = [*ALL_MEMBERS, aged("p2", 300.05)]
    assert explained(fast, records).stopped_at.device == "sw1"
    assert explained(fast, records, fate=came).stopped_at is None


def test_delivery_is_unknown_for_unmonitored_receiver():
    unwatched = replace(SPEED_ONE, streams=(stream(4, receivers=("n3",), stop_s=400.0),))
    assert explained(unwatched, [mode(), member("p3")]).delivered is None


def test_unknown_host_raises_key_error():
    records = run(SPEED_ONE, ALL_MEMBERS, acted())
    with pytest.raises(KeyError):
        explain(History(records, SPEED_ONE), SPEED_ONE.streams[0], "n1", "n9", 30.0)
