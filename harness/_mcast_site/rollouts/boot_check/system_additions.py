"""Add the parts of a host's system that neither its files nor Debian's image contain.

The settings of Proxmox VE are those of its packages pve-manager, pve-cluster, pve-firewall and ifupdown2.

As on Proxmox VE, ifupdown2 allows several VLAN-aware bridges, and a bridge takes the MAC address of its port.
The scripts if-up.d/mtu and if-up.d/bridgevlanport do not run. Nor do leftovers such as ``*.dpkg-old``,
although builds before June 2024 still run them. The host's own files override these additions.

The firewall's rules are appended to INPUT and OUTPUT after the network has started, and are restored once
after 10 s. Established connections therefore also pass any later rules.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.change_check.inputs.pending_interfaces import PENDING_INTERFACES
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.bridge_limit import IFUPDOWN2_CONF
from _mcast_site.ingest.configs.linux.compiled_rules import TOOLS
from _mcast_site.ingest.host_systems import INTERFACES, host_system
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.files import PROXMOX
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.host_settings.tools import Tool
from _mcast_site.model.scripts.startup_lines import (
    SYSCTL_CONF,
    SYSCTL_LINK,
    boot_order,
    is_sysctl_file,
    read_sysctls,
)
from _mcast_site.replica.plans import SOURCE
from ..procedures.ordering.kernel_state import NetworkChange
from .disks import DiskFile, HostDisks
from .pinned_cards import addressing_unit, pinned_cards
from .scripts import FOLDER

_UNITS = "/usr/lib/systemd/system"
"""The folder for the units of packages, which the host's own files can mask, extend and replace."""
_ENABLED = "/etc/systemd/system/multi-user.target.wants"
_RULES = f"{FOLDER}/{PROXMOX}"
_MISSING_RULES = (AssumptionCode.STATE_NOT_RESTORED, AssumptionCode.FIREWALL_NOT_PARSED)
_SESSION_UNITS = (
    "systemd-logind.service",
    "systemd-user-sessions.service",
    "systemd-update-utmp.service",
    "systemd-update-utmp-runlevel.service",
)
_USES_SESSIONS = re.compile(
    r"logind|user-sessions|utmp|\b(?:loginctl|systemd-inhibit|runlevel|shutdown +[-+\w])"
)
"""Matches the names of the units for login sessions, and the commands that need them."""
_NETWORK_ORDER = """\
[Unit]
Wants=systemd-udev-settle.service
After=network-pre.target systemd-sysctl.service systemd-udev-settle.service
"""
_COMMIT = "pvenetcommit.service"
_COMMIT_UNIT = f"""\
[Unit]
Description=Install the pending network changes
DefaultDependencies=no
After=local-fs.target
Before=sysinit.target networking.service ovsdb-server.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=rm -f /etc/openvswitch/conf.db
ExecStart=sh -c 'test ! -f {PENDING_INTERFACES} || mv {PENDING_INTERFACES} {INTERFACES}'
"""
_IFUPDOWN2_SETTINGS = f"""\
[Service]
ExecStartPre=-sed -i -e 's|^multiple_vlan_aware_bridge_support=.*|multiple_vlan_aware_bridge_support=1|' \\
    -e 's|^state_dir=.*|state_dir=/run/network/|' {IFUPDOWN2_CONF}
"""
_UNUSED_SCRIPTS = ("/etc/network/if-up.d/mtu", "/etc/network/if-up.d/bridgevlanport")
"""The scripts for ifupdown that the ifupdown2 of Proxmox VE skips, whereas that of Debian would run them."""
_LEFTOVER_SCRIPT = re.compile(r"/etc/network/if-[\w-]+\.d/[^/]+\.dpkg-(?:old|dist|new|tmp)")
"""Matches the copies that the ifupdown2 of Proxmox VE has skipped since June 2024."""
_PROXMOX_FILES = {
    "/var/lib/ifupdown2/policy.d/proxmox-bridge-mac-from-port.json": (
        '{"bridge": {"module_globals": {"bridge_set_static_mac_from_port": "yes"}}}\n'
    ),
    "/usr/lib/systemd/network/99-default.link.d/proxmox-mac-address-policy.conf": (
        "[Link]\nMACAddressPolicy=none\n"
    ),
    "/usr/lib/sysctl.d/10-pve.conf": "net.ipv4.igmp_link_local_mcast_reports = 0\n",
    "/usr/lib/sysctl.d/pve-firewall.conf": "net.ipv4.conf.all.rp_filter = 2\n",
}
_LEGACY_TOOLS = [f"{tool}{suffix}" for tool in TOOLS.values() for suffix in ("", "-save", "-restore")]
_FIREWALL_UNIT = f"""\
[Unit]
Description=Load the compiled rules of pve-firewall
After=network.target
Before=corosync.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh {_RULES}/load
ExecStartPost=systemd-run --quiet --on-active=10 --timer-property=AccuracySec=1 sh {_RULES}/load
"""
"""The daemon restores its chains every 10 s. One repetition covers the scripts of a boot or a reload.

The real unit has no order relative to corosync. If corosync started first, connection tracking could admit
its packets, and hide a missing rule.
"""
_FIREWALL_SCRIPT = f"""\
set -e
for tool in {" ".join(TOOLS.values())}; do
    if [ -f {_RULES}/$tool ]; then
        $tool-legacy-restore --wait --noflush < {_RULES}/$tool
        for jump in "INPUT -j {PROXMOX}-in" "OUTPUT -j {PROXMOX}-out"; do
            $tool-legacy --wait -C $jump 2> /dev/null || $tool-legacy --wait -A $jump
        done
        sysctl -qew net.bridge.bridge-nf-call-$tool=1
    else
        $tool-legacy --wait -F {PROXMOX}-in 2> /dev/null || true
        $tool-legacy --wait -F {PROXMOX}-out 2> /dev/null || true
    fi
done
"""


