"""The parsers' notes on lines that are probably mistakes, and the corrections of those lines."""

from __future__ import annotations

UNDEFINED = "is not defined in the input"
NO_ACCEPTING_TERM = "has no term that accepts packets"
MISSPELT_KEY = "is probably misspelt, and netplan rejects unknown keys"
DIVERTING_ROUTE = "this route can divert cluster traffic, and routes are not modelled"
_CORRECTIONS = {
    UNDEFINED: "correct the name, or add its definition",
    NO_ACCEPTING_TERM: "end the filter with a term that accepts the other packets",
    MISSPELT_KEY: "correct the key",
    DIVERTING_ROUTE: "exclude the node's own subnets from the route",
}


def correction_for(note: str) -> str:
    """Return the correction for a note that ends with one of the phrases, or an empty string."""
    for phrase, correction in _CORRECTIONS.items():
        if note.endswith(phrase):
            return correction
    return ""
