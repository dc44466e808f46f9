"""Run one case, verify it from corosync's own status and logs, and collect the evidence."""

import json
import os
import re
import shlex
import shutil
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

from benchmarks.accuracy.diagnosis_cases.faults import Target
from benchmarks.accuracy.diagnosis_cases.generator import Case, generate
from benchmarks.accuracy.diagnosis_cases.lab import PRIORITY, Lab, LabError, Machine
from benchmarks.accuracy.diagnosis_cases.sites import Site
from benchmarks.accuracy.diagnosis_cases.switch_files import switch_files

MCAST = str(Path(sys.executable).with_name("mcast"))
TROUBLE = re.compile(
    r"link: \d is down|Token has not been|processor failed|Retransmit List|FAILED TO RECEIVE"
)
PAUSE = re.compile(r"was not scheduled|Process pause detected")
UNPLANNED = re.compile(r"Failed to receive the leave message|processor failed")
STATUS_COMMANDS = "corosync-quorumtool -s; corosync-cfgtool -s"
_POLL_S, _WAIT_S = 1.5, 50.0


def evaluate_status(site: Site, name: str, status: str) -> str:
    """Return the problem that a node's output of ``STATUS_COMMANDS`` shows, or "" if there is none."""
    values = dict(re.findall(r"^(Nodes|Expected votes|Total votes): +(\d+)", status, re.MULTILINE))
    if len(values) < 3:
        return f"{name}: corosync does not answer"
    if int(values["Nodes"]) != len(site.nodes):
        return f"{name}: {values['Nodes']} of {len(site.nodes)} members"
    if values["Total votes"] != values["Expected votes"] or (site.qnetd and "A,V," not in status):
        return f"{name}: {values['Total votes']} of {values['Expected votes']} votes"
    return f"{name}: a link is disconnected" if "disconnected" in status else ""


def _find_problem(lab: Lab, machine: Machine) -> str | None:
    """Return a problem that a node's tools report, "" if there is none, or None if they did not answer."""
    status = machine.run(f"timeout 4 sh -c '{STATUS_COMMANDS}; echo finished' 2>&1", check=False)
    return evaluate_status(lab.site, machine.host.name, status) if "finished" in status else None


def _is_healthy(lab: Lab) -> bool:
    return all(_find_problem(lab, machine) == "" for machine in lab.nodes)


def _search_logs(machines: list[Machine], pattern: re.Pattern[str], since_s: float = 0) -> str:
    lines = (
        f"{machine.host.name}: {text}"
        for machine in machines
        for at_s, text in list(machine.log)
        if at_s >= since_s and pattern.search(text)
    )
    return next(lines, "")


def _find_effect(lab: Lab, since_s: float) -> str:
    problems = (_find_problem(lab, machine) for machine in lab.nodes)
    return _search_logs(lab.nodes, TROUBLE, since_s) or next(filter(None, problems), "")


def _wait_for(observe: Callable[[], object], failure: str) -> object:
    deadline_s = time.monotonic() + _WAIT_S
    while time.monotonic() < deadline_s:
        time.sleep(_POLL_S)
        if result := observe():
            return result
    raise LabError(failure)


def _require_quiet(lab: Lab, since_s: float) -> None:
    if effect := _find_effect(lab, since_s):
        raise LabError(f"the lab was not healthy: {effect}")


def _form_cluster(lab: Lab, case: Case, random: Random) -> float:
    """Wait for the cluster, carry out the planned work, and return the time since which all was quiet."""
    _wait_for(lambda: _is_healthy(lab), "the cluster did not form")
    count = {"": 0, "rolling-reboot": 2}.get(case.maintenance, 1)
    for machine in random.sample(lab.nodes, count):
        time.sleep(2)
        lab.stop(machine)
        if case.maintenance == "restart":
            lab.start(machine)
        else:
            lab.power_cycle(machine, random.uniform(4, 8))
        _wait_for(lambda: _is_healthy(lab), "a node did not return from planned work")
    if line := _search_logs(lab.nodes, UNPLANNED):
        raise LabError(f"the lab was not healthy: {line}")
    quiet_s = time.monotonic() + 1
    time.sleep(random.uniform(5, 8))
    _require_quiet(lab, quiet_s)
    return quiet_s


def _collect(machine: Machine, folder: Path, niceness: int) -> None:
    # A time namespace gives the node its own uptime.
    offset_s = round(time.monotonic() - machine.booted_s + 20 - time.clock_gettime(time.CLOCK_BOOTTIME))
    machine.run(
        f"mkdir /run/out; cd /run/out; nice -n {niceness - os.nice(0)} "
        f"unshare --time --fork --boottime={offset_s} {shlex.quote(MCAST)} collect"
    )
    (archive,) = machine.path("/run/out").glob("*.tar.gz")
    shutil.copy(archive, folder)


def _run_faulty(lab: Lab, case: Case, random: Random) -> tuple[list[str], str]:
    """Inject the fault, and return its place and its first observed effect."""
    assert case.kind
    target = Target(lab=lab, random=random, machine=lab.nodes[case.node], link=case.link)
    place = case.kind.inject(target) if case.when == "before" else []
    for machine in reversed(lab.machines.values()):
        lab.start(machine)
    if case.when == "before":
        # A healthy cluster forms in less than half of this time.
        time.sleep(14)
        since_s = time.monotonic() - 5
    else:
        _form_cluster(lab, case, random)
        since_s = time.monotonic()
        place = case.kind.inject(target)
    effect = _wait_for(lambda: _find_effect(lab, since_s), "the fault had no effect")
    # The membership settles 2.2 token timeouts after a failure.
    time.sleep(random.uniform(0, 3) + (2.2 * lab.site.token_s if case.when == "after" else 0))
    return place, str(effect)


def record(seed: int, folder: Path) -> None:
    """Write the inputs of the diagnosis to FOLDER/input, and the right answer to FOLDER/truth.json."""
    case, random, niceness = generate(seed), Random(f"run {seed}"), os.nice(0)
    os.setpriority(os.PRIO_PROCESS, 0, PRIORITY)
    lab, place, effect, quiet_s = Lab(case.site), [], "", 0.0
    if case.kind:
        place, effect = _run_faulty(lab, case, random)
    else:
        for machine in reversed(lab.machines.values()):
            lab.start(machine)
        quiet_s = _form_cluster(lab, case, random)
    inputs = folder / "input"
    inputs.mkdir(parents=True)
    with ThreadPoolExecutor(len(lab.nodes)) as pool:
        list(pool.map(lambda machine: _collect(machine, inputs, niceness), lab.nodes))
    if case.kind is None:
        _require_quiet(lab, quiet_s)
    paused = lab.nodes[case.node] if case.kind and "host-too-busy" in case.kind.accepted else None
    if line := _search_logs([machine for machine in lab.nodes if machine is not paused], PAUSE):
        raise LabError(f"a pause of the machine spoilt the lab: {line}")
    for name, text in switch_files(case.site).items():
        (inputs / name).write_text(text)
    truth = {
        "seed": seed,
        "kind": case.kind.name if case.kind else "healthy",
        "accepted": case.kind.accepted if case.kind else [],
        "place": place,
        "when": case.when,
        "maintenance": case.maintenance,
        "effect": effect,
        "transport": case.site.transport,
        "links": case.site.links,
        "nodes": [node.name for node in case.site.nodes],
    }
    (folder / "truth.json").write_text(json.dumps(truth, indent=2) + "\n")


if __name__ == "__main__":
    try:
        record(int(sys.argv[1]), Path(sys.argv[2]))
    except LabError as error:
        sys.exit(str(error))
