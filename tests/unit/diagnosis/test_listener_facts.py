"""A listener's summary as facts, and the causes that those fit."""

from ipaddress import ip_address

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening.listener import Listener
from _mcast.net.wire import ethernet, ipv4
from _mcast.net.wire.membership import Query
from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.listener_facts import facts_from_summary
from _mcast_site.facts.host_multicast import GroupFlooded
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen


def query(source="10.0.0.254", **says):
    address = ip_address(source)
    return Dialect.of(address).frame(Query(**says), source_mac=b"\2\0\0\0\0\xfe", source=address)


def data(group, source="10.0.0.5"):
    packet = ipv4.Ipv4Packet(
        source=ip_address(source), destination=ip_address(group), protocol=17, ttl=1, payload=bytes(8)
    )
    frame = ethernet.EthernetFrame(
        destination=ethernet.multicast_mac(ip_address(group)),
        source=b"\2\0\0\0\0\5",
        ethertype=ethernet.ETHERTYPE_IPV4,
        payload=ipv4.encode(packet),
    )
    return ethernet.encode(frame)


def facts(*story, listened_s=130.0, protocols=(Dialect.IGMP,)):
    machine = Listener(own=[], protocols=protocols)
    for at_s, frame in story:
        machine.receive(frame, at_s)
    return facts_from_summary(machine.summary(listened_s), "eth0")


def causes(found):
    return [cause.key for cause in diagnose(found)]


def test_no_query_within_query_interval_indicates_missing_querier():
    found = facts()
    assert found == (NoQuerier(where="eth0", family=Family.IGMP, heard_for_s=130.0),)
    assert causes(found)[0] == "snooping-without-querier"


def test_short_period_without_queries_yields_no_fact():
    assert facts(listened_s=100.0) == ()


def test_no_mld_query_indicates_missing_querier():
    found = facts(protocols=(Dialect.MLD,))
    assert [one.family for one in found] == [Family.MLD]
    assert causes(found)[0] == "snooping-without-querier"


def test_active_querier_yields_fact_and_no_cause():
    story = ((3.0, query()), (128.0, query()))
    found = facts(*story)
    assert found == (
        QuerierSeen(where="eth0", family=Family.IGMP, address="10.0.0.254", version=2, interval_s=125.0),
    )
    assert causes(found) == []


def test_querier_that_stops_sending_counts_as_missing():
    (fact,) = facts((3.0, query()), listened_s=400.0)
    assert fact == NoQuerier(where="eth0", family=Family.IGMP, heard_for_s=397.0)


def test_querier_fact_includes_vlan_version_and_advertised_interval():
    frame = ethernet.tagged(query(version=3, query_interval_s=20.0, robustness=2), 20)
    (fact,) = (one for one in facts((1.0, frame), listened_s=10.0))
    assert (fact.vlan, fact.version, fact.interval_s) == ("20", 3, 20.0)


def test_querier_of_other_address_family_is_identified():
    found = facts((1.0, query("fe80::1", version=1)), protocols=(Dialect.IGMP, Dialect.MLD))
    assert "querier-of-other-family" in causes(found)


def test_querier_with_zero_source_address_is_identified():
    assert causes(facts((1.0, query("0.0.0.0"))))[0] == "querier-zero-source"


def test_flooding_is_reported_per_group():
    story = ((1.0, query()), (2.0, data("239.1.1.1")), (3.0, data("239.1.1.1", "10.0.0.6")))
    found = facts(*story, listened_s=10.0)
    assert found[1:] == (GroupFlooded(where="eth0", group="239.1.1.1", datagrams=2, interface="eth0"),)
    assert causes(found) == ["snooping-off-floods"]


def test_querier_that_ignores_election_indicates_several_queriers():
    story = [
        (at_s + late, query(f"10.0.0.{last}")) for at_s in (0, 125, 250) for late, last in ((1, 1), (5, 9))
    ]
    found = facts(*story, listened_s=260.0)
    assert {one.address: one.after_losing for one in found} == {"10.0.0.1": 0, "10.0.0.9": 3}
    assert causes(found) == ["several-queriers"]


def test_unused_native_vlan_needs_no_querier():
    def tagged(frame):
        return frame[:12] + bytes.fromhex("810000d2") + frame[12:]

    story = ((0, tagged(query())), (1, tagged(data("239.1.1.1"))))
    assert not [fact for fact in facts(*story) if isinstance(fact, NoQuerier)]
    assert [fact.vlan for fact in facts(*story, (2, data("239.1.1.2"))) if isinstance(fact, NoQuerier)] == [
        ""
    ]
