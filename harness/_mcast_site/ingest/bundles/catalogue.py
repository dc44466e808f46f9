"""Classifies files and commands by name, so that irrelevant files and secrets are never parsed."""

import re
from functools import lru_cache

from _mcast_site.model.scripts.boot_files import is_executed
from .model import MemberKind

_DEBRIS = re.compile(
    r"\._.*|__MACOSX|\.DS_Store|Thumbs\.db|desktop\.ini|\.(?:git|hg|svn|harness|cvsignore)|CVS"
    r"|\.(?:etckeeper|gitignore|bzr|bzrignore|hgignore)"
)
_SECRET_NAME = re.compile(
    r"(?:^|/)(?:authkey[^/]*|id_(?:rsa|dsa|ecdsa|ed25519)[^/]*|\w+_host_(?:\w+_)?key|\.cloginrc|\.netrc"
    r"|g?shadow(?:[-~]|\.\w+)?|[^/]+passwd(?:\.db)?|[^/]*credentials|[^/]*(?:private|preshared)[_-]?key"
    r"|[^/]*[.-](?:keys|secrets?)|[^/]*\.(?:key|pem|p12|pfx|jks|keytab|keyring|psk|pw)|keyring|key[34]\.db)$"
)
_SECRET_FOLDER = re.compile(
    r"(?:^|/)(?:\.ssh|\.gnupg|pve/(?:local/|nodes/[^/]+/)?priv|(?:ssl|tls|ipsec\.d|swanctl)/private|nssdb"
    r"|credstore(?:\.encrypted)?|cryptsetup-keys\.d)/"
)
_STATUS = re.compile(
    r"(?:^|/)(?:pve/(?:\.(?:version|members|vmlist|rrd|clusterlog|debug)|ha/(?:manager_status|crm_commands)"
    r"|(?:local|nodes/[^/]+)/lrm_status)|adjtime|ld\.so\.cache|\.updated|\.pwd\.lock)$"
)
_ROTATION = r"(?:[.-]\d{1,10})?(?:\.(?:gz|xz|bz2|zst))?"
_LOG_NAME = re.compile(
    rf"(?:syslog|messages|dmesg|(?:corosync|kern|kernel|daemon|cluster|pacemaker)\.log){_ROTATION}"
)
_FILES = (
    (
        MemberKind.CONFIGURATION,
        re.compile(
            r"/etc/(?:(?:corosync|pve)/corosync\.conf|cluster/cluster\.conf|network/interfaces(?:\.d/[^/]+)?"
            r"|sysconfig/network(?:-scripts)?/ifcfg-[^/]+(?<!~)(?<!\.bak)(?<!\.orig)(?<!\.old)(?<!\.rpmsave)"
            r"|hosts|(?:ceph|pve)/ceph\.conf|keepalived/keepalived\.conf)"
            r"|/(?:etc|run|lib)/netplan/[^/]+\.yaml"
            r"|/(?:etc|run)/(?:systemd/network/[^/]+\.(?:network|netdev)(?:\.d/[^/]+\.conf)?"
            r"|NetworkManager/system-connections/[^/]+)"
        ),
    ),
    (
        MemberKind.OUTPUT,
        re.compile(r"/proc/(?:net/(?:igmp6?|snmp6?|udp6?|softnet_stat|bonding/[^/]+)|uptime|loadavg)"),
    ),
    (MemberKind.LOG, re.compile(rf"/var/log/(?:(?:cluster|corosync|pacemaker)/)?{_LOG_NAME.pattern}")),
)
_COMMANDS = (
    (
        MemberKind.LOG,
        re.compile(
            r"dmesg|journalctl (?:--all --this-boot )?--no-pager"
            r"(?: --unit (?:corosync\S*|pacemaker|sbd|keepalived|pve-cluster|watchdog-mux))?"
            r"(?: --catalog)?(?: --all)?(?: --boot(?: -1)?)?(?: --since .*)?"
        ),
    ),
    (MemberKind.CONFIGURATION, re.compile(r"ovs-vsctl(?: -t \d+)? (?:show|list [Bb]ridge)")),
    (
        MemberKind.OUTPUT,
        re.compile(
            r"ip(?: -(?!o\b)\w+)* (?:a|addr|address|link|route|maddr|neigh|rule)"
            r"(?: (?:show|list))?(?: table all)?"
            r"|bridge(?: -\w+)* (?:link|vlan|mdb)(?: show)?"
            r"|(?:ip6?|eb)tables(?:-nft|-legacy)?(?:-save(?: -c)?.*|(?: -t \w+)? -[nvx]*L[nvx]*)"
            r"|nft(?: -a)? list ruleset|ipset save|firewall-cmd --list-all(?:-zones)?|ufw status.*"
            r"|sysctl -a|netstat(?: -[WT])? -(?:s|agn)|ethtool(?: -[Si])? [^-\s]\S*|tc -s qdisc show"
            r"|lldpctl|lldpcli show neighbors.*"
            r"|corosync-(?:quorumtool -s|cfgtool -[sn]|cmapctl.*|qdevice-tool.*)"
            r"|pvecm (?:status|nodes)|ha-manager status|pcs (?:quorum )?status(?: --full)?|cman.tool status"
            r"|crm.mon(?: .*)?|crm status(?: full)?|pcs status xml"
        ),
    ),
)
_OTHER_SETTINGS = re.compile(
    r"/etc/(?:pve/(?:.*\.fw|(?:sdn|ha)/.+|datacenter\.cfg)"
    r"|(?:corosync|cluster|network|netplan|NetworkManager|firewalld|ufw|iptables|shorewall6?|frr"
    r"|nftables(?:\.d)?"
    r"|keepalived|openvswitch|iproute2|systemd/network|udev/rules\.d|modprobe\.d|modules-load\.d|sysctl\.d)/.+"
    r"|sysconfig/(?:network|ip6?tables|ebtables|nftables|ipset|firewalld|corosync|cman|sbd|SuSEfirewall2).*"
    r"|default/(?:ufw|corosync.*|networking|sbd)|(?:sysctl|nftables|ipset)\.conf|modules|rc(?:\.d/rc)?\.local)"
)
_OTHER_SETTINGS_COMMAND = re.compile(
    r"ifquery .*|pve-firewall .*|firewall-cmd .*--(?:list|get|direct).*|ethtool -[agk] \S+"
    r"|tc (?:-s )?(?:filter|class) show.*"
)


