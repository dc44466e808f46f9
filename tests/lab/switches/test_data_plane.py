"""The emulated switch's data plane on this machine's kernel: which port gets which frame, rule by rule.

The cases of a table are one fabric's: see ``stage``.
"""

import subprocess
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv6Address, ip_address

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.netlink import NetlinkSocket
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter, Unregistered
from _mcast.net.protocols.snooping_config import ForwardingSettings, Lookup
from _mcast.net.protocols.storm_control import PortLimit
from _mcast.net.sockets.bpf import CONTROL_FRAMES
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire.membership import Address
from tests.lab.read_back import ReadablePlane
from tests.lab.stage import LONG_OPTIONS, MARK, ROUTER_ALERT, Stage, frame, icmpv6, mac_of, stage

pytestmark = [
    pytest.mark.lab,
    pytest.mark.xdist_group("one switch and its data plane"),
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

Members = Mapping[tuple[Address, str], SourceFilter]
Routers = Mapping[tuple[Dialect, str], bool]


@contextmanager
def plane_of(on: Stage, dialects: tuple[Dialect, ...] = tuple(Dialect)) -> Iterator[ReadablePlane]:
    plane = ReadablePlane(on.fabric.switch_fd("sw1"))
    try:
        plane.install(dialects)
        yield plane
    finally:
        plane.close()


def include(*sources: str) -> SourceFilter:
    return SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(map(ip_address, sources))))  # type: ignore[type-var]


def exclude(*sources: str) -> SourceFilter:
    return SourceFilter(sources=tuple(sorted(map(ip_address, sources))))  # type: ignore[type-var]


def entries(*lines: tuple[str, str, SourceFilter]) -> dict[tuple[Address, str], SourceFilter]:
    return {(ip_address(group), port): sources for group, port, sources in lines}


