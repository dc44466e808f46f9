"""Read the descriptions of the bundled scenarios, for ``mcast examples`` and the fault catalogue.

Each scenario folder represents one cause of faults. No scenarios are run or evaluated.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from _mcast.scenario.source import Mapping, Node, Scalar, Sequence, entries_of, node_at, read
from .file_names import SUFFIX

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
        return self.path.name.removesuffix(SUFFIX)

    @property
    def title(self) -> str:
        """The scenario's one-line title."""
        return self.texts("scenario")[0]

    def texts(self, key: str) -> tuple[str, ...]:
        """Return the strings under a key whose value is a string or a list of strings."""
        return _texts(self.tree.get(key))

    def variant_texts(self) -> Iterator[str]:
        """Yield the name and the description of each variant."""
        for name, variant in entries_of(self.tree, "variants").items():
            yield name
            yield from _texts(node_at(variant, "about"))

    @property
    def cause(self) -> str:
        """The heading of the fault catalogue section that lists this scenario file."""
        return CAUSES.get(self.folder, self.folder.replace("-", " ").capitalize())


def read_catalogue(folder: Path) -> list[CatalogueEntry]:
    """Read all scenario files under ``folder``, whose subfolders are the causes, in page order."""
    return sorted((_entry(path, folder) for path in folder.glob(f"*/**/*{SUFFIX}")), key=_order)


def group_by_symptom(entries: Iterable[CatalogueEntry]) -> dict[str, list[CatalogueEntry]]:
    """Return the entries that have each symptom. The most common symptoms come first."""
    groups: dict[str, list[CatalogueEntry]] = {}
    for entry in entries:
        for symptom in entry.texts("symptom"):
            groups.setdefault(symptom, []).append(entry)
    return dict(sorted(groups.items(), key=lambda group: -len(group[1])))


def _entry(path: Path, folder: Path) -> CatalogueEntry:
    tree = read(path)
    assert isinstance(tree, Mapping), path
    return CatalogueEntry(path=path.relative_to(folder), tree=tree)


def _order(entry: CatalogueEntry) -> tuple[int, str, str]:
    known = list(CAUSES)
    return known.index(entry.folder) if entry.folder in known else len(known), entry.folder, entry.name


def _texts(node: Node | None) -> tuple[str, ...]:
    match node:
        case Scalar():
            return (" ".join(node.text.split()),)
        case Sequence():
            return tuple(text for item in node.items for text in _texts(item))
        case _:
            return ()
