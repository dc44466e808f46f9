"""Build a site in namespaces, run corosync in it, and observe the cluster through corosync's own tools.

The caller must be the first process of a PID namespace or of a kernel, so that every lab ends with it.
"""

from __future__ import annotations

import ctypes
import os
import re
import shlex
import socket
import struct
import subprocess
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from random import Random
from threading import Event, Thread

from benchmarks.accuracy.diagnosis_cases.lab import AGENT, PRIORITY, LabError, ip_batch, shell
from benchmarks.accuracy.replica_cases import sites
from benchmarks.accuracy.replica_cases.values import Change

_CLONE_NEWNET, _NETLINK_NETFILTER = 0x40000000, 12
_NICENESS = os.nice(0) or PRIORITY
"""The daemons have a high priority, unless the benchmark was started with nice."""
_MAX_CPU_SHARE, _CPU_BURST_S, _BUSY_NICENESS = 0.08, 0.6, 15
_FLUSH_CONNTRACK = struct.pack("IHHII4x", 20, 0x102, 1, 0, 0)
_PORT_QDISC = "tbf rate 2mbit burst 64k limit 256k"
"""Limits the CPU time of a ring that retransmits without pause. Such a ring would stop a virtual clock."""
_REFORMING = re.compile(r"A new membership|processor failed|FAILED TO RECEIVE|unable to form a cluster")
_TROUBLE = re.compile(rf"{_REFORMING.pattern}|link: \d is down|Token has not been|Retransmit List")
_PAUSE = re.compile(r"was not scheduled|Process pause detected")
_STARTUP = re.compile(r"starting up.*?(ready to provide service|$)", re.DOTALL)
# The private /dev has no watchdog. Its kernel log is empty, because the real one belongs to all labs.
_BOOT = """
hostname {name}; mount -t tmpfs tmpfs /run; cd /run; mkdir -p .root/etc .root/work .root/dev/shm lock
cp -a /dev/null /dev/zero /dev/random /dev/urandom .root/dev; cp -a /dev/null .root/dev/kmsg
ln -s /proc/self/fd .root/dev/fd; mount --bind .root/dev /dev
mount -t overlay overlay -o lowerdir=/etc,upperdir=.root/etc,workdir=.root/work /etc
mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /var/log; mount -t tmpfs tmpfs /var/lib/corosync
mkdir /var/log/corosync; rm -f /etc/hosts /etc/hostname /etc/resolv.conf; echo {name} >/etc/hostname
"""
# The gateways answer ARP requests, but do not forward packets.
_BOOT_SWITCH = "cd /proc/sys/net/ipv4; echo 0 >ip_forward; echo 1 >conf/all/arp_ignore"
_STOP = """
pid=$(cat /run/corosync.pid) && kill $pid || exit 0
for _ in $(seq 25); do [ -e /proc/$pid ] || exit 0; sleep 0.2; done; kill -KILL $pid; sleep 0.2
"""
_STATUS = """
read pid </run/corosync.pid && kill -0 $pid || { echo exited; exit; }
timeout 8 sh -c 'corosync-quorumtool -s; corosync-cfgtool -s; echo finished'
"""


def _start_namespaces(flags: str, script: str) -> subprocess.Popen[bytes]:
    script += "\necho ready; sleep infinity & wait"
    command = ["unshare", flags, "--kill-child", "--mount-proc", "sh", "-ec", script]
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    assert process.stdout
    with process.stdout:
        if not process.stdout.readline():
            raise LabError("could not create the namespaces of a lab")
    return process


def _open_netfilter_socket(pid: int) -> socket.socket:
    setns = ctypes.CDLL(None).setns
    with Path("/proc/self/ns/net").open() as own, Path(f"/proc/{pid}/ns/net").open() as other:
        if setns(other.fileno(), _CLONE_NEWNET):
            raise LabError("could not enter the network namespace of a node")
        try:
            return socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, _NETLINK_NETFILTER)
        finally:
            setns(own.fileno(), _CLONE_NEWNET)


