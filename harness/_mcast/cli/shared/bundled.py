"""Let a command read the bundled scenarios, schemas and example sites from any working directory."""

import os
import re
import sys
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path
from typing import Any, TextIO

import click

from multicast_harness import shipped

MODELINE_PREFIX = "# yaml-language-server: $schema="


def schema_file(kind: str) -> Path:
    """Return this installation's JSON schema for a scenario, a topology or a profile."""
    return shipped.folder("schema") / f"{kind}.schema.json"


def modeline(kind: str) -> str:
    """Return the comment that points an editor to ``schema_file``."""
    return f"{MODELINE_PREFIX}{schema_file(kind)}"


def find_bundled_copy(path: Path) -> Path | None:
    """Return the bundled copy of a missing path, and report the substitution when the command ends.

    Return None if the path exists or has no bundled copy. Raises UsageError with ``--strict``, and for a
    folder of scenarios, because the bundled scenarios would pass in place of the user's own.
    """
    found = shipped.meant(path)
    if found is None:
        return None
    problem = f"{path} does not exist in the current folder"
    note = f"{problem}; using the bundled copy: {found}"
    context = click.get_current_context(silent=True)
    if context is None:
        _print_last(note)
        return found
    is_suite = path.parts[0] == "scenarios" and found.is_dir()
    if context.params.get("strict") is True or is_suite:
        raise click.UsageError(f"{problem}; to use the bundled copy, specify its full path: {found}")
    context.find_root().call_on_close(partial(_print_last, note))
    if path.parts[0] == "examples":
        _shorten_example_paths(context)
    return found


def _shorten_example_paths(context: click.Context) -> None:
    """Make a running command print the bundled example sites as the user has named them."""
    if context.parent is not None and not isinstance(sys.stdout, _ShortExamplePaths):
        context.find_root().with_resource(redirect_stdout(_ShortExamplePaths(sys.stdout, context)))


class _ShortExamplePaths:
    """A text stream that replaces the folder of the bundled example sites with ``examples``.

    JSON and the values of ``--accept`` keep their full paths, because programs use them to find the files.
    """

    def __init__(self, stream: TextIO, context: click.Context) -> None:
        self._stream = stream
        self._context = context
        self._folder = re.compile(rf"(?<!--accept ){re.escape(str(shipped.folder('examples')))}(?=[/\\])")

    def write(self, text: str) -> int:
        is_json = self._context.params.get("wants_json")
        self._stream.write(text if is_json else self._folder.sub("examples", text))
        return len(text)

    def flush(self) -> None:
        self._stream.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def _print_last(note: str) -> None:
    sys.stdout.flush()
    click.echo(note, err=True)


class InputPath(click.Path):
    """A path argument that falls back to its bundled copy. Never use it for a path that is written."""

    def convert(
        self, value: str | os.PathLike[str], param: click.Parameter | None, ctx: click.Context | None
    ) -> Any:
        """Substitute the bundled copy if necessary, and then validate the path."""
        found = find_bundled_copy(Path(value))
        return super().convert(value if found is None else str(found), param, ctx)
