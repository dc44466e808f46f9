"""The plans of all bundled scenarios, which each test session builds only once."""

import fcntl
import os
import pickle
from pathlib import Path

from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import files

SCENARIOS = Path(__file__).parents[2] / "scenarios"
_SHARED = Path(__file__).parent / "__pycache__" / "bundled-plans"
"""A line with the ID of the latest xdist session, followed by that session's pickled plans."""


def _build() -> dict[str, Plan]:
    return {plan.name: plan for path in files([SCENARIOS]) for plan in build_all(path)}


def _share(session: str) -> dict[str, Plan]:
    """Build the plans in the first xdist worker that needs them, and load them in the other workers."""
    header = f"{session} {os.getppid()}\n".encode()  # with --testrunuid, sessions can have the same ID
    _SHARED.parent.mkdir(exist_ok=True)
    with _SHARED.open("a+b") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        if file.readline() == header:
            return pickle.load(file)
        plans = _build()
        file.seek(0)
        file.truncate()
        file.write(header + pickle.dumps(plans))
        return plans


_SESSION = os.environ.get("PYTEST_XDIST_TESTRUNUID")
PLANS = _share(_SESSION) if _SESSION else _build()
