# The lazy exports of __init__.py, for type checkers and editors.

from _mcast.analysis.explanation.model import Explanation
from _mcast.analysis.observations.model import NodeReset
from _mcast.api.explaining import explain
from _mcast.api.graphs import from_networkx, to_networkx
from _mcast.api.labs import open_lab
from _mcast.api.scenarios import load_scenario, predict, run_scenario, scenario_from_data
from _mcast.api.searching import replay_faults, search_faults
from _mcast.assumptions import Assumption
from _mcast.engine.common.base import Backend
from _mcast.engine.common.programs import ProgramStartError
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.netns.links.wiring import Wiring
from _mcast.engine.runner.backends import register
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import Prediction
from _mcast.errors import ArgumentError, ExitCode, HarnessError, HostError, LabError, ScenarioError
from _mcast.plan.build import build, build_all
from _mcast.plan.live_steps import StepError
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant, load
from _mcast.search.faults.loop import Budget
from _mcast.search.faults.nemesis import Nemesis
from _mcast.search.faults.result import SearchFailure, SearchResult
from _mcast.search.faults.space import Faults
from _mcast.testing.fixture import Lab, LabFailure, MulticastFlow, MulticastState, Node, OutputLine, Program
from _mcast_site.api.auditing import audit
from _mcast_site.api.changes import check_change
from _mcast_site.api.diagnosing import diagnose_case
from _mcast_site.api.fixing import find_fix, verify_fix
from _mcast_site.api.importing import import_configurations
from _mcast_site.api.rehearsing import rehearse
from _mcast_site.api.writing import write_fix
from _mcast_site.case.run import Case
from _mcast_site.changes.change_check.report import ChangeReport
from _mcast_site.changes.planned.folder import UnwritableFixError, WrittenFix
from _mcast_site.model.changes import SiteChange
from _mcast_site.rollouts.rehearsal.result import Rehearsal
from _mcast_site.search.audit.model import AuditResult
from _mcast_site.search.fix.result import FixResult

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
