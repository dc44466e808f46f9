"""Build a site in namespaces, run corosync in it, and observe the cluster through corosync's own tools.

The caller must be the first process of a PID namespace or of a kernel, so that every lab ends with it.
"""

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
from dataclasses import dataclass
from pathlib import Path
from random import Random
from threading import Event, Thread

from benchmarks.accuracy.diagnosis_cases.lab import AGENT, PRIORITY, LabError, daemon, ip_batch, shell
from benchmarks.accuracy.replica_cases import sites, wiring
from benchmarks.accuracy.replica_cases.outside_faults import CABLES
from benchmarks.accuracy.replica_cases.switch_commands import configure
from benchmarks.accuracy.replica_cases.switches import build_switches, name_uplink
from benchmarks.accuracy.replica_cases.values import Change

_CLONE_NEWNET, _NETLINK_NETFILTER = 0x40000000, 12
_NICENESS = os.nice(0) or PRIORITY
"""The daemons have a high priority, unless the benchmark was started with nice."""
_MAX_CPU_SHARE, _CPU_BURST_S, _BUSY_NICENESS = 0.08, 0.6, 15
_FLUSH_CONNTRACK = struct.pack("IHHII4x", 20, 0x102, 1, 0, 0)
_REFORMING = re.compile(r"A new membership|processor failed|FAILED TO RECEIVE|unable to form a cluster")
_TROUBLE = re.compile(rf"{_REFORMING.pattern}|link: \d is down|Token has not been|Retransmit List")
_LINK_DOWN = re.compile(r"link: \d is down")
_OLDEST_MISSING = re.compile(r"Retransmit List: (\w+)")
MEMBERS, LINKS, REFORMING, STALLED, VOTE = "members", "links", "re-forming", "stalled", "vote"
"""The symptoms of an outage. ``VOTE`` means that a node lacks the vote of the quorum device."""
_PAUSE = re.compile(r"was not scheduled|Process pause detected")
_STARTUP = re.compile(r"starting up.*?(ready to provide service|$)", re.DOTALL)
# The private /dev has no watchdog. Its kernel log is empty, because the real one belongs to all labs.
_BOOT = """
hostname {name}; mount -t tmpfs tmpfs /run; cd /run; mkdir -p .root/etc .root/work .root/dev/shm lock
cp -a /dev/null /dev/zero /dev/random /dev/urandom .root/dev; cp -a /dev/null .root/dev/kmsg
ln -s /proc/self/fd .root/dev/fd; mount --bind .root/dev /dev
mount -t overlay overlay -o lowerdir=/etc,upperdir=.root/etc,workdir=.root/work /etc
mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /var/log; mount -t tmpfs tmpfs /var/lib/corosync
mkdir /var/log/corosync corosync-qnetd corosync-qdevice
rm -f /etc/hosts /etc/hostname /etc/resolv.conf; echo {name} >/etc/hostname
"""
# The gateways answer ARP requests, but do not forward packets.
BOOT_SWITCH = """
cd /proc/sys/net; echo 0 >ipv4/ip_forward; echo 1 >ipv4/conf/all/arp_ignore
for name in bridge/bridge-nf-call-*; do [ ! -e $name ] || echo 0 >$name; done
"""
_STOP = """
for file in /run/corosync-qdevice/corosync-qdevice.pid /run/corosync.pid; do
    pid=$(cat $file) && kill $pid || continue
    for _ in $(seq 25); do [ -e /proc/$pid ] || continue 2; sleep 0.2; done; kill -KILL $pid; sleep 0.2
done 2>/dev/null
"""
_START_QDEVICE = "until corosync-cmapctl -g totem.version; do sleep 0.5; done; corosync-qdevice; "
_IS_RUNNING = "read pid </run/corosync.pid && kill -0 $pid || { echo exited; exit; }"
_STATUS = f"{_IS_RUNNING}\ntimeout 8 sh -c 'corosync-quorumtool -s; corosync-cfgtool -s; echo finished'"


