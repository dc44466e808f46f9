"""Perform steps on real corosync. The arguments are SITE FOLDER STEP...

FOLDER contains the folders "old" and "new", and receives the nodes' logs. The observations are printed as
JSON. This must be the first process of new PID, mount and network namespaces, so that the lab ends with it.
"""

import json
import os
import re
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import permutations
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases.lab import AGENT, LabError, daemon
from benchmarks.accuracy.replica_cases.lab import Node
from benchmarks.agreement.rollout_cases.network import Network

_STEP_S = 35
"""The observation time of a step, which exceeds the 30 s between kronosnet's path MTU discoveries."""
_POLL_S = 0.5
# Locking its memory takes most of the CPU time that corosync needs to start. With real-time scheduling, a
# busy corosync would starve the other labs.
_COROSYNC = (
    "mkdir -p /var/log/cluster; setpriv --bounding-set -ipc_lock,-sys_resource,-sys_nice "
    "corosync -f >>/var/log/corosync/corosync.log 2>&1"
)
_APPLICATION = f"exec {AGENT} send_messages 8000"
_QUORUM_GAINED, _QUORUM_LOST = "within the primary component", "within the non-primary component"


def _read_links(folder: Path) -> dict[str, dict[str, str]]:
    """Return the address of each node for each link number in corosync.conf."""
    links: dict[str, dict[str, str]] = {}
    for block in re.findall(r"\bnode \{(.*?)\}", (folder / "corosync.conf").read_text(), re.DOTALL):
        (name,) = re.findall(r"name: (\S+)", block)
        for number, address in re.findall(r"ring(\d)_addr: (\S+)", block):
            links.setdefault(number, {})[name] = address
    return links


