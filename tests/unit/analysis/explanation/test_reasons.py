"""The roots behind a port that gets nothing: from the table back to reports, queries and who should ask."""

from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.analysis.observations.model import Igmp, Membership, TableUpdate
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig, IgnoredQuery
from _mcast.net.protocols.querier import QuerierConfig
from _mcast.net.protocols.snooping_config import FloodUntil, HeaderCheck, RelayTo
from _mcast.net.wire.membership import Query
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.impairment import FrameKind, Impairment
from _mcast.plan.types.model import ActionKind, FirewallCommand, Forgery, PeerKind
from _mcast.scenario.profiles import DataPlane
from support.fakes.factory import GROUP, stream
from tests.unit.analysis.explanation.story import (
    ASKS,
    NOBODY,
    R1,
    SPEED_ONE,
    WITH_ROUTER,
    aged,
    explained,
    host_querier,
    link_steps,
    lossy,
    member,
    mode,
    querier,
    query,
    reasons,
    report,
    router,
    router_port,
    step,
    with_host,
    with_mld,
    with_switch,
)

AGEING = "[RFC 2236 section 8.4]"
ELECTION = "[RFC 2236 section 3]"
OTHERS = [member("p3"), member("p4")]
GONE = [mode(), *OTHERS, member("p2"), aged("p2", 260.5)]
FORGOT = (
    "the membership of port p2 (to n2) on sw1 expired at 260.5 s, 260 s after the last report "
    f"from n2 {AGEING}"
)


def asking(the_plan=WITH_ROUTER, **changes):
    return router(the_plan, replace(ASKS, **changes))


def emulated(**settings):
    config = HostConfig(address=IPv4Address("10.77.0.2"), mac=bytes(6), **settings)
    return ByProtocol({Dialect.IGMP: config})


# --- nobody asks --------------------------------------------------------------------------------------------


def test_class_c_without_a_querier():
    assert reasons(SPEED_ONE, GONE) == (
        FORGOT,
        "no report refreshed the membership, and sw1 has never received a query",
        NOBODY,
    )


def test_stopped_querier():
    stopped = step(60.0, ActionKind.STOP_QUERIER, "r1: querier off", line=21, target="r1")
    dies = replace(asking(), actions=(stopped,))
    asked = [query("10.77.0.5", 0.0), query("10.77.0.5", 31.0)]
    assert reasons(dies, [*GONE[:-1], aged("p2", 295.0), *asked])[1:] == (
        f"no report refreshed the membership, and the last query was sent by {R1} at 31.0 s",
        'the querier on r1 was stopped at 60.0 s ("r1: querier off", line 21)',
    )


@pytest.mark.parametrize(("interval_s", "until"), [(86400.0, "until 86431.0 s"), (0.0, "indefinitely")])
def test_standby_querier_has_not_taken_over_yet(interval_s, until):
    stopped = step(60.0, ActionKind.STOP_QUERIER, "r1: querier off", line=21, target="r1")
    own = with_switch(
        replace(asking(), actions=(stopped,)),
        behaviour={
            "querier": replace(
                SPEED_ONE.switches[0].querier_ready[Dialect.IGMP], other_querier_interval_s=interval_s
            )
        },
    )
    asked = [querier("10.77.0.5"), query("10.77.0.5", 0.0), query("10.77.0.5", 31.0)]
    assert reasons(own, [*GONE[:-1], aged("p2", 295.0), *asked])[2:] == (
        'the querier on r1 was stopped at 60.0 s ("r1: querier off", line 21)',
        (
            f"the standby querier on sw1 has not taken over because it treats {R1} as the elected querier "
            f"{until} {ELECTION}"
        ),
    )


def test_switch_querier_was_disabled():
    own = with_switch(SPEED_ONE, behaviour={"querier": SPEED_ONE.switches[0].querier_ready[Dialect.IGMP]})
    off = own.switches[0].behaviour.each(lambda config: replace(config, querier=None))
    configured = step(60.0, ActionKind.CONFIGURE, "sw1: querier off", target="sw1", behaviour=off)
    records = [*GONE[:-1], aged("p2", 291.0), query("10.77.255.1", 31.0, port="")]
    assert reasons(replace(own, actions=(configured,)), records)[1:] == (
        "no report refreshed the membership, and the last query was sent by sw1 itself at 31.0 s",
        'the querier on sw1 was stopped at 60.0 s ("sw1: querier off", line 14)',
    )