@dataclass(frozen=True, slots=True)
class Outage:
    text: str
    symptoms: frozenset[str]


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

    def format_start_script(self, site: sites.Site, *, lock_memory: bool = True) -> str:
        """Return a script that starts corosync, and an application that sends messages through it."""
        # Locking its memory takes most of the CPU time that corosync needs to start.
        limits = "" if lock_memory else "setpriv --bounding-set -ipc_lock,-sys_resource "
        script = f"echo {_NICENESS} >/proc/self/autogroup; {limits}corosync -f & "
        script += f"{_START_QDEVICE * site.has_quorum_device}exec {AGENT} send_messages {site.message_size}"
        return f"setsid sh -c {shlex.quote(script)} </dev/null >/dev/null 2>&1 &"

    def stop_corosync(self) -> None:
        self.run(_STOP, check=False)

    def read_status(self) -> str:
        """Return the output of corosync-quorumtool and corosync-cfgtool and then "finished", or "exited"."""
        return self.run(_STATUS, check=False)

    def limit_priority(self, interval_s: float) -> None:
        """Lower corosync's priority while it is busy. Kronosnet retries some send errors without pause."""
        with suppress(OSError, ValueError):
            process = self.path(f"/proc/{int(self.path('/run/corosync.pid').read_text())}")
            used_s = sum(map(int, (process / "stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")
            self._allowed_s = min(self._allowed_s + _MAX_CPU_SHARE * interval_s, used_s + _CPU_BURST_S)
            (process / "autogroup").write_text(str(_BUSY_NICENESS if used_s > self._allowed_s else _NICENESS))

    def find_problems(self, site: sites.Site) -> dict[str, str] | None:
        """Return a description of each symptom that corosync reports, or None if it did not answer."""
        status = self.read_status()
        if "exited" in status:
            return {MEMBERS: f"{self.name}: corosync has exited"}
        members = re.search(r"^Nodes: +(\d+)", status, re.MULTILINE)
        if "finished" not in status or not members:
            return None
        problems = {}
        if int(members[1]) != len(site.nodes):
            problems[MEMBERS] = f"{self.name}: {members[1]} of {len(site.nodes)} members"
        if "disconnected" in status:
            problems[LINKS] = f"{self.name}: a link is disconnected"
        if site.has_quorum_device and not re.search(r"A,V,.*\(local\)", status):
            problems[VOTE] = f"{self.name}: the quorum device gives no vote"
        return problems


class Lab:
    """A site whose nodes are configured. Corosync is not running until ``start`` is called."""

    def __init__(self, site: sites.Site, *, lock_memory: bool = False) -> None:
        self.site, self._lock_memory = site, lock_memory
        self.token_s = site.token_ms / 1000
        self.nodes = {name: Node(name) for name in site.nodes}
        others = [*site.hypervisors, *[sites.QUORUM_HOST] * site.has_quorum_device]
        others += [sites.FOREIGN_HOST] * site.has_foreign_device
        self.hosts = self.nodes | {name: Node(name) for name in others}
        self.switches = {switch.name: switch for switch in build_switches(site)}
        self._fabric = _start_namespaces("-npf", BOOT_SWITCH)
        self._closed = Event()
        self.last_rejection = self.last_trouble = ""
        self._offsets = dict.fromkeys(site.nodes, 0)
        pids = {name: host.process.pid for name, host in self.hosts.items()}
        self._run_in_fabric(wiring.format_build_script(site, list(self.switches.values()), pids))
        self._update_bridges()
        self._configure_other_hosts()
        for number, node in enumerate(self.nodes.values()):
            node.path("/etc/hosts").write_text(sites.format_hosts_file(site))
            node.path("/etc/corosync/corosync.conf").write_text(sites.format_corosync_conf(site))
            if site.crypto:
                node.path("/etc/corosync/authkey").touch(0o400)
                node.path("/etc/corosync/authkey").write_bytes(Random(site.seed).randbytes(256))
            node.run(ip_batch(sites.list_node_commands(site, number)))

    def _run_in_fabric(self, script: str) -> None:
        shell(script, ("nsenter", f"-t{self._fabric.pid}", "-n"))

    def _update_bridges(self) -> None:
        self._run_in_fabric(wiring.format_state_script(self.site, list(self.switches.values())))

    def _configure_other_hosts(self) -> None:
        site, nic = self.site, name_uplink(0)
        for name in site.hypervisors:
            self.hosts[name].run(ip_batch(wiring.list_hypervisor_commands(site, name)))
        if site.has_foreign_device:
            self.hosts[sites.FOREIGN_HOST].run(f"ip link set {nic} up")
        if site.has_quorum_device:
            address = sites.format_address_command(site.networks[-1], site.quorum_address, nic)
            script = ip_batch(["link set lo up", f"link set {nic} up", address])
            self.hosts[sites.QUORUM_HOST].run(f"{script}\n{daemon('exec corosync-qnetd -f -s off')}")

    def configure_switch(self, name: str, commands: Iterable[str]) -> None:
        configure(self.switches[name], commands)
        self._update_bridges()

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
        for host in self.hosts.values():
            host.netfilter.close()
        for process in (self._fabric, *(host.process for host in self.hosts.values())):
            process.kill()
            process.wait()
        # As the first process, the caller inherits the killed children of unshare.
        with suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass

    def apply(self, change: Change) -> bool:
        """Run the commands of a change. Return False if the tool or the kernel rejected one."""
        try:
            if change.host in self.switches:
                self.configure_switch(change.host, change.commands)
            elif change.host == CABLES:
                self._run_in_fabric("\n".join(change.commands))
            else:
                self.hosts[change.host].run("\n".join(change.commands))
        except LabError as error:
            self.last_rejection = str(error)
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

    def _format_start_script(self, name: str) -> str:
        return self.nodes[name].format_start_script(self.site, lock_memory=self._lock_memory)

    def start(self) -> bool:
        """Start corosync on every node, and return whether a healthy cluster forms."""
        for name, node in self.nodes.items():
            node.run(self._format_start_script(name))
        return self.wait_until_healthy(5 + 4 * self.token_s + len(self.nodes))

    def restart(self, names: Iterable[str], *, as_reboot: bool = False) -> None:
        """Restart corosync. Like a reboot, ``as_reboot`` also empties the node's connection table."""
        for name in names:
            node = self.nodes[name]
            node.stop_corosync()
            if as_reboot:
                node.netfilter.send(_FLUSH_CONNTRACK)
            node.run(self._format_start_script(name))

    def format_restart_script(self, name: str) -> str:
        return f"({_STOP})\n{self._format_start_script(name)}"

    def read_new_logs(self) -> list[tuple[str, str]]:
        """Return the node and the text of each line that was logged since the previous call."""
        lines = []
        for name, node in self.nodes.items():
            text = node.read_log(self._offsets[name])
            self._offsets[name] += len(text)
            lines += [(name, line) for line in text.splitlines()]
        return lines

    def find_logged_trouble(self) -> str:
        trouble = next((line for _, line in self.read_new_logs() if _TROUBLE.search(line)), "")
        self.last_trouble = trouble or self.last_trouble
        return trouble

    def was_paused(self, *, include_startup: bool = False, ignored: Iterable[str] = ()) -> bool:
        """Return whether corosync has reported a scheduling pause. Loading its libraries often causes one."""
        logs = [node.read_log() for name, node in self.nodes.items() if name not in ignored]
        return any(_PAUSE.search(log if include_startup else _STARTUP.sub("", log)) for log in logs)

    def list_stopped_nodes(self) -> list[str]:
        return [name for name, node in self.nodes.items() if "exited" in node.run(_IS_RUNNING, check=False)]

    def reports_health(self) -> bool:
        return all(node.find_problems(self.site) == {} for node in self.nodes.values())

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

    def _list_missing_messages(self, lines: list[tuple[str, str]]) -> set[tuple[str, str]]:
        """Wait for a second, and return the oldest message of each retransmit list, with its node."""
        lines += self.read_new_logs()
        time.sleep(1)
        lines += (recent := self.read_new_logs())
        return {(name, found[1]) for name, line in recent if (found := _OLDEST_MISSING.search(line))}

    def _observe_period(self) -> dict[str, str]:
        """Return a description of each symptom that occurs within a few token timeouts."""
        self.read_new_logs()
        lines: list[tuple[str, str]] = []
        missing = self._list_missing_messages(lines)
        time.sleep(1 + 2 * self.token_s)
        missing &= self._list_missing_messages(lines)
        problems: dict[str, str] = {}
        for node in self.nodes.values():
            problems = (node.find_problems(self.site) or {}) | problems
        for name, line in lines + self.read_new_logs():
            if _REFORMING.search(line):
                problems.setdefault(REFORMING, f"{name}: the ring keeps re-forming")
            if _LINK_DOWN.search(line):
                problems.setdefault(LINKS, f"{name}: a link keeps failing")
        if missing:
            problems[STALLED] = f"{min(missing)[0]}: a message is retransmitted without success"
        return problems

    def observe_outage(self, periods: int, patience: int = 1) -> Outage | None:
        """Return the outage that corosync shows in every one of several consecutive periods.

        A delay on a busy host can break a ring once, but the ring then recovers within one period. For an
        intermittent fault, ``patience`` is the number of periods of which one must show a symptom.
        """
        problems: dict[str, str] = {}
        for _ in range(periods):
            found = next(filter(None, (self._observe_period() for _ in range(patience))), None)
            if not found:
                return None
            problems |= found
        first = min(problems, key=(MEMBERS, LINKS, VOTE, REFORMING, STALLED).index)
        return Outage(problems[first], frozenset(problems))
