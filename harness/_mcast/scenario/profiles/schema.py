"""The JSON Schema (dialect 2020-12) of profile files, for completion and validation in editors.

The schema is generated from the loader's tables. It checks less than the loader, which also validates source
citations. ``make schema`` writes it together with the other schemas.
"""

from enum import Enum
from typing import Any, get_args, get_origin, get_type_hints

from .loader import IDENTITY, MEASUREMENT, OPTIONAL, QUERIER, SETTINGS, ListOf, Parse, Table, on_off
from .model import DERIVED, DataPlane, Profile, QuerierDefaults

Schema = dict[str, Any]

_DURATION: Schema = {
    "anyOf": [{"type": "string", "pattern": r"^[0-9]+(\.[0-9]+)?(ms|s|m|h)$"}, {"const": 0}],
}
_FIXED: Schema = {
    "type": "boolean",
    "description": (
        "Whether the platform keeps this value when the settings that the RFCs derive it from change."
    ),
}

_INHERITS: Schema = {
    "type": "string",
    "description": "The name or file path of the profile that supplies every value omitted here.",
}


def schema_for_profiles() -> Schema:
    """Return the schema for ``*.profile.yaml``."""
    described = {key: _value(Profile, field, parse) for key, (field, parse) in IDENTITY.items()}
    described["data_plane"] = {"const": DataPlane.EMULATED.value}  # required for custom profiles
    measurement = _mapping({key: {"type": ["string", "number"]} for key in MEASUREMENT})
    sources = {
        "type": "object",
        "description": "The documents and measurements, keyed by the short name that values cite.",
        "additionalProperties": {"anyOf": [{"type": "string"}, measurement]},
    }
    querier = _mapping(_settings(QuerierDefaults, QUERIER, "querier_defaults."))
    settings = _settings(Profile, SETTINGS)
    written_out = _mapping({**described, "sources": sources, **settings, "querier_defaults": querier})
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Profile",
        "description": "The default multicast behaviour of a platform, with a source for each value.",
        **written_out,
        "properties": {
            "inherits": _INHERITS,
            **written_out["properties"],
            "querier_defaults": {**querier, "required": []},
        },
        "required": ["name"],
        "if": {"required": ["inherits"]},
        "else": {
            "required": written_out["required"],
            "properties": {"querier_defaults": {"required": querier["required"]}},
        },
    }


def _mapping(properties: Schema) -> Schema:
    return {
        "type": "object",
        "additionalProperties": False,
        "required": [key for key in properties if key not in OPTIONAL],
        "properties": properties,
    }


def _settings(holder: type, table: Table, prefix: str = "") -> Schema:
    described = {
        key: _mapping(
            {
                "value": _value(holder, field, parse),
                "source": {"type": "string", "description": "One of the names defined under sources."},
                "verified": {
                    "type": "boolean",
                    "description": ("True if the value was read in the source or measured, not recalled."),
                },
            }
        )
        for key, (field, parse) in table.items()
    }
    for key in described:
        if prefix + key in DERIVED:
            described[key]["properties"]["fixed"] = _FIXED
    return described


def _value(holder: type, field: str, parse: Parse | ListOf) -> Schema:
    """Return the JSON Schema for a profile setting, based on the type of the field that stores
    the setting.
    """
    kind = get_type_hints(holder)[field]
    if get_origin(kind) is tuple:
        choices = [choice.value for choice in get_args(kind)[0]]
        return {"type": "array", "uniqueItems": True, "items": {"enum": choices}}
    if issubclass(kind, Enum):
        return {"enum": [choice.value for choice in kind]}
    if kind is bool:
        return {"enum": ["on", "off"]} if parse is on_off else {"type": "boolean"}
    if kind is float:
        return _DURATION
    return {"type": "integer", "minimum": 0} if kind is int else {"type": "string"}
