"""Annotated types for the values of the scenario language, used by pydantic and by editors.

Each annotated type combines a Python type, a parser function and a JSON Schema.
"""

from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from typing import Annotated, Any, Literal

from pydantic import BaseModel, BeforeValidator, ConfigDict, Field, GetJsonSchemaHandler, WithJsonSchema
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema

from .source.duration import UNITS
from .source.duration import parse as parse_duration
from .source.duration import text as seconds
from .values import (
    LARGEST_MTU,
    LAST_VLAN,
    SMALLEST_MTU,
    parse_address,
    parse_any_address,
    parse_any_addresses,
    parse_bandwidth,
    parse_between,
    parse_count,
    parse_expected_querier,
    parse_group,
    parse_host_address,
    parse_host_selection,
    parse_length,
    parse_link,
    parse_mac,
    parse_mtus,
    parse_names,
    parse_on_off,
    parse_on_off_or_settings,
    parse_pair,
    parse_percentage,
    parse_rate,
    parse_router_place,
    parse_subnet,
    parse_texts,
    parse_time,
    parse_vlan,
    parse_vlans,
)
from .values6 import parse_expected_querier6, parse_host_address6, parse_query_source6, parse_subnet6

NAME = r"^[a-zA-Z][a-zA-Z0-9_-]*$"
DEVICE_NAME = r"^[a-zA-Z][a-zA-Z0-9_-]*(\.[a-zA-Z0-9_-]+)*$"
"""A device name such as n1 or pve-01.example.org. It may also name a VLAN of a switch, as in sw1.20."""


def _text(pattern: str, *examples: str) -> WithJsonSchema:
    return WithJsonSchema({"type": ["string", "number"], "pattern": pattern, "examples": list(examples)})


Name = Annotated[str, Field(pattern=NAME)]
DeviceName = Annotated[str, Field(pattern=DEVICE_NAME)]
SwitchName = Annotated[str, Field(pattern=DEVICE_NAME)]
"""The name of a switch or of one of its VLANs."""
_VLAN = {"type": "integer", "minimum": 1, "maximum": LAST_VLAN}
VlanId = Annotated[int, BeforeValidator(parse_vlan), WithJsonSchema(_VLAN)]
VlanKey = Annotated[
    int, BeforeValidator(parse_vlan), WithJsonSchema({"type": "string", "pattern": "^[1-9][0-9]{0,3}$"})
]
"""A VLAN ID used as a mapping key."""


class AlsoAccepts:
    """An annotation that makes the JSON Schema also accept a shorthand."""

    def __init__(self, shorthand: JsonSchemaValue, *, listed_first: bool = False) -> None:
        self._shorthand = shorthand
        self._listed_first = listed_first

    def __get_pydantic_json_schema__(
        self, core_schema: CoreSchema, handler: GetJsonSchemaHandler
    ) -> JsonSchemaValue:
        own = handler(core_schema)
        return {"anyOf": [self._shorthand, own] if self._listed_first else [own, self._shorthand]}


def one_or_more_of(*words: str) -> WithJsonSchema:
    """Return the JSON Schema of a value that is one of some words, or a list of them."""
    choice = {"enum": list(words)}
    return WithJsonSchema({"anyOf": [choice, {"type": "array", "items": choice}]})


VLANS = (BeforeValidator(parse_vlans), AlsoAccepts({"type": "array", "items": _VLAN, "uniqueItems": True}))
"""The annotations that allow a VLAN mapping to be written as a list."""
_DURATION = rf"\d+(\.\d+)?({UNITS})"
Duration = Annotated[
    float, BeforeValidator(parse_duration), _text(rf"^{_DURATION}$|^0$", "250ms", "4s", "2m")
]
"""A duration in seconds of scenario time, written with a unit such as ``250ms`` or ``4s``."""
Length = Annotated[float, BeforeValidator(parse_length), _text(rf"^{_DURATION}$", "250ms", "4s", "2m")]
"""A duration in seconds of scenario time that must be greater than 0."""


