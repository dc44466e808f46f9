"""Two-minute failover tests of Debian's cluster daemons, which the other benchmarks time and repeat.

python -m benchmarks.speed.failover_tests BACKEND FOLDER TEST...

Each test starts three nodes, waits for a leader, takes the leader's link down at 40 s, waits for another
leader, and brings the link up again at 80 s.
"""

import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from multicast_harness import Lab, Node, open_lab

EXAMPLE = Path(__file__).resolve().parents[2] / "examples" / "python-cluster"
SCENARIO = "three.scenario.yaml::querier-on"
FAULT_S, REPAIR_S, END_S = 40, 80, 120
POLL_S = 2

COROSYNC = """
totem {{
    version: 2
    cluster_name: benchmark
    crypto_cipher: none
    crypto_hash: none
}}
logging {{
    to_stderr: yes
    to_syslog: no
}}
resources {{
    watchdog_device: off
}}
quorum {{
    provider: corosync_votequorum
}}
nodelist {{
{nodes}
}}
"""
COROSYNC_NODE = "node {{\nname: {name}\nnodeid: {number}\nring0_addr: {address}\n}}"
RESOURCE = '<primitive id="service" class="ocf" provider="pacemaker" type="Dummy"/>'
SENTINEL = """
sentinel monitor main {address} 6379 2
sentinel down-after-milliseconds main 3000
sentinel failover-timeout main 10000
"""
KEEPALIVED = """
vrrp_instance web {{
    interface eth0
    virtual_router_id 51
    priority {priority}
    virtual_ipaddress {{
        10.77.9.9/16
    }}
}}
"""

FindLeader = Callable[[Node], str | None]
"""A function that returns the name of the leader as the given node sees it, or None if there is no leader."""


def find(pattern: str, text: str) -> str | None:
    """Return the first group of the last match of a pattern."""
    return next(reversed(re.findall(pattern, text)), None)


def start_corosync(lab: Lab) -> FindLeader:
    """Start corosync with kronosnet. The leader is the first member of a quorate partition."""
    entries = (
        COROSYNC_NODE.format(name=node.name, number=number, address=node.address)
        for number, node in enumerate(lab.nodes.values(), start=1)
    )
    files = {"/etc/corosync/corosync.conf": COROSYNC.format(nodes="\n".join(entries))}
    daemons = {node: node.start("corosync", "-f", files=files) for node in lab.nodes.values()}

    def leader(node: Node) -> str | None:
        log = "\n".join(line.text for line in daemons[node].lines())
        first = find(r"\[QUORUM\] Members\[[23]\]: (\d)", log)
        return first and f"n{first}"

    return leader


def start_pacemaker(lab: Lab) -> FindLeader:
    """Start Pacemaker without fencing. The leader is the node that runs the only resource."""
    start_corosync(lab)
    lab.sleep(POLL_S)
    folders = " ".join(f"/var/lib/pacemaker/{name}" for name in ("cib", "cores", "pengine", "blackbox"))
    for node in lab.nodes.values():
        node.run("sh", "-c", f"install -d -o hacluster -g haclient /var/log/pacemaker {folders}")
        node.start("pacemakerd")
    first = lab.nodes["n1"]
    for command in (
        ("crm_attribute", "--name=stonith-enabled", "--update=false"),
        ("cibadmin", "--create", "--scope=resources", f"--xml-text={RESOURCE}"),
    ):
        lab.wait_until(lambda c=command: not first.run(*c, check=False).returncode, within=60, every=POLL_S)

    def leader(node: Node) -> str | None:
        located = node.run("crm_resource", "--locate", "--resource=service", check=False)
        return find(r"running on: (\w+)", located.stdout)

    return leader


