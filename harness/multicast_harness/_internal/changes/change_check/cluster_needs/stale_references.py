"""Find the settings in NEW that still contain an address or subnet which the change removes."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Interface, IPv6Interface

from multicast_harness._internal.changes.needs.end_state.subnets import configured_hosts
from multicast_harness._internal.changes.needs.state import SiteState
from multicast_harness._internal.ingest.address_references import (
    AddressReference,
    address_references,
    is_service_file,
)
from multicast_harness._internal.ingest.file_parser import FileStatus
from multicast_harness._internal.ingest.guest_files import guest_id
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.storage_files import is_exports_file
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.host_files import HOSTS_FILE
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck

_Addresses = set[IPv4Interface | IPv6Interface]


class RemovedAddresses:
    """The addresses that the remaining hosts and their switches give up, and the subnets that disappear."""

    def __init__(self, old: SiteState, new: SiteState) -> None:
        remaining = {host.name for host in configured_hosts(new) if not host.has_unknown_address}
        self._before: _Addresses = set()
        for host in configured_hosts(old):
            if host.name in remaining:
                self._before.update(own.value for own in host.addresses)
        subnets = {address.network for address in self._before}
        self._before.update(address for address in _switch_addresses(old) if address.network in subnets)

        self._after = _switch_addresses(new)
        self._kept: set[Address] = set(new.switching.address_owners)
        for host in configured_hosts(new):
            self._after.update(own.value for own in host.addresses)
            # A gateway may move to a router outside the input, which its need evaluates.
            self._kept.update(route.gateway for route in host.routes if route.gateway)
        self._kept.update(address.ip for address in self._after)

    def __bool__(self) -> bool:
        return any(address.ip not in self._kept for address in self._before)

    def __contains__(self, ip: Address) -> bool:
        if ip in self._kept:
            return False
        if any(address.ip == ip for address in self._before):
            return True
        was_on_link = any(ip in address.network for address in self._before)
        return was_on_link and not any(ip in address.network for address in self._after)

    def is_certain(self, ip: Address) -> bool:
        """Return False for the address of an unknown device, which may remain behind a router."""
        return any(ip in {address.ip, address.network.network_address} for address in self._before)


def _switch_addresses(state: SiteState) -> _Addresses:
    return {interface.address for interface in state.switching.vlan_interfaces}


def stale_references(needs: NeedsCheck, new_site: Site) -> Iterator[Unverified]:
    """Yield a finding for each stale line. No value of ``--accept-loss`` accepts it."""
    removed = RemovedAddresses(needs.old, needs.new)
    if not removed:
        return
    references = address_references(new_site.inputs)
    added = RemovedAddresses(needs.new, needs.old)
    # A list may keep its old entry beside the new entry until the change is complete.
    extended = {(each.member.name, each.context) for each in references if each.address in added}
    outputs = {file.member.name for file in new_site.files if file.status is FileStatus.OUTPUT}
    device = needs.new.config.quorum.device
    for reference in references:
        file, address = reference.member.name, reference.address
        if address not in removed or file in outputs:
            continue
        is_required = _is_required(reference) or (device is not None and device.host == str(address))
        is_list = is_exports_file(reference.member) or not is_required
        if is_list and (file, reference.context) in extended:
            continue
        reason = f"{file}:{reference.line} still contains {address}, which the change removes"
        if is_required and removed.is_certain(address):
            yield FaultyLine(file=file, line=reference.line, reason=reason)
        else:
            remedy = "replace or remove the old address"
            yield EndangeredNeed(
                file=file, line=reference.line, reason=reason, remedy=remedy, needs_input=True
            )


def _is_required(reference: AddressReference) -> bool:
    """Return whether the format of a file shows that a host or a guest depends on the address."""
    member = reference.member
    return is_service_file(member) or member.path == HOSTS_FILE or bool(guest_id(member))
