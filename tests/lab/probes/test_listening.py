"""``mcast listen`` in namespaces: what it hears, that it sends nothing, what it says without the right."""

import json
import select
import signal
import socket
import subprocess
import sys
import time
from contextlib import contextmanager
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path

import pytest

from _mcast.engine.netns.links.fabric import Fabric, SwitchSpec
from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ExitCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.listening.frames import read
from _mcast.net.sockets.groups import InterfaceSelector, change_membership
from _mcast.net.sockets.interfaces import interfaces
from _mcast.net.sockets.memberships import memberships
from _mcast.net.sockets.sniffer import Sniffer
from _mcast.net.wire import ethernet, ipv4
from _mcast.net.wire.membership import Query, Report
from tests.lab.specs import host

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

ROOT = Path(__file__).parents[3]
LIMIT_S = 30.0
ETH_P_ALL = 3
GROUP, OTHER = IPv4Address("239.192.1.1"), IPv4Address("239.192.9.9")
ROUTER_MAC = b"\2\0\0\0\0\xfe"
EVERY_SECOND = {"mcast_snooping": 1, "mcast_query_interval": 100, "mcast_startup_query_interval": 100}


@contextmanager
def lab(*, options=None, link_local=None):
    """Two hosts, n1 and n2, on one switch."""
    switch = SwitchSpec(
        name="sw1", mac="02:00:00:01:00:01", options=options or {"mcast_snooping": 0}, link_local=link_local
    )
    with Fabric(switches=[switch], hosts=[host(1), host(2)]) as fabric:
        yield fabric


def listener(fabric, *arguments, host="n1", before=()):
    """Start ``mcast listen eth0`` on a host."""
    command = [*before, sys.executable, "-m", "multicast_harness", "listen", "eth0", *arguments]
    with inside(fabric.host_fd(host)):
        return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, cwd=ROOT)


def ended(process):
    out, err = process.communicate(timeout=LIMIT_S)
    return ExitCode(process.returncode), out, err


@contextmanager
def sender(fabric, host):
    with inside(fabric.host_fd(host)):
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    try:
        sock.bind(("eth0", 0))
        yield sock
    finally:
        sock.close()


def send_while(process, sock, *frames):
    """Send the frames again and again until the process has ended."""
    limit_s = time.monotonic() + LIMIT_S
    while process.poll() is None and time.monotonic() < limit_s:
        for frame in frames:
            sock.send(frame)
        time.sleep(0.02)
    return ended(process)


def ask_until_told(process, sock):
    """Ask until the listener tells it: then it is listening."""
    limit_s = time.monotonic() + LIMIT_S
    while not select.select([process.stdout], [], [], 0.02)[0]:
        assert time.monotonic() < limit_s, "the listener reported no query"
        sock.send(query())
    assert "general query from 10.0.0.254" in process.stdout.readline()


def query(**says):
    return Dialect.IGMP.frame(Query(**says), source_mac=ROUTER_MAC, source=IPv4Address("10.0.0.254"))


def data(group, source="10.0.0.2"):
    packet = ipv4.Ipv4Packet(
        source=IPv4Address(source),
        destination=group,
        protocol=17,
        ttl=1,
        payload=b"\x10\0\x15\x1d\0\x0c\0\0data",
    )
    return ethernet.encode(
        ethernet.EthernetFrame(
            destination=ethernet.multicast_mac(group),
            source=b"\2\0\0\0\0\2",
            ethertype=ethernet.ETHERTYPE_IPV4,
            payload=ipv4.encode(packet),
        )
    )


# --- what is heard ----------------------------------------------------------------------------------------


def test_detects_kernel_bridge_querier():
    with lab(options={**EVERY_SECOND, "mcast_querier": 1, "mcast_igmp_version": 3}) as fabric:
        code, out, _ = ended(listener(fabric, "-4", "--for", "20s", "--count", "2", "--json"))
    assert code is ExitCode.PASSED
    summary = json.loads(out)
    (querier,) = summary["networks"][0]["queriers"]
    assert (querier["address"], querier["versions"], querier["general"]) == ("0.0.0.0", [3], 2)
    assert querier["query_interval_s"] == 1