def start_etcd(lab: Lab) -> FindLeader:
    """Start etcd with its default timers."""
    cluster = ",".join(f"{node}=http://{node.address}:2380" for node in lab.nodes.values())
    daemons = {}
    for node in lab.nodes.values():
        peers = f"http://{node.address}:2380"
        daemons[node] = node.start(
            "etcd",
            f"--name={node}",
            "--data-dir=/var/lib/benchmark",
            f"--initial-cluster={cluster}",
            f"--listen-peer-urls={peers}",
            f"--initial-advertise-peer-urls={peers}",
        )

    def leader(node: Node) -> str | None:
        logs = {other: "\n".join(line.text for line in daemon.lines()) for other, daemon in daemons.items()}
        elected = find(r"(?:elected leader|changed leader from \w+ to) (\w+)", logs[node])
        return next((other.name for other, log in logs.items() if f"{elected} became leader" in log), None)

    return leader


def start_sentinel(lab: Lab) -> FindLeader:
    """Start a Redis server and a Sentinel on each node. The leader is the master."""
    master = lab.nodes["n1"]
    for node in lab.nodes.values():
        role = () if node is master else ("--replicaof", master.address, 6379)
        node.start("redis-server", "--protected-mode", "no", "--dir", "/tmp", *role)
        files = {"/run/sentinel.conf": SENTINEL.format(address=master.address)}
        node.start("redis-sentinel", "/run/sentinel.conf", files=files)

    def leader(node: Node) -> str | None:
        query = ("redis-cli", "-p", 26379, "sentinel", "get-master-addr-by-name", "main")
        answer = node.run(*query, check=False).stdout.split()
        return next((other.name for other in lab.nodes.values() if str(other.address) in answer), None)

    return leader


def start_keepalived(lab: Lab) -> FindLeader:
    """Start keepalived. The leader is the last node that has become the master."""
    daemons = {}
    for number, node in enumerate(lab.nodes.values()):
        files = {"/run/keepalived.conf": KEEPALIVED.format(priority=200 - 50 * number)}
        daemons[node.name] = node.start("keepalived", "-nlGP", "-f", "/run/keepalived.conf", files=files)

    def leader(_: Node) -> str | None:
        changes = [(line.at, name) for name, daemon in daemons.items() for line in daemon.lines("MASTER")]
        return max(changes)[1] if changes else None

    return leader


@dataclass(frozen=True)
class Failover:
    """A failover test, and the program that it needs."""

    program: str
    start: Callable[[Lab], FindLeader]

    def run(self, backend: str, folder: str | Path, name: str = "") -> Path:
        """Run the test, and return its run folder."""
        with open_lab(SCENARIO, backend=backend, directory=EXAMPLE, folder=folder, name=name) as lab:
            leader = self.start(lab)
            lab.sleep(max(0, FAULT_S - lab.now))
            old = lab.wait_until(lambda: leader(lab.nodes["n1"]), within=20, every=POLL_S)
            survivor = next(node for node in lab.nodes.values() if node.name != old)
            lab.do(link_down=old)
            lab.wait_until(lambda: leader(survivor) not in {None, old}, within=40, every=POLL_S)
            lab.sleep(max(0, REPAIR_S - lab.now))
            lab.do(link_up=old)
            lab.sleep(END_S - lab.now)
        return lab.folder


TESTS = {
    "corosync": Failover("corosync", start_corosync),
    "pacemaker": Failover("pacemakerd", start_pacemaker),
    "etcd": Failover("etcd", start_etcd),
    "sentinel": Failover("redis-sentinel", start_sentinel),
    "keepalived": Failover("keepalived", start_keepalived),
}


def installed(names: Iterable[str]) -> list[str]:
    """Return the tests whose programs are installed, and print the names of the others."""
    found = []
    for name in names:
        if shutil.which(TESTS[name].program):
            found.append(name)
        else:
            print(f"{name}: skipped, because {TESTS[name].program} is not installed")
    return found


def launch(
    backend: str, folder: str | Path, names: Iterable[str], env: Mapping[str, str] | None = None
) -> subprocess.Popen[bytes]:
    """Start a process that runs the given tests in order, in one kernel."""
    return subprocess.Popen([sys.executable, "-m", __spec__.name, backend, folder, *names], env=env)


if __name__ == "__main__":
    for test in sys.argv[3:]:
        TESTS[test].run(sys.argv[1], sys.argv[2], test)
