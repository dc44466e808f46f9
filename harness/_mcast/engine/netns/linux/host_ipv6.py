"""Configure IPv6 on a lab host so that addresses work immediately and no unwanted traffic is sent.

By default, a stack spends a second on duplicate address detection, sends router solicitations, and repeats
its reports at its own pace (RFC 4862, RFC 4861, RFC 9777). Here, addresses are assigned statically without
duplicate address detection. Settings that netlink cannot change are written before the interface comes up, to
the files described in the kernel's Documentation/networking/ip-sysctl.rst.
"""

import os
import socket
from dataclasses import dataclass
from functools import cache
from ipaddress import IPv6Address, IPv6Interface
from pathlib import Path

from .address_setup import IFA_F_NODAD
from .messages import Attributes, Template, encode_address

MLDV1_REPORT_INTERVAL_MS = 10_000
MLDV2_REPORT_INTERVAL_MS = 1_000
"""The kernel's default MLDv2 unsolicited report interval, in milliseconds
(``mldv2_unsolicited_report_interval``).
"""

_SETTINGS = "/proc/sys/net/ipv6/conf"
_NO_ADDRESS = 1
"""The ``addr_gen_mode`` value that disables automatic IPv6 link-local addresses (IN6_ADDR_GEN_MODE_NONE)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HostIPv6:
    """The IPv6 configuration of a host's eth0 interface.

    If ``mld_version`` is 0, the host uses the querier's MLD version. ``quiet`` disables router solicitations.
    """

    link_local: IPv6Address
    address: IPv6Address
    prefix_length: int
    mldv1_ms: int = MLDV1_REPORT_INTERVAL_MS
    mldv2_ms: int = MLDV2_REPORT_INTERVAL_MS
    mld_version: int = 0
    quiet: bool = True


def write_settings(interface: str, host: HostIPv6) -> None:
    """Write the IPv6 sysctls of an interface in the current namespace. Raises OSError.

    Call this function before the interface is brought up.
    """
    settings = {
        "mldv1_unsolicited_report_interval": host.mldv1_ms,
        "mldv2_unsolicited_report_interval": host.mldv2_ms,
    }
    if host.quiet:
        settings["router_solicitations"] = 0
    if host.mld_version:
        settings["force_mld_version"] = host.mld_version
    for name, value in settings.items():
        _write(f"{_SETTINGS}/{interface}/{name}", value)


def enable_on(interface: str) -> None:
    """Enable IPv6 on one interface, without adding an address. Raises OSError.

    This function is for namespaces in which IPv6 is disabled by default.
    """
    for name, value in (("router_solicitations", 0), ("addr_gen_mode", _NO_ADDRESS), ("disable_ipv6", 0)):
        _write(f"{_SETTINGS}/{interface}/{name}", value)


def is_enabled(interface: str) -> bool:
    """Return False if the kernel's command line has disabled IPv6 on the interfaces of new namespaces."""
    return Path(_SETTINGS, interface, "disable_ipv6").read_bytes().strip() == b"0"


def _write(path: str, value: int) -> None:
    # This runs very often, and Path and text-mode files would double its cost.
    file = os.open(path, os.O_WRONLY)
    try:
        os.write(file, str(value).encode("ascii"))
    finally:
        os.close(file)


@cache
def _template(index: int, prefix_length: int, *, gone: bool) -> Template:
    sentinel = bytes(range(0x21, 0x31))
    attrs: Attributes = [("IFA_ADDRESS", str(IPv6Address(sentinel)))]
    image = encode_address(index, socket.AF_INET6, prefix_length, attrs, flags=IFA_F_NODAD, gone=gone)
    return Template(image, {"address": sentinel})


def address(index: int, interface: IPv6Interface, *, gone: bool = False) -> bytearray:
    """Return the netlink message that adds an IPv6 address to an interface or removes the address.

    An added address is usable immediately.
    """
    template = _template(index, interface.network.prefixlen, gone=gone)
    return template.stamp(address=interface.ip.packed)


def addresses(index: int, host: HostIPv6, *, gone: bool = False) -> tuple[bytearray, ...]:
    """Return the netlink messages that add or remove a host's IPv6 addresses."""
    return (
        address(index, IPv6Interface((host.link_local, 64)), gone=gone),
        address(index, IPv6Interface((host.address, host.prefix_length)), gone=gone),
    )
