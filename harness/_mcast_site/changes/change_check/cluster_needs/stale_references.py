"""Find the settings in NEW that still contain an address, a subnet or a name which the change removes."""

from collections.abc import Iterator, Sequence
from ipaddress import IPv4Interface, IPv6Interface

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.net.wire.membership import Address
from _mcast_site.changes.needs.end_state.subnets import configured_hosts
from _mcast_site.changes.needs.evidence import is_same_host
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.address_references import (
    AddressReference,
    address_references,
    is_service_file,
    lines_matching,
    name_pattern,
)
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.catalogue import file_kind
from _mcast_site.ingest.bundles.etc_files import is_record
from _mcast_site.ingest.bundles.inert_files import significant_settings
from _mcast_site.ingest.bundles.service_files import all_files, etc_path
from _mcast_site.ingest.file_parser import FileStatus, InputFile
from _mcast_site.ingest.guest_files import guest_id
from _mcast_site.ingest.host_service_files import service_port
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.selection import RULE_FILE
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.storage_files import is_exports_file, read_drbd_endpoints
from ..line_diff import EndangeredNeed, FaultyLine, Unverified
from ..needs_check import NeedsCheck
from ..unevaluated import is_compared_separately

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
    yield from _stale_addresses(needs, new_site)
    for host in configured_hosts(needs.new):
        if names := _removed_names(needs.old.hosts.get(host.name), host):
            members = searched_files(new_site, host.name)
            for name in sorted(names):
                yield from _stale_names(name, members)


def searched_files(site: Site, host: str = "") -> list[Member]:
    """Return the files that can affect a need, but whose content no parser and no other check evaluates.

    With a ``host``, the files of other hosts are omitted.
    """
    unparsed = {file.member.name for file in site.files if _is_unparsed(file)}
    unparsed.update(member.name for member in site.inputs.unparsed if member.path)
    members = [member for member in all_files(site.inputs) if member.name in unparsed]
    members += site.inputs.unrelated
    if host:
        owners = {member.host for member in members}
        own = {owner for owner in owners if not owner or is_same_host(owner, host, site)}
        members = [member for member in members if member.host in own]
    return [member for member in members if not _is_evaluated(member) and not _is_idle(member)]


def _is_unparsed(file: InputFile) -> bool:
    """Return whether the model lacks the content of a file. The parsers recognise only parts of a script."""
    path = etc_path(file.member)
    if path and not file.is_switch:
        return not (file_kind(path) or RULE_FILE.search(path))
    return file.status in {FileStatus.UNRECOGNISED, FileStatus.UNSUPPORTED}


def _is_evaluated(member: Member) -> bool:
    if is_compared_separately(member) or is_service_file(member) or service_port(member):
        return True
    return bool(guest_id(member)) or any(read_drbd_endpoints(member))


def _is_idle(member: Member) -> bool:
    """Return whether a file is an old copy, is binary or has no setting that can affect a need."""
    path, text = etc_path(member), read_text(member)
    return is_record(path) or "\0" in text or significant_settings(path, text) == []


def _removed_names(old: Host | None, new: Host) -> set[str]:
    """Return the interfaces and the entries of /etc/hosts that a host loses."""
    if old is None or old.configuration is None:
        return set()
    names = old.names.keys() - new.names.keys() if new.names else set()
    for name, interface in old.device.network.interfaces.items():
        # A card remains even if no file mentions it, so it counts only if it loses its addresses.
        if name not in new.device.network.interfaces and (interface.kind or interface.addresses):
            names.add(name)
    return names - {"lo"}


def _stale_names(name: str, members: Sequence[Member]) -> Iterator[Unverified]:
    pattern = name_pattern(name)
    for member in members:
        lines = lines_matching(member, pattern)
        # The name of a unit or of a drop-in folder can select an interface too.
        if lines or pattern.search(etc_path(member)):
            yield EndangeredNeed(
                file=member.name,
                line=min(lines, default=0),
                reason=f"this file still refers to {name}, which the change removes",
                remedy="replace or remove the old name",
                needs_input=True,
            )


def _stale_addresses(needs: NeedsCheck, new_site: Site) -> Iterator[Unverified]:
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
