"""Generate the tables of docs/reference/scenario-keys.md from the JSON Schema of scenario files."""

import re
from collections.abc import Callable, Iterator
from typing import Any

from pydantic import TypeAdapter

from _mcast.scenario import fields
from _mcast.scenario.model import Scenario
from _mcast.scenario.schema import Schema
from _mcast.scenario.source.duration import text as format_duration
from .generated import as_markdown, code_list, escape, table

ROOT = "Scenario"
HEADINGS = {
    "AcceptEntry": "Accept",
    "AclEntry": "ACL entry",
    "CableImpairment": "Impairment",
    "ClusterLinkUse": "Cluster link",
    "CorosyncSettings": "Cluster exception",
    "CorosyncUse": "Cluster",
    "MldQuerier": "MLD querier",
    "MldSettings": "MLD settings",
    "Nic": "Interface",
    "NicMove": "Interface move",
    "Nodes": "Node",
    "PrivateVlan": "Private VLAN",
    "RouterNic": "Router interface",
    "Vlan": "VLAN",
    "Vxlan": "VXLAN",
}
"""The headings that do not follow from the name of the model."""
MIN_SHARED_KEYS = 9
"""Fewer keys are easier to read in place than to look up in an earlier table."""

_VALUE_TYPES = (
    (fields.Duration, "duration"),
    (fields.Length, "duration"),
    (fields.TimeExpression, "time"),
    (fields.Between, "two times"),
    (fields.Rate, "rate"),
    (fields.Share, "percentage"),
    (fields.Bandwidth, "bandwidth"),
    (fields.Group, "group"),
    (fields.HostSelection, "set of nodes"),
    (fields.Audience, "set of nodes"),
    (fields.Pair, "two names"),
    (fields.Count, "integer"),
    (fields.OnOff, "boolean"),
)
_NAMED_VALUES = [(TypeAdapter(value_type).json_schema(), name) for value_type, name in _VALUE_TYPES]
_FORMATS = {"ipv4": "IPv4 address", "ipv6": "IPv6 address", "date": "date"}
_DEFAULT_FORMATS: dict[str, Callable[[Any], str]] = {
    "duration": lambda seconds: format_duration(seconds).replace(" ", ""),
    "time": lambda moment: str(fields.Moment(**moment)).replace(" ", ""),
    "rate": lambda per_second: f"{per_second:g}/s",
    "set of nodes": ", ".join,
}
"""The schema has parsed defaults. These functions restore the syntax of a scenario file."""

Row = tuple[str, str, str]


def heading(model: str) -> str:
    """Return the heading of a model's section."""
    words = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", model.removesuffix("Use"))
    return HEADINGS.get(model, words.capitalize())


def link(model: str) -> str:
    """Return a link to a model's section."""
    return f"[{heading(model)}](#{heading(model).lower().replace(' ', '-')})"


def references(schema: Any) -> Iterator[str]:
    """Yield the names of the definitions that a part of the schema refers to."""
    match schema:
        case {"$ref": str(reference)}:
            yield reference.rpartition("/")[2]
        case dict():
            yield from references(list(schema.values()))
        case list():
            for item in schema:
                yield from references(item)


def section_levels(definitions: dict[str, Schema]) -> dict[str, int]:
    """Return the heading level of each model. A model follows the first model that uses it."""
    levels = {ROOT: 2}

    def visit(user: str) -> None:
        for model in references(definitions[user]):
            if model not in levels and "properties" in definitions[model]:
                levels[model] = 2 if user == ROOT else 3
                visit(model)

    visit(ROOT)
    return levels


