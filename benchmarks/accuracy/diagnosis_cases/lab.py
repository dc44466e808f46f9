"""Build a site from namespaces, Linux bridges and veth pairs.

The caller must be the first process of new PID, mount and network namespaces, so that the whole lab ends
with it. The switches are in the caller's network namespace. Each VLAN of a switch is a bridge of its own and
a trunk is one veth pair per VLAN, which works on kernels without 802.1Q.
"""

import contextlib
import os
import re
import shlex
import socket
import struct
import subprocess
import sys
import threading
import time
from datetime import datetime
from pathlib import Path
from zoneinfo import ZoneInfo

from benchmarks.accuracy.diagnosis_cases import host_files
from benchmarks.accuracy.diagnosis_cases.sites import Card, Host, Port, Site
from benchmarks.accuracy.diagnosis_cases.switch_files import QUERY_INTERVAL_S, RESPONSE_S

AGENT = shlex.join([sys.executable, "-IS", str(Path(__file__).with_name("agents.py"))])
PRIORITY = -15
"""The niceness of the daemons, which use little CPU time but must not wait for it on a busy machine."""
_CPU_ALLOWANCE_S, _CPU_SHARE, _LOW_PRIORITY = 0.8, 0.02, 5
_COMMAND_TIMEOUT_S = 120
_SO_TIMESTAMP = 29
_SYSLOG_HEADER = re.compile(r"<\d+>\w{3} [ \d]\d \d\d:\d\d:\d\d ")
# The private /dev has no watchdog. Its kernel log is empty, because the real one belongs to all labs.
_BOOT = """
hostname {name}; mount -t tmpfs tmpfs /run; cd /run; mkdir -p .root/etc .root/work .root/dev/shm lock
cp -a /dev/null /dev/zero /dev/random /dev/urandom .root/dev; cp -a /dev/null .root/dev/kmsg
ln -s /proc/self/fd .root/dev/fd; mount --bind .root/dev /dev; mount -t tmpfs tmpfs /dev/shm
mount -t overlay overlay -o lowerdir=/etc,upperdir=.root/etc,workdir=.root/work /etc
mount -t sysfs sysfs /sys; mount -t tmpfs tmpfs /var/log; mount -t tmpfs tmpfs /var/lib/corosync
mkdir -p /var/log/corosync /etc/netplan corosync-qnetd corosync-qdevice; rm -f /etc/hosts /etc/hostname
ln -sf /usr/share/zoneinfo/{zone} /etc/localtime; echo {name} >/etc/hostname
echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables; echo 0 >/proc/sys/net/bridge/bridge-nf-call-ip6tables
echo ready; sleep infinity & wait
"""


class LabError(Exception):
    """The lab did not behave as intended, so it cannot be used to judge a diagnosis."""


def shell(script: str, prefix: tuple[str, ...] = (), *, check: bool = True) -> str:
    command = [*prefix, "sh", "-ec" if check else "-c", script]
    try:
        result = subprocess.run(
            command, capture_output=True, text=True, timeout=_COMMAND_TIMEOUT_S, check=False
        )
    except subprocess.TimeoutExpired as error:
        raise LabError(f"timed out: {script}") from error
    if check and result.returncode:
        raise LabError(f"failed with exit code {result.returncode}: {script}\n{result.stderr}")
    return result.stdout


def daemon(command: str) -> str:
    """Return a script that starts a command in the background, in a session with a high priority."""
    script = f"echo {PRIORITY} >/proc/self/autogroup; {command}"
    return f"setsid sh -c {shlex.quote(script)} </dev/null >/dev/null 2>&1 &"


def ip_batch(commands: list[str]) -> str:
    return "\n".join(["ip -batch - <<EOF", *commands, "EOF"])


