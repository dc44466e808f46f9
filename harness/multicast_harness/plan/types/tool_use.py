"""The context for planning a probe tool: its scenario entry and the resolved fields common to all tools."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Generic, TypedDict, TypeVar

from multicast_harness.plan.resolve.names import ErrorCollector, Loc, Names
from multicast_harness.plan.types.tools import Made
from multicast_harness.scenario.tools import ToolUse

Written = TypeVar("Written", bound=ToolUse)


class Common(TypedDict):
    """The fields that all tool classes share, except for ``hosts``."""

    name: str
    number: int
    made: Made
    version: int
    start_s: float
    stop_s: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Use(Generic[Written]):
    """One use of a tool in a scenario, with helpers to resolve names and collect errors."""

    written: Written
    common: Common
    names: Names
    mistakes: ErrorCollector

    def mistake(self, key: str | Loc, message: str) -> None:
        """Add an error at a key, or a path of keys, within the tool's entry."""
        self.mistakes.add(self._place(key), message)

    def node(self, key: str, name: str, among: tuple[str, ...]) -> bool:
        """Return whether ``name`` is in ``among``, and report an unknown node if it is not."""
        return self.names.known("node", name, among, self._place(key), self.mistakes)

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

        "all" expands to every node except ``but``.
        """
        before = len(self.mistakes)
        everyone = tuple(name for name in self.names.nodes if name != but)
        hosts = self.names.who(written, self._place(key), self.mistakes, everyone=everyone)
        if len(hosts) < least and len(self.mistakes) == before:
            self.mistake(key, too_few)
        for name in hosts:
            if name in self.names.routers:
                self.mistake(key, f"{name} is a router, and tools can only run on nodes")
        return hosts

    def _place(self, key: str | Loc) -> Loc:
        return ("traffic", self.common["name"], *((key,) if isinstance(key, str) else key))
