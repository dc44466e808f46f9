"""Parser for H3C and HPE Comware 5 and 7, and for the related Huawei VRP.

The syntax follows the vendors' command references. Snooping must be enabled in the system view and then in
each VLAN, or in all VLANs with ``global-enable``. The snooping querier works only in VLANs with snooping. PIM
does not imply IGMP: an interface sends queries only if it has ``igmp enable``.
"""

from collections.abc import Sequence

from _mcast_site.model.devices import Device, Feature, Groups, State, state
from _mcast_site.model.vlan_ranges import vlans
from ..base.line_coverage import SECOND_CONFIGURATION, LineCoverage, topic_of_keyword
from ..base.line_rules import Impact
from ..base.platform import FRAME_HEADER, Platform
from ..syntax.clauses import Statement
from ..syntax.comware_views import views
from . import interfaces
from .comware_ports import parse_interface_list, read_interface

_QUERIER: dict[tuple[str, ...], str] = {
    ("query-interval",): "interval",
    ("max-response-time",): "max_response",
    ("last-member-query-interval",): "last_member_interval",
    ("last-listener-query-interval",): "last_member_interval",
    ("lastmember-queryinterval",): "last_member_interval",
    ("query", "interval"): "interval",  # the syntax of newer VRP releases
    ("query", "max-response-time"): "max_response",
    ("query", "last-member-interval"): "last_member_interval",
}
_SNOOPING: dict[tuple[str, ...], str] = {
    ("version",): "version",
    ("robust-count",): "robustness",
    ("host-aging-time",): "membership_interval",
    ("router-aging-time",): "router_port_interval",
    ("group-limit",): "max_groups",
}
_SWITCHES = {
    "fast-leave": "fast_leave",
    "prompt-leave": "fast_leave",
    "drop-unknown": "drop_unknown",
    "proxy": "proxy",
    "report-aggregation": "report_suppression",
    "report-suppress": "report_suppression",
    "send-query": "asks_after_topology_change",
}
_SHARED_WITH_QUERIER = ("version", "robustness")
"""Snooping settings that also apply to the querier."""
_OPTIONS = {
    "special-query": "group_query_source",
    "querier-election": "election",
    "dot1p-priority": "priority",
    "host-tracking": "tracking",
}


def _read(coverage: LineCoverage, device: Device) -> None:
    device.snooping.state = State.DEFAULT_DISABLED
    device.querier.state = State.DEFAULT_DISABLED
    device.snooping.settings["feature"] = State.DEFAULT_DISABLED.value
    _about(device, coverage)
    for statement in views(coverage):
        match statement.words:
            case ("sysname", *name) if device.host and name != device.host.split():
                coverage.mark_not_understood(statement.line, SECOND_CONFIGURATION)
                break
            case _ if statement.begins("sysname"):
                device.host = "" if statement.is_no else statement.rest
                coverage.mark_used(statement.line)
            case _ if statement.begins("version") and not statement.is_no:
                device.release = device.release or statement.rest
                coverage.mark_used(statement.line)
            case ("vlan", *which):
                _vlan(device, statement, " ".join(which), coverage)
            case ("igmp-snooping" | "mld-snooping" as word, *rest):
                _system(_groups(device, word), statement, rest, coverage)
            case _ if statement.begins("interface"):
                read_interface(device, statement, coverage)
            case _ if statement.words[:2] in {("multicast", "routing"), ("multicast", "routing-enable")}:
                coverage.assess(
                    statement.line,
                    Impact.ON_CHANGE,
                    "interfaces with IGMP enabled are assumed to send queries",
                )
    _apply_global_state(device)
    _apply_global_state(device.mld)


def _groups(device: Device, word: str) -> Groups:
    return device if word == "igmp-snooping" else device.mld


def _about(device: Device, coverage: LineCoverage) -> None:
    """Read the software release from a comment such as ``!Software Version V200R019C10``."""
    for line in coverage.lines:
        text = line.text.strip()
        if text.startswith("!Software Version "):
            device.release = text.removeprefix("!Software Version ")
        elif text.startswith("#") and "Comware Software, Version " in text and not device.release:
            device.release = text.partition("Comware Software, Version ")[2]


