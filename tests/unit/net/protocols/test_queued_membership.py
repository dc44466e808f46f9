"""Open vSwitch's member table: who ages when, and what becomes of a group whose members have left."""

from ipaddress import IPv4Address, IPv6Address

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Effect, TableChange
from _mcast.net.protocols.queued_membership import GroupQueue
from _mcast.net.protocols.snooping import SnoopingSwitch
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.membership import Address, Leave, Message, Report

FIRST, SECOND = IPv4Address("239.192.0.1"), IPv4Address("239.192.0.2")
GROUP6 = IPv6Address("ff15::1")
SOURCES = {Dialect.IGMP: IPv4Address("10.77.0.1"), Dialect.MLD: IPv6Address("fe80::1")}


def switch(queue: GroupQueue, dialect: Dialect = Dialect.IGMP) -> SnoopingSwitch:
    config = SnoopingConfig(dialect=dialect, ages_in_turn=True, fast_leave=True, membership_interval_s=100)
    found = SnoopingSwitch(config, ("p1", "p2", "p3"), queue)
    found.start(0.0)
    return found


def say(to: SnoopingSwitch, port: str, message: Message, at_s: float) -> list[Effect]:
    dialect = to.config.dialect
    frame = dialect.frame(message, source_mac=bytes(6), source=SOURCES[dialect])
    return [*to.tick(at_s), *to.receive(port, frame, at_s)]


def join(to: SnoopingSwitch, port: str, group: Address, at_s: float) -> None:
    say(to, port, Report(version=to.config.dialect.leaves_version, group=group), at_s)


def test_members_expire_only_when_their_group_is_first_in_queue() -> None:
    one = switch(GroupQueue())
    join(one, "p1", SECOND, 1)
    join(one, "p1", FIRST, 50)
    join(one, "p2", SECOND, 60)
    assert one.next_deadline() == 150
    one.tick(140)
    assert (SECOND, "p1") in one.members()  # due since 101, but FIRST comes first
    join(one, "p1", FIRST, 145)
    assert one.next_deadline() == 145
    one.tick(145)
    assert one.members() == ((FIRST, "p1"), (SECOND, "p2"))


def test_empty_group_stays_registered_until_first_in_queue() -> None:
    one = switch(GroupQueue())
    join(one, "p1", FIRST, 1)
    join(one, "p1", SECOND, 2)
    left = say(one, "p1", Leave(group=SECOND), 10)
    lines = [(line.port, line.present) for line in left if isinstance(line, TableChange)]
    assert lines == [("p1", False), ("", True)]
    one.tick(90)
    changes = [line for line in one.tick(101) if isinstance(line, TableChange)]
    assert [(line.group, line.port, line.present) for line in changes] == [
        (FIRST, "p1", False),
        (SECOND, "", False),
    ]
    assert one.next_deadline() is None


def test_join_replaces_empty_group_entry() -> None:
    one = switch(GroupQueue())
    join(one, "p1", FIRST, 1)
    join(one, "p1", SECOND, 2)
    say(one, "p1", Leave(group=SECOND), 10)
    changes = say(one, "p2", Report(version=2, group=SECOND), 20)
    lines = [(line.port, line.present) for line in changes if isinstance(line, TableChange)]
    assert lines == [("p2", True), ("", False)]


def test_igmp_and_mld_share_one_queue() -> None:
    queue = GroupQueue()
    igmp, mld = switch(queue), switch(queue, Dialect.MLD)
    join(mld, "p1", GROUP6, 1)
    join(igmp, "p1", FIRST, 2)
    join(igmp, "p2", FIRST, 50)
    join(mld, "p2", GROUP6, 60)
    mld.tick(110)
    assert mld.next_deadline() is None
    assert len(mld.members()) == 2
    join(igmp, "p2", FIRST, 115)
    assert mld.next_deadline() is not None
    mld.tick(115)
    assert mld.members() == ((GROUP6, "p2"),)
