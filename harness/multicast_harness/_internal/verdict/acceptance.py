"""The entries with which a scenario records that its author has reviewed an assumption."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ..assumptions import Assumption, AssumptionCode

_DERIVED_PARAMETERS = frozenset({"behaviour", "reversed_by", "timeout_s"})
"""The parameters that follow from the others, and that change with the wording or the options of a run."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Acceptance:
    """An entry that accepts the assumptions that have its code and all of its parameters."""

    code: AssumptionCode
    parameters: tuple[tuple[str, str], ...] = ()
    why: str

    @classmethod
    def narrowest(cls, assumption: Assumption, why: str) -> Acceptance:
        """Return the entry that accepts an assumption, and as few others as possible."""
        parameters = tuple(item for item in _parameters_of(assumption) if item[0] not in _DERIVED_PARAMETERS)
        return cls(code=assumption.code, parameters=parameters, why=why)

    def accepts(self, assumption: Assumption) -> bool:
        """Return whether this entry applies to an assumption."""
        return assumption.code is self.code and set(self.parameters) <= set(_parameters_of(assumption))

    def as_data(self) -> dict[str, Any]:
        """Return the entry as it appears in scenario files and in JSON output."""
        parameters = {"parameters": dict(self.parameters)} if self.parameters else {}
        return {"code": self.code.value, **parameters, "why": self.why}

    def __str__(self) -> str:
        return f"accepted {self.code.value}: {self.why}"


def unaccepted(assumptions: Iterable[Assumption], entries: Sequence[Acceptance]) -> tuple[Assumption, ...]:
    """Return the assumptions to which none of the entries applies."""
    return tuple(item for item in assumptions if not any(entry.accepts(item) for entry in entries))


def used_entries(assumptions: Sequence[Assumption], entries: Iterable[Acceptance]) -> tuple[Acceptance, ...]:
    """Return the entries that apply to at least one of the assumptions."""
    return tuple(entry for entry in entries if any(map(entry.accepts, assumptions)))


def _parameters_of(assumption: Assumption) -> tuple[tuple[str, str], ...]:
    # The quoted input identifies an assumption better than its line number, which any edit can change.
    quoted = (("text", assumption.text),) if assumption.text else ()
    return (*assumption.parameters, *quoted)
