"""Finds the settings of a host that differ from the default or from its peers, and their resets.

A setting on which a healthy host can depend, such as an MTU, is reset to the value of the majority. All other
settings are reset to the default, and a peer's unusual value is not copied, because it may be the fault.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.engine.netns.workloads.paths import Path
from .address_suspects import (
    add_rule_alternatives,
    extra_addresses,
    extra_routes,
    missing_addresses,
    missing_routes,
)
from .comparison import HostNetworkState, PeerComparison, SuspectDraft
from .link_suspects import duplicate_macs, extra_interfaces, identities, link_states, masters, mtus, vlans
from .listings import StateEntry, StateOption
from .model import DeviceChange, StateClass, Suspect

_COPIED_FROM = {
    "net.ipv4.conf.*.forwarding": "net.ipv4.ip_forward",
    "net.ipv6.conf.*.forwarding": "net.ipv6.conf.all.forwarding",
    "net.ipv6.conf.*.disable_ipv6": "net.ipv6.conf.all.disable_ipv6",
}
"""The settings that the kernel copies to every interface when another setting is written."""


def find_suspects(comparison: PeerComparison) -> list[Suspect]:
    """Return the suspects in an order in which their resets can be combined.

    The search prefers earlier suspects. The settings that no peer has come first, and a reset follows the
    resets that have only a part of its effect.
    """
    # An item is deleted before any change that would delete it implicitly, and missing state is added last.
    finders = (
        identities,
        _options,
        _missing_rules,
        _entries,
        extra_routes,
        extra_addresses,
        duplicate_macs,
        masters,
        mtus,
        extra_interfaces,
        link_states,
        vlans,
        missing_addresses,
        missing_routes,
    )
    drafts: list[SuspectDraft] = []
    for finder in finders:
        for draft in finder(comparison):
            # State that is missing because of an earlier suspect is restored by the reset of that suspect.
            blockers = [earlier for earlier in drafts if draft.needs in earlier.blocks]
            if blockers:
                blocker = blockers[-1]
                blocker.commands += draft.commands
                blocker.undo = draft.undo + blocker.undo
            else:
                drafts.append(draft)
    drafts.sort(key=lambda draft: draft.is_shared)  # The settings that no peer has come first.
    return [_suspect(comparison.host, draft) for draft in _parts_first(drafts)]


def _parts_first(drafts: Sequence[SuspectDraft]) -> list[SuspectDraft]:
    """Move the parts of each suspect before it, so that the search prefers the narrower resets."""
    by_row = {draft.row: draft for draft in drafts}
    ordered: dict[int, SuspectDraft] = {}  # A draft is mutable, so only its identity can be a key.
    for draft in drafts:
        parts = [by_row[row] for row in draft.parts if row in by_row]
        ordered |= {id(item): item for item in (*parts, draft)}
    return list(ordered.values())


def _instruction(host: HostNetworkState, draft: SuspectDraft) -> str:
    """Return the advice that accompanies the commands of a reset, or an empty string."""
    for name, number in reversed(host.routing.spare_tables.items()):
        if any(number in step.argv for step in draft.commands):
            return f"in these commands, replace the table number {number} with {name}"
    if draft.connects:
        return f"restore the link of {draft.connects}: check the cable and the switch port"
    return draft.caution


def _suspect(host: HostNetworkState, draft: SuspectDraft) -> Suspect:
    """Complete a draft. Its repairs are its exceptions, followed by its reset."""
    instruction = _instruction(host, draft)
    connects = (draft.connects,) if draft.connects else ()
    reset = DeviceChange(
        commands=tuple(draft.commands), undo=tuple(draft.undo), connects=connects, instruction=instruction
    )

    def repairs(paths: Sequence[Path]) -> list[DeviceChange]:
        exceptions = draft.exceptions(paths) if draft.exceptions else ()
        return [replace(change, instruction=instruction) for change in (*exceptions, reset)]

    return Suspect(
        host=host.name,
        state_class=draft.state_class,
        text=draft.text,
        quote=str(draft.row),
        file=draft.row.file,
        line=draft.row.line,
        reset=reset,
        repairs=repairs if draft.exceptions else None,
    )


def _options(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the sysctls and the options of interfaces, in the reverse of the order in which they are set."""
    for option in reversed(comparison.host.options):
        if not _is_adjustable(comparison.host, option):
            continue
        peer_values = _peer_values(comparison, option)
        target, remark = _expected_value(comparison, option, peer_values)
        if target == option.value:
            continue
        if option.prefix[0] == "sysctl":
            text = f"the setting {option.row}{remark}"
        else:
            text = f"the {option.name} {option.row.words[-1]} of {option.interface}{remark}"
        draft = SuspectDraft(
            state_class=option.state_class,
            text=text,
            row=option.row,
            commands=[option.set_to(target)],
            undo=[option.set_to(option.value)],
            is_shared=option.value in peer_values.values(),
        )
        reset_enables_ipv6 = option.name.endswith("disable_ipv6") and target == "0"
        if reset_enables_ipv6:
            # The setting for "all" has no interface, and affects every interface.
            affected = [option.interface] if option.interface else list(comparison.links)
            draft.blocks = [(name, 6) for name in affected]
        yield draft


