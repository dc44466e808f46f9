"""Normalises the command names that appear in bundles and shell prompts."""

import re

from _mcast_site.collect.commands import LISTINGS, find_command_line

_NO_PAGER = " --no-pager"
_IN_ARCHIVE = re.compile(r"(?:commands|probes)/(?P<name>.+?)(?:\.txt|\.json)?")
_SOSREPORT = re.compile(r"[a-z][\w-]*?_\S+")
"""Matches the file names of sosreport, which replaces the spaces of a command line with underscores."""
_PROGRAM_PATH = re.compile(r"^(?:sudo )?(?:(?:/usr)?(?:/local)?/s?bin/)?")
_READABLE_PROGRAM = re.compile(
    # Programs whose output has a parser.
    r"omping|mcast|[as]smping|mcfirst|ping6?|mtr|tcpdump|bridge|brctl|ip|ifconfig|route|arp|ethtool|tc|ss"
    r"|n(?:et)?stat|sysctl|getent|ps|(?:ip6?|eb)tables.*|nft|ipset|firewall-cmd|ufw|ovs-.+|mctl|vtysh|lldp.+"
    r"|corosync.*|pve.+|ha-manager|cman_tool|crm.*|pcs|sbd|systemctl|service|journalctl|dmesg|logread"
    # Commands of switches, which may be abbreviated.
    r"|(?i:sh(?:ow?)?|dis(?:p\w*)?)|print|export"
    # Programs that print files or the output of other commands.
    r"|[a-z]{0,2}(?:cat|grep)|head|tail|less|more|sed|awk|cut|sort|tac|vim?|nano|echo|[bdz]a?sh"
    # Commands that print nothing, so that the text below them was pasted from elsewhere.
    r"|cd|clear|exit|logout|su|reboot|sleep|true|false"
)
_SCRIPT = re.compile(r"\$.*|.*/.*|.*\.(?:sh|py|pl)")
"""Matches a variable or a script, either of which can run any command."""


def is_unknown_command(command: str) -> bool:
    """Return whether a command from a prompt runs only programs whose output has no parser.

    Every word counts as a possible program, because of wrappers such as ssh, watch and ``docker exec``. The
    filters after a pipe do not count.
    """
    words = re.findall(r"[\w$./-]+", re.sub(r"\|[^;&]*", "", normalise_command(command)))
    if not words or _SCRIPT.fullmatch(words[0]) or _SCRIPT.fullmatch(words[-1]):
        return False
    return not any(_READABLE_PROGRAM.fullmatch(word.rpartition("/")[2]) for word in words)


def normalise_command(command: str) -> str:
    """Return the command line that corresponds to a command, a file path or a file name in a bundle.

    A file is represented by the ``cat`` command that prints it.
    """
    command = _PROGRAM_PATH.sub("", command.strip()).replace(_NO_PAGER, "")
    if command.startswith(("/", "files/")):
        return f"cat {command.removeprefix('files')}"
    if member := _IN_ARCHIVE.fullmatch(command):
        command = find_command_line(member["name"]) or member["name"]
        return command.replace(_NO_PAGER, "")
    if _SOSREPORT.fullmatch(command) and not command.startswith(("crm_mon", "cman_tool")):
        return command.replace("_", " ")
    return command


def ignored_commands() -> dict[str, str]:
    """Map a pattern for each collected command whose output the diagnosis ignores to the output's subject."""
    ignored = (listing for listing in LISTINGS.values() if listing.ignored)
    return {re.escape(normalise_command(listing.line)): listing.ignored for listing in ignored}
