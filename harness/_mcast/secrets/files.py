"""Removal of secrets from the files of a host.

A secret in a shell command has no fixed position or keyword. In the files that can contain commands, only the
start of a statement that matches the syntax of a known setting is kept. Line numbers are preserved.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import PurePosixPath

from .keywords import HIDDEN, hide_from
from .outputs import redact_rules
from .settings import redact_settings

_STATEMENT = re.compile(r"^(?:.*\\\r?\n)*+.*", re.MULTILINE)
"""Matches a line together with its continuation lines."""
_ADDRESS = r"(?:\d+(?:\.\d+){3}|[\da-fA-F]*:[\da-fA-F:.]+(?:%\w+)?)(?:/\d+)?"
_HOSTS_ENTRY = re.compile(rf"\s*(?:{_ADDRESS}(?:[ \t]+[\w.-]+)*+)?")
_SYSCTL_ENTRY = re.compile(r"\s*(?:-?net[./][\w./*-]+(?<!_key)(?<!_secret)[ \t]*=[\d \t,-]+(?![^#;\r]))?")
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
_SCRIPT_KEYWORD = r"(?:script|notify\w*|misc_path|\w+_script|quorum_(?:up|down))"
_BRACE = rf"\w*[ \t]*\{{(?=\s|$|{_ADDRESS})|\}}"
_KEEPALIVED_ENTRY = re.compile(
    rf"\s*(?:(?:@\^?[\w.-]+|{_KEEPALIVED_SETTING}|{_BRACE}|{_ADDRESS}|\d+\b)[ \t]*)*+"
    rf"(?:{_SCRIPT_KEYWORD}[ \t]+\"?/[\w./-]+\"?"
    r"|[\d.]*\$\{?\w+\}?[\d./]*|[a-zA-Z][\w.-]*(?=\s|$)(?:[ \t]+weight[ \t]+-?\d+)?)?"
)
"""Matches the conditions and known settings, and a variable, a script path or the first unknown keyword."""
_QUOTED_OR_COMMENT = re.compile(r""""[^"]*"|'[^']*'|\s[#!].*""")
_HOOK_START = re.compile(r"\s*(?:pre-|post-)?(?:up|down)\s+\S")
_SCRIPT_SETTING = re.compile(
    rf"(?:^|\{{)\s*(?:@\S+\s+)?(?!vrrp_script|track_script){_SCRIPT_KEYWORD}\s+[\"'\w/]"
)
_PROGRAM_CALL = re.compile(
    rf"""(?:^\s*|`|\$\(|=["']?|: ["']?|\bsudo )(?!{_NETWORK_COMMAND})"""
    r"(?=[\w./+-]{0,200}(?:/(?:s?bin|libexec)/|\.(?:sh|py|pl)\b))[\w./+-]++(?=[ \t]+\S)"
)
"""Matches the path of a program that does not configure the network, if arguments follow."""
_RULE_COMMENT = re.compile(r"""(?:"(?:[^"\\]|\\.)*+"|[^"#])*+#+""")
"""Matches a line up to the start of its comment."""
_INTERPRETER = re.compile(r"#! ?/[\w/]+ -f")
_XML_FREE_TEXT = re.compile(
    r"(?P<start><!--|<(?:short|description|rule [^<>]*chain=[^<>]*|passthrough[^<>]*)>)"
    r"(?P<text>(?<=<!--).*?(?=-->|\Z)|(?:<!\[CDATA\[.*?\]\]>|[^<])*+)",
    re.DOTALL,
)
"""Matches a comment, a description, or the arguments of a direct rule."""
_XML_PREFIX = re.compile(r"""\bprefix\s*=\s*(?:"[^"]*"|'[^']*')(?P<rest>[^<>]*>)""")
"""Matches a log prefix, and the rest of its tag."""
_CEPH_VALUE = r"""[\w\s.,:/"'\[\]\\-]*"""
_CEPH_LINE = re.compile(
    r"\s*\[[\w.-]+\]|\s*(?:(?:public|cluster)[ _-](?:network|addrv?)|mon[ _-](?:host|addr)|ms[ _-][\w -]+?)"
    rf"\s*={_CEPH_VALUE}"
)


def redact_file(path: str, text: str) -> str:
    """Return the content of a host's file without its secrets. A file of an unknown format is hidden."""
    for pattern, redact_format in (FILE_FORMATS | _SCENARIO_FORMATS).items():
        if PurePosixPath(path).match(pattern):
            return redact_format(text)
    return HIDDEN


def is_hook(line: str) -> bool:
    """Return whether a line starts a shell command of an ifupdown file."""
    return _HOOK_START.match(line) is not None


def hide_program_arguments(line: str) -> str:
    """Hide the arguments of a hook, a script or another program in a line whose file format is unknown."""
    if is_hook(line):
        return _redact_interfaces(line)
    if _SCRIPT_SETTING.search(line):
        return _redact_keepalived(line)
    call = _PROGRAM_CALL.search(line)
    return hide_from(line, call.end()) if call else line


def _redact_hosts(text: str) -> str:
    """Keep only the addresses and names in /etc/hosts."""
    return _keep(_HOSTS_ENTRY, text)


def _redact_sysctl_file(text: str) -> str:
    """Keep only the numeric network settings in a sysctl file."""
    return _keep(_SYSCTL_ENTRY, text)


def _redact_firewall_file(text: str) -> str:
    """Keep only the options, rules, aliases and IP sets in a firewall file of Proxmox VE."""
    return _keep(_FIREWALL_ENTRY, text)


