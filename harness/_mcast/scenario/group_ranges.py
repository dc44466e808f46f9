"""Group prefixes as used in filters: ``239.192.3.20`` or ``239.192.0.0/16``."""

from ipaddress import IPv4Network, IPv6Network, ip_network
from typing import Annotated, Any

from pydantic import BeforeValidator, WithJsonSchema

from ..net.wire.membership import Address


def bounds(text: str) -> tuple[Address, Address]:
    """Return the first and last group of a prefix. Raises ValueError with a user-facing message."""
    try:
        found: IPv4Network | IPv6Network = ip_network(text, strict=False)
    except ValueError as error:
        msg = (
            f'"{text}" is not a multicast group or prefix; use a group such as 239.192.3.20 or a prefix '
            "such as 239.192.0.0/16"
        )
        raise ValueError(msg) from error
    first, last = found[0], found[-1]
    if "/" in text and str(first) != text.partition("/")[0]:
        msg = f'the prefix "{text}" has host bits set; did you mean {found}?'
        raise ValueError(msg)
    if not (first.is_multicast and last.is_multicast):
        msg = f"{text} is not entirely within the multicast range (224.0.0.0/4 for IPv4, ff00::/8 for IPv6)"
        raise ValueError(msg)
    return first, last


def parse_groups(value: Any) -> str:
    """Validate a group or group prefix and return its text."""
    text = str(value).strip()
    bounds(text)
    return text


Groups = Annotated[
    str,
    BeforeValidator(parse_groups),
    WithJsonSchema({"type": "string", "pattern": r"^[0-9a-fA-F:.]+(/\d+)?$"}),
]
