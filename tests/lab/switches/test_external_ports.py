"""The safety checks for interfaces that are cabled to a real switch, on veth pairs in private namespaces."""

import json
import os
import signal
import socket
import subprocess
import sys
from contextlib import closing
from ipaddress import IPv4Address

import pytest

from _mcast.engine.child_process import fork
from _mcast.engine.netns.external import cabling_check, preflight
from _mcast.engine.netns.external import ports as module
from _mcast.engine.netns.external.cabling_check import CablingError, check_cabling
from _mcast.engine.netns.external.ports import Loss, open_ports, receive_frames
from _mcast.engine.netns.external.survey import Survey
from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ArgumentError, HostError
from _mcast.net.sockets.packet import Tap
from _mcast.net.wire import ethernet, igmp
from _mcast.net.wire.membership import Query, Report
from multicast_harness import open_lab
from support.fakes.staging_switch import bench, unchecked_ports
from tests.lab.another_user import NOBODY

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

NAMES = ("e1", "e2", "e3")
OTHER_MAC = bytes.fromhex("525400123456")
ARP = b"\xff" * 6 + OTHER_MAC + b"\x08\x06" + bytes(46)
PRINT_PROBLEMS = """
import sys
from _mcast.engine.netns.external.eligibility import eligible_interfaces
from _mcast.errors import HarnessError
for name in sys.argv[1:]:
    try:
        print(eligible_interfaces([name]))
    except HarnessError as error:
        print(error)
"""


def from_switch(made, port, *frames):
    with inside(made.switch), closing(Tap(port)) as tap:
        assert all(tap.send(port, frame) for frame in frames)


def arrives_while_listening(monkeypatch, made, *frames):
    def receive(ports, duration_s):
        from_switch(made, "s1", *frames)
        return receive_frames(ports, duration_s)

    monkeypatch.setattr(preflight, "receive_frames", receive)


def checked_ports(names=NAMES, survey=None):
    check = preflight.Preflight(vlans=[names], survey=survey or Survey(lambda _: False), listen_s=0.05)
    return open_ports(names, check.check)


def first_frame(port, source):
    return next(frame for frame in receive_frames([port], 10) if frame.data[6:12] == source)


def host_state():
    link = json.loads(subprocess.check_output(["ip", "-d", "-j", "link", "show", "e1"]))[0]
    return link["promiscuity"], link["flags"], subprocess.check_output(["nft", "list", "ruleset"])


@pytest.mark.parametrize(
    ("commands", "names", "problem"),
    [
        (["addr add 192.0.2.1/24 dev e1"], NAMES, "e1 has the global address 192.0.2.1"),
        (["addr add fd00::1/64 dev e2"], NAMES, "e2 has the global address fd00::1"),
        (
            ["link add mv link e1 type macvlan", "addr add 10.0.0.1/8 dev mv"],
            NAMES,
            "mv, on top of e1, has the global address 10.0.0.1",
        ),
        (["link add mv link e1 type macvlan"], ["mv"], "mv is a macvlan device"),
        (["link add br9 type bridge", "link set e3 master br9"], NAMES, "e3 belongs to br9"),
        (["link set e1 promisc on"], NAMES, "may belong to an Open vSwitch bridge"),
        ([], ["lo"], "lo is a loopback"),
        ([], ["e1", "e1"], "e1 is named twice"),
        ([], ["e9"], "available interfaces: lo, e1, e2, e3"),
    ],
)
def test_interface_that_may_be_in_use_is_rejected(commands, names, problem):
    with bench() as made:
        made.on_host(*commands)
        with pytest.raises(ArgumentError, match=problem), unchecked_ports(names):
            pass


def test_interface_that_is_locked_down_or_without_carrier_is_a_host_error():
    with bench() as made:
        made.on_host("link set e2 down")
        made.on_switch("link set s3 down")
        made.wait_for_carrier("e3", running=False)
        with unchecked_ports(["e1"]):
            for name, problem in zip(NAMES, ("in use by another run", "is down", "no carrier"), strict=True):
                with pytest.raises(HostError, match=problem), unchecked_ports([name]):
                    pass


