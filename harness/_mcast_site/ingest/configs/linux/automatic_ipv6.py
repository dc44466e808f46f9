"""Find the interfaces whose files enable DHCPv6 or SLAAC. The device model does not store such addresses."""

import re

from ..base.line_coverage import LineCoverage

_ENABLES_IPV6 = re.compile(
    r"\s*(?:iface \S+ inet6 (?:dhcp|auto)\b|(?:dhcp6|accept-ra): *(?:true|yes)|\[ipv6]method=(?:auto|dhcp)"
    r"|\[Network](?:DHCP ?= ?ipv6|IPv6AcceptRA ?= ?(?:true|yes))|DHCPV6C=\"?yes)"
)


def automatic_ipv6_interfaces(coverage: LineCoverage) -> list[str]:
    """Return the names of the interfaces that request an IPv6 address from a server or a router."""
    names: list[str] = []
    section = ""
    for line in coverage.lines:
        if line.text.startswith("["):  # In a keyfile or a networkd file, the section is part of the pattern.
            section = line.text
        if _ENABLES_IPV6.match(section + line.text):
            names += coverage.subjects(line)
    return list(dict.fromkeys(names))
