"""List the files in a host's /etc that cannot affect a need, apart from a few significant settings.

Administrators edit these files routinely. An edit is harmless if it leaves the significant settings as they
are. A file that has no row in the table is significant as a whole, and so is every script.
"""

import re
from functools import lru_cache
from typing import NamedTuple

_NOTHING = r"(?!)"
_ANYTHING = r".*"
_COMMAND = (
    r"exec|\bscript|command|hook|prog(?:ram)?\b|binary|argv|\bextend|^pass(?:_persist)?\s|^procfix|traphandle"
    r"|UserParameter|system\.run|LoadModule|dlmod|^perl|outchannel|external|\s\^[\w/]|[|`]|\$\(|/s?bin/"
)
_PORT_OF_NEED = r"\b(?:2224|3300|540[3-9]|541[0-2]|6789|8006)\b|(?:port|listen|run|tcp).{0,40}\b22\b"
_COMMANDS_AND_PORTS = rf"(?i)^(?=.*?(?:{_COMMAND}|{_PORT_OF_NEED})).*(?:(?<=[\[(,\\])\n.*|\n[ \t]+\S.*)*"
"""Matches a setting, with its continuation lines, that may run a command or occupy the port of a need."""
_SYSTEM_ACCOUNT = r"^[^:\n]*:[^:\n]*:(?:\d{1,3}|6\d{4}):"
"""Matches the name and the ID of a system user or group. Debian also reserves IDs from 60000, as for Ceph."""
_COMMENT_LINE = re.compile(r"^[ \t]*#(?!include|clear).*", re.MULTILINE)


def _all_except(*lines: str) -> str:
    """Return a pattern for every line that is not empty and matches none of the given patterns."""
    return rf"^(?![ \t]*+(?:{'|'.join(lines)})?[ \t]*$).+"


class _Row(NamedTuple):
    """Some ``paths`` below /etc, their ``significant`` text, and the part of it that a change may add.

    If the pattern for the significant text has groups, only the groups are compared.
    """

    paths: str
    significant: str = _NOTHING
    addable: str = _NOTHING


