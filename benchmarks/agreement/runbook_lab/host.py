"""A node with the services that its files call for, and with corosync's view of the cluster."""

import re
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from benchmarks.agreement.runbook_lab import corosync_conf, system
from benchmarks.agreement.runbook_lab.node import Node
from benchmarks.agreement.runbook_lab.stand_ins.systemd import Daemon, Script, ServiceManager, Unit

COROSYNC_CONF = "/etc/corosync/corosync.conf"
CLUSTER_UNITS = (
    "corosync",
    "corosync-qdevice",
    "pacemaker",
    "pve-cluster",
    "pve-firewall",
    "pve-ha-crm",
    "pve-ha-lrm",
)
_BOOT_S = 20
"""Much shorter than a rehearsal assumes, so that a check cannot rely on the absence of the node."""
NETWORK_MANAGER_CONF = """[main]
plugins=keyfile
no-auto-default=*
dns=none
rc-manager=unmanaged
hostname-mode=none
auth-polkit=root-only

[connectivity]
enabled=false

[logging]
level=WARN
"""
# NetworkManager and systemd-networkd do not wait for udev if /sys is read-only. The devices stay writable.
_PROTECT_SYS = "mount --bind /sys/devices /sys/devices; mount -o remount,bind,ro /sys"
WITHOUT_UDEV = "exec unshare -m sh -ec '" + _PROTECT_SYS + "; exec {}'"
# Real-time processes have no timer slack, and locking memory is slow in User Mode Linux.
_UNPRIVILEGED = "exec setpriv --bounding-set -sys_nice,-ipc_lock,-sys_resource"
_CAUSED_BY_THE_LAB = re.compile("Could not (set SCHED_RR|set priority|increase RLIMIT_MEMLOCK|lock memory)")
_FLUSH_IPTABLES = "for chain in INPUT FORWARD OUTPUT; do iptables -P $chain ACCEPT; done; iptables -F"


