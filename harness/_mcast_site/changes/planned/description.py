"""Describe the permanent form of a fix. The text is derived from the patches, so it cites no other line."""

from collections.abc import Iterable, Sequence

from _mcast.text import join_names
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, LIVE_NETWORK
from _mcast_site.model.changes import FilePatch, Hunk, SiteChange

_MAX_QUOTED = 2
"""More adjacent lines are only counted, because the steps of the fix list them."""


def saved_patches(applied: SiteChange) -> list[FilePatch]:
    """Return the patches of the devices' own files, without those that store live commands."""
    patches = [edit for edit in applied.edits if isinstance(edit, FilePatch)]
    return [patch for patch in patches if patch.path not in {LIVE_NETWORK, LIVE_FIREWALL}]


def changed_lines(patches: Iterable[FilePatch]) -> tuple[str, ...]:
    """Return the removed and the added lines, each with its sign."""
    lines: list[str] = []
    for patch in patches:
        for hunk in patch.hunks:
            lines += (f"- {line.strip()}" for line in hunk.removed)
            lines += (f"+ {line.strip()}" for line in hunk.added)
    return tuple(lines)


def describe_patches(patches: Iterable[FilePatch]) -> str:
    """Return a clause that tells the user to make the edits of one device."""
    clauses = []
    for patch in patches:
        edits = " and ".join(map(_describe_hunk, patch.hunks))
        preposition = "in" if patch.hunks[-1].added else "from"
        clauses.append(f"{edits} {preposition} {patch.path or patch.file}")
    return ", and ".join(clauses)


def _describe_hunk(hunk: Hunk) -> str:
    if not hunk.removed:
        position = f" after line {hunk.start}" if hunk.start else ""
        return f"add {_quote(hunk.added)}{position}"
    if not hunk.added:
        return f"remove {_quote(hunk.removed)}"
    return f"replace {_quote(hunk.removed)} with {_quote(hunk.added)}"


def _quote(lines: Sequence[str]) -> str:
    if len(lines) > _MAX_QUOTED:
        return f"{len(lines)} lines"
    return join_names([f"`{line.strip()}`" for line in lines if line.strip()]) or "an empty line"
