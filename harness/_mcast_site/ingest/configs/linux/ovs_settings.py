"""Parser for the Open vSwitch columns that ``ovs-vsctl set`` changes (ovs-vswitchd.conf.db(5))."""

import re
from collections.abc import Sequence

from _mcast.config.ovs_commands import split_vsctl
from _mcast_site.model.devices import Settings
from _mcast_site.model.host_settings.options import RSTP_BRIDGE, RSTP_PORT
from ..base.line_coverage import LineStatus, worst_status
from .bridge_settings import parse_boolean, parse_unsigned
from .decisions import harmless_if
from .links import LinkKind, LinuxHost, LinuxLink

_OTHER = {
    "mcast-snooping-aging-time": "membership_interval",
    "mcast-snooping-table-size": "hash_max",
}
_PORT_OTHER = {
    "mcast-snooping-flood": "flood_all",
    "mcast-snooping-flood-reports": "flood_reports",
}
_NO_FLOOD = "mcast-snooping-disable-flood-unregistered"
_PAIR = re.compile(r'"?([\w-]+)"? ?= ?"?([^,}]*?)"?(?= ?[,}]|$)')
_HARMLESS_COLUMN = re.compile(
    r"_uuid|external[_-]ids(?::.*)?|datapath_(?:id|version)|statistics|status|rstp_stat(?:us|istics)|protocols"
    r"|bond_active_slave|bond_fake_iface|netflow|sflow|ipfix|ifindex|ofport|mac_in_use|link_(?:resets|speed)"
    r"|duplex|lacp_current|ovs_version|other_config:(?:mac-aging-time|mac-table-size|bond-rebalance-interval)"
)
"""Matches the Open vSwitch database columns that do not affect cluster traffic.

They hold identifiers, counters, flow monitoring settings and unicast address table settings.
"""
_DEFAULT_VALUE = re.compile(
    r"(?:r?stp_enable|protected|fake_bridge)=false|(?:bond_(?:up|down)delay|ingress_policing_\w+)=0"
    r"|(?:admin|link)_state=up|(?:datapath_)?type=(?:system|internal)|.*=(?:\[\]|\{\}|)"
)


def parse_vsctl_command(host: LinuxHost, words: Sequence[str]) -> LineStatus:
    """Parse the arguments of ``ovs-vsctl``, which may contain several commands separated by ``--``."""
    return worst_status([_command(host, part) for part in split_vsctl(words)])


def _command(host: LinuxHost, words: Sequence[str]) -> LineStatus:
    match words:
        case ["remove", "Bridge" | "bridge", name, "other_config", key] if key == _NO_FLOOD:
            host.link(name, LinkKind.BRIDGE).bridge.pop("flood_unknown", None)
            return LineStatus.USED
    if words[0] != "set" or len(words) < 4 or words[1].lower() not in {"bridge", "port", "interface"}:
        host.decision.is_host_wide = True
        return LineStatus.NOT_UNDERSTOOD
    is_bridge = words[1].lower() == "bridge"
    host.decision.is_host_wide |= "$" in words[2]
    link = host.link(words[2], LinkKind.BRIDGE if is_bridge else None)
    fate = parse_assignments(link, words[3:], is_bridge=is_bridge)
    return LineStatus.NOT_UNDERSTOOD if "$" in words[2] else fate


def parse_assignments(link: LinuxLink, words: Sequence[str], *, is_bridge: bool) -> LineStatus:
    """Store the ``column=value`` arguments of ``ovs-vsctl``, and return their most severe coverage status."""
    pairs = (word.partition("=") for word in words)
    return worst_status(
        [
            parse_column(link, column, value, is_bridge=is_bridge) if equals else LineStatus.NOT_UNDERSTOOD
            for column, equals, value in pairs
        ]
    )