class Moment(BaseModel):
    """A scenario time, as an offset in seconds from the start or from a named timeline step."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    step: str | None = None
    offset_s: float = 0.0

    def __str__(self) -> str:
        if self.step is None:
            return seconds(self.offset_s)
        if not self.offset_s:
            return self.step
        return f"{self.step} {'-' if self.offset_s < 0 else '+'} {seconds(abs(self.offset_s))}"


TimeExpression = Annotated[
    Moment,
    BeforeValidator(parse_time),
    _text(
        rf"^{_DURATION}$|^0$|^[a-zA-Z][\w-]*( *[+-] *{_DURATION})?$",
        "260s",
        "querier-dies",
        "querier-dies + 10s",
    ),
]
Between = Annotated[
    tuple[Moment, Moment],
    BeforeValidator(parse_between),
    WithJsonSchema({"type": "array", "minItems": 2, "maxItems": 2, "items": {"type": ["string", "number"]}}),
]
_ON_OFF = WithJsonSchema({"enum": ["on", "off", True, False]})
Count = Annotated[
    int,
    BeforeValidator(parse_count),
    WithJsonSchema(
        {
            "anyOf": [
                {"type": "integer", "minimum": 1},
                {"type": "string", "pattern": r"^[1-9]\d*( */ *[1-9]\d*)*$"},
            ]
        }
    ),
]
"""A number of identical devices. ``1000 / 47`` means 1000 divided by 47, rounded up."""
OnOff = Annotated[bool, BeforeValidator(parse_on_off), _ON_OFF]
OnOffOrSettings = Annotated[bool, BeforeValidator(parse_on_off_or_settings), _ON_OFF]
"""A boolean written as on or off, for an option that also accepts a mapping of settings."""
Rate = Annotated[float, BeforeValidator(parse_rate), _text(r"^\d+(\.\d+)?/(ms|s|m|h)$", "1/s", "10/s", "6/m")]
"""A send rate in datagrams per second of scenario time."""
Share = Annotated[float, BeforeValidator(parse_percentage), _text(r"^\d+(\.\d+)?%$", "0%", "1%", "12.5%")]
"""A fraction from 0 to 1, written as a percentage."""
Bandwidth = Annotated[
    float, BeforeValidator(parse_bandwidth), _text(r"^\d+(\.\d+)? ?[kMG]?bit/s$", "64kbit/s", "10Mbit/s")
]
"""A bandwidth in bits per second of scenario time."""
Mtu = Annotated[int, Field(ge=SMALLEST_MTU, le=LARGEST_MTU)]
Mtus = Annotated[
    tuple[int, int],
    BeforeValidator(parse_mtus),
    WithJsonSchema(
        {
            "anyOf": [
                {"type": "integer", "minimum": SMALLEST_MTU, "maximum": LARGEST_MTU},
                {"type": "array", "minItems": 2, "maxItems": 2, "items": {"type": "integer"}},
            ]
        }
    ),
]
"""The MTU at each end of a link."""
_IPV4: dict[str, Any] = {"type": "string", "format": "ipv4"}
_IPV6: dict[str, Any] = {"type": "string", "format": "ipv6"}
Group = Annotated[
    IPv4Address | IPv6Address,
    BeforeValidator(parse_group),
    WithJsonSchema({"anyOf": [_IPV4, _IPV6], "examples": ["239.192.73.188", "ff15::73bc"]}),
]
"""An IPv4 or IPv6 multicast group."""
Address = Annotated[
    IPv4Address, BeforeValidator(parse_address), WithJsonSchema({"type": "string", "format": "ipv4"})
]
HostAddress = Annotated[
    IPv4Address,
    BeforeValidator(parse_host_address),
    WithJsonSchema({"type": "string", "pattern": r"^\d+(\.\d+){3}(/\d+)?$", "examples": ["10.77.1.1/24"]}),
]
"""The IPv4 address of a host. It is an ``IPv4Interface`` if it was written with a prefix length."""
AnyAddress = Annotated[
    IPv4Address | IPv6Address,
    BeforeValidator(parse_any_address),
    WithJsonSchema({"anyOf": [_IPV4, _IPV6]}),
]
AnyAddresses = Annotated[
    tuple[IPv4Address | IPv6Address, ...],
    BeforeValidator(parse_any_addresses),
    WithJsonSchema({"anyOf": [{"type": "string"}, {"type": "array", "items": {"type": "string"}}]}),
]
"""One or more addresses."""
Mac = Annotated[
    str,
    BeforeValidator(parse_mac),
    WithJsonSchema({"type": "string", "pattern": "^[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}$"}),
]
"""A MAC address in lower case."""
Subnet = Annotated[
    IPv4Network,
    BeforeValidator(parse_subnet),
    WithJsonSchema({"type": "string", "pattern": r"^\d+(\.\d+){3}/\d+$", "examples": ["10.77.0.0/16"]}),
]
HostAddress6 = Annotated[IPv6Address, BeforeValidator(parse_host_address6), WithJsonSchema(_IPV6)]
QuerySource6 = Annotated[
    IPv6Address, BeforeValidator(parse_query_source6), WithJsonSchema({**_IPV6, "examples": ["fe80::1"]})
]
"""The source address of MLD queries: a link-local address, or :: for the unspecified address."""
Subnet6 = Annotated[
    IPv6Network,
    BeforeValidator(parse_subnet6),
    WithJsonSchema({"type": "string", "pattern": r"^[0-9a-fA-F:.]+/\d+$", "examples": ["fd77::/64"]}),
]
ExpectedQuerier6 = Annotated[IPv6Address | Literal["none"], BeforeValidator(parse_expected_querier6)]
_ONE_OR_MORE = {"anyOf": [{"type": "string"}, {"type": "array", "items": {"type": "string"}}]}
Names = Annotated[tuple[str, ...], BeforeValidator(parse_names), WithJsonSchema(_ONE_OR_MORE)]
"""One or more names."""
RouterPlace = Annotated[str, BeforeValidator(parse_router_place)]
"""The switch or switch port that a router connects to."""
LinkName = Annotated[tuple[str, ...], BeforeValidator(parse_link), WithJsonSchema(_ONE_OR_MORE)]
"""A link, identified by a node, a port (sw1:p3) or both of its ends."""
Texts = Annotated[tuple[str, ...], BeforeValidator(parse_texts), WithJsonSchema(_ONE_OR_MORE)]
HostSelection = Annotated[
    tuple[str, ...],
    BeforeValidator(parse_host_selection),
    WithJsonSchema({**_ONE_OR_MORE, "examples": ["all", "none", "n1", ["n1", "n2"], "all but n3"]}),
]
"""A selection of nodes by name.

The keyword "all" is kept unexpanded, and may be followed by a "-name" item for each excluded node.
"""
Pair = Annotated[
    tuple[str, ...],
    BeforeValidator(parse_pair),
    WithJsonSchema({"type": "array", "minItems": 2, "maxItems": 2, "items": {"type": "string"}}),
]
"""The names of the two ends of a link."""
Audience = Annotated[
    tuple[str, ...],
    BeforeValidator(parse_host_selection),
    WithJsonSchema(
        {**_ONE_OR_MORE, "examples": ["members", "non-members", "router-ports", "n1", ["n1", "n2"]]}
    ),
]
"""The receivers that an expectation applies to.

The value is either one of the keywords "members", "non-members" and "router-ports", or a list of node and
router names.
"""
ExpectedQuerier = Annotated[IPv4Address | Literal["none"], BeforeValidator(parse_expected_querier)]
Parameter = Annotated[Any, WithJsonSchema({"type": ["string", "number", "boolean"]})]