def test_querier_was_never_enabled():
    ready = router(WITH_ROUTER, ASKS, on=False)
    assert reasons(ready, GONE)[-1] == NOBODY


def test_query_interval_exceeds_membership_interval():
    records = [*GONE[:-1], aged("p2", 200.0), query("10.77.0.5", 0.0)]
    seldom = with_switch(asking(query_interval_s=300.0), behaviour={"membership_interval_s": 125.0})
    assert reasons(seldom, records)[1:] == (
        (f"no report refreshed the membership, and the last query was sent by {R1} at the start of the run"),
        (
            "the querier on r1 sends a query every 300 s, but sw1 expires group memberships after 125 s"
            " [profile rfc]"
        ),
    )


def test_query_arrives_too_late_to_be_answered():
    records = [*GONE[:-1], aged("p2", 262.0), query("10.77.0.5", 258.0)]
    (_, why) = reasons(asking(), records)
    assert why == (
        f"the next query from {R1} was sent 256 s after the last report, which is too late because "
        "hosts may take up to 10 s to answer"
    )


def test_mld_querier_without_igmp_querier():
    mld = QuerierConfig(dialect=Dialect.MLD, address=IPv6Address("fe80::9"), mac=bytes(6))
    other = router(WITH_ROUTER, mld)
    assert reasons(other, GONE)[-1] == "the network has an MLD querier but no IGMP querier"


def test_a_querier_in_another_vlan():
    ten, twenty = (
        replace(SPEED_ONE.switches[0], name=f"sw1.{vlan}", chassis="sw1", vlan=vlan) for vlan in (10, 20)
    )
    hosts = tuple(replace(one, switch="sw1.20") for one in SPEED_ONE.hosts)
    rvi = replace(
        WITH_ROUTER.hosts[-1],
        switch="sw1.10",
        name="rvi",
        querier=host_querier(ASKS),
        kind=PeerKind.ROUTER,
    )
    vlans = replace(SPEED_ONE, switches=(ten, twenty), hosts=(*hosts, rvi))
    records = [replace(one, switch="sw1.20") for one in GONE]
    assert reasons(vlans, records)[-1] == (
        "there is no querier in VLAN 20; the querier on rvi (attached to sw1.10) serves only VLAN 10"
    )


@pytest.mark.parametrize(
    ("behaviour", "why"),
    [
        (
            {"querier_yields_to_router_port": True, "static_router_ports": ("p4",)},
            "port p4 (to n4) is a static router port [profile rfc]",
        ),
        ({"querier_needs_address": True}, "it has no IP address to send queries from [profile rfc]"),
    ],
)
def test_inactive_querier(behaviour, why):
    nowhere = replace(SPEED_ONE.switches[0].querier_ready[Dialect.IGMP], address=IPv4Address("0.0.0.0"))
    silent = with_switch(SPEED_ONE, behaviour={"querier": nowhere, **behaviour})
    assert reasons(silent, GONE)[-1] == f"the querier on sw1 is inactive because {why}"


def test_querier_delays_first_query():
    early = [mode(), *OTHERS]
    waits = asking(start_delay_s=60.0)
    found = reasons(waits, [*early, member("p2"), aged("p2", 20.0)], at_s=30.0)
    assert found[-1] == "the querier on r1 waits 60 s before it sends its first query"


def test_a_querier_that_lost_the_election():
    records = [*GONE, querier("10.77.0.5", switch="r1"), querier("10.77.0.2", 30.0, switch="r1")]
    assert reasons(asking(), records)[-1] == (
        "r1 sends no queries because it has treated n2 (10.77.0.2) as the elected querier since "
        "30.0 s [RFC 2236 section 3]"
    )


def test_queries_lost_before_reaching_switch():
    impaired = replace(asking(), impaired=(lossy("r1", "eth0", Impairment(kind=FrameKind.IGMP, loss=1.0)),))
    assert reasons(impaired, GONE)[-2:] == (
        "the queries from r1 do not reach sw1",
        "queries are lost because the link r1 - sw1:p5 drops all IGMP",
    )


