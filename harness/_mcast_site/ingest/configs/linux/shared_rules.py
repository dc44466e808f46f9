"""Rules for the settings that all host configuration formats share.

These settings concern bonds, spanning tree, routes and MAC addresses. A setting is classified as having no
influence only if both adding and removing the setting leave cluster traffic unchanged, also while a link
fails or recovers.
"""

import re
from collections.abc import Mapping
from ipaddress import IPv4Network, IPv6Network, ip_network

from _mcast.net.addresses import parse_network
from _mcast_site.model.devices import Tunnel
from _mcast_site.model.host_settings.table import BOND_OPTIONS
from _mcast_site.model.host_settings.tools import Omission, Tool
from ..base.line_coverage import LineStatus
from ..base.notes import CodedNote, NoteCode
from .bonds import parse_bond_setting
from .bridge_settings import parse_boolean, parse_bridge_setting, parse_unsigned
from .decisions import harmless_if, used_if
from .links import LinuxHost, LinuxLink

_HARMLESS_BOND = re.compile(
    r"ad(?:actor)?sys(?:tem)?prio(?:rity)?=.*|usecarrier=(?:1|yes|on)"
    r"|(?:all(?:slaves|members)active|lacpbypassallow)=(?:0|no|off|false)"
)
"""Matches the bond options that affect neither cluster traffic nor a failover: priorities and defaults."""
_STP_PARAMETER = re.compile(
    r"hello(?:time)?(?:sec)?|priority|bridgeprio|(?:path)?costs?|portprio(?:s|rity|rities)?"
)
_STP_TIMERS = {
    **dict.fromkeys(("fd", "delay", "forwarddelay", "forwarddelaysec"), "forward_delay"),
    **dict.fromkeys(("maxage", "maxagesec"), "max_age"),
}
_STP_LIMITS_S = {"forward_delay": (2, 30), "max_age": (6, 40)}
"""The kernel's limits for a bridge that runs STP."""
_SECONDS = re.compile(r"(\d{1,5}(?:\.\d{1,2})?)s?")
_AGEING = frozenset({"ageing", "ageingtime", "agingtime", "ageingtimesec", "gcint"})
"""The names of the bridge options for MAC address ageing, which do not affect delivery.

A bridge floods frames for addresses that have aged out, so the frames still arrive.
"""
_MULTICAST = {4: ip_network("224.0.0.0/4"), 6: ip_network("ff00::/8")}


def bond_option(link: LinuxLink, name: str, value: str) -> LineStatus:
    """Store a bond option that has the kernel's name, and return the coverage status of the line."""
    if parse_bond_setting(link.bond, name, value):
        return LineStatus.USED
    return _unknown_bond_option(name, value)


def named_bond_option(link: LinuxLink, names: Mapping[str, str], name: str, value: str) -> LineStatus:
    """Like ``bond_option``, for a format that has its own ``names``, and no numbers for the choices."""
    key = names.get(name)
    if key is None:
        return _unknown_bond_option(name, value)
    status = bond_option(link, key, value)
    has_choices = key == "mode" or BOND_OPTIONS[key].choices
    return LineStatus.NOT_UNDERSTOOD if has_choices and value.isdecimal() else status


def _unknown_bond_option(name: str, value: str) -> LineStatus:
    return harmless_if(_HARMLESS_BOND.fullmatch(f"{_letters(name)}={value.lower()}"))


def bridge_setting(host: LinuxHost, link: LinuxLink, name: str, value: str) -> LineStatus:
    """Parse a setting of a bridge in a format that uses the kernel's names and units."""
    letters = _letters(name)
    if letters == "vlanfiltering" and (on := parse_boolean(value)) is not None:
        link.vlan_aware = on
        return LineStatus.USED
    if letters in {"defaultpvid", "vlandefaultpvid"}:
        link.default_pvid = parse_unsigned(value) or None
        return used_if(value == "none" or parse_unsigned(value) is not None)
    if name.startswith("multicast"):
        return used_if(parse_bridge_setting(link.bridge, name, value))
    return bridge_option(host, link, name, value)


def tunnel_setting(link: LinuxLink, field: str, value: str) -> LineStatus:
    """Store a value in a field of a VXLAN tunnel. The field is empty if the setting is unknown."""
    link.tunnel = link.tunnel or Tunnel(name=link.name)
    parsed = parse_unsigned(value) if field == "vni" else value
    if field:
        setattr(link.tunnel, field, parsed)
    return used_if(bool(field) and parsed is not None)


