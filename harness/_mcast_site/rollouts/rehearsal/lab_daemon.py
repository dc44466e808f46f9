"""Interpret the results of the lab's corosync, which may be newer than that of the site."""

from itertools import combinations

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast_site.changes.needs.cluster_versions import has_redundant_ring
from _mcast_site.changes.needs.state import SiteState


def has_hidden_split(state: SiteState) -> bool:
    """Return whether two running nodes reject each other's packets on the site, but not in a lab.

    The prediction decides in such a state, because a lab runs the files of corosync 2 and cman unencrypted.
    """
    for first, second in combinations(state.running.values(), 2):
        is_translated = min(first.major_version, second.major_version) < CURRENT_VERSION
        if is_translated and _unenforced_settings(first) != _unenforced_settings(second):
            return True
    return False


def describe_missing_ring(state: SiteState) -> str:
    """Return a clause for the verdict of a failure that a second ring may prevent, or an empty string."""
    if any(map(has_redundant_ring, state.running.values())):
        return "this result ignores ring 1, because the installed corosync has no redundant ring protocol"
    return ""


def _unenforced_settings(config: ClusterConfig) -> tuple[str, str, str]:
    """Return the settings that must match, and that the translated file does not enforce."""
    # Only cman compares the names of the clusters.
    cluster_name = config.name if config.program is Program.CMAN else ""
    return config.knet.cipher, config.knet.hash, cluster_name