def test_forged_query_wins_election():
    forgery = Forgery(
        message=Query(version=2), source=IPv4Address("10.77.0.3"), source_mac="02:00:00:00:00:03"
    )
    forged = step(45.0, ActionKind.FORGE, "n3 forges a query", line=25, target="n3", forgery=forgery)
    records = [
        mode(),
        *OTHERS,
        member("p2"),
        query("10.77.0.5", 20.0),
        query("10.77.0.3", 45.0, port="p3"),
        querier("10.77.0.5", switch="r1"),
        querier("10.77.0.3", 45.0, switch="r1"),
        aged("p2", 290.0),
    ]
    assert reasons(replace(asking(), actions=(forged,)), records)[1:] == (
        "no report refreshed the membership, and every query since the last report was forged",
        "n3 forged a query from 10.77.0.3 at 45.0 s (line 25)",
        (
            "r1 sends no queries because it has treated n3 (10.77.0.3) as the elected querier since "
            "45.0 s [RFC 2236 section 3]"
        ),
    )


@pytest.mark.parametrize(("source", "is_forged"), [("10.77.0.200", True), ("10.77.0.3", False)])
def test_query_before_its_step_is_forged_only_if_no_device_has_its_address(source, is_forged):
    forgery = Forgery(message=Query(version=2), source=IPv4Address(source), source_mac="02:00:00:00:00:03")
    forged = step(45.0, ActionKind.FORGE, "n3 forges a query", line=25, target="n3", forgery=forgery)
    records = [mode(), *OTHERS, member("p2"), query(source, 44.5, port="p3"), aged("p2", 290.0)]
    found = reasons(replace(asking(), actions=(forged,)), records)
    assert any(reason.startswith("n3 forged a query") for reason in found) is is_forged


# --- asked, and no answer -----------------------------------------------------------------------------------

ASKED = [query("10.77.0.5", at_s) for at_s in (0.0, 31.0, 156.0, 281.0)]


@pytest.mark.parametrize(
    ("host", "asker", "why"),
    [
        (
            {"answers_queries": False},
            "10.77.0.5",
            "n2 never answers queries (host setting `answers_queries: off`)",
        ),
        ({"reports": False}, "10.77.0.5", "n2 never sends membership reports (host setting `reports: off`)"),
        (
            {"ignores": (IgnoredQuery.FROM_ZERO,)},
            "0.0.0.0",
            "n2 ignores the queries from 0.0.0.0 because their source address is unspecified",
        ),
        (
            {"extra_delay_s": 12.0},
            "10.77.0.5",
            "n2 delays its answers to queries by 12 s",
        ),
    ],
)
def test_host_does_not_answer_queries(host, asker, why):
    strange = with_host(asking(), "n2", emulated=emulated(**host))
    asked = [replace(one, source=asker) for one in ASKED]
    assert reasons(strange, [*GONE, *asked]) == (FORGOT, why)


def test_a_strict_host_ignores_queries_without_router_alert():
    strict = emulated(ignores=(IgnoredQuery.WITHOUT_ROUTER_ALERT,))
    network = with_host(asking(router_alert=False), "n2", emulated=strict)
    why = f"n2 ignores the queries from {R1} because they lack the Router Alert option"
    assert reasons(network, [*GONE, *ASKED]) == (FORGOT, why)


def test_a_strict_switch_drops_queries_without_router_alert():
    strict = with_switch(asking(router_alert=False), behaviour={"checks": (HeaderCheck.ROUTER_ALERT,)})
    lacks = "they lack the Router Alert option [RFC 9776 section 4; profile rfc]"
    assert reasons(strict, GONE)[2:] == (
        "the queries from r1 do not reach sw1",
        f"sw1 drops the queries from r1 because {lacks}",
    )


def test_queries_lost_on_host_link():
    impaired = replace(asking(), impaired=(lossy("sw1", "p2", Impairment(kind=FrameKind.IGMP, loss=1.0)),))
    assert reasons(impaired, [*GONE, *ASKED]) == (
        FORGOT,
        "queries are lost because the link sw1:p2 - n2 drops all IGMP",
    )


