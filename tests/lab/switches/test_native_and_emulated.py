"""Generated scripts have the same effect on the emulated and the native Linux bridge and Open vSwitch.

Scripts are generated: up to four switches in a chain or a star, up to six hosts, reports of all versions,
leaves, queries of real and impossible addresses, groups of the local network, links down and up. Whatever
differs is either a bug in the emulation or listed in docs/internals/kernel-quirks.md. Set
``GENUINE_EXAMPLES=2000`` to run that many scripts per profile instead of the small default.
"""

import os
import tempfile
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path
from random import Random

import hypothesis.strategies as st
import pytest
from hypothesis import HealthCheck, Phase, given, note, settings

from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.netns.switches import vswitchd
from _mcast.net.wire.membership import GroupRecord, Leave, Query, RecordReport, RecordType, Report
from tests.lab.side_by_side import GROUPS, LINK_LOCAL, Ask, Cable, Network, Say, Step, side_by_side

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

WANTED = os.environ.get("GENUINE_EXAMPLES")
EXAMPLES = int(WANTED or 14)
ASKS_S = 0.1
"""The max response time of all queries: the least that the wire can say."""
GENERAL_QUIET_S, GROUP_QUIET_S = 0.2, 0.35
"""Past the grace after a first query, and past the two last-member intervals after a group query; the
kernel's timers fire up to an eighth late."""
SOURCES = (None, IPv4Address("0.0.0.0"), IPv4Address("10.77.0.200"), IPv4Address("192.0.2.1"))
"""The host's own address, none, another of its subnet, a stranger's."""
OPEN_VSWITCH = pytest.mark.skipif(
    vswitchd.missing() is not None, reason="Open vSwitch is not installed: apt-get install openvswitch-switch"
)


@st.composite
def networks(draw: st.DrawFn, profile: str, extra: str) -> Network:
    switches = draw(st.integers(1, 4))
    hosts = draw(st.lists(st.integers(1, switches), min_size=2, max_size=6))
    return Network(
        switches=switches, star=draw(st.booleans()), hosts=tuple(hosts), profile=profile, settings=extra
    )


def spoken(host: str) -> st.SearchStrategy[Step]:
    groups = st.sampled_from((*GROUPS, GROUPS[0], LINK_LOCAL))
    reports = st.builds(Report, version=st.sampled_from((1, 2)), group=groups)
    records = st.builds(
        GroupRecord,
        type=st.sampled_from(RecordType),
        group=groups,
        sources=st.sampled_from(((), (IPv4Address("10.77.0.1"),), (IPv4Address("10.77.0.1"), SOURCES[2]))),
    )
    record_reports = st.builds(RecordReport, records=st.lists(records, min_size=1, max_size=3).map(tuple))
    members = st.one_of(reports, record_reports, reports, st.builds(Leave, group=groups))
    senders = st.sampled_from((None, None, None, *SOURCES))
    said = st.builds(Say, host=st.just(host), message=members, source=senders)
    versions = st.sampled_from((2, 3))
    general = st.builds(Query, version=versions, max_response_s=st.just(ASKS_S))
    asked = st.builds(
        Say,
        host=st.just(host),
        message=general,
        source=st.sampled_from(SOURCES),
        quiet_s=st.just(GENERAL_QUIET_S),
    )
    of_group = st.builds(
        Query, version=versions, max_response_s=st.just(ASKS_S), group=st.sampled_from(GROUPS)
    ) | st.builds(
        Query,
        version=st.just(3),
        max_response_s=st.just(ASKS_S),
        group=st.sampled_from(GROUPS),
        suppress=st.just(True),
    )
    asked_of_group = st.builds(
        Say, host=st.just(host), message=of_group, source=senders, quiet_s=st.just(GROUP_QUIET_S)
    )
    return st.one_of(said, said, said, said, asked, asked_of_group)


