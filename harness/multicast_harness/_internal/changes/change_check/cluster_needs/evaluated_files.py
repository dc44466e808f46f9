"""Recognise the changed files that have no line-by-line comparison, but that other checks cover."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from multicast_harness._internal.changes.needs.end_state.subnets import configured_nodes
from multicast_harness._internal.ingest.file_parser import InputFile
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.storage_files import changes_only_servers, is_exports_file
from multicast_harness._internal.site.names import match_device_name
from ..line_diff import Unverified
from ..losses import ConnectivityLoss, PossibleLoss
from ..needs_check import NeedsCheck
from ..pairing import pair_files
from .deliberate_moves import Finding
from .guests import evaluated_guest_files
from .nfs_exports import export_findings
from .stale_references import RemovedAddresses


def revise_files(findings: Sequence[Finding], needs: NeedsCheck, old: Site, new: Site) -> Iterator[Finding]:
    """Yield the findings, without those about the whole files of guests, storage and new nodes."""
    evaluated = evaluated_guest_files(old, new)
    firewalls = set()
    knows_nodes = len(configured_nodes(needs.new)) == len(needs.new.running)
    for before, after in pair_files(old.files, new.files):
        if before is None and after is not None and _is_server_firewall(after, needs):
            reason = f"the new firewall of {after.member.host} may drop the connections of other clients"
            loss = ConnectivityLoss(device=after.member.host, port="firewall", reason=reason)
            firewalls.add(after.member.name)
            yield PossibleLoss(file=after.member.name, reason=reason, loss=loss)
        if after is None or not after.problem or not after.digest:
            continue
        earlier, member = before.member if before else None, after.member
        is_on_node = not member.host or match_device_name(member.host, needs.new.running)
        if earlier is None and _is_usual_copy(after, needs, new):
            evaluated.add(member.name)
        if knows_nodes and is_on_node and changes_only_servers(earlier, member):
            evaluated.add(member.name)
        if knows_nodes and earlier and is_exports_file(member) and member.host in needs.new.hosts:
            evaluated.add(member.name)
            yield from export_findings(earlier, member, RemovedAddresses(needs.old, needs.new))

    files = [file for file in (*old.files, *new.files) if file.member.name in evaluated]
    superseded = {(file.member.name, file.problem) for file in files}
    for finding in findings:
        if isinstance(finding, Unverified) and finding.is_new_file and finding.file in firewalls:
            continue
        if isinstance(finding, ConnectivityLoss) or (finding.file, finding.reason) not in superseded:
            yield finding


def _is_server_firewall(file: InputFile, needs: NeedsCheck) -> bool:
    """Return whether a file has the rules of a known host outside the cluster, and all needs are met."""
    host = file.member.host
    is_server = host in needs.new.firewalls and host not in needs.new.setting.nodes
    return is_server and bool(file.evidence.rules) and needs.comparison.are_met


def _is_usual_copy(file: InputFile, needs: NeedsCheck, site: Site) -> bool:
    """Return whether a new node gets a file on which the existing nodes agree."""
    path = _path_in_etc(file)
    if not path or file.member.host not in needs.new.running.keys() - needs.old.running.keys():
        return False
    peers = [
        peer for peer in site.files if _path_in_etc(peer) == path and peer.member.host in needs.old.running
    ]
    # A single file may contain the identity of its node, unless the whole cluster shares it.
    is_common = len(peers) > 1 or path.startswith("pve/")
    return is_common and {peer.digest for peer in peers} == {file.digest}


def _path_in_etc(file: InputFile) -> str:
    _, separator, path = (file.member.path or file.member.name).rpartition("/etc/")
    return path if separator else ""
