"""Find the addresses that a host may get from a file whose settings the model does not read."""

from collections.abc import Collection
from typing import NamedTuple

from _mcast.net.wire.membership import Address
from _mcast_site.ingest.address_references import assigned_addresses
from _mcast_site.ingest.load import Site
from _mcast_site.model.names import match_device_name


class UnreadAddress(NamedTuple):
    """The host that may have an address, and the file that suggests it."""

    host: str
    file: str


def find_unread_addresses(
    site: Site, hosts: Collection[str], owned: Collection[Address]
) -> dict[Address, UnreadAddress]:
    """Return the addresses that the files of ``hosts`` assign, or that ceph.conf attributes to them.

    ``owned`` holds the addresses that the model has found on the hosts.
    """
    found = {}
    # If the network files show one monitor, they would show the others too.
    if site.ceph is not None and not any(address in owned for address, _ in site.ceph.monitors):
        for address, name in site.ceph.monitor_names:
            if host := match_device_name(name, hosts):
                found[address] = UnreadAddress(host, site.ceph.source)
    for reference in assigned_addresses(site.inputs):
        member = reference.member
        if member.host and (host := match_device_name(site.aliases.get(member.host, member.host), hosts)):
            found[reference.address] = UnreadAddress(host, member.name)
    return found
