"""Recognises log lines, and identifies the log messages that report normal operation.

Journal lines carry no severity, and corosync logs a lost token at the same level as its own startup. A log
line therefore counts as routine only if it matches a rule in this module. The rules are based on the source
code of corosync, kronosnet, pve-cluster and pve-ha-manager.
"""

from __future__ import annotations

import re

_TIME = r"\d\d:\d\d:\d\d(?:[.,]\d+)?"
_LOG_LINE = re.compile(
    rf"^\s*(?:\S+:)?(?:<\d+>)?(?:\w{{3,4}}\.? +\d{{1,2}}(?: \d{{4}})? {_TIME}"  # syslog and the journal
    rf"|\d{{4}}[-/]\d\d[-/]\d\d[T ]{_TIME}|\d{{4}} \w{{3}} +\d+ {_TIME}|\d\d:\d\d:\d\d\.\d+ "
    rf"|\[ *\d+\.\d+\] |\[\w{{3}} \w{{3}} +\d+ {_TIME} \d{{4}}\] "  # dmesg
    r"|[\w.-]+\[\d+\]: |kernel: )"
    r"|^.{0,60}%[A-Z][A-Z0-9_]+-(?:[A-Z0-9_]+-)?[0-7]-[A-Z0-9_]+:"  # Cisco and Arista
)
_SUBSYSTEM = re.compile(r"\[(?P<name>[A-Z]{2,6}) *\] +(?P<message>.*)$")
_PROGRAM = re.compile(r"(?:^|\s)(?P<name>[A-Za-z][\w.-]*)(?:\[\d+\]|(?<=kernel)): +(?P<message>.*)$")
_REPEATED = re.compile(r"message repeated (?P<count>\d{1,9}) times: \[ *(?P<message>.*)\]$")
_DEBUG = re.compile(r"\bdebug +\[[A-Z]{2,6} *\] ")
_MTU_CHANGE = re.compile(r"pmtud: PMTUD link change for host: \d+ link: \d+ from (\d{1,9}) to (\d{1,9})$")
_MAX_LENGTH = 2000


def _any_of(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(f"(?:{pattern})" for pattern in patterns))


