"""Generate the types of records and facts in docs/reference/formats.md from their classes."""

import re
from dataclasses import fields
from typing import Any, get_type_hints

from _mcast.analysis.observations.boots import BootErrorKind
from _mcast.analysis.observations.model import LOGGED_PAUSE, STALL
from _mcast.analysis.observations.record import KINDS
from _mcast.net.protocols.causes import TableChangeCause
from _mcast.plan.types.fencing import ResetCause
from _mcast.plan.types.live_ports import PortStatus
from _mcast_site.facts.experiments import ResetSetting
from _mcast_site.facts.observation import Fact
from .generated import as_markdown, attribute_docstrings, table

JSON_TYPES: dict[Any, str] = {
    str: "string",
    int: "integer",
    float: "number",
    bool: "boolean",
    bool | None: "boolean or null",
    int | None: "integer or null",
    float | None: "number or null",
    tuple[str, ...]: "strings",
    tuple[int, ...]: "integers",
    dict[str, int]: "object",
    TableChangeCause: "string",
}


def with_stored_names(docstring: str) -> str:
    """Replace the Python names in a docstring with the values that ``run.jsonl`` contains."""
    for kind, record in KINDS.items():
        docstring = docstring.replace(f"``{record.__name__}``", f"``{kind}``")
    for choices in (BootErrorKind, PortStatus, ResetCause):
        values = ", ".join(f'"{choice.value}"' for choice in choices)
        docstring = docstring.replace(f"the value of a ``{choices.__name__}``", f"one of {values}")
    return docstring.replace("``STALL``", f'"{STALL}"').replace("``LOGGED_PAUSE``", f'"{LOGGED_PAUSE}"')


def section(kind: str, record: type) -> str:
    """Return the description of a record type and its fields."""
    hints = get_type_hints(record)
    typed = ", ".join(f"`{field.name}` ({JSON_TYPES[hints[field.name]]})" for field in fields(record))
    paragraphs = [f"### {kind}", as_markdown(with_stored_names(record.__doc__ or "")), f"Fields: {typed}"]
    described = [
        f"- `{name}`: {as_markdown(text)}" for name, text in attribute_docstrings(record).items() if text
    ]
    if described:
        paragraphs.append("\n".join(described))
    return "\n\n".join(paragraphs)


def fact_table() -> str:
    """Return the types of facts, each with the first sentence of its docstring."""
    classes = [*Fact.__subclasses__(), ResetSetting]  # Commands import this type only on demand.
    classes += [subclass for base in classes for subclass in base.__subclasses__()]
    summaries = {}
    for fact in classes:
        summary = re.split(r"(?<=\.)\s", as_markdown(fact.__doc__))[0]
        summaries[f"`{fact.__name__}`"] = summary
    return table(("Fact", "Contents"), sorted(summaries.items()))


def render() -> dict[str, str]:
    """Return the generated parts of the page."""
    records = "\n\n".join(section(kind, record) for kind, record in KINDS.items())
    return {"records": records, "facts": fact_table()}
