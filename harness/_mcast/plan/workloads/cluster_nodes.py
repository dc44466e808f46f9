"""Base class for cluster tools, whose nodes all run the same program but may start at different times."""

from abc import ABC
from dataclasses import dataclass
from typing import Any

from _mcast.scenario.source.duration import text as seconds
from ..types.tools import PlanTool
lazy from ..types.tool_use import Use


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanClusterNodes(PlanTool, ABC):
    """A planned program that runs on every cluster node in ``hosts``.

    ``starts`` holds the start time of each node that does not start together with the other nodes.
    """

    port: int
    starts: tuple[tuple[str, float], ...]

    @property
    def ports(self) -> tuple[tuple[str, int], ...]:
        """The (host, UDP port) pairs that the cluster program uses. All nodes use the same port number."""
        return tuple((name, self.port) for name in self.hosts)

    def start_of(self, host: str) -> float:
        """Return the start time of a node."""
        return dict(self.starts).get(host, self.start_s)


def starts(use: Use[Any], written: dict[str, float], hosts: tuple[str, ...]) -> tuple[tuple[str, float], ...]:
    """Return the start times of the cluster nodes that do not start with the rest of the cluster.

    Report an error for a node that is not in ``hosts`` or that starts before the rest of the cluster. On a
    node that boots late, the tool starts when the node boots.
    """
    start_s = use.common["start_s"]
    written = {use.names.canonical(name): at_s for name, at_s in written.items()}
    for name, at_s in written.items():
        if use.node("starts", name, hosts) and at_s < start_s:
            use.mistake(
                "starts",
                f"{name} cannot start at {seconds(at_s)}, before the other nodes start at {seconds(start_s)}",
            )
    late = {name: at_s for name, at_s in use.names.starts.items() if name in hosts and at_s > start_s}
    return tuple((late | written).items())
