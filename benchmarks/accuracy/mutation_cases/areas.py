"""The modules that can be mutated, and the tests that should detect their mutants."""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import product
from pathlib import Path

from multicast_harness.shipped import PRIVATE_PACKAGES
from support import REPOSITORY

SOURCE = REPOSITORY / "harness"
_WITHOUT_DECISIONS = ("__init__", "causes", "conclusions", "phrases")


@dataclass(frozen=True, slots=True, kw_only=True)
class Topic:
    """Folders or modules below a private package, and glob patterns for their tests."""

    sources: tuple[str, ...]
    tests: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Area:
    """Topics that share a score. ``selection`` contains the pytest options that select among their tests."""

    topics: tuple[Topic, ...]
    selection: tuple[str, ...]

    def find_modules(self) -> list[str]:
        """Return the import paths of all modules."""
        return find_modules(source for topic in self.topics for source in topic.sources)

    def find_tests(self, modules: Iterable[str]) -> list[Path]:
        """Return the test files and folders of the topics that contain one of the modules."""
        wanted = set(modules)
        tests = set()
        for topic in self.topics:
            if wanted.isdisjoint(find_modules(topic.sources)):
                continue
            for pattern in topic.tests:
                tests.update(REPOSITORY.glob(pattern))
        return sorted(tests)


_VERDICTS = Topic(
    sources=("verdict", "analysis/verdicts"),
    tests=(
        "tests/unit/analysis/verdicts",
        "tests/unit/test_exemptions.py",
        "tests/unit/test_verdict.py",
        "tests/unit/engine/runner/test_retry_limits.py",
        "tests/unit/plan/test_programs_in_scenarios.py",
        "tests/model/clusters",
        "tests/model/networks/test_bonds_predicted.py",
        "tests/model/networks/test_competing_senders.py",
        "tests/model/networks/test_neighbour_resolution.py",
        "tests/model/networks/test_router_memberships.py",
        "tests/model/review/test_accept_entries.py",
        "tests/model/simulator/test_nondeterministic_outcomes.py",
        "tests/model/traffic/test_discovery_and_patterns.py",
        "tests/model/traffic/test_reassembly_predicted.py",
        "tests/model/vendors/test_deciding_defaults.py",
        "tests/model/vendors/test_vendor_defaults.py",
    ),
)
_REVIEW = Topic(
    sources=(
        "review",
        "plan/controls",
        "plan/control_scope",
        "plan/fix_changes",
        "plan/fix_difference",
        "plan/replaced_values",
        "plan/symptoms",
        "plan/traffic_changes",
    ),
    tests=(
        "tests/unit/review",
        "tests/unit/plan/test_*control*.py",
        "tests/unit/plan/test_*fix*.py",
        "tests/model/review",
    ),
)
_SNOOPING = Topic(
    sources=(
        "net/protocols/snooping",
        "net/protocols/learning",
        "net/protocols/membership",
        "net/protocols/querier",
    ),
    tests=("tests/unit/net/protocols/test_*.py",),
)
_BOOT_CHECK = Topic(
    sources=("rollouts/boot_check",),
    tests=("tests/unit/rollouts/boot_check", "tests/model/changes/test_boot_*.py"),
)
_COMMAND_TRACE = Topic(
    sources=(
        "rollouts/boot_check/command_trace",
        "model/scripts/file_commands",
        "model/scripts/shell_syntax",
    ),
    tests=("tests/unit/rollouts/boot_check", "tests/unit/model/test_script_commands.py"),
)
_NEEDS = Topic(
    sources=("changes/needs",),
    tests=("tests/unit/changes/needs", "tests/unit/changes/change_check"),
)
AREAS = {
    "verdicts": Area(topics=(_VERDICTS,), selection=("-m", "not (slow or lab)")),
    "simulator": Area(topics=(_REVIEW, _SNOOPING), selection=("--part=quick",)),
    "scripts": Area(topics=(_COMMAND_TRACE,), selection=("-m", "not lab")),
    "sites": Area(topics=(_BOOT_CHECK, _NEEDS), selection=("-m", "not lab")),
}


def find_modules(paths: Iterable[str]) -> list[str]:
    """Return the import paths of the modules in folders or files of either package. ``.py`` is optional."""
    modules = set()
    for path, package in product(paths, PRIVATE_PACKAGES):
        location = SOURCE / package / path
        files = location.rglob("*.py") if location.is_dir() else [location.with_suffix(".py")]
        for file in files:
            if file.exists() and file.stem not in _WITHOUT_DECISIONS:
                modules.add(".".join(file.relative_to(SOURCE).with_suffix("").parts))
    return sorted(modules)


def module_path(module: str) -> str:
    """Return the file of a module, relative to ``SOURCE``."""
    return module.replace(".", "/") + ".py"


def select(targets: list[str]) -> tuple[Area, list[str]]:
    """Return the area and the modules that the names of areas and the paths select.

    Raise ValueError if a target selects no module, or if no single area contains all modules.
    """
    modules = set()
    for target in targets:
        found = AREAS[target].find_modules() if target in AREAS else find_modules([target])
        if not found:
            raise ValueError(f"{target} is neither an area ({', '.join(AREAS)}) nor a path in a package")
        modules.update(found)
    for area in AREAS.values():
        if modules.issubset(area.find_modules()):
            return area, sorted(modules)
    raise ValueError(f"no single area contains {' and '.join(targets)}; see mutation_cases/areas.py")
