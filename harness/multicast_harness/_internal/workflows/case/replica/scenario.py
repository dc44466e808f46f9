"""Write a replica as a self-contained scenario with one variant for the fault and one for the fix."""

from __future__ import annotations

import math
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from multicast_harness._internal.engine.netns.replica.daemon_logs import CorosyncCheck
from multicast_harness._internal.engine.netns.replica.trial import Adapter, TrialHost
from multicast_harness._internal.engine.runner.dispatch import Runs
from multicast_harness._internal.engine.runner.session import RunRequest
from multicast_harness._internal.errors import ExitCode, HarnessError
from multicast_harness._internal.files import write_atomically
from multicast_harness._internal.net.protocols.firewall.packet import UDP
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.plan.build import build_all
from multicast_harness._internal.reporting.case import CaseReport
from multicast_harness._internal.scenario.source import Data
from multicast_harness._internal.site.linux_commands import LinuxCommand
from multicast_harness._internal.workflows.audit.reproduction import BlockList, dump_scenario
from multicast_harness._internal.workflows.case.regression import FAULT, FIX, MARK, NoScenarioError
from multicast_harness._internal.workflows.case.replica.symptom import describe_replica
from multicast_harness._internal.workflows.replica.investigation import Investigation
from multicast_harness._internal.workflows.replica.replica import Replica
from multicast_harness._internal.workflows.trial import duration

_TRAFFIC = "cluster"
_SWITCH_MTU = 9216
_FLOW_S = 14
"""Long enough for a snooping switch to remove a member that answers no query."""


def replica_scenario_text(investigation: Investigation, report: CaseReport) -> str:
    """Return the scenario, after both of its variants have passed in a lab. Raises NoScenarioError."""
    replica = investigation.replica
    if report.fix is None or not report.fix.is_verified:
        raise NoScenarioError("no fix for the diagnosed cause was verified in the replica")
    if replica.first_sender:
        raise NoScenarioError(f"a scenario cannot express that {replica.first_sender} must send first")
    application = replica.application
    hosts = [*map(replica.trial_host, replica.hosts), *filter(None, [replica.wiring.router])]
    adapters = {host.name: _with_spares(replica, host) for host in hosts}
    switches = dict.fromkeys(adapter.switch for own in adapters.values() for adapter, _ in own)
    # An idle ring does not notice that snooping switches have stopped its multicast.
    is_stream = application.cluster is None or bool(replica.queriers)
    traffic, broken, healthy, end_s = (_stream if is_stream else _cluster)(investigation, adapters)
    fault: Data = {"role": FAULT, "about": f"{describe_replica(investigation)}.", "expect": broken}
    fix: Data = {"role": FIX, "about": f"{report.fix.text}.", **_fix(investigation), "expect": healthy}
    scenario: dict[str, Data] = {
        "scenario": f"Regression test: {report.causes[0].title}",
        "source": "mcast diagnose; the symptom was observed, and reproduced in a replica",
        "speed": 1,
        "duration": duration(end_s + 1),
        "assumptions": [_assumption(entry.as_data()) for entry in investigation.assumptions],
        "network": {
            "mtu": _SWITCH_MTU,
            "switches": {name: _switch(replica.queriers.get(name)) for name in switches},
            "nodes": {host.name: _node(host, adapters[host.name], replica) for host in hosts},
        },
        "traffic": traffic,
        "variants": {FAULT: fault, FIX: fix},
    }
    text = f"{MARK}\n{dump_scenario(scenario)}"
    _check(text, investigation.backend)
    return text


_Nics = Sequence[tuple[Adapter, int | None]]
"""A node's adapters, each with the link whose address it declares."""


def _with_spares(replica: Replica, host: TrialHost) -> _Nics:
    """Assign each link to an adapter on its switch. Add an unused adapter where links share an adapter."""
    nics: list[tuple[Adapter, int | None]] = [(adapter, None) for adapter in host.adapters]
    for link in replica.application.addresses.get(host.name, {}):
        switch = replica.wiring.link_switches[link]
        free = (index for index, (nic, used) in enumerate(nics) if nic.switch == switch and used is None)
        if (index := next(free, None)) is None:
            nics.append((Adapter(name=f"link{link}", switch=switch), link))
        else:
            nics[index] = nics[index][0], link
    return nics


def _switch(querier: Address | None) -> Data:
    if querier is None:
        return {"profile": "linux-bridge", "snooping": False}
    timers: dict[str, Data] = {"query_interval": "2s", "startup_interval": "2s", "max_response": "1s"}
    if querier.version == 6:
        return {"profile": "linux-bridge", "membership_interval": "5s", "mld": {"querier": timers}}
    return {
        "profile": "linux-bridge",
        "membership_interval": "5s",
        "querier": timers | {"address": str(querier)},
    }


def _node(host: TrialHost, nics: _Nics, replica: Replica) -> Data:
    entries: dict[str, Data] = {}
    for adapter, link in nics:
        entry: dict[str, Data] = {"on": adapter.switch, "mtu": 1500}
        if link is not None:
            address = replica.application.addresses[host.name][link]
            # The commands assign the address, so this prefix length has no effect.
            entry |= {"address": f"{address}/24"} if address.version == 4 else {"address6": f"{address}/64"}
        entries[adapter.name] = entry | ({} if adapter.has_carrier else {"port": "down"})
    return {"nics": entries, "linux": {"managed": False, **_state(host)}}


