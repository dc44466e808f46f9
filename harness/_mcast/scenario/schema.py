"""The JSON Schema of the scenario language, for completion and validation in editors.

``python -m _mcast.scenario.schema [FOLDER]`` writes all schemas, including
``profile.schema.json``. A variant specifies only its changes, so it uses the scenario's definitions with no
required keys. In a variant, and in a network merged over a topology, null deletes the base's value.
"""

import copy
import json
import sys
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from _mcast.scenario import fields
from _mcast.scenario.model import Scenario, Topology
from _mcast.scenario.profiles.schema import schema_for_profiles
from _mcast.scenario.sections.firewall import Firewall
from _mcast.scenario.sections.network import Network

Schema = dict[str, Any]

_DIALECT = "https://json-schema.org/draft/2020-12/schema"
_REFERENCE = "#/$defs/"
_RELAXED = "Changed"
"""The name prefix for the JSON Schema definitions used inside scenario variants.

These definitions are copies of the normal definitions with all keys optional.
"""
_NEVER_RELAXED = frozenset(
    {
        "AssumptionEntry",
        "Step",
        "Deliver",
        "Stops",
        "Heals",
        "Load",
        "Silence",
        "SwitchState",
        "RouterState",
        "Queries",
        "Reports",
        "ClusterState",
        "Connects",
        "Found",
        "Bounds",
        "PauseBounds",
        "Loss",
        "Variant",
    }
)
"""The JSON Schema definitions whose required keys stay required inside a variant.

They describe list items that a variant appends, and each appended item must be complete.
"""


_VALUES: dict[str, Any] = {
    "Address": fields.Address,
    "Address6": fields.HostAddress6,
    "Addresses": fields.AnyAddresses,
    "Audience": fields.Audience,
    "Bandwidth": fields.Bandwidth,
    "Duration": fields.Duration,
    "Group": fields.Group,
    "Length": fields.Length,
    "Moment": fields.TimeExpression,
    "Names": fields.Names,
    "OnOff": fields.OnOff,
    "Share": fields.Share,
    "SwitchName": fields.SwitchName,
    "Who": fields.HostSelection,
}
"""Frequently used value types, each of which gets one shared definition."""


def schema_for_scenarios() -> Schema:
    """Return the schema for ``*.scenario.yaml``."""
    schema = Scenario.model_json_schema(by_alias=True)
    definitions: dict[str, Schema] = schema["$defs"]
    objects = {name for name, definition in definitions.items() if definition.get("type") == "object"}
    relaxable = objects - _NEVER_RELAXED
    relaxed = _relaxed(definitions, relaxable)
    variant = definitions["Variant"]["properties"]
    for name in ("images", "network", "topology", "traffic", "programs", "timeline", "expect"):
        described = _pointing_to_relaxed(schema["properties"][name], relaxable)
        described.pop("default", None)
        variant[name] = _or_null(described)
    variant["accept"] = copy.deepcopy(schema["properties"]["accept"])
    for name in ("images", "network", "traffic", "programs"):
        variant[name]["description"] = "Merged over the base scenario. A null value deletes a key."
    for name in ("timeline", "expect", "accept"):
        variant[name]["description"] = "Appended to the base scenario's list."
    schema["properties"]["network"] = _pointing_to_relaxed(schema["properties"]["network"], relaxable)
    _allow_edits(variant["timeline"], {"type": "string"}, "The name of an inherited step")
    _allow_network_edits(relaxed)
    definitions.update(relaxed)
    whole: Schema = _restrict_key_names(_prune_definitions({"$schema": _DIALECT, **_shared(schema)}))
    variants: Schema = whole["properties"]["variants"]
    variants["patternProperties"] = {
        pattern: _or_null(described) for pattern, described in variants["patternProperties"].items()
    }
    return whole


