"""Scenario models for switch ports that are named and configured as in a real switch configuration."""

import re
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import AfterValidator, BeforeValidator, Field, WithJsonSchema, model_validator

from ..fields import Mtu, OnOff, VlanId
from ..strict import Strict
from ..values import LAST_VLAN, parse_names, parse_vlan
from .bonds import LacpRate

DEFAULT_VLAN = 1
ALL_VLANS = ((1, LAST_VLAN),)
_MEMBER_KEYS = frozenset({"state", "mtu", "lines"})
_PORT_NAME = re.compile(r"[^\s,]([^,]*[^\s,])?")


def parse_vlan_ranges(value: Any) -> tuple[tuple[int, int], ...]:
    """Parse ``all``, ``none``, ``10,40,100-199`` or a list of IDs and ranges to (first, last) pairs."""
    if value in ("all", "none"):
        return ALL_VLANS if value == "all" else ()
    if isinstance(value, dict):
        raise ValueError('expected all, none, or VLAN IDs and ranges such as "10,40,100-199"')
    ranges: list[tuple[int, int]] = []
    for item in value if isinstance(value, list | tuple) else (value,):
        for text in str(item).split(","):
            first, dash, last = (part.strip() for part in text.partition("-"))
            ranges.append((parse_vlan(first), parse_vlan(last if dash else first)))
            if ranges[-1][0] > ranges[-1][1]:
                msg = f'the VLAN range "{text.strip()}" is empty; did you mean {last}-{first}?'
                raise ValueError(msg)
    return tuple(ranges)


def _parse_native(value: Any) -> int | str:
    try:
        return "none" if value == "none" else parse_vlan(value)
    except ValueError as error:
        msg = f'{error}, or "none" if every VLAN is tagged'
        raise ValueError(msg) from error


def _number_as_text(value: Any) -> Any:
    return str(value) if type(value) is int else value


def _parse_members(value: Any) -> tuple[str, ...]:
    items = [_number_as_text(item) for item in value] if isinstance(value, list | tuple) else value
    return parse_names(_number_as_text(items))


def _check_port_name(name: str) -> str:
    if name == "all" or not name.isprintable() or not _PORT_NAME.fullmatch(name):
        msg = f'"{name}" is not a valid port name; use printable text without commas, other than "all"'
        raise ValueError(msg)
    return name


_NUMBER_OR_TEXT = {"type": ["string", "integer"]}
PortName = Annotated[str, AfterValidator(_check_port_name)]
AclName = Annotated[str, BeforeValidator(_number_as_text), WithJsonSchema(_NUMBER_OR_TEXT)]
SourceLines = dict[str, str]
"""Maps each scenario key to the switch configuration line that it was imported from, e.g.

``alder.cfg:20``.
"""
_ONE_OR_MORE = WithJsonSchema({"anyOf": [_NUMBER_OR_TEXT, {"type": "array", "items": _NUMBER_OR_TEXT}]})
_VlanRanges = Annotated[tuple[tuple[int, int], ...], BeforeValidator(parse_vlan_ranges), _ONE_OR_MORE]
_Members = Annotated[tuple[PortName, ...], BeforeValidator(_parse_members), _ONE_OR_MORE]
_Native = Annotated[
    int | Literal["none"],
    BeforeValidator(_parse_native),
    WithJsonSchema({"anyOf": [{"type": "integer", "minimum": 1, "maximum": LAST_VLAN}, {"enum": ["none"]}]}),
]
_Lacp = Annotated[
    Literal["active", "passive", "off"], BeforeValidator(lambda value: "off" if value is False else value)
]