def test_other_host_stops_the_run_unless_confirmed(monkeypatch):
    with bench() as made:
        arrives_while_listening(monkeypatch, made, ARP)
        with (
            pytest.raises(ArgumentError, match=r"52:54:00:12:34:56 on e1.*--allow-other-hosts"),
            checked_ports(),
        ):
            pass
        with checked_ports(survey=Survey(lambda _: True)) as ports:
            assert tuple(ports) == NAMES


def test_listening_starts_after_the_ports_forward(monkeypatch):
    rounds = []

    def forward_late(ports, duration_s):
        rounds.append(duration_s)
        if len(rounds) == 5:
            made.on_switch(*(f"link set s{number} master br0" for number in (1, 2, 3)))
        return receive_frames(ports, duration_s)

    def send_through_bridge(ports, duration_s):
        from_switch(made, "br0", ARP)
        return receive_frames(ports, duration_s)

    monkeypatch.setattr(cabling_check, "receive_frames", forward_late)
    monkeypatch.setattr(preflight, "receive_frames", send_through_bridge)
    with bench(ports=4) as made:
        made.on_switch(*(f"link set s{number} nomaster" for number in (1, 2, 3)))
        with pytest.raises(ArgumentError, match="52:54:00:12:34:56"), checked_ports():
            pass


def test_unmapped_interface_of_this_host_is_named(monkeypatch):
    with bench(ports=4) as made:
        made.on_host(f"link set e4 address {OTHER_MAC.hex(':')}")
        arrives_while_listening(monkeypatch, made, ARP)
        with pytest.raises(ArgumentError, match="this host's e4"), checked_ports():
            pass


@pytest.mark.parametrize("queriers", [1, 2])
def test_link_protocols_and_one_querier_belong_to_the_switch(monkeypatch, queriers):
    destinations = ("0180c2000000", "0180c2000002", "0180c200000e", "01000ccccccc")
    frames = [bytes.fromhex(f"{destination}020000000001") + bytes(48) for destination in destinations]
    discovery = Report(version=2, group=IPv4Address("224.0.0.106"))
    frames.append(igmp.igmp_frame(discovery, source_mac=bytes.fromhex("020000000001"), source=IPv4Address(0)))
    macs = (OTHER_MAC, bytes.fromhex("020000000007"))[:queriers]
    frames += (igmp.igmp_frame(Query(), source_mac=mac, source=IPv4Address("10.0.0.1")) for mac in macs)
    survey = Survey(lambda _: True)
    with bench() as made:
        arrives_while_listening(monkeypatch, made, ARP, *frames)
        with checked_ports(survey=survey):
            assert survey.queriers == ("52:54:00:12:34:56 on e1",)
            assert survey.other_hosts == ("02:00:00:00:00:07 on e1",)[: queriers - 1]


def test_frames_above_the_rate_limit_or_the_mtu_are_counted(monkeypatch):
    monkeypatch.setattr(module, "MAX_FRAMES_PER_S", 0.001)
    with bench(), unchecked_ports(NAMES) as ports:
        assert [ports["e1"].send(ARP) for _ in range(3)] == [True, False, False]
        assert not ports["e2"].send(ARP + bytes(1500))
        assert ports["e1"].losses() == {Loss.RATE_LIMIT: 2}
        assert ports["e2"].losses() == {Loss.TOO_LONG: 1}
        assert not ports["e1"].losses()


def test_vlan_tag_is_reported_and_the_host_stack_is_silent():
    with bench() as made, unchecked_ports(NAMES) as ports:
        from_switch(made, "s1", ethernet.tagged(ARP, 20))
        frame = first_frame(ports["e1"], OTHER_MAC)
        assert (frame.vlan, frame.data) == (20, ARP)
        with (
            socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as unmarked,
            pytest.raises(OSError, match="buffer"),
        ):
            unmarked.sendto(ARP, ("e1", 0))