def asked_by(switch: int) -> st.SearchStrategy[Step]:
    addresses = (None, None, *(IPv4Address(f"10.77.254.{number}") for number in (50, 100, 200)), SOURCES[1])
    return st.builds(
        Ask,
        switch=st.just(f"sw{switch}"),
        address=st.sampled_from(addresses),
        response_s=st.just(ASKS_S),
        quiet_s=st.just(GENERAL_QUIET_S),
    )


@st.composite
def scripts(draw: st.DrawFn, network: Network) -> tuple[Step, ...]:
    ports = network.ports()
    unplugged: list[tuple[str, str]] = []
    steps: list[Step] = []
    for _ in range(draw(st.integers(1, 8))):
        kind = draw(st.integers(0, 7))
        if kind == 0:
            port = draw(st.sampled_from(ports))
            up = port in unplugged
            (unplugged.remove if up else unplugged.append)(port)
            steps.append(Cable(switch=port[0], port=port[1], up=up))
        elif kind == 1 and network.profile == "linux-bridge":
            steps.append(draw(asked_by(draw(st.integers(1, network.switches)))))
        else:
            host = draw(st.integers(1, len(network.hosts)))
            steps.append(draw(spoken(f"h{host}")))
    return tuple(steps)


def may_leave(step: Step) -> bool:
    return isinstance(step, Say) and isinstance(step.message, Leave | RecordReport)


@st.composite
def scripts_with_leaves(draw: st.DrawFn, network: Network) -> tuple[Step, ...]:
    """Start a querier, and send a leave both before and after a random script."""
    hosts = st.sampled_from([f"h{number}" for number in range(1, len(network.hosts) + 1)])
    querier = draw(asked_by(draw(st.integers(1, network.switches))).filter(lambda step: step.address))
    join = Say(host=draw(hosts), message=Report(version=2, group=GROUPS[0]))
    record = RecordReport(records=(GroupRecord(type=RecordType.TO_IN, group=GROUPS[0]),))
    leave = Say(host=draw(hosts), message=draw(st.sampled_from((Leave(group=GROUPS[0]), record))))
    steps = (querier, join, leave, join, *draw(scripts(network))[:3], leave)
    return tuple(replace(step, quiet_s=GROUP_QUIET_S) if may_leave(step) else step for step in steps)


def same(data: st.DataObject, profile: str, extra: str = "", *, with_leaves: bool = False) -> None:
    """Draw a network and a script, run it in both worlds, and compare after every step."""
    network = data.draw(networks(profile, extra), label="network")
    script = data.draw((scripts_with_leaves if with_leaves else scripts)(network), label="script")
    with tempfile.TemporaryDirectory() as folder, side_by_side(network, Path(folder)) as both:
        for number, step in enumerate(script, 1):
            both.step(step)
            differences = both.differences()
            if with_leaves and may_leave(step):
                differences += both.query_differences()
            if differences:
                for done in script[:number]:
                    note(str(done))
            assert not differences, differences


bounded = settings(
    max_examples=EXAMPLES,
    deadline=None,
    derandomize=WANTED is None,
    database=None,
    suppress_health_check=list(HealthCheck),
    phases=(Phase.explicit, Phase.generate, *((Phase.shrink,) if WANTED else ())),
)


@pytest.mark.alone
@bounded
@given(st.data())
def test_emulated_linux_bridge_matches_native(data: st.DataObject) -> None:
    same(data, "linux-bridge")


@pytest.mark.alone
@settings(bounded, max_examples=int(WANTED or 4))
@given(st.data())
def test_emulated_linux_bridge_sends_the_same_queries_after_a_leave(data: st.DataObject) -> None:
    same(data, "linux-bridge", ", last_member_interval: 100ms", with_leaves=True)


@OPEN_VSWITCH
@bounded
@given(st.data())
def test_emulated_open_vswitch_matches_native(data: st.DataObject) -> None:
    same(data, "ovs", ", snooping: on")


@OPEN_VSWITCH
@bounded
@given(st.data())
def test_emulated_strict_open_vswitch_matches_native(data: st.DataObject) -> None:
    same(data, "ovs-strict")