def value_forms(schema: Schema, definitions: dict[str, Schema]) -> list[str]:
    """Describe each form that a value can have."""
    bare = {key: part for key, part in schema.items() if key not in {"title", "description", "default"}}
    for known, name in _NAMED_VALUES:
        if bare == known:
            return [name]
    match schema:
        case {"$ref": "#/$defs/AssumptionCode"}:
            forms = ["[code](assumption-codes.md)"]
        case {"$ref": _}:
            (model,) = references(schema)
            is_mapping = "properties" in definitions[model]
            forms = [link(model)] if is_mapping else value_forms(definitions[model], definitions)
        case {"anyOf": arms} | {"oneOf": arms}:
            forms = [form for arm in arms for form in value_forms(arm, definitions)]
        case {"enum": choices}:
            forms = [code_list(choices)]
        case {"const": choice}:
            forms = [f"`{choice}`"]
        case {"type": "array" | "object"}:
            forms = [collection_form(schema, definitions)]
        case {"format": name} if name in _FORMATS:
            forms = [_FORMATS[name]]
        case {"type": "null"}:
            forms = []
        case _:
            types = schema.get("type", [])
            forms = [types] if isinstance(types, str) else types
    return list(dict.fromkeys(forms))


def collection_form(schema: Schema, definitions: dict[str, Schema]) -> str:
    """Describe a list or a mapping, with links to the models of its items."""
    if schema["type"] == "array":
        items = value_forms(schema.get("items", {}), definitions)
        return f"list of {', '.join(items)}" if any(references(schema)) else "list"
    models = [model for model in dict.fromkeys(references(schema)) if "properties" in definitions[model]]
    return f"mapping of {', '.join(map(link, models))}" if models else "mapping"


def default_text(schema: Schema, forms: list[str]) -> str:
    """Return a key's default in the syntax of a file. It is empty if the description states the default."""
    default = schema.get("default")
    if default in (None, "", [], {}) or re.search("Defaults to|By default|default is", schema["description"]):
        return ""
    if isinstance(default, bool):
        return "on" if default else "off"
    if forms and forms[0] in _DEFAULT_FORMATS:
        return _DEFAULT_FORMATS[forms[0]](default)
    if isinstance(default, float):
        return f"{default:g}"
    return "" if isinstance(default, list | dict) else str(default)


def key_rows(model: str, definitions: dict[str, Schema]) -> list[Row]:
    """Return the name, the value and the description of each key of a model."""
    rows = []
    for key, schema in definitions[model]["properties"].items():
        forms = value_forms(schema, definitions)
        description = escape(schema["description"])
        if key in definitions[model].get("required", ()):
            description += " Required."
        elif default := default_text(schema, forms):
            description += f" Defaults to `{default}`."
        rows.append((key, " or ".join(forms), description))
    return rows


def section(model: str, definitions: dict[str, Schema], listed: dict[Row, str]) -> Iterator[str]:
    """Yield the paragraphs about a model, and add its rows to those that are ``listed`` with their model."""
    yield as_markdown(definitions[model]["description"])
    rows = key_rows(model, definitions)
    shared: dict[str, list[Row]] = {}
    for row in rows:
        shared.setdefault(listed.setdefault(row, model), []).append(row)
    for owner, common in shared.items():
        if owner != model and len(common) >= MIN_SHARED_KEYS:
            yield f"Keys as in {link(owner)}: {code_list(row[0] for row in common)}."
            rows = [row for row in rows if row not in common]
    if rows:
        yield table(("Key", "Value", "Description"), ((f"`{key}`", *rest) for key, *rest in rows)).rstrip()


def render() -> dict[str, str]:
    """Return the generated parts of the page."""
    schema = Scenario.model_json_schema(by_alias=True)
    definitions = {**schema.pop("$defs"), ROOT: schema}
    # A variant stores these sections unparsed until they are merged, so its model does not describe them.
    for key, described in definitions["Variant"]["properties"].items():
        if "description" not in described:
            described.clear()
            described.update(schema["properties"][key], description="Changes this key of the base scenario.")
    listed: dict[Row, str] = {}
    paragraphs = []
    for model, level in section_levels(definitions).items():
        paragraphs.append(f"{'#' * level} {heading(model)}")
        paragraphs.extend(section(model, definitions, listed))
    return {"keys": "\n\n".join(paragraphs)}
