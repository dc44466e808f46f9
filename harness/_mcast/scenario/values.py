"""Parsers for the simple values of the scenario language: times, rates, percentages, groups and names.

Pydantic calls each function with a value from the YAML file. The function returns the parsed value or raises
ValueError with a user-facing message.
"""

import re
from ipaddress import AddressValueError, IPv4Address, IPv4Interface, IPv4Network, IPv6Address
from typing import Any

from .source.duration import parse as duration
from .unsupported import PARTITION
from .values6 import parse_address6, parse_group6

_MOMENT = re.compile(
    r"^(?P<step>[a-zA-Z][\w-]*?)(?:\s*(?P<sign>[+-])\s*(?P<offset>\d[\d.]*\s*[a-z\xb5\u03bc]+))?$"
)
_TIME_HINT = 'expected a time such as 260s, a step name, or a step name with an offset such as "name + 10s"'
_VLAN = re.compile(r"[1-9][0-9]{0,3}")
_IN_A_VLAN = re.compile(r"(?P<switch>.+)\.(?P<vlan>[0-9]+)")
_SECONDS_PER_UNIT = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}

MAX_RATE_PER_S = 10_000
"""The maximum send rate, in datagrams per second.

At a higher rate, a single process cannot send and record the datagrams without falling behind.
"""
LAST_VLAN = 4094
_THIS_NETWORK = IPv4Network("0.0.0.0/8")
_POINT_TO_POINT = 31
"""The longest prefix length of an interface address (RFC 3021)."""
SHORTEST_PREFIX, LONGEST_PREFIX = 8, 29
SMALLEST_MTU, LARGEST_MTU = 68, 65520
"""The smallest and largest supported MTU.

The minimum comes from RFC 791. The maximum is just below the limit of a virtual Ethernet device.
"""
_BITS = {"": 1, "k": 1e3, "M": 1e6, "G": 1e9}


def parse_length(value: Any) -> float:
    """Parse a duration that must be greater than 0."""
    seconds = duration(value)
    if seconds <= 0:
        raise ValueError("the duration must be greater than 0")
    return seconds


def parse_time(value: Any) -> dict[str, str | float | None]:
    """Parse ``260s``, ``querier-dies`` or ``querier-dies + 10s`` to the fields of a Moment."""
    if isinstance(value, bool) or not isinstance(value, str | int | float):
        raise ValueError(_TIME_HINT)
    text = re.sub(r"(?<=\s)[\u2013\u2212](?=\s)", "-", str(value).strip())  # undo a word processor's " - "
    if not text[:1].isalpha():
        return {"offset_s": duration(value)}
    match = _MOMENT.match(text)
    if match is None:
        msg = f'"{text}" is not a valid time: {_TIME_HINT}'
        raise ValueError(msg)
    offset_s = duration(match["offset"].replace(" ", "")) if match["offset"] else 0.0
    return {"step": match["step"], "offset_s": -offset_s if match["sign"] == "-" else offset_s}


def parse_between(value: Any) -> tuple[dict[str, str | float | None], ...]:
    """Parse a pair of times."""
    if isinstance(value, list | tuple) and len(value) == 2:
        return tuple(parse_time(item) for item in value)
    raise ValueError("expected a list of two times, such as [260s, 270s]")


def parse_on_off(value: Any) -> bool:
    """Parse on, off, true or false. YAML 1.2 reads on and off as strings."""
    match value:
        case bool():
            return value
        case "on":
            return True
        case "off":
            return False
    raise ValueError(
        "expected on or off" if isinstance(value, list | dict) else f'expected on or off, got "{value}"'
    )


def parse_on_off_or_settings(value: Any) -> bool:
    """Parse the on/off form of an option that also accepts a mapping of settings.

    The mapping form is parsed by the option's model.
    """
    try:
        return parse_on_off(value)
    except ValueError as error:
        given = "a list" if isinstance(value, list | dict) else f'"{value}"'
        msg = f"expected on, off or a mapping of settings, got {given}"
        raise ValueError(msg) from error


