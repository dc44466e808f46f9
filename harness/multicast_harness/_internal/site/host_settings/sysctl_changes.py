"""Compare two listings of a host's network sysctls, and name the changes that can remove a path.

The effects are those in the kernel's Documentation/networking/ip-sysctl.rst.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import NamedTuple

from ..linux_commands import is_namespace_sysctl, sysctl_key

_DERIVED = frozenset({"nf_conntrack_count", "mtu"})
"""The kernel changes these values itself."""
_WHEN_DISABLED = {
    r"ip_forward|(?:bc_|mc_)?forwarding": "it may no longer route for guests or other hosts",
    r"proxy_(?:arp\w*|ndp)": "it may no longer answer for the addresses of guests",
    r"ip_nonlocal_bind": "a service cannot bind a floating address that another host holds",
    r"accept_ra(?:_defrtr|_pinfo)?|autoconf": "it may lose its automatic IPv6 addresses or routes",
    r"accept_local|route_localnet|src_valid_mark|\w+_l3mdev_accept": "it may drop more packets",
}
_WHEN_ENABLED = {
    r"disable_ipv6": "it loses IPv6",
    r"bridge-nf-(?:call|filter)-.+": "its firewall also filters the bridged traffic of guests",
    r"(?:icmp_)?echo_ignore_all": "health checks that ping it fail",
    r"drop_(?:gratuitous_arp|unsolicited_na)": "it misses the failover of an address",
    r"ip_no_pmtu_disc": "it may not adapt to a path with a lower MTU",
}
_WHEN_LOWERED = {
    r"ip_default_ttl|hop_limit": "its packets may expire on a routed path",
    r"igmp_max_\w+": "other programs may fail to join their groups",
}
_STRICT = "1"
"""The value of rp_filter that requires a packet to arrive on the interface of the route to its source."""


class SysctlChange(NamedTuple):
    """The new value of a sysctl. ``risk`` is a clause about the host, and is empty if no harm is known."""

    path: str
    value: str
    risk: str

    def __str__(self) -> str:
        return f"{sysctl_key(self.path)}={self.value}"


def compare_sysctls(
    old: Mapping[str, str], new: Mapping[str, str], interfaces: Collection[str]
) -> list[SysctlChange]:
    """Return the changes, with the global sysctls first. The keys are paths below /proc/sys.

    ``interfaces`` names the interfaces that have an address in both versions. Network tools adjust the
    sysctls of the others, such as bridge ports, so those changes have no risk.
    """
    changes = []
    for path in sorted(old.keys() & new.keys(), key=lambda path: (path.count("/"), path)):
        *folders, name = path.split("/")
        if old[path] == new[path] or name in _DERIVED or not is_namespace_sysctl(path):
            continue
        scope = folders[-1] if "conf" in folders else "all"
        if scope != "all" and scope not in interfaces:
            risk = ""
        elif name == "rp_filter":
            risk = _reverse_path_risk(old, new, interfaces)
        else:
            risk = _risk(name, old[path], new[path])
        changes.append(SysctlChange(path, new[path], risk))
    return changes


def _risk(name: str, old: str, new: str) -> str:
    risks: dict[str, str] = {}
    if old == "0":
        risks |= _WHEN_ENABLED
    if new == "0":
        risks |= _WHEN_DISABLED
    if old.isdecimal() and new.isdecimal() and int(new) < int(old):
        risks |= _WHEN_LOWERED
    return next((risk for names, risk in risks.items() if re.fullmatch(names, name)), "")


def _reverse_path_risk(old: Mapping[str, str], new: Mapping[str, str], interfaces: Collection[str]) -> str:
    if len(interfaces) < 2:
        return ""
    for interface in interfaces:
        if _reverse_path_mode(old, interface) != _STRICT and _reverse_path_mode(new, interface) == _STRICT:
            return "it drops packets whose replies would leave through another interface"
    return ""


def _reverse_path_mode(sysctls: Mapping[str, str], interface: str) -> str:
    return max(sysctls.get(f"net/ipv4/conf/{scope}/rp_filter", "0") for scope in ("all", interface))
