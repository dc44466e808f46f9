"""Mark the unknown lines of a log excerpt that report no problem.

The diagnosis ignores these lines only if other input shows that the cluster works.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.gaps import Gap
from _mcast_site.facts.log_context import Severity
from _mcast_site.ingest.outputs.base.parsed_output import ParsedOutput
from _mcast_site.ingest.outputs.base.symptoms import UNKNOWN_MESSAGE, is_alarming, mentions_state
from _mcast_site.ingest.outputs.base.text import Line
from .classifier import UNRELATED, Classifier, find_activity
from .headers import split_line
from .host_messages import PROGRAMS
from .severity import rate_wording

_MAX_LENGTH = 2000
_HOST_PROGRAMS = frozenset({"kernel", "systemd", "systemd-logind", "systemd-shutdown"})
"""The programs that have classification rules, but are not part of the cluster."""
_CLUSTER_SERVICE = re.compile(
    r"(?i)corosync|pacemaker|pve.(?:cluster|ha)|watchdog|keepalived|\b(?:sbd|dlm)\b"
)
_START = re.compile(r"systemd\[1\]: Started |Corosync Cluster Engine \S+ starting up")
_LOSS = re.compile(
    r"(?i)\b(?:lost|loss|off-?line|killed|drop(?:ped|ping)|degraded)\b|(?:link|port)[ _]?down|\bOUT="
    r"|disabled state|%[\w-]+-\w-\w"
)
"""Matches a loss that is reported without any word for an error, a firewall entry or a switch's message."""
_LOSSES = frozenset({EventKind.CARRIER_LOST, EventKind.ADDRESS_REMOVED})


def mark_uneventful(reading: ParsedOutput, lines: Sequence[Line]) -> Iterator[Gap]:
    """Yield the gaps of an input, with ``is_uneventful`` set for the log lines that report no problem."""
    unknown = {line.number: line.text for line in reading.unknown}
    classifier = Classifier()
    last_starts = _last_starts(lines)
    for gap in reading.gaps:
        if gap.reason != UNKNOWN_MESSAGE or gap.at is None or gap.at.line not in unknown:
            yield gap
            continue
        text = unknown[gap.at.line]
        # A message about a cluster service, such as its stop, matters unless the service started again.
        service = _service(text)
        is_settled = service is None or last_starts.get(service, 0) > gap.at.line
        yield replace(gap, is_uneventful=is_settled and _is_uneventful(text, classifier))


def _service(text: str) -> tuple[str | None, str] | None:
    """Return the host and the cluster service that a line names, or None if it names no such service."""
    if (service := _CLUSTER_SERVICE.search(text[:_MAX_LENGTH])) is None:
        return None
    return split_line(text[:_MAX_LENGTH])[3], service[0].lower()


def _last_starts(lines: Sequence[Line]) -> dict[tuple[str | None, str], int]:
    """Return the number of the last line that reports the start of each cluster service of a host."""
    starts = {}
    for line in lines:
        if _START.search(line.text[:_MAX_LENGTH]) and (service := _service(line.text)):
            starts[service] = line.number
    return starts


def _is_uneventful(text: str, classifier: Classifier) -> bool:
    """Return whether a line is a complete message from outside the cluster, without a warning or an error."""
    minute, _, _, host, program, level, message = split_line(text[:_MAX_LENGTH])
    if len(text) > _MAX_LENGTH or minute is None or host is None or program is None:
        return False
    if program in PROGRAMS and program not in _HOST_PROGRAMS:
        return False
    if program in _HOST_PROGRAMS and classifier.classify(program, level, message) is not UNRELATED:
        return False
    activity = find_activity(program, message)
    if activity is not None and activity.meaning is EventKind.TRANSFER_STARTED:
        return True  # The options of a job can contain any word, as in "--mailnotification failure".
    if activity is not None and activity.meaning in _LOSSES:
        return False
    is_suspect = _LOSS.search(text) or mentions_state(message) or is_alarming(text)
    return not is_suspect and rate_wording(text) < Severity.WARNING
