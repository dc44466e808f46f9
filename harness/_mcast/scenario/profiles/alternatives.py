"""The values that an unverified profile setting could have on a real switch."""

from collections.abc import Mapping
from dataclasses import replace
from enum import Enum
from typing import Any

from _mcast.net.protocols.snooping_config import HeaderCheck
from .inheritance import derive_profile
from .loader import QUERIER, SETTINGS
from .model import DERIVED, Profile

_SAMPLES: dict[str, tuple[object, ...]] = {
    "newest_version": (2, 3),
    "membership_interval": (130.0, 260.0, 300.0),
    "router_port_interval": (105.0, 255.0, 0.0),
    "last_member_interval": (0.5, 2.0, 10.0),
    "last_member_count": (1, 2, 3),
    "most_groups": (100, 0),
    "most_groups_per_port": (32, 0),
    "checks": ((), (HeaderCheck.ROUTER_ALERT,), tuple(HeaderCheck)),
    "topology_change_queries": (1, 3),
    "querier_defaults.version": (1, 2, 3),
    "querier_defaults.query_interval": (60.0, 125.0),
    "querier_defaults.max_response": (5.0, 20.0),
    "querier_defaults.robustness": (2, 3),
    "querier_defaults.startup_interval": (15.0, 31.25),
    "querier_defaults.startup_count": (1, 2),
    "querier_defaults.other_querier_interval": (60.0, 255.0),
    "querier_defaults.start_delay": (0.0, 60.0, 125.0),
}
"""The values to try for the settings that have too many possible values to try them all.

The samples span the values of the built-in profiles. A timeout or limit of 0 is unlimited. The profiles of
some virtual switches use 0 for ``membership_interval`` and ``last_member_count`` to state that the mechanism
does not exist. A switch that has the mechanism cannot have that value, so it is not a sample.
"""


def alternatives(profile: Profile, setting: str) -> tuple[object, ...]:
    """Return the values to try for a setting, apart from the value that the profile has."""
    is_querier, field = _field_of(setting)
    current = getattr(profile.querier_defaults if is_querier else profile, field)
    if isinstance(current, bool):
        return (not current,)
    values = tuple(type(current)) if isinstance(current, Enum) else _SAMPLES[setting]
    return tuple(value for value in values if value != current)


def with_values(profile: Profile, values: Mapping[str, object]) -> Profile:
    """Return a copy of a profile with other values, each of which keeps its verification status.

    Raises ValueError if the resulting querier configuration is invalid.
    """
    own: dict[str, Any] = {}
    querier: dict[str, Any] = {}
    for setting, value in values.items():
        is_querier, field = _field_of(setting)
        (querier if is_querier else own)[field] = value
    # Unless a derived value is fixed, a scenario that sets a timer would recompute it and hide the change.
    provenance = tuple(
        replace(origin, fixed=True) if origin.setting in values and origin.setting in DERIVED else origin
        for origin in profile.provenance
    )
    return replace(
        derive_profile(replace(profile, provenance=provenance), own, querier, ()), provenance=provenance
    )


def format_value(value: object) -> str:
    """Format the value of a setting as it is written in a profile."""
    match value:
        case bool():
            return "on" if value else "off"
        case float():
            return f"{value:g}s"
        case Enum():
            return str(value.value)
        case tuple():
            return f"[{', '.join(map(format_value, value))}]"
        case _:
            return str(value)


def _field_of(setting: str) -> tuple[bool, str]:
    """Return whether a setting belongs to the querier's defaults, and the name of its field."""
    section, _, key = setting.rpartition(".")
    return bool(section), (QUERIER if section else SETTINGS)[key][0]