def _expected_value(
    comparison: PeerComparison, option: StateOption, peer_values: dict[str, str]
) -> tuple[str, str]:
    """Return the value that an option should have, and a remark that names a peer that has it."""
    usual, remark = comparison.consensus(option.value, peer_values, option.default)
    if option.is_structural:  # A healthy host can depend on a value other than the default.
        return usual, remark
    if usual == option.value:  # Such a value is suspect even if most hosts have it.
        return option.default, ""
    if option.name.endswith(".mtu"):  # Its default is the interface's MTU, which can differ between hosts.
        return option.default, ""
    return usual, remark


def _peer_values(comparison: PeerComparison, option: StateOption) -> dict[str, str]:
    """Return the value of an option on each peer that has it, on the corresponding interface."""
    values = {}
    for peer in comparison.peers:
        link = peer.links.get(option.interface)
        peer_interface = link.name if link else ""  # A global setting has no interface.
        key = (peer_interface, option.name)
        if key in peer.host.values:
            values[peer.name] = peer.host.values[key]
    return values


def _is_adjustable(host: HostNetworkState, option: StateOption) -> bool:
    """Return False for an option that has its default, or whose value follows from another setting."""
    is_port_state = option.prefix[0] == "bridge" and option.prefix[-1] == "state"
    if is_port_state:
        # Forwarding on a port that spanning tree has blocked would create a loop.
        port = host.links[option.interface]
        bridge = host.links[port.master]
        runs_spanning_tree = bridge.data.get("stp_state", "0") != "0"
        if runs_spanning_tree:
            return False
    global_name = _COPIED_FROM.get(option.name, "")
    global_value = host.values.get(("", global_name))  # A global setting has no interface.
    if global_value == option.value:  # The kernel has copied the value from the global setting.
        return False
    return option.is_structural or option.value != option.default


def _missing_rules(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the default routing rules that the host has lost."""
    for rule in comparison.host.routing.deleted_rules:
        yield SuspectDraft(
            state_class=rule.state_class,
            text=f'the missing {rule.noun} "{rule.row}"',
            row=rule.row,
            commands=list(rule.add),
            undo=list(rule.delete),
            is_shared=comparison.is_shared(rule.delete[0]),
        )


def _entries(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the rules, static entries, IPsec policies, filters and qdiscs."""
    host = comparison.host
    # Deleting a root qdisc deletes its filters, so they come first, and its undo adds them again.
    filters_by_device: dict[str, list[StateEntry]] = {}
    for entry in reversed([*host.entries, *host.routing.rules]):
        draft = SuspectDraft(
            state_class=entry.state_class,
            text=f'the {entry.noun} "{entry.row}"',
            row=entry.row,
            commands=list(entry.delete),
            undo=list(entry.add),
            is_shared=all(map(comparison.is_shared, entry.add)),
        )
        match entry.add[0].argv:
            case ("tc", "filter", "add", "dev", device, "parent", *_):
                filters_by_device.setdefault(device, []).append(entry)
            case ("tc", "qdisc", "add", "dev", device, *_):
                filters = filters_by_device.get(device, [])
                draft.parts = [tc_filter.row for tc_filter in filters]
                for tc_filter in filters:
                    draft.undo += tc_filter.add
        if entry.state_class is StateClass.RULE:
            add_rule_alternatives(comparison, draft)
        if entry.delete:
            yield draft
