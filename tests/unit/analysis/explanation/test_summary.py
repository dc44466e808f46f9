"""The summary of an explanation states only the causes that the records prove."""

from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.snooping_config import RelayTo
from _mcast.plan.types.by_protocol import ByProtocol
from tests.unit.analysis.explanation.story import (
    ASKS,
    WITH_ROUTER,
    aged,
    explained,
    member,
    mode,
    query,
    report,
    router,
    with_host,
    with_switch,
)

QUERIED = router(WITH_ROUTER, ASKS)
MEMBERS = [mode(), member("p2"), member("p3")]
EXPIRED = [*MEMBERS, aged("p2", 260.5), *(query("10.77.0.5", at_s) for at_s in (0.0, 31.0, 156.0, 281.0))]
UNKNOWN = "The run's records do not show the root cause."


def test_mismatched_timers_name_the_physical_switch_and_its_vlan():
    slow = router(WITH_ROUTER, replace(ASKS, query_interval_s=300.0))
    slow = with_switch(slow, behaviour={"membership_interval_s": 125.0})
    vlan = replace(
        slow,
        switches=(replace(slow.switches[0], name="edge.52", chassis="edge", vlan=52),),
        hosts=tuple(replace(host, switch="edge.52") for host in slow.hosts),
    )
    records = [*MEMBERS, aged("p2", 200.0), query("10.77.0.5", 0.0)]
    assert explained(vlan, [replace(record, switch="edge.52") for record in records]).summary == (
        "The querier on r1 sends a query every 300 s, "
        "but edge (VLAN 52) expires group memberships after 125 s."
    )


def test_a_working_querier_is_not_blamed():
    summary = explained(QUERIED, EXPIRED).summary
    assert summary.endswith(UNKNOWN)
    assert "querier" not in summary


def test_a_delayed_answer_is_a_cause_only_with_report_suppression():
    config = HostConfig(address=QUERIED.host("n2").address, mac=bytes(6), extra_delay_s=10.0)
    slow = with_host(QUERIED, "n2", emulated=ByProtocol({Dialect.IGMP: config}))
    records = [*EXPIRED, report("10.77.0.2", 5.0, "p2")]
    assert explained(slow, records).summary.endswith(UNKNOWN)
    flooding = with_switch(slow, behaviour={"relay_reports_to": RelayTo.ALL})
    summary = explained(flooding, records).summary
    assert summary.startswith("n2 delays its answers to queries by 10 s. sw1 forwards membership reports")