def test_reports_lost_on_host_link():
    impaired = replace(asking(), impaired=(lossy("n2", "eth0", Impairment(kind=FrameKind.IGMP, loss=0.5)),))
    assert reasons(impaired, [*GONE, *ASKED]) == (
        FORGOT,
        ("the reports from n2 can be lost because the link n2 - sw1:p2 is impaired (loss 50% for IGMP)"),
    )


@pytest.mark.parametrize(
    ("rule", "why"),
    [
        (("-A", "INPUT", "-p", "igmp", "-j", "DROP"), f"the queries from {R1}"),
        (("-A", "OUTPUT", "-p", "igmp", "-j", "DROP"), "its outgoing membership reports"),
    ],
)
def test_a_firewall_that_drops_igmp(rule, why):
    command = FirewallCommand(tool="iptables", arguments=rule)
    guarded = with_host(asking(), "n2", firewall=(command,))
    found = reasons(guarded, [*GONE, *ASKED])
    assert found == (FORGOT, f"the firewall on n2 drops {why} (rule: iptables {' '.join(rule)})")


def test_host_suppresses_report_after_receiving_other_reports():
    flooding = with_switch(asking(), behaviour={"relay_reports_to": RelayTo.ALL})
    records = [*GONE, *ASKED, report("10.77.0.2", 5.0, "p2")]
    assert reasons(flooding, records)[-1] == (
        "sw1 forwards membership reports to every port, so n2 receives the reports of other members"
        " and suppresses its own [RFC 2236 section 3; profile rfc]"
    )


# --- leaves, links, restarts --------------------------------------------------------------------------------


def test_fast_leave_removes_shared_port():
    gone = member("p2", 15.1, present=False, cause="leave from 10.77.0.3, fast leave")
    found = reasons(SPEED_ONE, [mode(), *OTHERS, member("p2"), gone])
    assert found == (
        (
            "sw1 uses fast leave, so a leave from n3 (10.77.0.3) removed port p2 (to n2) from the group"
            " at 15.1 s without a query for other members [profile rfc]"
        ),
        "n2 is still a member behind that port, but does not report until it is queried",
    )


def test_port_is_removed_if_no_member_answers_after_leave():
    slow = with_host(asking(), "n2", emulated=emulated(extra_delay_s=12.0))
    records = [
        mode(),
        *OTHERS,
        member("p2"),
        querier("10.77.0.5"),
        Igmp(at_s=24.0, switch="sw1", port="p2", what="leave", source="10.77.0.3", group=str(GROUP)),
        member("p2", 26.1, present=False, cause="left: no member answered after the leave"),
    ]
    assert reasons(slow, records) == (
        (
            "sw1 removed port p2 (to n2) at 26.1 s because no member responded after n3 left the group "
            "at 24.0 s [RFC 2236 section 3]"
        ),
        "n2 delays its answers to queries by 12 s, so they arrive too late",
    )


@pytest.mark.parametrize("left_by", ["10.77.0.3", "10.77.0.2"])
def test_firewall_drops_group_specific_query_after_leave(left_by):
    """General queries go to 224.0.0.1, those for a group to the group. The leave may be forged as n2's."""
    rule = ("-A", "INPUT", "-p", "igmp", "!", "-d", "224.0.0.1", "-j", "DROP")
    guarded = with_host(asking(), "n2", firewall=(FirewallCommand(tool="iptables", arguments=rule),))
    records = [
        mode(),
        *OTHERS,
        member("p2"),
        querier("10.77.0.5"),
        Igmp(at_s=24.0, switch="sw1", port="p2", what="leave", source=left_by, group=str(GROUP)),
        member("p2", 26.1, present=False, cause="left: no member answered after the leave"),
    ]
    why = reasons(guarded, records)[1]
    assert why.startswith(f"the firewall on n2 drops the queries for {GROUP} from {R1} (rule: ")
    assert why.endswith("-d 224.0.0.1 -j DROP)")


def test_leaving_host_is_identified_from_membership_record():
    records = [
        mode(),
        *OTHERS,
        member("p2"),
        Membership(at_s=24.0, node="n3", stream=1, joined=False),
        member("p2", 26.1, present=False, cause="left: no member answered after the leave"),
    ]
    assert "after n3 left the group at 24.0 s" in reasons(SPEED_ONE, records)[0]


