"""The names of scenario files. Every pytest run loads this module, so it must stay small."""

from collections.abc import Iterator
from pathlib import Path

SUFFIX = ".scenario.yaml"
"""The suffix of the scenario files that the harness writes."""
SUFFIXES = (SUFFIX, ".scenario.yml")
"""The suffixes by which the harness recognises scenario files."""
RUN_COPY = "scenario-as-run.yaml"
"""The copy of a scenario in its run folder, which must not be collected."""
YAML_SUFFIXES = (".yaml", ".yml")


def scenario_stem(name: str) -> str:
    """Return a file name without its scenario suffix."""
    for suffix in SUFFIXES:
        if name.endswith(suffix):
            return name.removesuffix(suffix)
    return name


def find_in_folder(folder: Path) -> Iterator[Path]:
    """Yield the paths in a folder and its subfolders that are named like scenario files."""
    for path in folder.rglob("*.scenario.*"):
        if path.name.endswith(SUFFIXES):
            yield path
