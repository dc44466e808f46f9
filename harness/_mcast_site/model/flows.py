"""The multicast flow of an application, and the syntax in which the user specifies it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from enum import StrEnum
from ipaddress import ip_address

from _mcast.errors import ArgumentError

SYNTAX = "GROUP:PORT[,ttl=N][,from=HOST][,to=HOST][,interface=NAME]"
_DESTINATION = re.compile(r"(?:\[(?P<ipv6>[^\]%]+)\]|(?P<ipv4>[^:\[\]]+)):(?P<port>[^:]*)")
_SETTING = re.compile(r"(?P<key>ttl|from|to|interface)=(?P<value>[\w:][\w.:@-]*)")


class FlowOrigin(StrEnum):
    """The kind of input from which a value of a flow is known."""

    OPTION = "option"
    CAPTURE = "capture"
    MEMBERSHIP = "membership"
    SOCKET = "socket"
    ROUTE = "multicast route"
    LOG = "firewall log"
    GUESS = "guess"


@dataclass(frozen=True, slots=True, kw_only=True)
class Flow:
    """The datagrams that an application sends to one group and port. An unknown value is None or empty.

    ``ttl`` is the highest TTL or hop limit that was seen, and ``source`` is the address of a sender.
    ``senders`` and ``receivers`` name hosts as the input does, so an empty name stands for output without a
    prompt. ``origins`` maps the name of each known field to the origin of its value.
    """

    group: str
    port: int | None = None
    protocol: str = "udp"
    ttl: int | None = None
    source: str = ""
    interface: str = ""
    senders: tuple[str, ...] = ()
    receivers: tuple[str, ...] = ()
    origins: Mapping[str, FlowOrigin] = field(default_factory=dict, hash=False)

    @property
    def version(self) -> int:
        """The IP version."""
        return 6 if ":" in self.group else 4

    @property
    def is_specified(self) -> bool:
        """Whether the user named the flow."""
        return self.origins.get("group") is FlowOrigin.OPTION

    @property
    def name(self) -> str:
        """The protocol, port and group, such as "UDP 319 to 224.0.1.129"."""
        return f"{self.protocol.upper()}{f' {self.port}' if self.port else ''} to {self.group}"

    def describe(self) -> str:
        """Describe the flow and the origins of its values."""
        details = [f"from {self.source}"] if self.source else []
        details += [f"with TTL {self.ttl}"] if self.ttl is not None else []
        details += [f"on {self.interface}"] if self.interface else []
        origins = dict.fromkeys(origin for origin in self.origins.values() if origin is not FlowOrigin.GUESS)
        remark = {None: "; port unknown", FlowOrigin.GUESS: "; port guessed"}.get(
            self.origins.get("port"), ""
        )
        return f"{' '.join((self.name, *details))} ({', '.join(origins)}{remark})"

    def as_data(self) -> dict[str, object]:
        """Convert the flow to JSON-compatible data."""
        return asdict(self) | {"senders": list(self.senders), "receivers": list(self.receivers)}


def parse_flow(text: str) -> Flow:
    """Parse a flow in the ``SYNTAX``, in which ``from`` and ``to`` may be repeated. Raises ArgumentError."""
    destination, *settings = (part.strip() for part in text.split(","))
    if (match := _DESTINATION.fullmatch(destination)) is None:
        raise invalid_flow(
            text, "it must start with a group and a port, such as 239.1.2.3:5004 or [ff05::7]:5004"
        )
    try:
        group = ip_address(match["ipv6"] or match["ipv4"])
    except ValueError:
        raise invalid_flow(text, "the group is not an IP address") from None
    if not group.is_multicast:
        raise invalid_flow(text, f"{group} is not a multicast group; groups are in 224.0.0.0/4 or ff00::/8")
    values: dict[str, list[str]] = {"ttl": [], "from": [], "to": [], "interface": []}
    for setting in settings:
        if (pair := _SETTING.fullmatch(setting)) is None:
            raise invalid_flow(text, f"{setting!r} is not a valid setting; the syntax is {SYNTAX}")
        values[pair["key"]].append(pair["value"])
    if len(values["ttl"]) > 1 or len(values["interface"]) > 1:
        raise invalid_flow(text, "only from and to can be repeated")
    known = {"senders": "from", "receivers": "to", "ttl": "ttl", "interface": "interface"}
    specified = ("group", "port", *(name for name, key in known.items() if values[key]))
    return Flow(
        group=str(group),
        port=_parse_number(text, "port", match["port"], 65535),
        ttl=_parse_number(text, "TTL", values["ttl"][0], 255) if values["ttl"] else None,
        interface="".join(values["interface"]),
        senders=tuple(values["from"]),
        receivers=tuple(values["to"]),
        origins=dict.fromkeys(specified, FlowOrigin.OPTION),
    )


def _parse_number(text: str, name: str, value: str, maximum: int) -> int:
    if not re.fullmatch(r"[0-9]{1,5}", value) or not 1 <= int(value) <= maximum:
        raise invalid_flow(text, f"the {name} must be a number from 1 to {maximum}")
    return int(value)


def invalid_flow(text: str, problem: str) -> ArgumentError:
    """Return the error for a flow that the user has specified incorrectly."""
    return ArgumentError("flows", f"the flow {text!r} is invalid: {problem}")
