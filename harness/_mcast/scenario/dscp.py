"""Differentiated services code points (RFC 2474), written as numbers or as their standard names."""

from typing import Annotated, Any

from pydantic import BeforeValidator, WithJsonSchema

from ..net.wire.dscp import DSCP_NAMES, MAX_DSCP


def parse_dscp(value: Any) -> int:
    """Parse a DSCP such as ``46``, ``ef`` or ``cs6``."""
    text = str(value).lower()
    if text in DSCP_NAMES:
        return DSCP_NAMES[text]
    if text.isdecimal() and int(text) <= MAX_DSCP:
        return int(text)
    raise ValueError(
        f'"{value}" is not a valid DSCP; use a number from 0 to {MAX_DSCP}, cs0 to cs7, af11 to af43, or ef'
    )


def _parse_dscps(value: Any) -> tuple[int, ...]:
    items = value if isinstance(value, list | tuple) else (value,)
    return tuple(sorted(set(map(parse_dscp, items))))


_ONE = {
    "anyOf": [
        {"type": "integer", "minimum": 0, "maximum": MAX_DSCP},
        {"enum": [*DSCP_NAMES, *map(str.upper, DSCP_NAMES)]},
    ]
}
Dscp = Annotated[int, BeforeValidator(parse_dscp), WithJsonSchema(_ONE)]
Dscps = Annotated[
    tuple[int, ...],
    BeforeValidator(_parse_dscps),
    WithJsonSchema({"anyOf": [_ONE, {"type": "array", "items": _ONE}]}),
]
"""One or more DSCP values."""
