# The lazy exports of __init__.py, for type checkers and editors.

from multicast_harness.engine.common.base import Backend
from multicast_harness.engine.netns import NetnsBackend
from multicast_harness.engine.netns.links.wiring import Wiring
from multicast_harness.engine.runner.backends import register
from multicast_harness.engine.runner.outcome import Outcome
from multicast_harness.engine.runner.predict import predict
from multicast_harness.errors import ExitCode, HarnessError, HostError, LabError, ScenarioError
from multicast_harness.plan.build import build, build_all
from multicast_harness.plan.types.model import Plan
from multicast_harness.scenario.loader import load

__version__: str
__all__ = [
    "Backend",
    "ExitCode",
    "HarnessError",
    "HostError",
    "LabError",
    "NetnsBackend",
    "Outcome",
    "Plan",
    "ScenarioError",
    "Wiring",
    "build",
    "build_all",
    "load",
    "predict",
    "register",
]
