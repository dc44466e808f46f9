"""A stand-in for pve-firewall. It builds the IPv4 host chains in the order of Firewall.pm, with iptables."""

import ipaddress
import re
import time
from dataclasses import dataclass

from benchmarks.agreement.runbook_lab import LabError, corosync_conf, system
from benchmarks.agreement.runbook_lab.stand_ins import reject
from benchmarks.agreement.runbook_lab.stand_ins.pmxcfs import ClusterFiles
from benchmarks.agreement.runbook_lab.stand_ins.systemd import Unit
from benchmarks.agreement.runbook_lab.system import Result

_INTERVAL_S = 10
_MACROS = {"": "", "SSH": "-p tcp --dport 22", "Ping": "-p icmp --icmp-type echo-request"}
_MATCHES = {"source": "-s", "dest": "-d", "p": "-p", "dport": "--dport", "sport": "--sport"}
_OPTIONS = {"enable", "policy_in", "policy_out"}
_MANAGEMENT_PORTS = "8006,5900:5999,3128,22,60000:60050"


def _parse(text: str) -> tuple[dict[str, str], list[str]]:
    """Return the options and the enabled rules of a file."""
    options, rules, section = {}, [], ""
    for raw_line in text.splitlines():
        line = raw_line.partition("#")[0].strip()
        key, _, value = line.partition(":")
        if line.startswith("["):
            section = line.upper()
        elif section == "[OPTIONS]" and key in _OPTIONS:
            options[key] = value.strip()
        elif section == "[RULES]" and line and not line.startswith("|"):
            rules.append(line)
        elif line and not line.startswith("|"):
            raise LabError(f"the stand-in for pve-firewall does not support: {line}")
    return options, rules


def _translate(rule: str) -> str:
    """Return a rule of the form "IN SSH(ACCEPT) -source ..." in the syntax of iptables."""
    direction, action, *words = rule.split()
    macro, verdict = re.fullmatch(r"(?:(\w+)\()?(ACCEPT|DROP|REJECT)\)?", action).groups("")
    given = {name.lstrip("-"): value for name, value in zip(words[::2], words[1::2], strict=True)}
    if set(given) - {*_MATCHES, "log"}:
        raise LabError(f"the stand-in for pve-firewall does not support: {rule}")
    matches = " ".join(f"{flag} {given[name]}" for name, flag in _MATCHES.items() if name in given)
    return f"-A PVEFW-HOST-{direction} {_MACROS[macro]} {matches} -j {verdict.replace('ACCEPT', 'RETURN')}"


@dataclass(kw_only=True)
class Firewall(Unit):
    """The daemon, which applies the files in /etc/pve periodically."""

    files: ClusterFiles
    _loaded: str = ""

    def watch(self) -> None:
        while True:
            time.sleep(_INTERVAL_S)
            if self.is_active and self.files.is_mounted:
                self.start()

    def start(self) -> Result:
        self._load(self._compile())
        return Result(0)

    reload = start

    def stop(self) -> None:
        self._load("")

    def _load(self, rules: str) -> None:
        if rules != self._loaded:
            self._loaded = rules
            system.require(self.files.host.command("iptables-restore"), f"*filter\n{rules}COMMIT\n")
            system.log(f"{self.files.host.name}: pve-firewall has updated its rules")

    def _compile(self) -> str:
        options, cluster_rules = _parse(self.files.text("firewall/cluster.fw"))
        host_options, host_rules = _parse(self.files.text(f"nodes/{self.files.host.name}/host.fw"))
        if options.get("enable", "0") == "0" or host_options.get("enable") == "0":
            return ""
        lines = [":PVEFW-HOST-IN - [0:0]", ":PVEFW-HOST-OUT - [0:0]"]
        for direction, loopback in (("IN", "-i lo"), ("OUT", "-o lo")):
            chain = f"PVEFW-HOST-{direction}"
            lines += [
                f"-A {direction}PUT -j {chain}",
                f"-A {chain} {loopback} -j ACCEPT",
                f"-A {chain} -m conntrack --ctstate INVALID -j DROP",
                f"-A {chain} -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
                f"-A {chain} -p igmp -j RETURN",
            ]
        lines += map(_translate, [*host_rules, *cluster_rules])
        management = f"-p tcp -m multiport --dports {_MANAGEMENT_PORTS} -j RETURN"
        lines.append(f"-A PVEFW-HOST-IN -s {self._local_network()} {management}")
        lines += self._corosync_rules()
        for direction, default in (("IN", "DROP"), ("OUT", "ACCEPT")):
            policy = options.get(f"policy_{direction.lower()}", default)
            lines.append(f"-A PVEFW-HOST-{direction} -j {policy.replace('ACCEPT', 'RETURN')}")
        return "\n".join(lines) + "\n"

    def _local_network(self) -> str:
        """Return the subnet of the node's name. The lab's management networks are all /24."""
        host = self.files.host
        for line in host.read("/etc/hosts").splitlines():
            if host.name in line.split():
                return str(ipaddress.ip_interface(f"{line.split()[0]}/24").network)
        return "127.0.0.0/8"

    def _corosync_rules(self) -> list[str]:
        config = corosync_conf.parse(self.files.text("corosync.conf"))
        nodes = {node["name"]: node for node in corosync_conf.nodes(config)}
        own = nodes.pop(self.files.host.name, {})
        accept = "-p udp --dport 5404:5405 -j RETURN"
        rules = []
        if config.get("totem", {}).get("transport") == "udp":
            rules += [
                f"-A PVEFW-HOST-{side} -m addrtype --dst-type MULTICAST {accept}" for side in ("IN", "OUT")
            ]
        for peer in nodes.values():
            for key in sorted(peer.keys() & own.keys()):
                if key.endswith("_addr"):
                    rules.append(f"-A PVEFW-HOST-IN -s {peer[key]} -d {own[key]} {accept}")
                    rules.append(f"-A PVEFW-HOST-OUT -s {own[key]} -d {peer[key]} {accept}")
        return rules

    def pve_firewall(self, arguments: list[str]) -> Result:
        match arguments:
            case ["start" | "stop" | "restart" as verb]:
                if verb == "restart" and self.is_active:
                    return self.reload()
                return self.files.host.services.systemctl([verb, self.name])
            case ["compile"]:
                rules = self._compile()
                verdict = "no changes" if rules == self._loaded else "detected changes"
                return Result(0, f"iptables cmdlist:\n{rules}{verdict}\n")
            case ["status"]:
                is_enabled = _parse(self.files.text("firewall/cluster.fw"))[0].get("enable", "0") != "0"
                status = (
                    f"{'enabled' if is_enabled else 'disabled'}/{'running' if self.is_active else 'stopped'}"
                )
                pending = " (pending changes)" if self.is_active and self._compile() != self._loaded else ""
                return Result(0, f"Status: {status}{pending}\n")
        return reject("pve-firewall", arguments)