def _state(host: TrialHost) -> dict[str, Data]:
    files: dict[str, Data] = {path: _tidy(text) for path, text in host.files.items()}
    state: dict[str, Data] = {"commands": _commands(host.commands)}
    return state | ({"files": files} if files else {})


def _commands(commands: Sequence[LinuxCommand]) -> list[Data]:
    return BlockList(
        {"run": str(entry), "input": _tidy(entry.input)} if entry.input else str(entry) for entry in commands
    )


def _tidy(document: str) -> str:
    """Remove the blank lines that kept the input's line numbers, and the spaces that prevent a YAML block."""
    lines = [line.expandtabs(2).rstrip() for line in document.splitlines()]
    return "\n".join(filter(None, lines)) + "\n" * document.endswith("\n")


def _assumption(data: dict[str, Data]) -> Data:
    return {key: value for key, value in data.items() if value}


def _fix(investigation: Investigation) -> dict[str, Data]:
    """Return the sections of the variant that applies the fix."""
    nodes: dict[str, Data] = {}
    timeline: list[Data] = []
    changes = investigation.findings.changes
    for host, change in changes:
        if change.edits or change.connects:
            connected = (adapter for name, other in changes if name == host for adapter in other.connects)
            nodes[host] = {
                "nics": {adapter: {"port": "up"} for adapter in connected},
                "linux": _state(investigation.replica.trial_host(host, changes)),
            }
        if change.commands:
            timeline.append({"at": "0s", "linux": {"node": host, "commands": _commands(change.commands)}})
    sections: dict[str, Data] = {"network": {"nodes": nodes}} if nodes else {}
    return sections | ({"timeline": timeline} if timeline else {})


def _cluster(investigation: Investigation, nics: dict[str, _Nics]) -> tuple[Data, Data, Data, int]:
    """Return the traffic, the expectations without and with the fix, and the time at which they hold."""
    replica, observation = investigation.replica, investigation.findings.daemon
    application, check = replica.application, replica.application.daemon
    assert application.cluster is not None
    assert isinstance(check, CorosyncCheck)
    end_s = math.ceil(replica.settle_s)
    traffic: dict[str, Data] = {"corosync": list(application.daemon_hosts)}
    if application.paths[0].source.version == 6:
        traffic["version"] = 6
    if replica.daemon is not None:
        traffic["tool"] = "system"  # the nodes' files specify everything else
    else:
        traffic["transport"] = application.cluster.transport.value
        traffic["port"] = application.paths[0].port
        traffic["links"] = list(_link_names(nics[application.daemon_hosts[0]]))
    at_end: dict[str, Data] = {"cluster": _TRAFFIC, "at": duration(end_s)}
    recently = at_end | {"since": duration(end_s - math.ceil(check.stable_s))}
    states = {} if observation is None else observation.daemons
    symptom: dict[str, Data]
    if not states or any(len(state.members) != len(states) for state in states.values()):
        symptom = at_end | {"ring": "split"}
    elif any(check.down_links(host, states) for host in states):
        symptom = at_end | {"links": "down"}
    else:
        symptom = recently | {"new_rings": {"at_least": 1}}
    healthy = recently.copy()
    healthy |= {"ring": "whole", "new_rings": 0}
    if check.links:
        healthy["links"] = "up"
    return {_TRAFFIC: traffic}, [symptom], [healthy], end_s


def _link_names(nics: _Nics) -> Iterator[str]:
    by_link = {link: adapter.name for adapter, link in nics if link is not None}
    return (by_link[link] for link in sorted(by_link))


def _stream(investigation: Investigation, nics: dict[str, _Nics]) -> tuple[Data, Data, Data, int]:
    """Return the same parts as ``_cluster``, for a stream along a lost multicast path."""
    findings, name = investigation.findings, investigation.replica.application.name
    lost = [path for path in findings.lost if path.destination.is_multicast]
    if not lost:
        raise NoScenarioError(f"a scenario can check only the multicast of {name}, and none is lost")
    # Prefer a path that caused the fault to one whose loss the daemon tolerated, as a VRRP master does.
    incoming = {cause.host for cause in findings.causes}
    path = max(lost, key=lambda path: path.receiver in incoming)
    sender, receiver = (
        next(f"{host}.{adapter.name}" for adapter, link in nics[host] if link == path.link)
        for host in (path.sender, path.receiver)
    )
    stream: Data = {
        **({"port": path.port} if path.protocol == UDP else {"pattern": "keepalived"}),
        "group": str(path.destination),
        "ttl": path.ttl,
        "senders": [sender],
        "receivers": [receiver],
        "rate": "10/s",
    }
    delivery: dict[str, Data] = {"deliver": "flow", "from": "10s"}
    return {"flow": stream}, [delivery | {"result": "none"}], [delivery | {"result": "all"}], _FLOW_S


def _check(text: str, backend: str) -> None:
    """Raise NoScenarioError unless both variants pass."""
    with tempfile.TemporaryDirectory(prefix="mcast-replica-") as folder, Runs() as runs:
        file = Path(folder, "replica.scenario.yaml")
        write_atomically(file, text)
        try:
            plans = build_all(file)
        except HarnessError as error:
            raise NoScenarioError(f"a scenario cannot express this replica: {error}") from error
        for plan in plans:
            runs.submit(plan.name, RunRequest(plan=plan, backend=backend, parent=Path(folder)))
        for plan in plans:
            outcome = runs.wait(plan.name)
            if outcome.exit_code is not ExitCode.PASSED:
                problem = outcome.error or "its expectations are not met"
                raise NoScenarioError(
                    f"the scenario does not behave like the replica in {plan.name}: {problem}"
                )
