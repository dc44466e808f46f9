"""Runs the collection steps for one node."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from multicast_harness._internal.diagnostics.collect import state
from multicast_harness._internal.diagnostics.collect.archive import Collection
from multicast_harness._internal.diagnostics.collect.firewall import collect_firewall
from multicast_harness._internal.diagnostics.collect.items import Ask
from multicast_harness._internal.diagnostics.collect.logs import LogLimits, collect_logs
from multicast_harness._internal.diagnostics.collect.node import inspect_node
from multicast_harness._internal.diagnostics.collect.probes import Meet, ProbeOptions, collect_probes


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The collection options, which are the same for every node."""

    logs: LogLimits
    probes: ProbeOptions
    name: str | None = None


def collect(
    ask: Ask, options: Options, on_progress: Callable[[str], None], meet: Meet | None = None
) -> Collection:
    """Collect the state of a node. Raises ConnectionError if the node does not respond.

    ``meet`` synchronises the probes of remote nodes, and is None for the local node.
    """
    node = inspect_node(ask)
    host = options.name or str(node.description["host"])
    on_progress("collecting")
    items = [
        *state.collect_identity(ask, node, host=host, is_remote=meet is not None),
        *state.collect_files(ask),
        *state.collect_network(ask, node),
        *collect_firewall(ask, node),
        *state.collect_cluster(ask, node),
        *collect_logs(ask, node, options.logs),
    ]
    # The probes come last, so that their traffic and memberships do not appear in the node's state.
    if options.probes.duration_s:
        on_progress(f"running probes for {options.probes.duration_s:g} s")
        items += collect_probes(ask, node, options.probes, meet)
    return Collection(host=host, time=node.time, items=tuple(items))
