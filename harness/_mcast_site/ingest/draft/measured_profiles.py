"""Use measured or hand-written profiles in place of the built-in profiles of a draft.

A measurement shows one VLAN as it was configured, so a measured value may be the effect of a configuration
line instead of a default. Such a value must not apply to another VLAN, or after the line has been removed.
The draft therefore specifies the platform's default wherever the configuration leaves such a setting open.
"""

import os
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ArgumentError
from _mcast.net.protocols.snooping_config import FloodUntil
from _mcast.scenario import profiles
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, format_value
from _mcast_site.model.changes import SelectedDefault
from _mcast_site.model.devices import Device
from ..configs.read import Configuration
from .model import Draft
from .progress import named_switches
from .switches.settings import vlan_settings

_STATES = {
    "snooping": AssumptionCode.SNOOPING_STATE,
    "mld_snooping": AssumptionCode.SNOOPING_STATE,
    "querier": AssumptionCode.QUERIER,
}
"""The settings that users enable for a measurement, possibly on another switch or only temporarily."""
_PARAMETER = "profile"
_MAX_ALTERNATIVES = 12
_FLOODING = frozenset({"snooping", "unregistered", "flood_until"})


@dataclass(frozen=True, slots=True, kw_only=True)
class MeasuredSwitch:
    """The measured profile of a switch. ``configured`` names the settings that any of its VLANs sets."""

    path: Path
    profile: Profile
    configured: frozenset[str]


def list_alternatives(unknowns: Iterable[tuple[str, str]]) -> Iterator[SelectedDefault]:
    """Yield the likeliest alternatives for some profiles and settings, starting with those about flooding.

    The caller must skip an alternative that a scenario rejects.
    """
    return islice(_all_alternatives(unknowns), _MAX_ALTERNATIVES)


def _all_alternatives(unknowns: Iterable[tuple[str, str]]) -> Iterator[SelectedDefault]:
    for name, setting in sorted(set(unknowns), key=lambda unknown: (unknown[1] not in _FLOODING, unknown)):
        if name not in profiles.names():
            continue  # The user has supplied this profile.
        profile = profiles.load(name)
        for value in alternatives(profile, setting):
            shown, assumed = format_value(value), format_value(profile.value_of(setting))
            text = f'{profile.title} has "{setting}: {shown}" instead of the unverified default "{assumed}"'
            if setting != "flood_until":
                yield SelectedDefault(
                    profile=name, setting=setting, key=setting, value=_scenario_value(value), text=text
                )
            elif value is FloodUntil.NEVER:  # In a scenario, an explicit "unregistered" has this effect.
                unregistered = format_value(profile.unregistered)
                yield SelectedDefault(
                    profile=name, setting=setting, key="unregistered", value=unregistered, text=text
                )


def _scenario_value(value: object) -> str | int | bool | tuple[str, ...]:
    if isinstance(value, tuple):
        return tuple(map(format_value, value))
    return value if isinstance(value, int) else format_value(value)


def assign_profiles(options: Iterable[str], switches: Iterable[Configuration]) -> dict[str, MeasuredSwitch]:
    """Return the measured profiles by switch name. Raises ArgumentError or ScenarioError.

    An option is ``SWITCH=FILE``, or ``FILE`` for all other switches of the platform that was measured.
    """
    named = named_switches(switches)
    found: dict[str, MeasuredSwitch] = {}
    general: dict[str, MeasuredSwitch] = {}
    for option in options:
        switch, file = split_option(option)
        profile = _read_measured(file)
        for name in _select_switches(switch, file, profile, named):
            measured = MeasuredSwitch(
                path=file, profile=profile, configured=_configured_settings(named[name].device)
            )
            earlier = (found if switch else general).setdefault(name, measured)
            if earlier.path != measured.path:
                message = (
                    f"{earlier.path} and {file} both apply to {name}; use SWITCH=FILE once for each switch"
                )
                raise ArgumentError(_PARAMETER, message)
    return general | found


def split_option(option: str) -> tuple[str, Path]:
    """Return the switch and the file of ``[SWITCH=]FILE``. The switch may be empty."""
    switch, _, file = ("", "", option) if Path(option).is_file() else option.partition("=")
    return (switch, Path(file)) if file else ("", Path(option))


