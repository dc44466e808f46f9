"""The interface through which a run records and diagnoses the kernel state of its hosts.

The simulator does not import the diagnosis, so a front end passes an implementation in its ``RunRequest``.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Protocol

from _mcast.plan.types.model import Cast, Plan, PlanStream
lazy from _mcast.analysis.explanation.lab_hosts.passages import Passage
lazy from _mcast.analysis.observations.host_checks import HostChecked


class HostInspector(Protocol):
    """Lists and diagnoses the kernel state of a host. An implementation must be picklable."""

    def list_state(self, host: str) -> str:
        """Return the state of the current network namespace as a terminal session without secrets."""
        ...

    def diagnose(self, file: Path, passages: Sequence[Passage], at_s: float) -> Iterator[HostChecked]:
        """Evaluate a state that was recorded at ``at_s`` for each passage through its host."""
        ...


def state_file(folder: Path, host: str) -> Path:
    """Return the path of a host's recorded state in a run folder."""
    return folder / f"{host}.state.txt"


def inspected_streams(plan: Plan) -> list[PlanStream]:
    """Return the streams whose loss the diagnosis can explain."""
    return [stream for stream in plan.streams if stream.cast is Cast.MULTICAST and stream.group.is_multicast]


def inspected_hosts(plan: Plan) -> list[str]:
    """Return the hosts that have commands or programs, and that may send, route or receive a stream.

    Without streams, the result has only the routers, which may forward the flows of programs.
    """
    configured = dict.fromkeys((*plan.linux_hosts, *(program.host for program in plan.programs)))
    streams = inspected_streams(plan)
    if not configured or not streams:
        routers = {host.owner for host in plan.routers if host.forwards}
        return [host for host in configured if plan.programs and host in routers]
    involved = {host.node for host in plan.hosts}
    for stream in streams:
        for name in (*stream.senders, *stream.receivers, *stream.watchers):
            involved.add(plan.host(name).owner)
    return [host for host in configured if host in involved]
