"""Recognise the changed files that have no line-by-line comparison, but that other checks cover."""

from collections.abc import Iterator, Sequence

from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.ingest.address_references import address_references, changes_unrelated_options
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.guest_files import guest_id, used_storage
from _mcast_site.ingest.host_service_files import only_tunes_kernel
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.storage_files import changes_only_servers, is_exports_file, storage_names
from _mcast_site.model.host_settings.sysctl_files import ASSUMED_TUNING
from _mcast_site.model.names import match_device_name
from ..line_diff import FaultyLine, UnparsedFile, Unverified
from ..losses import ConnectivityLoss, Finding, PossibleLoss
from ..needs_check import NeedsCheck
from ..pairing import pair_files
from .ceph_changes import evaluated_ceph_files
from .deliberate_moves import Revision
from .guests import evaluated_guest_files
from .host_services import changes_only_service_servers
from .nfs_exports import export_findings
from .node_files import NodeFiles
from .stale_references import RemovedAddresses


def revise_files(
    findings: Sequence[Finding], needs: NeedsCheck, old: Site, new: Site
) -> Iterator[Finding | Revision]:
    """Evaluate the files of guests, services and new hosts, and withdraw the doubts about them as a whole."""
    tuned = _tuned_files(needs, old, new)
    evaluated = tuned | evaluated_guest_files(old, new) | evaluated_ceph_files(needs, old, new)
    new_files = _new_server_files(needs, old)
    knows_nodes = needs.new.has_all_node_files
    for before, after in pair_files(old.files, new.files):
        if before is None and after is not None and _is_server_firewall(after, needs):
            reason = f"the new firewall of {after.member.host} may drop the connections of other clients"
            loss = ConnectivityLoss(device=after.member.host, port="firewall", reason=reason)
            new_files.add(after.member.name)
            yield PossibleLoss(file=after.member.name, reason=reason, loss=loss)
        if after is None or not after.problem or not after.digest:
            continue
        earlier, member = before.member if before else None, after.member
        is_on_node = not member.host or match_device_name(member.host, needs.new.running)
        is_unrelated = changes_unrelated_options(earlier, member)
        if is_unrelated or (knows_nodes and changes_only_service_servers(earlier, member, needs, new)):
            evaluated.add(member.name)
        if knows_nodes and is_on_node and changes_only_servers(earlier, member):
            evaluated.add(member.name)
            yield from _removed_storage(earlier, member, new)
        if knows_nodes and earlier and is_exports_file(member) and member.host in needs.new.hosts:
            evaluated.add(member.name)
            yield from export_findings(earlier, member, RemovedAddresses(needs.old, needs.new))

    added = {after.member.name for before, after in pair_files(old.files, new.files) if after and not before}
    for node in sorted(needs.new.running.keys() - needs.old.running.keys()):
        files, peers = NodeFiles(new), needs.old.running.keys() & needs.new.running.keys()
        copies = added.intersection(files.copies(node, peers))
        evaluated |= copies
        # Without such a file, the node's folder holds only its network configuration.
        if any(isinstance(finding, UnparsedFile) and finding.file in copies for finding in findings):
            yield from files.missing(node, peers)

    unread = {file.assumption for file in new.files if file.problem and file.member.name in evaluated}
    for finding in findings:
        is_new_server = isinstance(finding, Unverified) and finding.is_new_file and finding.file in new_files
        is_evaluated = isinstance(finding, UnparsedFile) and finding.file in evaluated
        if is_new_server or is_evaluated or finding in unread:
            yield Revision(finding)
        if isinstance(finding, UnparsedFile) and finding.file in tuned:
            yield Unverified(file=finding.file, reason=ASSUMED_TUNING).out_of_scope()


def _tuned_files(needs: NeedsCheck, old: Site, new: Site) -> set[str]:
    """Return the sysctl files whose edits only tune the kernel."""
    names, is_proxmox = set(), needs.new.setting.is_proxmox
    for before, after in pair_files(old.files, new.files):
        if after is not None and after.problem and after.digest:
            earlier = before.member if before else None
            if only_tunes_kernel(earlier, after.member, old.inputs, new.inputs, is_proxmox=is_proxmox):
                names.add(after.member.name)
    return names


def _removed_storage(old: Member | None, new: Member, site: Site) -> Iterator[Unverified]:
    """Yield a fault for each removed storage that a guest uses, and a possible loss for each other one."""
    if old is None:
        return
    for name in sorted(storage_names(old) - storage_names(new)):
        users = [guest for guest in filter(guest_id, all_files(site.inputs)) if name in used_storage(guest)]
        if users:
            yield FaultyLine(
                file=new.name, reason=f"the storage {name} is removed, but guest {guest_id(users[0])} uses it"
            )
        else:
            reason = f"the storage {name} is removed, and a guest or a job may still use it"
            yield PossibleLoss(
                file=new.name,
                reason=reason,
                loss=ConnectivityLoss(device="storage", port=name, reason=reason),
            )


def _new_server_files(needs: NeedsCheck, old: Site) -> set[str]:
    """Return the network files of the new servers whose addresses the needs trace from known ports."""
    state, names = needs.new, set()
    subnets = {own.value.network for host in configured_nodes(state) for own in host.addresses}
    unplaced = {card.host for card, cable in state.cables.items() if not cable.is_known}
    for host in state.hosts.values():
        is_new = host.name not in needs.old.hosts or needs.old.hosts[host.name].configuration is None
        if not is_new or host.configuration is None or host.name in unplaced or host.device.bridges:
            continue
        used = {reference.address for reference in address_references(old.inputs)}
        is_traced = all(own.value.network in subnets and own.value.ip not in used for own in host.addresses)
        if host.addresses and is_traced and needs.comparison.are_met:
            names.add(host.configuration.coverage.source)
    return names


def _is_server_firewall(file: InputFile, needs: NeedsCheck) -> bool:
    """Return whether a file has the rules of a known host outside the cluster, and all needs are met."""
    host = file.member.host
    is_server = host in needs.new.firewalls and host not in needs.new.setting.nodes
    return is_server and bool(file.evidence.rules) and needs.comparison.are_met
