"""Recognise the files that a host executes at boot, and find out how much they can change.

Nothing here evaluates a file. The commands in it only show whether it needs a booted node.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from enum import IntEnum, auto

from _mcast.config.linux_commands import is_namespace_sysctl, sysctl_key
from .kernel_commands import KernelCommand, Subject, parse_shell_line
from .shell_lines import QUIET, without_comment

SCRIPT_PATH = re.compile(r"/(?:etc|usr/local|opt|root|srv|home)(?:/\w[\w.-]*)+")
STOCK_SCRIPT = re.compile(
    r"/etc/network/if-(?:pre-)?up\.d/(?:bridge(?:vlan\w*)?|ethtool|ifenslave|ip|mtu|openvswitch|vlan|chrony|ntp\w*"
    r"|postfix|openssh-server|resolved|000resolvconf|avahi-\w+|mountnfs|upstart|wpasupplicant|wireless-tools)"
)
"""Matches the scripts of packages, which only apply the options in the interfaces file or notify a daemon."""
FRONT_END_FILE = re.compile(r"/etc/(?:ufw/.+|default/ufw|shorewall6?/.+)")
_SCRIPT = re.compile(
    r"/etc/(?:rc(?:\.d/rc)?\.local"
    r"|(?:network/if-(?:pre-)?up\.d|networkd-dispatcher|NetworkManager/dispatcher\.d)/.+)"
)
_CRON_COMMAND = r"^[ \t]*(?:@\w+|[\d*]\S*(?:[ \t]+\S+){4})[ \t]+(?:root[ \t]+)?(.*)"
_EMBEDDED_COMMANDS = {
    r"/etc/systemd/system/.+": r"^ExecStart(?:Pre|Post)?=[-+!]*(.*)",
    r"/etc/udev/rules\.d/.+": r'^[^#\n]*RUN\S*="(.*)"',
    r"/etc/cron(?:tab|\.d/.+)|/var/spool/cron/.+": _CRON_COMMAND,
}
"""The paths of the files that are not scripts, and the pattern for the command lines in them."""
_HIDDEN_FILTER = re.compile(
    r"^[^#\n]*(?:multicast_|mcast_|\w=\S*(?:(?:ip6?|eb)tables|nft)\W*$)", re.MULTILINE
)
"""Matches a multicast option in any syntax, and a variable that stands for a firewall tool."""
_PROGRAM_TEST = re.compile(r"(?:\b(?:command -v|which)|(?:\[|\btest)(?: !)? -x) +\"?([\w/.-]+)")
_PROGRAM_NAME = re.compile(r"(?!(?:cd|command|eval|hash|read|source|type|ulimit|unset|wait)$)[a-z/][\w/.-]*")
_MODULE_COMMAND = re.compile(
    r"^[^#\n]*(?:\brmmod |\bmodprobe (?!(?:-q )?(?:8021q|bonding|bridge)\b[^=\n]*$)|> ?/sys/module/).*",
    re.MULTILINE,
)
"""Matches a line that changes a module, unless it only loads one that the kernel would load on demand."""
_HOOK_PHASE = re.compile(r"^[ \t]*(?:pre-|post-)?(?:up|down)[ \t]", re.MULTILINE)


class Reach(IntEnum):
    """The most specific effect that some commands can have on a cluster."""

    NONE = auto()
    UNKNOWN = auto()
    """They call a program that may do anything."""
    NETWORK = auto()
    FILTER = auto()
    """They change the host's own firewall, or a multicast option."""


def is_executed(path: str) -> bool:
    """Return whether a host runs the commands in a file at boot."""
    return any(re.fullmatch(pattern, path) for pattern in (_SCRIPT.pattern, *_EMBEDDED_COMMANDS))


def list_commands(path: str, text: str) -> Iterator[KernelCommand]:
    """Yield the commands in a script, a unit, a udev rule or a crontab, regardless of any conditions."""
    text = text.replace("\\\n", " ")
    for files, commands in _EMBEDDED_COMMANDS.items():
        if re.fullmatch(files, path):
            text = "\n".join(re.findall(commands, text, re.MULTILINE))
    for line in text.split("\n"):
        yield from parse_shell_line(without_comment(line))


def optional_programs(path: str, text: str) -> set[str]:
    """Return the programs that a file calls only if they exist, or whose errors it discards."""
    programs: set[str] = set()
    for line in map(without_comment, text.replace("\\\n", " ").split("\n")):
        programs.update(_PROGRAM_TEST.findall(line))
        if QUIET.search(line) or "=-/" in line:
            commands = list_commands(path, _HOOK_PHASE.sub("", line))
            programs.update(each.target for each in commands if each.subject is Subject.UNKNOWN)
    functions = re.findall(r"(\w+) ?\(\)", text)
    return set(filter(_PROGRAM_NAME.fullmatch, programs.difference(functions)))


def hardware_settings(path: str, text: str) -> dict[str, str]:
    """Return the commands of a file that configure a card or the whole kernel, with the name of each setting.

    A lab cannot apply these commands, and the file may discard their errors.
    """
    settings = {}
    for command in list_commands(path, _HOOK_PHASE.sub("", text)):
        is_assignment = command.subject is Subject.SYSCTL and bool(command.settings)
        if is_assignment and "$" not in command.target and not is_namespace_sysctl(command.target):
            settings[str(command)] = sysctl_key(command.target)
        elif command.argv[0] == "ethtool" and len(command.argv) > 3:
            settings[str(command)] = f"ethtool {command.argv[1]}"
    for command_line in _MODULE_COMMAND.findall(text):
        settings[command_line.strip()] = "a change to the kernel's modules"
    return settings


def reach_of_file(path: str, text: str) -> Reach:
    """Return the reach of a file. In a unit or a job, the program of a package is taken to be harmless."""
    commands = []
    for command in list_commands(path, text):
        is_local = _SCRIPT.fullmatch(path) or SCRIPT_PATH.fullmatch(command.target)
        if is_local or command.subject is not Subject.UNKNOWN:
            commands.append(command)
    reach = Reach.FILTER if _HIDDEN_FILTER.search(text) else reach_of(commands)
    return Reach.NONE if STOCK_SCRIPT.fullmatch(path) and reach < Reach.FILTER else reach


def reach_of(commands: Iterable[KernelCommand]) -> Reach:
    """Return the greatest reach among some commands."""
    return max(map(_reach, commands), default=Reach.NONE)


def may_stop_multicast(command: KernelCommand) -> bool:
    """Return whether a command may change a multicast option, or drop the cluster's groups or their IGMP."""
    is_harmless_rule = command.chain and (command.target == "ACCEPT" or command.options.get("-p") == "tcp")
    return _reach(command) in {Reach.UNKNOWN, Reach.FILTER} and not is_harmless_rule


def affects_only_multicast(command: KernelCommand) -> bool:
    """Return whether a command changes only a multicast route, or the multicast options of an interface."""
    if command.network is not None:
        return command.network.is_multicast
    return bool(command.settings) and all(key.startswith(("mcast_", "multicast")) for key in command.settings)


def _reach(command: KernelCommand) -> Reach:
    if command.subject is Subject.UNKNOWN:
        return Reach.UNKNOWN
    if command.subject is Subject.SYSCTL and command.settings and not command.target.startswith("net/"):
        return Reach.NONE
    if command.subject is Subject.FIREWALL:
        is_for_guests = not {"nat", "FORWARD"}.isdisjoint(command.argv)
        return Reach.NETWORK if is_for_guests else Reach.FILTER
    return Reach.FILTER if any("mcast_" in key for key in command.settings) else Reach.NETWORK
