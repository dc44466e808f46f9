"""Operate the hosts of a generated site as an administrator would."""

import secrets
import shlex
import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases import host_files
from benchmarks.accuracy.diagnosis_cases.lab import SwitchedNetwork, shell
from benchmarks.accuracy.diagnosis_cases.recording import MCAST, STATUS_COMMANDS, evaluate_status
from benchmarks.accuracy.diagnosis_cases.sites import Host, Site
from benchmarks.accuracy.systemd_nodes.node import Node
from benchmarks.accuracy.systemd_nodes.sandbox import locate_image, locate_node, wait_until
from benchmarks.agreement.runbook_lab import corosync_conf

_FIRMWARE_S = 8
"""The time for which a rebooting host is down before its kernel starts."""


class Cluster(SwitchedNetwork):
    """A site whose hosts are switched off. The lab itself is the administrator's workstation."""

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.members: list[Host] = []
        """The nodes in the current corosync.conf."""
        self._version = 0
        self._authkey = secrets.token_hex(128)
        self._services = ["corosync", "corosync-qdevice"] if site.qnetd else ["corosync"]
        self._workstation, _ = locate_node("workstation")
        self._set_up_workstation()
        self.nodes = {host.name: self._install(host) for host in site.hosts}
        self.start_querier()

    def _set_up_workstation(self) -> None:
        folder, network = self._workstation, self.site.networks[-1]
        folder.mkdir()
        shell(f"ip address add {network.prefix}.252/24 dev {self.site.switches[0].bridge(network.vlan)}")
        shell(shlex.join(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(folder / "key")]))
        host_key = (locate_image() / "etc/ssh/ssh_host_ed25519_key.pub").read_text()
        (folder / "known_hosts").write_text(f"* {host_key}")
        lines = [f"IdentityFile {folder}/key", "IdentityAgent none", "ConnectTimeout 60"]
        lines.append(f"UserKnownHostsFile {folder}/known_hosts")
        for host in self.site.nodes:
            lines += [f"Host {host.name}", f"HostName {host.cards[-1].address}"]
        (folder / "config").write_text("\n".join(lines) + "\n")

    def _install(self, host: Host) -> Node:
        node = Node(host.name, partial(self._reconnect, host))
        node.link("/etc/localtime", f"/usr/share/zoneinfo/{self.site.zone}")
        node.write("/etc/hosts", host_files.hosts_file(self.site))
        node.write(*host_files.network_file(self.site, host))
        node.write("/root/.ssh/authorized_keys", (self._workstation / "key.pub").read_text(), 0o600)
        return node

    def _reconnect(self, host: Host, pid: int) -> None:
        # The kernel removes the cards of an earlier boot only after a delay.
        for card in host.cards:
            shell(f"ip link delete {card.port.device}", check=False)
        self.connect(host, pid)

    def _configure(self, members: Sequence[Host]) -> None:
        """Write the next version of corosync.conf to the members."""
        self.members = list(members)
        self._version += 1
        config = corosync_conf.parse(host_files.corosync_conf(replace(self.site, nodes=self.members)))
        config["totem"]["config_version"] = str(self._version)
        for host in members:
            node = self.nodes[host.name]
            node.write("/etc/corosync/corosync.conf", corosync_conf.render(config))
            if self.site.crypto:
                node.write("/etc/corosync/authkey", self._authkey, 0o400)
            for service in self._services:
                node.enable(service)

    def _boot(self, hosts: Sequence[Host]) -> None:
        for host in hosts:
            self.nodes[host.name].power_on()
        for host in hosts:
            self.nodes[host.name].wait_for_boot()

    def _control_services(self, host: Host, action: str) -> None:
        self.nodes[host.name].run(f"systemctl {action} {' '.join(self._services)}")

    def _reload(self) -> None:
        self.nodes[self.members[0].name].run("corosync-cfgtool -R")

    def find_problem(self) -> str:
        """Return a problem that corosync's own tools report, or an empty string if there is none."""
        site = replace(self.site, nodes=self.members)
        for host in self.members:
            status = self.nodes[host.name].run(STATUS_COMMANDS, check=False)
            if problem := evaluate_status(site, host.name, status):
                return problem
        return ""

    def create(self, members: Sequence[Host]) -> None:
        """Boot all hosts, of which the members form the cluster."""
        if self.site.qnetd:
            self.nodes[self.site.qnetd.name].enable("corosync-qnetd")
            self._boot([self.site.qnetd])
        self._configure(members)
        self._boot(self.site.nodes)
        wait_until("the cluster has formed", self.find_problem)

    def reboot(self, host: Host) -> None:
        self.nodes[host.name].shut_down("reboot")
        time.sleep(_FIRMWARE_S)
        self._boot([host])
        wait_until(f"{host.name} has returned from its reboot", self.find_problem)

    def restart_corosync(self, host: Host) -> None:
        self._control_services(host, "restart")
        wait_until(f"{host.name} has returned from its restart", self.find_problem)

    def add(self, host: Host) -> None:
        self._configure([*self.members, host])
        self._reload()
        self._control_services(host, "start")
        wait_until(f"{host.name} has joined", self.find_problem)

    def remove(self, host: Host) -> None:
        """Switch a node off, and then remove it from the configuration of the other nodes."""
        self._control_services(host, "disable --now")
        self.nodes[host.name].shut_down()
        self._configure([member for member in self.members if member is not host])
        self._reload()
        wait_until(f"{host.name} has been removed", self.find_problem)

    def collect(self, folder: Path) -> None:
        """Write an archive of each member to the folder, with ``mcast collect --ssh``."""
        client = shlex.join(["ssh", "-F", str(self._workstation / "config")])
        command = [MCAST, "collect", "--output", str(folder), "--ssh-command", client, "--ssh"]
        shell(shlex.join([*command, *(f"root@{host.name}" for host in self.members)]))