def add_system_files(
    disks: Mapping[str, HostDisks], sites: Sequence[Site], states: Sequence[SiteState]
) -> None:
    """Complete both versions of each host's files. The host's own files take precedence."""
    uses_ifupdown2 = sites[0].parser.network_tool != Tool.IFUPDOWN
    for name, host in disks.items():
        systems = [host_system(site, name) for site in sites]
        is_proxmox = any(system.is_proxmox for system in systems)
        cards = pinned_cards(name, host, states)
        rules = [dict(_firewall_rules(state, name)) for state in states]
        _mask_sessions(host)
        for disk, system, rule_files in zip((host.old, host.new), systems, rules, strict=True):
            if system.ignores(SYSCTL_CONF):
                _add(disk, SYSCTL_LINK, "")  # An image of another release has the link.
            if f"{_ENABLED}/corosync.service" in disk:  # The input shows which units are enabled.
                _add_link(disk, f"{_ENABLED}/frr.service", "/dev/null")
            if is_proxmox or cards:
                _add(disk, f"{_UNITS}/networking.service.d/mcast-order.conf", _NETWORK_ORDER)
            if cards:
                _add_unit(disk, "mcast-cards.service", addressing_unit(cards), "sysinit.target")
            if is_proxmox:
                _add_proxmox(disk, uses_ifupdown2=uses_ifupdown2)
            if any(rules):
                _add_unit(disk, f"{PROXMOX}.service", _FIREWALL_UNIT, "multi-user.target")
                for file, text in {"load": _FIREWALL_SCRIPT, **rule_files}.items():
                    _add(disk, f"{_RULES}/{file}", text)
        if is_proxmox:
            host.old.pop(PENDING_INTERFACES, None)  # The running host has not applied it.
            host.skipped.update(filter(_LEFTOVER_SCRIPT.fullmatch, host.old | host.new))


def compiled_firewall_paths(state: SiteState, host: str) -> set[str]:
    """Return the paths of cluster.fw and host.fw, whose rules a host gets without reading the files."""
    return {file.path for file in _firewall_files(state, host)}


def missing_firewall_rules(state: SiteState, host: str) -> Iterator[tuple[str, int, str]]:
    """Yield the file, the line and the reason for each part of the Proxmox VE firewall that a host lacks."""
    names = [file.name for file in _firewall_files(state, host)]
    own, firewall = state.firewalls.get(host), state.firewall(host)
    if names and own and own.replaces_shared:
        yield names[0], 0, f"the rules that {host} has listed may differ from those of this file"
    for entry in firewall.assumptions if firewall else ():
        if entry.file in names and entry.code in _MISSING_RULES:
            yield entry.file, entry.line, entry.reason


def overridden_sysctls(host: HostDisks) -> Iterator[tuple[DiskFile, int, str]]:
    """Yield the file, the line and the reason for each changed sysctl that a stand-in overrides."""
    stand_ins = {
        path.replace("/usr/lib/", "/etc/"): host.new[path] for path in _PROXMOX_FILES.keys() & host.new
    }
    files = stand_ins | host.new  # A file in /etc replaces that of a package.
    final: dict[str, tuple[str, str]] = {}
    for path in sorted(filter(is_sysctl_file, files), key=boot_order):
        final |= {key: (path, value) for key, (value, _) in read_sysctls(files[path].text).items() if value}
    for path in filter(is_sysctl_file, host.changed):
        old, new = (read_sysctls(disk[path].text if path in disk else "") for disk in (host.old, host.new))
        for key, (_, line) in (old | new).items():
            before, after = (values[key][0] if key in values else "" for values in (old, new))
            # The kernel uses the higher of an interface's rp_filter and that of "all".
            source, value = final.get(re.sub(r"[^/]+(?=/rp_filter$)", "all", key), (path, after))
            is_overridden = source not in host.new and boot_order(source) > boot_order(path)
            if is_overridden and after not in {before, value}:
                name = source.rpartition("/")[2]
                reason = f"this change is not tested, because the lab's stand-in for {name} overrides it"
                yield (host.new if key in new else host.old)[path], line, reason