_COROSYNC = _any_of(
    r"Corosync Cluster Engine .*(?:starting up|started and ready to provide service\.|exiting normally)",
    r"Corosync built-in features:.*",
    r"Successfully (?:read main configuration file|parsed cman config|read config from).*",
    r"Completed service synchronization, ready to provide service\.",
    r"Node (?:\d+ )?was shut down by (?:a signal|sysadmin)",
    r"Service engine (?:un)?loaded: .*|Unloading all Corosync service engines\.",
    r"server name: \w+|withdrawing server sockets",
    r"Initializing (?:transport|transmit/receive security) .*|totemknet initialized",
    r"kronosnet crypto (?:initialized|reconfigured on index \d+): .*",
    r"Configuring link \d+|Configured link number \d+: .*|Config reload requested by node \d+",
    r"The network interface \[\S+\] is now up\.|adding new UDPU member .*",
    r"A new membership \(\S+\) was formed\. Members(?: joined:[ \d]*)?",
    r"A processor joined or left the membership and a new membership was formed\.",
    r"(?:Members|Sync members|Sync joined)\[\d+\]:[ \d]*",
    r"This (?:node|processor) is within the primary component(?: and will provide service)?\.",
    r"Using quorum provider \w+|quorum regained, resuming activity",
    r"downlist left_list: 0 received|chosen downlist: .* left:0\)",
    r"Watchdog not enabled by configuration|no resources configured\.",
    r"resource \w+ missing a recovery key\.|Watchdog \S+ is now being tickled by corosync\.",
    # kronosnet
    r"common: \S+ (?:has been loaded from|is a symlink to) \S+|handle: Default onwire version: \d+",
    r"(?:rx|heartbeat): host: \d+ link: \d+ (?:is up|new connection established from: \S+)",
    r"host: host: \d+ (?:\(passive\) best link: \d+ \(pri: \d+\)|has [1-9]\d* active links)",
    r"link: Resetting MTU for link \d+ because host \d+ joined",
    r"pmtud: (?:Global data MTU changed|MTU manually set) to: \d+",
)
_PMXCFS = _any_of(
    r"\[\w+\] notice: (?:received (?:log|all states|sync request .*)|(?:synced )?members: [\d/, ]+"
    r"|starting data syncronisation|leader is \d+/\d+|all data is up to date|data verification successful"
    r"|node has quorum|start cluster connection|start sending inode updates|sent all \(\d+\) updates"
    r"|waiting for updates from leader|update complete - .*|update cluster info .*|resolved node name .*"
    r"|\w+: queue length \d+|wrote new corosync config .*|ignore insert of duplicate cluster log"
    r"|RRDC? (?:update|create) error .*)"
)
_PVE_HA = _any_of(
    r"starting server|watchdog active|successfully acquired lock '\w+'",
    r"status change (?:startup|wait_for_\w+|slave) => (?:wait_for_\w+|active|slave|master)",
    r"node '\S+': state changed from '\w+' => 'online'",
    r"starting service \S+|service status \S+ started|adding new service .*",
)
_ROUTINE = {
    "corosync": _COROSYNC,
    "pmxcfs": _PMXCFS,
    "pve-ha-lrm": _PVE_HA,
    "pve-ha-crm": _PVE_HA,
    "watchdog-mux": _any_of(r"Watchdog driver '.*|Loading watchdog module .*|added new client .*"),
    "systemd": _any_of(
        r"(?:Starting|Started|Finished|Reached target|Listening on|Created slice|Removed slice) .*",
        r"\S+: (?:Succeeded|Deactivated successfully|Consumed .* CPU time.*)\.",
    ),
    "systemd-logind": _any_of(r"(?:New|Removed) session .*|Session \S+ logged out\..*"),
    "sshd": _any_of(r"(?:Accepted \w+ for|Received disconnect from|Disconnected from user) .*"),
    "CRON": _any_of(r"\(\w+\) CMD .*"),
    "pvedaemon": _any_of(r"<\S+> successful auth for user .*"),
    "kernel": _any_of(
        r"(?:\[ *[\d.]+\] )?(?:\S+: port \d+\(\S+\) entered forwarding state"
        r"|(?:device \S+|.*:) (?:entered|left) (?:promiscuous|allmulticast) mode)"
    ),
}
_SESSION = re.compile(r"pam_unix\(\S+:session\): session (?:opened|closed) for user .*")


def is_log_line(text: str) -> bool:
    """Return whether a line starts like a line of syslog, the journal, dmesg or a switch log."""
    return _LOG_LINE.search(text[:200]) is not None


def repetitions(text: str) -> int:
    """Return the number of messages that a line represents. rsyslog folds repeated messages into one line."""
    repeated = _REPEATED.search(text) if "message repeated" in text else None
    return int(repeated["count"]) if repeated else 1


def is_routine(text: str) -> bool:
    """Return whether a log line matches one of the known messages that report normal operation."""
    if len(text) > _MAX_LENGTH:
        return False
    if repeated := _REPEATED.search(text):
        text = text[: repeated.start()] + repeated["message"]
    if subsystem := _SUBSYSTEM.search(text):
        if change := _MTU_CHANGE.match(subsystem["message"]):
            # Path MTU discovery starts from the minimum, so only a decrease is a symptom.
            return int(change[2]) >= int(change[1])
        return _COROSYNC.fullmatch(subsystem["message"]) is not None or _DEBUG.search(text) is not None
    if (program := _PROGRAM.search(text)) is None:
        return _ROUTINE["kernel"].fullmatch(text) is not None
    rules = (_ROUTINE.get(program["name"]), _SESSION)
    return any(rule is not None and rule.fullmatch(program["message"]) for rule in rules)
