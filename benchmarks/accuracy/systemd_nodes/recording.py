"""Generate a healthy cluster, carry out its planned work, and collect it."""

import json
import re
import shutil
import sys
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from random import Random

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.diagnosis_cases.recording import PAUSE, TROUBLE, UNPLANNED
from benchmarks.accuracy.diagnosis_cases.sites import Needs, Site, generate_site
from benchmarks.accuracy.diagnosis_cases.switch_files import switch_files
from benchmarks.accuracy.systemd_nodes.cluster import Cluster
from benchmarks.accuracy.systemd_nodes.sandbox import run_lab

_ATTEMPTS = 3
_NOT_HEALTHY = "the lab was not healthy"
_QUIET_S = (10, 25)
"""The range of the time between the planned work and the collection."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    transport: str
    nodes: int
    """The number of nodes, including a node that joins or is removed."""
    history: Sequence[str] = ()
    links: int = 1
    qdevice: bool = False


CASES = (
    Case(transport="knet", nodes=3),
    Case(transport="knet", nodes=3, links=2, history=("rolling-reboot",)),
    Case(transport="knet", nodes=2, qdevice=True, history=("reboot",)),
    Case(transport="knet", nodes=4, history=("join",)),
    Case(transport="knet", nodes=4, links=2, history=("removal",)),
    Case(transport="knet", nodes=4, links=2, qdevice=True, history=("restart",)),
    Case(transport="knet", nodes=2, history=("restart", "reboot")),
    Case(transport="udpu", nodes=2, qdevice=True),
    Case(transport="udpu", nodes=4, history=("removal", "reboot")),
    Case(transport="udpu", nodes=3, history=("join",)),
    Case(transport="udp", nodes=3, history=("restart",)),
    Case(transport="udp", nodes=4, history=("join", "reboot")),
)


def generate(case: Case, random: Random) -> Site:
    needs = Needs(
        transports=(case.transport,),
        node_count=case.nodes,
        qdevice=case.qdevice,
        attachment=random.choice(("card", "bridge")),
        firewall=False,
    )
    site = generate_site(random, needs)
    while site.links != case.links:
        site = generate_site(random, needs)
    site.host_format = "interfaces"
    site.switches_known = case.transport == "udp" or random.random() < 0.5
    return site


def _carry_out(work: str, cluster: Cluster, random: Random) -> None:
    host = random.choice(cluster.members)
    match work:
        case "join":
            cluster.add(cluster.site.nodes[-1])
        case "removal":
            cluster.remove(host)
        case "restart":
            cluster.restart_corosync(host)
        case "reboot":
            cluster.reboot(host)
        case "rolling-reboot":
            for member in cluster.members:
                cluster.reboot(member)
        case _:
            raise ValueError(f"unknown planned work: {work}")


def _reject_messages(cluster: Cluster, pattern: re.Pattern[str], since_s: float) -> None:
    command = f"journalctl --identifier=corosync --since=@{since_s:.3f}"
    for host in cluster.members:
        for line in cluster.nodes[host.name].run(command).splitlines():
            if pattern.search(line):
                raise LabError(f"{_NOT_HEALTHY}: {line}")


def _record_inside_lab(case: Case, seed: int, folder: Path) -> None:
    random = Random(f"healthy {seed}")
    site, inputs = generate(case, random), folder / "input"
    cluster = Cluster(site)
    cluster.create(site.nodes[:-1] if "join" in case.history else site.nodes)
    for work in case.history:
        _carry_out(work, cluster, random)
    quiet_since_s = time.time()
    time.sleep(random.uniform(*_QUIET_S))
    inputs.mkdir()
    cluster.collect(inputs)
    if problem := cluster.find_problem():
        raise LabError(f"{_NOT_HEALTHY}: {problem}")
    _reject_messages(cluster, re.compile(f"{PAUSE.pattern}|{UNPLANNED.pattern}"), 0)
    _reject_messages(cluster, TROUBLE, quiet_since_s)
    for name, text in switch_files(site).items():
        (inputs / name).write_text(text)
    truth = {"seed": seed, **asdict(case), "members": [host.name for host in cluster.members]}
    (folder / "truth.json").write_text(json.dumps(truth, indent=2) + "\n")


def record(case: Case, seed: int, folder: Path) -> list[str]:
    """Write the inputs of the diagnosis to FOLDER/input, and a description to FOLDER/truth.json.

    A lab that was not healthy, for example because of the host's load, is repeated. Return the reasons for
    the repetitions. Raises LabError for any other failure, and if the last attempt fails.
    """
    failures: list[str] = []
    while True:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        try:
            run_lab(__name__, json.dumps(asdict(case)), str(seed), str(folder.resolve()))
        except LabError as error:
            failures.append(str(error))
            if _NOT_HEALTHY not in str(error) or len(failures) == _ATTEMPTS:
                raise
        else:
            return failures


if __name__ == "__main__":
    try:
        _record_inside_lab(Case(**json.loads(sys.argv[1])), int(sys.argv[2]), Path(sys.argv[3]))
    except LabError as error:
        sys.exit(str(error))
