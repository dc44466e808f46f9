"""The names of months and time zones in log timestamps.

Month names can be in most European languages, Chinese, Japanese or Korean. The Croatian months "lip", "srp"
and "lis" are read as Polish or Czech, in which they name the following month.
"""

# ruff: noqa: RUF001  the Cyrillic and Greek letters are intended

import re

MONTH = r"(?:[^\W\d_]{2,9}\.?|\d\d?[月월])"
"""Matches the abbreviation of a month in most locales. It also matches other words."""
ANY_TIMESTAMP = r"[^\[\]]{0,40}?\b\d\d?:\d\d:\d\d\S*(?: [AP]M)?(?: \S{1,6})?? +"
"""Matches a timestamp in any format that includes the time of day, and the spaces after it."""

_MONTH_NAMES = (
    "jan janv jän ene gen ian sty led tammi oca янв січ яну ιαν",
    "feb febr fév févr fev lut úno helmi şub фев лют φεβ",
    "mar mars mär mrz mrt márc bře maalis мар бер μαρ",
    "apr april avr avril abr ápr kwi dub huhti nis апр кві απρ",
    "may mai mag mei maj máj kvě touko мая май тра μαΐ",
    "jun juni juin giu jún iun cze čen kesä haz июн чер юни ιουν",
    "jul juli juil lug júl iul lip čec heinä tem июл лип юли ιουλ",
    "aug aoû août ago agu avg sie srp elo ağu авг сер αυγ",
    "sep sept set szept wrz zář syys eyl сен вер сеп σεπ",
    "oct okt ott out paź říj loka eki окт жов οκτ",
    "nov lis marras kas ноя лис ное νοε",
    "dec dez déc dic des gru pro joulu ara дек гру δεκ",
)  # fmt: skip
"""The abbreviations in glibc's locales. journalctl and dmesg print them in the user's language."""
_MONTHS = {name: number for number, names in enumerate(_MONTH_NAMES, start=1) for name in names.split()}
_MONTHS |= {f"{number}{sign}": number for number in range(1, 13) for sign in "月월"}

_ZONE_HOURS = {
    "Z": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "MSK": 3,
    "SAST": 2, "HKT": 8, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13,
    "EDT": -4, "EST": -5, "MDT": -6, "MST": -7,
}  # fmt: skip
"""The offsets of common time zones. Ambiguous names, such as CST, IST and PST, are omitted."""
_OFFSET = re.compile(r"([+-])(\d\d):?(\d\d)?")


def parse_month(name: str) -> int | None:
    """Return the number of a month. Return None if the name is unknown."""
    return _MONTHS.get(name.lower().removesuffix("."))


def parse_zone_s(zone: str) -> int | None:
    """Return the UTC offset of a zone such as CEST, -03 or +05:30. Return None if the zone is unknown."""
    if offset := _OFFSET.fullmatch(zone):
        size_s = int(offset[2]) * 3600 + int(offset[3] or 0) * 60
        return -size_s if offset[1] == "-" else size_s
    return _ZONE_HOURS[zone] * 3600 if zone in _ZONE_HOURS else None
