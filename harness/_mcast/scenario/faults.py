"""Generate the fault catalogue, ``docs/reference/faults.md``, from the descriptions in the scenario files.

Run ``python -m _mcast.scenario.faults [PAGE]`` to write the page. Each scenario folder
represents one cause of faults. The index is built from the symptoms listed in the files, and each file gets
an entry that lists its variants. No scenarios are run or evaluated.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from _mcast.scenario.source import Mapping, Node, Scalar, Sequence, read
from multicast_harness import shipped

CAUSES = {
    "querier-missing": "Missing querier",
    "querier-lost": "Querier failures, elections and timers",
    "two-switches": "Snooping across two switches",
    "switch-settings": "Switch configuration",
    "vlans": "VLANs",
    "linux-bridge": "Linux bridges",
    "open-vswitch": "Open vSwitch",
    "host-firewall": "Host firewalls",
    "hosts": "Host configuration and behaviour",
    "nodes-and-links": "Membership changes and link failures",
    "spanning-tree": "Spanning tree changes",
    "cables": "Faulty or filtered links",
    "size": "Packet size and MTU",
    "addressing": "Group addressing",
    "snooping-off": "Snooping disabled",
    "scale": "Many nodes or groups",
    "probe-tools": "Testing with omping, asmping and mcfirst",
    "customers": "Example customer cases",
    "cluster": "Corosync and Hazelcast clusters",
    "quorum": "Quorum rules and quorum devices",
    "fencing": "Stalled rings and fencing",
}
"""The headings for the folders of ``scenarios/``, in page order. Other folders follow alphabetically."""

_SUFFIX = ".scenario.yaml"
_WIDTH = 108
_SPACE_PLACEHOLDER = "\0"
_INTRODUCTION = """\
# Fault catalogue

This page is generated from the files in `scenarios/`. To change it, edit those files and run `make faults`.

Look up your symptom in the table, then run the scenario that most closely matches your network. `mcast run`
runs the scenario in a lab, and `mcast predict` simulates it without a lab. Both commands accept the paths on
this page from any working directory, and `mcast examples --copy NAME` copies a scenario for you to edit.
All times are given in [scenario time](scenario-reference.md#scenario-time).

Each scenario has several variants. A *fault* variant reproduces the problem, a *fix* variant resolves it,
and a variant with the role `control` is a baseline for comparison. The link above each list of variants
opens the scenario file, which has their exact settings. To run a single variant, pass `FILE::VARIANT`. To run
all fault variants, use `pytest scenarios/ -m fault`.

The behaviour of each vendor's switch is defined by its [profile](platforms.md).
`mcast check FILE` lists the profile values that have not been confirmed by a source.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class CatalogueEntry:
    """A scenario file in the catalogue. ``path`` is relative to ``scenarios/``."""

    path: Path
    tree: Mapping

    @property
    def folder(self) -> str:
        """The top-level folder of the scenario file. Each folder represents one cause of faults."""
        return self.path.parts[0]

    @property
    def name(self) -> str:
        """The file name without its suffix."""
        return self.path.name.removesuffix(_SUFFIX)

    @property
    def title(self) -> str:
        """The scenario's one-line title."""
        return self.texts("scenario")[0]

    def texts(self, key: str) -> tuple[str, ...]:
        """Return the strings under a key whose value is a string or a list of strings."""
        return _texts(self.tree.get(key))

    def variant_texts(self) -> Iterator[str]:
        """Yield the name and the description of each variant."""
        variants = self.tree.get("variants")
        if not isinstance(variants, Mapping):
            return
        for name, variant in variants.entries:
            yield name.text
            yield from _texts(variant.get("about") if isinstance(variant, Mapping) else None)

    @property
    def cause(self) -> str:
        """The heading of the fault catalogue section that lists this scenario file."""
        return CAUSES.get(self.folder, self.folder.replace("-", " ").capitalize())


def read_catalogue(folder: Path) -> list[CatalogueEntry]:
    """Read all scenario files under ``folder``, whose subfolders are the causes, in page order."""
    return sorted((_entry(path, folder) for path in folder.glob(f"*/**/*{_SUFFIX}")), key=_order)


def group_by_symptom(entries: Iterable[CatalogueEntry]) -> dict[str, list[CatalogueEntry]]:
    """Return the entries that have each symptom. The most common symptoms come first."""
    groups: dict[str, list[CatalogueEntry]] = {}
    for entry in entries:
        for symptom in entry.texts("symptom"):
            groups.setdefault(symptom, []).append(entry)
    return dict(sorted(groups.items(), key=lambda group: -len(group[1])))


def render_catalogue(folder: Path) -> str:
    """Render the catalogue of all scenario files under ``folder``, whose subfolders are the causes."""
    entries = read_catalogue(folder)
    return "\n".join((_INTRODUCTION, *_index(entries), *_sections(entries)))


def _entry(path: Path, folder: Path) -> CatalogueEntry:
    tree = read(path)
    assert isinstance(tree, Mapping), path
    return CatalogueEntry(path=path.relative_to(folder), tree=tree)


def _order(entry: CatalogueEntry) -> tuple[int, str, str]:
    known = list(CAUSES)
    return known.index(entry.folder) if entry.folder in known else len(known), entry.folder, entry.name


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
    role, fault, about = (" ".join(_texts(body.get(key))) for key in ("role", "fixes", "about"))
    if fault:
        role = f"fixes `{fault}`"
    description = f": {about.removesuffix('.')}." if about else ""
    return f"`{name}` ({role}){description}"


def _texts(node: Node | None) -> tuple[str, ...]:
    match node:
        case Scalar():
            return (" ".join(node.text.split()),)
        case Sequence():
            return tuple(text for item in node.items for text in _texts(item))
        case _:
            return ()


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


def main(file: Path) -> None:
    """Write the catalogue of the bundled scenarios."""
    file.write_text(render_catalogue(shipped.folder("scenarios")), encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else Path("docs/reference/faults.md"))
