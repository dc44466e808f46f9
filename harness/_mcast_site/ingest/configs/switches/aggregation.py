"""Parses a switch's LACP modes, multi-chassis LAGs (MLAG, vPC, VLT and VSX) and stack members."""

from _mcast_site.model.devices import Device, Port
from _mcast_site.model.vlan_ranges import vlans
from ..base.ports import parse_port_list
from .interfaces import add_to_lag
from .setting_index import CISCO_LIKE, COMWARE, SettingIndex

_MEMBER_MODE = r"(?:channel-group|port-channel) \d+(?: force)?(?: mode (?P<mode>\w+).*)?"
_PORT_MODE = r"(?:switchport mode|port link-type) (.+)"
_PAGP = {"desirable": "active", "auto": "passive"}
_MLAG_ID = (
    r"(?:vpc|mlag|vlt-port-channel|vlt-peer-lag port-channel|port (?:m-lag|drni) group|dfs-group \d+ m-lag"
    r"|aggregated-ether-options mc-ae mc-ae-id) (?P<id>\d{1,5})"
    r"|interface lag ?(?P<own>\d{1,5}) multi-chassis.*"
)
_PEER_LINK = r"vpc peer-link|(?:port m-lag )?peer-link \d|port drni intra-portal-port \d"
_DOMAINS = ("mlag configuration", "vlt domain", "vlt-domain", "vsx")
_DOMAIN_ID = (
    r"(?:vpc domain|vlt[ -]domain|domain-id|system-mac|(?:m-lag|drni) system-mac|dfs-group"
    r"|switch-options service-id) (?P<id>\S+)"
)
_KEEPALIVE = r"(?i).*(?:keep-?alive|heartbeat|back-?up[ -]|dual-active|liveness|\bmad\b).*"
"""Matches the statements with which MLAG peers detect each other when their peer link fails."""
_OS10_PEER_LINK = "port-channel1000"
_STACK_MEMBER = (
    r"(?:switch (\d{1,2}) provision|(?:stack[ -]unit|irf member|vsf member|virtual-chassis member) (\d{1,2})"
    r"|member (\d{1,2}) (?:type|\d+))(?: .*)?"
)
_LACP_RATE = (
    r"(?:aggregated-ether-options )?lacp[ -](?:rate|timer|timeout|period|periodic)[ =](?P<rate>\w+)(?: .*)?"
)
_FAST_RATES = frozenset({"fast", "short", "1sec"})
_VLAN_KEYS = ("mode", "vlan", "native", "vlans")
_MEMBERS_MUST_MATCH = frozenset({"cisco-ios", "cisco-nxos", *COMWARE})
"""The platforms that remove a member port from a LAG if the port and the LAG have different VLAN settings."""


def read_aggregation(index: SettingIndex) -> None:
    """Parse a switch's LACP modes, multi-chassis LAG settings and stack members into the device model."""
    _lacp_modes(index)
    _lacp_rates(index)
    _multi_chassis(index)
    ports = (*index.device.lags.values(), *index.device.ports.values())
    if any(port.settings.get("multi_chassis") for port in ports):
        index.device.monitors_mlag_peer = bool(index.find(_KEEPALIVE))
    if index.device.platform in _MEMBERS_MUST_MATCH:
        _check_members(index)
        _inherit_from_members(index)
    for _, match in index.find(_STACK_MEMBER):
        index.device.stack_members.add(int(next(filter(None, match.groups()))))


def _lacp_modes(index: SettingIndex) -> None:
    device = index.device
    modes: dict[str, dict[str, str]] = {name: {} for name in device.lags}
    for port, setting, match in index.of_ports(_MEMBER_MODE):
        if setting.is_no or port.lag not in modes:
            continue
        mode = match["mode"] or "on"
        if mode in _PAGP and device.platform in CISCO_LIKE:
            index.coverage.mark_not_understood(setting.line, "PAgP is modelled as LACP")
            mode = _PAGP[mode]
        modes[port.lag][port.name] = {"on": "off", "passive": "passive"}.get(mode, "active")
        device.lags[port.lag].lines["lacp"] = setting.line.number
    for port, setting, match in index.of_ports(r"lacp[ -]mode(?:[ =](active|passive))?"):
        lag = device.lags.get(port.lag or port.name)
        if lag is not None and lag.bundling == "lacp":
            modes[lag.name][port.name] = (
                "passive" if match[1] == "passive" and not setting.is_no else "active"
            )
            lag.lines["lacp"] = setting.line.number
            index.claim(setting)
    for lag in device.lags.values():
        _set_mode(index, lag, modes[lag.name])


def _lacp_rates(index: SettingIndex) -> None:
    """Set the rate of each LACP LAG. A rate that is set on member ports is fast only if all of them agree.

    Junos defaults to the fast rate. The slow rate is used for all other platforms, because it is the usual
    default and does not hide a long failover.
    """
    device = index.device
    is_fast = {
        port.name: match["rate"] in _FAST_RATES and not setting.is_no
        for port, setting, match in index.of_ports(_LACP_RATE)
    }
    default = device.platform.startswith("junos")
    for lag in (lag for lag in device.lags.values() if lag.lacp in {"active", "passive"}):
        members = [is_fast.get(name, default) for name in lag.members] or [default]
        lag.lacp_rate = "fast" if is_fast.get(lag.name, all(members)) else "slow"


