"""Validate the native commands and the files that a scenario specifies for a host."""

import re
from dataclasses import replace

from _mcast.scenario.sections.linux import LinuxState
from _mcast.scenario.sections.network import Nodes, Router
lazy from _mcast.config.linux_commands import parse_command
from ..resolve.names import ErrorCollector, Loc
from ..types.devices import HostCommand, HostFiles, PlanHost
lazy from .boot_files import plan_init

_CONFIGURATION_FILE = re.compile(
    r"/etc/(?:hosts|hostname|resolv\.conf|gai\.conf|(?:corosync|keepalived|cluster|pve)(?:/\w[\w.-]*)+)"
)
"""Matches the permitted paths. Other files, such as /etc/ld.so.preload, could make a program run any code."""
_MANAGED_KEYS = ("default_route", "rp_filter", "igmp_version", "mld_version")
"""The keys that make the lab configure a host."""
_FILE_LINE = re.compile(r".*\.ya?ml:\d+")


def read_linux(
    written: LinuxState, loc: Loc, errors: ErrorCollector
) -> tuple[tuple[HostCommand, ...], HostFiles]:
    """Return the commands and files of a ``linux`` section. Errors are added to ``errors``."""
    commands: list[HostCommand] = []
    for index, entry in enumerate(written.commands):
        here = (*loc, "commands", index)
        text, standard_input = (entry, "") if isinstance(entry, str) else (entry.run, entry.input)
        try:
            command = parse_command(text, standard_input, allows_socket_buffers=True)
        except ValueError as error:
            errors.add(here, str(error), certain=True)
            continue
        line = errors.scenario_line(here)  # a step that the user applies to a running lab has no file
        commands.append(HostCommand(command.argv, command.input, line if _FILE_LINE.fullmatch(line) else ""))
    for path in written.files:
        if not _CONFIGURATION_FILE.fullmatch(path):
            message = (
                f"{path} is not allowed; use /etc/hosts, /etc/hostname, /etc/resolv.conf, /etc/gai.conf or a "
                'file in /etc/corosync, /etc/keepalived, /etc/cluster or /etc/pve, or a program\'s "files"'
            )
            errors.add((*loc, "files", path), message, key=True, certain=True)
    return tuple(commands), tuple(written.files.items())


def with_linux(host: PlanHost, written: Nodes | Router, loc: Loc, errors: ErrorCollector) -> PlanHost:
    """Return an interface with the Linux state of its host. ``loc`` is the location of the interface."""
    if written.linux is None:
        return host
    for key in () if written.linux.managed else _MANAGED_KEYS:
        if getattr(written, key, None):
            message = f'"{key}" has no effect with "managed: off"; use a command under "linux" instead'
            errors.add((*loc[:3], key), message, key=True)
    if written.tagged and not written.linux.managed:
        if isinstance(written, Router):
            message = (
                'a router cannot create its own VLAN devices on a trunk; remove "managed: off", or list the '
                'host under "nodes"'
            )
            errors.add((*loc, "tagged"), message, key=True)
        elif written.bond is not None:
            message = '"tagged" has no effect with "managed: off"; use a command under "linux" instead'
            errors.add((*loc, "tagged"), message, key=True)
    if isinstance(written, Nodes) and written.init is not None:
        host = replace(host, init=plan_init(written.init.files, host.owner, (*loc[:3], "init"), errors))
    commands, files = read_linux(written.linux, (*loc[:3], "linux"), errors)
    return replace(host, commands=commands, files=files, managed=written.linux.managed)
