"""Recognises log lines, and the routine messages of programs that are not part of a cluster.

The messages of corosync and of the services around it are classified in ``cluster.logs``.
"""

import re
from functools import lru_cache

from .calendar import ANY_TIMESTAMP
from .journal_json import as_log_line

PROCESS_ID = r"\[(?:\d+|[.\u2026*#?xX]+|pid|PID)\]"
"""Matches the process ID after the name of a program, or the placeholder with which a user has masked it."""
_TIME = r"\d\d:\d\d:\d\d(?:[.,]\d+)?"
_LOG_LINE = re.compile(
    rf"^\s*(?:\S+:)?(?:<\d+>)?(?:\w{{3,4}}\.? +\d{{1,2}}(?: \d{{4}})? {_TIME}"  # syslog and the journal
    rf"|\d{{4}}[-/]\d\d[-/]\d\d[T ]{_TIME}|\d{{4}} \w{{3}} +\d+ {_TIME}|\d\d:\d\d:\d\d\.\d+ "
    rf"|\[ *\d+\.\d+\] |\[\w{{3}} \w{{3}} +\d+ {_TIME} \d{{4}}\] "  # dmesg
    rf"|\w{{3}} \w{{3}} +\d+ {_TIME} \d{{4}}: "  # keepalived's console
    rf"|[\w.-]+{PROCESS_ID}: |kernel: )"
    rf"|^{ANY_TIMESTAMP}[\w.-]+ (?:[\w./-]+{PROCESS_ID}|kernel): "  # other formats and languages
    r"|^.{0,60}%[A-Z][A-Z0-9_]+-(?:[A-Z0-9_]+-)?[0-7]-[A-Z0-9_]+:"  # Cisco and Arista
)
_PROGRAM = re.compile(rf"(?:^|\s)(?P<name>[A-Za-z][\w./-]*)(?:{PROCESS_ID}|(?<=kernel)): +(?P<message>.*)$")
_REPEATED = re.compile(r"message repeated (?P<count>\d{1,9}) times: \[ *(?P<message>.*)\]$")
_MAX_LENGTH = 2000
MAX_WRAPS = 2
_MAIL_WIDTHS = range(70, 81)
_GUEST = r"(?:tap\d+i\d+|veth\w+|fw(?:br|pr|ln)\d+[ip]\d+|vnet\d+)"
"""Matches the interfaces that a hypervisor creates for its guests."""


def _any_of(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(f"(?:{pattern})" for pattern in patterns))


_ROUTINE = {
    "systemd": _any_of(
        r"(?:Starting|Started|Finished|Reached target|Listening on|Created slice|Removed slice) .*",
        r"\S+: (?:Succeeded|Deactivated successfully|Consumed .* CPU time.*)\.",
    ),
    "systemd-logind": _any_of(r"(?:New|Removed) session .*|Session \S+ logged out\..*"),
    "sshd": _any_of(r"(?:Accepted \w+ for|Received disconnect from|Disconnected from user) .*"),
    "CRON": _any_of(r"\(\w+\) CMD .*"),
    "pvedaemon": _any_of(r"<\S+> successful auth for user .*"),
    # Polling the guests and the storage often takes a few seconds. Longer delays remain unexplained.
    "pvestatd": _any_of(r"status update time \(\d\.\d+ seconds\)"),
    "kernel": _any_of(
        r"\S+: port \d+\(\S+\) entered forwarding state",
        r"(?:device \S+|.*:) (?:entered|left) (?:promiscuous|allmulticast) mode",
        rf"\S+: port \d+\({_GUEST}\) entered \w+ state",
        rf"(?:IPv6: ADDRCONF\(\w+\): )?{_GUEST}(?: \(unregistering\))?: .*",
        rf"\S+: renamed from {_GUEST}",
        # The register dump that follows an adapter hang.
        r"\s*(?:(?:TD[HT]|next_to_|time_stamp|jiffies|Tx Queue|MAC Status|PHY |PCI Status|desc\.)"
        r"[\w. ,-]* <[0-9a-f]+>|buffer_info\[next_to_clean\]:?)",
        r"(?:perf|hrtimer): interrupt took .*",
        r"Memory cgroup out of memory: Killed process \d+ \((?!corosync|pmxcfs|pacemaker|keepalived|sbd).*",
        r"(?:EXT4-fs|XFS) \(\S+\): (?i:(?:un|re-)?mount(?:ed|ing) |ending clean mount).*",
        r"audit: type=\d+ .* apparmor=\"STATUS\" .*|kauditd_printk_skb: .*",
    ),
}
_UNRELATED_PROGRAM = _any_of(
    r"smartd|zed|fstrim|anacron|crond?|CROND|logrotate|rsyslogd|dbus-daemon|freshclam|packagekitd",
    r"pveproxy|spiceproxy|pveupdate|qmeventd|postfix/[\w/-]+|apt\.systemd\.daily|dnf",
)
"""Matches the programs that have no part in the cluster or its network."""
_KERNEL_TIME = re.compile(rf"\s*\[(?: *[\d.]+|\w{{3}} \w{{3}} +\d+ {_TIME} \d{{4}})\] ")
_SESSION = re.compile(r"pam_unix\(\S+:session\): session (?:opened|closed) for user .*")


@lru_cache(maxsize=4096)
def is_log_line(text: str) -> bool:
    """Return whether a line starts like a line of syslog, the journal, dmesg or a switch log."""
    return _LOG_LINE.search(as_log_line(text)[:200]) is not None


def is_wrapped(previous: str, text: str) -> bool:
    """Return whether a mail program may have moved the first word of a line from the previous line."""
    first_word = text.strip().partition(" ")[0]
    is_full = bool(first_word) and len(previous) + len(first_word) >= _MAIL_WIDTHS.start
    return is_full and len(previous) < _MAIL_WIDTHS.stop and not text.startswith("-- ")


def is_routine(text: str) -> bool:
    """Return whether a log line reports normal operation, or comes from an unrelated program."""
    if len(text) > _MAX_LENGTH:
        return False
    if repeated := _REPEATED.search(text):
        text = text[: repeated.start()] + repeated["message"]
    if (program := _PROGRAM.search(text)) is None:
        return _is_routine_in_kernel(text)
    if program["name"] == "kernel":
        return _is_routine_in_kernel(program["message"])
    if _UNRELATED_PROGRAM.fullmatch(program["name"]):
        return True
    rules = (_ROUTINE.get(program["name"]), _SESSION)
    return any(rule is not None and rule.fullmatch(program["message"]) for rule in rules)


def _is_routine_in_kernel(message: str) -> bool:
    time = _KERNEL_TIME.match(message)
    return _ROUTINE["kernel"].fullmatch(message, time.end() if time else 0) is not None
