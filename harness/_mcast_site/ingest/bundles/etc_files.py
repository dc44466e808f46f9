"""Decide by its folder and content whether a file in a host's /etc takes part in the host's network."""

import re
from functools import lru_cache

from _mcast.config.boot_software import without_comments
from _mcast_site.model.scripts.boot_files import Reach, is_executed, reach_of_file
from .catalogue import file_kind

NETWORK_UNIT = re.compile(
    r"(?:network|ifup|systemd-(?:network|udev|sysctl|resolved|modules)|NetworkManager|netplan|wicked|pvenet"
    r"|corosync|cman|nftables|netfilter|ip6?tables|ebtables|ipset|ufw|firewalld|shorewall|(?:pve|proxmox)-fire"
    r"|frr|openvswitch|ovs|keepalived|smcroute|igmpproxy|pimd|ssh|cron|rc[-.]local)[^/]*"
)
"""Matches the names of the units that configure the network, or that the needs of a cluster depend on."""
_ANY = r"\S"
_NONE = r"(?!)"
_KERNEL_WRITERS = r"tmpfiles\.d/.+|sysfs\.(?:conf|d/.+)"
"""Matches the files, relative to /etc, whose lines can write to /sys and /proc/sys at boot."""
_SETTINGS = {
    # Interfaces
    r"network/(?:interfaces\.new|ifupdown2/policy\.d/.+\.json)": _ANY,
    r"network/if-[\w-]+\.d/.+|network/ifupdown2/addons\.conf": _NONE,
    r"network/ifupdown2/ifupdown2\.conf": (
        r"^(?:use_daemon=yes|(?:addon_\w+_support|link_master_slave|adjust_logical_dev_mtu)=0"
        r"|(?:delay_admin_state_change|ifreload_down_changed|\w+_squash)=1"
        r"|default_interfaces_configfile=(?!/etc/network/interfaces$))"
    ),
    r"default/networking": r"^(?:CONFIGURE_INTERFACES=\W?no|EXCLUDE_INTERFACES=\S*\w)",
    r"(?:netplan|NetworkManager|systemd/network|sysconfig/network(?:-scripts)?|networkd-dispatcher)/.+": _ANY,
    r"sysconfig/network|systemd/networkd\.conf(?:\.d/.+)?": "=",
    r"udev/rules\.d/.+": r'"net"|\bNAME=',
    r"iproute2/.+": _NONE,
    # The kernel
    r"sysctl\.(?:conf|d/.+\.conf)": r"\bnet[./]",
    r"modules|mod(?:ules-load|probe)\.d/.+\.conf": r"bond|bridge|8021q|netfilter|nf_|tables|dummy|vxlan",
    r"default/grub(?:\.d/.+)?|kernel/cmdline": r"ifnames|biosdevname|\bnet\.",
    # Firewalls
    r"(?:sysconfig/)?nftables\.conf": (
        r"^(?![ \t]*(?:flush ruleset|(?:table|chain) [\w ]+\{|\}|type [\w ]+;)? *$)"
    ),
    r"ufw/applications\.d/.+|default/netfilter-persistent": _NONE,
    r"(?:nftables(?:\.d)?|iptables|firewalld|ufw|shorewall6?|ferm|firehol|csf)/.+|default/ufw": _ANY,
    r"sysconfig/(?:ip6?tables|ebtables|ipset|firewalld|SuSEfirewall2)|ipset\.conf": _ANY,
    r"hosts\.(?:allow|deny)": _ANY,
    # Routing, tunnels and switch software
    r"(?:frr|quagga|bird|openvswitch|keepalived|wireguard|openvpn|swanctl|cumulus|sonic|nvue\.d)/.+": _ANY,
    r"(?:bird|ipsec|smcroute|igmpproxy|pimd)\.conf": _ANY,
    # The cluster, and the servers that it uses
    r"(?:default|sysconfig)/(?:corosync[\w-]*|cman)": r"=\S*\w",
    r"corosync/(?:uidgid|service)\.d/.+|pve/local": _NONE,
    r"pve/(?:.+\.fw(?:\.new)?|cluster\.conf|(?:storage|datacenter|sdn/[^/]+)\.cfg)": _ANY,
    r"pve/(?:.+/)?(?:qemu-server|lxc)/.+": _ANY,
    r"ceph(?:/.+\.conf|\.conf)|drbd\.d/.+\.res|exports|resolv\.conf": _ANY,
    r"drbd\.conf": r"\baddress\b",
    r"(?:chrony/.+|chrony\.conf|(?:ntpsec/)?ntp\.conf)": r"^\s*(?:server|pool|peer)\b",
    r"fstab": r"^\s*(?://|\S+:\S*/)|_netdev",
}
"""The files of network software, relative to /etc, each with a pattern for its settings that can matter.

The first matching path applies. A file without such a setting has only the defaults of its package.
"""
_FOREIGN_SETTINGS = {
    r"ssh/sshd_config(?:\.d/.+)?": r"(?i)^\s*Port\s+(?!22\b)",
    _KERNEL_WRITERS: r"(?<!dev/)\bnet/",
    r"systemd/system/.+": (
        r"^(?:(?:Before|Conflicts)=.*(?:networking|network-pre|corosync)"
        rf"|Exec\w+=.*\b(?:(?:ba)?sh|python3?|perl|systemctl|if(?:up|down|reload)|{NETWORK_UNIT.pattern})\b)"
    ),
    r".+": r"^(?:\*(?:filter|nat|mangle|raw)$|table \w+ [\w-]+ \{|\s*mon[ _]host\s*=)",
}
"""The other files, each with a pattern for the lines through which it affects the network all the same."""
_PACKAGE_SCRIPT = re.compile(
    rf"/etc/(?:init\.d/(?:procps|udev|kmod|{NETWORK_UNIT.pattern})|(?:rc.\.d|dhcp|ppp|ifplugd|wpa_supplicant)/.+"
    r"|qemu-if\w+|network/if-(?:post-)?down\.d/.+)"
)
"""Matches the scripts whose network commands do not run at boot, or only apply other files."""
_IDLE_AT_BOOT = re.compile(
    r"/etc/(?:modules|(?:mod(?:ules-load|probe)\.d|chrony)/.+|default/grub.*|kernel/cmdline|resolv\.conf"
    r"|network/if-[\w-]+\.d/(?:chrony|ntp\w*|postfix|ethtool|openssh-server|\d*resolv\w+|avahi-\w+|mountnfs))"
)
"""Matches the files that a lab does not apply, and the hooks that only notify a daemon or tune a card."""
_MASKING_FILE = re.compile(r"/etc/(?:sysctl\.conf|(?:sysctl|udev/rules)\.d/.+)")
_RECORD = re.compile(
    r".+(?:[~-]|\.(?:bak|old|orig|save|backup|(?:dpkg|ucf)-\w+|rpm(?:save|new|orig)))"
    r"|/etc/(?:issue|motd|.+known_hosts|lvm/(?:archive|backup)/.+|.+/etc/.+"
    r"|(?:network/interfaces|hosts|(?:corosync|pve)/corosync\.conf)(?!\.(?:new|d/.+|allow|deny)$)[._-].+)"
)


