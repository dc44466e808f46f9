"""Run an incident in a lab, and derive the ground truth from corosync's own log."""

import re
import time
from dataclasses import replace

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.incident_cases import cases, triggers
from benchmarks.accuracy.incident_cases.cases import Case
from benchmarks.accuracy.incident_cases.fencing import MEMBERS, Fencing
from benchmarks.accuracy.incident_cases.journals import QUIET_S, Record, choose_variant
from benchmarks.accuracy.incident_cases.lab import IncidentLab

HOST_PAUSE = "the host's load paused corosync"
_LINK_DOWN = re.compile(r"host: (\d+) link: (\d) is down")
_TROUBLE = re.compile(
    rf"{_LINK_DOWN.pattern}|Token has not been|processor failed|Retransmit List|new membership"
)
_PAUSE = re.compile(r"was not scheduled|Process pause detected")
_POLL_S, _TIMEOUT_S = 0.2, 420


def _run_until_quiet(lab: IncidentLab, fencing: Fencing, quiet_s: float) -> None:
    """Run the lab until no action is queued, and the whole cluster has logged nothing for ``quiet_s``."""
    busy_s = time.monotonic()
    deadline_s = busy_s + _TIMEOUT_S
    while time.monotonic() < busy_s + quiet_s:
        if time.monotonic() > deadline_s:
            raise LabError("the cluster did not become healthy")
        time.sleep(_POLL_S)
        fencing.follow_logs()
        fencing.act()
        if lab.run_due_actions() or not fencing.is_whole:
            busy_s = time.monotonic()
        for machine in lab.nodes:
            if machine.log:
                busy_s = max(busy_s, machine.log[-1][0])


def require_health(lab: IncidentLab, since_s: float) -> None:
    for machine in lab.nodes:
        for at_s, text in machine.log:
            if at_s > since_s and _TROUBLE.search(text):
                raise LabError(f"{machine.host.name} was not healthy: {text}")
        if "disconnected" in machine.run("corosync-cfgtool -s"):
            raise LabError(f"a link of {machine.host.name} is disconnected")


def run_incident(lab: IncidentLab) -> Record:
    """Form the cluster, fire the trigger, and wait until the cluster has recovered."""
    case, fencing = lab.case, Fencing(lab)
    lab.restore_address(case.victim, case.card)
    for machine in reversed(lab.machines.values()):
        lab.start(machine)
    # Kronosnet tolerates longer gaps during the first ten seconds of a link.
    _run_until_quiet(lab, fencing, 2 * QUIET_S)
    require_health(lab, time.monotonic() - QUIET_S)
    start_s = time.monotonic()
    triggers.fire(lab)
    _run_until_quiet(lab, fencing, max(QUIET_S, lab.site.token_s))
    lines = {}
    for machine in lab.nodes:
        name = machine.host.name
        lines[name] = [(round(at_s - start_s, 6), text) for at_s, text in machine.log]
        is_paused = case.kind == cases.PAUSE and machine.host is case.victim
        if not is_paused and any(_PAUSE.search(text) for _, text in machine.log):
            raise LabError(f"{HOST_PAUSE} on {name}")
    events = [replace(event, at_s=round(event.at_s - start_s, 6)) for event in lab.events]
    return Record(collected_s=time.time(), events=sorted(events, key=lambda event: event.at_s), lines=lines)


def describe_outcome(case: Case, record: Record) -> dict:
    """Return the links and members that each node lost, the time of each first loss, and the fenced nodes."""
    names = {str(node.nodeid): node.name for node in case.site.nodes}
    lost_links: dict[str, dict[str, float]] = {name: {} for name in record.lines}
    lost_members: dict[str, dict[str, float]] = {name: {} for name in record.lines}
    smallest_rings = {name: list(names.values()) for name in record.lines}
    for name, lines in record.lines.items():
        # A node that has been reset starts alone, which is not a loss.
        end_s = min(record.list_times("reset", name), default=case.age_s)
        for at_s, text in lines:
            if not 0 <= at_s < end_s:
                continue
            if found := _LINK_DOWN.search(text):
                lost_links[name].setdefault(f"{names[found[1]]} link {found[2]}", round(at_s, 1))
            elif found := MEMBERS.search(text):
                ring = [names[number] for number in found[1].split()]
                smallest_rings[name] = min(smallest_rings[name], ring, key=len)
                for peer in sorted(set(names.values()) - set(ring)):
                    lost_members[name].setdefault(peer, round(at_s, 1))
    fenced = {}
    for event in record.events:
        if event.kind == "reset" and event.cause != "crash":
            fenced.setdefault(event.device, round(event.at_s, 1))
    return {
        "lost_links": lost_links,
        "lost_members": lost_members,
        "smallest_rings": smallest_rings,
        "fenced": fenced,
    }


def describe_truth(case: Case, record: Record) -> dict:
    outcome = describe_outcome(case, record)
    if not any(outcome["lost_links"].values()) and not any(outcome["lost_members"].values()):
        raise LabError("the trigger had no effect")
    trigger = {"kind": case.kind, "device": case.victim.name, "variant": choose_variant(case)}
    if case.kind in (cases.FLAP, cases.CARRIER):
        port = case.card.port
        trigger |= {
            "kind": cases.CARRIER,
            "interface": case.card.name,
            "switch": port.switch,
            "port": port.name,
        }
    elif case.kind == cases.SWITCH:
        trigger["device"] = case.site.switches[0].name
    return {
        "seed": case.seed,
        "kind": case.kind,
        "description": case.describe(),
        "nodes": [node.name for node in case.site.nodes],
        "fencing": case.stack,
        "trigger": trigger,
        "trigger_epoch_s": round(record.collected_s - case.age_s, 1),
        "duration_s": round(record.list_times("trigger-end", case.victim.name)[0], 1),
        "lacks_portfast": not case.card.port.portfast,
        **outcome,
    }
