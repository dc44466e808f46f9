"""Convert changes to a switch's named ports, VLAN states and ACLs into configuration steps.

The undo command of each step restores the value from the original scenario. If the platform has no command
template for a change, the change is described in prose and cites the affected configuration line.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from _mcast.scenario.sections.port_filters import AclEntry
from _mcast.scenario.sections.switch_ports import SwitchPort
from _mcast.scenario.sections.switch_tree import SwitchTree
from _mcast.scenario.sections.switches import Switch
from ..model.port_flags import enabled_flags
from .model import ChangeKind, Platform
from .steps import ChangeStep, Steps, build_step
from .substitution import TemplateValues, is_safe_acl_name, is_safe_name, quote_name

MANUALLY = "make this change manually: "
_PROTOCOLS = {number: name for name, number in PROTOCOL_NUMBERS.items()}
_NAME_CHECKS = {"port": is_safe_name, "acl": is_safe_acl_name}
_LAG_MODES = {"active": "active", "passive": "passive", "off": "on"}


@dataclass(frozen=True, slots=True)
class _Edit:
    """A single change to a switch's port, VLAN or ACL configuration.

    ``kind`` is None if no command template can express the change. ``line`` is the affected line of the
    switch configuration.
    """

    kind: ChangeKind | None
    description: str
    values: Mapping[str, object] = field(default_factory=dict)
    line: str = ""


def port_steps(platform: Platform | None, old: Switch, new: Switch) -> Steps:
    """Return the configuration steps that change a switch's VLAN states, ACLs and ports.

    The steps for VLAN states and ACLs come before the steps for ports.
    """
    steps: list[ChangeStep] = []
    manual: list[str] = []
    for edit in (
        *_vlan_edits(old, new),
        *_acl_edits(old, new),
        *_port_edits(old, new),
        *_group_filter_edits(old, new),
        *_tree_edits(old, new),
    ):
        ways = platform.ways(edit.kind) if platform is not None and edit.kind is not None else ()
        values = {name: str(value) for name, value in edit.values.items()}
        is_safe = all(check(values[name]) for name, check in _NAME_CHECKS.items() if name in values)
        if platform is not None and edit.kind is not None and ways and is_safe:
            steps.append(
                build_step(platform, ways, TemplateValues(values=values), edit.kind, edit.description)
            )
        else:
            source = f" (see {quote_name(edit.line)})" if edit.line else ""
            reason = "" if is_safe else "; no command is given, because a name has special characters"
            manual.append(f"{MANUALLY}{edit.description}{source}{reason}")
    return Steps(steps=tuple(steps), without=tuple(manual))


def _vlan_edits(old: Switch, new: Switch) -> Iterator[_Edit]:
    for number, vlan in (new.vlans or {}).items():
        values = {"vlan": number}
        before = (old.vlans or {}).get(number)
        if before is None:
            yield _Edit(ChangeKind.VLAN_CREATED, f"create VLAN {number}", values)
            continue
        if (before.state, vlan.state) == ("suspended", "active"):
            yield _Edit(
                ChangeKind.VLAN_ACTIVE, f"activate VLAN {number}", values, before.lines.get("state", "")
            )
        if (before.svi, vlan.svi) == ("down", "up"):
            description = f"enable the interface of VLAN {number}"
            yield _Edit(ChangeKind.VLAN_INTERFACE_ENABLED, description, values, before.lines.get("svi", ""))


def _group_filter_edits(old: Switch, new: Switch) -> Iterator[_Edit]:
    """Yield the removal of each IGMP filter. Its command depends on the line that attaches the filter."""
    for name, port in old.ports.items():
        if old.groups_refused_on(name) and not new.groups_refused_on(name):
            description = f"remove the IGMP filter from {quote_name(name)}"
            yield _Edit(None, description, line=port.lines.get("refused_groups", ""))


def _tree_edits(old: Switch, new: Switch) -> Iterator[_Edit]:
    """Yield the changes to the spanning tree settings, for which there are no command templates."""
    before, after = old.stp or SwitchTree(), new.stp or SwitchTree()
    for key in SwitchTree.model_fields:
        if key != "lines" and getattr(before, key) != getattr(after, key):
            yield _Edit(None, f"change the spanning tree setting {key}", line=before.lines.get(key, ""))
    for name, port in new.ports.items():
        earlier = old.ports.get(name, port)
        if earlier.portfast != port.portfast:
            is_edge = after.portfast if port.portfast is None else port.portfast
            description = f"{'enable' if is_edge else 'disable'} portfast on {quote_name(name)}"
            yield _Edit(
                None, description, line=earlier.lines.get("portfast") or earlier.lines.get("port", "")
            )


def _acl_edits(old: Switch, new: Switch) -> Iterator[_Edit]:
    """Yield a configuration change for each entry that was inserted at the top of an ACL."""
    for name, entries in new.acls.items():
        before = old.acls.get(name, ())
        for entry in entries[: len(entries) - len(before)]:
            values = {"acl": name, "match": _match(entry)}
            description = f'add "permit {values["match"]}" at the top of the ACL {quote_name(name)}'
            yield _Edit(ChangeKind.ACL_ENTRY, description, values, before[0].line if before else "")


def _match(entry: AclEntry) -> str:
    """Format the protocol, addresses and ports of an ACL entry in the syntax of IOS, NX-OS and EOS."""
    words = ["ip" if entry.protocol is None else _PROTOCOLS.get(entry.protocol, str(entry.protocol))]
    for prefix, ports in ((entry.source, entry.source_ports), (entry.destination, entry.destination_ports)):
        words.append("any" if prefix == ANY_ADDRESS else f"{prefix.network_address} {prefix.hostmask}")
        words += (f"range {first} {last}" for first, last in ports)
    return " ".join(words)


def _port_edits(old: Switch, new: Switch) -> Iterator[_Edit]:
    for name, port in new.ports.items():
        before = old.ports.get(name, port)
        if before == port:
            continue
        shown = quote_name(name)
        for key, kind, description, values in (
            *_forwarding(shown, before, port, old),
            *_filters(shown, before, port),
        ):
            line = before.lines.get(key) or before.lines.get("port", "")
            yield _Edit(kind, description, {"port": name, **values}, line)
        if before.lacp != port.lacp:
            yield from _lag_edits(name, before, port)
        if before.lacp_rate != port.lacp_rate and port.lacp_rate is not None:
            description = f"set the LACP rate of {shown} to {port.lacp_rate}"
            yield _Edit(None, description, line=before.lines.get("port", ""))
        if (before.state, port.state) == ("down", "up"):
            yield _Edit(
                ChangeKind.PORT_ENABLED, f"enable {shown}", {"port": name}, before.lines.get("state", "")
            )


_PortChange = tuple[str, ChangeKind | None, str, Mapping[str, object]]
"""A change to one switch port, as a tuple of (scenario key, kind of change, description, template values)."""


def _forwarding(name: str, old: SwitchPort, new: SwitchPort, switch: Switch) -> Iterator[_PortChange]:
    """Yield the changes to a port's mode and VLANs."""
    added = [vlan for first, last in new.vlans for vlan in range(first, last + 1) if not old.allows(vlan)]
    if (old.mode, new.mode) == ("access", "trunk"):
        vlans = ",".join(str(first) if first == last else f"{first}-{last}" for first, last in new.vlans)
        yield "mode", ChangeKind.TRUNK_MODE, f"make {name} a trunk for VLAN {vlans}", {"vlans": vlans}
    elif old.mode != new.mode:  # The scenario lacks the address or SPAN session that an undo must restore.
        role = "a trunk" if new.mode == "trunk" else f"an access port in VLAN {new.vlan}"
        yield "mode", None, f"change {name} from a {old.mode} port to {role}", {}
    elif old.vlan != new.vlan:
        values = {"vlan": new.vlan, "vlan_before": old.vlan}
        is_private = getattr((switch.vlans or {}).get(old.vlan), "private", None) is not None
        yield (
            "vlan",
            None if is_private else ChangeKind.ACCESS_VLAN,
            f"move {name} from VLAN {old.vlan} to VLAN {new.vlan}",
            values,
        )
    else:
        for vlan in added:
            yield "vlans", ChangeKind.MORE_VLANS, f"allow VLAN {vlan} on {name}", {"vlans": vlan}
    if old.native != new.native:
        kind = None if "none" in {old.native, new.native} else ChangeKind.NATIVE_VLAN
        description = f"change the native VLAN of {name} from {old.native} to {new.native}"
        yield "native", kind, description, {"vlan": new.native, "vlan_before": old.native}