def is_debris(part: str) -> bool:
    """Return whether a file or folder name is metadata of a version control system or a file manager."""
    return _DEBRIS.fullmatch(part) is not None


def is_secret(name: str) -> bool:
    """Return whether a path refers to a private key or a password file."""
    return bool(_SECRET_NAME.search(name) or _SECRET_FOLDER.search(name))


def only_resembles_secret(name: str, head: bytes) -> bool:
    """Return whether a file with the name of a secret, such as load-keys, is a script or a setting.

    ``head`` is the start of the file.
    """
    if _SECRET_FOLDER.search(name) or b"PRIVATE KEY-----" in head.lstrip()[:50]:
        return False
    if head.startswith(b"#!"):
        return True
    # A host runs or includes all files of some folders. A key that is stored there has a suffix.
    _, etc, rest = f"/{name}".rpartition("/etc/")
    has_suffix = "." in rest.rpartition("/")[2]
    return not has_suffix and bool(file_kind(etc + rest) or is_executed(etc + rest))


def is_status_file(name: str) -> bool:
    """Return whether a running host rewrites a file in /etc with its state, which configures nothing."""
    return _STATUS.search(name) is not None


def is_log_name(name: str) -> bool:
    """Return whether a file has the name of a system log or a cluster log."""
    return _LOG_NAME.fullmatch(name.rpartition("/")[2]) is not None


@lru_cache(maxsize=4096)  # The hosts of a site have mostly the same paths.
def file_kind(path: str) -> MemberKind | None:
    """Return the kind of a host's file from its absolute path, or None if the file is irrelevant."""
    return next((kind for kind, form in _FILES if form.fullmatch(path)), None)


def has_network_settings(path: str, command: str) -> bool:
    """Return whether a file, or else a command's output, can configure a host's network or cluster."""
    if path:
        return _OTHER_SETTINGS.fullmatch(path) is not None and not is_secret(path)
    return _OTHER_SETTINGS_COMMAND.fullmatch(command) is not None


def command_kind(command: str) -> MemberKind | None:
    """Return the kind of a command's output, or None if the output is irrelevant."""
    return next((kind for kind, form in _COMMANDS if form.fullmatch(command)), None)
