"""Generate docs/reference/causes.md from the diagnosis's table of causes."""

from collections.abc import Iterable, Sequence

from _mcast_site.diagnosis.cause_types import KnownCause, Level
from _mcast_site.diagnosis.causes import KNOWN_CAUSES
from .generated import escape

MULTICAST = "Multicast faults"
OTHER = "Other faults"
SYMPTOMS = "Symptoms and consequences"
NOTES = "Notes"
SECTIONS = {
    MULTICAST: "These faults cannot affect unicast. They are not reported as faults of a unicast cluster.",
    OTHER: "These faults are not limited to multicast.",
    SYMPTOMS: "Another fault can produce these failures. If the diagnosis finds that fault, it ranks first.",
    NOTES: "These findings are not faults.",
}


def section_of(cause: KnownCause) -> str:
    """Return the heading of the section that lists a cause."""
    if not cause.fault:
        return NOTES
    if cause.level is not Level.CAUSE:
        return SYMPTOMS
    return MULTICAST if cause.multicast_only else OTHER


def links(keys: Iterable[str]) -> str:
    """Return a list of links to causes on the same page."""
    return ", ".join(f"[`{key}`](#{key})" for key in keys)


def entry(cause: KnownCause, causes: Sequence[KnownCause]) -> str:
    """Return the description of one cause."""
    location = f" {escape(cause.at)}" if cause.at else ""
    lines = [
        f"### {cause.key}\n",
        f"- **Cause:** {escape(cause.title)}",
        f"- **Confirm:** `{cause.command}`{location}",
        f"- **Interpretation:** {escape(cause.tells)}",
        f"- **Fix:** {escape(cause.remedy)}",
    ]
    # The table declares each relation at only one of its two ends.
    origins = {other.key for other in causes if cause.key in other.explains}
    origins.update(cause.explained_by)
    if origins:
        lines.append(f"- **Can result from:** {links(sorted(origins))}")
    if cause.catalogue:
        path = f"../../scenarios/{cause.catalogue}.scenario.yaml"
        lines.append(f"- **Scenario:** [{cause.catalogue}]({path})")
    return "\n".join(lines) + "\n"


def render(causes: Sequence[KnownCause] = KNOWN_CAUSES) -> dict[str, str]:
    """Return the generated parts of the page."""
    by_key = sorted(causes, key=lambda cause: cause.key)
    parts = []
    for heading, description in SECTIONS.items():
        parts.append(f"## {heading}\n\n{description}\n")
        parts.extend(entry(cause, causes) for cause in by_key if section_of(cause) == heading)
    return {"causes": "\n".join(parts)}
