"""The findings that withhold a pass by default, because each of them is a counterexample to that pass.

Any other assumption withholds only a strict pass. ``docs/results.md`` repeats the tables.
"""

from ..assumptions import Assumption, AssumptionKind
from ..assumptions import AssumptionCode as Code

_ALWAYS = frozenset(
    {
        Code.SPLIT_BRAIN,
        Code.UNEXPECTED_FENCING,
        Code.UNEXPECTED_STALL,
        Code.BOOT_ERROR,
        Code.HOST_LOAD,
        Code.EXPIRY_AFTER_END,
        Code.LASTING_HARM,
        Code.UNTESTED_RECOVERY,
        Code.REMAINING_SYMPTOM,
        Code.MLAG_PEER_LINK,
    }
)
"""The codes that are counterexamples in themselves. Any other finding needs ``as_counterexample``."""

SUBJECT_PARAMETERS = {
    Code.SPLIT_BRAIN: ("traffic",),
    Code.UNEXPECTED_FENCING: ("traffic", "nodes"),
    Code.UNEXPECTED_STALL: ("traffic",),
    Code.STATIC_ROUTE: ("router",),
    Code.BOOT_ERROR: ("node", "subject"),
    Code.NODE_FAULT: ("node",),
    Code.EXPIRY_AFTER_END: ("switch",),
    Code.LASTING_HARM: ("traffic", "harm"),
    Code.EARLY_CHECK: ("traffic",),
    Code.SCENARIO_WARNING: ("key",),
    Code.UNCHECKED_STEP: ("at",),
    Code.UNTESTED_RECOVERY: ("traffic",),
    Code.REMAINING_SYMPTOM: ("traffic", "nodes"),
    Code.UNNAMED_REMOVAL: ("key",),
    Code.REDUCED_TRAFFIC: ("traffic",),
    Code.RANDOM_OUTCOME: ("traffic",),
    Code.KERNEL_VERSION: ("switch", "node"),
    Code.REASSEMBLY_MEMORY: ("switch",),
    Code.PROFILE_VALUE: ("profile", "setting"),
    Code.BUILT_IN_PROGRAM: ("traffic", "subject"),
}
"""The parameters from which the subject of a counterexample is formed, with the widest first."""


def is_counterexample(finding: Assumption) -> bool:
    """Return whether a finding withholds a pass outside strict mode."""
    if finding.code in _ALWAYS or finding.parameter("withholds") == "pass":
        return True
    if finding.code is Code.BUILT_IN_PROGRAM:
        return finding.parameter("subject") == "other-address"
    return finding.kind is AssumptionKind.GUESS and bool(finding.parameter("reversed_by"))


def as_counterexample(finding: Assumption, **evidence: str) -> Assumption:
    """Return a copy of a finding that withholds a pass, with the ``evidence`` as further parameters."""
    given = {name: value for name, value in evidence.items() if value}
    return finding.with_parameters(**{**dict(finding.parameters), **given, "withholds": "pass"})
