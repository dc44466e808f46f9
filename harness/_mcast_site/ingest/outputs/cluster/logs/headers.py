"""Split a log line into its timestamp, host, program and message, and convert the timestamp."""

import re
from calendar import timegm
from collections.abc import Iterable
from datetime import UTC, date, datetime
from typing import cast

from _mcast_site.ingest.outputs.base.calendar import ANY_TIMESTAMP, MONTH, parse_month, parse_zone_s
from _mcast_site.ingest.outputs.base.log_lines import PROCESS_ID

type Header = tuple[str | None, str | None, str | None, str | None, str | None, str | None, str]
"""The timestamp up to the minute, the seconds, the zone, the host, the program, the level and the message.

The program is None in corosync's own formats, in which the message starts with the subsystem.
"""

PLACEHOLDER_YEAR = 2000
"""The year assumed for timestamps without a year if the collection time is unknown. It is a leap year."""
KEEPALIVED = "keepalived"
KEEPALIVED_WORDS = (
    "Starting Keepalived v",
    "VRRP_Instance(",
    "VRRP_Script(",
    "VRRP_Group(",
    "VRRP packet",
    "with VRID",
    "VRID mismatch",
    "Unknown VRID(",
    "send advert",
    "advert from",
    "prio advert",
    "Entering MASTER STATE",
    "Entering BACKUP STATE",
    "Entering FAULT STATE",
    "FAULT state",
    "ement interval mis",
    "Netlink reports ",
    "Kernel is reporting: ",
    "tracked process",
    "invalid ttl",
    "TTL/HL",
    "invalid passwd",
    "Invalid VRRPv",
    "ip number count",
    "VIPs but",
    "IPSEC-AH",
    " auth, expecting",
    "not a unicast peer",
    "cast packet but",
    "version. Received",
    "` now returning",
)
"""The phrases that identify a keepalived message on a line without a program name."""

_LEVEL = r"trace|debug|info|notice|warning|error|crit|alert|emerg"
COMMON = re.compile(
    r"([A-Z][a-z]{2} [ \d]\d \d\d:\d\d|\d{4}-\d\d-\d\dT\d\d:\d\d):(\d\d(?:\.\d+)?)(Z|[+-]\d\d:?\d\d)? "
    rf"(?:([\w.-]+) ([\w./@()-]+)(?:{PROCESS_ID})?: +|({_LEVEL}) +(?=\[))(.*)"
)
"""Matches the most common formats. Its groups form a ``Header``."""