_TABLE = (
    _Row(r"(?!profile\.d/).+\.(?:sh|py|pl)", r".+"),  # An interpreter runs these even without a "#!" line.
    # Texts, tables and preferences
    _Row(
        r"motd(?:\.d/.+)?|issue(?:\.net|\.d/.+)?|timezone|localtime|locale\.gen|mailname|mailcap|mime\.types"
    ),
    _Row(r"(?:skel|vim|console-setup)/.+|nanorc|alternatives/(?:editor|pager|vim?|view|ex)(?:\..+)?"),
    _Row(r"ssl/certs/.+|ca-certificates\.conf|systemd/journald\.conf(?:\.d/.+)?|lvm/(?:archive|backup)/.+"),
    _Row(r"(?:passwd|group|g?shadow|sub[ug]id)-|(?!.*\.d/|systemd/).+\.(?:(?:dpkg|ucf)-\w+|rpm(?:new|save))"),
    _Row(r"services", r"^\S+\s+\S+", _ANYTHING),
    # The major release decides which files a host reads at boot.
    _Row(r"debian_version|os-release|\w+-release", r"(?<![\d.])\d+"),
    # Accounts. The nodes log in to each other as root, and the daemons run as system users.
    _Row(r"sudoers(?:\.d/.+)?|sub[ug]id|gshadow|security/(?:opasswd|pwquality\.conf)"),
    _Row(r"passwd", rf"{_SYSTEM_ACCOUNT}.*", r"(?!root:).*"),
    _Row(r"group", rf"^.*[:,]root(?:,.*)?$|{_SYSTEM_ACCOUNT}", r"(?!root:).*:"),
    _Row(r"shadow", r"^(root):[^:\n]*:(?:[1-9]\d*)?(.*)"),
    _Row(r"pve/priv/(?:authorized_keys|known_hosts)|ssh/ssh_known_hosts", r"^.+", r"(?!@|.*command=).*"),
    _Row(
        r"ssh/sshd_config(?:\.d/.+)?",
        r"^PermitRootLogin(?= (?:yes|prohibit-password|without-password)$)|"
        + _all_except(
            r"(?:Password|KbdInteractive|ChallengeResponse)Authentication (?:yes|no)",
            r"(?:X11Forwarding|AllowAgentForwarding|PermitEmptyPasswords) (?:yes|no)",
            r"ClientAlive(?:Interval|CountMax) [1-9]\d{0,4}|MaxAuthTries [3-9]",
            r"Banner /[\w/.-]+|LogLevel (?:INFO|VERBOSE)",
        ),
        r"PermitRootLogin",
    ),
    # Packages
    _Row(r"apt/(?:(?:sources\.list|preferences|trusted\.gpg|auth\.conf)(?:\.d/.+)?|keyrings/.+)"),
    _Row(r"yum\.repos\.d/.+|pki/(?:ca-trust|rpm-gpg)/.+|letsencrypt/(?:archive|csr|keys|live)/.+"),
    _Row(
        r"apt/apt\.conf(?:\.d/.+)?",
        _all_except(
            r'(?!.*(?i:invoke|detect|hook|reboot\S* "(?!false)))'
            r'(?:Acquire|APT|Unattended-Upgrade)::\S+ "[^"]*";',
            r'"(?:origin=|o=|\$\{distro|\^)[^"\s]*";|//.*',
        ),
    ),
    # Logs, mail and monitoring
    _Row(
        r"logrotate\.(?:conf|d/.+)",
        _all_except(
            r"hourly|daily|weekly|monthly|yearly|(?:rotate|maxage|(?:min|max)?size) +\d+[kMG]?",
            r"(?:no)?(?:(?:delay)?compress|missingok|copytruncate|dateext)|(?:not)?ifempty|sharedscripts",
            r"(?:create|su)(?: +[\w-]+){0,3}|(?:/var/log/[\w*/-]+(?:\.[\w*-]+)*(?: +|$|(?=\{)))+\{?|\{|\}",
        ),
    ),
    _Row(r"postfix/(?:sasl.+|.+\.db)|aliases\.db"),
    _Row(
        r"rsyslog\.(?:conf|d/.+)|aliases|postfix/(?!master\.cf).+"
        r"|(?:snmp|zabbix|prometheus|telegraf|sysstat)/.+",
        _COMMANDS_AND_PORTS,
    ),
    _Row(r"smartd\.conf", r"\bexec\b(?:.*\\\n)*.*"),
    _Row(r"default/prometheus[\w-]*", _COMMANDS_AND_PORTS + "|" + _all_except(r'ARGS="[^"]*"')),
    _Row(
        r"crontab|cron\.d/.+|mdadm/mdadm\.conf|zfs/zed\.d/zed\.rc",
        _all_except(r'(?:MAILTO=|MAILADDR |ZED_EMAIL_ADDR=)(?:[\w@.,+-]*|"[\w@.,+-]*")'),
    ),
    _Row(
        r"default/(?:locale|keyboard)|locale\.conf|environment|profile\.d/.+",
        _all_except(
            r'(?:export )?(?:LANG(?:UAGE)?|LC_\w+|XKB\w+|HIST\w+|EDITOR|TMOUT)=(?:[\w.:/-]*|"[\w.:/% -]*")',
            r"alias [\w.-]+='[^']*'",
        ),
    ),
    # Proxmox VE. It replaces its key for login tickets every day.
    _Row(
        r"subscription|pve/(?:(?:domains|notifications|replication|status)\.cfg|(?:local|nodes/[^/]+)/config)"
    ),
    _Row(r"pve/(?:authkey\.pub(?:\.old)?|priv/(?:authkey\.key|(?:shadow|token|tfa|notifications)\.cfg))"),
    _Row(r"pve/priv/(?:acme|lock|realm|metricserver)/.+"),
    _Row(r"pve/priv/storage/.+", r".+", _ANYTHING),
    _Row(r"modprobe\.d/.+", _all_except(r"options zfs(?: zfs_arc_m(?:in|ax)=\d+)+")),
    _Row(r"pve/user\.cfg", r"^user:root@pam:(?!1:0:).*"),
    _Row(r"vzdump\.conf|pve/jobs\.cfg", r"^[ \t]*script\b.*"),
    _Row(
        r"pve/vzdump\.cron",
        _all_except(r"(?:[\w*/,-]+[ \t]+){5}root vzdump (?!.*-script)[\w ,=@./:'{}-]*"),
    ),
)
"""The first row with a matching path applies."""


def significant_settings(path: str, text: str) -> list[str] | None:
    """Return the parts of a file that can affect a need. Return None if the whole file can."""
    row = _row(path)
    if row is None or text.startswith("#!"):
        return None
    if row.significant == _NOTHING:
        return []
    matches = re.finditer(row.significant, _COMMENT_LINE.sub("", text), re.MULTILINE)
    return ["".join(match.groups() or match[0]).strip() for match in matches]


def is_inert(path: str) -> bool:
    """Return whether a file cannot affect a need, whatever it contains or links to."""
    row = _row(path)
    return row is not None and row.significant == _NOTHING


def is_harmless_edit(path: str, old_text: str, new_text: str) -> bool:
    """Return whether an edit cannot affect a need. The text of a missing file is empty."""
    row = _row(path)
    before, after = significant_settings(path, old_text), significant_settings(path, new_text)
    if row is None or before is None or after is None:
        return False
    existing = set(before)
    return before == [part for part in after if part in existing or not re.fullmatch(row.addable, part)]


@lru_cache(maxsize=4096)  # The hosts and the versions of a site have mostly the same paths.
def _row(path: str) -> _Row | None:
    if path.startswith("/etc/"):
        for row in _TABLE:
            if re.fullmatch(row.paths, path.removeprefix("/etc/")):
                return row
    return None
