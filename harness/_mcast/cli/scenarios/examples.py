"""``mcast examples``: list the bundled scenarios by symptom, or copy one with the files that it needs."""

import json
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import click

from _mcast.errors import ExitCode, reporting_write_errors
from _mcast.name_matching import resolve_name
from _mcast.output import OverwriteError, write_output
from _mcast.scenario import topology
from _mcast.scenario.faults import CatalogueEntry, group_by_symptom, read_catalogue
from _mcast.scenario.file_names import scenario_stem
from _mcast.scenario.source import closest
from _mcast.terminal import fit_terminal, wrap
from _mcast.text import count
from multicast_harness import shipped
lazy from _mcast.scenario.loader import load
from ..shared import common
from ..shared.bundled import MODELINE_PREFIX, modeline

_HELP = """List the bundled scenarios by symptom, or copy one to run and edit it.

With WORDs, the command lists only the scenarios whose name, category, title, symptoms, description, sources
or variants contain every word, and adds their titles.

--copy creates the folder NAME, with the scenario, its topology and any configuration files that it was
imported from. Each variant of the copy is a test for pytest. The command never overwrites a file.
It also copies the examples that the guides use, such as python-cluster and boot.

\b
Examples:
  mcast examples
  mcast examples fenced
  mcast examples cisco querier
  mcast examples --copy juniper-ex && pytest juniper-ex
  mcast examples --copy juniper-ex --folder tests
  mcast examples --copy python-cluster
"""
_NEXT_COMMANDS = {
    "incident": "mcast diagnose {0} --no-lab",
    "proxmox-ve": "mcast audit {0}/running",
    "querier": "mcast diagnose {0}/old {0}/omping.txt",
    "rollout": "mcast check-change {0}/running {0}/planned",
    "support-case": "mcast diagnose {0}",
    **dict.fromkeys(("boot", "images"), "mcast run --backend virtual --allow-programs {0}"),
    **dict.fromkeys(
        ("bonds", "congestion", "pacemaker", "spanning-tree"), "pytest --harness-backend virtual {0}"
    ),
}
"""The first command for each example of the guides that plain pytest does not run."""


@click.command(name="examples", help=_HELP)
@click.argument("words", metavar="[WORD]...", nargs=-1)
@click.option(
    "--copy", "name", metavar="NAME", help="Copy this scenario or example. The name can be abbreviated."
)
@common.folder_option(help="Where to create the folder of the copy. The default is the current folder.")
@common.json_option(help="Print the scenarios, or the paths of the copied files, as JSON.")
def command(words: tuple[str, ...], name: str | None, folder: Path | None, wants_json: bool) -> ExitCode:
    """List or copy the bundled scenarios."""
    if name is None and folder is not None:
        raise click.UsageError("--folder requires --copy NAME")
    if name is not None and words:
        raise click.UsageError(
            f'--copy takes one name, so "{words[0]}" is unexpected; use --folder for a path'
        )
    entries = read_catalogue(shipped.folder("scenarios"))
    if name is None:
        return _list(entries, words, wants_json)
    example = _find_example(entries, name)
    destination = (folder or Path()) / example.name
    paths = copy_example(example, destination)
    if wants_json:
        click.echo(json.dumps([str(path) for path in paths], indent=2))
    elif isinstance(example, Path):
        click.echo(f"Copied {count(len(paths), 'file')} to {destination}.")
        command = _NEXT_COMMANDS.get(example.name, "pytest {0}")
        click.echo(f"Next: {command.format(shlex.quote(str(destination)))}")
    else:
        click.echo("\n".join(_describe_copy(example, destination, paths)))
    return ExitCode.PASSED


def _list(entries: Sequence[CatalogueEntry], words: Sequence[str], wants_json: bool) -> ExitCode:
    matching = [entry for entry in entries if _matches(entry, words)]
    if wants_json:
        click.echo(json.dumps([_entry_data(entry) for entry in matching], indent=2))
    elif matching:
        click.echo("\n".join(_describe_matches(matching, is_filtered=bool(words))))
    if not matching:
        click.echo(fit_terminal(_describe_no_match(entries, words), err=True), err=True)
        return ExitCode.NOTHING
    return ExitCode.PASSED


def _searched_text(entry: CatalogueEntry) -> str:
    parts = [entry.path.as_posix(), entry.cause, entry.title, *entry.variant_texts()]
    for key in ("symptom", "about", "source"):
        parts += entry.texts(key)
    return " ".join(parts).casefold()


def _matches(entry: CatalogueEntry, words: Sequence[str]) -> bool:
    text = _searched_text(entry)
    return all(word.casefold() in text for word in words)


def _entry_data(entry: CatalogueEntry) -> dict[str, object]:
    return {
        "name": entry.name,
        "title": entry.title,
        "symptoms": entry.texts("symptom"),
        "category": entry.cause,
        "file": f"scenarios/{entry.path.as_posix()}",
    }


