"""The genuine Open vSwitch in labs: what it does, what it can be told, and that nothing of it stays."""

import os
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from ipaddress import IPv4Address
from pathlib import Path

import pytest

from _mcast.engine.netns.lab_part import LabContext
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.netns.network.devices import Devices
from _mcast.engine.netns.recording.clock import Clock
from _mcast.engine.netns.switches import vswitchd
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.sockets.loop import Loop
from _mcast.net.wire.membership import Leave, Query, Report
from _mcast.plan.build import build
from _mcast.plan.types.model import End
from _mcast.scenario.loader import load
from tests.lab import another_user
from tests.lab.side_by_side import GROUPS, STRANGER, Network, Say, World

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        vswitchd.missing() is not None,
        reason="Open vSwitch is not installed: apt-get install openvswitch-switch",
    ),
]

LIMIT_S = 10.0
SWITCH = "sw1"
GROUP = GROUPS[0]


class Lab:
    """One Open vSwitch with hosts h1, h2 ... on p1, p2 ..., at a speed."""

    def __init__(self, folder: Path, profile: str, speed: float, hosts: int = 3) -> None:
        self.loop = Loop()
        plan = Network(switches=1, star=False, hosts=(1,) * hosts, profile=profile).plan(
            folder, emulated=False
        )
        self.world = World("genuine", replace(plan, speed=speed), self.loop)
        self.behaviour = plan.switches[0].behaviour[Dialect.IGMP]
        self._rounds = 0

    def __enter__(self) -> Lab:
        self.world.build()
        return self

    def __exit__(self, *_: object) -> None:
        self.world.close()
        self.loop.close()

    def joins(self, host: str) -> None:
        self.world.do(Say(host=host, message=Report(version=2, group=GROUP)))
        self.awaits(lambda: ("member", SWITCH, f"p{host[1:]}", str(GROUP)) in self.lines(), f"{host} to join")

    def lines(self) -> frozenset[tuple[str, ...]]:
        return self.world.tables.lines()

    def awaits(self, condition: Callable[[], bool], what: str, limit_s: float = LIMIT_S) -> float:
        """Wait and return for how long, in seconds."""
        began_s = time.monotonic()
        self.loop.wait_for(condition, limit_s, lambda: f"{what}; tables: {sorted(self.lines())}")
        return time.monotonic() - began_s

    def awaits_hearers(self, sender: str, group: IPv4Address, wanted: list[str]) -> None:
        """Send until these and no others receive it: the daemon's flows follow its tables a little later."""
        deadline_s = time.monotonic() + LIMIT_S
        while (heard := self.hearers(sender, group)) != wanted:
            assert time.monotonic() < deadline_s, (
                f"waited {LIMIT_S} s for {wanted} to hear {group}, not {heard}"
            )

    def hearers(self, sender: str, group: IPv4Address) -> list[str]:
        """Who receives a datagram; one to a group that is always flooded tells that it has passed."""
        self._rounds += 1
        texts = [f"{sender} {to} {self._rounds}" for to in (group, "224.0.0.200")]
        for to, text in zip((group, IPv4Address("224.0.0.200")), texts, strict=True):
            self.world.probe(sender, to, text)
        others = [heard for host, heard in self.world.arrived.items() if host != sender]
        self.awaits(lambda: all(texts[1].encode() in heard for heard in others), "a fence")
        return [host for host, heard in self.world.arrived.items() if texts[0].encode() in heard]


