"""The input of ``mcast fix`` and ``mcast audit``: a scenario, or configuration files to import."""

import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import click

from _mcast.assumptions import Assumption
from _mcast.engine.runner.folder import DEFAULT_PARENT
from _mcast.errors import ScenarioError
from _mcast.output import write_output
from _mcast.scenario import source
from _mcast.scenario.file_names import SUFFIX, SUFFIXES, find_in_folder
from _mcast_site.site_options import FLAGS, NO_OPTIONS, SiteOptions
lazy from .importing import import_argument_files

_FOLDER_PREFIX = "mcast-fix-"
_LABEL = "imported scenario"


@contextmanager
def scenario_argument(files: tuple[str, ...], options: SiteOptions = NO_OPTIONS) -> Iterator[str]:
    """Provide the scenario that a command works on, as a ``FILE[::VARIANT]`` string.

    If the arguments are configuration files, they are first imported into a temporary scenario file.
    """
    if len(files) == 1 and _is_scenario(files[0]):
        if options.specified:
            option = FLAGS[options.specified[0]]
            raise click.UsageError(f"{option} applies only to configuration files, not to a scenario")
        yield files[0]
        return
    with tempfile.TemporaryDirectory(prefix=_FOLDER_PREFIX) as folder:
        path = Path(folder, f"imported{SUFFIX}")
        write_output(path, import_argument_files(files, options))
        try:
            yield str(path)
        except ScenarioError as error:
            # The positions are also those in the output of "mcast import", which the user can open.
            problems = (
                replace(problem, file=Path(_LABEL)) if problem.file == path else problem
                for problem in error.problems
            )
            raise ScenarioError(tuple(problems)) from error


def without_temporary_paths(assumptions: Iterable[Assumption]) -> tuple[Assumption, ...]:
    """Return the distinct assumptions, with a generic label in place of the temporary scenario file.

    The user cannot open the temporary file, so its path would not be useful.
    """
    labelled = []
    for assumption in assumptions:
        is_temporary = Path(assumption.file).parent.name.startswith(_FOLDER_PREFIX)
        labelled.append(replace(assumption, file=_LABEL, line=0) if is_temporary else assumption)
    return tuple(dict.fromkeys(labelled))


def _is_scenario(name: str) -> bool:
    path = Path(name)
    if path.is_dir():
        # An audit of the current folder leaves its scenarios there, with the run folders.
        found = (file.relative_to(path) for file in find_in_folder(path))
        return any(DEFAULT_PARENT.name not in file.parts for file in found)
    if name.endswith(SUFFIXES) or (name != "-" and not path.is_file()):
        return True
    try:
        tree = source.read(path)
    except ScenarioError:
        return path.suffix in {".yaml", ".yml"}
    return isinstance(tree, source.Mapping) and any(map(tree.get, ("scenario", "expect", "traffic")))
