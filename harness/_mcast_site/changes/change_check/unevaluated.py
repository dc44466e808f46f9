"""Finds the settings in a bundle that can affect the network, but that the model does not evaluate."""

import re
from collections.abc import Iterator, Sequence

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast_site.ingest.bundles import Inputs, Member
from _mcast_site.ingest.bundles.file_sets import INCLUDE
from _mcast_site.ingest.bundles.service_files import is_ceph_file, is_proxmox_file, service_of
from _mcast_site.ingest.configs.linux.ceph import network_digest
from _mcast_site.ingest.configs.linux.running_state import RUNNING_STATE
from _mcast_site.ingest.host_inputs import is_sysctl, network_files
from _mcast_site.ingest.service_inputs import read_text

_SETTINGS_COMMAND = re.compile(
    r"firewall-cmd |ufw |ipset |tc |(?:ip6?|eb)tables|ip(?: -\w+)* (?:route|rule|xfrm policy)\b"
)
_VOLATILE = re.compile(
    r'"(?:bytes|packets|drops|overlimits|requeues|backlog|qlen|refcnt|expires|used|maxpacket|ecn_mark'
    r'|drop_overlimit|new_flow_count|(?:new|old)_flows_len)": ?\d+'
    r"|\b(?:expires|refcnt|packets|bytes|timeout|initval|hashsize) \w+|\[\d+:\d+\]"
    r"|\d+\w? packets, \d+\w? bytes"
    r"|^ *\d+[KMG]? +\d+[KMG]? |^ +(?:Sent|backlog|maxpacket|new_flows_len) .*|^#.*",
    re.MULTILINE,
)
"""Matches counters, timers and comments, which differ between two collections from an unchanged host."""
_GUEST_INTERFACE = re.compile(r"\b(?:tap|veth|vnet|fwbr|fwpr|fwln|cali)[\da-f]")
_RECORD_END = re.compile(r"\n|(?<=\}),\s*(?=\{)")
_SYSCTL = re.compile(r"net\.(?:core|ipv[46]|netfilter)\.(?!.*(?:_count|_key|_secret) ?=|tcp_)")
_EVALUATED_SYSCTL = re.compile(r"net\.ipv4\.\S*(?:force_igmp_version|rp_filter|igmp_max_memberships) ?=")


def unevaluated_settings(inputs: Inputs, used: Sequence[Member]) -> Iterator[Member]:
    """Yield the files and outputs that are not in ``used``, reduced to their settings."""
    for member in inputs.unparsed:
        if not is_compared_separately(member):
            yield member
    for member in inputs.members:
        if is_ceph_file(member):
            lines = read_text(member).split("\n")
            yield member.with_text(network_digest(lines))
    yield from _include_lines(inputs)

    used_names = {member.name for member in used}
    hosts_with_state = {member.host for member in used if RUNNING_STATE.name in member.platforms}
    for member in (*inputs.members, *inputs.kernel_state):
        if is_sysctl(member):
            yield _unevaluated_sysctls(member, has_running_state=member.host in hosts_with_state)
        elif member.name not in used_names and _SETTINGS_COMMAND.match(member.command):
            yield member.with_text("\n".join(_records(member)))


def _unevaluated_sysctls(member: Member, *, has_running_state: bool) -> Member:
    """Reduce a list of kernel settings to the network settings that the model does not evaluate.

    The model evaluates a few of them, but only as part of a host's running state.
    """
    lines = []
    for line in _records(member):
        is_evaluated = has_running_state and _EVALUATED_SYSCTL.match(line)
        if _SYSCTL.match(line) and not is_evaluated:
            lines.append(line)
    return member.with_text("\n".join(lines))


def _include_lines(inputs: Inputs) -> Iterator[Member]:
    """Yield the collected network files that include other files, reduced to those lines."""
    for member in network_files(inputs.members):
        if not member.snapshot:
            continue
        # A report may omit the included files, so the effect of its source lines is unknown.
        lines = [line.strip() for line in member.lines() if INCLUDE.match(line)]
        if lines:
            yield member.with_text("\n".join(lines))


def is_compared_separately(member: Member) -> bool:
    """Return whether a file is compared by its meaning instead of line by line."""
    return is_proxmox_file(member) or bool(service_of(member)) or member.path == HOSTS_FILE


def _records(member: Member) -> list[str]:
    """Return the lines or JSON objects of an output, without counters and the interfaces of guests."""
    text = _VOLATILE.sub("", "\n".join(member.lines()))
    records = []
    for record in _RECORD_END.split(text):
        words = record.strip("[] ").split()  # The brackets enclose a JSON array.
        if words and not _GUEST_INTERFACE.search(record):
            records.append(" ".join(words))
    return records