def _allow_network_edits(relaxed: dict[str, Schema]) -> None:
    """Allow edits in the lists of links, firewall rules and ACL entries."""
    links = relaxed[f"{_RELAXED}Network"]["properties"]["links"]
    _allow_edits(links, TypeAdapter(fields.Pair).json_schema(), "The two ends of an inherited link")
    acls = relaxed[f"{_RELAXED}Switch"]["properties"]["acls"]
    _allow_edits(acls, {"$ref": f"{_REFERENCE}AclEntry"}, "An inherited entry")
    for name in ("Firewall", "ForwardFirewall"):
        for tool in Firewall.model_fields:
            rules = relaxed[f"{_RELAXED}{name}"]["properties"][tool]
            _allow_edits(rules, {"type": "string"}, "One line of the inherited rules")


def _allow_edits(schema: Schema, old: Schema, old_description: str) -> None:
    """Let the outermost arrays in a schema also contain edits, in which ``old`` identifies an item."""
    if schema.get("type") != "array":
        for arm in (*schema.get("anyOf", ()), *schema.get("oneOf", ()), schema.get("additionalProperties")):
            if isinstance(arm, dict):
                _allow_edits(arm, old, old_description)
        return
    item = schema["items"]
    forms = (
        {"add": {**item, "description": "An item to append to the inherited list."}},
        {"remove": {**old, "description": f"{old_description}, which is removed."}},
        {
            "replace": {**old, "description": f"{old_description}, which is replaced."},
            "with": {**item, "description": "The complete item that takes its place."},
        },
    )
    edits = [
        {"type": "object", "properties": form, "required": list(form), "additionalProperties": False}
        for form in forms
    ]
    schema["items"] = {"anyOf": [item, *edits]}


def schema_for_topologies() -> Schema:
    """Return the schema for ``*.topology.yaml``, in which any value may be a ``${name}`` parameter."""
    schema = Topology.model_json_schema(by_alias=True)
    network = Network.model_json_schema(by_alias=True)
    definitions: dict[str, Schema] = network.pop("$defs")
    definitions["Network"] = network
    words = schema["properties"]["network"]["description"]
    schema["properties"]["network"] = {"$ref": f"{_REFERENCE}Network", "description": words}
    shared = _shared({**schema, "$defs": definitions})
    shared["$defs"] = {name: _with_parameters(definition) for name, definition in shared["$defs"].items()}
    whole: Schema = _restrict_key_names(_prune_definitions({"$schema": _DIALECT, **shared}))
    return whole


def _shared(schema: Schema) -> Schema:
    """Replace common value types with shared definitions, and remove the titles that pydantic generates."""
    values = {name: TypeAdapter(value).json_schema() for name, value in _VALUES.items()}
    pointed = {key: _pointing_to_values(part, values) for key, part in schema.items() if key != "title"}
    definitions = {name: _pointing_to_values(part, values) for name, part in schema["$defs"].items()}
    return {**pointed, "title": schema["title"], "$defs": {**definitions, **values}}


def _pointing_to_values(schema: Any, values: dict[str, Schema]) -> Any:
    match schema:
        case {"properties": dict(properties), **rest}:
            inside = {key: _pointing_to_values(value, values) for key, value in properties.items()}
            return {**_pointing_to_values(rest, values), "properties": inside}
        case dict():
            words = {key: schema[key] for key in ("description", "default") if key in schema}
            bare = {key: value for key, value in schema.items() if key not in {*words, "title"}}
            name = next((name for name, value in values.items() if value == bare), None)
            if name is not None:
                return {"$ref": f"{_REFERENCE}{name}", **words}
            return {key: _pointing_to_values(value, values) for key, value in bare.items()} | words
        case list():
            return [_pointing_to_values(value, values) for value in schema]
        case _:
            return schema


def _restrict_key_names(schema: Any) -> Any:
    """Make a JSON Schema reject invalid names as keys in mappings that are keyed by name."""
    match schema:
        case {"patternProperties": _, **rest}:
            inside = {key: _restrict_key_names(value) for key, value in schema.items()}
            return inside if "additionalProperties" in rest else {**inside, "additionalProperties": False}
        case dict():
            return {key: _restrict_key_names(value) for key, value in schema.items()}
        case list():
            return [_restrict_key_names(value) for value in schema]
        case _:
            return schema