def test_kernel_rejects_join():
    refused = Membership(at_s=-1.0, node="n2", stream=1, joined=True, error="ENOBUFS")
    limited = with_host(SPEED_ONE, "n2", most_memberships=20)
    below_limit = reasons(limited, [mode(), *OTHERS, refused])[0]
    assert "ENOBUFS" in below_limit
    assert "igmp_max_memberships" not in below_limit
    other = replace(limited.stream(1), name="other", number=7, group=GROUP + 1)
    full = with_host(replace(limited, streams=(*limited.streams, other)), "n2", most_memberships=1)
    assert "igmp_max_memberships" in reasons(full, [mode(), *OTHERS, refused])[0]
    rejoined = [
        replace(refused, at_s=10.0, joined=False, error=""),
        replace(refused, at_s=20.0, error=""),
    ]
    assert "could not join" not in reasons(limited, [mode(), *OTHERS, refused, *rejoined])[0]


def test_a_link_that_flapped():
    ends = (("n2", "eth0"), ("sw1", "p2"))
    flapped = replace(SPEED_ONE, actions=link_steps(60.0, 61.0, ends=ends))
    gone = member("p2", 60.1, present=False, cause="port p2 down")
    assert reasons(flapped, [mode(), *OTHERS, member("p2"), gone]) == (
        "sw1 removed port p2 (to n2) from 239.192.0.1 at 60.1 s (port p2 down)",
        "n2 does not report again until it is queried, and sw1 has never received a query",
        NOBODY,
    )


def test_membership_is_missing_after_switch_restart_until_next_report():
    gone = member("p2", 60.1, present=False, cause="switch restarted")
    records = [mode(), *OTHERS, member("p2"), gone, query("10.77.0.5", 21.0)]
    assert reasons(asking(), records, at_s=100.0)[1:] == (
        f"n2 does not report again until it is queried, and the last query was sent by {R1} at 21.0 s",
        "the querier on r1 sends a query every 125 s, and the next query is not due yet",
    )
    again = [*records, query("10.77.0.5", 146.0)]
    assert reasons(asking(), again, at_s=150.0)[1:] == (
        "n2 was queried at 146.0 s and may take up to 10 s to answer",
    )


# --- entries that never came --------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("check", "host", "why"),
    [
        (HeaderCheck.ROUTER_ALERT, {"router_alert": False}, "they lack the Router Alert option"),
        (HeaderCheck.HOPS, {"hops": 64}, "their TTL is 64 instead of 1"),
        (
            HeaderCheck.DESTINATION,
            {"reports_to": IPv4Address("224.0.0.2")},
            "they are sent to 224.0.0.2 instead of the group address",
        ),
    ],
)
def test_switch_drops_reports_that_fail_validation(check, host, why):
    strict = with_switch(with_host(asking(), "n2", emulated=emulated(**host)), behaviour={"checks": (check,)})
    assert reasons(strict, [mode(), *OTHERS, *ASKED]) == (
        "sw1 has never received a report from n2 on port p2 (to n2)",
        f"sw1 drops the membership reports from n2 because {why} [RFC 9776 section 4; profile rfc]",
    )


@pytest.mark.parametrize(
    ("behaviour", "records", "why"),
    [
        (
            {"most_groups": 1},
            [member("p3", group="239.1.1.1")],
            (
                "the snooping table of sw1 is full (limit: 1 group), so it cannot add 239.192.0.1 [profile "
                "rfc]"
            ),
        ),
        (
            {"most_groups_per_port": 1},
            [member("p3"), member("p2", group="239.1.1.1")],
            ("port p2 on sw1 has reached its limit of 1 group, so it cannot join 239.192.0.1 [profile rfc]"),
        ),
    ],
)
def test_switch_does_not_learn_from_received_reports(behaviour, records, why):
    limited = with_switch(SPEED_ONE, behaviour=behaviour)
    assert reasons(limited, [mode(), *records, report("10.77.0.2", 1.0, "p2")]) == (why,)