def bridge_option(
    host: LinuxHost, link: LinuxLink, name: str, value: str, *, units_per_s: int = 1
) -> LineStatus:
    """Parse a bridge or port option that is unrelated to multicast and VLANs, and return its status."""
    name = _letters(name)
    if name in {"stp", "stpstate"}:
        link.bridge["stp"] = parse_boolean(value) is not False
        return used_if(parse_boolean(value) is not None)
    if name in _STP_TIMERS:
        if value in {"0", "1"}:
            host.decision.doubt_if(
                lambda: _rejects_short_timer(host, link),
                "this timer is too short for STP, so it or the bridge is rejected",
            )
        if _stp_timer(link, _STP_TIMERS[name], value, units_per_s) and link.bridge.get("stp"):
            return LineStatus.USED
        return host.decision.matters_on_change("spanning tree timers apply only while STP is on")
    if _STP_PARAMETER.fullmatch(name):
        return host.decision.matters_on_change("the election of the root bridge is not modelled on hosts")
    return harmless_if(name in _AGEING)


def _rejects_short_timer(host: LinuxHost, bridge: LinuxLink) -> bool:
    """Return whether the host's tool rejects a timer below the limit. The other tools raise the timer."""
    is_strict = not {Tool.IFUPDOWN, Tool.NETWORK_MANAGER}.isdisjoint(host.device.tooling.candidates)
    return is_strict and bool(bridge.bridge.get("stp"))


def _stp_timer(link: LinuxLink, key: str, value: str, units_per_s: int) -> bool:
    """Store a spanning tree timer in seconds. Return False if the value is invalid or too large."""
    number = _SECONDS.fullmatch(value)
    shortest_s, longest_s = _STP_LIMITS_S[key]
    if number is None or float(number[1]) > longest_s * units_per_s:
        return False
    link.bridge[key] = float(max(shortest_s, float(number[1]) / units_per_s))
    return True


def route(host: LinuxHost, destination: str) -> LineStatus:
    """Return the coverage status of a line that adds a static route.

    A route is relevant if its destination includes multicast addresses or a directly attached host.
    """
    network = parse_network("0.0.0.0/0" if destination == "default" else destination)
    if network is None:
        host.decision.is_host_wide = True
        return LineStatus.NOT_UNDERSTOOD
    host.decision.matters_for_routing()
    if network.prefixlen:
        host.decision.is_host_wide = True
        host.decision.doubt_if(lambda: _diverts(host, network), CodedNote(NoteCode.DIVERTING_ROUTE))
    return LineStatus.WITHOUT_INFLUENCE


def mac_address(host: LinuxHost) -> LineStatus:
    """Return the coverage status of a line that specifies a MAC address.

    A MAC address can select the hardware that a configuration applies to.
    """
    return host.decision.matters_on_change("MAC addresses and hardware matching are not modelled")


def require_lease(host: LinuxHost, link: LinuxLink, version: int, setting: str) -> None:
    """Record that NetworkManager deactivates an interface which obtains no automatic address of a family.

    An interface that has only a DHCP address is unusable without that lease in any case.
    """
    if version == 6 or any(address != "dhcp" for address in link.addresses):
        reason = (
            f"NetworkManager deactivates {link.name} unless it obtains an automatic IPv{version} address, "
            f"because of {setting}"
        )
        host.device.tooling.omissions.append(Omission(link.name, setting, reason, is_rejected=False))


def parse_vlan_list(link: LinuxLink, value: str) -> bool:
    """Parse a NetworkManager VLAN list, such as ``10-20, 1 pvid untagged``, and store it for an interface.

    Return False if a VLAN is untagged in only one direction, because the device model cannot represent that
    case.
    """
    entries = [part.split() for part in re.split("[,;]", value) if part.strip()]
    for vlan, *flags in entries:
        if "pvid" in flags:
            link.pvid = parse_unsigned(vlan)
        else:
            link.vlan_lists.append(vlan)
    return all(sorted(flags) in ([], ["pvid", "untagged"]) for _, *flags in entries)


def _diverts(host: LinuxHost, network: IPv4Network | IPv6Network) -> bool:
    if network.overlaps(_MULTICAST[network.version]):
        return True
    lengths = (length for length in host.prefix_lengths[network.version] if length <= network.prefixlen)
    return any(network.supernet(new_prefix=length) in host.networks for length in lengths)


def _letters(name: str) -> str:
    return name.lower().replace("-", "").replace("_", "")
