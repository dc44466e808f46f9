"""Parsers for the remaining files in a collected archive, selected by command or file name.

Some of these files are irrelevant to the diagnosis. Others are listed as not checked.
"""

import re

from _mcast_site.collect.commands import LISTINGS
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.hosts import CorosyncUnreachable, KeyFingerprint
from _mcast_site.facts.traffic import CorosyncVersion, RunningDaemons
from ..base.commands import ignored_commands
from ..base.output_format import NEVER, ParseContext, define_format
from ..base.records import Record, accept_all, text_of, words_of
from . import keepalived

_IRRELEVANT = r"cat /proc/(?:uptime|net/vlan/config)$|cat /etc/(?:hostname|os-release)$"
_NOT_CHECKED = {
    r"cat /proc/(?:loadavg|meminfo|pressure/\w+)$": "CPU, memory and I/O load",
    r"cat /proc/net/mcfilter6?$": "source filters of group memberships",
    r"cat /etc/pve/ha/resources\.cfg$": "HA resources",
    r"cat /etc/systemd/network/[^/]+\.link$": "the names and link settings that udev assigns at boot",
    r"chronyc ": LISTINGS["chrony.txt"].ignored,
    **ignored_commands(),
}
_UNAVAILABLE = re.compile(
    r"^(?:(?:Cannot get [\w ]+|netlink error): Operation not supported|no stats available|No data available)$"
)


def _background(context: ParseContext) -> None:
    context.is_evaluated = True
    lines = list(accept_all(context))
    for pattern, subject in _NOT_CHECKED.items():
        if lines and re.match(pattern, context.block.command):
            context.report(lines[0], subject, GapKind.NOT_CHECKED)


def _unavailable(context: ParseContext) -> None:
    """Report the error message of a command that the adapter does not support as "not checked"."""
    context.is_evaluated = True
    for line in context.block.lines:
        if _UNAVAILABLE.match(line.text):
            context.report(line, "commands that an adapter does not support", GapKind.NOT_CHECKED)


def read_identity(context: ParseContext, identity: Record) -> None:
    """Add the facts from the node description that ``mcast collect`` writes."""
    at = context.at(context.block.lines[0])
    context.is_evaluated = True
    if re.fullmatch(r"[0-9a-f]{8,64}", digest := text_of(identity, "authkey_fingerprint")):
        context.add(at, KeyFingerprint, digest=digest)
    if identity.get("root") is True:  # Other users may be unable to see all processes.
        names = (name for name in words_of(identity, "processes") if re.fullmatch(r"[\w-]{1,15}", name))
        context.add(at, RunningDaemons, names=tuple(names))
    if identity.get("root") is False and "corosync" in words_of(identity, "processes"):
        context.add(at, CorosyncUnreachable, is_denied=True)


_PROXMOX_WITH_KNET = 6
_PROXMOX = re.compile(r"^pve-manager/(?P<major>\d{1,2})\.\d")


def _proxmox_version(context: ParseContext) -> None:
    """Derive the corosync version from ``pveversion``.

    Proxmox VE has used corosync 2 since version 4, and corosync 3 since version 6.
    """
    for line in context.block.lines:
        if match := _PROXMOX.match(line.text):
            release = int(match["major"])
            major = 3 if release >= _PROXMOX_WITH_KNET else 2 if release >= 4 else 1
            context.add(line, CorosyncVersion, major=major)


_HA_ROW = re.compile(r"(?:quorum|master|lrm|service|fencing) \S")
_HA_PROBLEM = re.compile(r"^quorum (?!OK)|old timestamp|lost_\w+_lock|, (?:error|fence|recovery)\)")
HA_MANAGER = re.compile(r"(?P<role>master|lrm) (?P<node>\S+) \((?P<state>[^,)]*)")
HA_SERVICE = re.compile(r"service (?P<guest>\S+) \((?P<node>[^\s,]+), (?P<state>[^,)]*)")
_HA_REASON = "the HA manager reports a lost node, lock or service"


def _ha_status(context: ParseContext) -> None:
    """Parse ``ha-manager status``. A removed node is listed as lost, which matters if it has services."""
    context.is_evaluated = True
    services = filter(None, (HA_SERVICE.match(line.text) for line in context.block.lines))
    in_use = {service["node"] for service in services if service["state"] != "ignored"}
    for line in context.block.lines:
        if not _HA_ROW.match(line.text):
            continue
        at = context.at(line)
        manager = HA_MANAGER.match(line.text)
        if manager and manager["role"] == "lrm" and manager["state"].startswith("old timestamp"):
            node = "" if manager["node"] in in_use else manager["node"]
            context.gaps.append(Gap(kind=GapKind.UNEXPLAINED, reason=_HA_REASON, at=at, node=node))
        elif _HA_PROBLEM.search(line.text):
            context.report(line, _HA_REASON)


def _open_vswitch(context: ParseContext) -> None:
    context.is_evaluated = True
    for line in accept_all(context):
        if re.match(r"(?:member|slave) \S+: disabled|\s*error: ", line.text):
            context.report(line, "an Open vSwitch port or bond member is not working")
        elif line is context.block.lines[0]:
            context.report(line, "the ports and VLANs of Open vSwitch bridges", GapKind.NOT_CHECKED)


FORMATS = (
    define_format("system information", NEVER, _background, command="|".join((_IRRELEVANT, *_NOT_CHECKED))),
    define_format("unsupported command", _UNAVAILABLE.pattern, _unavailable),
    define_format("pveversion", _PROXMOX.pattern, _proxmox_version),
    define_format("ha-manager status", r"^quorum (?:OK$|No quorum on node)", _ha_status),
    *keepalived.FORMATS,
    define_format(
        "Open vSwitch status", NEVER, _open_vswitch, command=r"ovs-vsctl show|ovs-appctl bond/show"
    ),
)