def test_a_switch_that_learns_no_members_on_router_ports():
    ovs = with_switch(SPEED_ONE, behaviour={"no_members_on_router_ports": True})
    records = [mode(unregistered="drop"), router_port("p2"), report("10.77.0.2", 1.0, "p2")]
    assert reasons(ovs, records) == (
        "sw1 does not learn group members on port p2 because it is a router port",
    )


def test_switch_ignores_any_source_joins_in_ssm_range():
    ssm = replace(SPEED_ONE, streams=(stream(4, group=IPv4Address("232.1.1.1"), stop_s=400.0),))
    strict = with_switch(ssm, behaviour={"any_source_in_ssm": False})
    records = [mode(), report("10.77.0.2", 1.0, "p2", group="232.1.1.1")]
    assert reasons(strict, records) == (
        (
            "sw1 ignores any-source joins for 232.1.1.1 because the group is in the source-specific "
            "multicast (SSM) range [RFC 4604 section 3]"
        ),
    )


# --- genuine switches ---------------------------------------------------------------------------------------

BRIDGE = with_switch(
    asking(), data_plane=DataPlane.LINUX_BRIDGE, behaviour={"flood_until": FloodUntil.QUERIER}
)


def bridge(records, at_s, fate):
    found = explained(BRIDGE, records, at_s=at_s, fate=fate)
    return found.hops[2]


def test_bridge_floods_until_querier_is_detected():
    def everything(sender, receiver, number):
        return True

    hop = bridge([mode(), *OTHERS], 30.0, everything)
    assert hop.why == "sw1 floods all groups until it detects a querier"
    knows = [mode(), *OTHERS, querier("10.77.0.5", 20.0), query("10.77.0.5", 20.0)]
    assert bridge(knows, 100.0, None).passes is False
    assert bridge(knows, 300.0, everything).why == "sw1 floods all groups until it detects a querier"
    assert (
        bridge(knows, 25.0, everything).why
        == "sw1 floods all groups for 10 s while hosts answer the first query"
    )


def test_bridge_entry_expiry_is_inferred_from_tables():
    told_by = {"cause": "told by the kernel's bridge"}
    records = [mode(), *OTHERS, member("p2", **told_by), member("p2", 260.5, present=False, **told_by)]
    records += [querier("10.77.0.5"), query("10.77.0.5", 20.0)]
    hop = bridge(records, 270.0, None)
    assert hop.because[0] == (
        "the membership of port p2 (to n2) on sw1 expired at 260.5 s, 260 s after the last report "
        f"from n2 {AGEING}"
    )


def test_bridge_entry_removal_is_attributed_to_simultaneous_step():
    told_by = {"cause": "told by the kernel's bridge"}
    restart = step(60.0, ActionKind.RESTART_SWITCH, "restart sw1", line=17, target="sw1")
    records = [mode(), *OTHERS, member("p2", **told_by), member("p2", 60.3, present=False, **told_by)]
    records += [querier("10.77.0.5"), query("10.77.0.5", 20.0)]
    found = explained(replace(BRIDGE, actions=(restart,)), records, at_s=100.0)
    assert found.stopped_at.because[0] == (
        'sw1 removed port p2 (to n2) from 239.192.0.1 at 60.3 s, after "restart sw1" at 60.0 s (line 17)'
    )


# --- IPv6 ---------------------------------------------------------------------------------------------------


def test_mld_has_protocol_specific_reasons():
    group = "ff15::1"
    hosts = tuple(replace(one, address6=IPv6Address("fd77::") + one.number) for one in WITH_ROUTER.hosts)
    base = replace(
        asking(),
        hosts=tuple(replace(one, querier=host_querier(ASKS)) if one.name == "r1" else one for one in hosts),
        streams=(replace(WITH_ROUTER.streams[0], group=IPv6Address(group)),),
    )
    six = with_mld(base)
    records = [
        mode(protocol="mld"),
        *(member(f"p{n}", group=group, protocol="mld") for n in (2, 3)),
        aged("p2", 260.5, group=group, protocol="mld"),
        *ASKED,
    ]
    assert reasons(six, records) == (
        (
            "the membership of port p2 (to n2) on sw1 expired at 260.5 s, 260 s after the last report "
            "from n2 [RFC 2710 section 7.4]"
        ),
        "no report refreshed the membership, and sw1 has never received a query",
        "the network has an IGMP querier but no MLD querier",
    )