def _describe_matches(entries: Sequence[CatalogueEntry], *, is_filtered: bool) -> Iterator[str]:
    """Yield the lines of the list. The complete list would be too long with titles, so it has only names."""
    width = max(len(entry.name) for entry in entries)
    for symptom, group in group_by_symptom(entries).items():
        yield f"{symptom[0].upper()}{symptom[1:]}:"
        if is_filtered:
            for entry in group:
                yield from wrap(f"  {entry.name:<{width}}  ", entry.title)
        else:
            yield from wrap("  ", ", ".join(entry.name for entry in group))
        yield ""
    total = count(len(entries), "scenario")
    if is_filtered:
        yield f"Found {total}."
    else:
        yield "Examples from the guides:"
        yield from wrap("  ", ", ".join(f"examples/{name}" for name in _guide_examples()))
        yield f"To search these {total} and see their titles: mcast examples WORD"
    yield "To copy one: mcast examples --copy NAME"


def _describe_no_match(entries: Sequence[CatalogueEntry], words: Sequence[str]) -> str:
    """Name the first word that no scenario contains, and suggest another spelling."""
    text = " ".join(map(_searched_text, entries))
    for word in words:
        if word.casefold() not in text:
            known = set(re.findall(r"\w[\w-]+", text))
            hint = closest(word, known, cutoff=0.75) or "; run mcast examples to list all symptoms"
            return f'no bundled scenario mentions "{word}"{hint}'
    return "no bundled scenario mentions all of these words; use fewer words"


def _guide_examples() -> dict[str, Path]:
    folders = sorted(shipped.folder("examples").iterdir())
    return {folder.name: folder for folder in folders if folder.is_dir() and not _is_generated(folder.name)}


def _is_generated(name: str) -> bool:
    return name.startswith(".") or name == "__pycache__"


def _find_example(entries: Sequence[CatalogueEntry], name: str) -> CatalogueEntry | Path:
    """Return the scenario or the folder of a guide's example, for a name or a path that the manual prints."""
    path = Path(name)
    word = scenario_stem(path.name)
    known: dict[str, CatalogueEntry | Path] = {entry.name: entry for entry in entries}
    is_scenario = path.parent.name != "examples" and sum(other.startswith(word) for other in known) == 1
    if not is_scenario:
        known.update(_guide_examples())
    return known[resolve_name(word, known, "example")]


def copy_example(example: CatalogueEntry | Path, destination: Path) -> list[Path]:
    """Copy the files of a scenario or an example into a folder, and return their paths. Raises HostError.

    If the folder has a different file under one of the names, nothing is written.
    """
    sources = _folder_files(example) if isinstance(example, Path) else _source_files(example)
    contents = {destination / name: _copied_content(source) for name, source in sources.items()}
    with reporting_write_errors(destination, option="--folder DIR"):
        _check_existing_files(contents)
        for path, content in contents.items():
            if not path.exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                write_output(path, content, executable=content.startswith(b"#!"))
    return list(contents)


def _check_existing_files(contents: Mapping[Path, bytes]) -> None:
    remedy = "move it away, or choose another place with --folder"
    for path, content in contents.items():
        for parent in path.parents:
            if _is_taken(parent) and not parent.is_dir():
                raise OverwriteError(f"{parent} already exists and is not a folder", remedy)
        is_same = path.is_file() and path.read_bytes() == content
        if _is_taken(path) and not is_same:
            raise OverwriteError(f"{path} already exists and differs from the bundled file", remedy)


def _is_taken(path: Path) -> bool:
    return path.exists() or path.is_symlink()


def _folder_files(folder: Path) -> dict[Path, Path]:
    """Return the files of a guide's example, and the shared conftest.py if the example has Python tests."""
    files = {}
    for path in sorted(folder.rglob("*")):
        relative = path.relative_to(folder)
        if path.is_file() and not any(map(_is_generated, relative.parts)):
            files[relative] = path
    if any(folder.glob("test_*.py")):
        files[Path("conftest.py")] = folder.parent / "conftest.py"
    return files


def _source_files(entry: CatalogueEntry) -> dict[Path, Path]:
    """Return the bundled files of a scenario, keyed by their paths within the copy."""
    scenario = shipped.folder("scenarios") / entry.path
    files = {Path(scenario.name): scenario}
    # A customer case has a dedicated folder, with the configurations whose lines the scenario cites.
    if scenario.parent.name == entry.name:
        for path in sorted(scenario.parent.iterdir()):
            if path.is_file():
                files[Path(path.name)] = path
    for variant in load(scenario).variants:
        use = variant.written.get("topology")
        if use is not None:
            path = topology.find_file(use, scenario)
            files[Path("topologies", path.name)] = path
    return files


def _copied_content(source: Path) -> bytes:
    """Return a file's content. A modeline has a relative path, so it is replaced with one that works."""
    content = source.read_bytes()
    if not content.startswith(MODELINE_PREFIX.encode()):
        return content
    kind = "topology" if source.name.endswith(topology.SUFFIX) else "scenario"
    return modeline(kind).encode() + content[content.index(b"\n") :]


def _describe_copy(entry: CatalogueEntry, destination: Path, paths: Sequence[Path]) -> Iterator[str]:
    argument = shlex.quote(str(destination))
    yield from wrap("", f"Copied {entry.name}: {entry.title}")
    for path in paths:
        yield f"  {path}"
    yield ""
    yield f"Run it in network namespaces:  pytest {argument}"
    yield f"Or simulate it on any host:    pytest {argument} --harness-backend model"
