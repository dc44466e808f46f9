"""Recognise the changes of ceph.conf that the needs cover: other monitors, and another cluster network."""

from collections.abc import Sequence

from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files, is_ceph_file
from _mcast_site.ingest.configs.linux.ceph import network_digest
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.model.ceph import CephConfig, Network
from ..needs_check import NeedsCheck


def evaluated_ceph_files(needs: NeedsCheck, old_site: Site, new_site: Site) -> set[str]:
    """Return the copies of ceph.conf, or nothing if they have a change that the needs do not decide."""
    old, new = old_site.ceph, new_site.ceph
    if old is None or new is None or old == new or new.assumptions:
        return set()
    files = list(filter(is_ceph_file, (*all_files(old_site.inputs), *all_files(new_site.inputs))))
    monitors = needs.after.needs.get("ceph-monitors")
    if len(set(map(_other_settings, files))) > 1 or monitors is None or monitors.health is not Health.HEALTHY:
        return set()
    if _keeps_monitor_quorum(old, new, needs.new) and _keeps_replication(old, new, needs.new):
        return {member.name for member in files}
    return set()


def _other_settings(member: Member) -> str:
    return network_digest(read_text(member).split("\n"), with_addresses=False)


def _keeps_monitor_quorum(old: CephConfig, new: CephConfig, state: SiteState) -> bool:
    """Return whether most monitors remain, one may still fail, and each new monitor is on another node."""
    kept = set(old.monitors) & set(new.monitors)
    owners = [state.owner_of(address) for address, _ in new.monitors]
    for address, _ in set(new.monitors) - kept:
        owner = state.owner_of(address)
        is_public = any(address in network for network in new.public_networks)
        was_monitor = any(owner == state.owner_of(earlier) for earlier, _ in old.monitors)
        if not is_public or owner not in state.running or owners.count(owner) > 1 or was_monitor:
            return False
    # A monitor keeps its address in the monitor map, even if its node and this file get another address.
    if not all(state.owner_of(address) for address, _ in old.monitors):
        return False
    return 2 * len(kept) > len(old.monitors) and len(new.monitors) >= min(len(old.monitors), 3)


def _keeps_replication(old: CephConfig, new: CephConfig, state: SiteState) -> bool:
    """Return whether all nodes are in both cluster networks, so that the OSDs can restart one at a time."""
    if old.cluster_networks == new.cluster_networks:
        return True
    return all(_has_all_nodes(each.cluster_networks or each.public_networks, state) for each in (old, new))


def _has_all_nodes(networks: Sequence[Network], state: SiteState) -> bool:
    members = [
        host
        for host in configured_nodes(state)
        if any(own.value.network in networks for own in host.addresses)
    ]
    return len(members) == len(state.running)