class SwitchPort(Strict):
    """A physical switch port or a port-channel.

    If the port's settings do not match the port at the other end of the link, the mismatch is simulated as a
    network fault and is not a validation error.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "shutdown": 'use "state: down" instead',
        "edge": 'use "portfast: on" instead',
        "allowed": 'list the allowed VLANs under "vlans"',
        "tagged": 'this setting belongs on a node; for a port, use "mode: trunk"',
        "storm_control": 'set it on the switch, as in "storm_control: {Gi1/0/1: 500/s}"',
    }

    mode: Literal["access", "trunk", "routed", "monitor"] = Field(
        "access",
        description="The port mode. Routed ports and monitor (SPAN destination) ports do not switch.",
    )
    vlan: VlanId = Field(DEFAULT_VLAN, description="The VLAN of an access port.")
    native: _Native = Field(
        DEFAULT_VLAN, description='The untagged VLAN of a trunk, or "none" if every VLAN is tagged.'
    )
    vlans: _VlanRanges = Field(
        ALL_VLANS, description="The VLANs that a trunk allows: all, none, a list, or ranges (10,40,100-199)."
    )
    state: Literal["up", "down"] = Field(
        "up", description="If down, the port is shut down until a link_up step."
    )
    mtu: Mtu | None = Field(
        None, description="The largest IP packet that the port forwards. Defaults to the switch's MTU."
    )
    members: _Members = Field((), description="The member ports of a port-channel.")
    lacp: _Lacp = Field("off", description='The LACP mode of a port-channel. "off" is a static port-channel.')
    lacp_rate: LacpRate | None = Field(
        None,
        description=(
            "The LACP rate of a port-channel. A silent member is removed after 3 s only if both ends are "
            "fast. Defaults to slow."
        ),
    )
    mlag: int | None = Field(
        None,
        ge=0,
        description="The MLAG or vPC number. The port-channels with this number on both peers form one port.",
    )
    portfast: OnOff | None = Field(
        None,
        description=(
            "If on, this is an edge port, which forwards as soon as its link is up. If off, the spanning "
            'tree blocks it first. Defaults to the switch\'s setting under "stp".'
        ),
    )
    protected: OnOff = Field(False, description="If on, the port exchanges no frames with protected ports.")
    promiscuous: OnOff = Field(False, description="If on, this is a promiscuous port of a private VLAN.")
    acl_in: AclName | None = Field(
        None, description="The ACL that filters the packets that the port receives."
    )
    acl_out: AclName | None = Field(None, description="The ACL that filters the packets that the port sends.")
    lines: SourceLines = Field(
        default_factory=dict,
        description='The configuration line of each key, which reports cite. "port" is the declaration.',
    )

    def allows(self, vlan: int) -> bool:
        """Return whether a VLAN is in the port's list of allowed VLANs (``vlans``)."""
        return any(first <= vlan <= last for first, last in self.vlans)

    @model_validator(mode="after")
    def _check_keys(self) -> Self:
        given = self.model_fields_set
        for key in ("native", "vlans"):
            if key in given and "mode" not in given:
                raise ValueError(f'"{key}" applies only to a trunk; add "mode: trunk"')
        for key in ("lacp", "lacp_rate", "mlag"):
            if key in given and "members" not in given:
                raise ValueError(f'"{key}" applies only to a port-channel; list its ports under "members"')
        return self


def check_members(ports: Mapping[str, SwitchPort]) -> None:
    """Raise ValueError unless the port-channels of a switch have distinct members and MLAG numbers."""
    channels: dict[str, str] = {}
    numbers: dict[int, str] = {}
    for name, port in ports.items():
        if port.mlag is not None and numbers.setdefault(port.mlag, name) != name:
            raise ValueError(f"{numbers[port.mlag]} and {name} have the same MLAG number; change one of them")
        for member in port.members:
            if member in channels:
                raise ValueError(
                    f"{member} is listed as a member of {channels[member]} and again of {name}; list it once"
                )
            channels[member] = name
            if member in ports and (keys := sorted(ports[member].model_fields_set - _MEMBER_KEYS)):
                raise ValueError(
                    f'{member} is a member of {name}, so it cannot have "{keys[0]}"; set it on {name}'
                )