def format_option(switch: str, file: Path) -> str:
    """Return ``[SWITCH=]FILE``."""
    return f"{switch}={file.as_posix()}" if switch else file.as_posix()


def _read_measured(path: Path) -> Profile:
    if not path.is_file():
        raise ArgumentError(_PARAMETER, f"the profile file {path} does not exist")
    if not profiles.is_file(path.name):
        raise ArgumentError(_PARAMETER, f"the name of the profile file {path} must end in {profiles.SUFFIX}")
    profile = profiles.read_profile(path)
    if profile.platform:
        return profile
    built_in = [name for name in profile.bases() if name in profiles.names()]
    if not built_in:
        raise ArgumentError(_PARAMETER, f'{path} names no platform; add "inherits" with a built-in profile')
    # The platform is the most derived of the bases.
    return replace(profile, platform=max(built_in, key=lambda name: len(profiles.load(name).bases())))


def stated_values(own: MeasuredSwitch) -> Iterator[Assumption]:
    """Yield an assumption for each value that the user has written by hand, even if it is marked verified."""
    for origin in own.profile.provenance:
        if profiles.is_file(origin.file) and not origin.measured:
            yield AssumptionCode.INPUT_CHOICE.assumption(
                file=origin.file,
                line=origin.line,
                text=f"{origin.setting}: {format_value(own.profile.value_of(origin.setting))}",
                reason="this value was written by hand, and has not been measured",
            )


def _select_switches(
    switch: str, file: Path, profile: Profile, named: Mapping[str, Configuration]
) -> list[str]:
    """Return the names of the switches that an option applies to, of which there is at least one."""
    candidates = [name for name in named if switch.lower() in {"", name.lower()}]
    if not candidates:
        problem = f'the input has no switch "{switch}"' if switch else f"the input has no switch for {file}"
        raise ArgumentError(_PARAMETER, f"{problem}; switches: {', '.join(named) or 'none'}")
    if matching := [name for name in candidates if named[name].platform.profile == profile.platform]:
        return matching
    platforms = ", ".join(f"{name} uses {named[name].platform.profile}" for name in candidates)
    raise ArgumentError(
        _PARAMETER,
        f"{file} describes the platform {profile.platform}, but {platforms}; "
        "calibrate the switch with that profile as --base",
    )


def _configured_settings(device: Device) -> frozenset[str]:
    found: set[str] = set()
    for vlan in (None, *device.named, *device.vlans):
        settings: dict[str, Any] = vlan_settings(device, vlan)
        found.update(settings)
        found.update(f"mld_{key}" for key in settings.get("mld", ()))
        if isinstance(querier := settings.get("querier"), Mapping):
            found.update(f"querier_defaults.{key}" for key in querier)
    return frozenset(found)


def with_measured_profiles(
    draft: Draft, measured: Mapping[str, MeasuredSwitch], folder: Path | None = None
) -> Draft:
    """Return a draft whose switches use their measured profiles.

    The paths of the profiles are relative to ``folder``, or absolute if it is None.
    """
    settings = {switch.name: switch.settings for switch in draft.switches}
    entries, assumptions = with_measured_entries(settings, measured, folder)
    switches = tuple(replace(switch, settings=entries[switch.name]) for switch in draft.switches)
    return replace(draft, switches=switches, assumptions=(*draft.assumptions, *assumptions))


def with_measured_entries(
    switches: Mapping[str, Mapping[str, Any]],
    measured: Mapping[str, MeasuredSwitch],
    folder: Path | None = None,
) -> tuple[dict[str, Any], list[Assumption]]:
    """Return the ``switches`` section of a scenario with measured profiles, and the resulting assumptions."""
    entries: dict[str, Any] = dict(switches)
    assumptions: list[Assumption] = []
    for name, entry in switches.items():
        # A change may replace a switch with one of the same name, whose platform was not measured.
        if name in measured and entry.get("profile") == measured[name].profile.platform:
            entries[name], added = _measured_settings(name, entry, measured[name], folder)
            assumptions += added
    return entries, assumptions