def test_detects_mld_querier():
    options = {**EVERY_SECOND, "mcast_querier": 1, "mcast_mld_version": 2}
    with lab(options=options, link_local=IPv6Address("fe80::1")) as fabric:
        code, out, _ = ended(listener(fabric, "-6", "--for", "20s", "--count", "1"))
    assert code is ExitCode.PASSED
    assert "MLD   general query from fe80::1" in out
    assert "MLD: querier fe80::1 sent a query at" in out


def test_listening_on_bridge_notes_limited_visibility():
    with lab() as fabric, inside(fabric.switch_fd("sw1")):
        command = [sys.executable, "-m", "multicast_harness", "listen", "br0", "--for", "500ms", "--json"]
        ended_with = subprocess.run(command, capture_output=True, text=True, cwd=ROOT, check=False)
    (note,) = json.loads(ended_with.stdout)["notes"]
    assert note.startswith("br0 is a bridge and passes only some traffic up to this host")
    assert "listen on a bridge port (p" in note


def test_reports_missing_querier():
    with lab() as fabric:
        code, out, err = ended(listener(fabric, "--for", "2s"))
    assert code is ExitCode.FAILED
    assert "IGMP: no querier seen for 2 s" in out
    assert "MLD: no querier seen for 2 s" in out
    assert err == ""


@pytest.mark.quick
def test_detects_querier_in_vlan_when_kernel_strips_tag():
    with lab() as fabric, sender(fabric, "n2") as sock:
        process = listener(fabric, "-4", "--for", "20s", "--count", "1", "--json")
        code, out, _ = send_while(process, sock, ethernet.tagged(query(), 20))
    assert code is ExitCode.PASSED
    networks = {tuple(one["vlans"]): one["queriers"] for one in json.loads(out)["networks"]}
    assert networks[()] == []
    assert networks[20,][0]["address"] == "10.0.0.254"


def test_distinguishes_flooded_group_from_joined_group():
    with lab() as fabric, sender(fabric, "n2") as sock:
        with inside(fabric.host_fd("n1")):
            member = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            change_membership(member, GROUP, InterfaceSelector(address=IPv4Address("10.0.0.1")), joined=True)
        with member:
            process = listener(fabric, "-4", "--for", "2s", "--json")
            code, out, _ = send_while(process, sock, data(GROUP), data(OTHER))
    summary = json.loads(out)
    assert code is ExitCode.FAILED
    assert [(one["group"], one["source"]) for one in summary["flooded"]] == [(str(OTHER), "10.0.0.2")]
    assert {one["group"]: one["asked"] for one in summary["streams"]} == {str(GROUP): True, str(OTHER): False}
    assert [one["group"] for one in summary["own"]] == [str(GROUP)]
    assert "snooping-off-floods" in [cause["cause"] for cause in summary["causes"]]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_interrupt_prints_summary_so_far(number):
    with lab() as fabric, sender(fabric, "n2") as sock:
        process = listener(fabric, "-4", "--for", "1h")
        ask_until_told(process, sock)
        process.send_signal(number)
        code, out, _ = ended(process)
    assert code is ExitCode.INTERRUPTED
    assert "IGMP: querier 10.0.0.254 sent " in out


# --- what is left alone -----------------------------------------------------------------------------------


def allmulti(fabric):
    with inside(fabric.host_fd("n1")):
        shown = subprocess.run(
            ("ip", "-d", "-j", "link", "show", "eth0"), capture_output=True, text=True, check=True
        ).stdout
    return json.loads(shown)[0]["allmulti"]


