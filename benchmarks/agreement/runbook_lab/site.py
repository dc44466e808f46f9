"""Build and start a site from its folder.

The folder contains corosync.conf, HOST/etc/... for each host, one file for each switch, and optionally
cluster.fw. A port's description names the other end of its cable, as in "pve1 eno1". Without switch files,
the first adapters of all hosts share an unmanaged switch, and so do the second adapters. In a mesh, ens1f0
is connected to ens1f1 of the next host.
"""

import re
import time
from pathlib import Path

from benchmarks.agreement.runbook_lab import LabError, certificates, corosync_conf, system
from benchmarks.agreement.runbook_lab.host import CLUSTER_UNITS, Host
from benchmarks.agreement.runbook_lab.stand_ins import programs
from benchmarks.agreement.runbook_lab.stand_ins.high_availability import HighAvailability
from benchmarks.agreement.runbook_lab.stand_ins.pmxcfs import ClusterFiles
from benchmarks.agreement.runbook_lab.stand_ins.pve_firewall import Firewall
from benchmarks.agreement.runbook_lab.stand_ins.pvecm import ClusterManager
from benchmarks.agreement.runbook_lab.stand_ins.systemd import udevadm
from benchmarks.agreement.runbook_lab.switches.bridge import Bridge
from benchmarks.agreement.runbook_lab.switches.model import Port, Settings
from benchmarks.agreement.runbook_lab.switches.switch import Switch
from benchmarks.agreement.runbook_lab.system import Result
from support.sites.stacks import PACEMAKER, PROXMOX

_ADAPTER = re.compile(r"\b(?:eno|eth|em|enp\d+s\d+f|enp\d+s|ens\d+f)\d+\b")
_GUEST_FILES = "*/etc/pve/nodes/*/qemu-server/*.conf"
_MESH = ("ens1f0", "ens1f1")
_PACEMAKER_PROGRAMS = ("sbin/pacemakerd", "sbin/pcs", "sbin/crm_mon", "sbin/crm_attribute", "sbin/cibadmin")
_LINK_UP_S = 8
"""The time for bonds to negotiate. The lab cannot wait for the links, because a site may be faulty."""


def switch_files(folder: Path) -> list[Path]:
    paths = [path for path in sorted(folder.iterdir()) if path.suffix in {".cfg", ".conf", ".rsc"}]
    return [path for path in paths if path.name not in {"corosync.conf", "ceph.conf"}]


