"""Find the changes of corosync's node list whose effect the needs show."""

from collections.abc import Sequence

from _mcast.config.cluster import ClusterConfig, Transport
from _mcast_site.ingest.configs.linux.cluster import clause_key
from ..line_diff import SettingChange
from ..needs_check import NeedsCheck

_NODE_LIST_KEYS = ("ring", "name", "nodeid", "{")


def node_list_lines(check: NeedsCheck, cluster_lines: Sequence[SettingChange]) -> set[tuple[str, int]]:
    """Return the changed lines that add or remove a node or a link, or that set an address."""
    old, new = check.old.config, check.new.config
    if _renumbers_node(old, new):
        return set()  # The needs do not show the effect of another node ID.
    old_links = {str(link.number) for link in old.knet.links}
    new_links = {str(link.number) for link in new.knet.links}
    added_or_removed_links = old_links ^ new_links
    # If every node has one vote, a changed quorum_votes line only comes or goes with its node.
    votes = {node.votes for node in (*old.nodes, *new.nodes)}
    has_single_votes = votes == {1}

    lines = set()
    for change in cluster_lines:
        clause = change.setting.clause
        section, key = clause_key(clause)
        if section == "totem.interface":
            # The context of a line in an interface section contains the number of its link.
            is_covered = any(number in clause.context for number in added_or_removed_links)
        elif section == "nodelist.node" and key == "quorum_votes":
            is_covered = has_single_votes
        elif section == "nodelist.node":
            is_covered = key.startswith(_NODE_LIST_KEYS)
        elif (section, key) == ("quorum", "two_node"):
            is_covered = len(old.nodes) != len(new.nodes) and new.two_node == (len(new.nodes) == 2)
        elif (section, key) == ("totem", "transport"):
            is_covered = check.evaluates_node_list and new.transport is Transport.KNET
        else:
            is_covered = False
        if is_covered:
            lines.add((change.setting.file, change.setting.line.number))
    return lines


def _renumbers_node(old: ClusterConfig, new: ClusterConfig) -> bool:
    old_ids = {node.name: node.node_id for node in old.nodes}
    new_ids = {node.name: node.node_id for node in new.nodes}
    return any(old_ids[name] != new_ids[name] for name in old_ids.keys() & new_ids.keys())
