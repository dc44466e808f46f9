"""Recognise the nodes and the quorum device that were removed from a cluster's configuration.

Corosync and the HA manager of Proxmox VE keep listing them for some time. Without a configuration in the
input, nothing counts as removed.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ..facts.cluster import ClusterSeen
from ..facts.hosts import CorosyncSettings, QuorumDevice
from ..facts.observation import Fact


class NodeLists:
    """The node lists of all copies of corosync.conf and of all running daemons."""

    def __init__(self, facts: Iterable[Fact]) -> None:
        self._ids: set[str] = set()
        self._names: dict[str, set[str]] = {}
        for config in (fact for fact in facts if isinstance(fact, CorosyncSettings)):
            for key, value in config.settings:
                if key.startswith("node."):
                    node, _, setting = key.removeprefix("node.").rpartition(".")
                    self._ids.add(node)
                    if setting == "name" or (setting == "ring0_addr" and value[0].isalpha()):
                        self._names.setdefault(node, set()).add(_short(value))

    def lacks_id(self, node_id: str) -> bool:
        """Return whether no list contains a node ID. Return False unless every listed node has an ID."""
        return bool(self._ids) and all(map(str.isdecimal, self._ids)) and node_id not in self._ids

    def lacks_name(self, name: str) -> bool:
        """Return whether no list contains a host name. Return False unless every listed node has a name."""
        is_listed = any(_short(name) in names for names in self._names.values())
        return bool(self._ids) and self._names.keys() == self._ids and not is_listed


def _short(name: str) -> str:
    return name.partition(".")[0].lower()


def without_removed(facts: Iterable[Fact], all_facts: Sequence[Fact]) -> tuple[Fact, ...]:
    """Return the facts without the traces of the nodes and the device that ``all_facts`` show as removed."""
    lists = NodeLists(all_facts)
    has_no_device = _has_no_device(all_facts)
    kept: list[Fact] = []
    for fact in facts:
        if isinstance(fact, ClusterSeen):
            removed = {address for address, node_id in fact.left_ids if lists.lacks_id(node_id)}
            # An excerpt of the node list can also lack the nodes that are present.
            if any(map(lists.lacks_id, fact.member_ids)):
                removed = set()
            missing = tuple(name for name in fact.missing if name not in removed)
            kept.append(replace(fact, missing=missing, qdevice=fact.qdevice and not has_no_device))
        elif not (has_no_device and isinstance(fact, QuorumDevice)):
            kept.append(fact)
    return tuple(kept)


def _has_no_device(facts: Sequence[Fact]) -> bool:
    """Return whether no quorum section specifies a device, and the status expects no vote from one."""
    keys = {key for fact in facts if isinstance(fact, CorosyncSettings) for key, _ in fact.settings}
    if "quorum.provider" not in keys or any(key.startswith("quorum.device.") for key in keys):
        return False
    if any(isinstance(fact, QuorumDevice) and fact.votes for fact in facts):
        return False
    views = [fact for fact in facts if isinstance(fact, ClusterSeen) and fact.qdevice]
    return bool(views) and all(view.votes is not None and view.votes == view.expected for view in views)