def test_host_is_silent_while_listening_but_its_containers_are_found(monkeypatch):
    def receive(ports, duration_s):
        own = ARP.replace(OTHER_MAC, next(iter(ports)).mac)
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as unmarked:
            with pytest.raises(OSError, match="buffer"):
                unmarked.sendto(own, ("e1", 0))
            unmarked.sendto(ARP, ("e1", 0))
        return receive_frames(ports, duration_s)

    monkeypatch.setattr(preflight, "receive_frames", receive)
    with (
        bench(ports=1),
        pytest.raises(ArgumentError, match="other hosts: 52:54:00:12:34:56 on e1"),
        checked_ports(["e1"]),
    ):
        pass


@pytest.mark.usefixtures("kernel")
def test_bond_members_and_interfaces_below_a_used_vlan_are_rejected(tmp_path):
    (tmp_path / "one.scenario.yaml").write_text(
        "scenario: a host\nsource: a test\nnetwork:\n  switches: {sw1: {profile: class-d}}\n"
        "  nodes: {n: {count: 2, on: sw1}}\n"
    )
    commands = [f"link add e{number} type veth peer name s{number}" for number in range(1, 5)]
    commands += ["link add bond9 type bond", "link set e1 master bond9", "link add br9 type bridge"]
    commands += [f"link add v{number} link e{number} type vlan id 9" for number in (2, 3, 4)]
    commands += ["addr add 192.0.2.1/24 dev v2", "link set v3 master br9"]
    expected = {
        "e1": "e1 belongs to bond9",
        "bond9": "bond9 is a bond device",
        "e2": "v2, on top of e2, has the global address 192.0.2.1",
        "v2": "v2 has the global address 192.0.2.1",
        "e3": "v3, on top of e3, belongs to br9",
        "e4": "e4 is down",  # an unused VLAN device is no reason to reject its interface
    }
    with open_lab("one.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as lab:
        node = lab.nodes["n1"]
        node.run("ip", "-batch", "-", input="\n".join(commands))
        problems = node.run(sys.executable, "-c", PRINT_PROBLEMS, *expected).stdout.splitlines()
    for problem, start in zip(problems, expected.values(), strict=True):
        assert problem.startswith(start)


def in_child(work):
    """Run a function in a fork, and return the process ID and the first line that the function reports."""
    reader, writer = os.pipe()
    if (child := fork()) == 0:
        try:
            work(lambda line: os.write(writer, line.encode()))
        finally:
            os._exit(0)
    os.close(writer)
    line = os.read(reader, 1000).decode()
    os.close(reader)
    return child, line


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_interfaces_are_restored_after_sigkill():
    def hold(report):
        with unchecked_ports(NAMES):
            report("open")
            signal.pause()

    with bench():
        before = host_state()
        child, line = in_child(hold)
        during = host_state()
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)
        assert (line, during[0]) == ("open", 1)
        assert b"mcast-external" in during[2]
        assert host_state() == before
        with unchecked_ports(NAMES) as ports:
            assert ports["e1"].has_carrier()


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_missing_privileges_are_named():
    def try_unprivileged(report):
        os.setuid(NOBODY)
        with pytest.raises(HostError) as raised, unchecked_ports(NAMES):
            pass
        report(raised.value.cure)

    with bench():
        child, line = in_child(try_unprivileged)
        os.waitpid(child, 0)
        assert "CAP_NET_RAW and CAP_NET_ADMIN" in line


@pytest.mark.parametrize(
    ("commands", "vlans", "problem"),
    [
        (["link set s3 nomaster"], [NAMES], "do not pass from e1 to e3, from e2 to e3, from e3 to e1 and e2"),
        (["link set s1 type bridge_slave hairpin on"], [NAMES], "loop from e1 to e1"),
        ([], [NAMES[:2], NAMES[2:]], "between different VLANs from e1 to e3"),
        (["link set s1 type bridge_slave learning off"], [NAMES], "no switch filters the frames from e1"),
    ],
)
def test_wrong_cabling_is_detected(commands, vlans, problem):
    with bench() as made, unchecked_ports(NAMES) as ports:
        check_cabling([list(ports.values())])
        made.on_switch("link set br0 type bridge fdb_flush", *commands)
        with pytest.raises(CablingError, match=problem):
            check_cabling([[ports[name] for name in vlan] for vlan in vlans], limit_s=0)