def parse_rate(value: Any, limit_per_s: float = MAX_RATE_PER_S) -> float:
    """Parse ``10/s`` or ``6/m`` to datagrams per second."""
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?)\s*/\s*(ms|s|m|h)", str(value))
    if match is None or not 0 < float(match[1]) / _SECONDS_PER_UNIT[match[2]] <= limit_per_s:
        msg = f'"{value}" is not a valid rate; use a value such as 10/s or 6/m, up to {limit_per_s:.0f}/s'
        raise ValueError(msg)
    return float(match[1]) / _SECONDS_PER_UNIT[match[2]]


def parse_percentage(value: Any) -> float:
    """Parse a percentage such as ``12.5%`` to a fraction from 0 to 1."""
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?)\s*%", str(value))
    if match is None:
        hint = "use a value such as 1%"
        if isinstance(value, int | float) and not isinstance(value, bool):
            parts = f" (or {value * 100:g}% if you meant a fraction of 1)" if 0 < value < 1 else ""
            hint = f"the percent sign is missing; use {value}%{parts}"
        msg = f'"{value}" is not a valid percentage: {hint}'
        raise ValueError(msg)
    if float(match[1]) > 100:
        msg = f'"{value}" is not a valid percentage: it must be between 0% and 100%'
        raise ValueError(msg)
    return float(match[1]) / 100


def parse_bandwidth(value: Any) -> float:
    """Parse ``64kbit/s``, ``10Mbit/s`` or ``1Gbit/s`` to bits per second."""
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?) ?([kMG]?)bit/s", str(value))
    if match is None or float(match[1]) <= 0:
        msg = f'"{value}" is not a valid bandwidth; use a value such as 64kbit/s, 10Mbit/s or 1Gbit/s'
        raise ValueError(msg)
    return float(match[1]) * _BITS[match[2]]


def check_bounds(at_least: float | None, at_most: float | None, remedy: str) -> None:
    """Check that at least one bound is given and that the bounds are in order.

    Raises ValueError with a user-facing message, which includes ``remedy`` if there is no bound.
    """
    if at_least is None and at_most is None:
        raise ValueError(f"no bound is given; {remedy}")
    if at_least is not None and at_most is not None and at_least > at_most:
        raise ValueError("at_least must not be greater than at_most")


def parse_mtus(value: Any) -> tuple[int, int]:
    """Parse the MTUs of a link: ``9000`` for both ends, or ``[9000, 1500]`` for each end."""
    ends = tuple(value) if isinstance(value, list | tuple) else (value, value)
    if len(ends) != 2 or not all(isinstance(end, int) and not isinstance(end, bool) for end in ends):
        raise ValueError("expected a single MTU, or an MTU for each end of the link, such as [9000, 1500]")
    if not all(SMALLEST_MTU <= end <= LARGEST_MTU for end in ends):
        msg = f"the MTU must be between {SMALLEST_MTU} and {LARGEST_MTU}"
        raise ValueError(msg)
    return ends[0], ends[1]


