"""A stand-in for pvecm, which follows pvecm.pm of pve-cluster. It reaches other hosts without SSH."""

import shutil
from collections.abc import Sequence

from benchmarks.agreement.runbook_lab import certificates, corosync_conf
from benchmarks.agreement.runbook_lab.host import Host
from benchmarks.agreement.runbook_lab.stand_ins import reject
from benchmarks.agreement.runbook_lab.stand_ins.pmxcfs import NOT_RUNNING, ClusterFiles
from benchmarks.agreement.runbook_lab.system import Result

_DIED = 255


class ClusterManager:
    """The pvecm command of one node. ``hosts`` contains all hosts of the site."""

    def __init__(self, files: ClusterFiles, hosts: Sequence[Host]) -> None:
        self._files = files
        self._host = files.host
        self._hosts = hosts

    def pvecm(self, arguments: list[str]) -> Result:
        return self._run(arguments) if self._files.is_mounted else NOT_RUNNING

    def _run(self, arguments: list[str]) -> Result:
        match arguments:
            case ["status"]:
                return self._status()
            case ["nodes"]:
                return self._host.run("corosync-quorumtool -l")
            case ["expected", votes] if votes.isdigit():
                return self._host.run(f"corosync-quorumtool -e {votes}")
            case ["qdevice", "setup", address, *options] if options in ([], ["--force"]):
                return self._require_all_online() or self._set_up_device(address, is_forced=bool(options))
            case ["qdevice", "remove"]:
                return self._require_all_online() or self._remove_device()
        return reject("pvecm", arguments)

    def _config(self) -> corosync_conf.Section:
        return corosync_conf.parse(self._files.text("corosync.conf"))

    def _members(self) -> list[Host]:
        others = [copy.host for copy in self._files.partition() if copy is not self._files]
        return [self._host, *others]

    def _write(self, config: corosync_conf.Section) -> None:
        config["totem"]["config_version"] = str(int(config["totem"]["config_version"]) + 1)
        self._files.store("corosync.conf", corosync_conf.render(config).encode())

    def _status(self) -> Result:
        totem = self._config()["totem"]
        fields = {
            "Name:": totem["cluster_name"],
            "Config Version:": totem["config_version"],
            "Transport:": totem.get("transport", "knet"),
            "Secure auth:": totem.get("secauth", "off"),
        }
        table = "".join(f"{label:17} {value}\n" for label, value in fields.items())
        result = self._host.run("corosync-quorumtool -siH")
        return Result(result.status, f"Cluster information\n{'-' * 19}\n{table}\n{result.output}")

    def _require_all_online(self) -> Result | None:
        if len(self._members()) < len(corosync_conf.nodes(self._config())):
            return Result(_DIED, "All nodes must be online!\n")
        if not self._files.is_writable:
            return Result(_DIED, "no quorum!\n")
        return None

    def _find_server(self, address: str) -> Host | None:
        if self._host.run(f"ping -c 1 -W 2 {address}").status:
            return None
        return next((host for host in self._hosts if host.require(f"ip -o address show to {address}")), None)

    def _set_up_device(self, address: str, *, is_forced: bool) -> Result:
        config, members = self._config(), self._members()
        is_odd = len(members) % 2 == 1
        database = self._host.path(certificates.NODE_DATABASE)
        if "device" in config["quorum"]:
            return Result(_DIED, "QDevice already configured!\n")
        if is_odd and not is_forced:
            return Result(_DIED, "Clusters with an odd node count are not officially supported!\n")
        if database.exists() and not is_forced:
            return Result(_DIED, "QDevice certificate store already initialised\n")
        server = self._find_server(address)
        if server is None:
            return Result(_DIED, f"ssh: connect to host {address} port 22: No route to host\n")

        shutil.rmtree(database, ignore_errors=True)
        certificates.distribute(server, members)
        net = {"tls": "on", "host": address, "algorithm": "lms" if is_odd else "ffsplit"}
        config["quorum"]["device"] = {"model": "net", "net": net} | ({} if is_odd else {"votes": "1"})
        self._write(config)
        return self._finish(members, "start", "enable")

    def _remove_device(self) -> Result:
        config, members = self._config(), self._members()
        if config["quorum"].pop("device", None) is None:
            return Result(_DIED, "No QDevice configured!\n")
        self._write(config)
        for member in members:
            member.require("rm -rf /etc/corosync/qdevice")
        return self._finish(members, "stop", "disable")

    def _finish(self, members: Sequence[Host], *verbs: str) -> Result:
        for member in members:
            for verb in verbs:
                result = member.services.systemctl([verb, "corosync-qdevice"])
                if result.status:
                    return Result(_DIED, result.output)
        return self._host.run("corosync-cfgtool -R")
