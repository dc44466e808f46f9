"""Assumptions: input that was ignored, guessed or approximated on the way to a result.

Importers and the planner create assumptions, scenario files and plans store them, and every report prints
them next to the verdict. A result that rests on an assumption is only as reliable as that assumption.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, StrEnum, auto

MAX_SHOWN = 6
"""The maximum number of assumptions that a summary prints.

A longer list would hide the important assumptions.
"""


class AssumptionKind(StrEnum):
    """The reason why the simulated network may differ from the input files.

    Summaries list assumptions in the order of these members.
    """

    OBSERVED_FAULT = "observed-fault"
    """The status or the interfaces of a node show a fault, which the scenario may not contain."""
    NOT_MODELLED = "not-modelled"
    """A setting was parsed, but the simulation does not use it."""
    STAND_IN = "stand-in"
    """The simulation replaces a real mechanism with a simpler mechanism, such as kronosnet with udpu."""
    GUESS = "guess"
    """The input does not specify a value, such as a link, so the importer guessed the value."""
    NOT_PARSED = "not-parsed"
    """An input line or file could not be parsed and may be relevant to the result."""
    VENDOR_DEFAULT = "vendor-default"
    """The outcome depends on a default setting of a switch platform, and that default has not
    been verified.
    """


class AssumptionTopic(Enum):
    """A machine-readable tag for an assumption that the importer made.

    Code uses the tag to recognise the assumption without depending on its wording.
    """

    MULTICAST_CONTROL = auto()
    """The assumption concerns a filter, querier or IGMP setting.

    Such a setting can cause an outage when the snooping or querier configuration is changed.
    """
    VXLAN = auto()
    """The assumption concerns a VXLAN overlay, which can carry the cluster's traffic across routers."""
    TOPOLOGY = auto()
    """The assumption is a guess about the cluster's VLANs or about the connections between devices."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Assumption:
    """One difference between the input files and the network that was evaluated.

    ``line`` counts from 1, and is 0 if the assumption concerns the whole file. ``text`` quotes the input
    line, with its secrets already removed.
    """

    kind: AssumptionKind
    file: str
    line: int = 0
    reason: str
    text: str = ""

    @property
    def location(self) -> str:
        """Return ``file:line``, or only the file name if the assumption has no line."""
        return f"{self.file}:{self.line}" if self.line else self.file

    def with_topic(self, topic: AssumptionTopic | None) -> Assumption:
        """Return a copy of the assumption that is tagged with ``topic``, or the assumption itself if
        ``topic`` is None.
        """
        if topic is None:
            return self
        return _AssumptionWithTopic(
            kind=self.kind, file=self.file, line=self.line, reason=self.reason, text=self.text, topic=topic
        )

    def has_topic(self, topic: AssumptionTopic) -> bool:
        """Return whether the importer tagged this assumption with the given topic.

        Scenario files do not store topics.
        """
        return isinstance(self, _AssumptionWithTopic) and self.topic is topic

    def as_data(self) -> dict[str, str | int]:
        """Return the assumption as it appears in JSON output and in scenario files."""
        data: dict[str, str | int] = {"kind": self.kind.value, "file": self.file, "line": self.line}
        return data | ({"text": self.text} if self.text else {}) | {"reason": self.reason}

    def __str__(self) -> str:
        return (
            f"{self.location}: {self.text}: {self.reason}" if self.text else f"{self.location}: {self.reason}"
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class _AssumptionWithTopic(Assumption):
    """An assumption that the importer has tagged with a topic.

    The topic is defined in a subclass because plans serialise every field of ``Assumption``.
    """

    topic: AssumptionTopic


def summarize(assumptions: Iterable[Assumption], *, limit: int | None = MAX_SHOWN) -> Iterator[str]:
    """Yield one line per distinct reason, with the most significant kinds first.

    Assumptions with the same kind and reason share a line. If there are more than ``limit`` lines, the last
    line counts the omitted assumptions. With ``limit=None``, every assumption gets its own line.
    """
    order = list(AssumptionKind)
    ordered = sorted(dict.fromkeys(assumptions), key=lambda assumption: order.index(assumption.kind))
    if limit is None:
        yield from map(str, ordered)
        return
    grouped: dict[tuple[AssumptionKind, str], list[Assumption]] = {}
    for assumption in ordered:
        grouped.setdefault((assumption.kind, assumption.reason), []).append(assumption)
    groups = list(grouped.values())
    for first, *similar in groups[:limit]:
        yield f"{first} (and {len(similar)} similar)" if similar else str(first)
    if omitted := sum(map(len, groups[limit:])):
        yield f"and {omitted} more"
