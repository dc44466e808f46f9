"""Find the message with which an installed daemon explains why it exits or does not start.

All daemons of a node write to one stream, so each line is attributed to a daemon by its log format.
"""

import re

_SYSLOG = re.compile(
    r"(?P<program>sbd|pacemaker)[\w-]*\[\d+\]: (?:\s*\w+: )?\s*(?P<level>[a-z]+): (?P<text>.+)"
)
"""A message of SBD or Pacemaker. SBD inserts the name of a servant before the level."""
_QDEVICE = re.compile(r"\w{3} [ \d]\d [\d:]{8} (?P<level>[a-z]+) +(?P<text>[^\[ ].*)")
"""A message of corosync-qdevice or corosync-qnetd, which unlike corosync name no subsystem."""
_PLAIN = re.compile(r"(?P<program>sbd|pacemakerd|corosync-qdevice|corosync-qnetd): (?P<text>.+)")
"""A fatal error that a daemon prints before it has opened its log."""
_COROSYNC_PREFIX = re.compile(r"^.*?\[[A-Z]+ *\] ")
_SERIOUS = frozenset({"warning", "error", "crit", "alert", "emerg"})
_NOT_A_REASON = re.compile(
    r"Corosync Cluster Engine exiting with status|sbd failed; please check the logs"
    r"|Shutting down and staying down|: (?:sysrq_init|sbd_memlock): "
    r"|^(?:application|votequorum|fencing): |: exited status=|: failed to start$|seq=\d|xmt/rcv|^\s*$"
)
"""Final messages that name no cause, errors that every lab provokes, and the output of the node's script."""
_SOURCES = {"sbd": "sbd", "pacemakerd": "pacemaker", "corosync-qdevice": "device", "corosync-qnetd": "device"}


class DaemonMessages:
    """Remembers the last relevant message of each daemon in the output of one host."""

    def __init__(self) -> None:
        self._last: dict[str, str] = {}

    def feed(self, line: str) -> None:
        """Process one line of output."""
        if _NOT_A_REASON.search(line):
            return
        if found := _SYSLOG.match(line) or _QDEVICE.match(line):
            if found["level"] in _SERIOUS:
                self._last[found.groupdict().get("program", "device")] = found["text"].strip()
        elif found := _PLAIN.match(line):
            self._last[_SOURCES[found["program"]]] = found["text"].strip()
        else:
            self._last[""] = _COROSYNC_PREFIX.sub("", line).strip()

    def reason_of(self, program: str) -> str:
        """Return the last relevant message of a program, or an empty string if there is none."""
        return self._last.get(_SOURCES.get(program, ""), "")
