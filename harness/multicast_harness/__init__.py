"""A network simulator and pytest harness for multicast and cluster faults.

The names in ``__all__`` are the public API. They are imported on first use, because every command and every
lab process imports this package.
"""

__version__ = "0.15.0"

_EXPORTED_FROM = {
    "_mcast.analysis.explanation.model": ("Explanation",),
    "_mcast.analysis.observations.model": ("NodeReset",),
    "_mcast.api.explaining": ("explain",),
    "_mcast.api.graphs": ("from_networkx", "to_networkx"),
    "_mcast.api.labs": ("open_lab",),
    "_mcast.api.scenarios": ("load_scenario", "predict", "run_scenario", "scenario_from_data"),
    "_mcast.api.searching": ("replay_faults", "search_faults"),
    "_mcast.assumptions": ("Assumption",),
    "_mcast.engine.common.base": ("Backend",),
    "_mcast.engine.common.programs": ("ProgramStartError",),
    "_mcast.engine.netns": ("NetnsBackend",),
    "_mcast.engine.netns.links.wiring": ("Wiring",),
    "_mcast.engine.runner.backends": ("register",),
    "_mcast.engine.runner.outcome": ("Outcome",),
    "_mcast.engine.runner.predict": ("Prediction",),
    "_mcast.errors": ("ArgumentError", "ExitCode", "HarnessError", "HostError", "LabError", "ScenarioError"),
    "_mcast.plan.build": ("build", "build_all"),
    "_mcast.plan.live_steps": ("StepError",),
    "_mcast.plan.types.model": ("Plan",),
    "_mcast.scenario.loader": ("LoadedVariant", "load"),
    "_mcast.search.faults.loop": ("Budget",),
    "_mcast.search.faults.nemesis": ("Nemesis",),
    "_mcast.search.faults.result": ("SearchFailure", "SearchResult"),
    "_mcast.search.faults.space": ("Faults",),
    "_mcast.testing.fixture": (
        "Lab",
        "LabFailure",
        "MulticastFlow",
        "MulticastState",
        "Node",
        "OutputLine",
        "Program",
    ),
    "_mcast_site.api.auditing": ("audit",),
    "_mcast_site.api.changes": ("check_change",),
    "_mcast_site.api.diagnosing": ("diagnose_case",),
    "_mcast_site.api.fixing": ("find_fix", "verify_fix"),
    "_mcast_site.api.importing": ("import_configurations",),
    "_mcast_site.api.rehearsing": ("rehearse",),
    "_mcast_site.api.writing": ("write_fix",),
    "_mcast_site.case.run": ("Case",),
    "_mcast_site.changes.change_check.report": ("ChangeReport",),
    "_mcast_site.changes.planned.folder": ("UnwritableFixError", "WrittenFix"),
    "_mcast_site.model.changes": ("SiteChange",),
    "_mcast_site.rollouts.rehearsal.result": ("Rehearsal",),
    "_mcast_site.search.audit.model": ("AuditResult",),
    "_mcast_site.search.fix.result": ("FixResult",),
}

__all__ = [name for names in _EXPORTED_FROM.values() for name in names]


def __getattr__(name: str) -> object:
    from importlib import import_module  # noqa: PLC0415

    for module, names in _EXPORTED_FROM.items():
        if name in names:
            return getattr(import_module(module), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