@pytest.mark.parametrize("seed", range(int(WANTED or 2)))
def test_emulated_linux_bridge_tracks_hosts_like_native(seed: int, tmp_path: Path) -> None:
    """Three hosts send random records through one port with fast leave. No timer expires meanwhile."""
    rng = Random(seed)
    bridge = ", source_filtering: on, last_member_interval: 60s, fast_leave: on"
    network = Network(switches=1, star=False, hosts=(1, 1), profile="linux-bridge", settings=bridge)
    senders = [IPv4Address(f"10.77.0.{number}") for number in (1, 2, 50)]
    with side_by_side(network, tmp_path) as both:
        for _ in range(14):
            sources = tuple(rng.sample(senders, rng.choice((0, 0, 1, 1, 2))))
            record = GroupRecord(type=rng.choice(list(RecordType)), group=GROUPS[0], sources=sources)
            host = IPv4Address(f"10.77.0.{rng.choice((100, 101, 102))}")
            both.step(Say(host="h1", message=RecordReport(records=(record,)), source=host))
            assert not both.differences(), (host, record)


def test_emulated_linux_bridge_timers_match_native(tmp_path: Path) -> None:
    """Check each timer at least 0.7 s of real time before it expires, and again after it has expired."""
    network = Network(
        switches=1,
        star=False,
        hosts=(1, 1),
        profile="linux-bridge",
        settings=", membership_interval: 6s",
        speed=2.5,
    )
    kept, left = (Say(host=f"h{n}", message=Report(version=2, group=GROUPS[n])) for n in (1, 2))
    members = [("member", "sw1", "p1", str(GROUPS[1])), ("member", "sw1", "p2", str(GROUPS[2]))]
    with side_by_side(network, tmp_path) as both:
        for step in (kept, left, Say(host="h2", message=Leave(group=GROUPS[2]))):
            both.step(step)
            assert not both.differences()
        assert both.genuine.tables.lines() == frozenset(members), "a leave takes two seconds, also unasked"
        both.wait(1.05)
        assert not both.differences()
        assert both.genuine.tables.lines() == frozenset(members[:1])
        both.wait(0.45)
        assert not both.differences()
        assert both.genuine.tables.lines() == frozenset(members[:1])
        both.wait(1.3)
        assert not both.differences()
        assert both.genuine.tables.lines() == frozenset()


def test_emulated_linux_bridge_querier_matches_native(tmp_path: Path) -> None:
    """It is switched on and off beside others, with addresses below and above theirs."""
    low, high = IPv4Address("10.77.254.50"), IPv4Address("10.77.254.200")
    network = Network(switches=2, star=False, hosts=(1, 2), profile="linux-bridge")

    def ask(switch: str, address: IPv4Address | None) -> Ask:
        return Ask(switch=switch, address=address, response_s=ASKS_S, quiet_s=GENERAL_QUIET_S)

    def query(source: IPv4Address) -> Say:
        general = Query(version=2, max_response_s=ASKS_S)
        return Say(host="h1", message=general, source=source, quiet_s=GENERAL_QUIET_S)

    steps: tuple[tuple[Step, IPv4Address], ...] = (
        (ask("sw1", high), high),
        (ask("sw2", low), high),
        (ask("sw1", low), high),
        (query(SOURCES[3]), high),
        (query(SOURCES[2]), SOURCES[2]),
        (ask("sw1", None), SOURCES[2]),
    )
    left = (ask("sw1", low), ask("sw1", None), query(SOURCES[3]))
    with side_by_side(network, tmp_path) as both:
        for step, querier in steps:
            both.step(step)
            assert not both.differences(), step
            assert both.genuine.tables.queriers["sw2"] == str(querier), step
    with side_by_side(replace(network, switches=1, hosts=(1, 1)), tmp_path) as both:
        for step in left:
            both.step(step)
            assert not both.differences(), step
        assert not both.genuine.tables.queriers, "the address that it asked from still counts"
