"""The context for planning a probe tool.

The context holds the tool's entry in the scenario file and the resolved fields that all tools have in common.
"""

from dataclasses import dataclass
from typing import TypedDict

from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.sections.tools import ToolUse
from ..resolve.names import ErrorCollector, Loc, Names
from .devices import PlanHost
from .implementations import Made


class Common(TypedDict):
    """The fields that all planned probe tools have in common, except for ``hosts``."""

    name: str
    number: int
    made: Made
    version: int
    start_s: float
    stop_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Use[Written: ToolUse]:
    """A probe tool's entry in a scenario file, with helpers that resolve names and collect errors."""

    written: Written
    common: Common
    names: Names
    errors: ErrorCollector
    devices: tuple[PlanHost, ...] = ()
    """The planned hosts and their additional interfaces."""
    steps: tuple[tuple[float, Step], ...] = ()
    """The timeline steps that replace files, or stop or start corosync, in the order of their times."""

    def mistake(self, key: str | Loc, message: str) -> None:
        """Add a validation error at a key, or a path of keys, within a probe tool's entry in the scenario
        file.
        """
        self.errors.add(self._place(key), message)

    def node(self, key: str, name: str, among: tuple[str, ...]) -> bool:
        """Return whether ``name`` is one of the node names in ``among``.

        If the name is not listed, an "unknown node" error is also reported.
        """
        return self.names.known("node", name, among, self._place(key), self.errors)

    def hosts(
        self,
        key: str,
        written: tuple[str, ...],
        *,
        but: str = "",
        least: int = 1,
        too_few: str = "no nodes are selected to run this tool",
    ) -> tuple[str, ...]:
        """Resolve the nodes that run the tool, and report an error if there are fewer than ``least``.

        The name "all" expands to every node except the node named by ``but``.
        """
        before = len(self.errors)
        everyone = tuple(name for name in self.names.nodes if name != but)
        hosts = self.names.who(written, self._place(key), self.errors, everyone=everyone)
        if len(hosts) < least and len(self.errors) == before:
            self.mistake(key, too_few)
        for name in hosts:
            if name in self.names.routers:
                self.mistake(key, f"{name} is a router, and tools can only run on nodes")
        return hosts

    def _place(self, key: str | Loc) -> Loc:
        return ("traffic", self.common["name"], *((key,) if isinstance(key, str) else key))