def _relaxed(definitions: dict[str, Schema], relaxable: set[str]) -> dict[str, Schema]:
    """Return copies of the JSON Schema object definitions in which all keys are optional.

    References inside the copies point to the other copies.
    """
    relaxed: dict[str, Schema] = {}
    for name, definition in definitions.items():
        if name not in relaxable:
            continue
        changed = _pointing_to_relaxed(definition, relaxable)
        changed.pop("required", None)
        for key, described in changed.get("properties", {}).items():
            described.pop("default", None)
            changed["properties"][key] = _or_null(described)
        relaxed[f"{_RELAXED}{name}"] = changed
    return relaxed


def _or_null(described: Schema) -> Schema:
    words: Schema = {key: described.pop(key) for key in ("title", "description") if key in described}
    arms = described.get("anyOf")
    if arms is not None and {"type": "null"} in arms:
        return {**words, **described}
    return {**words, "anyOf": [described, {"type": "null"}]}


def _pointing_to_relaxed(schema: Any, relaxable: set[str]) -> Any:
    """Return a copy of a schema whose references point to the relaxed definitions."""
    match schema:
        case {"$ref": str(reference), **rest}:
            name = reference.removeprefix(_REFERENCE)
            return {"$ref": f"{_REFERENCE}{_RELAXED if name in relaxable else ''}{name}", **rest}
        case dict():
            return {key: _pointing_to_relaxed(value, relaxable) for key, value in schema.items()}
        case list():
            return [_pointing_to_relaxed(value, relaxable) for value in schema]
        case _:
            return schema


def _with_parameters(schema: Any) -> Any:
    """Allow ``${name}`` in place of any number, formatted string or choice."""
    match schema:
        case (
            {"type": "integer" | "number" | "boolean"}
            | {"enum": _}
            | {"const": _}
            | {"pattern": _}
            | {"format": _}
        ):
            words = {key: schema[key] for key in ("description", "default") if key in schema}
            bare = {key: value for key, value in schema.items() if key not in words}
            return {**words, "anyOf": [bare, {"type": "string", "pattern": r"\$\{[^{}]+\}"}]}
        case {"properties": dict(properties), **rest}:
            inside = {key: _with_parameters(value) for key, value in properties.items()}
            return {**{key: _with_parameters(value) for key, value in rest.items()}, "properties": inside}
        case dict():
            kept = {"default", "examples", "required"}
            return {k: v if k in kept else _with_parameters(v) for k, v in schema.items()}
        case list():
            return [_with_parameters(value) for value in schema]
        case _:
            return schema


def _prune_definitions(schema: Schema) -> Schema:
    """Remove unreferenced definitions from the schema."""
    definitions: dict[str, Schema] = schema["$defs"]
    used: set[str] = set()
    waiting: list[Any] = [{key: value for key, value in schema.items() if key != "$defs"}]
    while waiting:
        match waiting.pop():
            case {"$ref": str(reference), **rest}:
                name = reference.removeprefix(_REFERENCE)
                if name not in used:
                    used.add(name)
                    waiting.append(definitions[name])
                waiting.extend(rest.values())
            case dict() as mapping:
                waiting.extend(mapping.values())
            case list() as items:
                waiting.extend(items)
    kept = {name: definition for name, definition in definitions.items() if name in used}
    return {**schema, "$defs": kept}


def texts() -> dict[str, str]:
    """Return the contents of all bundled schema files, keyed by file name."""
    schemas = {
        "scenario.schema.json": schema_for_scenarios(),
        "topology.schema.json": schema_for_topologies(),
        "profile.schema.json": schema_for_profiles(),
    }
    return {name: json.dumps(schema, indent=2) + "\n" for name, schema in schemas.items()}


def main(folder: Path) -> None:
    """Write all schema files to ``folder``."""
    folder.mkdir(exist_ok=True)
    for name, text in texts().items():
        (folder / name).write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]) if len(sys.argv) > 1 else Path("schema"))