_STAMP = re.compile(
    r"\s*(?:[\w./-]+:(?:\d+:)?(?=\S))??(?:<\d+>(?:1 )?)?\[?"
    rf"(?:[^\W\d_]{{1,4}}\.? +(?=\d{{4}}-|{MONTH}\s))?"  # the day of the week
    rf"(?P<minute>{MONTH}\s+\d{{1,2}}(?: \d{{4}})? \d\d:\d\d|\d{{4}}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d)"
    r":(?P<second>\d\d(?:[.,]\d+)?)"
    # Any other zone name is followed by a host and a program, which distinguishes it from a host name.
    r"(?P<zone>Z|[+-]\d\d:?\d\d| UTC| GMT| [+-]\d\d(?::?\d\d)?| [A-Z]{3,5}(?= [\w.-]+ \S+: ))?"
    r"(?: (?P<year>\d{4})(?=[\] ]))?(?P<bracket>\])? +"
)
_OTHER_STAMP = re.compile(rf"{ANY_TIMESTAMP}(?=[\w.-]+ (?:[\w./-]+{PROCESS_ID}|kernel): )")
_UNREADABLE = "unknown 00:00"
"""The minute in the header of a line whose timestamp has an unknown format. ``LogClock`` rejects it."""
_CONSOLE = re.compile(
    r"(?:[\w.:+-]+ +(?:\| +)?)?\s*"
    r"[A-Z][a-z]{2} ([A-Z][a-z]{2} +\d\d? \d\d:\d\d):(\d\d(?:\.\d+)?)( \d{4}): (.*)"
)
"""Matches keepalived's console output and log file, optionally after the prefix of a container runtime."""
_TIME_OF_DAY = re.compile(r"\s*\[?\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?\]?:? +")
_EPOCH = re.compile(r"(\d{10})(\.\d+) +")
_UPTIME = re.compile(r"\s*(?:<\d+>|kern +:\w+ *: )?\[(?:[ +]*\d+\.\d+|\w{3} ?\d\d? \d\d:\d\d)\] +")
"""Matches the prefixes of dmesg that have no complete date, including those of ``-x`` and ``-H``."""
_SUBSYSTEM = re.compile(rf"(?:\b({_LEVEL}) +)?(\[(?:[A-Z]{{2,6}}|pcmk) *\] .*)")
_OWN_HOST = re.compile(r"(?:\[\d+\] )?(?:([\w.-]+) )?corosync\b")
_SYSLOG = re.compile(
    rf"(?:\[\d+\] )?(?:([\w.-]++) ++)??(?:\w++\.[a-z]++ )?([\w./@()-]++)(?:{PROCESS_ID})?: +(.*)"
)
_RFC_5424 = re.compile(r"([\w.-]+) ([\w./-]+) (?:\d+|-) \S+ (?:-|(?:\[[^\]]*\])+) +\ufeff?(.*)")
_PACEMAKER = re.compile(rf"([\w.-]+) (pacemaker[\w-]*) *{PROCESS_ID} \(\S+\)\s+(.*)")
_REPEAT = re.compile(r"(?:([\w.-]+) )?(last message repeated .*)")
DEVICE_TIME = (
    r"(?<![\w/-])(?:"
    r"(?P<year_first>\d{4})[ /-](?P<month_second>[A-Za-z]{3}|\d\d?)[ /-]+(?P<day_third>\d\d?)"
    r"|(?P<month_first>[A-Za-z]{3}|\d\d(?=/))[ /]+(?P<day_second>\d\d?)(?:[ /](?P<year_third>\d{4}|\d\d))?"
    r"|(?P<day_first>\d\d?)[ -](?P<month_name>[A-Za-z]{3})[ -](?P<year_last>\d{4})"
    r")[ T,]+(?P<minute>\d\d:\d\d):(?P<second>\d\d(?:\.\d{1,9})?)"
)
"""Matches the date formats of switches. A numeric date with the year last has the month first."""
_DEVICE_STAMP = re.compile(
    rf"(?P<prefix>.{{0,32}}?){DEVICE_TIME}\S*(?: (?P<year_after>\d{{4}})\b)?:? +(?P<message>.*)"
)
_MONTH_NAMES = ("", "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
_WORD = re.compile(r"[a-z]{4}")
"""Matches the text before a date in a sentence or a status output, as opposed to a number or a severity."""
_NUMBERS = re.compile(r"\d+")
_YEAR = re.compile(r"\d{4}")
_FUTURE_S = 2 * 86400
_HALF_YEAR = 6
_YEARS = range(1970, 3000)


def split_line(text: str) -> Header:
    """Split a line in any supported log format into its fields. Missing fields are None."""
    minute = second = zone = None
    is_dmesg = False
    if stamp := _STAMP.match(text):
        minute, second, zone = stamp["minute"], stamp["second"].replace(",", "."), stamp["zone"]
        minute += f" {stamp['year']}" if stamp["year"] else ""
        text = text[stamp.end() :]
        is_dmesg = bool(stamp["bracket"]) or ("," in stamp["second"] and zone is not None)
    elif stamp := _EPOCH.match(text):
        when = datetime.fromtimestamp(int(stamp[1]), UTC)
        minute, second, zone, text = (
            f"{when:%Y-%m-%dT%H:%M}",
            f"{when:%S}{stamp[2]}",
            "Z",
            text[stamp.end() :],
        )
    elif stamp := _UPTIME.match(text):
        text, is_dmesg = text[stamp.end() :], True
    elif stamp := _OTHER_STAMP.match(text):
        minute, second, text = _UNREADABLE, "0", text[stamp.end() :]
    elif stamp := _TIME_OF_DAY.match(text):
        text = text[stamp.end() :]
    host, program, level, message = _split_origin(text.lstrip())
    if is_dmesg and program != "kernel" and (host is None or "]: " not in text[:80]):
        return minute, second, zone, None, "kernel", None, text
    return minute, second, zone, host, program, level, message


def split_any_line(text: str) -> Header:
    """Like ``split_line``, but also accept keepalived's console and the timestamps of switches."""
    if common := COMMON.match(text):
        return cast("Header", common.groups())
    if _CONSOLE.match(text):
        return split_console_line(text)
    header = split_line(text)
    if header[0] is not None or (stamp := _DEVICE_STAMP.match(text)) is None:
        return header
    minute = device_minute(stamp)
    if minute is None:
        return header
    # Some platforms put the severity in front of the date.
    return minute, stamp["second"], None, None, None, None, stamp["prefix"] + stamp["message"]


def device_minute(stamp: re.Match[str]) -> str | None:
    """Format a match of ``DEVICE_TIME`` and ``year_after`` for ``LogClock``. Return None if it is invalid."""
    name = stamp["month_second"] or stamp["month_first"] or stamp["month_name"]
    month = int(name) if name.isdigit() else parse_month(name)
    if month is None or not 0 < month < len(_MONTH_NAMES):
        return None
    day = stamp["day_third"] or stamp["day_second"] or stamp["day_first"]
    year = stamp["year_first"] or stamp["year_third"] or stamp["year_last"] or stamp["year_after"] or ""
    year = f"20{year}" if len(year) == 2 else year
    return f"{_MONTH_NAMES[month]} {day} {stamp['minute']} {year}".rstrip()


def has_device_timestamp(text: str) -> bool:
    """Return whether a line starts with a date and a time in one of the formats that switches use."""
    stamp = _DEVICE_STAMP.match(text)
    return stamp is not None and not _WORD.search(stamp["prefix"])


def resolve_host(name: str | None, names: Iterable[str | None], default: str, *, is_whole: bool) -> str:
    """Return the host to which the lines with a host name belong. ``names`` are all host names in the log.

    ``default`` is used for lines without a host name. It also replaces the only name in a complete log.
    """
    distinct = {other for other in names if other and not other.startswith("localhost")}
    if name in distinct and not (is_whole and default and len(distinct) == 1):
        return str(name)
    return default or (min(distinct) if len(distinct) == 1 else "")


def split_timestamp(text: str) -> tuple[str, str]:
    """Split a line into its timestamp, which may be empty, and the remainder."""
    stamp = _STAMP.match(text) or _TIME_OF_DAY.match(text)
    return (stamp[0], text[stamp.end() :]) if stamp else ("", text)


def _split_origin(text: str) -> tuple[str | None, str | None, str | None, str]:
    """Split the text after the timestamp into the host, the program, the level and the message."""
    if match := _RFC_5424.match(text) or _PACEMAKER.match(text) or _SYSLOG.match(text):
        return match[1], match[2], None, match[3]
    if match := _SUBSYSTEM.search(text, 0, 4000):
        host = _OWN_HOST.match(text)
        return host and host[1], None, match[1], match[2]
    if match := _REPEAT.match(text):
        return match[1], None, None, match[2]
    return None, None, None, text


def split_console_line(text: str) -> Header:
    """Split a line that keepalived may have written to its console. Version 1.2 writes no timestamp."""
    if match := _CONSOLE.match(text):
        return match[1] + match[3], match[2], None, None, KEEPALIVED, None, match[4]
    return None, None, None, None, KEEPALIVED, None, text.strip()


def split_subsystem(message: str) -> tuple[str | None, str]:
    """Return the level and the rest of a corosync message, starting at the subsystem if it has one.

    The journal contains corosync's own prefix if corosync also logs to standard error.
    """
    match = _SUBSYSTEM.search(message)
    return (match[1], match[2]) if match and match.start() < 80 else (None, message)


class LogClock:
    """Converts the timestamps of one log to seconds since 1970.

    A missing year and time zone are taken from the collection time. If that is unknown too, the log starts
    in ``PLACEHOLDER_YEAR`` and local time is treated as UTC.
    """

    def __init__(self, collected_at: datetime | None) -> None:
        self._collected_at = collected_at
        offset = collected_at.utcoffset() if collected_at is not None else None
        self.utc_offset_s = None if offset is None else int(offset.total_seconds())
        self.has_year = collected_at is not None
        self._year = PLACEHOLDER_YEAR
        self._month = 0
        self._minute = ""
        self._zone: str | None = None
        self._hour: tuple[str, str | None] = ("", None)
        self._minute_s: float | None = None
        self._hour_s: float | None = None

    @property
    def collected_s(self) -> float | None:
        """The collection time on the same scale as the converted timestamps, or None if it is unknown."""
        at = self._collected_at
        return None if at is None else (at if at.tzinfo else at.replace(tzinfo=UTC)).timestamp()

    def convert(self, minute: str | None, second: str | None, zone: str | None) -> float | None:
        """Convert a timestamp to seconds. Return None if the timestamp is missing or invalid."""
        if minute is None or second is None:
            return None
        if minute != self._minute or zone != self._zone:
            self._minute, self._zone = minute, zone
            self._minute_s = self._convert_minute(minute, zone)
        return None if self._minute_s is None else self._minute_s + float(second)

    def _convert_minute(self, text: str, zone: str | None) -> float | None:
        colon = text.rindex(":")
        hour = (f"{text[:colon]}:00{text[colon + 3 :]}", zone)
        if hour != self._hour:
            self._hour, self._hour_s = hour, self._parse(*hour)
        return None if self._hour_s is None else self._hour_s + 60 * int(text[colon + 1 : colon + 3])

    def _parse(self, text: str, zone: str | None) -> float | None:
        if zone is not None and (offset_s := parse_zone_s(zone.strip())) is not None:
            self.utc_offset_s = offset_s
        if _YEAR.match(text):
            year, month, day, hour, minute = map(int, _NUMBERS.findall(text))
        else:
            name, rest = text.split(maxsplit=1)
            if not (month := parse_month(name) or 0):
                return None
            written = _YEAR.search(rest)
            year = int(written[0]) if written else 0
            day, hour, minute = map(int, _NUMBERS.findall(_YEAR.sub("", rest)))
        self.has_year |= bool(year)
        self._year = year or self._infer_year(month, day)
        try:
            date(self._year, month, day)
        except ValueError:
            return None
        if self._year not in _YEARS:
            return None
        self._month = month
        return timegm((self._year, month, day, hour, minute, 0)) - (self.utc_offset_s or 0)

    def _infer_year(self, month: int, day: int) -> int:
        if (collected_s := self.collected_s) is not None:
            latest = datetime.fromtimestamp(collected_s + _FUTURE_S, UTC)
            return latest.year - ((month, day) > (latest.month, latest.day))
        if not self._month or abs(month - self._month) <= _HALF_YEAR:
            return self._year
        return self._year + (1 if month < self._month else -1)
