"""Generate the index and the entries of docs/reference/faults.md from the scenario files."""

import re
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path

from _mcast.scenario.faults import CatalogueEntry, group_by_symptom, read_catalogue
from _mcast.scenario.source import Mapping, Node, Scalar

SCENARIOS = Path(__file__).resolve().parents[2] / "scenarios"
_WIDTH = 108
_SPACE_PLACEHOLDER = "\0"


def render(folder: Path = SCENARIOS) -> dict[str, str]:
    """Return the generated parts of the page, for a folder whose subfolders are the causes."""
    entries = read_catalogue(folder)
    return {"symptoms": "\n".join(_index(entries)), "scenarios": "\n".join(_sections(entries))}


def _index(entries: list[CatalogueEntry]) -> Iterator[str]:
    """Yield the index table, with a row per symptom and cause. The most common symptoms come first."""
    yield "| Symptom | Category | Scenarios |"
    yield "|---|---|---|"
    for symptom, matching in group_by_symptom(entries).items():
        label = symptom
        for cause in dict.fromkeys(entry.cause for entry in matching):
            links = ", ".join(f"[{entry.name}](#{entry.name})" for entry in matching if entry.cause == cause)
            yield f"| {label} | {cause} | {links} |"
            label = ""
    yield ""


def _sections(entries: list[CatalogueEntry]) -> Iterator[str]:
    for cause in dict.fromkeys(entry.cause for entry in entries):
        yield f"## {cause}\n"
        for entry in entries:
            if entry.cause == cause:
                yield from _lines(entry)


def _lines(entry: CatalogueEntry) -> Iterator[str]:
    """Yield the Markdown lines for one scenario in the fault catalogue.

    The lines give the title, description, run command, variants and sources. The symptoms are in the index.
    """
    yield f"### {entry.name}\n"
    yield _wrapped(" ".join((f"**{entry.title}.**", *entry.texts("about")))) + "\n"
    yield f"    mcast run scenarios/{entry.path}\n"
    variants = entry.tree.get("variants")
    if isinstance(variants, Mapping):
        heading = f"[Variants](../../scenarios/{entry.path.as_posix()})"
        yield from _bullet_list(heading, (_variant(key.text, body) for key, body in variants.entries))
    yield from _bullet_list("Sources", entry.texts("source"))


def _bullet_list(heading: str, items: Iterable[str]) -> Iterator[str]:
    yield f"{heading}:\n"
    for item in items:
        yield _wrapped(item, "- ")
    yield ""


def _variant(name: str, body: Node) -> str:
    """Format a variant's name, role and description."""
    assert isinstance(body, Mapping), name
    role, fault, about = (_text(body.get(key)) for key in ("role", "fixes", "about"))
    if fault:
        role = f"fixes `{fault}`"
    description = f": {about.removesuffix('.')}." if about else ""
    return f"`{name}` ({role}){description}"


def _text(node: Node | None) -> str:
    return " ".join(node.text.split()) if isinstance(node, Scalar) else ""


def _wrapped(text: str, bullet: str = "") -> str:
    """Wrap text without breaking inline code spans."""
    protected = re.sub("`[^`]*`", lambda code: code[0].replace(" ", _SPACE_PLACEHOLDER), text)
    filled = textwrap.fill(
        protected,
        width=_WIDTH,
        initial_indent=bullet,
        subsequent_indent=" " * len(bullet),
        break_long_words=False,
        break_on_hyphens=False,
    )
    return filled.replace(_SPACE_PLACEHOLDER, " ")
