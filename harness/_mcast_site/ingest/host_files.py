"""Find the files behind the network configuration of a host, and their paths on that host."""

import re
from collections.abc import Iterator

from _mcast.config.etc_hosts import HOSTS_FILE
from ..model.host_files import HostFile
from ..model.scripts.kernel_commands import KernelCommand
from ..model.scripts.startup_lines import SYSCTL_CONF, parse_startup_file
from .bundles import Member
from .bundles.catalogue import has_network_settings
from .bundles.file_sets import NetworkFiles
from .bundles.names import base_name
from .bundles.service_files import all_files
from .configs.base.line_coverage import LineCoverage
from .configs.linux.file_splitting import split_host_files
from .configs.read import Configuration
from .file_parser import InputFile
from .host_inputs import RunningState, is_sysctl, network_files, recorded_network
from .host_systems import host_system
from .live_commands import LIVE_NETWORK, parse_live_commands
from .load import Site
from .outputs.base.text import numbered_lines
from .service_inputs import read_text

_USUAL_FOLDERS = {
    "/etc/network/interfaces.d": re.compile(r"/interfaces\.d/([^/]+)$"),
    "/etc/NetworkManager/system-connections": re.compile(
        r"((?<=/system-connections/)[^/]+|[^/]+\.nmconnection)$"
    ),
    "/etc/sysconfig/network-scripts": re.compile(r"(?:^|/)(ifcfg-[^/]+)$"),
    "/etc/netplan": re.compile(r"(?:/netplan/|(?:^|/)(?=\d+-))([^/]+\.yaml)$"),
    "/etc/systemd/network": re.compile(r"([^/]+\.(?:network|netdev)(?:\.d/[^/]+\.conf)?)$"),
}
"""The folder of each kind of loose file, and a pattern that finds the file's name within that folder."""
_SUSE_SETTING = re.compile(r"^STARTMODE=", re.MULTILINE)
_SUSE_RELEASE = re.compile(r"^ID(?:_LIKE)?=.*(?:sles|suse)", re.MULTILINE)
_FIRST_SETTING = re.compile(r"^(?:\[connection\]|\[Match\]|DEVICE=|network:)", re.MULTILINE)
"""Matches a line that occurs only once in a file, so that a repetition shows several files."""
_OTHER_NETWORK_FILE = re.compile(
    r"/etc/(?:(?:network|NetworkManager|iproute2|systemd/network|udev/rules\.d|mod[\w-]+\.d|sysctl\.d)/.+"
    r"|sysconfig/network.*|sysctl\.conf|modules|rc(?:\.d/rc)?\.local)"
)
"""Matches the settings of a host's network. The cluster software and the firewalls have separate steps."""


def find_host_files(site: Site, configuration: Configuration) -> tuple[HostFile, ...]:
    """Return the files that configure a host's interfaces, and its other network settings."""
    file = next((file for file in site.files if file.member.name == configuration.coverage.source), None)
    if file is None:
        return ()
    member = file.member
    if isinstance(member, RunningState):
        own = network_files([other for other in site.inputs.members if other.host == member.host])
        found = [HostFile(path=part.path, name=part.name, text=read_text(part)) for part in own]
    elif isinstance(member, NetworkFiles):
        found = [_network_file(part, file, configuration) for part in member.parts]
    else:
        found = [_network_file(member, file, configuration)]
    found += _live_commands(site, member.host)
    paths = {each.path for each in found}
    return (*found, *(other for other in _other_files(site, member.host) if other.path not in paths))


def _live_commands(site: Site, host: str) -> Iterator[HostFile]:
    for file in site.live_commands:
        if file.host == host and file.path == LIVE_NETWORK:
            members = [member for member in site.inputs.members if member.host == host]
            network = recorded_network(members, site.parser.output)
            commands = parse_live_commands(file.text().splitlines())
            network.run(commands)
            yield HostFile(
                path=file.path, name=file.name, text=file.text(), commands=commands, undo=tuple(network.undo)
            )


def recorded_ipv6_sysctls(site: Site, configuration: Configuration) -> Iterator[KernelCommand]:
    """Yield the values of disable_ipv6 in the archive of a host, as assignments."""
    hosts = {file.member.host for file in site.files if file.member.name == configuration.coverage.source}
    for member in (*site.inputs.members, *site.inputs.kernel_state):
        if member.host in hosts and is_sysctl(member):
            # A listing has the syntax of a sysctl file.
            text = "\n".join(line for line in read_text(member).split("\n") if "disable_ipv6" in line)
            for assignment in parse_startup_file(SYSCTL_CONF, text):
                yield from assignment.commands


def is_suse(site: Site) -> bool:
    """Return whether a host has the release file or the network files of a distribution by SUSE."""
    for member in (*all_files(site.inputs), *site.inputs.unrelated):
        name = base_name(member.path or member.name)
        if name == "os-release" and _SUSE_RELEASE.search(read_text(member)):
            return True
        if name.startswith("ifcfg-") and _SUSE_SETTING.search(read_text(member)):
            return True
    return False


def _network_file(member: Member, file: InputFile, configuration: Configuration) -> HostFile:
    text = read_text(member)
    path = member.device_path
    if not path and not file.output_lines and _is_one_file(text):
        path = _usual_path(member.name, text, configuration)
    interface = _first_interface(member, file.member, configuration.coverage)
    return HostFile(path=path, name=member.name, text=text, interface=interface)


def _is_one_file(text: str) -> bool:
    """Return whether a text has neither prompts nor headings, and only one format."""
    coverage = LineCoverage(source="", lines=numbered_lines(text))
    parts = list(split_host_files(coverage, ""))
    content = {line.number for part in parts for line in part.lines}
    has_prompt = any(line.number not in content and not line.text.startswith("#") for line in coverage.lines)
    kinds = {part.kind for part in parts if part.kind}
    return not has_prompt and len(kinds) <= 1 and len(_FIRST_SETTING.findall(text)) <= 1


def _usual_path(name: str, text: str, configuration: Configuration) -> str:
    for folder, pattern in _USUAL_FOLDERS.items():
        if match := pattern.search(name):
            is_suse = base_name(name).startswith("ifcfg-") and _SUSE_SETTING.search(text)
            return f"{'/etc/sysconfig/network' if is_suse else folder}/{match[1]}"
    return "/etc/network/interfaces" if "ifupdown" in configuration.platform.name else ""


def _first_interface(part: Member, whole: Member, coverage: LineCoverage) -> str:
    for line in coverage.lines:
        is_own = not isinstance(whole, NetworkFiles) or whole.locate(line.number)[0] == part.name
        if is_own and coverage.subjects(line):
            return coverage.subjects(line)[0]
    return ""


def _other_files(site: Site, host: str) -> Iterator[HostFile]:
    for member in all_files(site.inputs):
        if not host or member.host != host:
            continue
        path = member.device_path
        if path == HOSTS_FILE or (_OTHER_NETWORK_FILE.fullmatch(path) and has_network_settings(path, "")):
            is_ignored = path == SYSCTL_CONF and host_system(site, host).ignores(path)
            yield HostFile(path=path, name=member.name, text=read_text(member), is_ignored=is_ignored)
