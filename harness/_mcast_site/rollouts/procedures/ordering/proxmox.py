"""The rules of /etc/pve and of pvecm, on which the steps for Proxmox VE depend.

They follow dcdb.c, pvecm.pm and ClusterConfig.pm in pve-cluster 9.1, and the chapter on pvecm in its manual.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.text import join_names
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.service_files import CEPH_CONF
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config
from .assessments import assessment_of
from .config_versions import is_newer

_FIREWALL = "pve-firewall"
_DEVICE_FIRST = "Proxmox VE needs the quorum device to be removed before a node joins or leaves"


# --- /etc/pve -----------------------------------------------------------------------------------------------


def can_write(state: SiteState, node: str = "") -> bool:
    """Return whether /etc/pve is writable on a node, or on any node if the name is empty."""
    if state.shows_quorum and state.previous is None:
        return not node or node in state.running
    quorate = assessment_of(state).membership.quorate
    return node in quorate if node else bool(quorate)


def writing_node(state: SiteState) -> str:
    """Return the first node on which /etc/pve is writable, or else the first node."""
    quorate = assessment_of(state).membership.quorate
    for node in state.setting.nodes:
        if node in quorate:
            return node
    return state.setting.nodes[0]


def describe_read_only(state: SiteState, node: str = "") -> str:
    """Return the reason why /etc/pve is not writable on a node, or on any node."""
    if not node:
        return "/etc/pve is read-only, because no node has quorum"
    cause = "the node has no quorum" if node in state.running else "corosync is not running there"
    return f"/etc/pve is read-only on {node}, because {cause}"


def host_file_differs(state: SiteState, goal: SiteState, node: str) -> bool:
    """Return whether a node has another host.fw in ``goal``. That file is in /etc/pve."""
    old, new = state.firewalls.get(node), goal.firewalls.get(node)
    if node not in state.setting.nodes or old == new:
        return False
    had_host_file = old is not None and old.tool == _FIREWALL
    has_host_file = new is not None and new.tool == _FIREWALL
    return had_host_file or has_host_file


def ceph_file_differs(state: SiteState, goal: SiteState) -> bool:
    """Return whether ``goal`` has another ceph.conf in /etc/pve."""
    key = ("", CEPH_CONF)  # The file belongs to no single host.
    return state.setting.is_proxmox and state.service_files.get(key) != goal.service_files.get(key)


def firewalls_to_stop(before: SiteState, after: SiteState, writers: Sequence[str]) -> tuple[str, ...]:
    """Return the nodes whose firewall must stop until some ``writers`` have written the files of ``after``.

    Return no nodes if that does not make /etc/pve writable, or if a node would lose its quorum again when the
    firewall starts, because its watchdog is then armed.
    """
    candidates = []
    for node in before.running:
        firewall = before.firewalls.get(node)
        # A listing does not show which rules would remain.
        if firewall is None or not firewall.replaces_shared:
            candidates.append(node)
    quorate_before = assessment_of(before).membership.quorate
    quorate_after = assessment_of(after).membership.quorate
    cut_off = [node for node in candidates if node not in quorate_before]

    # As few firewalls as possible should stop, so the nodes without quorum are tried first.
    for nodes in (cut_off, candidates):
        unfiltered = replace(before, unfiltered=frozenset(nodes), previous=before)
        quorate_meanwhile = Assessment(unfiltered).membership.quorate
        keeps_quorum = quorate_meanwhile.issubset(quorate_after)
        if keeps_quorum and all(can_write(unfiltered, writer) for writer in writers):
            return tuple(nodes)
    return ()


# --- the shared and the local corosync.conf -----------------------------------------------------------------


def overwrites(shared: ClusterConfig, local: ClusterConfig) -> bool:
    """Return whether pmxcfs replaces a node's own file with the shared one."""
    return not is_newer(local, than=shared)


def has_newer_copies(state: SiteState) -> bool:
    """Return whether a member has a local corosync.conf that is newer than the one in /etc/pve."""
    return any(is_newer(state.files[node], than=state.shared_config) for node in state.members)


def _has_versioned_shared_file(state: SiteState) -> bool:
    """Return whether a site has a corosync.conf in /etc/pve, and whether it specifies a config_version."""
    return state.setting.is_proxmox and bool(state.shared_config.version)


