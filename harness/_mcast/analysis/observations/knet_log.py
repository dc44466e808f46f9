"""The state of each cluster node's kronosnet links and its data MTU over time."""

from bisect import bisect_right
from collections.abc import Iterable

from .model import ClusterLink, ClusterMtu, ToolRecord


class KnetLog:
    """An index of the kronosnet records of all clusters in a run."""

    def __init__(self, records: Iterable[ToolRecord]) -> None:
        self.records = tuple(record for record in records if isinstance(record, ClusterLink | ClusterMtu))
        """The link and MTU records, in their original order."""
        self._links: dict[tuple[int, str, str, int], list[ClusterLink]] = {}
        self._sizes: dict[tuple[int, str], list[ClusterLink | ClusterMtu]] = {}
        for record in self.records:
            if isinstance(record, ClusterLink):
                self._links.setdefault((record.tool, record.host, record.peer, record.link), []).append(
                    record
                )
            if isinstance(record, ClusterMtu) or record.up:
                self._sizes.setdefault((record.tool, record.host), []).append(record)

    def has_links(self, cluster: int) -> bool:
        """Return whether any node of a cluster has recorded the state of a link."""
        return any(key[0] == cluster for key in self._links)

    def link_changes(
        self, cluster: int, node: str, peer: str, link: int, until_s: float
    ) -> list[ClusterLink]:
        """Return the changes to a node's view of one link, up to and including ``until_s``."""
        changes = self._links.get((cluster, node, peer, link), [])
        return changes[: bisect_right(changes, until_s, key=lambda change: change.at_s)]

    def is_up(self, cluster: int, node: str, peer: str, link: int, at_s: float) -> bool:
        """Return whether a node considers a link to a peer to be up."""
        changes = self.link_changes(cluster, node, peer, link, at_s)
        return bool(changes) and changes[-1].up

    def data_mtu(self, cluster: int, node: str, at_s: float) -> int | None:
        """Return a node's data MTU, or None if it uses the minimum because a link has just come up."""
        changes = self._sizes.get((cluster, node), [])
        index = bisect_right(changes, at_s, key=lambda change: change.at_s)
        last = changes[index - 1] if index else None
        return last.size if isinstance(last, ClusterMtu) else None
