"""A network simulator and pytest harness for multicast and cluster faults.

The names in ``__all__`` are the public API. They are imported on first use, because every command and every
lab process imports this package.
"""

__version__ = "0.14.0"

_EXPORTED_FROM = {
    "api.auditing": ("audit",),
    "api.changes": ("check_change",),
    "api.diagnosing": ("diagnose_case",),
    "api.explaining": ("explain",),
    "api.rehearsing": ("rehearse",),
    "api.fixing": ("find_fix", "verify_fix"),
    "api.graphs": ("from_networkx", "to_networkx"),
    "api.importing": ("import_configurations",),
    "api.labs": ("open_lab",),
    "api.scenarios": ("load_scenario", "predict", "run_scenario", "scenario_from_data"),
    "api.searching": ("replay_faults", "search_faults"),
    "api.writing": ("write_fix",),
    "analysis.explanation.model": ("Explanation",),
    "analysis.observations.model": ("NodeReset",),
    "assumptions": ("Assumption",),
    "engine.common.programs": ("ProgramStartError",),
    "engine.common.base": ("Backend",),
    "engine.netns": ("NetnsBackend",),
    "engine.netns.links.wiring": ("Wiring",),
    "engine.runner.backends": ("register",),
    "engine.runner.outcome": ("Outcome",),
    "engine.runner.predict": ("Prediction",),
    "errors": ("ArgumentError", "ExitCode", "HarnessError", "HostError", "LabError", "ScenarioError"),
    "plan.build": ("build", "build_all"),
    "plan.live_steps": ("StepError",),
    "plan.types.model": ("Plan",),
    "scenario.loader": ("LoadedVariant", "load"),
    "site.changes": ("SiteChange",),
    "search.audit.model": ("AuditResult",),
    "case.run": ("Case",),
    "testing.fixture": (
        "Lab",
        "LabFailure",
        "MulticastFlow",
        "MulticastState",
        "Node",
        "OutputLine",
        "Program",
    ),
    "search.fix.result": ("FixResult",),
    "changes.planned.folder": ("UnwritableFixError", "WrittenFix"),
    "rollouts.rehearsal.result": ("Rehearsal",),
    "changes.change_check.report": ("ChangeReport",),
    "search.faults.loop": ("Budget",),
    "search.faults.nemesis": ("Nemesis",),
    "search.faults.result": ("SearchFailure", "SearchResult"),
    "search.faults.space": ("Faults",),
}

__all__ = [name for names in _EXPORTED_FROM.values() for name in names]


def __getattr__(name: str) -> object:
    from importlib import import_module  # noqa: PLC0415

    for module, names in _EXPORTED_FROM.items():
        if name in names:
            return getattr(import_module(f"{__name__}._internal.{module}"), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