def parse_count(value: Any) -> Any:
    """Parse a device count, which may be written as a division that is rounded up.

    For example, ``1000 / 47`` is the number of devices needed for 1000 items at up to 47 items per device.
    """
    if not isinstance(value, str) or "/" not in value:
        return value
    first, *dividers = (part.strip() for part in value.split("/"))
    if not all(re.fullmatch(r"[1-9][0-9]{0,9}", part, re.ASCII) for part in (first, *dividers)):
        msg = (
            f'"{value}" is not a valid count; use a number, or a division such as 1000 / 47, which is '
            "rounded up"
        )
        raise ValueError(msg)
    count = int(first)
    for divider in dividers:
        count = -(-count // int(divider))
    return count


def parse_address(value: Any) -> IPv4Address:
    """Parse an IPv4 address. Plain integers, which C accepts as addresses, are rejected."""
    try:
        return IPv4Address(str(value))
    except AddressValueError as error:
        msg = f'"{value}" is not an IPv4 address'
        raise ValueError(msg) from error


def parse_host_address(value: Any) -> IPv4Address:
    """Parse the IPv4 address of a node or router. IPv6 addresses belong under a separate key.

    An address with a prefix length is returned as an ``IPv4Interface``.
    """
    text, slash, length = str(value).partition("/")
    if ":" in text:
        parse_address6(value)
        msg = f'{value} is an IPv6 address; use "address6: {value}" instead'
        raise ValueError(msg)
    if not slash:
        return parse_address(value)
    address = parse_address(text)
    if not (length.isascii() and length.isdecimal() and SHORTEST_PREFIX <= int(length) <= _POINT_TO_POINT):
        msg = f'"{value}" has an unsupported prefix length; use /{SHORTEST_PREFIX} to /{_POINT_TO_POINT}'
        raise ValueError(msg)
    return IPv4Interface((address, int(length)))


def parse_any_address(value: Any) -> IPv4Address | IPv6Address:
    """Parse an IPv4 or IPv6 address. A value with a colon is treated as IPv6."""
    return parse_address6(value) if ":" in str(value) else parse_address(value)


def parse_any_addresses(value: Any) -> tuple[IPv4Address | IPv6Address, ...]:
    """Parse one address, a comma-separated string of addresses, or a list."""
    return tuple(parse_any_address(name) for name in parse_names(value))


def parse_mac(value: Any) -> str:
    """Parse a MAC address such as ``02:00:00:00:00:07`` and convert it to lower case."""
    text = str(value).lower()
    if re.fullmatch(r"[0-9a-f]{2}(:[0-9a-f]{2}){5}", text) is None:
        msg = f'"{value}" is not a MAC address; use the format 02:00:00:00:00:07'
        raise ValueError(msg)
    return text


def parse_group(value: Any) -> IPv4Address | IPv6Address:
    """Parse an IPv4 or IPv6 multicast group. A value with a colon is treated as IPv6."""
    if ":" in str(value):
        return parse_group6(value)
    address = parse_address(value)
    if not address.is_multicast:
        msg = f"{address} is not a multicast group; IPv4 groups range from 224.0.0.0 to 239.255.255.255"
        raise ValueError(msg)
    return address


def parse_subnet(value: Any) -> IPv4Network:
    """Parse a subnet such as ``10.77.0.0/16``. The host bits must be zero."""
    text = str(value)
    try:
        subnet = IPv4Network(text, strict=False)
    except ValueError as error:
        msg = f'"{text}" is not a subnet; use CIDR notation, such as 10.77.0.0/16'
        raise ValueError(msg) from error
    if "/" not in text or str(subnet.network_address) != text.partition("/")[0]:
        msg = f'"{text}" is not a subnet; did you mean {subnet.network_address}/{subnet.prefixlen or 16}?'
        raise ValueError(msg)
    if not SHORTEST_PREFIX <= subnet.prefixlen <= LONGEST_PREFIX:
        msg = f"{subnet} has an unsupported prefix length; use /{SHORTEST_PREFIX} to /{LONGEST_PREFIX}"
        raise ValueError(msg)
    if (
        subnet.is_multicast
        or subnet.is_reserved
        or subnet.is_loopback
        or subnet.network_address in _THIS_NETWORK
    ):
        msg = f"the subnet {subnet} contains no usable host addresses"
        raise ValueError(msg)
    return subnet


def parse_vlan(value: Any) -> int:
    """Parse a VLAN ID from 1 to 4094 (IEEE 802.1Q reserves 0 and 4095)."""
    text = str(value)
    if isinstance(value, bool) or not _VLAN.fullmatch(text) or int(text) > LAST_VLAN:
        msg = f'"{text}" is not a valid VLAN ID; use a number from 1 to {LAST_VLAN}'
        raise ValueError(msg)
    return int(text)


def split_vlan(name: str) -> tuple[str, str]:
    """Split a name such as ``sw1.20`` into the switch name and VLAN ID. The ID is "" if there is none.

    Names may contain dots (``sw.example.org``), so only a number after the last dot counts as a VLAN ID.
    """
    found = _IN_A_VLAN.fullmatch(name) if "." in name else None
    return (name, "") if found is None else (found["switch"], found["vlan"])


def parse_vlans(value: Any) -> Any:
    """Normalise VLANs to a mapping. ``[10, 20]`` means two VLANs without settings."""
    if isinstance(value, dict | list | tuple) and not value:
        raise ValueError('"vlans" is empty; list at least one VLAN or remove the key')
    if not isinstance(value, list | tuple):
        return value
    vlans = [str(parse_vlan(item)) for item in value]
    twice = next((vlan for vlan in vlans if vlans.count(vlan) > 1), None)
    if twice is not None:
        msg = f"VLAN {twice} is listed twice"
        raise ValueError(msg)
    return {vlan: {} for vlan in vlans}


def parse_expected_querier(value: Any) -> IPv4Address | str:
    """Parse an IPv4 address or ``none``."""
    try:
        return "none" if value == "none" else parse_address(value)
    except ValueError as error:
        msg = f'{error}; use the source address of the querier\'s queries, or "none"'
        raise ValueError(msg) from error


def parse_link(value: Any) -> tuple[str, ...]:
    """Parse a link, given as one name (a node, or a port such as sw1:p3) or as both of its ends."""
    cable = "expected a link, given as a node, a port (sw1:p3) or both of its ends ([sw1, sw2])"
    if isinstance(value, dict):
        raise ValueError(cable)
    names = parse_names(value)
    if not 1 <= len(names) <= 2:
        raise ValueError(cable)
    return names


def parse_pair(value: Any) -> tuple[str, ...]:
    """Parse the two ends of a link."""
    if isinstance(value, str):
        msg = (
            f'"{value}" is only one end of a link; specify both ends, as in [sw1, sw2], or [[sw1, sw2]] for '
            "a list with one link"
        )
        raise ValueError(msg)
    pair = value if isinstance(value, list | tuple) else ()
    if len(pair) != 2 or not all(isinstance(name, str) and name.strip() for name in pair):
        hint = f"; {PARTITION}" if any(isinstance(end, list) for end in pair) else ""
        raise ValueError(f"expected both ends of a link, such as [sw1, sw2]{hint}")
    return tuple(name.strip() for name in pair)


def parse_router_place(value: Any) -> Any:
    """Validate a router's ``on`` key, which must name a single switch or switch port.

    Unlike the ``on`` key of a definition for several nodes, this key does not accept a list.
    """
    if isinstance(value, list | tuple):
        raise ValueError(
            f"an interface connects to only one switch; specify a single switch, or define an interface "
            f'for each switch with "nics: {{eth0: {{on: {value[0] if value else "sw1"}}}, ...}}"'
        )
    return value


def parse_words(value: Any) -> Any:
    """Wrap a single keyword in a tuple, so that it is accepted wherever a list of keywords is expected.

    The keywords themselves are validated by the pydantic model.
    """
    return (value,) if isinstance(value, str) else value


def parse_names(value: Any) -> tuple[str, ...]:
    """Parse one name, a comma-separated string of names, or a list."""
    names = value.split(",") if isinstance(value, str) else value
    if not isinstance(names, list | tuple) or not all(isinstance(name, str) for name in names):
        raise ValueError("expected a name or a list of names")
    stripped = tuple(name.strip() for name in names)
    if not all(stripped):
        raise ValueError("a name must not be empty")
    return stripped


def parse_texts(value: Any) -> tuple[str, ...]:
    """Parse a string or a list of strings."""
    texts = [value] if isinstance(value, str) else value
    if not isinstance(texts, list | tuple) or not all(
        isinstance(text, str) and text.strip() for text in texts
    ):
        raise ValueError("expected a non-empty string or a list of non-empty strings")
    return tuple(text.strip() for text in texts)


def parse_host_selection(value: Any) -> tuple[str, ...]:
    """Parse a host list: ``all``, ``none``, ``n1``, ``[n1, n2]``, ``all but n3`` or ``all but n3, n4``."""
    if isinstance(value, str):
        words = value.strip()
        if words == "none":
            return ()
        if words == "all but" or words.startswith("all but "):
            return ("all", *(f"-{name}" for name in parse_names(words.removeprefix("all but"))))
    return parse_names(value)