def parse_column(link: LinuxLink, column: str, value: str, *, is_bridge: bool) -> LineStatus:
    """Store one database column of an Open vSwitch bridge, port or interface, and return its
    coverage status.
    """
    column, value = column.replace("other-config", "other_config"), value.strip('"')
    if column == "other_config" and value.strip("{}"):
        pairs = _PAIR.findall(value)
        fates = [parse_column(link, f"{column}:{key}", text, is_bridge=is_bridge) for key, text in pairs]
        return worst_status(fates) if len(pairs) == value.count("=") > 0 else LineStatus.NOT_UNDERSTOOD
    store = parse_bridge_column if is_bridge else parse_port_column
    if value not in {"[]", "{}"} and store(link, column, value):
        return LineStatus.USED
    return harmless_if(not can_affect_traffic(column) or _DEFAULT_VALUE.fullmatch(f"{column}={value}"))


def parse_bridge_column(link: LinuxLink, column: str, value: str) -> bool:
    """Store a database column of an Open vSwitch bridge.

    Return False if the column contains no known setting.
    """
    link.as_ovs()
    column, _, key = column.partition(":")
    if column == "mcast_snooping_enable" and (on := parse_boolean(value)) is not None:
        link.bridge["snooping"] = on
        return True
    if column == "rstp_enable":
        link.bridge.pop("rstp", None)
        if value == "true":
            link.bridge["rstp"] = True
        return value == "true"
    if column == "fail_mode" and value.strip("[]"):
        link.bridge["fail_mode"] = value
        return True
    return column == "other_config" and _other(link, key, value)


def _other(link: LinuxLink, key: str, value: str) -> bool:
    if key == _NO_FLOOD and (on := parse_boolean(value)) is not None:
        link.bridge["flood_unknown"] = not on
        return True
    number = parse_unsigned(value)
    if key in _OTHER and number is not None:
        link.bridge[_OTHER[key]] = number
        return True
    # The setting "rstp" has a column of its own.
    return key != "rstp" and key in RSTP_BRIDGE and _store(link.bridge, key, value)


def _store(settings: Settings, key: str, value: str) -> bool:
    """Store a boolean or an unsigned integer. Return False if the value is neither."""
    parsed = value == "true" if value in {"true", "false"} else parse_unsigned(value)
    if parsed is not None:
        settings[key] = parsed
    return parsed is not None


def can_affect_traffic(column: str) -> bool:
    """Return whether an Open vSwitch database column can affect cluster traffic.

    Unknown columns are assumed to affect it.
    """
    return not _HARMLESS_COLUMN.fullmatch(column)


def parse_port_column(link: LinuxLink, column: str, value: str) -> bool:
    """Store a database column of an Open vSwitch port or interface.

    Return False if the column contains no known setting.
    """
    column, _, key = column.partition(":")
    number = parse_unsigned(value)
    if column == "tag" and number is not None:
        link.access = number
    elif column == "trunks":
        link.vlan_lists = [value.strip("[] ").replace(", ", ",")]
    elif column == "vlan_mode" and value.strip("[]"):
        link.port["vlan_mode"] = value
    elif column == "mtu_request" and number is not None:
        link.mtu = number
    elif column == "other_config" and key in _PORT_OTHER and (on := parse_boolean(value)) is not None:
        link.port[_PORT_OTHER[key]] = on
    elif column == "other_config" and key in RSTP_PORT:
        return _store(link.port, key, value)
    else:
        return _bond_column(link.bond, column, key, value)
    return True


def _bond_column(settings: Settings, column: str, key: str, value: str) -> bool:
    """Store a column of a bond. ``finish`` later combines ``lacp`` and ``bond_mode`` into the bond's mode."""
    match column, key, value:
        case ("lacp", "", "active" | "passive" | "off"):
            settings[column] = value
        case ("bond_mode", "", "active-backup" | "balance-slb" | "balance-tcp"):
            settings[column] = value
        case ("other_config", "lacp-time", _):
            settings["lacp_rate"] = value
        case ("other_config", "bond-primary", _):
            settings["primary"] = value
        case ("other_config", "lacp-fallback-ab", _):
            return _store(settings, key, value)
        case ("bond_updelay" | "bond_downdelay", "", _) if value != "0":
            return _store(settings, column, value)
        case _:
            return False
    return True