def _set_mode(index: SettingIndex, lag: Port, modes: dict[str, str]) -> None:
    """Set the LACP mode of a LAG from the mode that is configured on the LAG or on its member ports.

    A single member port in active mode is enough to start LACP negotiation.
    """
    default = {"": "", "lacp": "active"}.get(lag.bundling, "off")
    found = {modes[lag.name]} if lag.name in modes else {modes.get(name, default) for name in lag.members}
    lag.lacp = lag.lacp or next((mode for mode in ("active", "passive", "off") if mode in found), default)
    if "off" in found and len(found) > 1:
        numbers = {
            index.device.ports[name].lines.get("members") for name, mode in modes.items() if mode == "off"
        }
        _flag(index, numbers, f"the members of {lag.name} mix static and LACP modes, which is not modelled")


def _multi_chassis(index: SettingIndex) -> None:
    device = index.device
    for port, setting, match in index.of_ports(_MLAG_ID):
        if port.name in device.lags:
            port.mlag = None if setting.is_no else int(match["id"] or match["own"])
            port.lines["mlag"] = setting.line.number
            if setting.text.startswith("vlt-peer-lag"):  # names the peer's LAG, whose number may differ
                port.mlag = min((*(vlans(port.name.split()[-1]) or ()), port.mlag)) if port.mlag else None
            index.claim(setting)
    for port, setting, _ in index.of_ports(_PEER_LINK):
        port.is_peer_link = not setting.is_no
        port.lines["is_peer_link"] = setting.line.number
        index.claim(setting)
    for setting, match in index.find(r"(?:peer-link|inter-switch-link|discovery-interface) (.+)"):
        if (
            setting.block.startswith(_DOMAINS)
            and not setting.is_no
            and (link := _peer_link(device, match[1]))
        ):
            link.is_peer_link = True
            link.lines["is_peer_link"] = setting.line.number
    for setting, match in index.find(rf"{_DOMAIN_ID}|vsx"):
        is_nested = setting.text.startswith(("domain-id", "system-mac"))
        is_in_place = setting.block.startswith(("mlag conf", "vsx")) if is_nested else not setting.block
        if is_in_place and not setting.is_no:
            device.mlag_domain = match["id"] or device.mlag_domain or "vsx"
            device.lines["mlag_domain"] = setting.line.number


def _peer_link(device: Device, text: str) -> Port | None:
    """Return the port or LAG that a multi-chassis peer link statement refers to.

    Dell OS10 automatically combines the listed ports into a LAG.
    """
    if device.platform == "dell-os10":
        for number in parse_port_list(text.replace("ethernet", "")) or ():
            add_to_lag(device, device.port(f"ethernet{number}"), _OS10_PEER_LINK, "static")
            device.lags[_OS10_PEER_LINK].lacp = "off"
        return device.lags.get(_OS10_PEER_LINK)
    wanted = text.replace(" ", "").lower()
    ports = (*device.lags.values(), *device.ports.values())
    return next((port for port in ports if port.name.replace(" ", "").lower() == wanted), None)


def _check_members(index: SettingIndex) -> None:
    """Flag the VLAN settings of LAG member ports that conflict with the settings of the LAG.

    A LAG command that appears after the member's setting is not a conflict, because the command also changes
    the member ports.
    """
    device = index.device
    modes = {port.name: "access" if s.is_no else match[1] for port, s, match in index.of_ports(_PORT_MODE)}
    for port in device.ports.values():
        lag = device.lags.get(port.lag)
        if lag is None or lag.lines.get("port") == lag.lines.get("members"):
            continue
        shared_mode = modes.get(lag.name)
        for key, own, shared in (
            ("mode", shared_mode and modes.get(port.name, shared_mode), shared_mode),
            ("vlan", port.vlan or 1, lag.vlan or 1),
            ("native", port.native or 1, lag.native or 1),
            ("vlans", _allowed(port), _allowed(lag)),
        ):
            if own != shared and port.lines.get(key, 0) > lag.lines.get(key, 0):
                reason = f"this setting differs from that of {lag.name}, which can suspend the member"
                _flag(index, {port.lines[key]}, reason)


def _inherit_from_members(index: SettingIndex) -> None:
    """Copy the VLAN settings of a LAG's first member port to the LAG, if the LAG has no VLAN settings.

    The switch copies these settings in the same way when it creates the LAG.
    """
    device = index.device
    trunks = {
        port.name for port, s, match in index.of_ports(_PORT_MODE) if match[1] == "trunk" and not s.is_no
    }
    for lag in device.lags.values():
        first = device.ports.get(lag.members[0]) if lag.members else None
        if first is not None and lag.lines.keys().isdisjoint(_VLAN_KEYS) and lag.mode == "default":
            lag.vlan, lag.native, lag.allowed = first.vlan, first.native, first.allowed
            lag.mode = "trunk" if first.name in trunks else lag.mode
            lag.lines |= {key: first.lines[key] for key in _VLAN_KEYS if key in first.lines}


def _allowed(port: Port) -> tuple[int, ...] | None:
    return () if port.allowed == "none" else vlans("1-4094" if port.allowed in {"", "all"} else port.allowed)


def _flag(index: SettingIndex, numbers: set[int | None], reason: str) -> None:
    for number in filter(None, numbers):
        index.coverage.mark_not_understood(index.lines[number], reason)