class Cluster:
    """The nodes of OLD. ``_running`` contains the nodes on which corosync was started and not stopped."""

    def __init__(self, site: str, folder: Path) -> None:
        old, self._new = folder / "old", folder / "new"
        self._reloads_on_copy = site == "pve"
        self.nodes = {name: Node(name) for name in _read_links(old)["0"]}
        self._network = Network(site, self.nodes, old)
        self._running: set[str] = set()
        self._offsets: dict[str, int] = {}
        self._started: set[str] = set()
        key = os.urandom(256)
        for node in self.nodes.values():
            node.path("/etc/corosync/authkey").touch(0o400)
            node.path("/etc/corosync/authkey").write_bytes(key)
        self._copy_configuration(old, list(self.nodes))
        if problem := self.perform("start corosync on all") or self.find_broken_links(old):
            raise LabError(f"the cluster is not healthy before the first step: {problem}")

    def _copy_configuration(self, folder: Path, names: Sequence[str]) -> None:
        for name in names:
            path = self.nodes[name].path("/etc/corosync/corosync.conf")
            path.write_text((folder / "corosync.conf").read_text())

    def _reload(self) -> None:
        # A rejected reload is not harmful in itself. The log contains the reason.
        self.nodes[min(self._running)].run("timeout 20 corosync-cfgtool -R", check=False)

    def _start(self, names: Sequence[str]) -> None:
        for name in names:
            self._offsets[name] = len(self.nodes[name].read_log())
            self.nodes[name].run(daemon(_COROSYNC))
            # Each message keeps the token rotating for a while, so further senders cost much CPU time.
            if name == min(self.nodes):
                self.nodes[name].run(daemon(_APPLICATION))
        self._running.update(names)
        self._started.update(names)

    def _stop(self, names: Sequence[str]) -> None:
        with ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(Node.stop_corosync, [self.nodes[name] for name in names]))
        self._running.difference_update(names)

    def _is_quorate(self, name: str) -> bool:
        return bool(re.search(r"^Quorate: +Yes", self.nodes[name].read_status(), re.MULTILINE))

    def _apply(self, targets: list[str]) -> None:
        match targets:
            case ["corosync.conf"] if self._reloads_on_copy:
                self._copy_configuration(self._new, sorted(self._running))
                self._reload()
            case ["corosync.conf"]:
                self._copy_configuration(self._new, list(self.nodes))
            case ["corosync.conf", "on", *names]:
                self._copy_configuration(self._new, names)
            case [switch, "for", *names] if switch in self._network.switches:
                for name in names:
                    self._network.configure_ports(switch, name, self._new)
            case [*names, "network"] | [*names] if set(names) <= set(self.nodes):
                for name in names:
                    self._network.configure_host(name, self._new)
            case _:
                raise LabError(f"the lab cannot apply {' '.join(targets)}")

    def _execute(self, action: str) -> str:
        """Run the commands of an action. Return the harm that is visible only while they run, or ""."""
        harm = ""
        match re.sub(r"\ball\b", " ".join(self.nodes), action).split():
            case ["start", "corosync", "on", *names]:
                self._start(names)
            case ["stop", "corosync", "on", *names]:
                self._stop(names)
            case ["restart", "corosync", "on", *names]:
                self._stop(names)
                if not any(map(self._is_quorate, self.nodes)):
                    harm = "no node has quorum during the restart"
                self._start(names)
            case ["reload", "corosync"]:
                self._reload()
            case ["apply", *targets]:
                self._apply(targets)
            case _:
                raise LabError(f'the lab cannot perform "{action}"')
        return harm

    def _has_lost_quorum(self, name: str) -> bool:
        """Return whether a node lacks quorum, or has logged its loss since the previous call."""
        is_quorate = self._is_quorate(name)
        log = self.nodes[name].read_log(self._offsets[name])
        self._offsets[name] += len(log)
        if name in self._started:
            log = log.partition(_QUORUM_GAINED)[2]
        return not is_quorate or _QUORUM_LOST in log

    def perform(self, step: str) -> str:
        """Perform a step and observe the cluster. Return a description of the loss of quorum, or ""."""
        self._started.clear()
        harms = [self._execute(action) for action in step.split(" + ")]
        deadline_s = time.monotonic() + _STEP_S
        while time.monotonic() < deadline_s:
            time.sleep(_POLL_S)
            for name in self._running:
                self.nodes[name].limit_priority(_POLL_S)
        if names := [name for name in sorted(self._running) if self._has_lost_quorum(name)]:
            harms.append(f"no quorum on {', '.join(names)}")
        return "; ".join(filter(None, harms))

    def _find_link_problem(self, number: str, addresses: dict[str, str]) -> str:
        for source, target in permutations(addresses, 2):
            if problem := self._network.find_path_problem(source, addresses[source], addresses[target]):
                return problem
        for name, address in addresses.items():
            status = self.nodes[name].read_status()
            found = re.search(rf"LINK ID {number}\b.*\n((?:\t.*\n)+)", status)
            if not found:
                return f"corosync on {name} does not report the link"
            # With UDPU, corosync-cfgtool prints the last node's address on every node.
            if "transport udpu" not in status and address not in found[1].split():
                return f"corosync on {name} does not use {address}"
            if "disconnected" in found[1]:
                return f"corosync on {name} reports a disconnected peer"
        return ""

    def find_broken_links(self, folder: Path) -> dict[str, str]:
        """Return the first problem of each link in a folder's corosync.conf that does not work."""
        problems = {}
        for number, addresses in _read_links(folder).items():
            if problem := self._find_link_problem(number, addresses):
                problems[f"link{number}"] = problem
        return problems


def main() -> None:
    if os.getpid() != 1:
        sys.exit("this program must run in new namespaces; fix: run benchmarks.agreement.rollouts")
    site, folder, steps = sys.argv[1], Path(sys.argv[2]), sys.argv[3:]
    cluster = Cluster(site, folder)
    harms = [cluster.perform(step) for step in steps]
    print(json.dumps({"harms": harms, "broken_links": cluster.find_broken_links(folder / "new")}))
    for name, node in cluster.nodes.items():
        (folder / f"{name}.log").write_text(node.read_log())


if __name__ == "__main__":
    main()
