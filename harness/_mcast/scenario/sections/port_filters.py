"""Scenario models for the filters of a switch: IP access control lists (ACLs) and private VLANs."""

import re
from ipaddress import IPv4Network
from typing import Annotated, Any, Literal, Self

from pydantic import BeforeValidator, Field, WithJsonSchema, model_validator

from _mcast.net.protocols.firewall.packet_sets import PROTOCOL_NUMBERS
from _mcast.net.wire.ipv4 import ANY_ADDRESS
from ..fields import VlanId
from ..strict import Strict

_LAST_PROTOCOL, _LAST_PORT = 255, 65535


def _parse_protocol(value: Any) -> int | None:
    text = str(value)
    if text in {"ip", "any"}:
        return None
    if text in PROTOCOL_NUMBERS:
        return PROTOCOL_NUMBERS[text]
    if re.fullmatch(r"[0-9]{1,3}", text) and int(text) <= _LAST_PROTOCOL:
        return int(text)
    msg = f'"{text}" is not an IP protocol; use ip, {", ".join(PROTOCOL_NUMBERS)} or a protocol number'
    raise ValueError(msg)


def _parse_prefix(value: Any) -> IPv4Network:
    try:
        return ANY_ADDRESS if value == "any" else IPv4Network(str(value), strict=False)
    except ValueError as error:
        msg = f'"{value}" is not an IPv4 address or prefix; use a value such as 10.0.40.0/24, or "any"'
        raise ValueError(msg) from error


def _parse_port_ranges(value: Any) -> tuple[tuple[int, int], ...]:
    ranges = []
    for item in value if isinstance(value, list | tuple) and value else (value,):
        for text in str(item).split(","):
            match = re.fullmatch(r"\s*([0-9]{1,5})(?:\s*-\s*([0-9]{1,5}))?\s*", text)
            if match is None or not int(match[1]) <= int(match[2] or match[1]) <= _LAST_PORT:
                msg = f'"{text}" is not a port or port range; use a value such as 5405 or 5404-5405'
                raise ValueError(msg)
            ranges.append((int(match[1]), int(match[2] or match[1])))
    return tuple(ranges)


_NUMBER_OR_TEXT = {"type": ["string", "integer"]}
_Protocol = Annotated[int | None, BeforeValidator(_parse_protocol), WithJsonSchema(_NUMBER_OR_TEXT)]
_Prefix = Annotated[IPv4Network, BeforeValidator(_parse_prefix), WithJsonSchema({"type": "string"})]
_PortRanges = Annotated[
    tuple[tuple[int, int], ...],
    BeforeValidator(_parse_port_ranges),
    WithJsonSchema({"anyOf": [_NUMBER_OR_TEXT, {"type": "array", "items": _NUMBER_OR_TEXT}]}),
]


class AclEntry(Strict):
    """One entry of an IPv4 access control list (ACL).

    The first matching entry determines whether a packet is permitted. A packet that matches no entry is
    denied.
    """

    action: Literal["permit", "deny"] = Field(description="The action for matching packets.")
    protocol: _Protocol = Field(
        None, description="The IP protocol: ip (any), icmp, igmp, tcp, udp, pim, vrrp or a number."
    )
    source: _Prefix = Field(ANY_ADDRESS, description="The source address or prefix.")
    destination: _Prefix = Field(ANY_ADDRESS, description="The destination address or prefix.")
    source_ports: _PortRanges = Field((), description="The UDP or TCP source ports. Defaults to any port.")
    destination_ports: _PortRanges = Field(
        (), description="The UDP or TCP destination ports, such as 5404-5405. Defaults to any port."
    )
    line: str = Field("", description="The configuration line of the entry, which reports cite.")

    @model_validator(mode="after")
    def _check_ports(self) -> Self:
        has_ports = self.protocol in {PROTOCOL_NUMBERS["tcp"], PROTOCOL_NUMBERS["udp"]}
        if (self.source_ports or self.destination_ports) and not has_ports:
            raise ValueError('only UDP and TCP have ports; add "protocol: udp" or "protocol: tcp"')
        return self


class PrivateVlan(Strict):
    """A secondary private VLAN (RFC 5517). Its ports belong to the broadcast domain of the primary VLAN."""

    type: Literal["isolated", "community"] = Field(
        description="Isolated ports reach only promiscuous ports. Community ports also reach each other."
    )
    primary: VlanId = Field(description="The primary VLAN.")
