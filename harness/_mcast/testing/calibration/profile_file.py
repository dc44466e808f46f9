"""Compare the findings of a calibration with a base profile, and format them as a profile file."""

import json
import math
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import date

from _mcast.scenario.profiles.alternatives import format_value
from _mcast.scenario.profiles.loader import QUERIER, SETTINGS, on_off
from _mcast.scenario.profiles.model import Profile, Value
from .inference import Finding

_SECTION = "querier_defaults."
_PARSERS = {key: parse for key, (_, parse) in SETTINGS.items()}
_PARSERS |= {_SECTION + key: parse for key, (_, parse) in QUERIER.items()}
_TIMER_TOLERANCE = 0.05
_ABOUT = (
    "The measured values describe one VLAN of the switch as it was configured during the calibration, which "
    "may differ from the factory defaults."
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Measurement:
    """The identity of a calibration. ``base`` is the name or relative path of the base profile."""

    name: str
    base: str
    day: date
    model: str
    firmware: str


def differs(finding: Finding, base: Profile) -> bool:
    """Return whether a finding contradicts the base profile."""
    if finding.value is None or finding.setting not in _PARSERS:
        return False
    expected = base.value_of(finding.setting)
    if isinstance(expected, float) and isinstance(finding.value, float):
        if finding.is_lower_bound:
            return 0 < expected < finding.value
        return not math.isclose(finding.value, expected, rel_tol=_TIMER_TOLERANCE)
    if isinstance(expected, tuple) and isinstance(finding.value, tuple):
        return set(expected) != set(finding.value)
    return finding.value != expected


def format_profile(findings: Mapping[str, Finding], base: Profile, measurement: Measurement) -> str | None:
    """Return the text of a profile file, or None if no setting was measured.

    An estimate is included, as an unverified value, only if it contradicts the base.
    """
    known = [findings[setting] for setting in _PARSERS if setting in findings]
    measured = {finding.setting: finding.value for finding in known if finding.measured}
    if not measured:
        return None
    model, firmware = _quoted(measurement.model), _quoted(measurement.firmware)
    sources = [f"  measured: {{date: {measurement.day}, model: {model}, firmware: {firmware}}}"]
    settings, querier = [], []
    for finding in known:
        if finding.value is None or not (finding.measured or differs(finding, base)):
            continue
        key = finding.setting.removeprefix(_SECTION)
        source = "measured" if finding.measured else f"{key}_estimate"
        if not finding.measured:
            sources.append(f"  {source}: {_quoted(f'Not measured: {finding.note}')}")
        fixed = ", fixed: true" if base.source_of(finding.setting).fixed else ""
        is_true_or_false = isinstance(finding.value, bool) and _PARSERS[finding.setting] is not on_off
        value = json.dumps(finding.value) if is_true_or_false else format_value(finding.value)
        verified = json.dumps(finding.measured)
        line = f"{key}: {{value: {value}, source: {source}, verified: {verified}{fixed}}}"
        if key == finding.setting:
            settings.append(line)
        else:
            querier.append(f"  {line}")
    header = [
        "# Written by mcast calibrate.",
        f"name: {_quoted(measurement.name)}",
        f"inherits: {_quoted(measurement.base)}",
        f"title: {_quoted(f'{measurement.model}, firmware {measurement.firmware}')}",
        f"about: {_ABOUT}",
    ]
    if behaviour_class := _behaviour_class(measured):
        header.append(f"class: {behaviour_class}")
    sections = [header, ["sources:", *sources], settings, ["querier_defaults:", *querier] if querier else []]
    return "\n\n".join("\n".join(lines) for lines in sections if lines) + "\n"


def _behaviour_class(measured: Mapping[str, Value | None]) -> str:
    """Return the class of the switch, or an empty string if the measured values do not determine it."""
    if measured.get("snooping") is False:
        return "D"
    if "flood_until" not in measured:
        return ""
    if measured["flood_until"] != "never":
        return "A"
    return "B" if measured["unregistered"] == "flood" else "C"


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
