"""Scenario models for multicast forwarding on routers: enabled for all groups, or by a list of routes."""

from typing import Annotated, Any

from pydantic import BeforeValidator, Discriminator, Field, Tag, WithJsonSchema

from ..fields import Names
from ..group_ranges import parse_groups
from ..strict import Strict
from ..values import parse_on_off


def _parse_ranges(value: Any) -> tuple[str, ...]:
    return tuple(map(parse_groups, value if isinstance(value, list | tuple) else (value,)))


_RANGE = {"type": "string", "pattern": r"^[0-9a-fA-F:.]+(/\d+)?$"}
Ranges = Annotated[
    tuple[str, ...],
    BeforeValidator(_parse_ranges),
    WithJsonSchema({"anyOf": [_RANGE, {"type": "array", "items": _RANGE, "minItems": 1}]}),
]
"""One or more groups or group prefixes (239.192.0.0/16)."""


class MulticastRoute(Strict):
    """A multicast route, which forwards datagrams for the given groups between a router's interfaces."""

    groups: Ranges = Field(
        (),
        description=(
            "A group (239.192.3.20), a range (239.192.0.0/16), or a list of these. Defaults to all groups."
        ),
    )
    from_: Names = Field((), alias="from", description="The incoming interfaces. Defaults to any interface.")
    to: Names = Field((), description="The outgoing interfaces. Defaults to all other interfaces.")
    ttl_threshold: int = Field(
        1,
        ge=1,
        le=254,
        description=(
            "Only datagrams with a TTL greater than this are forwarded. Forwarding decrements the TTL by one."
        ),
    )


def _parse_all_or_none(value: Any) -> bool:
    try:
        return parse_on_off(value)
    except ValueError as error:
        raise ValueError('expected "on" (route every group), "off" or a list of routes') from error


def _routes_kind(value: Any) -> str:
    return "routes" if isinstance(value, list | tuple) else "switch"


RoutesSetting = Annotated[
    Annotated[
        bool,
        BeforeValidator(_parse_all_or_none),
        WithJsonSchema({"enum": ["on", "off", True, False]}),
        Tag("switch"),
    ]
    | Annotated[tuple[MulticastRoute, ...], Tag("routes")],
    Discriminator(_routes_kind),
]