class Node:
    """A host with its own name, network, processes, /etc, /run, /dev and /var/log."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._allowed_s = _CPU_BURST_S
        self.process = _start_namespaces("-nmuipf", _BOOT.format(name=name))
        pid = self.process.pid
        self.enter = ("nsenter", f"-t{pid}", "-n", "-m", "-u", "-i", f"--pid=/proc/{pid}/ns/pid_for_children")
        self.netfilter = _open_netfilter_socket(pid)

    def path(self, name: str) -> Path:
        return Path(f"/proc/{self.process.pid}/root{name}")

    def run(self, script: str, *, check: bool = True) -> str:
        return shell(script, self.enter, check=check)

    def read_log(self, offset: int = 0) -> str:
        path = self.path("/var/log/corosync/corosync.log")
        return path.read_bytes()[offset:].decode("latin-1") if path.exists() else ""

    def format_start_script(self, *, lock_memory: bool = True) -> str:
        """Return a script that starts corosync, and an application that sends messages through it."""
        # Locking its memory takes most of the CPU time that corosync needs to start.
        limits = "" if lock_memory else "setpriv --bounding-set -ipc_lock,-sys_resource "
        script = (
            f"echo {_NICENESS} >/proc/self/autogroup; {limits}corosync -f & exec {AGENT} send_messages 3000"
        )
        return f"setsid sh -c {shlex.quote(script)} </dev/null >/dev/null 2>&1 &"

    def limit_priority(self, interval_s: float) -> None:
        """Lower corosync's priority while it is busy. Kronosnet retries some send errors without pause."""
        with suppress(OSError, ValueError):
            process = self.path(f"/proc/{int(self.path('/run/corosync.pid').read_text())}")
            used_s = sum(map(int, (process / "stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")
            self._allowed_s = min(self._allowed_s + _MAX_CPU_SHARE * interval_s, used_s + _CPU_BURST_S)
            (process / "autogroup").write_text(str(_BUSY_NICENESS if used_s > self._allowed_s else _NICENESS))

    def find_problem(self, node_count: int) -> str | None:
        """Return a problem that corosync reports, "" if there is none, or None if it did not answer."""
        status = self.run(_STATUS, check=False)
        if "exited" in status:
            return f"{self.name}: corosync has exited"
        members = re.search(r"^Nodes: +(\d+)", status, re.MULTILINE)
        if "finished" not in status or not members:
            return None
        if int(members[1]) != node_count:
            return f"{self.name}: {members[1]} of {node_count} members"
        return f"{self.name}: a link is disconnected" if "disconnected" in status else ""


class Lab:
    """A site whose nodes are configured. Corosync is not running until ``start`` is called."""

    def __init__(self, site: sites.Site, *, lock_memory: bool = False) -> None:
        self.site, self._lock_memory = site, lock_memory
        self.token_s = site.token_ms / 1000
        self.nodes = {name: Node(name) for name in site.nodes}
        self._switch = _start_namespaces("-npf", _BOOT_SWITCH)
        self._closed = Event()
        self._offsets = dict.fromkeys(site.nodes, 0)
        commands, ports = sites.list_switch_commands(site, [node.process.pid for node in self.nodes.values()])
        shaping = "\n".join(f"qdisc add dev {port} root {_PORT_QDISC}" for port in ports)
        script = f"{ip_batch(commands)}\ntc -batch - <<EOF\n{shaping}\nEOF"
        shell(script, ("nsenter", f"-t{self._switch.pid}", "-n"))
        for number, node in enumerate(self.nodes.values()):
            node.path("/etc/hosts").write_text(sites.format_hosts_file(site))
            node.path("/etc/corosync/corosync.conf").write_text(sites.format_corosync_conf(site))
            if site.crypto:
                node.path("/etc/corosync/authkey").touch(0o400)
                node.path("/etc/corosync/authkey").write_bytes(Random(site.seed).randbytes(256))
            node.run(ip_batch(sites.list_node_commands(site, number)))

    def _limit_priorities(self) -> None:
        while not self._closed.wait(0.5):
            for node in self.nodes.values():
                node.limit_priority(0.5)

    def __enter__(self) -> Lab:
        if not self.site.needs_guest_kernel:
            Thread(target=self._limit_priorities, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._closed.set()
        for node in self.nodes.values():
            node.netfilter.close()
        for process in (self._switch, *(node.process for node in self.nodes.values())):
            process.kill()
            process.wait()
        # As the first process, the caller inherits the killed children of unshare.
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass

    def apply(self, change: Change) -> bool:
        """Run the commands of a change. Return False if the tool or the kernel rejected one."""
        try:
            self.nodes[change.host].run("\n".join(change.commands))
        except LabError:
            return False
        return True

    def expire_caches(self) -> None:
        """Empty the neighbour and connection tables, whose entries would delay the effect of a change."""
        for node in self.nodes.values():
            node.netfilter.send(_FLUSH_CONNTRACK)
        flush = "ip neigh flush all"
        shell(
            "\n".join(f"nsenter -t{node.process.pid} -n {flush}" for node in self.nodes.values()), check=False
        )

    def start(self) -> bool:
        """Start corosync on every node, and return whether a healthy cluster forms."""
        for node in self.nodes.values():
            node.run(node.format_start_script(lock_memory=self._lock_memory))
        return self.wait_until_healthy(5 + 4 * self.token_s + len(self.nodes))

    def restart(self, names: Iterable[str]) -> None:
        for name in names:
            node = self.nodes[name]
            node.run(_STOP, check=False)
            node.run(node.format_start_script(lock_memory=self._lock_memory))

    def format_restart_script(self, name: str) -> str:
        return f"({_STOP})\n{self.nodes[name].format_start_script(lock_memory=self._lock_memory)}"

    def read_new_logs(self) -> list[tuple[str, str]]:
        """Return the node and the text of each line that was logged since the previous call."""
        lines = []
        for name, node in self.nodes.items():
            text = node.read_log(self._offsets[name])
            self._offsets[name] += len(text)
            lines += [(name, line) for line in text.splitlines()]
        return lines

    def find_logged_trouble(self) -> str:
        return next((line for _, line in self.read_new_logs() if _TROUBLE.search(line)), "")

    def was_paused(self, *, include_startup: bool = False) -> bool:
        """Return whether corosync has reported a scheduling pause. Loading its libraries often causes one."""
        logs = [node.read_log() for node in self.nodes.values()]
        return any(_PAUSE.search(log if include_startup else _STARTUP.sub("", log)) for log in logs)

    def reports_health(self) -> bool:
        return all(node.find_problem(len(self.nodes)) == "" for node in self.nodes.values())

    def wait_until_healthy(self, timeout_s: float) -> bool:
        deadline_s = time.monotonic() + timeout_s
        while time.monotonic() < deadline_s:
            time.sleep(1.2)
            if not self.find_logged_trouble() and self.reports_health():
                return True
        return False

    def stays_healthy(self, duration_s: float) -> bool:
        """Wait, and return whether no trouble has been logged since the previous observation."""
        time.sleep(duration_s)
        return not self.find_logged_trouble() and self.reports_health()

    def observe_outage(self, periods: int) -> str:
        """Return the outage that corosync shows in every one of several consecutive periods, or "".

        A delay on a busy host can break a ring once, but the ring then recovers within one period.
        """
        outage = ""
        for _ in range(periods):
            self.read_new_logs()
            time.sleep(3 + 2 * self.token_s)
            problems = (node.find_problem(len(self.nodes)) for node in self.nodes.values())
            outage = next(filter(None, problems), "")
            reforming = [name for name, line in self.read_new_logs() if _REFORMING.search(line)]
            if not outage and not reforming:
                return ""
            outage = outage or f"{reforming[0]}: the ring keeps re-forming"
        return outage
