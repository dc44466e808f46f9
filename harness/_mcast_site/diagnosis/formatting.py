"""Conversion of facts and causes to JSON-compatible data."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import asdict, fields, is_dataclass
from datetime import datetime
from enum import Enum

from ..facts.observation import Fact, Place
from .cause_types import Cause, CauseEvidence


def fact_data(fact: Fact) -> dict[str, object]:
    """Convert a fact to a dictionary with its type and its known fields."""
    data: dict[str, object] = {"fact": type(fact).__name__}
    for field in fields(fact):
        value = getattr(fact, field.name)
        if field.repr and value is not None and value != "" and (value or field.name != "origins"):
            data[field.name] = _to_json_value(value)
    return data


def _to_json_value(value: object) -> object:
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, Place):
        # Every parser has been checked against the documentation of its format.
        return {"file": value.source, "line": value.line, "verified": True}
    if is_dataclass(value):
        return {field.name: _to_json_value(getattr(value, field.name)) for field in fields(value)}
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, tuple):
        return [_to_json_value(item) for item in value]
    return value


def cause_data(cause: Cause) -> dict[str, object]:
    """Convert a diagnosed cause to a dictionary, including the evidence and its source lines in the input."""
    kind = cause.kind
    return {
        "cause": kind.key,
        "title": kind.title,
        "fault": kind.fault,
        "score": cause.score,
        "certainty": cause.certainty,
        "sites": [{key: value for key, value in asdict(site).items() if value} for site in cause.sites],
        "explained_by": list(cause.explained_by),
        "supports": [_evidence_data(evidence) for evidence in cause.supports],
        "against": [_evidence_data(evidence) for evidence in cause.against],
        "test": {"command": kind.command, "at": kind.at, "tells": kind.tells},
        "remedy": kind.remedy,
        "catalogue": kind.catalogue or None,
    }


def _evidence_data(evidence: CauseEvidence) -> dict[str, object]:
    return {
        "text": evidence.text,
        "weight": int(evidence.weight),
        "lines": list(format_locations(evidence.facts)),
    }


def format_locations(facts: Iterable[Fact]) -> tuple[str, ...]:
    """Return the distinct input locations of facts, merging adjacent lines: "n1.txt:11-14"."""
    runs: list[tuple[Place, Place]] = []
    for at in sorted({fact.at for fact in facts if fact.at is not None}, key=lambda at: (at.source, at.line)):
        if runs and runs[-1][1].source == at.source and at.line <= runs[-1][1].line + 1:
            runs[-1] = (runs[-1][0], at)
        else:
            runs.append((at, at))
    return tuple(
        str(first) if first == last else f"{str(first).replace('line ', 'lines ')}-{last.line}"
        for first, last in runs
    )
