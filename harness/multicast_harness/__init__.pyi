# The lazy exports of __init__.py, for type checkers and editors.

from multicast_harness._internal.analysis.explanation.model import Explanation
from multicast_harness._internal.analysis.observations.model import NodeReset
from multicast_harness._internal.api.auditing import audit
from multicast_harness._internal.api.changes import check_change
from multicast_harness._internal.api.diagnosing import diagnose_case
from multicast_harness._internal.api.explaining import explain
from multicast_harness._internal.api.fixing import find_fix, verify_fix
from multicast_harness._internal.api.graphs import from_networkx, to_networkx
from multicast_harness._internal.api.importing import import_configurations
from multicast_harness._internal.api.labs import open_lab
from multicast_harness._internal.api.rehearsing import rehearse
from multicast_harness._internal.api.scenarios import load_scenario, predict, run_scenario, scenario_from_data
from multicast_harness._internal.api.searching import replay_faults, search_faults
from multicast_harness._internal.api.writing import write_fix
from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.case.run import Case
from multicast_harness._internal.changes.change_check.report import ChangeReport
from multicast_harness._internal.changes.planned.folder import UnwritableFixError, WrittenFix
from multicast_harness._internal.engine.common.base import Backend
from multicast_harness._internal.engine.common.programs import ProgramStartError
from multicast_harness._internal.engine.netns import NetnsBackend
from multicast_harness._internal.engine.netns.links.wiring import Wiring
from multicast_harness._internal.engine.runner.backends import register
from multicast_harness._internal.engine.runner.outcome import Outcome
from multicast_harness._internal.engine.runner.predict import Prediction
from multicast_harness._internal.errors import (
    ArgumentError,
    ExitCode,
    HarnessError,
    HostError,
    LabError,
    ScenarioError,
)
from multicast_harness._internal.plan.build import build, build_all
from multicast_harness._internal.plan.live_steps import StepError
from multicast_harness._internal.plan.types.model import Plan
from multicast_harness._internal.rollouts.rehearsal.result import Rehearsal
from multicast_harness._internal.scenario.loader import LoadedVariant, load
from multicast_harness._internal.search.audit.model import AuditResult
from multicast_harness._internal.search.faults.loop import Budget
from multicast_harness._internal.search.faults.nemesis import Nemesis
from multicast_harness._internal.search.faults.result import SearchFailure, SearchResult
from multicast_harness._internal.search.faults.space import Faults
from multicast_harness._internal.search.fix.result import FixResult
from multicast_harness._internal.site.changes import SiteChange
from multicast_harness._internal.testing.fixture import (
    Lab,
    LabFailure,
    MulticastFlow,
    MulticastState,
    Node,
    OutputLine,
    Program,
)

__version__: str
__all__ = [
    "ArgumentError",
    "Assumption",
    "AuditResult",
    "Backend",
    "Budget",
    "Case",
    "ChangeReport",
    "ExitCode",
    "Explanation",
    "Faults",
    "FixResult",
    "HarnessError",
    "HostError",
    "Lab",
    "LabError",
    "LabFailure",
    "LoadedVariant",
    "MulticastFlow",
    "MulticastState",
    "Nemesis",
    "NetnsBackend",
    "Node",
    "NodeReset",
    "Outcome",
    "OutputLine",
    "Plan",
    "Prediction",
    "Program",
    "ProgramStartError",
    "Rehearsal",
    "ScenarioError",
    "SearchFailure",
    "SearchResult",
    "SiteChange",
    "StepError",
    "UnwritableFixError",
    "Wiring",
    "WrittenFix",
    "audit",
    "build",
    "build_all",
    "check_change",
    "diagnose_case",
    "explain",
    "find_fix",
    "from_networkx",
    "import_configurations",
    "load",
    "load_scenario",
    "open_lab",
    "predict",
    "register",
    "rehearse",
    "replay_faults",
    "run_scenario",
    "scenario_from_data",
    "search_faults",
    "to_networkx",
    "verify_fix",
    "write_fix",
]
