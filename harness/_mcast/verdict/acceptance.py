"""The entries with which a scenario records that its author has reviewed an assumption."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import product
from typing import Any

from ..assumptions import Assumption, AssumptionCode
from .counterexamples import SUBJECT_PARAMETERS, is_counterexample

PLACEHOLDER = "REASON"
"""The ``why`` of a printed entry, which accepts nothing until the author replaces it."""
KNET_PAUSE = "knet-pause"
"""The subject of a ``built-in-program`` assumption for which earlier releases printed no parameters."""
_DERIVED_PARAMETERS = frozenset({"behaviour", "reproduce", "reversed_by", "seed", "timeout_s", "withholds"})
"""The parameters that follow from the others, and that change with the wording or the options of a run."""
_SOMETIMES_WITHOUT_PARAMETERS = frozenset(
    {
        AssumptionCode.BUILT_IN_PROGRAM,
        AssumptionCode.CLUSTER_SETTING,
        AssumptionCode.FIREWALL_RULE,
        AssumptionCode.HOST_BOND,
        AssumptionCode.HOST_SETTING,
        AssumptionCode.IMAGE,
        AssumptionCode.MULTICAST_SETTING,
        AssumptionCode.SCENARIO_KEY,
        AssumptionCode.SWITCH_PORT,
    }
)
"""The codes for which earlier releases printed an entry without parameters for only some assumptions.

Such an entry is not a review of the assumptions whose printed entry had parameters.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Acceptance:
    """An entry that accepts the assumptions that have its code, its subject and all of its parameters."""

    code: AssumptionCode
    subject: str = ""
    parameters: tuple[tuple[str, str], ...] = ()
    why: str

    def accepts(self, assumption: Assumption, subject: str) -> bool:
        """Return whether this entry applies to one of the subjects of an assumption."""
        if assumption.code is not self.code or self.why == PLACEHOLDER:
            return False
        actual = set(_parameters_of(assumption))
        if not set(self.parameters) <= {*actual, ("reason", assumption.reason)}:
            return False
        if self.subject:
            return subject == self.subject or subject.startswith((f"{self.subject}/", f"{self.subject}."))
        if self.parameters or not subject:
            return True
        if is_counterexample(assumption):
            return False
        return self.code not in _SOMETIMES_WITHOUT_PARAMETERS or ("subject", KNET_PAUSE) in actual

    def as_data(self) -> dict[str, Any]:
        """Return the entry as it appears in scenario files and in JSON output."""
        subject = {"subject": self.subject} if self.subject else {}
        parameters = {"parameters": dict(self.parameters)} if self.parameters else {}
        return {"code": self.code.value, **subject, **parameters, "why": self.why}

    def __str__(self) -> str:
        return f"accepted {self.code.value}: {self.why}"


def subjects_of(assumption: Assumption) -> tuple[str, ...]:
    """Return the subjects of an assumption, such as ``pve/n1`` and ``pve/n2`` for two fenced nodes.

    The only subject is empty if the code alone identifies the assumption.
    """
    values = {name: value for name, value in _parameters_of(assumption) if name not in _DERIVED_PARAMETERS}
    names = [name for name in SUBJECT_PARAMETERS.get(assumption.code, ()) if name in values] or list(values)
    parts = (values[name].split() if name == "nodes" else [values[name]] for name in names)
    return tuple(map("/".join, product(*parts))) or ("",)


def narrowest_entries(assumptions: Iterable[Assumption], why: str) -> tuple[Acceptance, ...]:
    """Return one entry for each subject of the assumptions."""
    entries: list[Acceptance] = []
    for assumption in assumptions:
        entries += (
            Acceptance(code=assumption.code, subject=name, why=why) for name in subjects_of(assumption)
        )
    return tuple(dict.fromkeys(entries))


def unaccepted(assumptions: Iterable[Assumption], entries: Sequence[Acceptance]) -> tuple[Assumption, ...]:
    """Return the assumptions that have a subject to which none of the entries applies."""
    return tuple(item for item in assumptions if not (entries and _is_accepted(item, entries)))


def used_entries(assumptions: Sequence[Assumption], entries: Iterable[Acceptance]) -> tuple[Acceptance, ...]:
    """Return the entries that apply to at least one of the assumptions."""
    return tuple(
        entry
        for entry in entries
        if any(entry.accepts(item, subject) for item in assumptions for subject in subjects_of(item))
    )


def _is_accepted(assumption: Assumption, entries: Sequence[Acceptance]) -> bool:
    return all(any(entry.accepts(assumption, name) for entry in entries) for name in subjects_of(assumption))


def _parameters_of(assumption: Assumption) -> tuple[tuple[str, str], ...]:
    # The quoted input identifies an assumption better than its line number, which any edit can change.
    quoted = (("text", assumption.text),) if assumption.text else ()
    return (*assumption.parameters, *quoted)
