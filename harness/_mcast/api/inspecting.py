"""Provide the diagnosis of host state to the runs that may need it."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from ..engine.common.inspection import HostInspector, inspected_hosts
from ..plan.types.model import Plan
from ..site_tools import load_inspector
lazy from ..analysis.explanation.lab_hosts.passages import Passage
lazy from ..analysis.observations.host_checks import HostChecked


def inspector_for(plan: Plan) -> HostInspector | None:
    """Return the inspector for a lab run, or None if the plan knows the state of all relevant hosts."""
    return load_inspector() if inspected_hosts(plan) else None


class DeferredInspector:
    """An inspector that loads the diagnosis only when it is used, for a test that may never fail."""

    def list_state(self, host: str) -> str:
        """Return the state of the current network namespace."""
        return load_inspector().list_state(host)

    def diagnose(self, file: Path, passages: Sequence[Passage], at_s: float) -> Iterator[HostChecked]:
        """Evaluate a recorded state for each passage through its host."""
        return load_inspector().diagnose(file, passages, at_s)