def test_listener_sends_nothing_joins_nothing_and_restores_allmulti():
    with lab() as fabric:
        with inside(fabric.host_fd("n2")):
            other = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
        with inside(fabric.host_fd("n1")):
            before = memberships()
        with other, sender(fabric, "n2") as sock:
            process = listener(fabric, "--for", "1h")
            ask_until_told(process, sock)
            while_listening = allmulti(fabric)
            with inside(fabric.host_fd("n1")):
                during = memberships()
            process.kill()
            ended_with = process.wait(timeout=LIMIT_S)
            process.stdout.close()
            process.stderr.close()
            other.setblocking(False)
            senders = set()
            while True:
                try:
                    frame, address = other.recvfrom(2048)
                except BlockingIOError:
                    break
                if address[2] != socket.PACKET_OUTGOING:
                    senders.add(frame[6:12])
        assert (while_listening, allmulti(fabric)) == (2, 0)
    assert ended_with == -signal.SIGKILL
    assert senders == set()
    assert during == before


def test_permission_error_suggests_sudo_with_the_same_command():
    drop = ("setpriv", "--bounding-set=-net_raw", "--inh-caps=-net_raw")
    with lab() as fabric:
        code, out, err = ended(listener(fabric, "--for", "2s", before=drop))
    assert (code, out) == (ExitCode.HOST_CANNOT, "")
    assert "capturing on eth0 is not permitted" in err
    assert f"`sudo {sys.executable} -m multicast_harness listen eth0 --for 2s`" in err
    assert "setcap" not in err


def test_down_interface_error_suggests_fix():
    with lab() as fabric:
        fabric.set_host_link("n1", up=False)
        code, _, err = ended(listener(fabric, "--for", "2s"))
    assert code is ExitCode.HOST_CANNOT
    assert err == "cannot listen on eth0: the interface is down; fix: ip link set eth0 up\n"


# --- the sockets ------------------------------------------------------------------------------------------


def drain(ear, sock):
    return [heard.frame for heard in ear.read_frames(sock)]


def test_each_multicast_frame_reaches_one_socket_and_unicast_none():
    mld = Dialect.MLD.frame(
        Report(version=1, group=ip_address("ff15::1")), source_mac=ROUTER_MAC, source=ip_address("fe80::5")
    )
    unicast = bytearray(data(GROUP))
    unicast[0:6] = b"\2\0\0\0\0\1"
    unicast[30:34] = bytes((10, 0, 0, 1))
    messages = [
        query(),
        mld,
        ethernet.tagged(ethernet.tagged(query(), 20), 100),
        ethernet.tagged(query(), 30),
    ]
    with lab() as fabric, sender(fabric, "n2") as sock:
        with inside(fabric.host_fd("n1")):
            ear = Sniffer("eth0")
        try:
            for frame in (*messages, data(GROUP), bytes(unicast)):
                sock.send(frame)
            assert drain(ear, ear.messages) == messages
            assert [read(frame).content.group for frame in drain(ear, ear.data)] == [GROUP]
        finally:
            ear.close()


def test_data_flood_drops_are_counted_and_no_queries_are_lost():
    with lab() as fabric, sender(fabric, "n2") as sock:
        with inside(fabric.host_fd("n1")):
            ear = Sniffer("eth0")
        try:
            frame, limit_s = data(GROUP), time.monotonic() + LIMIT_S
            while not ear.lost_data and time.monotonic() < limit_s:
                for _ in range(1000):
                    sock.send(frame)
                ear.count_lost()
            sock.send(query())
            assert drain(ear, ear.messages) == [query()]
            ear.count_lost()
            assert (ear.lost_data > 0, ear.lost_messages) == (True, 0)
        finally:
            ear.close()


def test_interfaces_are_listed_from_current_namespace():
    with lab() as fabric:
        with inside(fabric.host_fd("n1")):
            assert [one.name for one in interfaces()] == ["lo", "eth0"]
        with inside(fabric.switch_fd("sw1")):
            names = {one.name: one for one in interfaces()}
    assert names["br0"].kind == "bridge"
    assert names["p1"].master == names["br0"].index