def test_member_and_router_port_tables_match_forwarding(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs-strict", speed=1) as lab:
        lab.awaits_hearers("h1", GROUP, [])
        lab.joins("h2")
        lab.awaits_hearers("h1", GROUP, ["h2"])
        lab.world.do(Say(host="h3", message=Query(version=2)))
        lab.awaits(lambda: ("router port", SWITCH, "p3") in lab.lines(), "a router port")
        assert ("querier", SWITCH, "10.77.0.3") in lab.lines()
        lab.awaits_hearers("h1", STRANGER, ["h3"])
        lab.world.do(Say(host="h2", message=Leave(group=GROUP)))
        lab.awaits(lambda: ("member", SWITCH, "p2", str(GROUP)) not in lab.lines(), "the leave")
        lab.awaits_hearers("h1", GROUP, ["h3"])


def test_entries_and_router_ports_age_at_lab_speed(tmp_path: Path) -> None:
    speed = 100.0
    with Lab(tmp_path, "ovs-strict", speed) as lab:
        lab.joins("h2")
        lab.world.do(Say(host="h3", message=Query(version=2)))
        lab.awaits(lambda: ("router port", SWITCH, "p3") in lab.lines(), "a router port")
        router_s = lab.awaits(
            lambda: ("router port", SWITCH, "p3") not in lab.lines(), "the router port's end"
        )
        member_s = lab.awaits(
            lambda: not any(line[0] == "member" for line in lab.lines()), "the member's end"
        )
        # A scheduling delay counts twice: it delays both the daemon's clock and the reading of its tables.
        slack_s = 2 * lab.loop.worst_late_s * speed
        assert 170 - slack_s < router_s * speed < 220 + slack_s, "180 s"
        assert 280 - slack_s < (router_s + member_s) * speed < 340 + slack_s, "300 s"


def test_running_switch_can_be_reconfigured(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs-strict", speed=1) as lab:
        configure = lab.world.devices.configure
        lab.joins("h2")
        configure(SWITCH, replace(lab.behaviour, unregistered=Unregistered.FLOOD))
        lab.awaits_hearers("h1", STRANGER, ["h2", "h3"])
        lab.awaits_hearers("h1", GROUP, ["h2"])
        configure(SWITCH, replace(lab.behaviour, static_router_ports=("p3",)))
        assert ("router port", SWITCH, "p3") in lab.lines()
        lab.awaits_hearers("h1", STRANGER, ["h3"])
        configure(SWITCH, replace(lab.behaviour, snooping=False))
        assert ("router port", SWITCH, "p3") not in lab.lines()
        lab.awaits_hearers("h1", GROUP, ["h2", "h3"])
        lab.awaits(lambda: not lab.lines(), "the tables to be lost")


def test_a_restart_loses_the_tables(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs-strict", speed=1) as lab:
        lab.joins("h2")
        lab.world.devices.restart_switch(SWITCH)
        lab.awaits(lambda: not lab.lines(), "the tables to be lost")
        lab.awaits_hearers("h1", GROUP, [])


def test_a_topology_change_flushes_the_tables(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs-strict", speed=1) as lab:
        lab.joins("h2")
        lab.world.devices.topology_changed(SWITCH)
        lab.awaits(lambda: not lab.lines(), "the tables to be flushed")
        lab.awaits_hearers("h1", GROUP, [])


def test_learned_entries_survive_link_flap(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs-strict", speed=1, hosts=2) as lab:
        lab.joins("h2")
        lab.world.devices.set_cable([End(device=SWITCH, port="p2")], up=False)
        lab.world.devices.set_cable([End(device=SWITCH, port="p2")], up=True)
        lab.awaits_hearers("h1", GROUP, ["h2"])


SCENARIO = """\
scenario: a lab of two Open vSwitches
source: ovs-vswitchd.conf.db(5)
duration: 600s
network:
  switches: {sw: {count: 2, profile: ovs-strict}}
  links: chain
  nodes: {n: {count: 2, on: [sw1, sw2]}}
traffic: {one: {group: 239.192.0.1, rate: 1/s}}
expect: [{deliver: one, result: none}]
"""
LAB = """\
import sys, tempfile
from pathlib import Path
from _mcast.engine.common.base import Options
from _mcast.engine.netns import NetnsBackend
from _mcast.analysis.observations.model import Phase
from _mcast.plan.build import build
from _mcast.scenario.loader import load

plan = build(load(Path(sys.argv[1])).variants[0])
def emit(record):
    if isinstance(record, Phase):
        print(record.name, flush=True)
NetnsBackend().run(plan, Options(folder=Path(tempfile.mkdtemp())), emit)
"""


@contextmanager
def running(folder: Path, user: int) -> Iterator[subprocess.Popen[str]]:
    """A process with a lab that has settled."""
    path = folder / "x.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    asked = another_user.command(user, LAB, str(path), sees=folder)
    with subprocess.Popen(asked, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            assert "run\n" in process.stdout, "the lab ended before it ran"
            yield process
        finally:
            process.kill()


def daemons_of(pid: int) -> list[int]:
    """The daemons whose parent is this process."""
    found = []
    for path in Path("/proc").glob("[0-9]*/stat"):
        try:
            text = path.read_text(encoding="utf-8")
        except FileNotFoundError, ProcessLookupError:
            continue
        name, _, rest = text.partition("(")[2].rpartition(")")
        if name.startswith(("ovs-vswitchd", "ovsdb-server")) and int(rest.split()[1]) == pid:
            found.append(int(path.parent.name))
    return found


def folder_of(daemon: int) -> str:
    """The folder with a daemon's files, as it was told."""
    told = Path(f"/proc/{daemon}/environ").read_bytes().split(b"\0")
    return next(one for one in told if one.startswith(b"OVS_RUNDIR=")).partition(b"=")[2].decode()


def alive(pid: int) -> bool:
    try:
        state = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0]
    except FileNotFoundError, ProcessLookupError:
        return False
    return state not in "ZX"


@pytest.mark.parametrize("user", [0, another_user.NOBODY])
def test_killed_lab_leaves_no_daemons(tmp_path: Path, user: int) -> None:
    if os.geteuid() != 0 and user:
        pytest.skip("becomes another user, so it must begin as root")
    tmp_path.chmod(0o755)
    with running(tmp_path, user) as process:
        daemons = daemons_of(process.pid)
        assert len(daemons) == 4, "two for each switch"
        held = f"/proc/{process.pid}/fd/"
        assert all(folder_of(daemon).startswith(held) for daemon in daemons), "files that outlive the lab"
        process.send_signal(signal.SIGKILL)
    deadline_s = time.monotonic() + LIMIT_S
    while left := [pid for pid in daemons if alive(pid)]:
        assert time.monotonic() < deadline_s, f"waited {LIMIT_S} s for the kernel to end {left}"
        time.sleep(0.01)


def test_a_lab_leaves_no_daemon_and_no_file(tmp_path: Path) -> None:
    with Lab(tmp_path, "ovs", speed=1):
        folders = {folder_of(daemon) for daemon in daemons_of(os.getpid())}
        assert len(daemons_of(os.getpid())) == 2
    assert daemons_of(os.getpid()) == []
    assert len(folders) == 1
    assert not any((Path(folder) / "conf.db").exists() for folder in folders)


def test_udp_from_kernel_stack_arrives_with_valid_checksum(tmp_path: Path) -> None:
    """A datagram whose checksum nobody computed would be dropped by the receiver's stack."""
    path = tmp_path / "x.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    plan, loop = build(load(path).variants[0]), Loop()
    devices = Devices(LabContext(plan, loop, Clock(speed=1), lambda _: None))
    try:
        devices.build()
        with devices.enter_host("n1"):
            receiver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        with devices.enter_host("n2"):
            sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        with receiver, sender:
            receiver.bind(("", 5405))
            receiver.settimeout(LIMIT_S)
            sender.sendto(b"whole", (str(plan.host("n1").address), 5405))
            assert receiver.recv(100) == b"whole"
    finally:
        devices.close()
        loop.close()
