"""The entries with which a scenario records that its author has reviewed an assumption."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any

from ..assumptions import Assumption, AssumptionCode

PLACEHOLDER = "REASON"
"""The ``why`` of a printed entry, which accepts nothing until the author replaces it."""
KNET_PAUSE = "knet-pause"
"""The subject of a ``built-in-program`` assumption for which earlier releases printed no parameters."""
_DERIVED_PARAMETERS = frozenset({"behaviour", "reversed_by", "timeout_s", "withholds"})
"""The parameters that follow from the others, and that change with the wording or the options of a run."""
_IDENTIFIED_BY_PARAMETERS = frozenset(
    {
        AssumptionCode.BOOT_ERROR,
        AssumptionCode.BUILT_IN_PROGRAM,
        AssumptionCode.EARLY_CHECK,
        AssumptionCode.EXPIRY_AFTER_END,
        AssumptionCode.IDLE_WINDOW,
        AssumptionCode.LASTING_HARM,
        AssumptionCode.PERMANENT_NEIGHBOURS,
        AssumptionCode.PROFILE_VALUE,
        AssumptionCode.RANDOM_OUTCOME,
        AssumptionCode.REDUCED_TRAFFIC,
        AssumptionCode.REMAINING_SYMPTOM,
        AssumptionCode.SCALED_RATE,
        AssumptionCode.SHARED_MEMBERSHIP,
        AssumptionCode.SIGNAL_INCOMPLETE,
        AssumptionCode.SOURCE_LIMIT,
        AssumptionCode.SPLIT_BRAIN,
        AssumptionCode.UNCHECKED_STATE,
        AssumptionCode.UNCHECKED_STEP,
        AssumptionCode.UNEXPECTED_FENCING,
        AssumptionCode.UNEXPECTED_STALL,
        AssumptionCode.UNNAMED_REMOVAL,
        AssumptionCode.UNPROVED_FIX,
        AssumptionCode.UNTESTED_RECOVERY,
        AssumptionCode.USERSPACE_ROUTER,
    }
)
"""The codes for which equal parameters mean the same assumption, whatever its wording.

The entry for any other code also quotes the reason, so that a new code cannot be accepted too broadly.
"""
_SINGLE_ASSUMPTIONS = frozenset(
    {AssumptionCode.HOST_LOAD, AssumptionCode.INSTANT_COMPUTING, AssumptionCode.LOSS_DETECTION}
)
"""The codes that stand for only one assumption, and therefore need no parameters."""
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
    """An entry that accepts the assumptions that have its code and all of its parameters."""

    code: AssumptionCode
    parameters: tuple[tuple[str, str], ...] = ()
    why: str

    @classmethod
    def narrowest(cls, assumption: Assumption, why: str) -> Acceptance:
        """Return the entry that accepts an assumption, and no different assumption."""
        return cls(code=assumption.code, parameters=_identify(assumption), why=why)

    def accepts(self, assumption: Assumption) -> bool:
        """Return whether this entry applies to an assumption."""
        if assumption.code is not self.code or self.why == PLACEHOLDER:
            return False
        own, actual = set(self.parameters), set(_parameters_of(assumption))
        if "reason" in dict(own):
            return own == set(_identify(assumption))
        if not own and self.code in _SOMETIMES_WITHOUT_PARAMETERS:
            return actual <= {("subject", KNET_PAUSE)}
        return own <= actual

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


def _identify(assumption: Assumption) -> tuple[tuple[str, str], ...]:
    """Return the parameters that distinguish an assumption from all others with its code."""
    parameters = tuple(item for item in _parameters_of(assumption) if item[0] not in _DERIVED_PARAMETERS)
    # An assumption that was stored or written by hand can lack the parameters of its code.
    is_identified = assumption.code in _IDENTIFIED_BY_PARAMETERS and parameters
    if is_identified or assumption.code in _SINGLE_ASSUMPTIONS:
        return parameters
    return (*parameters, ("reason", assumption.reason))


def _parameters_of(assumption: Assumption) -> tuple[tuple[str, str], ...]:
    # The quoted input identifies an assumption better than its line number, which any edit can change.
    quoted = (("text", assumption.text),) if assumption.text else ()
    return (*assumption.parameters, *quoted)