ALL = {"p2", "p3", "p4"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Rules:
    """Tables, a mode, and where the datagrams (source, group) must come out."""

    members: Members = field(default_factory=dict)
    routers: Routers = field(default_factory=dict)
    dialect: Dialect = Dialect.IGMP
    snooping: bool = True
    unregistered: Unregistered = Unregistered.DROP
    lookup: Lookup = Lookup.IP
    source_filtering: bool = True
    wanted: Mapping[tuple[str, str], set[str]]


A, B, C = "10.0.0.1", "10.0.0.8", "10.0.0.9"
A6, B6, C6 = "fd00::1", "fd00::8", "fd00::9"
TABLES = {
    "sources": Rules(
        members=entries(
            ("239.1.1.1", "p2", ANY_SOURCE),
            ("239.1.1.1", "p3", exclude(A, B)),
            ("239.1.1.1", "p4", include(A)),
            ("239.1.1.2", "p4", include(B, C)),
        ),
        wanted={
            (A, "239.1.1.1"): {"p2", "p4"},
            (B, "239.1.1.1"): {"p2"},
            (C, "239.1.1.1"): {"p2", "p3"},
            (A, "239.1.1.2"): set(),
            (B, "239.1.1.2"): {"p4"},
            (A, "239.1.1.3"): set(),
        },
    ),
    "an included source alone makes the group registered": Rules(
        members=entries(("239.1.1.1", "p4", include(A))),
        unregistered=Unregistered.FLOOD,
        wanted={(B, "239.1.1.1"): set(), (A, "239.1.1.1"): {"p4"}, (B, "239.1.1.2"): ALL},
    ),
    "router ports get every registered group, of refused sources too": Rules(
        members=entries(("239.1.1.1", "p2", exclude(A)), ("239.1.1.1", "p3", exclude(A))),
        routers={(Dialect.IGMP, "p3"): True, (Dialect.MLD, "p4"): True},
        wanted={
            (A, "239.1.1.1"): {"p3"},
            (B, "239.1.1.1"): {"p2", "p3"},
            (A, "239.9.9.9"): set(),
        },
    ),
    "unregistered to router ports": Rules(
        members=entries(("239.1.1.1", "p2", ANY_SOURCE)),
        routers={(Dialect.IGMP, "p3"): True, (Dialect.MLD, "p4"): True},
        unregistered=Unregistered.ROUTER_PORTS,
        wanted={(A, "239.1.1.1"): {"p2", "p3"}, (A, "239.9.9.9"): {"p3"}},
    ),
    "groups of the link always flood, and without snooping all do": Rules(
        members=entries(("239.1.1.1", "p2", ANY_SOURCE)),
        wanted={
            (A, "224.0.0.1"): ALL,
            (A, "224.0.0.251"): ALL,
            (A, "224.0.1.1"): set(),
            (A, "239.0.0.5"): set(),  # shares its MAC address with 224.0.0.5, which only matters with MAC
        },
    ),
    "no snooping": Rules(
        members=entries(("239.1.1.1", "p2", exclude(A))),
        snooping=False,
        wanted={(A, "239.1.1.1"): ALL, (A, "239.9.9.9"): ALL},
    ),
    "coarse sources": Rules(
        members=entries(("239.1.1.1", "p2", exclude(A)), ("239.1.1.1", "p3", include(B))),
        source_filtering=False,
        wanted={(A, "239.1.1.1"): {"p2", "p3"}, (B, "239.1.1.1"): {"p2", "p3"}},
    ),
    "MAC addresses": Rules(
        members=entries(
            ("239.1.1.1", "p2", exclude(A)),
            ("225.129.1.1", "p3", include(B)),
            ("239.2.2.2", "p4", ANY_SOURCE),
        ),
        routers={(Dialect.MLD, "p4"): True},
        lookup=Lookup.MAC,
        wanted={
            (A, "239.1.1.1"): {"p2", "p3"},
            (A, "225.129.1.1"): {"p2", "p3"},
            (A, "232.1.1.1"): {"p2", "p3"},  # nobody's group, but their address
            (A, "239.2.2.2"): {"p4"},
            (A, "239.2.2.3"): set(),
            (A, "239.0.0.5"): ALL,
            (A, "225.128.0.9"): ALL,
            (A, "224.0.0.7"): ALL,
            (A, "239.64.0.5"): set(),
        },
    ),
    "MAC addresses, unregistered flood": Rules(
        members=entries(("239.1.1.1", "p2", ANY_SOURCE)),
        routers={(Dialect.IGMP, "p3"): True},
        lookup=Lookup.MAC,
        unregistered=Unregistered.FLOOD,
        wanted={(A, "231.129.1.1"): {"p2", "p3"}, (A, "239.1.1.2"): ALL},
    ),
    "IPv6 sources": Rules(
        dialect=Dialect.MLD,
        members=entries(
            ("ff15::1", "p2", ANY_SOURCE),
            ("ff15::1", "p3", exclude(A6, B6)),
            ("ff15::1", "p4", include(A6)),
            ("ff35::2", "p4", include(B6)),
        ),
        wanted={
            (A6, "ff15::1"): {"p2", "p4"},
            (B6, "ff15::1"): {"p2"},
            (C6, "ff15::1"): {"p2", "p3"},
            (A6, "ff35::2"): set(),
            (B6, "ff35::2"): {"p4"},
            (A6, "ff15::3"): set(),
            (A6, "ff02::1"): ALL,
            (A6, "ff02::fb"): set(),
            (A6, "ff02::1:ff00:1"): set(),
            (A6, "ff12::1"): set(),
            (A, "239.1.1.1"): ALL,  # the other family has a mode of its own, which is off
        },
    ),
    "IPv6 router ports": Rules(
        dialect=Dialect.MLD,
        members=entries(("ff15::1", "p2", exclude(A6))),
        routers={(Dialect.IGMP, "p3"): True, (Dialect.MLD, "p4"): True},
        unregistered=Unregistered.ROUTER_PORTS,
        wanted={(A6, "ff15::1"): {"p4"}, (B6, "ff15::1"): {"p2", "p4"}, (A6, "ff15::2"): {"p4"}},
    ),
    "IPv6 by MAC address": Rules(
        dialect=Dialect.MLD,
        members=entries(("ff15::1:0:3", "p2", exclude(A6)), ("ff35::2:0:3", "p3", include(B6))),
        lookup=Lookup.MAC,
        unregistered=Unregistered.FLOOD,
        wanted={
            (A6, "ff15::1:0:3"): {"p2", "p3"},
            (A6, "ff18::7:0:3"): {"p2", "p3"},
            (A6, "ff02::3"): {"p2", "p3"},
            (A6, "ff02::1"): ALL,
            (A6, "ff15::9:0:1"): ALL,  # shares its MAC address with ff02::1
            (A6, "ff15::1:0:2"): ALL,
        },
    ),
}


@pytest.fixture(scope="module")
def network() -> Iterator[tuple[Stage, ReadablePlane]]:
    with stage() as on, plane_of(on) as plane:
        yield on, plane


@contextmanager
def told(plane: ReadablePlane, members: Members, routers: Routers) -> Iterator[None]:
    """Tables for a while; both families' modes are off again afterwards."""
    plane.apply(members, routers)
    try:
        yield
    finally:
        plane.apply(dict.fromkeys(members), dict.fromkeys(routers, False))
        for dialect in Dialect:
            plane.set_mode(dialect, snooping=False, unregistered=Unregistered.FLOOD)
        assert plane.members() == {}
        assert plane.groups() == frozenset()
        assert plane.member_macs() == frozenset()
        assert plane.routers() == frozenset()


@pytest.mark.parametrize("rules", TABLES.values(), ids=TABLES.keys())
def test_tables_determine_egress_ports(rules: Rules, network: tuple[Stage, ReadablePlane]) -> None:
    on, plane = network
    with told(plane, rules.members, rules.routers):
        # After the tables: keys of sets follow the mode.
        plane.set_mode(
            rules.dialect,
            snooping=rules.snooping,
            unregistered=rules.unregistered,
            settings=ForwardingSettings(lookup=rules.lookup, source_filtering=rules.source_filtering),
        )
        found = on.ports([frame(source, group, b"datagram") for source, group in rules.wanted])
        assert dict(zip(rules.wanted, found, strict=True)) == rules.wanted


def test_source_filter_can_be_changed_and_reapplied(network: tuple[Stage, ReadablePlane]) -> None:
    on, plane = network
    entry = (IPv4Address("239.1.1.1"), "p2")
    datagrams = [frame(source, "239.1.1.1", b"datagram") for source in (A, B)]
    steps: list[tuple[SourceFilter | None, list[set[str]]]] = [
        (include(A), [{"p2"}, set()]),
        (include(A), [{"p2"}, set()]),
        (include(A, B), [{"p2"}, {"p2"}]),
        (include(), [set(), set()]),
        (exclude(A), [set(), {"p2"}]),
        (exclude(B), [{"p2"}, set()]),
        (ANY_SOURCE, [{"p2"}, {"p2"}]),
        (None, [set(), set()]),
        (None, [set(), set()]),
    ]
    with told(plane, {}, {}):
        plane.set_mode(
            Dialect.IGMP,
            snooping=True,
            unregistered=Unregistered.DROP,
            settings=ForwardingSettings(source_filtering=True),
        )
        for sources, wanted in steps:
            plane.apply({entry: sources})
            assert on.ports(datagrams) == wanted, sources
            known = None if sources == include() else sources
            assert plane.members() == ({} if known is None else {entry: known})


# --- what is trapped, and what the tap sees ---------------------------------------------------------------

IGMP_REPORT = frame(A, "239.1.1.1", bytes((0x16, 0, 0, 0)) + bytes(4), protocol=2)
PIM_HELLO = frame(A, "224.0.0.13", bytes((0x20, 0, 0, 0)), protocol=103)
PIM6_HELLO = frame(A6, "ff02::d", bytes((0x20, 0, 0, 0)), protocol=103)
PIM_ELSEWHERE = frame(A, "239.1.1.1", bytes((0x21, 0, 0, 0)), protocol=103)
MLD_FRAMES = [
    frame(A6, group, icmpv6(kind), protocol=58, options=options)
    for kind, group in ((130, "ff02::1"), (131, "ff15::1"), (132, "ff02::2"), (143, "ff02::16"))
    for options in (b"", ROUTER_ALERT, LONG_OPTIONS)
]
OTHER_ICMPV6 = [
    frame(A6, "ff02::1", icmpv6(kind), protocol=58, options=options)
    for kind in (128, 129, 133, 135, 142, 144)
    for options in (b"", ROUTER_ALERT)
]
DATAGRAMS = [frame(A, "239.1.1.1", b"x"), frame(A6, "ff15::1", b"x")]


@pytest.mark.parametrize("snooping", [True, False])
@pytest.mark.parametrize(
    ("dialects", "trapped", "passed"),
    [
        (
            (Dialect.IGMP,),
            [IGMP_REPORT],
            [*MLD_FRAMES, *OTHER_ICMPV6, PIM_HELLO, PIM6_HELLO, DATAGRAMS[1]],
        ),
        (
            (Dialect.IGMP, Dialect.MLD),
            [IGMP_REPORT, *MLD_FRAMES],
            [*OTHER_ICMPV6, PIM_HELLO],  # ff02::d has members, or it is pruned
        ),
    ],
    ids=["IGMP", "IGMP and MLD"],
)
def test_messages_of_enabled_protocols_are_trapped_in_every_mode(
    dialects: tuple[Dialect, ...], trapped: list[bytes], passed: list[bytes], *, snooping: bool
) -> None:
    with stage() as on, plane_of(on, dialects) as plane:
        for dialect in dialects:
            plane.set_mode(dialect, snooping=snooping, unregistered=Unregistered.DROP)
        assert on.ports(trapped) == [set()] * len(trapped)
        assert on.ports(passed) == [ALL] * len(passed)


def test_tap_captures_only_control_frames(network: tuple[Stage, ReadablePlane]) -> None:
    on, _ = network
    with inside(on.fabric.switch_fd("sw1")):
        tap = Tap("p1", CONTROL_FRAMES)
    sent = [IGMP_REPORT, PIM_HELLO, PIM6_HELLO, PIM_ELSEWHERE, *MLD_FRAMES, *OTHER_ICMPV6, *DATAGRAMS]
    on.ports(sent)
    seen = [seen.data for seen in tap.frames()]
    tap.close()
    assert [data[: data.rfind(MARK)] for data in seen] == [
        IGMP_REPORT,
        PIM_HELLO,
        PIM6_HELLO,
        *MLD_FRAMES,
    ]


def test_nft_prints_the_tables_of_both_families(network: tuple[Stage, ReadablePlane]) -> None:
    on, plane = network
    members = entries(
        ("239.1.1.1", "p2", exclude(A)), ("ff15::1", "p3", include(A6)), ("ff15::2", "p4", ANY_SOURCE)
    )
    with told(plane, members, {(Dialect.MLD, "p4"): True}):
        plane.set_mode(
            Dialect.IGMP,
            snooping=True,
            unregistered=Unregistered.DROP,
            settings=ForwardingSettings(source_filtering=True),
        )
        plane.set_mode(
            Dialect.MLD,
            snooping=True,
            unregistered=Unregistered.DROP,
            settings=ForwardingSettings(source_filtering=True),
        )
        by_address = listing(on)
        plane.set_mode(
            Dialect.IGMP,
            snooping=True,
            unregistered=Unregistered.DROP,
            settings=ForwardingSettings(lookup=Lookup.MAC),
        )
        by_mac = listing(on)
    for line in (
        'elements = { "p2" . 239.1.1.1 . 10.0.0.1 }',
        'elements = { "p3" . ff15::1 . fd00::1 }',
        'elements = { "p4" . ff15::2 }',
        "meta protocol ip6 goto mld_acl",
        "icmpv6 type 130-132 drop",
        "icmpv6 type mld2-listener-report drop",
        'elements = { "p4" }',
    ):
        assert line in by_address
    assert 'elements = { "p2" . 01:00:5e:01:01:01 }' in by_mac
    assert "239.1.1.1" not in by_mac
    assert "oifname . ether daddr @member_macs accept" in by_mac


def listing(on: Stage) -> str:
    with inside(on.fabric.switch_fd("sw1")):
        try:
            return subprocess.run(
                ("nft", "list", "ruleset"), capture_output=True, text=True, check=True
            ).stdout
        except FileNotFoundError:
            pytest.skip("the program nft is not installed")


def test_storm_control_drops_only_multicast(network: tuple[Stage, ReadablePlane]) -> None:
    on, plane = network
    storm = [frame("10.0.0.1", "239.1.1.1", b"storm")] * 30
    to_a_station = b"\2\0\0\0\0\x99" + storm[0][6:]
    plane.control_storms((PortLimit(port="p1", rate_per_s=10),))
    try:
        began_s = time.monotonic()
        found = on.ports(storm)
        earned = 10 * (time.monotonic() - began_s)  # tokens that the bucket gains during the storm
        others = on.ports([to_a_station] * 30)
    finally:
        plane.control_storms(())
    passed = [ports == ALL for ports in found]
    assert passed[:10] == [True] * 10
    assert sum(passed) <= 11 + earned
    assert others == [ALL] * 30
    assert on.ports(storm) == [ALL] * 30


# --- any tables, any datagrams ----------------------------------------------------------------------------

GROUPS_V4 = ["239.1.1.1", "239.129.1.1", "225.1.1.1", "232.1.1.2", "239.0.0.5", "224.0.0.5", "225.128.0.5"]
GROUPS_V6 = ["ff15::1", "ff35::1", "ff15::1:1", "ff02::1", "ff12::1", "ff01::9", "ff15::2"]
families = st.sampled_from([(Dialect.IGMP, GROUPS_V4, [A, B, C]), (Dialect.MLD, GROUPS_V6, [A6, B6, C6])])
modes = st.fixed_dictionaries(
    {
        "snooping": st.sampled_from([True, True, True, False]),
        "unregistered": st.sampled_from(Unregistered),
        "lookup": st.sampled_from(Lookup),
        "source_filtering": st.booleans(),
        "floods_link_groups": st.booleans(),
        "no_unregistered_ports": st.sampled_from([frozenset(), frozenset({"p2"}), frozenset({"p1", "p3"})]),
        "spared_all_floods": st.booleans(),
    }
)


@st.composite
def situations(draw: st.DrawFn) -> tuple[Dialect, dict[str, object], Members, Routers, list[tuple[str, str]]]:
    dialect, groups, sources = draw(families)
    filters = st.builds(
        lambda mode, chosen: SourceFilter(mode=mode, sources=tuple(map(ip_address, sorted(chosen)))),
        st.sampled_from(FilterMode),
        st.sets(st.sampled_from(sources)),
    )
    members = draw(
        st.dictionaries(
            st.tuples(st.sampled_from(groups).map(ip_address), st.sampled_from(sorted(ALL))), filters
        )
    )
    routers = draw(
        st.dictionaries(
            st.tuples(st.sampled_from(Dialect), st.sampled_from(sorted(ALL))), st.just(True), max_size=2
        )
    )
    return dialect, draw(modes), members, routers, [(s, g) for s in sources for g in groups]


def alike(one: Address, other: Address, lookup: object) -> bool:
    return mac_of(one) == mac_of(other) if lookup is Lookup.MAC else one == other


def receives(
    port: str,
    source: Address,
    group: Address,
    dialect: Dialect,
    mode: Mapping[str, object],
    members: Members,
    routers: Routers,
) -> bool:
    """What a switch should do, in a few lines, to hold against what nftables does."""
    by_mac = mode["lookup"] is Lookup.MAC
    spared = port in mode["no_unregistered_ports"]  # type: ignore[operator]
    spared_all = spared and mode["spared_all_floods"]
    of_link = (
        [IPv4Address(0xE0000000 + n) for n in range(256)] if group.version == 4 else [ip_address("ff02::1")]
    )
    if not mode["snooping"] or any(alike(group, one, mode["lookup"]) for one in of_link):
        return not spared_all
    if isinstance(group, IPv6Address) and group.packed[1] & 15 <= 2 and mode["floods_link_groups"]:
        return not spared_all
    known = [
        (at, sources)
        for (one, at), sources in members.items()
        if alike(one, group, mode["lookup"]) and sources != SourceFilter(mode=FilterMode.INCLUDE)
    ]
    if not known and mode["unregistered"] is not Unregistered.ROUTER_PORTS:
        return mode["unregistered"] is Unregistered.FLOOD and (not spared or (dialect, port) in routers)
    coarse = by_mac or not mode["source_filtering"]
    wanted = any(at == port and (coarse or sources.passes(source)) for at, sources in known)
    return wanted or (dialect, port) in routers


def tell(plane: ReadablePlane, dialect: Dialect, mode: Mapping[str, object]) -> None:
    own = {name: value for name, value in mode.items() if name not in {"snooping", "unregistered"}}
    plane.set_mode(
        dialect,
        snooping=bool(mode["snooping"]),
        unregistered=Unregistered(mode["unregistered"]),
        settings=ForwardingSettings(**own),  # type: ignore[arg-type]
    )


@settings(max_examples=150, deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(situation=situations())
def test_kernel_forwarding_matches_tables(
    situation: tuple[Dialect, dict[str, object], Members, Routers, list[tuple[str, str]]],
    network: tuple[Stage, ReadablePlane],
) -> None:
    on, plane = network
    dialect, mode, members, routers, datagrams = situation
    with told(plane, members, routers):
        tell(plane, dialect, mode)
        found = on.ports([frame(source, group, b"datagram") for source, group in datagrams])
    for (source, group), ports in zip(datagrams, found, strict=True):
        wanted = {
            port
            for port in ALL
            if receives(port, ip_address(source), ip_address(group), dialect, mode, members, routers)
        }
        assert ports == wanted, f"{source} to {group}"


@pytest.mark.parametrize("room", [None, 100_000], ids=["one transaction", "several"])
def test_update_of_10000_entries_loses_no_frames_for_remaining_members(
    network: tuple[Stage, ReadablePlane], room: int | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    on, plane = network
    groups = [IPv4Address("239.2.0.0") + number for number in range(3500)]
    before: Members = {(group, port): ANY_SOURCE for group in groups for port in sorted(ALL)}
    after: Members = {entry: include("10.0.0.1") for entry in before}
    datagram = frame("10.0.0.1", str(groups[-1]), b"datagram")
    if room is not None:
        monkeypatch.setattr(NetlinkSocket, "_room_for", lambda self, size: room)
    transaction, heard = NetlinkSocket.transaction, []

    def watched(self: NetlinkSocket, messages: list[bytes], what: str = "", **rest: str) -> None:
        transaction(self, messages, what, **rest)
        heard.extend(on.ports([datagram]))

    plane.set_mode(
        Dialect.IGMP,
        snooping=True,
        unregistered=Unregistered.FLOOD,
        settings=ForwardingSettings(source_filtering=True),
    )
    monkeypatch.setattr(NetlinkSocket, "transaction", watched)
    with told(plane, before, {}):
        assert plane.members() == before
        plane.apply(after)
        assert plane.members() == after
        plane.set_mode(
            Dialect.IGMP,
            snooping=True,
            unregistered=Unregistered.FLOOD,
            settings=ForwardingSettings(lookup=Lookup.MAC),
        )
        assert len(plane.member_macs()) == len(before)
        plane.set_mode(Dialect.IGMP, snooping=True, unregistered=Unregistered.FLOOD)
    assert plane.members() == {}
    assert all(ports == ALL for ports in heard), "a member missed a datagram"
    changes = 7
    assert len(heard) > changes if room else len(heard) >= changes