def is_record(path: str) -> bool:
    """Return whether a file is an old copy or a banner, whose addresses and rules are not settings."""
    return _RECORD.fullmatch(path) is not None


def belongs_to_network_software(path: str) -> bool:
    """Return whether network software reads a file or a link at boot, even if it has only defaults."""
    if path.startswith("/etc/systemd/system/"):
        *folders, name = path.split("/")
        is_drop_in = folders[-1].endswith(".d")
        return NETWORK_UNIT.fullmatch(folders[-1] if is_drop_in else name) is not None
    return _line_pattern(_SETTINGS, path) is not None


def is_needed_at_boot(path: str, text: str) -> bool:
    """Return whether a booted host needs a file or a link although it has no setting that can matter."""
    if _MASKING_FILE.fullmatch(path) and without_comments(text).strip():
        return False  # Only an empty file has an effect, because it masks the file of a package.
    return belongs_to_network_software(path) and not _IDLE_AT_BOOT.fullmatch(path)


def writes_network_settings(path: str, text: str) -> bool:
    """Return whether a file that is not a script writes to the network settings in /sys or /proc/sys."""
    return bool(re.fullmatch(f"/etc/(?:{_KERNEL_WRITERS})", path)) and affects_network(path, text)


def holds_settings(path: str) -> bool:
    """Return whether a path is that of a network's configuration file, as opposed to a script or a unit."""
    return bool(file_kind(path)) or _line_pattern(_SETTINGS, path) not in {None, _NONE}


@lru_cache(maxsize=4096)  # The hosts and the versions of a site have mostly the same files.
def affects_network(path: str, text: str) -> bool:
    """Return whether a file has settings or commands that can affect the network of its host."""
    if is_executed(path) and not _PACKAGE_SCRIPT.fullmatch(path) and reach_of_file(path, text) > Reach.NONE:
        return True
    if is_record(path) or "\0" in text:
        return False
    is_own_script = text.startswith("#!") and not _PACKAGE_SCRIPT.fullmatch(path)
    if is_own_script and reach_of_file(path, text) >= Reach.NETWORK:
        return True
    pattern = _line_pattern(_SETTINGS, path) or _line_pattern(_FOREIGN_SETTINGS, path) or _NONE
    return re.search(pattern, without_comments(text), re.MULTILINE) is not None


def _line_pattern(table: dict[str, str], path: str) -> str | None:
    for paths, lines in table.items():
        if re.fullmatch(paths, path.removeprefix("/etc/")):
            return lines
    return None
