"""Drivers of switches against real hosts: what they learn of IPv6 and of sources, and what they record."""

import socket
import textwrap
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import Igmp, Mode, Record, TableUpdate
from _mcast.engine.netns.lab_part import LabContext
from _mcast.engine.netns.linux import netlink
from _mcast.engine.netns.linux.netlink import NetlinkSocket, NotificationsLostError
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.netns.network.devices import Devices
from _mcast.engine.netns.recording.clock import Clock
from _mcast.engine.netns.switches import vswitchd
from _mcast.net.protocols.causes import CauseKind
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.snooping_config import Lookup, SnoopingConfig, TopologyChange
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import GroupRecord, Query, RecordReport, RecordType
from _mcast.net.wire.pim import Hello, hello_frame
from _mcast.plan.build import build
from _mcast.plan.types.by_protocol import ByProtocol
from _mcast.plan.types.model import PlanSwitch
from _mcast.scenario.loader import load
from tests.lab.stage import Stage, frame

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

LIMIT_S = 10.0
GROUP, SOURCE, OTHER = (IPv4Address(text) for text in ("232.1.1.1", "10.77.0.1", "10.77.0.9"))
GROUP6 = IPv6Address("ff15::1")
_JOIN_SOURCE, _BLOCK_SOURCE = 39, 38
"""IP_ADD_SOURCE_MEMBERSHIP, IP_BLOCK_SOURCE of ip(7)."""


class Bench:
    """A lab's devices, what they have recorded, and sockets on the hosts."""

    def __init__(self, devices: Devices, loop: Loop, records: list[Record], stack: ExitStack) -> None:
        self.devices = devices
        self.records = records
        self.stage = Stage(devices._fabric, stack)
        self._loop = loop
        self._stack = stack

    def open(self, host: str, family: socket.AddressFamily) -> socket.socket:
        with self.devices.enter_host(host):
            return self._stack.enter_context(socket.socket(family, socket.SOCK_DGRAM))

    def index(self, host: str) -> int:
        with self.devices.enter_host(host):
            return socket.if_nametoindex("eth0")

    def until(self, what: str, true: Callable[[], object]) -> None:
        self._loop.wait_for(lambda: bool(true()), LIMIT_S, lambda: f"{what}; last: {self.records[-3:]}")

    def lines(self, **wanted: object) -> list[TableUpdate]:
        lines = [record for record in self.records if isinstance(record, TableUpdate)]
        return [line for line in lines if all(getattr(line, name) == at for name, at in wanted.items())]


@contextmanager
def bench(
    folder: Path, profile: str, change: Callable[[PlanSwitch], PlanSwitch] = lambda switch: switch
) -> Iterator[Bench]:
    path = folder / "bench.scenario.yaml"
    text = f"""\
        scenario: four nodes on one switch
        source: none
        speed: 1
        network:
          switches: {{sw1: {{profile: {profile}}}}}
          nodes: {{n: {{count: 4, on: sw1}}}}
        traffic:
          one: {{group: 239.192.0.1, senders: [n1], receivers: all, rate: 1/s}}
        expect:
          - {{deliver: one, result: all}}
        """
    path.write_text(textwrap.dedent(text), encoding="utf-8")
    plan = build(load(path).variants[0])
    plan = replace(plan, ipv6=True, switches=tuple(map(change, plan.switches)))
    records: list[Record] = []
    loop = Loop()
    with ExitStack() as stack:
        stack.callback(loop.close)
        devices = Devices(LabContext(plan, loop, Clock(speed=plan.speed), records.append))
        stack.callback(devices.close)
        devices.build()
        devices.start()
        yield Bench(devices, loop, records, stack)


def with_mld(switch: PlanSwitch) -> PlanSwitch:
    mld = SnoopingConfig(dialect=Dialect.MLD, unregistered=Unregistered.DROP, source_filtering=True)
    return replace(switch, behaviour=switch.behaviour | {Dialect.MLD: mld})


def ports_of(on: Bench, source: str, *groups: str) -> list[set[str]]:
    return on.stage.ports([frame(source, group, b"datagram") for group in groups])