def has_proxmox_defaults(host: HostDisks) -> bool:
    """Return whether a host boots with the stand-ins for Proxmox VE."""
    return f"{_UNITS}/{_COMMIT}" in host.new


def disables_firewall(host: HostDisks) -> bool:
    """Return whether a change turns off the Proxmox VE firewall of a host."""
    return any(path.startswith(_RULES) for path in host.old.keys() - host.new.keys())


def system_assumptions(host: HostDisks, change: NetworkChange) -> Iterator[Assumption]:
    """Yield the assumptions about the stand-ins that a host has booted with."""
    code = AssumptionCode.REPLICA_STAND_IN
    if has_proxmox_defaults(host):
        reason = "the hosts have booted with the defaults of Proxmox VE, such as rp_filter=2"
        yield code.assumption(file=SOURCE, reason=reason)
    if f"{_RULES}/load" in host.new:
        reason = (
            "rules compiled from cluster.fw and host.fw replace the Proxmox VE firewall in the lab, "
            "and always load before corosync starts"
        )
        yield code.assumption(file=SOURCE, reason=reason)
    for path in sorted(host.skipped & host.new.keys()):
        reason = "ifupdown2 is assumed to skip this script, as Proxmox's builds have done since June 2024"
        yield code.assumption(file=host.new[path].name, reason=reason)
    if f"{_UNITS}/{_COMMIT}" in host.new and (names := _edited_vlans(change)):
        reason = f"a reload on Proxmox VE restarts {', '.join(names)}, but the lab's ifupdown2 may not"
        yield code.assumption(file=SOURCE, reason=reason)


def _edited_vlans(change: NetworkChange) -> list[str]:
    """Return the VLAN and VXLAN interfaces whose stanzas differ between the versions."""
    names = []
    for name, new in change.new.items():
        if new.kind not in {"vlan", "vxlan"} or name not in change.old:
            continue
        if new != change.old[name] or name in change.opaque:
            names.append(name)
    return names


def _add(disk: dict[str, DiskFile], path: str, text: str) -> None:
    disk.setdefault(path, DiskFile(text.encode()))


def _add_link(disk: dict[str, DiskFile], path: str, target: str) -> None:
    disk.setdefault(path, DiskFile(target.encode(), is_link=True))


def _add_unit(disk: dict[str, DiskFile], name: str, text: str, target: str) -> None:
    _add(disk, f"{_UNITS}/{name}", text)
    _add_link(disk, f"{_UNITS}/{target}.wants/{name}", f"../{name}")


def _mask_sessions(host: HostDisks) -> None:
    """Shorten each boot by the units for login sessions, unless a file of the host may need them."""
    if any(_USES_SESSIONS.search(f"{path} {file.text}") for path, file in host.files()):
        return
    for disk in (host.old, host.new):
        for unit in _SESSION_UNITS:
            _add_link(disk, f"/etc/systemd/system/{unit}", "/dev/null")


def _add_proxmox(disk: dict[str, DiskFile], *, uses_ifupdown2: bool) -> None:
    for path, text in _PROXMOX_FILES.items():
        _add(disk, path, text)
    _add_unit(disk, _COMMIT, _COMMIT_UNIT, "sysinit.target")
    for tool in _LEGACY_TOOLS:  # pve-firewall selects them, even if it is disabled.
        _add_link(disk, f"/etc/alternatives/{tool}", f"/usr/sbin/{tool.replace('tables', 'tables-legacy')}")
    if uses_ifupdown2:
        if IFUPDOWN2_CONF not in disk:
            _add(disk, f"{_UNITS}/networking.service.d/mcast-settings.conf", _IFUPDOWN2_SETTINGS)
        for path in _UNUSED_SCRIPTS:
            disk.pop(path, None)


def _firewall_files(state: SiteState, host: str) -> Iterator[HostFile]:
    for files in filter(None, (state.shared_firewall, state.firewalls.get(host))):
        yield from (file for file in files.originals if file.path.endswith(".fw"))


def _firewall_rules(state: SiteState, host: str) -> Iterator[tuple[str, str]]:
    """Yield each tool with the chains that it must restore, if the Proxmox VE firewall is enabled."""
    firewall = state.firewall(host)
    for command in firewall.commands if firewall else ():
        lines = [
            line for line in command.input.split("\n") if line.startswith((f":{PROXMOX}-", f"-A {PROXMOX}-"))
        ]
        if lines:
            yield command.argv[0].removesuffix("-restore"), "\n".join(("*filter", *lines, "COMMIT", ""))