def _apply_global_state(groups: Groups) -> None:
    """Mark the per-VLAN snooping and querier settings that have no effect.

    Per-VLAN snooping has no effect if snooping is disabled in the system view, and a querier has no effect in
    a VLAN without snooping. The switch accepts the per-VLAN command only if snooping is enabled in the system
    view, so input that lacks the global command is assumed to be truncated.
    """
    allowed = groups.snooping.settings.get("feature") != State.DISABLED.value
    for vlan_feature in groups.snooping.vlans.values():
        if vlan_feature.state is State.ENABLED and not allowed:
            vlan_feature.state = State.WITHOUT_EFFECT
    for number, querier in groups.querier.vlans.items():
        snooping = groups.snooping.vlans.get(number, groups.snooping)
        follows = groups.snooping if snooping.state is State.UNKNOWN else snooping
        if querier.state is State.ENABLED and not follows.state.is_on:
            querier.state = State.WITHOUT_EFFECT
        for name in _SHARED_WITH_QUERIER if querier.state is State.ENABLED else ():
            if name in snooping.settings:
                querier.settings.setdefault(name, snooping.settings[name])


# --- VLANs and snooping -------------------------------------------------------------------------------------


def _vlan(device: Device, statement: Statement, which: str, coverage: LineCoverage) -> None:
    numbers = interfaces.declare_vlans(device, statement, which.removeprefix("batch").strip(), coverage)
    for child in statement.children if numbers else ():
        if _in_vlan(device, child, numbers):
            coverage.mark_used(child.line)


def _in_vlan(device: Device, child: Statement, numbers: Sequence[int]) -> bool:
    """Parse a command in the configuration view of one or more VLANs.

    Return False if the command is unknown.
    """
    match child.words:
        case _ if child.words[0] in {"name", "description"} and not child.is_no:
            for number in numbers:
                vlan = device.vlan(number)
                if child.words[0] == "name" or not vlan.name:
                    vlan.name = child.rest
        case ("igmp-snooping" | "mld-snooping" as word, *rest) if rest:
            return _in_vlans(_groups(device, word), child, rest, numbers)
        case ("multicast", "drop-unknown") | ("unknown-multicast", "discard"):
            for number in numbers:
                interfaces.set_unknown_filter(device.snooping.of(number).settings, is_no=child.is_no)
        case ("l2-multicast", "forwarding-mode", mode) if not child.is_no:
            for number in numbers:
                device.snooping.of(number).settings["lookup"] = mode
        case ("port", *ports) if (names := parse_interface_list(ports)) and not child.is_no:
            for name in names:
                device.port(name).vlan = numbers[0]
                device.port(name).mode = "access"
        case _:
            return False
    return True


def _system(groups: Groups, statement: Statement, rest: list[str], coverage: LineCoverage) -> None:
    """Parse ``igmp-snooping`` or ``mld-snooping`` in the system view.

    On Comware, the command opens a separate view. On Huawei VRP, it is a single line.
    """
    if rest in ([], ["enable"]):
        groups.snooping.settings["feature"] = state(not statement.is_no).value
        groups.snooping.state = State.DISABLED if statement.is_no else groups.snooping.state
        coverage.mark_used(statement.line)
    elif _snooping(groups, statement, rest, None):
        coverage.mark_used(statement.line)
    for child in statement.children:
        if _in_snooping(groups, child):
            coverage.mark_used(child.line)
        else:
            coverage.mark_not_understood(child.line, f"unrecognised command in the {statement.words[0]} view")
            coverage.set_topic(child.line, topic_of_keyword(statement.words[0]))


def _in_snooping(groups: Groups, child: Statement) -> bool:
    """Parse a line in the snooping view. A suffix such as ``vlan 5 to 9`` selects the VLANs."""
    words = list(child.words)
    if words == ["global-enable"]:
        groups.snooping.state = State.DEFAULT_DISABLED if child.is_no else State.ENABLED
        return True
    if "vlan" not in words:
        return _snooping(groups, child, words, None)
    at = words.index("vlan")
    numbers = vlans(" ".join(words[at + 1 :]))
    return numbers is not None and _in_vlans(groups, child, words[:at], numbers)


