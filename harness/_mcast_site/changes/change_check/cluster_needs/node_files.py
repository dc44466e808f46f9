"""Compare the files of a new node with those of its peers, and find the files of a node that leaves."""

from collections.abc import Collection, Iterator

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.inert_files import is_inert
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.unrelated_files import places_of
from ..inputs.unrelated_changes import Entry, all_entries, is_same
from ..line_diff import Unverified
from ..needs_check import NeedsCheck

_SHARED_FOLDER = "/etc/pve/"


class NodeFiles:
    """The files, keys and links of the nodes of a site, including those that are set aside as unrelated."""

    def __init__(self, site: Site) -> None:
        places, entries = places_of(site.inputs), all_entries(site)
        owners = {places[each.name].root: each.host for each in entries if each.host and each.name in places}
        self._by_path: dict[str, dict[str, Entry]] = {}
        for entry in entries:
            if place := places.get(entry.name):
                self._by_path.setdefault(place.path, {})[owners.get(place.root, "")] = entry
            elif isinstance(entry, Member) and etc_path(entry):
                self._by_path.setdefault(etc_path(entry), {})[entry.host] = entry

    def _common_files(self, peers: Collection[str]) -> Iterator[tuple[str, Entry]]:
        """Yield the path and one copy of each file on which the peers that have it agree."""
        for path, by_node in self._by_path.items():
            copies = [entry for node, entry in by_node.items() if node in peers]
            # A single file may contain the identity of its node, unless the whole cluster shares it.
            is_common = len(copies) > (0 if path.startswith(_SHARED_FOLDER) else 1)
            if is_common and all(_is_copy(copies[0], other) for other in copies[1:]):
                yield path, copies[0]

    def copies(self, node: str, peers: Collection[str]) -> Iterator[str]:
        """Yield the names of the files of a node that equal those of its peers."""
        for path, common in self._common_files(peers):
            if (own := self._by_path[path].get(node)) and _is_copy(common, own):
                yield own.name

    def missing(self, node: str, peers: Collection[str]) -> Iterator[Unverified]:
        """Yield a doubt for each file that a node lacks, although all its peers have the same copy."""
        for path, common in self._common_files(peers):
            owners = self._by_path[path].keys()
            is_needed = not (path.startswith(_SHARED_FOLDER) or is_inert(path))
            if is_needed and node not in owners and owners >= set(peers):
                yield Unverified(file=common.name, reason=f"{node} lacks this file, which all its peers have")

    def private(self, node: str) -> Iterator[str]:
        """Yield the names of the files of a node outside the folder that the cluster shares."""
        for path, by_node in self._by_path.items():
            if node in by_node and not path.startswith(_SHARED_FOLDER):
                yield by_node[node].name


def files_of_leaving_nodes(needs: NeedsCheck, old: Site) -> set[str]:
    """Return the files of the nodes that leave the cluster, unless they may be the only copy of a setting."""
    leaving = needs.old.running.keys() - needs.new.running.keys()
    names = set()
    for file in old.files:
        is_shared = etc_path(file.member).startswith(_SHARED_FOLDER) and file.cluster is None
        if file.member.host in leaving and not is_shared:
            names.add(str(file.path))
    for node in leaving:
        files = NodeFiles(old)
        names.update(files.private(node), files.copies(node, needs.new.running))
    return names


def _is_copy(first: Entry, second: Entry) -> bool:
    is_known = isinstance(first, Member) or first.content is not None or bool(first.link_target)
    return is_known and is_same(first, second)