def general_query(dialect: Dialect) -> bytes:
    source = ip_address("10.77.0.1" if dialect is Dialect.IGMP else "fe80::1")
    return dialect.frame(Query(version=dialect.records_version), source_mac=b"\2\0\0\0\0\1", source=source)


def test_emulated_switch_snoops_each_address_family_independently(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b", with_mld) as on:
        listener = on.open("n3", socket.AF_INET6)
        request = GROUP6.packed + on.index("n3").to_bytes(4, "little")
        listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, request)
        on.until("n3's MLD report", lambda: bool(on.lines(table="member", group=str(GROUP6))))
        assert [(line.port, line.protocol) for line in on.lines(group=str(GROUP6))] == [("p3", "mld")]
        assert ports_of(on, "fe80::1", "ff15::1", "ff15::2", "ff02::fb", "ff02::1") == [
            {"p3"},
            set(),
            set(),
            {"p2", "p3", "p4"},
        ]
        modes = {record.protocol: record.unregistered for record in on.records if isinstance(record, Mode)}
        assert modes["mld"] == "drop"
        on.stage.ports([general_query(Dialect.MLD)])
        on.until("the query's router port", lambda: bool(on.lines(table="router-port", protocol="mld")))
        assert on.lines(table="router-port", protocol="igmp") == []
        assert [line.address for line in on.lines(table="querier")] == ["fe80::1"]
        assert modes["igmp"] == "flood"
        assert ports_of(on, "10.77.0.1", "239.9.9.9") == [{"p2", "p3", "p4"}]