def _filters(name: str, old: SwitchPort, new: SwitchPort) -> Iterator[_PortChange]:
    for flag in enabled_flags(old):
        if not getattr(new, flag.key):
            kind = ChangeKind(flag.template) if flag.template else None
            yield flag.key, kind, f"remove the {flag.noun} of {name}", {}
    for direction, before, after in (("in", old.acl_in, new.acl_in), ("out", old.acl_out, new.acl_out)):
        if before is not None and after is None:
            description = f"remove the {direction}bound ACL {quote_name(before)} from {name}"
            yield (
                f"acl_{direction}",
                ChangeKind.ACL_REMOVED,
                description,
                {"acl": before, "direction": direction},
            )


def _lag_edits(name: str, old: SwitchPort, new: SwitchPort) -> Iterator[_Edit]:
    """Yield the configuration changes that set a port-channel's LACP mode.

    There is one change per member port, because the LACP mode is configured on the member ports.
    """
    number = re.search(r"\d+$", name)
    values = {"mode": _LAG_MODES[new.lacp], "mode_before": _LAG_MODES[old.lacp]}
    for member in new.members:
        yield _Edit(
            ChangeKind.LAG_MODE if number else None,
            f"set the LACP mode of {quote_name(member)} in {quote_name(name)} to {new.lacp}",
            {"port": member, "number": number[0] if number else "", **values},
            old.lines.get("lacp", ""),
        )