class Host(Node):
    """A node of the cluster, or the server of its quorum device."""

    def __init__(self, name: str, files: Path) -> None:
        super().__init__(name)
        self.services = ServiceManager(self, reboot=self._begin_reboot)
        self.is_quorate = False
        self.members: frozenset[int] = frozenset()
        self.quorum_losses: list[float] = []
        """The times at which a running corosync lost quorum."""
        self.joined_s = 0.0
        """The time at which the running corosync formed its first membership."""
        self.is_rebooting = False
        self.rebooted_s = -1.0
        self.membership_changes: list[float] = []
        self.on_membership: Callable[[], None] = lambda: None
        shutil.copytree(files / "etc", self.path("/etc"), dirs_exist_ok=True)
        for path in files.glob("etc/**/*"):
            is_private = path.suffix == ".nmconnection" or path.parent.name == "netplan"
            if path.is_file():
                self.path(str(path.relative_to(files))).chmod(0o600 if is_private else 0o644)
        self._add_network_service()
        self._add_firewall_services()

    @property
    def config(self) -> corosync_conf.Section:
        return corosync_conf.parse(self.read(COROSYNC_CONF))

    @property
    def node_id(self) -> int:
        ids = (int(node["nodeid"]) for node in corosync_conf.nodes(self.config) if node["name"] == self.name)
        return next(ids, 0)

    def _has(self, path: str) -> bool:
        return self.path(path).exists()

    def _add_defaults(self, path: str) -> None:
        """Copy a configuration file from the unpacked packages, unless the site has its own."""
        if not self._has(path):
            self.write(path, (system.TOOLS / path.lstrip("/")).read_text())

    def _add_dbus(self) -> None:
        command = "exec dbus-daemon --system --nofork --nopidfile --nosyslog"
        self.services.add(Daemon(name="dbus", node=self, start_command=command))

    def _add_network_service(self) -> None:
        if self._has("/etc/network/interfaces"):
            self._add_defaults("/etc/network/ifupdown2/ifupdown2.conf")
            self._add_defaults("/etc/network/ifupdown2/addons.conf")
            self.path("/etc/network/interfaces.d").mkdir(exist_ok=True)
            unit = Script(
                name="networking",
                node=self,
                start_command="ifup -a",
                stop_command="ifdown -a",
                reload_command="ifreload -a",
            )
        elif self._has("/etc/netplan"):
            self._add_dbus()
            self.services.add(Unit(name="netplan-ovs-cleanup", is_enabled=False))
            prepare = "install -d -o systemd-network /run/systemd/netif; /usr/lib/netplan/generate; "
            command = prepare + WITHOUT_UDEV.format("/usr/lib/systemd/systemd-networkd")
            unit = Daemon(name="systemd-networkd", node=self, start_command=command, after=("dbus",))
        else:
            self._add_dbus()
            self.write("/etc/NetworkManager/NetworkManager.conf", NETWORK_MANAGER_CONF)
            unit = Daemon(
                name="NetworkManager",
                node=self,
                start_command=WITHOUT_UDEV.format("NetworkManager --debug"),
                ready_command="nm-online --wait-for-startup --quiet --timeout 60",
                after=("dbus", "firewalld"),
            )
        self.services.add(unit)

    def _add_firewall_services(self) -> None:
        if self._has("/etc/firewalld"):
            self._add_dbus()
            self._add_defaults("/etc/firewalld/firewalld.conf")
            firewalld = Daemon(
                name="firewalld",
                node=self,
                start_command="exec firewalld --nofork --nopid",
                ready_command="nft list chain inet firewalld filter_INPUT_ZONES",
                reload_command="firewall-cmd --reload",
                after=("dbus",),
            )
            self.services.add(firewalld)
        if self._has("/etc/nftables.conf"):
            self._add_loader("nftables", "nft -f /etc/nftables.conf", "nft flush ruleset")
        if self._has("/etc/sysconfig/iptables"):
            self._add_loader("iptables", "iptables-restore /etc/sysconfig/iptables", _FLUSH_IPTABLES)
        if self._has("/etc/iptables"):
            self._add_defaults("/etc/default/netfilter-persistent")
            self._add_loader("netfilter-persistent", "netfilter-persistent start", "true")

    def _add_loader(self, name: str, load: str, unload: str) -> None:
        unit = Script(name=name, node=self, start_command=load, reload_command=load, stop_command=unload)
        self.services.add(unit)

    def add_corosync(self, config: str) -> None:
        """Make the host a member of the cluster. A corosync.conf among its own files takes precedence."""
        if not self._has(COROSYNC_CONF):
            self.write(COROSYNC_CONF, config)
        self.write("/etc/corosync/authkey", "0123456789abcdef" * 16, 0o400)
        corosync = Daemon(
            name="corosync",
            node=self,
            start_command=f"{_UNPRIVILEGED} corosync -f",
            stop_command="corosync-cfgtool -H --force",
            after=("pve-cluster",),
            on_line=self._read_corosync_line,
            on_exit=self._leave_cluster,
        )
        qdevice = Daemon(
            name="corosync-qdevice",
            node=self,
            start_command="exec corosync-qdevice -f",
            requires=("corosync",),
            after=("corosync",),
            is_enabled="device" in self.config["quorum"],
        )
        self.services.add(corosync, qdevice)

    def add_qnetd(self) -> None:
        # The package creates the certificate authority when it is installed.
        command = "test -d /etc/corosync/qnetd/nssdb || corosync-qnetd-certutil -i; exec corosync-qnetd -f"
        self.services.add(Daemon(name="corosync-qnetd", node=self, start_command=command))

    def add_pacemaker(self) -> None:
        folders = (
            "/var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/lib/pacemaker/cores /var/log/pacemaker"
        )
        pacemaker = Daemon(
            name="pacemaker",
            node=self,
            start_command=f"install -d -o hacluster -g haclient {folders}; exec pacemakerd",
            ready_command="true",
            requires=("corosync",),
            after=("corosync",),
        )
        self.services.add(pacemaker)

    def _begin_reboot(self) -> None:
        self.is_rebooting, self.rebooted_s = True, time.monotonic()
        system.start_thread(self._reboot)

    def _reboot(self) -> None:
        """Restart the cluster software with a new boot ID. The network keeps running."""
        units = [unit for unit in self.services.units.values() if unit.name in CLUSTER_UNITS]
        self.services.stop(*(unit.name for unit in units))
        time.sleep(_BOOT_S)
        self.renew_boot_id()
        self.services.start(*(unit.name for unit in units if unit.is_enabled))
        self.is_rebooting = False

    def _read_corosync_line(self, line: str) -> str | None:
        if _CAUSED_BY_THE_LAB.search(line):
            return None
        message = line[line.find("[") :] if "[" in line else line
        if "[QUORUM] This node is within the primary component" in message:
            self.is_quorate = True
        elif "[QUORUM] This node is within the non-primary component" in message:
            self.is_quorate = False
            if self.services.is_active("corosync"):
                self.quorum_losses.append(time.monotonic())
                system.log(f"{self.name}: lost quorum")
        elif found := re.match(r"\[QUORUM\] Members\[\d+\]:(.*)", message):
            if not self.members:
                self.joined_s = time.monotonic()
            self.members = frozenset(map(int, found[1].split()))
            self.membership_changes.append(time.monotonic())
            system.log(f"{self.name}: members {sorted(self.members)}, quorate: {self.is_quorate}")
            self.on_membership()
        return f"  {message}"

    def _leave_cluster(self) -> None:
        self.is_quorate = False
        self.members = frozenset()
