"""The summary that opens the report of a run or of a support case."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class Summary:
    """The opening sentences of a report: the impact, the cause and the action."""

    impact: str
    cause: str
    action: str
