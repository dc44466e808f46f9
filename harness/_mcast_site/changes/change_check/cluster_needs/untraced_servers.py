"""Doubt the changes that can affect a server whose address comes from a file that the model does not read."""

from collections.abc import Iterator, Sequence

from _mcast_site.ingest.bundles.service_files import all_files, is_ceph_file
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from ..line_diff import BootDoubt, Unverified
from ..needs_check import NeedsCheck
from ..pairing import DevicePair

_REASON = "the change can affect the connections to an address in this file, which the model cannot trace"


def untraced_server_doubts(
    needs: NeedsCheck, site: Site, hosts: Sequence[DevicePair]
) -> Iterator[Unverified]:
    """Yield a doubt if a node's firewall changes, or an interface that the unread file names."""
    old, new = needs.old, needs.new
    has_other_firewall = old.shared_firewall != new.shared_firewall or any(
        old.firewalls.get(node) != new.firewalls.get(node) for node in new.running
    )
    edited: set[str] = set()
    for pair in hosts:
        for change in pair.changes:
            edited.update(change.setting.subjects)
    members = {member.name: member for member in all_files(site.inputs)}
    unread = new.setting.unread_addresses
    files = {entry.file for address, entry in unread.items() if needs.after.uses(address)}
    for file in sorted(files & members.keys()):
        if is_ceph_file(members[file]):
            if has_other_firewall:
                remedy = "add the files that assign the monitors' addresses to the folders of their nodes"
                yield Unverified(file=file, reason=_REASON, remedy=remedy, needs_input=True)
        elif has_other_firewall or not edited.isdisjoint(read_text(members[file]).split()):
            yield BootDoubt(file=file, reason=_REASON)
