"""Removal of secrets from the files that can contain arbitrary commands or text.

A secret in a shell command has no fixed position or keyword. Each function therefore keeps only the start of
a statement that matches the syntax of a known setting, and hides the rest. Line numbers are preserved.
"""

from __future__ import annotations

import re

from multicast_harness._internal.secrets import HIDDEN, scrub_configuration

_STATEMENT = re.compile(r"^(?:.*\\\r?\n)*+.*", re.MULTILINE)
"""Matches a line together with its continuation lines."""
_ADDRESS = r"(?:\d+(?:\.\d+){3}|[\da-fA-F]*:[\da-fA-F:.]+(?:%\w+)?)(?:/\d+)?"
_HOSTS_ENTRY = re.compile(rf"\s*(?:{_ADDRESS}(?:[ \t]+[\w.-]+)*+)?")
_FIREWALL_ENTRY = re.compile(
    rf"\s*(?:\[[\w -]+\]|\w+:[ \t]*[\w=,/.-]+|\|?(?:IN|OUT|FORWARD|GROUP) [^#\n]*"
    rf"|(?:[\w-]+[ \t]+|! ?)?{_ADDRESS}|!?(?:dc|guest|sdn)/[\w-]+)?"
)

_INTERFACE_OPTION = (
    r"(?:iface|auto|mapping|rename|template|source|source.directory|address|netmask|gateway|broadcast|network"
    r"|pointopoint|metric|scope|mtu|hwaddress|slaves|vlan|vrf|%\s*(?:for|endfor)"
    r"|(?:allow|no|address|bridge|bond|mstpctl|vlan|vxlan|vrf|ovs|link|dns)[-_][\w-]+)(?![\w-])[^#]*"
)
_ARGUMENTS = r"(?:\$IFACE|\$\{IFACE\}|2>&1|\\\r?\n|[^;&|#`$\n])*+"
_NETWORK_COMMAND = (
    r"(?:(?:if|then|sudo|exec|[({]|(?:\S*/)?(?:ba|da)?sh -c)\s*[\"']?)*(?:(?:/usr)?/s?bin/)?"
    r"(?:(?:echo|printf)(?: -n)? [\"']?[\w.:+-]*[\"']? ?(?:>|\| ?tee(?: -a)?) ?[\"']?/(?:sys|proc/sys)/"
    r"|ip(?: -\w+)* (?:l|link|a|addr|address|r|ro|route|rule|neigh|maddr)\b"
    r"|(?:bridge|brctl|ifconfig|ifenslave|ethtool|tc|route|ovs-vsctl|sysctl|modprobe|(?:ip6?|eb)tables[\w-]*|nft"
    rf"|resolvconf|resolvectl|sleep|true|false|exit|test|\[|fi)(?![\w.=-])){_ARGUMENTS}"
)
"""Matches a command that configures the network. Such commands introduce their secrets with a keyword."""
_HOOK = rf"(?:pre-|post-)?(?:up|down)\s+(?:{_NETWORK_COMMAND}[;&|\s\\]*)*+"
_INTERFACES_ENTRY = re.compile(rf"\s*(?:{_INTERFACE_OPTION}|(?:{_HOOK})?(?:[a-zA-Z/][\w./-]*(?=\s|$))?)")
"""Matches the known options and commands, and the name of the first unknown option or program."""
_MESSAGE = re.compile(r"(?:echo|printf|logger) [^;&|>`$\\]+")
"""Matches a command that only prints a message."""

_KEEPALIVED_SETTING = (
    r"(?:vrrp_\w+|interface|dev|label|scope|brd|state|priority|advert_int|version|virtual_router_id|router_id"
    r"|auth_type|strict_mode|(?:mcast|unicast)_\w+_ip|use_vmac|garp_\w+|preempt_delay|interval|timeout|weight"
    r"|rise|fall|include|virtual_server|real_server)[ \t]+\"?[\w.:/*${}-]+\"?"
)
_BRACE = rf"\w*[ \t]*\{{(?=\s|$|{_ADDRESS})|\}}"
_KEEPALIVED_ENTRY = re.compile(
    rf"\s*(?:(?:@\^?[\w.-]+|{_KEEPALIVED_SETTING}|{_BRACE}|{_ADDRESS}|\d+\b)[ \t]*)*+"
    r"(?:(?:script|notify\w*|misc_path|\w+_script|quorum_(?:up|down))[ \t]+\"?/[\w./-]+\"?"
    r"|[\d.]*\$\{?\w+\}?[\d./]*|[a-zA-Z][\w.-]*(?=\s|$)(?:[ \t]+weight[ \t]+-?\d+)?)?"
)
"""Matches the conditions and known settings, and a variable, a script path or the first unknown keyword."""
_QUOTED_OR_COMMENT = re.compile(r""""[^"]*"|'[^']*'|\s[#!].*""")


def scrub_hosts(text: str) -> str:
    """Keep only the addresses and names in /etc/hosts."""
    return _keep(_HOSTS_ENTRY, text)


def scrub_firewall_file(text: str) -> str:
    """Keep only the options, rules, aliases and IP sets in a firewall file of Proxmox VE."""
    return _keep(_FIREWALL_ENTRY, text)


def scrub_interfaces_file(text: str) -> str:
    """Keep only the network options and network commands in an ifupdown file."""
    scrubbed = _keep(_INTERFACES_ENTRY, scrub_configuration(text)).split("\n")
    for index, line in enumerate(text.split("\n")):
        kept, _, _ = scrubbed[index].partition(f" {HIDDEN}")
        program = re.split(r"[\s/;&|]", kept)[-1]
        if kept != scrubbed[index] and _MESSAGE.fullmatch(line, len(kept) - len(program)):
            scrubbed[index] = f'{kept} "{HIDDEN}"'  # The quotes show that no further command is hidden.
    return "\n".join(scrubbed)


def scrub_keepalived(text: str) -> str:
    """Keep only the structure, the VRRP settings and the paths of scripts in keepalived.conf."""
    return _keep(_KEEPALIVED_ENTRY, text, has_blocks=True)


def _keep(known: re.Pattern[str], text: str, *, has_blocks: bool = False) -> str:
    """Hide the part of each statement that follows the match of ``known``."""

    def scrub(statement: re.Match[str]) -> str:
        match = known.match(statement[0])
        kept = match[0] if match else ""
        rest = statement[0][len(kept) :]
        if not rest.strip():
            return statement[0]
        if marker := re.match(r"\s*[#!]+", rest):
            hidden = f" {HIDDEN}" if rest[marker.end() :].strip() else ""
            return kept + marker[0] + hidden + "\n" * rest[marker.end() :].count("\n")
        separator = " " if kept[-1:].strip() else ""
        quote = '"' * (kept.count('"') % 2)
        tokens = _QUOTED_OR_COMMENT.sub("", f"{quote}{rest}").split() if has_blocks else []
        braces = "".join(f" {token}" for token in tokens if token in {"{", "}"})
        return kept + separator + HIDDEN + quote + braces + "\n" * rest.count("\n")

    return _STATEMENT.sub(scrub, text)
