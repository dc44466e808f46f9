"""Selects the relevant files of a sosreport.

A report contains copies of the host's files under their own paths, and the output of each command under
``sos_commands/PLUGIN/``. The name of such a file is the command with underscores in place of spaces.

The output of every plugin that concerns the network or the cluster is read, known to be irrelevant, or listed
as an assumption.
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.addresses import try_parse
from .catalogue import command_kind, file_kind, has_network_settings
from .model import Inputs, Member, MemberKind, Snapshot, Unread, unread_item
from .names import base_name, host_name

FORMAT = "sosreport"
MARKER = "sos_commands"
FOLDERS = frozenset(
    {MARKER, "sos_logs", "sos_reports", "sos_strings", "boot", "dev", "etc", "lib", "opt", "proc", "root"}
    | {"run", "sys", "usr", "var"}
)
"""The top-level folders of a sosreport."""
_NAME = re.compile(r"sosreport-(?P<host>.+?)(?:-(?P<date>\d{4}-\d\d-\d\d)-[a-z]+|[-.]\d{14}(?:-\w+)?)?")
_HOST_FILES = (
    *(f"{MARKER}/{plugin}/hostname" for plugin in ("host", "general")),
    "hostname",
    "proc/sys/kernel/hostname",
    "etc/hostname",
)
_MANIFEST = "sos_reports/manifest.json"
_JOURNAL = "journalctl --no-pager"
_START_TIME = re.compile(rb'"start_time": "([\d :.T+-]{19,32})"')
_TAILED = re.compile(r"sos_strings/[^/]+/(?P<name>[^/]+)\.tailed")
_TAILED_LOG = re.compile(r"(?P<folder>var\.log\.(?:(?:cluster|corosync|pacemaker)\.(?!log))?)(?P<name>.+)")
_PROC_NET = re.compile(r"^/proc/\d+/net/")
"""Matches the folder in which sos stores /proc/net, which is a symbolic link to the folder of its process."""
_COMPANION = re.compile(
    r"\.t(?:ar(?:\.\w+)?|[gx]z)\.(?:md5|sha\d+)$|(?:^|/)sos[\w.-]*[-_]private_map$"
    r"|(?:^|/)(?:sos_logs/(?:sos|ui)\.log|sos_reports/manifest\.json)$"
)
_IN_SCOPE = re.compile(
    rf"{MARKER}/(?:networking|firewall_tables|firewalld|ufw|teamd|openvswitch|frr|corosync|pacemaker|cluster"
    r"|keepalived|logs)/[^/]+|var/log/(?:cluster|corosync|pacemaker)/[^/]+|etc/keepalived/.+\.conf"
)
"""Matches the files that concern the network or the cluster, whether or not they have a parser."""
_IRRELEVANT_COMMAND = re.compile(
    # The outputs that are read contain the same information.
    r"ip -o .*|ip neigh show nud noarp|ip .*route show cache|ip netns|ip vrf show|ifconfig.*|route -n"
    r"|ifenslave.*|brctl .*|networkctl .*|nmstatectl .*|nstat .*|netstat -s -6|corosync-quorumtool -l"
    r"|journalctl .*-o (?:verbose|export)|firewall-cmd .*|ufw app list|crm report.*"
    # Socket and address tables, hardware details, and the cluster's applications.
    r"|netstat .*-neopa|ss .*|bridge .* fdb show|plotnetcfg|biosdevname.*|devlink .*"
    r"|ethtool -(?:[acdegklmPT]|-[\w-]+) .*|corosync-cpgtool|pcs stonith sbd watchdog list"
    # Information about the logs.
    r"|journalctl --disk-usage|ls .*|rsyslogd .*"
)
_KERNEL_STATE = re.compile(
    r"ip neigh show nud noarp|bridge .* fdb show|tc (?:-s )?(?:filter|class) show dev .*"
    r"|cat /(?:proc/net/xfrm_stat|etc/iproute2/rt_tables(?:\.d/[^/]+\.conf)?)"
)
_UNSUPPORTED = b"RTNETLINK answers: Operation not supported"
"""The start of the output if the kernel lacks the feature that an iproute2 command lists."""


def is_report_name(root: str) -> bool:
    """Return whether a folder or an archive is named like a sosreport."""
    return _NAME.fullmatch(base_name(root)) is not None


def is_wanted(item: str) -> bool:
    """Return whether a file is relevant, given its path inside the sosreport."""
    return item in _HOST_FILES or item == _MANIFEST or _describe(item) is not None


def is_companion(name: str) -> bool:
    """Return whether a file is a checksum, or a log of sos itself, that sos stores next to its reports."""
    return _COMPANION.search(name) is not None


def is_reported(item: str) -> bool:
    """Return whether a file of a sosreport may be relevant, but has no parser."""
    is_known = is_wanted(item) or _IRRELEVANT_COMMAND.fullmatch(_command(item)) is not None
    return _IN_SCOPE.fullmatch(item) is not None and not is_known


def is_unparsed(item: str) -> bool:
    """Return whether a file of a sosreport can configure the network, but has no parser."""
    path = "" if item.startswith(f"{MARKER}/") else f"/{item}"
    return has_network_settings(path, _command(item)) and not is_wanted(item)


def kernel_state_command(item: str) -> str:
    """Return the command that prints a file that only a replica reads, or an empty string for other files."""
    path = _PROC_NET.sub("/proc/net/", f"/{item}")
    command = _command(item) if item.startswith(f"{MARKER}/") else f"cat {path}"
    return command if _KERNEL_STATE.fullmatch(command) else ""


def _command(item: str) -> str:
    """Return the command that printed a file. Deeper folders belong to other namespaces and containers."""
    name = item.rpartition("/")[2] if item.count("/") == 2 else ""
    if name.startswith("ethtool_"):  # The last argument is an interface name, which may contain underscores.
        return name.replace("_", " ", 2 if name.startswith("ethtool_-") else 1)
    return name.replace("_", " ")


def _describe(item: str) -> tuple[MemberKind, str, str] | None:
    """Return the kind, the command and the original path of a relevant file."""
    if tailed := _TAILED.fullmatch(item):
        log = _TAILED_LOG.fullmatch(tailed["name"])
        item = log["folder"].replace(".", "/") + log["name"] if log else f"{MARKER}/logs/{tailed['name']}"
    if not item.startswith(f"{MARKER}/"):
        path = _PROC_NET.sub("/proc/net/", f"/{item}")
        kind = file_kind(path)
        return (kind, f"cat {path}", path) if kind else None
    command = _command(item)
    kind = command_kind(command)
    return (kind, command, "") if kind else None


def read_sosreport(root: str, files: Mapping[str, Member], skipped: int) -> Inputs:
    """Assign the relevant files of a sosreport, keyed by their paths in the report, to the report's host.

    ``skipped`` counts the files that were not listed. A file that the user named is always kept.
    """
    host, guesses = _host(root, files)
    snapshot = Snapshot(name=root, format=FORMAT, host=host, collected_at=_time(root, files))
    members, unread, reported = [], [], []
    distinct = _distinct(files)
    for item, member in files.items():
        described = _describe(item) if item in distinct else None
        is_unsupported = described is not None and _is_unsupported(member)
        if is_unsupported or (described is None and not (member.is_named and not is_wanted(item))):
            skipped += 1
            if is_unsupported or (member.size and is_reported(item)):
                reported.append(unread_item(member.name))
            continue
        kind, command, path = described or (member.kind, "", "")
        members.append(
            replace(member, kind=kind, host=host, command=command, path=path, item=item, snapshot=snapshot)
        )
        if _is_tailed(item):
            reason = "sos kept only the end of this log"
            unread.append(Unread(name=member.name, reason=reason, status="truncated", host=host))
    note = f"{root}: {len(members)} of {len(members) + skipped} files concern the network or the cluster"
    return Inputs(
        members=tuple(members),
        snapshots=(snapshot,),
        unread=tuple(unread),
        guesses=(*guesses, *reported),
        notes=(f"{note}; the others were not read",) if skipped else (),
        unparsed=tuple(member for item, member in files.items() if is_unparsed(item) and not member.is_named),
        kernel_state=tuple(
            replace(member, host=host, command=command, item=item, snapshot=snapshot)
            for item, member in files.items()
            if (command := kernel_state_command(item))
        ),
    )


def _distinct(files: Mapping[str, Member]) -> set[str]:
    """Return the paths of the relevant files, omitting files that duplicate part of another file.

    A log that sos has truncated is also linked from its usual path, and the full journal includes the journal
    of each boot.
    """
    described = ((item, found[1]) for item in sorted(files, key=_is_tailed) if (found := _describe(item)))
    by_command = {command: item for item, command in described}
    has_journal = any(command.partition(" --since")[0] == _JOURNAL for command in by_command)
    return {item for command, item in by_command.items() if not (has_journal and " --boot" in command)}


def _is_unsupported(member: Member) -> bool:
    with member.open() as stream:
        return stream.read(len(_UNSUPPORTED)) == _UNSUPPORTED


def _is_tailed(item: str) -> bool:
    return _TAILED.fullmatch(item) is not None


def _host(root: str, files: Mapping[str, Member]) -> tuple[str, tuple[Assumption, ...]]:
    for item in _HOST_FILES:
        if item in files and (host := host_name(files[item].text())):
            return host, ()
    named = _NAME.fullmatch(base_name(root))
    host = host_name(named["host"] if named else base_name(root))
    reason = f"the report does not contain the host name, so {host} was taken from the name of the report"
    return host, (AssumptionCode.HOST_IDENTITY.assumption(file=root, reason=reason),) if host else ()


def _time(root: str, files: Mapping[str, Member]) -> datetime | None:
    """Return the host's local time at the start of the collection.

    If the manifest has no start time, use the end of the day in the report's name. Return None if neither is
    available.
    """
    named = _NAME.fullmatch(base_name(root))
    text = f"{named['date']} 23:59:59" if named and named["date"] else ""
    if _MANIFEST in files:
        with files[_MANIFEST].open() as stream:
            started = _START_TIME.search(stream.read(4096))
        text = started[1].decode() if started else text
    return try_parse(datetime.fromisoformat, text)
