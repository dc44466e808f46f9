"""Read a host's DNS and NTP servers, and recognise its firewall front ends and its kernel tuning."""

import re
from typing import NamedTuple

from ..model.host_settings.sysctl_files import has_sysctls, only_tunes, tree_of
from ..model.scripts.startup_lines import is_sysctl_file
from .address_references import address_references, setting_files
from .bundles import Inputs, Member
from .bundles.service_files import all_files, etc_path
from .service_inputs import read_text

DNS_PORT, NTP_PORT = 53, 123
_MAX_RESOLVERS = 3
_NTP_FILE = re.compile(
    r"/etc/(?:(?:chrony/)?chrony\.conf|chrony/(?:sources\.d/[^/]+\.sources|conf\.d/[^/]+\.conf)|(?:ntpsec/)?ntp\.conf)"
)
_NTP_SERVER = re.compile(
    r"(?:server|pool|peer) ([\w.:-]+)(?: (?:iburst|prefer|(?:minpoll|maxpoll|maxsources) \d+))*"
)
_NTP_TUNING = re.compile(r"(?:driftfile|logdir|leapsectz|maxupdateskew) \S+|rtcsync|makestep [\d.]+ \d+")
_RESOLVER = re.compile(r"nameserver (\S+)")
_RESOLVER_TUNING = re.compile(
    r"(?:search|domain) .+|options(?: (?:rotate|edns0|(?:timeout|attempts):[1-5]))+"
)
_SERVICE_KEYWORDS = {DNS_PORT: re.compile(r"dns|name-?server", re.I), NTP_PORT: re.compile(r"ntp", re.I)}


class ServerList(NamedTuple):
    """The servers in a file, its search domains, and the lines whose effect is unknown."""

    servers: list[str]
    domains: list[str]
    unknown: list[str]


def service_port(member: Member) -> int:
    """Return the UDP port of the servers that a file lists, or 0 for any other file."""
    if etc_path(member) == "/etc/resolv.conf":
        return DNS_PORT
    return NTP_PORT if _NTP_FILE.fullmatch(etc_path(member)) else 0


def read_server_list(member: Member | None) -> ServerList:
    """Parse resolv.conf, or a file of chrony or ntpd. A missing file has no servers."""
    parsed = ServerList([], [], [])
    is_dns = member is not None and service_port(member) == DNS_PORT
    server, tuning = (_RESOLVER, _RESOLVER_TUNING) if is_dns else (_NTP_SERVER, _NTP_TUNING)
    for line in _statements(member):
        match = server.fullmatch(line)
        if match and not (is_dns and len(parsed.servers) == _MAX_RESOLVERS):
            parsed.servers.append(match[1].lower())
        elif not tuning.fullmatch(line):
            parsed.unknown.append(line)
        elif line.startswith(("search ", "domain ")):
            parsed.domains[:] = line.split()[1:]
    return parsed


def used_servers(inputs: Inputs, port: int) -> set[str]:
    """Return the DNS or NTP servers of all hosts and switches."""
    servers = set()
    for member in setting_files(inputs):
        if service_port(member) == port:
            servers.update(read_server_list(member).servers)
    for reference in address_references(inputs):
        if not service_port(reference.member) and _SERVICE_KEYWORDS[port].search(reference.context):
            servers.add(str(reference.address))
    return servers


def enables_front_end(member: Member, inputs: Inputs) -> bool:
    """Return whether a file has the main rules of Shorewall, or those of a ufw that is not turned off."""
    if etc_path(member) == "/etc/ufw/user.rules":
        settings = member.name.removesuffix("user.rules") + "ufw.conf"
        return not any(
            other.name == settings and "ENABLED=no" in _statements(other) for other in inputs.members
        )
    return etc_path(member) in {"/etc/shorewall/policy", "/etc/shorewall6/policy"}


def _sysctl_texts(inputs: Inputs, host: str) -> dict[str, str] | None:
    """Return the text of each sysctl file of a host by its path.

    Return None if the files are in several trees, and so may belong to different hosts without names.
    """
    texts, trees = {}, set()
    for member in all_files(inputs):
        if member.host == host and has_sysctls(path := member.path or member.name):
            texts[path] = read_text(member)
            trees.add(tree_of(member.name))
    return texts if host or len(trees) <= 1 else None


def _host_of(member: Member, inputs: Inputs) -> str | None:
    """Return the host of a file or of its snapshot, or None if the input lacks the file."""
    return next((each.host for each in all_files(inputs) if each.name == member.name), None)


def only_tunes_kernel(
    earlier: Member | None,
    member: Member,
    old: Inputs,
    new: Inputs,
    *,
    is_proxmox: bool = False,
    skips_namespace: bool = False,
) -> bool:
    """Return whether the edit of a sysctl file only raises limits, or sets values that drop no traffic."""
    if not is_sysctl_file(path := etc_path(member)):
        return False
    host = _host_of(member, new)
    earlier_host = _host_of(earlier, old) if earlier else host
    if host is None or earlier_host is None:
        return False
    before, after = _sysctl_texts(old, earlier_host), _sysctl_texts(new, host)
    if before is None or after is None:
        return False
    return only_tunes(path, before, after, is_proxmox=is_proxmox, skips_namespace=skips_namespace)


def _statements(member: Member | None) -> list[str]:
    lines = [" ".join(line.split()) for line in read_text(member).split("\n")] if member else []
    return [line for line in lines if line and not line.startswith(("#", ";"))]
