"""Store the conditions under which a diagnosis has reproduced a fault in the index of its fix."""

from collections.abc import Mapping
from typing import Any

from _mcast_site.ingest.draft.measured_profiles import list_alternatives
from _mcast_site.model.changes import FaultConditions, SelectedDefault, UnknownNetwork


def conditions_as_data(conditions: FaultConditions) -> dict[str, object]:
    """Return the conditions as JSON-compatible data."""
    return {
        "default": None if conditions.default is None else _default_as_data(conditions.default),
        "network": conditions.network.value,
        "heavy_load": conditions.has_heavy_load,
        "first_node": conditions.first_node,
    }


def conditions_from_data(data: Mapping[str, Any]) -> FaultConditions:
    """Parse the result of ``conditions_as_data``. Raises ValueError, KeyError or TypeError."""
    if not isinstance(data["heavy_load"], bool) or not isinstance(data["first_node"], str):
        raise TypeError(data)
    return FaultConditions(
        default=None if data["default"] is None else _default_from_data(data["default"]),
        network=UnknownNetwork(data["network"]),
        has_heavy_load=data["heavy_load"],
        first_node=data["first_node"],
    )


def _default_as_data(default: SelectedDefault) -> dict[str, object]:
    value = list(default.value) if isinstance(default.value, tuple) else default.value
    return {"profile": default.profile, "setting": default.setting, "value": value}


def _default_from_data(data: Mapping[str, Any]) -> SelectedDefault:
    """Look up an alternative, so that an index cannot put arbitrary keys into a scenario."""
    for default in list_alternatives([(str(data["profile"]), str(data["setting"]))]):
        if _default_as_data(default) == data:
            return default
    raise ValueError(data)