def test_restart_discards_unread_frames(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b") as on:
        on.stage.ports([general_query(Dialect.IGMP)])
        assert on.lines(table="router-port") == []
        on.devices.restart_switch("sw1")
        on.until("the restart", lambda: on.lines(table="router-port"))
        assert [line.present for line in on.lines(table="router-port")] == [True, False]


def test_bridge_is_resynchronised_after_lost_notifications(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    receive, lost = NetlinkSocket.receive, []

    def noting(self: NetlinkSocket) -> tuple[bytes, ...]:
        try:
            return receive(self)
        except NotificationsLostError:
            lost.append(self)
            raise

    monkeypatch.setattr(NetlinkSocket, "receive", noting)
    monkeypatch.setattr(netlink, "NOTIFICATION_BUFFER", 4096)
    groups = [IPv4Address("239.3.0.0") + number for number in range(600)]

    def report(kind: RecordType) -> list[bytes]:
        records = [GroupRecord(type=kind, group=group) for group in groups]
        parts = [tuple(records[first : first + 100]) for first in range(0, len(records), 100)]
        return [
            Dialect.IGMP.frame(RecordReport(records=part), source_mac=b"\2\0\0\0\0\1", source=SOURCE)
            for part in parts
        ]

    with bench(tmp_path, "linux-bridge") as on:
        for kind, present in ((RecordType.TO_EX, True), (RecordType.TO_IN, False)):
            on.stage.ports(report(kind))
            on.until(
                f"all groups present={present}",
                lambda present=present: (
                    len(on.lines(table="member", present=present, protocol="igmp")) == len(groups)
                ),
            )
            assert lost, "the kernel kept every notification"
            lost.clear()


def complete(switch: PlanSwitch) -> PlanSwitch:
    behaviour = SnoopingConfig(
        unregistered=Unregistered.DROP,
        source_filtering=True,
        learn_router_from_pim=True,
        on_topology_change=TopologyChange.FLOOD,
        topology_change_queries=1,
    )
    return replace(switch, behaviour=ByProtocol({Dialect.IGMP: behaviour}))


def test_emulated_switch_forwards_by_source_and_records_filter(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b", complete) as on:
        member, address = on.open("n3", socket.AF_INET), on.devices._plan.host("n3").address.packed
        membership = GROUP.packed + address
        member.setsockopt(socket.IPPROTO_IP, _JOIN_SOURCE, membership + SOURCE.packed)
        on.until("an included source", partial(on.lines, filter=f"include {SOURCE}", port="p3"))
        assert ports_of(on, str(SOURCE), str(GROUP)) == [{"p3"}]
        assert ports_of(on, str(OTHER), str(GROUP)) == [set()]
        switch = on.devices._switches["sw1"]
        assert switch.knows(GROUP, "p3", (SOURCE,))
        assert not switch.knows(GROUP, "p3", (SOURCE, OTHER))
        other = on.open("n4", socket.AF_INET)
        address = on.devices._plan.host("n4").address.packed
        other.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, GROUP.packed + address)
        on.until("any source", partial(on.lines, filter="", port="p4", present=True))
        other.setsockopt(socket.IPPROTO_IP, _BLOCK_SOURCE, GROUP.packed + address + SOURCE.packed)
        assert ports_of(on, str(OTHER), str(GROUP)) == [{"p4"}]


def test_changing_lookup_mode_preserves_members(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b", complete) as on:
        member, address = on.open("n3", socket.AF_INET), on.devices._plan.host("n3").address.packed
        member.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, GROUP.packed + address)
        on.until("n3's membership", partial(on.lines, table="member", group=str(GROUP)))
        alias = "239.1.1.1"
        assert ports_of(on, str(SOURCE), str(GROUP), alias) == [{"p3"}, set()]
        switch = on.devices._switches["sw1"]
        behaviour = complete(on.devices._plan.switches[0]).behaviour[Dialect.IGMP]
        switch.configure(replace(behaviour, lookup=Lookup.MAC))
        assert ports_of(on, str(SOURCE), str(GROUP), alias) == [{"p3"}, {"p3"}]
        switch.configure(behaviour)
        assert ports_of(on, str(SOURCE), str(GROUP), alias) == [{"p3"}, set()]


def test_pim_hello_creates_router_port_and_is_forwarded_once(tmp_path: Path) -> None:
    hello = hello_frame(Hello(source=SOURCE, hold_time_s=105), source_mac=b"\2\0\0\0\0\1")
    with bench(tmp_path, "class-b", complete) as on:
        assert on.stage.ports([hello]) == [{"p2", "p3", "p4"}]
        on.until("the router port of a PIM hello", partial(on.lines, table="router-port"))
        assert [line.port for line in on.lines(table="router-port")] == ["p1"]
        assert on.stage.ports([hello]) == [{"p2", "p3", "p4"}]


def test_a_topology_change_floods_until_a_query(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b", complete) as on:
        assert ports_of(on, str(SOURCE), "239.9.9.9") == [set()]
        on.devices.topology_changed("sw1")
        assert ports_of(on, str(SOURCE), "239.9.9.9") == [{"p2", "p3", "p4"}]
        on.stage.ports([general_query(Dialect.IGMP)])
        on.until("the query", partial(on.lines, table="querier"))
        assert ports_of(on, str(SOURCE), "239.9.9.9") == [set()]


def test_emulated_switch_without_mld_snooping_forwards_mld(tmp_path: Path) -> None:
    with bench(tmp_path, "class-b") as on:
        query = general_query(Dialect.MLD)
        assert on.stage.ports([query]) == [{"p2", "p3", "p4"}]
        assert not [record for record in on.records if isinstance(record, Igmp) and record.protocol == "mld"]


def with_sources(switch: PlanSwitch) -> PlanSwitch:
    mld = SnoopingConfig(dialect=Dialect.MLD, source_filtering=True)
    igmp = replace(switch.behaviour[Dialect.IGMP], source_filtering=True)
    return replace(switch, behaviour=ByProtocol({Dialect.IGMP: igmp, Dialect.MLD: mld}))


def asking(switch: PlanSwitch) -> PlanSwitch:
    address = IPv4Address("10.77.254.1")
    querier = replace(switch.querier_ready[Dialect.IGMP], address=address, version=3, max_response_s=0.1)
    igmp = replace(switch.behaviour[Dialect.IGMP], querier=querier)
    return replace(switch, behaviour=ByProtocol({Dialect.IGMP: igmp}))


def test_kernel_bridge_records_sources_and_ipv6_entries(tmp_path: Path) -> None:
    with bench(tmp_path, "linux-bridge", with_sources) as on:
        member, listener = on.open("n3", socket.AF_INET), on.open("n4", socket.AF_INET6)
        address = on.devices._plan.host("n3").address.packed
        membership = GROUP.packed + address
        member.setsockopt(socket.IPPROTO_IP, _JOIN_SOURCE, membership + SOURCE.packed)
        on.until("an included source", lambda: bool(on.lines(filter=f"include {SOURCE}", port="p3")))
        request = GROUP6.packed + on.index("n4").to_bytes(4, "little")
        listener.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_JOIN_GROUP, request)
        on.until("n4's MLD report", lambda: bool(on.lines(group=str(GROUP6), port="p4")))
        assert {line.protocol for line in on.lines(group=str(GROUP6))} == {"mld"}
        assert [line.filter for line in on.lines(group=str(GROUP6))] == [""]
        switch = on.devices._switches["sw1"]
        assert switch.knows(GROUP, "p3", (SOURCE,))
        assert not switch.knows(GROUP, "p3", (OTHER,))
        assert not switch.knows(GROUP, "p2")
        assert switch.knows(IPv4Address("224.0.0.5"), "p2")
        assert not on.lines(group="ff02::16")
        for dialect, address in ((Dialect.MLD, "fe80::1"), (Dialect.IGMP, "10.77.0.1")):
            on.stage.ports([general_query(dialect)])
            queriers = partial(on.lines, table="querier", protocol=dialect.value)
            on.until(f"the {dialect.value} querier", queriers)
            assert [line.address for line in queriers()] == [address]
            routers = partial(on.lines, table="router-port", protocol=dialect.value)
            on.until(f"the {dialect.value} router port", routers)
            assert [line.port for line in routers()] == ["p1"]


def test_kernel_bridge_records_querier_expiry(tmp_path: Path) -> None:
    with bench(tmp_path, "linux-bridge", short_of_memory) as on:
        on.stage.ports([general_query(Dialect.IGMP)])
        querier = partial(on.lines, table="querier", address="10.77.0.1")
        on.until("the querier", lambda: [line.present for line in querier()] == [True])
        on.until("its end", lambda: [line.present for line in querier()] == [True, False])
        known, gone = querier()
        assert gone.cause.kind is CauseKind.QUERIERS_SILENT
        assert gone.at_s >= known.at_s


def short_of_memory(switch: PlanSwitch) -> PlanSwitch:
    igmp = replace(switch.behaviour[Dialect.IGMP], other_querier_interval_s=1.0)
    return replace(switch, behaviour=ByProtocol({Dialect.IGMP: igmp}))


@pytest.mark.parametrize("profile", ["linux-bridge", "ovs-strict", "ovs-strict, emulated: on", "class-c"])
def test_listed_members_omit_router_ports_and_groups_that_are_always_flooded(tmp_path, profile):
    if profile == "ovs-strict" and vswitchd.missing() is not None:
        pytest.skip("Open vSwitch is not installed; fix: apt-get install openvswitch-switch")
    group = IPv4Address("239.1.1.1")
    with bench(tmp_path, profile) as on:
        on.stage.ports([general_query(Dialect.IGMP)])
        on.until("a router port", partial(on.lines, table="router-port", port="p1"))
        assert on.devices.members_of(group) == {"sw1": []}
        request = group.packed + on.devices._plan.host("n3").address.packed
        on.open("n3", socket.AF_INET).setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, request)
        on.until("a member", partial(on.lines, group=str(group), port="p3"))
        assert on.devices.members_of(group) == {"sw1": ["p3 (n3)"]}
        assert on.devices.members_of(IPv4Address("224.0.0.251")) == {}


def test_kernel_bridge_records_blocked_source(tmp_path: Path) -> None:
    with bench(tmp_path, "linux-bridge", asking) as on:
        member = on.open("n3", socket.AF_INET)
        address = on.devices._plan.host("n3").address.packed
        member.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, GROUP.packed + address)
        on.until("any source", lambda: bool(on.lines(group=str(GROUP), filter="", port="p3")))
        member.setsockopt(socket.IPPROTO_IP, _BLOCK_SOURCE, GROUP.packed + address + SOURCE.packed)
        on.until("a blocked source", lambda: bool(on.lines(filter=f"exclude {SOURCE}", port="p3")))
        assert on.devices._switches["sw1"].knows(GROUP, "p3", (OTHER,))
        assert ports_of(on, str(SOURCE), str(GROUP)) == [set()]
