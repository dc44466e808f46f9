"""Find the software that the files of a host need, and the errors that show that some of it is missing."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class Software:
    """A ``program``, and the patterns for the paths and the text of the files that need it.

    ``package`` is empty if a default image never has the program. ``units`` are the links that enable it.
    """

    program: str
    paths: str
    text: str = r"\S"
    package: str = ""
    units: tuple[str, ...] = ()


KEYFILES = "/etc/NetworkManager/system-connections/"
"""The folder with NetworkManager's profiles. It ignores a profile that other users can access."""
_NETPLAN = r"/etc/netplan/.+\.yaml"
_SCRIPTS = r"/etc/(?:network/(?!ifupdown2/).+|rc\.local|systemd/system/.+|udev/.+)|/(?:usr/local|opt|root)/.+"
_TOOLS = {"brctl": "bridge-utils", "ethtool": "ethtool", "ifconfig": "net-tools", "ipset": "ipset", "tc": ""}
_COMMAND_START = r"(?m)(?:^|\b(?:up|down|then|do|else)[ \t]|[;&|=/])[ \t]*"
_FRR_FILE = r"/etc/frr/\w+\.conf"
_FRR_INTERFACE = re.compile(r"^[ \t]*(?:interface (\S+)|neighbor (\S+) interface\b)", re.MULTILINE)
_FRR_SETTING = r"(?m)^[ \t]*(?:interface|router|vrf|ip|ipv6) "
_SOFTWARE = (
    Software(program="corosync", paths=r"/etc/corosync/corosync\.conf"),
    Software(program="ifup", paths="/etc/network/interfaces"),
    Software(program="netfilter-persistent", paths=r"/etc/iptables/rules\.v[46]"),
    # Debian's own file has no rules, and loading it would flush those of iptables.
    Software(
        program="nft",
        paths=r"/etc/nftables\.conf",
        text=r"\b(?:accept|drop|reject|include|[sd]nat|masquerade|notrack|set)\b",
        units=("sysinit.target.wants/nftables.service",),
    ),
    Software(
        program="networkctl",
        paths=r"/etc/systemd/network/[^/]+\.(?:network|netdev)",
        units=(
            "multi-user.target.wants/systemd-networkd.service",
            "network-online.target.wants/systemd-networkd-wait-online.service",
        ),
    ),
    Software(program="ufw", paths=r"/etc/ufw/[^/]+\.(?:conf|rules)", package="ufw"),
    Software(program="firewalld", paths="/etc/firewalld/.+"),
    Software(program="shorewall", paths="/etc/shorewall6?/.+"),
    Software(program="NetworkManager", paths=f"{KEYFILES}.+", package="network-manager"),
    Software(program="NetworkManager", paths=".*/ifcfg-.+"),  # Debian's build does not read these files.
    Software(program="netplan", paths=_NETPLAN, package="netplan.io"),
    Software(program="NetworkManager", paths=_NETPLAN, text=r"\bNetworkManager\b", package="network-manager"),
    Software(
        program="ovs-vsctl",
        paths="/etc/network/interfaces.*",
        text=r"\bovs[_-]type\b",
        package="openvswitch-switch",
    ),
    # The file of the package only configures logging.
    Software(program="vtysh", paths=_FRR_FILE, text=_FRR_SETTING, package="frr"),
    # These are also subcommands of ip.
    *(
        Software(program=program, paths=_SCRIPTS, text=f"{_COMMAND_START}{program} ", package="net-tools")
        for program in ("route", "arp")
    ),
    Software(program="cron", paths="/etc/cron.+|/var/spool/cron/.+", text="@reboot"),
    *(
        Software(program=program, paths=_SCRIPTS, text=rf"\b{program} ", package=package)
        for program, package in _TOOLS.items()
    ),
)
_COMMENT = re.compile(r"(?:^|\s)#.*", re.MULTILINE)
_KNOWN_FOLDERS = re.compile(
    r"(?!/etc/network/interfaces\.new$)"
    r"/etc/(?:(?:network|netplan|iptables|nftables(?:\.d)?|ufw|sysctl\.d|systemd|udev)/.+"
    r"|hosts|rc\.local|(?:sysctl|nftables)\.conf)|/(?:usr/local|opt|root)/.+"
)
_SCHEDULED = re.compile(r".*\.timer(?:\.d/.+)?|/etc/cron.+|/var/spool/cron/.+")
_ENABLED_FIREWALLD = re.compile(r".*\.wants/firewalld\.service")
_ASSERTION = re.compile(r"\.c:\d+: \w+: Assertion ")
_MISSING_PROGRAM = re.compile(r"[\w/.+-]+(?=: (?:command )?not found)|(?<=locate executable )[\w/.+-]+")
_MISSING = re.compile(
    r"[\w/]: (?:command )?not found|required file not found|bad interpreter: No such"
    r"|Failed to (?:locate executable|execute) \S+ No such file|returned 127\b"
    r"|missing kernel module|(?:Operation|Protocol|family|revision \d+) not supported"
    r"|Unknown device type|Read-only file system"
    r"|Operation not permitted|/proc/sys/net/(?:core|bridge|netfilter)/|/sys/module/"
)


def without_comments(text: str) -> str:
    """Remove the comments from a script or a configuration file."""
    return _COMMENT.sub("", text)


def needed_software(path: str, text: str) -> Iterator[Software]:
    """Yield the software without which a file of a host does not have its effect."""
    for software in _SOFTWARE:
        if re.fullmatch(software.paths, path) and re.search(software.text, without_comments(text)):
            yield software


def routed_interfaces(path: str, text: str) -> list[str]:
    """Return the interfaces that a file of FRR configures, or on which it has an unnumbered BGP peer."""
    matches = _FRR_INTERFACE.findall(text) if re.fullmatch(_FRR_FILE, path) else ()
    return [stanza or peer for stanza, peer in matches]


def is_in_known_folder(path: str) -> bool:
    """Return whether a host would ignore a file that a booted node has ignored."""
    return _KNOWN_FOLDERS.fullmatch(path) is not None


def is_distribution_specific(path: str) -> bool:
    """Return whether a file is read by the units of Red Hat or SUSE, which other images lack."""
    return path.startswith("/etc/sysconfig/")


def is_scheduled(path: str) -> bool:
    """Return whether a file can start a job at any time after a boot."""
    return _SCHEDULED.fullmatch(path) is not None


def enables_firewalld(path: str) -> bool:
    """Return whether a link enables firewalld. An image either lacks it, or runs it in both boots."""
    return _ENABLED_FIREWALLD.fullmatch(path) is not None


def shows_failed_assertion(message: str) -> bool:
    """Return whether a C program has aborted because of a defect of its own."""
    return _ASSERTION.search(message) is not None


def missing_programs(message: str) -> list[str]:
    """Return the programs that a shell or systemd may have failed to find, according to an error."""
    return _MISSING_PROGRAM.findall(message)


def shows_missing_software(message: str) -> bool:
    """Return whether an error results from a program, a kernel feature or a privilege that a lab lacks."""
    return _MISSING.search(message) is not None
