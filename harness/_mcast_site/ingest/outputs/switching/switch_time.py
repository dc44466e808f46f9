"""Parsers for the timestamps, the clock and the uptime of switches that run IOS, NX-OS, EOS or Junos."""

import re

from _mcast_site.facts.switch_state import SwitchClock, SwitchTime, SwitchUptime
from ..base.calendar import parse_zone_s
from ..base.output_format import NEVER, ParseContext, define_format
from ..cluster.logs.headers import DEVICE_TIME, LogClock, device_minute

_ZONE = r"[A-Z]{3,5}"
STAMP = re.compile(
    rf"(?P<mark>[*.])?{DEVICE_TIME}"
    # Only a colon, a year or a further name distinguishes the name of a zone from the name of a host.
    rf"(?:(?P<offset>Z|[+-]\d\d:?\d\d)| (?P<zone>{_ZONE})(?=:| \d{{4}}\b| \(|$| [\w.-]+ (?:$|\S+: )))?"
    r"(?: (?P<year_after>(?:19|20)\d\d)(?= |$))?"
)
"""Matches a date and time. IOS marks a clock that was never set with "*", and one that lost NTP with "."."""
_UPTIME_STAMP = re.compile(r"(?:^|\s)(?P<hours>\d\d):(?P<minutes>\d\d):(?P<seconds>\d\d(?:\.\d{1,6})?): *$")
_CISCO_CLOCK = re.compile(
    r"\s*(?P<mark>[*.])?(?P<time>\d\d:\d\d:\d\d(?:\.\d+)?) (?P<zone>\S+) \w{3} (?P<day>\w{3} +\d\d?) "
    r"(?P<year>\d{4})$"
)
_LAST_CHANGE = re.compile(
    r"(?:! ?Last configuration change at|!Running configuration last done at:|## Last (?:commit|changed):)"
    r"(?P<time> .*)"
)
_UPTIME = re.compile(r"\s*(?:\S+ uptime is|Uptime:) +(?P<span>\d.*)")
_CLOCK_DETAIL = re.compile(
    r"(?i)\s*(?:(?:time|clock) ?(?:zone|source)|(?:fpc\d+|localre|current time|system booted):"
    r"|protocols started|last configured|\d+:\d\d[AP]M +up )"
)
_VERSION_DETAIL = re.compile(
    rf"{_UPTIME.pattern}|\s*(?:Configuration register|Active Package|Free memory|plugin$|Last reset|Reason: "
    r"|Last reload|System re(?:turned|started)|Cisco |Arista |Junos: |JUNOS )"
)
_SPAN = re.compile(r"(\d{1,6}) (year|week|day|hour|minute|second)")
_UNITS_S = {"year": 365 * 86400, "week": 7 * 86400, "day": 86400, "hour": 3600, "minute": 60, "second": 1}


def convert_stamp(stamp: re.Match[str], clock: LogClock) -> SwitchTime | None:
    """Convert a match of ``STAMP``. ``clock`` infers a missing year. Return None if the date is invalid."""
    minute = device_minute(stamp)
    local_s = clock.convert(minute, stamp["second"], None)
    if local_s is None:
        return None
    return SwitchTime(
        local_s=local_s,
        utc_offset_s=parse_zone_s(stamp["offset"] or stamp["zone"] or ""),
        has_year=any(stamp.group("year_first", "year_third", "year_last", "year_after")),
        is_set=stamp["mark"] != "*",
    )


def parse_uptime_stamp(header: str) -> SwitchTime | None:
    """Parse the uptime at the end of a message header.

    Return None if there is none. After one day, IOS prints stamps such as 3w4d, which are too coarse to use.
    """
    stamp = _UPTIME_STAMP.search(header)
    if stamp is None:
        return None
    uptime_s = int(stamp["hours"]) * 3600 + int(stamp["minutes"]) * 60 + float(stamp["seconds"])
    return SwitchTime(local_s=uptime_s, is_set=False, is_uptime=True)


def _parse_time(text: str) -> SwitchTime | None:
    if cisco := _CISCO_CLOCK.match(text):
        text = f"{cisco['mark'] or ''}{cisco['day']} {cisco['year']} {cisco['time']} {cisco['zone']}"
    stamp = STAMP.search(text)
    return convert_stamp(stamp, LogClock(None)) if stamp else None


def parse_change_time(text: str) -> SwitchTime | None:
    """Parse the comment that dates a configuration. Return None for any other line, or without a year."""
    comment = _LAST_CHANGE.match(text)
    time = _parse_time(comment["time"].partition(" by ")[0]) if comment else None
    return time if time is not None and time.has_year and time.is_set else None


def _clock(context: ParseContext) -> None:
    """Parse ``show clock``, or ``show system uptime`` of Junos. Only the first member of a stack is read."""
    context.is_evaluated = True
    now: SwitchTime | None = None
    for line in context.block.lines:
        time = _parse_time(line.text)
        if time is not None and now is None:
            now = time
            context.add(line, SwitchClock, time=time)
        elif time and now and len(context.facts) == 1 and line.text.lstrip().startswith("System booted:"):
            context.add(line, SwitchUptime, uptime_s=now.local_s - time.local_s)
        elif _CLOCK_DETAIL.match(line.text):
            context.at(line)


def _version(context: ParseContext) -> None:
    """Parse the uptime in ``show version``. The other lines describe the hardware and the software."""
    context.is_evaluated = True
    lines = context.block.lines
    # The output has several paragraphs. Any text after its last known line may belong to something else.
    last = max((at for at, line in enumerate(lines) if _VERSION_DETAIL.match(line.text)), default=-1)
    for line in lines[: last + 1]:
        context.at(line)
        uptime = _UPTIME.match(line.text)
        if uptime and not context.facts and (spans := _SPAN.findall(uptime["span"])):
            context.add(
                line, SwitchUptime, uptime_s=sum(int(count) * _UNITS_S[unit] for count, unit in spans)
            )


FORMATS = (
    define_format("show clock", NEVER, _clock, command=r"(?:do )?sh(?:ow?)? (?:clock?|system uptime)\b"),
    define_format("show version", NEVER, _version, command=r"(?:do )?sh(?:ow?)? ver\w*(?: ?\||$)"),
)
