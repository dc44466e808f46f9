"""Dispatch Linux host and cluster files to their parsers. The input may contain several files of a host."""

import re
from collections.abc import Callable, Sequence
from functools import partial

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device
from ..base.line_coverage import LineCoverage
from ..base.platform import Platform
from . import ifcfg, ifupdown, keyfiles, netplan, networkd, nmcli, ovs
from .cluster import read_cman, read_corosync
from .decisions import OTHER_HOST, UNKNOWN_TEXT
from .file_splitting import split_host_files
from .links import LinuxHost, finish

_READERS: dict[str, Callable[[LinuxHost, Sequence[Line]], None]] = {
    "linux-ifupdown": ifupdown.read,
    "systemd-networkd": networkd.read,
    "netplan": netplan.read,
    "networkmanager": keyfiles.read,
    "ifcfg": ifcfg.read,
    "nmcli": nmcli.read,
    "openvswitch": ovs.read,
    "corosync": read_corosync,
    "cman": read_cman,
}

_CLUSTER_KINDS = frozenset({"corosync", "cman"})
_COROSYNC_SYNTAX = re.compile(r"\s*(?:[\w.]+\s*\{|\}|[a-z][a-z\d_.]*:\s*\S+\s*$)")


def _read(kind: str, coverage: LineCoverage, device: Device) -> None:
    """Parse all host configuration files in the input.

    Files in the same format are parsed together, because they may extend each other.
    """
    host = LinuxHost(device=device, coverage=coverage)
    lines: dict[str, list[Line]] = {}
    drop_ins = []
    parts = list(split_host_files(coverage, kind))
    # The first prompt may be that of a workstation, from which the user logs in to the host.
    names = [part.host for part in parts if part.kind] + [part.host for part in parts]
    device.host = device.host or next(filter(None, names), "")
    for part in parts:
        if part.host not in {"", device.host}:
            for line in part.lines:
                coverage.mark_not_understood(
                    line, f"{OTHER_HOST} ({part.host}); put each host in a separate file"
                )
                coverage.limit_quote(line, 0)
        elif part.extends:
            drop_ins.append(part)
        else:
            lines.setdefault(part.kind, []).extend(part.lines)
    for of, found in lines.items():
        if of in _READERS:
            _READERS[of](host, found)
        else:
            _unknown_output(coverage, found)
    for part in drop_ins:
        networkd.read_drop_in(host, part.extends, part.lines)
    finish(host)


def _unknown_output(coverage: LineCoverage, lines: Sequence[Line]) -> None:
    for line in lines:
        if line.text.lstrip().startswith("#"):
            coverage.mark_irrelevant(line)
        else:
            coverage.mark_not_understood(line, UNKNOWN_TEXT)
            coverage.limit_quote(line, 0)


def cluster_text(coverage: LineCoverage) -> str:
    """Extract the cluster configuration file from the input, padded with blank lines to keep its line
    numbers.
    """
    for part in split_host_files(coverage, ""):
        if part.kind in _CLUSTER_KINDS and part.lines:
            first = part.lines[0].number
            before = (line.text.strip() for line in coverage.lines if line.number < first)
            is_pasted = any(text and not text.startswith("#") for text in before)
            lines = _without_closing_text(part.lines) if is_pasted else part.lines
            return "\n" * (first - 1) + "\n".join(line.text for line in lines)
    return ""


def _without_closing_text(lines: Sequence[Line]) -> Sequence[Line]:
    """Remove the text that follows a pasted corosync.conf, unless it looks like part of the file."""
    end = max((at + 1 for at, line in enumerate(lines) if line.text.strip() == "}"), default=len(lines))
    return lines if any(_COROSYNC_SYNTAX.match(line.text) for line in lines[end:]) else lines[:end]


PLATFORMS = (
    Platform(
        name="linux-ifupdown",
        title="/etc/network/interfaces (ifupdown)",
        read=partial(_read, "linux-ifupdown"),
        marks=(
            r"iface \S+(?: inet6?| *$)",
            r"auto \S+$|allow-hotplug |bridge[-_]ports ",
            r"source /etc/network/",
        ),
    ),
    Platform(
        name="linux-ifupdown2",
        title="/etc/network/interfaces (ifupdown2)",
        read=partial(_read, "linux-ifupdown"),
        marks=(
            r"iface \S+(?: inet6?| *$)",
            r"auto \S+$|allow-hotplug |bridge[-_](?:ports |vlan[-_]aware|mc|vids|access)|iface \S+$",
            r"source /etc/network/|%for ",
        ),
    ),
    Platform(
        name="systemd-networkd",
        title="systemd-networkd files",
        read=partial(_read, "systemd-networkd"),
        marks=(r"\[(?:NetDev|Match)\]\s*$", r"\[(?:Network|Bridge|BridgeVLAN|Bond|VLAN|Link)\]\s*$"),
    ),
    Platform(
        name="netplan",
        title="netplan",
        read=partial(_read, "netplan"),
        marks=(
            r"network: *$(?=(?:\n *(?:#.*)?)*\n +(?:version|renderer|ethernets|bonds|vlans):)",
            r"(?:ethernets|bonds):\s*$|renderer: (?:networkd|NetworkManager)\s*$",
        ),
    ),
    Platform(
        name="networkmanager",
        title="NetworkManager keyfiles",
        read=partial(_read, "networkmanager"),
        marks=(r"\[connection\]\s*$", r"\[(?:ipv[46]|bridge-port|ethernet|802-3-ethernet)\]\s*$"),
    ),
    Platform(
        name="ifcfg",
        title="Red Hat or SUSE ifcfg files",
        read=partial(_read, "ifcfg"),
        marks=(
            r"(?-i:BONDING_(?:MASTER|OPTS|SLAVE_?0)|BRIDGE_PORTS|STARTMODE|ONBOOT|ETHERDEVICE)=",
            r"(?-i:DEVICE|BOOTPROTO|IPADDR|TYPE|BRIDGE|MASTER|MTU)=",
        ),
    ),
    Platform(
        name="nmcli",
        title="NetworkManager nmcli output",
        read=partial(_read, "nmcli"),
        marks=(
            r"connection\.(?:id|uuid|interface-name): |(?-i:GENERAL\.DEVICE): |\S+: connected to ",
            r"(?:ipv4|bridge|bond|802-3-ethernet)\.[\w-]+: |(?-i:IP4\.ADDRESS)",
        ),
    ),
    Platform(
        name="openvswitch",
        title="Open vSwitch",
        read=partial(_read, "openvswitch"),
        marks=(
            r'mcast_snooping_enable *:|Bridge "?[\w.-]+"?\s*$',
            r"ovs_version: ",
        ),
    ),
    Platform(
        name="corosync",
        title="corosync.conf",
        read=partial(_read, "corosync"),
        marks=(r"(?:totem|nodelist) *:? *\{ *$", r"(?:quorum|logging|interface|node) *\{ *$(?=\s*\w+ *:)"),
    ),
    Platform(
        name="cman",
        title="cluster.conf (cman)",
        read=partial(_read, "cman"),
        marks=(r"<cluster\s[^>]*name=", r"<(?:clusternodes|cman)\b"),
    ),
)