def copy_obstacle(state: SiteState, node: str, config: ClusterConfig) -> str:
    """Return the reason why a node would not keep a local corosync.conf, or an empty string."""
    shared = state.shared_config
    if not _has_versioned_shared_file(state) or node not in state.members:
        return ""
    if is_same_config(config, shared) or not overwrites(shared, config):
        return ""
    return (
        f"Proxmox VE overwrites the local {config.file_name} of {node}, unless its config_version is higher "
        f"than {shared.version}"
    )


def synchronised(state: SiteState) -> SiteState:
    """Return a state in which the nodes that have regained quorum have received the shared corosync.conf."""
    shared = state.shared_config
    if not _has_versioned_shared_file(state):
        return state
    received = {}
    for node in state.running:
        is_behind = is_newer(shared, than=state.files[node])
        if is_behind and can_write(state, node):
            received[node] = shared
    if not received:
        return state
    return replace(state, files={**state.files, **received})


# --- pvecm --------------------------------------------------------------------------------------------------


def must_join(state: SiteState, node: str) -> bool:
    """Return whether a node needs ``pvecm add`` before it can run corosync."""
    return state.setting.is_proxmox and node not in state.members


def join_obstacle(state: SiteState, node: str) -> str:
    """Return the reason why a node cannot join with ``pvecm add``, or an empty string."""
    shared = state.shared_config
    if node not in cluster_nodes(shared):
        return f"/etc/pve/{shared.file_name} does not list {node}; apply {shared.file_name} first"
    if not can_write(state):
        return f"{node} cannot join, because no node has quorum"
    return _DEVICE_FIRST if shared.quorum.device is not None else ""


def uses_tls(config: ClusterConfig) -> bool:
    """Return whether a configuration has a quorum device that needs certificates."""
    if config.quorum.device is None:
        return False
    settings = dict(config.settings)
    return settings.get("quorum.device.net.tls") != "off"


def needs_certificates(old: ClusterConfig, new: ClusterConfig) -> bool:
    """Return whether the nodes need new certificates for the quorum device of ``new``."""
    if not uses_tls(new):
        return False
    if not uses_tls(old):
        return True
    # The certificates are signed by one server, and are issued for the name of the cluster.
    assert old.quorum.device is not None
    assert new.quorum.device is not None
    has_new_server = old.quorum.device.host != new.quorum.device.host
    return has_new_server or old.name != new.name


@dataclass(frozen=True, slots=True, kw_only=True)
class ToolEdits:
    """The changes to /etc/pve/corosync.conf that pvecm must make. Each one raises config_version by one."""

    removes_device: bool = False
    leaving: tuple[str, ...] = ()
    adds_device: bool = False
    is_device_in_the_way: bool = False

    @classmethod
    def between(cls, old: ClusterConfig, new: ClusterConfig) -> ToolEdits:
        """Return the edits that lead from one file to another."""
        if old.program is Program.CMAN:
            return cls()
        old_nodes, new_nodes = cluster_nodes(old), cluster_nodes(new)
        had_device = old.quorum.device is not None
        has_device = new.quorum.device is not None
        # pvecm keeps two_node, with which corosync rejects a quorum device.
        adds_device = needs_certificates(old, new) and not old.two_node
        # A device that needs new certificates is removed and then added again.
        removes_device = had_device and (adds_device or not has_device)
        changes_nodes = old_nodes.keys() != new_nodes.keys()
        return cls(
            removes_device=removes_device,
            leaving=tuple(node for node in old_nodes if node not in new_nodes),
            adds_device=adds_device,
            is_device_in_the_way=changes_nodes and (had_device or has_device),
        )

    @classmethod
    def of(cls, state: SiteState, config: ClusterConfig) -> ToolEdits:
        """Return the edits for a new shared file.

        There are none if the nodes have newer local copies, which pvecm would replace with the older file.
        """
        return cls() if has_newer_copies(state) else cls.between(state.shared_config, config)

    @property
    def count(self) -> int:
        """The number of edits."""
        return int(self.removes_device) + len(self.leaving) + int(self.adds_device)

    def obstacle(self, state: SiteState) -> str:
        """Return the reason why pvecm cannot make the edits in a state, or an empty string."""
        if self.is_device_in_the_way:
            return _DEVICE_FIRST
        if not (self.removes_device or self.adds_device):
            return ""
        absent = [node for node in cluster_nodes(state.shared_config) if not can_write(state, node)]
        if absent:
            return f"pvecm qdevice needs all nodes, including {join_names(absent)}"
        return ""
