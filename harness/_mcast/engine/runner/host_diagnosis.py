"""Diagnose the recorded state of the hosts for the losses that a finished run does not otherwise explain.

The results become records, so that the evaluation stays pure and a stored run has the same explanation.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain
from pathlib import Path

from _mcast.analysis.explanation.lab_hosts.passages import Passage
from _mcast.analysis.explanation.programs.losses import unexplained_flow_passages
from _mcast.analysis.explanation.trace import unexplained_passages
from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.host_checks import HostChecked
from ..common.inspection import HostInspector, inspected_hosts, inspected_streams, state_file


def diagnose_hosts(history: History, folder: Path, inspector: HostInspector) -> Iterator[HostChecked]:
    """Yield a record for each passage of an unexplained loss through a host whose state was recorded."""
    recorded = [host for host in inspected_hosts(history.plan) if state_file(folder, host).exists()]
    return diagnose_passages(passages_by_host(history, recorded), folder, inspector, history.plan.duration_s)


def passages_by_host(history: History, hosts: Iterable[str]) -> dict[str, list[Passage]]:
    """Return the passages of the unexplained losses through some hosts. A host without any is omitted."""
    # The kernel of a router for which the lab forwards has no multicast routes, and applies no rules.
    by_host: dict[str, dict[object, Passage]] = {
        host: {} for host in hosts if host not in history.userspace_routers
    }
    if not by_host:
        return {}
    of_streams = (unexplained_passages(history, stream) for stream in inspected_streams(history.plan))
    for passage in chain(*of_streams, unexplained_flow_passages(history)):
        if passage.host in by_host:
            by_host[passage.host][passage.key] = passage
    return {host: list(passages.values()) for host, passages in by_host.items() if passages}


def diagnose_passages(
    passages: Mapping[str, Sequence[Passage]], folder: Path, inspector: HostInspector, at_s: float
) -> Iterator[HostChecked]:
    """Evaluate the state that each host had at ``at_s``, which is stored in ``folder``, for its passages."""
    for host, own in passages.items():
        yield from inspector.diagnose(state_file(folder, host), own, at_s)