class Machine:
    """A host with its own name, network, processes, /etc, /run, /dev and /var/log, and a syslog daemon."""

    def __init__(self, site: Site, host: Host) -> None:
        self.site, self.host = site, host
        self.log: list[tuple[float, str]] = []
        self.booted_s = time.monotonic()
        script = _BOOT.format(name=host.name, zone=site.zone)
        self._init = subprocess.Popen(
            ["unshare", "-nmuipf", "--mount-proc", "sh", "-ec", script], stdout=subprocess.PIPE
        )
        self.pid = self._init.pid
        if not self._init.stdout or not self._init.stdout.readline():
            raise LabError(f"could not create the namespaces of {host.name}")
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        listener.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMP, 1)
        listener.bind(str(self.path("/dev/log")))
        threading.Thread(target=self._write_syslog, args=(listener,), daemon=True).start()
        threading.Thread(target=self._limit_cpu_time, daemon=True).start()

    def path(self, name: str) -> Path:
        return Path(f"/proc/{self.pid}/root{name}")

    def run(self, script: str, *, check: bool = True) -> str:
        enter = ("nsenter", f"-t{self.pid}", "-n", "-m", "-u", "-i")
        return shell(script, (*enter, f"--pid=/proc/{self.pid}/ns/pid_for_children"), check=check)

    def spawn(self, command: str) -> None:
        self.run(daemon(command))

    def signal(self, name: str) -> None:
        self.run(f"kill -{name} $(cat /run/corosync.pid)")

    def write_network_file(self) -> None:
        path, text = host_files.network_file(self.site, self.host)
        self.path(path).write_text(text)

    def _limit_cpu_time(self) -> None:
        """Lower corosync's priority while it is busy. A ring that retransmits would starve all other labs."""
        while True:
            time.sleep(0.5)
            with contextlib.suppress(OSError, ValueError):
                process = self.path(f"/proc/{int(self.path('/run/corosync.pid').read_text())}")
                ticks = (process / "stat").read_text().split()[13:15]
                used_s = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
                busy = used_s > _CPU_ALLOWANCE_S + _CPU_SHARE * (time.monotonic() - self.booted_s)
                (process / "autogroup").write_text(str(_LOW_PRIORITY if busy else PRIORITY))

    def _write_syslog(self, listener: socket.socket) -> None:
        traditional, zone = self.site.logging == "messages", ZoneInfo(self.site.zone)
        with self.path(f"/var/log/{'messages' if traditional else 'syslog'}").open("a", buffering=1) as file:
            while True:
                data, ancillary, _, _ = listener.recvmsg(65536, 64)
                seconds, microseconds = struct.unpack("ll", ancillary[0][2])
                sent = datetime.fromtimestamp(seconds + microseconds / 1e6, zone)
                stamp = f"{sent:%b %e %T}" if traditional else sent.isoformat(timespec="microseconds")
                text = _SYSLOG_HEADER.sub("", data.decode(errors="replace")).rstrip("\0\n")
                file.write(f"{stamp} {self.host.name} {text}\n")
                self.log.append((time.monotonic() - (time.time() - sent.timestamp()), text))


class SwitchedNetwork:
    """The switches and trunks of a site, in the caller's network namespace."""

    def __init__(self, site: Site) -> None:
        self.site = site
        commands = []
        for switch in site.switches:
            for vlan in site.vlans:
                bridge = switch.bridge(vlan)
                commands += [f"link add {bridge} type bridge {self._snooping(vlan)}", f"link set {bridge} up"]
        for near, far in site.trunks:
            for vlan in site.vlans:
                commands.append(f"link add {near.device}v{vlan} type veth peer {far.device}v{vlan}")
                commands += [self.attach(port, vlan, f"{port.device}v{vlan}") for port in (near, far)]
        shell("echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6")
        shell("echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables\n" + ip_batch(commands))

    def connect(self, host: Host, pid: int) -> None:
        """Create a host's cards in the network namespace of a process, and connect them to their ports."""
        commands = []
        for card in host.cards:
            peer = f"{card.name} address {card.mac} netns {pid}"
            commands.append(f"link add {card.port.device} type veth peer {peer}")
            commands.append(self.attach(card.port, card.port.vlan, card.port.device))
        for index, name in enumerate(host.unused_cards):
            commands.append(f"link add u{pid}x{index} type veth peer {name} netns {pid}")
        shell(ip_batch(commands))
        if host.cards[0].port.denies:
            self.drop_frames(host.cards[0].port.device, "udp dport 137-138")

    def start_querier(self) -> None:
        """Start the querier, if the site has one."""
        if self.site.querier:
            bridge = self.site.switches[0].bridge(self.site.networks[0].vlan)
            shell(f"ip address add {self.site.querier_address}/24 dev {bridge}")
            shell(f"ip link set {bridge} type bridge mcast_query_use_ifaddr 1 mcast_querier 1")

    def _snooping(self, vlan: int) -> str:
        if not self.site.querier or vlan != self.site.networks[0].vlan:
            return f"mcast_snooping {int(self.site.snooping)}"
        interval, response = QUERY_INTERVAL_S * 100, RESPONSE_S * 100
        return (
            f"mcast_query_interval {interval} mcast_startup_query_interval {interval // 4} "
            f"mcast_query_response_interval {response} mcast_membership_interval {2 * interval + response}"
        )

    def attach(self, port: Port, vlan: int, device: str) -> str:
        """Return the ip command that connects a device to a VLAN of the port's switch."""
        return f"link set {device} mtu 9216 master {self.site.switch_of(port).bridge(vlan)} up"

    def drop_frames(self, device: str, match: str = "", *, outbound: bool = False) -> None:
        """Make a switch drop the matching frames that a port receives, or those that it sends."""
        hook, side = ("postrouting", "oifname") if outbound else ("prerouting", "iifname")
        shell(
            f"nft 'add table bridge sw; add chain bridge sw {hook} {{ type filter hook {hook} priority 0; }};"
            f' add rule bridge sw {hook} {side} "{device}" {match} drop\''
        )


