"""Compare the exports of an NFS server in the input with the nodes that mount them."""

from collections.abc import Iterator
from pathlib import PurePosixPath

from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.address_references import setting_files
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import Export, is_exports_file, read_exports
from _mcast_site.model.names import match_device_name
from ..line_diff import Unverified
from ..losses import ConnectivityLoss, PossibleLoss
from .stale_references import RemovedAddresses


def permits_mount(site: Site, state: SiteState, node: str, server: Address, path: str) -> bool | None:
    """Return whether the exports of a server include a node, or None if they leave that open.

    Return True if the input lacks the server's exports.
    """
    hop = state.hosts[node].next_hop(server)
    for member in filter(is_exports_file, setting_files(site.inputs)):
        if hop is None or not match_device_name(member.host, [state.owner_of(server)]):
            continue
        exports = read_exports(member)
        candidates = [each for each in exports if PurePosixPath(path).is_relative_to(each.path)]
        if not candidates and any(each.options & {"fsid=0", "fsid=root"} for each in exports):
            candidates = exports  # With NFSv4, the path may be relative to another export.
        for export in candidates:
            if export.client in {"", "*"} or (export.network and hop.source in export.network):
                return True
        # The server resolves names itself, and other files may export further directories.
        return False if candidates and all(each.network for each in candidates) else None
    return True


def export_findings(old: Member, new: Member, removed: RemovedAddresses) -> Iterator[Unverified]:
    """Yield the clients that lose an export, and the changes other than those of the clients' addresses."""
    before, after = read_exports(old), read_exports(new)
    paths = {export.path for export in before}
    if _other_settings(before, paths) != _other_settings(after, paths):
        yield Unverified(
            file=new.name, reason="the paths, options and client names of exports are not evaluated"
        )
        return
    for export in before:
        if export.network is None or export.network.network_address in removed:
            continue
        if not any(_includes(other, export) for other in after):
            reason = f"{export.path} is no longer exported to all of {export.client}"
            loss = ConnectivityLoss(device=new.host, port="exports", reason=reason)
            yield PossibleLoss(file=new.name, reason=reason, loss=loss)


def _other_settings(exports: list[Export], paths: set[str]) -> set[Export]:
    """Return the entries for some directories, without the addresses of their clients."""
    settings = set()
    for export in exports:
        if export.path in paths:
            settings.add(export._replace(client="", network=None) if export.network else export)
    return settings


def _includes(new: Export, old: Export) -> bool:
    if new.network is None or old.network is None or (new.path, new.options) != (old.path, old.options):
        return False
    return old.network[0] in new.network and old.network[-1] in new.network
