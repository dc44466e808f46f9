"""Find the traffic that a change to an access list starts to drop."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from functools import cache, partial
from ipaddress import ip_network

from _mcast.net.protocols.firewall.packet_sets import TooComplexError, describe_packet
from _mcast_site.ingest.configs.base.classify import defined_names, referring_lines
from _mcast_site.model.access_lists import (
    PERMIT_ALL,
    denies,
    matched_packets,
    matches_everything,
    newly_denied,
)
from _mcast_site.model.devices import AclEntry, Port, RoutedInterface
from ..line_diff import SettingChange
from ..losses import ConnectivityLoss, Finding, PossibleDrop
from .change import SwitchChange


@dataclass(frozen=True, slots=True, kw_only=True)
class StricterList:
    """An access list of an interface that denies packets which were permitted before the change."""

    interface: Port | RoutedInterface
    old: Sequence[AclEntry]
    new: Sequence[AclEntry]
    changes: Sequence[SettingChange]
    example: str = ""
    """A packet that is now denied. It is empty if the lists are too complex to compare."""
    limit: str = ""
    """The limit that the comparison has reached, if any."""
    deny_line: int = 0
    """The line of the entry that denies the packet. It is responsible if the entries are only reordered."""
    withdraws_permit: bool = False
    """Whether the packet had a permit entry, such as one for a server, that no longer applies."""

    def findings(self, switch: SwitchChange, hint: str = "") -> Iterator[Finding]:
        """Yield a loss if the list withdraws a permit entry, and otherwise the unverified lines.

        A specific permit entry shows that hosts may send such traffic. Nothing shows this for traffic that
        passed only because no entry denied it.
        """
        name = self.interface.name
        if self.withdraws_permit:
            # If no line has changed, the entries are only reordered.
            responsible = switch.culprits(self.changes) if self.changes else (switch.moved(self.deny_line),)
            yield ConnectivityLoss(
                device=switch.name,
                port=name,
                reason=f"the access list of {name} on {switch.name} no longer permits {self.example}",
                responsible=responsible,
            )
        elif self.limit:
            size = f"the access list of {name} has {len(self.new):,} entries"
            yield from switch.unverified(self.changes, f"{size}, and comparing it needs {self.limit}")
        else:
            example = f", such as {self.example}" if self.example else ""
            reason = f"the access list of {name} may drop traffic that is not simulated{example}{hint}"
            for item in switch.unverified(self.changes, reason):
                yield PossibleDrop(**asdict(item), host=switch.name, port=name)

    @property
    def keeps_other_traffic(self) -> bool:
        """Whether the change denies only IGMP or multicast, for which the list had no permit entry."""
        if self.withdraws_permit:
            return False
        before = list(_general_entries(self.old))
        after = list(_general_entries(self.new))
        permits_everything = PERMIT_ALL in after and all(entry.action == "permit" for entry in after)
        return before == after or permits_everything


def stricter_lists(
    switch: SwitchChange, before: Port | RoutedInterface, after: Port | RoutedInterface
) -> Iterator[StricterList]:
    """Yield the inbound and the outbound access list of an interface, if they deny more than before."""
    for direction in ("acl_in", "acl_out"):
        stricter = _compare_lists(switch, before, after, direction)
        if stricter is not None:
            yield stricter


class OutboundLists:
    """The outbound access lists of a switch's VLAN interfaces, which the needs evaluate."""

    def __init__(self, switch: SwitchChange) -> None:
        self._switch = switch
        self._interfaces = {each.subject: each.name for each in reversed(switch.new.routed.values())}
        self._referring_lines = cache(partial(referring_lines, switch.pair.new.coverage))

    def possible_drop(self, change: SettingChange) -> PossibleDrop | None:
        """Return a finding for a line of the outbound list of one VLAN interface.

        Return None for any other line, and if the list has an unsupported entry or another use.
        """
        setting = change.setting
        if len(setting.subjects) != 1 or setting.subjects[0] not in self._interfaces:
            return None
        interface = self._interfaces[setting.subjects[0]]
        for number, vlan_filter in self._switch.new.vlan_filters.items():
            if vlan_filter.routed != "out" or vlan_filter.is_partial:
                continue
            name = vlan_filter.name.lower()
            is_binding = change.kind == "added" and setting.line.number == number
            if not is_binding and name not in defined_names(setting.clause):
                continue
            if self._referring_lines(name) == [number]:
                doubt = change.unverified(f"the access list of {interface} may drop more routed traffic")
                return PossibleDrop(**asdict(doubt), host=self._switch.name, port=interface)
        return None


def _compare_lists(
    switch: SwitchChange, before: Port | RoutedInterface, after: Port | RoutedInterface, direction: str
) -> StricterList | None:
    """Compare the access lists of an interface in one direction. Return None if no more is denied."""
    # An interface without a list, or with an undefined list, permits everything.
    old_entries = switch.old.acls.get(getattr(before, direction), (PERMIT_ALL,))
    new_entries = switch.new.acls.get(getattr(after, direction), (PERMIT_ALL,))
    binding_changes = switch.lines_setting([before], [after], (direction,))
    old_lines = [entry.line for entry in old_entries]
    new_lines = [entry.line for entry in new_entries]
    entry_changes = switch.lines_at(old_lines, new_lines)
    stricter = StricterList(
        interface=before, old=old_entries, new=new_entries, changes=binding_changes + entry_changes
    )
    try:
        denied = list(newly_denied(old_entries, new_entries))
    except TooComplexError as error:
        return replace(stricter, limit=str(error))
    if not denied:
        return None

    withdrawn = [denial for denial in denied if _is_withdrawn(denial.permit, new_entries)]
    # If the entries that decide on a withdrawn packet have changed, no other entry is responsible.
    permit_lines = {denial.permit.line for denial in withdrawn}
    deny_lines = {denial.deny.line for denial in withdrawn}
    deciding_changes = switch.lines_at(permit_lines, deny_lines)
    if deciding_changes:
        stricter = replace(stricter, changes=binding_changes + deciding_changes)

    # The implicit deny has line number 0. It is the best example, because the author may have overlooked it.
    candidates = withdrawn or denied
    first_denial = min(candidates, key=lambda denial: denial.deny.line)
    example = describe_packet(first_denial.packets)
    if not first_denial.deny.line:
        example += " (implicit deny)"
    return replace(
        stricter, example=example, deny_line=first_denial.deny.line, withdraws_permit=bool(withdrawn)
    )


def _is_withdrawn(permit: AclEntry, new: Sequence[AclEntry]) -> bool:
    """Return whether a new list denies all packets of a permit entry, or lacks a specific entry."""
    if denies(new, matched_packets(permit)):
        return True
    is_specific = not matches_everything(permit)
    return is_specific and permit not in new


def _general_entries(entries: Sequence[AclEntry]) -> Iterator[AclEntry]:
    """Yield the entries that may match traffic other than IGMP and multicast."""
    for entry in entries:
        is_multicast = bool(entry.destination) and ip_network(entry.destination, strict=False).is_multicast
        if not is_multicast and entry.protocol != "igmp":
            yield entry
