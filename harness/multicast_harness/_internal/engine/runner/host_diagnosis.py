"""Diagnose the recorded state of the hosts for the losses that a finished run does not otherwise explain.

The results become records, so that the evaluation stays pure and a stored run has the same explanation.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain
from pathlib import Path

from multicast_harness._internal.analysis.explanation.lab_hosts.passages import Passage
from multicast_harness._internal.analysis.explanation.programs.losses import unexplained_flow_passages
from multicast_harness._internal.analysis.explanation.trace import unexplained_passages
from multicast_harness._internal.analysis.observations.history import History
from multicast_harness._internal.analysis.observations.host_checks import HostChecked
from ..common.inspection import HostInspector, inspected_hosts, inspected_streams, state_file


def diagnose_hosts(history: History, folder: Path, inspector: HostInspector) -> Iterator[HostChecked]:
    """Yield a record for each passage of an unexplained loss through a host whose state was recorded."""
    plan = history.plan
    by_host: dict[str, dict[object, Passage]] = {}
    for host in inspected_hosts(plan):
        # The kernel of a router for which the lab forwards has no multicast routes, and applies no rules.
        if state_file(folder, host).exists() and host not in history.userspace_routers:
            by_host[host] = {}
    if not by_host:
        return
    of_streams = (unexplained_passages(history, stream) for stream in inspected_streams(plan))
    for passage in chain(*of_streams, unexplained_flow_passages(history)):
        if passage.host in by_host:
            by_host[passage.host][passage.key] = passage
    for host, passages in by_host.items():
        if passages:
            yield from inspector.diagnose(state_file(folder, host), list(passages.values()), plan.duration_s)