def _measured_settings(
    name: str, original: Mapping[str, Any], own: MeasuredSwitch, folder: Path | None
) -> tuple[dict[str, Any], list[Assumption]]:
    """Return the scenario entry of a switch with its measured profile, and the resulting assumptions."""
    path = own.path.resolve()
    written = path if folder is None else Path(os.path.relpath(path, folder.resolve()))
    settings: dict[str, Any] = {**original, "profile": written.as_posix()}
    entries = [settings]
    if "vlans" in settings:
        settings["vlans"] = {number: dict(vlan) for number, vlan in settings["vlans"].items()}
        entries = list(settings["vlans"].values())
    return settings, [*stated_values(own), *_restore_defaults(name, entries, own)]


def _restore_defaults(name: str, entries: list[dict[str, Any]], own: MeasuredSwitch) -> Iterator[Assumption]:
    """Add the platform's default to the VLAN entries for each measured value that may not be a default.

    Yield an assumption for each added value, unless it is verified and the configuration explains the
    measurement.
    """
    shipped = profiles.load(own.profile.platform)
    for origin in own.profile.provenance:
        setting = origin.setting
        default, is_verified = shipped.value_of(setting), shipped.source_of(setting).verified
        differs = own.profile.value_of(setting) != default
        is_configured = setting in own.configured
        is_doubtful = (differs or not is_verified) if is_configured else (differs and setting in _STATES)
        if not (origin.measured and is_doubtful):
            continue
        value = format_value(default) if isinstance(default, float) else default
        added = [_set_if_absent(entry, setting, value) for entry in entries]
        # In a scenario, "unregistered" also overrides "flood_until", so it only approximates the default.
        if any(added) and not (is_configured and is_verified and setting != "unregistered"):
            yield _STATES.get(setting, AssumptionCode.INPUT_CHOICE).assumption(
                file=str(own.path),
                line=origin.line,
                text=f"{setting}: {format_value(own.profile.value_of(setting))}",
                reason=f"this value may have been configured for the measurement, so {name} is assumed "
                f"to have the default of {shipped.name} ({format_value(default)}) "
                "where its configuration sets none",
            )


def with_selected_default(
    switches: Mapping[str, Mapping[str, Any]], selected: SelectedDefault | None
) -> dict[str, Any]:
    """Return the ``switches`` section of a scenario, with another default wherever no line sets a value."""
    entries: dict[str, Any] = dict(switches)
    for name, original in switches.items():
        if selected is None or original.get("profile") != selected.profile:
            continue
        entry = entries[name] = dict(original)
        places = [entry]
        if entry.get("vlans"):
            entry["vlans"] = {number: dict(vlan) for number, vlan in entry["vlans"].items()}
            places = list(entry["vlans"].values())
        if selected.key not in original:
            for place in places:
                _set_if_absent(place, selected.key, selected.value)
    return entries


def with_flooding(
    switches: Mapping[str, Mapping[str, Any]], names: Collection[str], vlans: Collection[int]
) -> dict[str, Any]:
    """Return the ``switches`` section of a scenario, in which the named switches flood some VLANs.

    A VLAN in which one of these switches is a querier keeps its snooping.
    """
    entries: dict[str, Any] = dict(switches)
    for vlan in map(str, vlans):
        by_switch = {}
        for name, entry in entries.items():
            if name in names and vlan in entry.get("vlans", ()):
                by_switch[name] = entry["vlans"][vlan]
        if any(settings.get("querier") for settings in by_switch.values()):
            continue
        for name, settings in by_switch.items():
            all_vlans = {**entries[name]["vlans"], vlan: {**settings, "snooping": False}}
            entries[name] = {**entries[name], "vlans": all_vlans}
    return entries


def _set_if_absent(entry: dict[str, Any], setting: str, value: object) -> bool:
    """Add a profile setting to a scenario entry that lacks it, and return whether it was added."""
    section, _, key = setting.replace("querier_defaults.", "querier.").replace("mld_", "mld.").rpartition(".")
    if section == "querier" and not entry.get(section):
        return False  # a timer would enable the querier
    if section:
        nested = entry.get(section)
        entry[section] = dict(nested) if isinstance(nested, Mapping) else {}
        entry = entry[section]
    is_absent = key not in entry
    entry.setdefault(key, value)
    return is_absent