def _redact_interfaces(text: str) -> str:
    """Keep only the network options and network commands in an ifupdown file."""
    redacted = _keep(_INTERFACES_ENTRY, redact_settings(text)).split("\n")
    for index, line in enumerate(text.split("\n")):
        kept, _, _ = redacted[index].partition(f" {HIDDEN}")
        program = re.split(r"[\s/;&|]", kept)[-1]
        if kept != redacted[index] and _MESSAGE.fullmatch(line, len(kept) - len(program)):
            redacted[index] = f'{kept} "{HIDDEN}"'  # The quotes show that no further command is hidden.
    return "\n".join(redacted)


def _redact_keepalived(text: str) -> str:
    """Keep only the structure, the VRRP settings and the paths of scripts in keepalived.conf."""
    return _keep(_KEEPALIVED_ENTRY, text, has_blocks=True)


def _keep(known: re.Pattern[str], text: str, *, has_blocks: bool = False) -> str:
    """Hide the part of each statement that follows the match of ``known``."""

    def hide_rest(statement: re.Match[str]) -> str:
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

    return _STATEMENT.sub(hide_rest, text)


_SETTINGS_FILES = (
    "/etc/corosync/corosync.conf",
    "/etc/pve/corosync.conf",
    "/etc/pve/ha/resources.cfg",
    "/etc/netplan/*.yaml",
    "/etc/systemd/network/*.network",
    "/etc/systemd/network/*.netdev",
    "/etc/systemd/network/*.link",
    "/etc/systemd/network/*.d/*.conf",
    "/etc/NetworkManager/system-connections/*",
    "/etc/sysconfig/network-scripts/ifcfg-*",
    "/etc/sysconfig/network/ifcfg-*",
)


_RULE_FILES = (
    "/etc/iptables/rules.v4",
    "/etc/iptables/rules.v6",
    "/etc/sysconfig/iptables",
    "/etc/sysconfig/ip6tables",
    "/etc/nftables.conf",
    "/etc/sysconfig/nftables.conf",
    "/etc/nftables/*.nft",
    "/etc/nftables.d/*.nft",
    "/etc/nftables.d/*.conf",
    "/etc/ufw/before.rules",
    "/etc/ufw/before6.rules",
)
_FIREWALLD_FILES = ("zones/*", "services/*", "ipsets/*", "policies/*", "direct")


def _redact_rule_file(text: str) -> str:
    """Hide the comments, payload patterns and log prefixes in a file of iptables or nftables rules."""
    lines: list[str] = []
    for line in redact_rules(text).split("\n"):
        comment = _RULE_COMMENT.match(line)
        is_interpreter = not lines and _INTERPRETER.fullmatch(line)
        lines.append(hide_from(line, comment.end()) if comment and not is_interpreter else line)
    return "\n".join(lines)


def _redact_firewalld_file(text: str) -> str:
    """Hide the descriptions, comments and log prefixes in an XML file of firewalld."""

    def hide(match: re.Match[str]) -> str:
        lines = (f"<![CDATA[{HIDDEN}]]>" if line.strip() else line for line in match["text"].split("\n"))
        return match["start"] + "\n".join(lines)

    # An attribute cannot contain the marker, so a comment marks its line.
    return _XML_PREFIX.sub(rf'prefix=""\g<rest><!--{HIDDEN}-->', _XML_FREE_TEXT.sub(hide, text))


def _redact_ceph(text: str) -> str:
    """Keep the section titles and the network settings of a ceph.conf, and blank all other lines."""
    lines, is_continued = [], False
    for line in text.split("\n"):
        code = re.split(r"[#;]", line)[0].rstrip()
        is_kept = _CEPH_LINE.fullmatch(code) or (is_continued and re.fullmatch(_CEPH_VALUE, code))
        lines.append(code if is_kept else "")
        is_continued = bool(is_kept) and code.endswith("\\")
    return "\n".join(lines)


FILE_FORMATS: dict[str, Callable[[str], str]] = {
    **dict.fromkeys(_SETTINGS_FILES, redact_settings),
    "/etc/pve/firewall/cluster.fw": _redact_firewall_file,
    "/etc/pve/local/host.fw": _redact_firewall_file,
    "/etc/network/interfaces": _redact_interfaces,
    "/etc/network/interfaces.d/*": _redact_interfaces,
    "/etc/keepalived/keepalived.conf": _redact_keepalived,
    "/etc/keepalived/conf.d/*.conf": _redact_keepalived,
    "/etc/sysctl.conf": _redact_sysctl_file,
    "/etc/sysctl.d/*.conf": _redact_sysctl_file,
    "/etc/hosts": _redact_hosts,
    "/etc/ceph/ceph.conf": _redact_ceph,
    **dict.fromkeys(_RULE_FILES, _redact_rule_file),
    "/etc/firewalld/firewalld.conf": redact_settings,
    **{f"/etc/firewalld/{name}.xml": _redact_firewalld_file for name in _FIREWALLD_FILES},
}
"""The filter for each path pattern. ``mcast collect`` reads these files."""
_SCENARIO_FORMATS: dict[str, Callable[[str], str]] = {
    **dict.fromkeys(("/etc/hostname", "/etc/resolv.conf", "/etc/gai.conf"), redact_settings),
    "/etc/keepalived/*.conf": _redact_keepalived,
}
"""The filters for the further files that a scenario can give to a host."""
