"""Parse the groups of a stream: a range, or a list of groups and ranges."""

from collections import Counter
from typing import Annotated, Any

from pydantic import BeforeValidator, WithJsonSchema

from ..net.wire.membership import Address
from .values import parse_group

MAX_GROUPS = 256
"""The maximum number of groups per stream.

Each group needs a socket on every receiver and an entry in every switch.
"""
_EXAMPLE = "expected a range of groups such as 239.1.1.1-239.1.1.33, or a list of groups"
_DASHES = str.maketrans("\u2013\u2212", "--")
"""The translation table that converts typographic dashes back to the hyphen in a group range.

Word processors often substitute these dashes for a hyphen.
"""


def parse_groups(value: Any) -> tuple[Address, ...]:
    """Parse a range such as ``239.1.1.1-239.1.1.33``, or a list, into groups in the order given."""
    if isinstance(value, dict):
        raise ValueError(_EXAMPLE)
    parts = value if isinstance(value, list | tuple) else str(value).split(",")
    found: list[Address] = []
    for part in parts:
        first, last = _parse_range(part)
        count = int(last) - int(first) + 1
        if len(found) + count > MAX_GROUPS:
            msg = f"too many groups for one stream: got {len(found) + count}, but the maximum is {MAX_GROUPS}"
            raise ValueError(msg)
        found += [parse_group(str(first + step)) for step in range(count)]
    if not found:
        raise ValueError(_EXAMPLE)
    if any(group.version != found[0].version for group in found):
        raise ValueError(
            "a stream cannot mix IPv4 and IPv6 groups; define a separate stream for each IP version"
        )
    twice = next((group for group, times in Counter(found).items() if times > 1), None)
    if twice is not None:
        msg = f"the group {twice} is listed twice"
        raise ValueError(msg)
    return tuple(found)


def _parse_range(part: Any) -> tuple[Address, Address]:
    """Return the first and last group of a range. For a single group, they are the same."""
    first, dash, last = str(part).translate(_DASHES).partition("-")
    begins = parse_group(first.strip())
    ends = parse_group(last.strip()) if dash else begins
    if begins.version != ends.version:
        msg = f"a group range cannot mix IP versions, but it starts at {begins} and ends at {ends}"
        raise ValueError(msg)
    if int(ends) < int(begins):
        msg = f"the group range is reversed: {begins} is higher than {ends}; put the lower group first"
        raise ValueError(msg)
    return begins, ends


_ITEM_SCHEMA = {"type": "string", "examples": ["239.1.1.1-239.1.1.33", "239.1.1.1"]}
Groups = Annotated[
    tuple[Address, ...],
    BeforeValidator(parse_groups),
    WithJsonSchema({"anyOf": [_ITEM_SCHEMA, {"type": "array", "minItems": 1, "items": _ITEM_SCHEMA}]}),
]
"""One or more groups of the same IP version."""