class Lab(SwitchedNetwork):
    def __init__(self, site: Site) -> None:
        super().__init__(site)
        # A full syslog queue would block corosync. Like every sysctl here, this one is per namespace.
        shell("echo 4096 >/proc/sys/net/unix/max_dgram_qlen")
        self.message_size = 20000 if site.jumbo else 3000
        self.machines = {host.name: Machine(site, host) for host in site.hosts}
        self.nodes = [self.machines[node.name] for node in site.nodes]
        for machine in self.machines.values():
            self.connect(machine.host, machine.pid)
        self.start_querier()
        key = os.urandom(256)
        for machine in self.machines.values():
            self._configure(machine, key)

    def _configure(self, machine: Machine, key: bytes) -> None:
        site, host = self.site, machine.host
        machine.path("/etc/hosts").write_text(host_files.hosts_file(site))
        machine.write_network_file()
        commands = ["link set lo up", *(line for card in host.cards for line in _card_commands(card))]
        machine.run(ip_batch([*commands, f"route add default via {host_files.gateway(host)}"]))
        if host is site.qnetd:
            return
        machine.path("/etc/corosync/corosync.conf").write_text(host_files.corosync_conf(site))
        if site.crypto:
            machine.path("/etc/corosync/authkey").touch(0o400)
            machine.path("/etc/corosync/authkey").write_bytes(key)
        if site.firewall:
            machine.run(host_files.default_drop_firewall(site, site.firewall))

    def start(self, machine: Machine) -> None:
        if machine.host is self.site.qnetd:
            machine.spawn("corosync-qnetd -s off")
            return
        # As under systemd, the dependent services start when corosync is ready.
        qdevice = "corosync-qdevice; " if self.site.qnetd else ""
        machine.spawn(
            "corosync -f & for _ in $(seq 60); do sleep 0.5; corosync-cmapctl totem && break; done; "
            f"{qdevice}exec {AGENT} send_messages {self.message_size}"
        )

    def stop(self, machine: Machine) -> None:
        """Stop the cluster services in order, as systemd does, and wait for them to end."""
        machine.run(
            "for name in corosync-qdevice/corosync-qdevice corosync; do [ -e /run/$name.pid ] || continue\n"
            "pid=$(cat /run/$name.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 0.2; done; done"
        )

    def power_cycle(self, machine: Machine, off_s: float) -> None:
        """End all of a node's processes, drop its links for a while, and start it again."""
        devices = [card.port.device for card in machine.host.cards]
        shell(ip_batch([f"link set {device} down" for device in devices]))
        machine.run(
            'for pid in $(cat /run/corosync.pid /run/corosync-qdevice/*.pid); do kill -KILL "$pid"; done\n'
            "rm -rf /dev/shm/* /run/corosync.pid /run/corosync-qdevice/*; ip neigh flush all",
            check=False,
        )
        time.sleep(off_s)
        machine.booted_s = time.monotonic()
        shell(ip_batch([f"link set {device} up" for device in devices]))
        time.sleep(1)
        self.start(machine)


def _card_commands(card: Card) -> list[str]:
    commands = [f"link set {card.name} mtu {card.mtu} up"]
    if card.bridge:
        commands += [
            f"link add {card.bridge} address {card.mac} type bridge mcast_snooping 0 forward_delay 0"
        ]
        commands += [f"link set {card.name} master {card.bridge}", f"link set {card.bridge} up"]
    if card.interface not in (card.name, card.bridge):
        commands += [
            f"link add {card.interface} mtu {card.mtu} type veth peer {card.interface}p mtu {card.mtu}",
            f"link set {card.interface}p master {card.bridge} up",
            f"link set {card.interface} up",
        ]
    return [*commands, f"address add {card.address}/24 dev {card.interface}"]