class Site:
    """The running hosts and switches. ``hardware`` lists all folders that may mention an adapter."""

    def __init__(self, folder: Path, stack: str, hardware: list[Path]) -> None:
        self.stack = stack
        self.incidents: list[str] = []
        """The watchdogs that have expired."""
        self.far_ends: dict[tuple[str, str], tuple[str, str]] = {}
        """The namespace and the device to which each adapter of a host is connected."""
        self.shared_files: list[ClusterFiles] = []
        stand_ins = ["bin/systemctl", "bin/udevadm"]
        if stack == PROXMOX:
            stand_ins += ["bin/pvecm", "sbin/ha-manager", "sbin/pve-firewall"]
        programs.overlay_usr(stand_ins, hidden=() if stack == PACEMAKER else _PACEMAKER_PROGRAMS)
        config = (folder / "corosync.conf").read_text()
        names = [node["name"] for node in corosync_conf.nodes(corosync_conf.parse(config))]
        self.hosts = {
            path.parent.name: Host(path.parent.name, path.parent) for path in sorted(folder.glob("*/etc"))
        }
        self.nodes = [self.hosts[name] for name in names]
        self.switches = {path.stem: Switch(path) for path in switch_files(folder)}
        for host in self.hosts.values():
            commands = {"systemctl": host.services.systemctl, "udevadm": udevadm}
            if host not in self.nodes:
                host.add_qnetd()
            else:
                commands |= self._add_cluster_software(host, config, folder)
            programs.serve(host, commands)
            host.boot()
        self._connect(hardware)
        self._start()

    def _add_cluster_software(self, host: Host, config: str, folder: Path) -> dict[str, programs.Program]:
        host.add_corosync(config)
        if self.stack == PACEMAKER:
            host.add_pacemaker()
        if self.stack != PROXMOX:
            return {}
        contents = {"corosync.conf": config.encode(), "firewall": None, "nodes": None}
        contents |= {f"nodes/{node.name}": None for node in self.nodes}
        if (folder / "cluster.fw").exists():
            contents["firewall/cluster.fw"] = (folder / "cluster.fw").read_bytes()
        for path in folder.glob("*/etc/pve/nodes/*/host.fw"):
            contents[f"nodes/{path.parent.name}/host.fw"] = path.read_bytes()
        contents |= self._guests(folder)
        files = ClusterFiles(host, contents, self.shared_files)
        firewall = Firewall(name="pve-firewall", files=files, after=("pve-cluster",))
        host.services.add(firewall)
        system.start_thread(firewall.watch)
        return {
            "pvecm": ClusterManager(files, list(self.hosts.values())).pvecm,
            "ha-manager": HighAvailability(files, self.incidents).ha_manager,
            "pve-firewall": firewall.pve_firewall,
        }

    def _guests(self, folder: Path) -> dict[str, bytes | None]:
        """Return the files of the guests in /etc/pve. Unless the site has its own, each node gets a guest."""
        paths = [f"nodes/{path.parts[-3]}/qemu-server/{path.name}" for path in folder.glob(_GUEST_FILES)]
        if not paths:
            paths = [f"nodes/{node.name}/qemu-server/{n}.conf" for n, node in enumerate(self.nodes, 101)]
        folders = {f"nodes/{node.name}/qemu-server": None for node in self.nodes}
        return folders | dict.fromkeys(paths, b"memory: 512\n")

    def _connect(self, hardware: list[Path]) -> None:
        cables = self._described_cables() if self.switches else []
        unmanaged: dict[Bridge, Settings] = {}
        adapters = {name: _find_adapters(name, hardware) for name in self.hosts}
        if not self.switches:
            switched = {name: sorted(adapters[name] - set(_MESH)) for name in self.hosts}
            for index in range(max(map(len, switched.values()))):
                bridge, settings = Bridge(f"unmanaged{index}"), Settings(vlans=set(range(1, 101)))
                unmanaged[bridge] = settings
                for name in (name for name in self.hosts if index < len(switched[name])):
                    settings.ports[name] = Port(mtu=9216, untagged=1, tagged=frozenset(settings.vlans - {1}))
                    cables.append((name, switched[name][index], bridge.name, bridge.add_port(name)))
        ring = [name for name in self.hosts if _MESH[0] in adapters[name]]
        for name, following in zip(ring, ring[1:] + ring[:1], strict=True):
            cables.append((name, _MESH[0], following, _MESH[1]))

        self.far_ends = {(host, adapter): (peer, device) for host, adapter, peer, device in cables}
        line = "link add {1} netns {0} type veth peer name {3} netns {2}\n"
        system.require(["ip", "-batch", "-"], "".join(line.format(*cable) for cable in cables))
        # Without a queue, a veth device tells the sender that its peer has dropped a frame. Kronosnet would
        # then repeat an oversized probe forever.
        for name in self.hosts:
            ends = [end for cable in cables for end in (cable[:2], cable[2:]) if end[0] == name]
            lines = [f"qdisc add dev {adapter} root pfifo_fast\n" for _, adapter in ends]
            system.require(["tc", "-n", name, "-batch", "-"], "".join(lines))
        for switch in self.switches.values():
            switch.bridge.apply(switch.interpreter.settings())
        for bridge, settings in unmanaged.items():
            bridge.apply(settings)

    def _described_cables(self) -> list[tuple[str, str, str, str]]:
        """Return the namespace and the device of both ends of each cable."""
        cables = []
        for switch in self.switches.values():
            for name, port in switch.interpreter.settings().ports.items():
                peer, adapter, *_ = [*port.description.split(), "", ""]
                if peer in self.hosts and _ADAPTER.fullmatch(adapter) and not port.lag_mode:
                    cables.append((peer, adapter, switch.name, switch.bridge.add_port(name)))
                elif peer in self.switches and peer < switch.name:
                    other = self.switches[peer]
                    ports = other.interpreter.settings().ports
                    (far_end,) = (
                        key for key in ports if ports[key].description.startswith(f"{switch.name} ")
                    )
                    cables.append(
                        (peer, other.bridge.add_port(far_end), switch.name, switch.bridge.add_port(name))
                    )
        return cables

    def _start(self) -> None:
        """Start the enabled services. A failure is only logged, because the site may be faulty on purpose."""
        for host in self.hosts.values():
            host.services.start(*(name for name in _enabled_units(host) if name not in CLUSTER_UNITS))
        time.sleep(_LINK_UP_S)
        device = self.nodes[0].config["quorum"].get("device")
        if device and device["net"].get("tls", "on") != "off":
            servers = [host for host in self.hosts.values() if host not in self.nodes]
            if not servers:
                raise LabError("the quorum device needs a host that is not a node")
            certificates.distribute(servers[0], self.nodes)
        for host in self.nodes:
            host.services.start(*(name for name in _enabled_units(host) if name in CLUSTER_UNITS))

    def is_whole(self) -> bool:
        """Return whether all nodes form one membership with quorum."""
        return all(node.is_quorate and len(node.members) == len(self.nodes) for node in self.nodes)

    def paste(self, device: str, text: str) -> Result:
        """Enter lines on a host or a switch, and record them in the transcript."""
        system.log(f"{device}# {text}")
        result = (self.hosts | self.switches)[device].paste(text)
        system.log(f"{device}: exit status {result.status}\n{result.output}")
        return result

    def save_logs(self) -> None:
        for host in self.hosts.values():
            (system.OUTPUT / f"{host.name}.log").write_text(host.read("/var/log/syslog"))


def _enabled_units(host: Host) -> list[str]:
    return [unit.name for unit in host.services.units.values() if unit.is_enabled]


def _find_adapters(host: str, folders: list[Path]) -> set[str]:
    adapters = set()
    for folder in folders:
        for path in (folder / host).rglob("*"):
            if path.is_file():
                adapters.update(_ADAPTER.findall(path.read_text()))
    return adapters
