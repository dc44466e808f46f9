"""Find the firewall and SDN files of Proxmox VE in the input, and report their lines."""

import posixpath
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import PurePosixPath

from _mcast.assumptions import Assumption
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import PROXMOX_FILE, typed_name
from _mcast_site.ingest.configs.linux.proxmox.files import LineProblem, SourceLine
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from ..blame import Culprit
from ..line_diff import Unverified


@dataclass(frozen=True, slots=True)
class ProxmoxFile:
    """A file, with the node that it belongs to. ``kind`` is its standard name, or empty for a guest."""

    member: Member
    kind: str
    node: str


def proxmox_files(site: Site) -> dict[str, ProxmoxFile]:
    """Return the files by the key that pairs their two versions.

    If there are several files of a kind and their nodes are unknown, their folders stand for the nodes.
    """
    matches = []
    for member in (*site.inputs.members, *site.inputs.unparsed):
        match = PROXMOX_FILE.search(typed_name(member))
        if match is not None:
            matches.append((member, match))
    counts = Counter(match["kind"] for _, match in matches)

    files = {}
    for member, match in matches:
        # Two single files may have any names, so they are paired by their kind.
        is_single_file = member.name == site.arguments[0]
        kind_or_name = match["kind"] or match[0]  # The file of a guest has no kind.
        key = kind_or_name if is_single_file else file_key(site, member.name)
        node = match["node"] or member.host
        if not node and counts[match["kind"]] > 1:
            node = posixpath.dirname(key)
        files[key] = ProxmoxFile(member=member, kind=match["kind"] or "", node=node)
    return files


def nearest_files(files: Mapping[str, ProxmoxFile], kind: str, key: str) -> list[str]:
    """Return the keys of the files of a kind that share the most folders with another file."""
    folders = set(PurePosixPath(key).parents)
    shared_folders = {}
    for candidate, file in files.items():
        if file.kind == kind:
            shared_folders[candidate] = len(folders.intersection(PurePosixPath(candidate).parents))
    most = max(shared_folders.values(), default=0)
    return [candidate for candidate, count in shared_folders.items() if count == most]


def culprit_at(source: SourceLine, change: str) -> Culprit:
    """Return a line as the cause of a loss."""
    return Culprit(file=source.file, line=source.line, change=change, text=quote(source.text))


def unverified_at(culprit: Culprit, reason: str) -> Unverified:
    """Return a changed line as unverified."""
    return Unverified(**asdict(culprit), reason=reason)


def changed_problems(
    old: Sequence[LineProblem], new: Sequence[LineProblem], *, is_certain: bool = True
) -> Iterator[Unverified | Assumption]:
    """Yield the lines that are newly invalid, and the invalid lines that are removed or corrected.

    ``is_certain`` is false if another parser may have accepted a line that pve-firewall skips.
    """
    before = Counter(problem.source for problem in old)
    after = Counter(problem.source for problem in new)
    for problem in new:
        if after[problem.source] > before[problem.source]:
            yield unverified_at(culprit_at(problem.source, "added"), str(problem))
    for problem in old:
        if problem.source in after:
            continue
        finding = unverified_at(culprit_at(problem.source, "removed"), f"before the change: {problem}")
        # Removing a line that was skipped anyway changes nothing.
        if is_certain and problem.is_skipped:
            yield finding.out_of_scope()
        else:
            yield finding
