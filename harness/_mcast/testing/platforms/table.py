"""Format the results of the platform test cases for a terminal, as Markdown or as JSON data."""

from collections.abc import Sequence
from dataclasses import dataclass

from _mcast.scenario.profiles import Profile
from .catalogue import SITUATIONS

HEADINGS = tuple(heading for situation in SITUATIONS for heading in situation.headings)


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """A row of the platform comparison table: a profile and one result string per column in HEADINGS.

    A cell is empty if its test could not run in a lab.
    """

    profile: Profile
    cells: tuple[str, ...]


def text(rows: Sequence[Row]) -> str:
    """Format one block per platform, because the full table is too wide for most terminals."""
    width = max(map(len, HEADINGS))
    blocks = []
    for row in rows:
        lines = [f"{row.profile.name}: {row.profile.title}; {_defaults(row.profile)}"]
        lines += [
            f"  {heading:{width}}  {cell}" for heading, cell in zip(HEADINGS, row.cells, strict=True) if cell
        ]
        lines += [
            f"  {standing:{width}}  {_listed(settings)}"
            for standing, settings in (
                ("not verified", row.profile.unverified()),
                ("inherited", row.profile.inherited()),
            )
            if settings
        ]
        blocks.append("\n".join(lines))
    return "\n\n".join(blocks)


def markdown(rows: Sequence[Row]) -> str:
    """Format a Markdown table with one row per platform."""
    head = ("profile", "defaults", *HEADINGS, "not verified", "inherited")
    lines = [_line(head), _line(["---"] * len(head))]
    for row in rows:
        doubts = (_listed(row.profile.unverified()), _bases(row.profile))
        lines.append(_line((row.profile.name, _defaults(row.profile), *row.cells, *doubts)))
    return "\n".join(lines)


def data(rows: Sequence[Row]) -> list[dict[str, object]]:
    """Return the table as a list of JSON-compatible objects."""
    return [
        {
            "profile": row.profile.name,
            "class": row.profile.behaviour_class.value,
            "outcomes": dict(zip(HEADINGS, row.cells, strict=True)),
            "not_verified": list(row.profile.doubts()),
            "inherited": list(row.profile.inherited()),
        }
        for row in rows
    ]


def _defaults(profile: Profile) -> str:
    snoops = "snooping on" if profile.snooping else "snooping off"
    return f"{snoops}, {'querier on' if profile.querier else 'querier off'}"


def _listed(settings: tuple[str, ...]) -> str:
    return ", ".join(name.replace("querier_defaults.", "querier ").replace("_", " ") for name in settings)


def _bases(profile: Profile) -> str:
    """Describe how many values the profile inherits from each base profile."""
    return ", ".join(f"{count} from {base}" for base, count in profile.bases().items())


def _line(cells: Sequence[str]) -> str:
    return f"| {' | '.join(cells)} |"