def _in_vlans(groups: Groups, statement: Statement, rest: list[str], numbers: Sequence[int]) -> bool:
    found = [_snooping(groups, statement, rest, number) for number in numbers]
    return all(found)


def _snooping(groups: Groups, statement: Statement, rest: list[str], vlan: int | None) -> bool:
    """Parse the arguments of ``igmp-snooping`` or ``mld-snooping`` for one VLAN or for the switch.

    Return False if the arguments are unknown.
    """
    snooping = groups.snooping if vlan is None else groups.snooping.of(vlan)
    querier = groups.querier if vlan is None else groups.querier.of(vlan)
    if vlan is not None:
        groups.named.add(vlan)
    match rest:
        case ["enable"]:
            snooping.state = state(not statement.is_no)
        case ["disable"] if not statement.is_no:
            snooping.state = State.DISABLED
        case ["querier"] | ["querier", "enable"]:
            querier.state = state(not statement.is_no)
        case ["general-query", "source-ip", address] | ["send-query", "source-address", address]:
            _address(querier, address, is_no=statement.is_no)
        case ["special-query", "source-ip", address] if (
            address == querier.settings.get("address") and not statement.is_no
        ):
            pass  # The model sends all queries from the querier's address.
        case _ if rest and rest[0] in _OPTIONS:  # reported as not modelled, whatever the arguments are
            snooping.settings[_OPTIONS[rest[0]]] = not statement.is_no
        case [word] | [word, "enable"] if word in _SWITCHES:
            snooping.settings[_SWITCHES[word]] = not statement.is_no
        case _:
            words, is_no = tuple(rest), statement.is_no
            is_querier = interfaces.parse_numeric_setting(querier.settings, _QUERIER, words, is_no=is_no)
            return is_querier or interfaces.parse_numeric_setting(
                snooping.settings, _SNOOPING, words, is_no=is_no
            )
    return True


def _address(querier: Feature, address: str, *, is_no: bool) -> None:
    if is_no:
        querier.settings.pop("address", None)
    else:
        querier.settings["address"] = address


_SHARED = (
    r"sysname |return$|# ?(?:HPE|H3C|HP)? ?Comware Software|interface (?:Bridge-Aggregation|Vlan-interface)"
)
_LINES = (
    r"port (?:link-type|link-mode|link-aggregation group|trunk permit vlan) |igmp-snooping(?! ?[{;])"
    r"|\[[~*]?[\w.-]{1,60}-(?:vlan\d|\w*Ethernet\d)"
)
_OTHERS = r"snmp-agent$|user-interface |local-user \w+(?: |$)|header (?:motd|login|shell) |undo "
_VRP_MARKS = (
    r"sysname |return$|!Software Version V\d|vlan batch \d|interface (?:Vlanif|Eth-Trunk|XGig|MEth|\d+GE)"
    r"|port trunk allow-pass vlan |port default vlan |eth-trunk \d"
)
_JUMBO = 9216 - FRAME_HEADER
"""The size, in bytes, of the largest IP packet that Comware and VRP switches forward by default.

Jumbo frames are enabled by default. Some models accept even longer frames.
"""
PLATFORMS = (
    Platform(
        name="comware",
        title="H3C or HPE Comware",
        profile="comware",
        header=FRAME_HEADER,
        packet=_JUMBO,
        read=_read,
        marks=(rf"version 7\.\d[\d.]*, |{_SHARED}", _LINES, _OTHERS),
    ),
    Platform(
        name="comware-5",
        title="H3C or HPE Comware 5",
        profile="comware-5",
        header=FRAME_HEADER,
        packet=_JUMBO,
        read=_read,
        marks=(rf"version 5\.\d[\d.]*, |{_SHARED}", _LINES, _OTHERS),
    ),
    Platform(
        name="huawei",
        title="Huawei VRP",
        profile="huawei",
        header=FRAME_HEADER,
        packet=_JUMBO,
        read=_read,
        marks=(
            _VRP_MARKS,
            (
                r"port link-type |undo portswitch|igmp-snooping(?! ?[{;])"
                r"|\[[~*]?[\w.-]{1,60}-(?:vlan\d|\w*Ethernet\d)"
            ),
            _OTHERS,
        ),
    ),
)