def test_second_querier_with_older_version_breaks_ssm_joins():
    ssm = replace(stream(4, stop_s=400.0), group=IPv4Address("232.1.1.1"), source_specific=True)
    network = with_switch(asking(version=2, yields=False), behaviour={"any_source_in_ssm": False})
    records = [mode(), *(member(port, group="232.1.1.1") for port in ("p2", "p3"))]
    records += [aged("p2", 260.5, group="232.1.1.1"), *ASKED]
    found = reasons(replace(network, streams=(ssm,)), records)
    assert (
        found[1]
        == "r1 sends IGMPv2 queries, so n2 omits the sources from its reports [RFC 9776 section 7.2.1]"
    )
    assert found[2].startswith("sw1 ignores any-source joins for 232.1.1.1 because the group is in the")


# --- causes that must be checked ----------------------------------------------------------------------------


def test_rejected_report_just_after_time_zero_is_the_cause_of_the_first_loss():
    group = IPv4Address("232.1.1.1")
    strict = with_switch(asking(), behaviour={"any_source_in_ssm": False})
    strict = replace(strict, streams=(replace(strict.stream(1), group=group),))
    records = [mode(), query("10.77.0.5", 0.0), report("10.77.0.2", 0.09, "p2", group=str(group))]

    assert "SSM" in reasons(strict, records, at_s=0.0)[-1]


def test_response_time_explains_a_loss_only_after_the_first_query():
    records = [mode(), *OTHERS, query("10.77.0.5", 0.0), query("10.77.0.5", 125.0)]

    first, later = (explained(asking(), records, at_s=at_s) for at_s in (1.0, 126.0))

    assert first.stopped_at.is_transient
    assert "do not show the root cause" in first.summary
    assert not later.stopped_at.is_transient
    assert "to answer" not in later.summary


@pytest.mark.parametrize("others_expire_s", [260.2, 261.3], ids=["before the first loss", "after it"])
def test_port_filter_is_named_in_any_order_of_expiry(others_expire_s):
    filtering = with_switch(SPEED_ONE, behaviour={"no_unregistered_ports": frozenset({"p2"})})
    expiries = [aged("p2", 260.5), aged("p3", others_expire_s), aged("p4", others_expire_s)]
    records = [mode(unregistered="flood"), *OTHERS, member("p2"), *expiries]

    summary = explained(filtering, records, at_s=261.0).summary

    assert summary.count("no_unregistered_ports") == 1
    assert summary.count("querier") == 1


def test_expiry_of_other_members_adds_no_cause_without_a_port_filter():
    later = [aged("p3", 261.3), aged("p4", 261.3)]

    found = explained(SPEED_ONE, [*GONE, *later], at_s=261.0)

    assert found.summary == explained(SPEED_ONE, GONE, at_s=261.0).summary


def test_lossy_link_does_not_hide_a_certain_cause():
    impaired = (lossy("sw1", "p2", Impairment(loss=0.01)),)
    drop = FirewallCommand(tool="iptables", arguments=("-A", "INPUT", "-p", "igmp", "-j", "DROP"))
    only_lossy = replace(asking(), impaired=impaired)
    guarded = with_host(only_lossy, "n2", firewall=(drop,))

    assert "firewall on n2" in reasons(guarded, [*GONE, *ASKED])[-1]
    assert "can be lost" in reasons(only_lossy, [*GONE, *ASKED])[-1]
    assert "As a result" not in explained(only_lossy, [*GONE, *ASKED]).summary


def test_early_removal_by_a_native_switch_is_not_called_an_expiry():
    removed = TableUpdate(at_s=30.0, switch="sw1", table="member", present=False, port="p2", group=str(GROUP))

    assert "expired" not in " ".join(reasons(SPEED_ONE, [mode(), *OTHERS, member("p2"), removed]))


def test_report_suppression_is_not_blamed_without_another_member():
    flooding = with_switch(asking(), behaviour={"relay_reports_to": RelayTo.ALL})
    alone = replace(flooding, streams=(replace(flooding.stream(1), receivers=("n2",)),))

    assert "suppresses" not in " ".join(reasons(alone, [*GONE, *ASKED, report("10.77.0.2", 5.0, "p2")]))
