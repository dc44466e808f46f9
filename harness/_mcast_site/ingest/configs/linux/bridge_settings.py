"""Kernel settings of Linux bridges and bridge ports, as named by sysfs, iproute2 and other tools.

The names differ only in their prefix: sysfs uses ``multicast_querier``, iproute2 ``mcast_querier`` and
NetworkManager ``multicast-querier`` (ip-link(8), bridge(8), nm-settings(5)). The kernel measures intervals in
hundredths of a second.
"""

from collections.abc import Callable, Mapping

from _mcast_site.model.devices import Settings, Value
from _mcast_site.model.host_settings.table import BRIDGE_OPTIONS, PORT_OPTIONS, Option, ValueType

_YES = frozenset({"1", "yes", "on", "true", "enabled", "enable"})
_NO = frozenset({"0", "no", "off", "false", "disabled", "disable"})
_ROUTER = {
    **dict.fromkeys(("0", "no", "off", "false", "disabled", "disable", "never"), "disabled"),
    **dict.fromkeys(("1", "auto", "automatic", "query", "learn"), "auto"),
    **dict.fromkeys(("2", "yes", "on", "true", "enabled", "enable", "permanent"), "permanent"),
    **dict.fromkeys(("3", "temporary"), "temporary"),
}


def parse_boolean(text: str) -> bool | None:
    """Parse a boolean such as ``yes`` or ``off``. Return None if the text is not a boolean."""
    word = text.lower()
    return True if word in _YES else False if word in _NO else None


def parse_unsigned(text: str) -> int | None:
    """Parse an unsigned integer. Return None if the text is invalid."""
    return int(text) if text.isascii() and text.isdigit() and len(text) < 12 else None


def parse_centiseconds(text: str) -> Value | None:
    """Convert hundredths of a second to seconds. Return None if the text is invalid."""
    number = parse_unsigned(text)
    if number is None:
        return None
    return number // 100 if number % 100 == 0 else number / 100


def _router(text: str) -> Value | None:
    return _ROUTER.get(text.lower())


_Parser = Callable[[str], Value | None]
_PARSERS: dict[ValueType, _Parser] = {
    ValueType.FLAG: parse_boolean,
    ValueType.NUMBER: parse_unsigned,
    ValueType.SECONDS: parse_centiseconds,
    ValueType.CHOICE: _router,
}


def _by_kernel_name(table: Mapping[str, Option]) -> dict[str, tuple[str, _Parser]]:
    return {row.keyword.removeprefix("mcast_"): (key, _PARSERS[row.type]) for key, row in table.items()}


_BRIDGE = _by_kernel_name(BRIDGE_OPTIONS)
_PORT = _by_kernel_name(PORT_OPTIONS)
_PORT |= {"fastleave": _PORT["fast_leave"], "max_groups": ("max_groups", parse_unsigned)}
_IDLE = frozenset({"hash_elasticity", "stats_enabled", "stats"})


def parse_bridge_setting(settings: Settings, name: str, value: str, *, in_seconds: bool = False) -> bool:
    """Store a bridge setting. Return False if the name or the value is not recognised."""
    return _take(_BRIDGE, settings, name, value, in_seconds=in_seconds)


def parse_port_setting(settings: Settings, name: str, value: str) -> bool:
    """Store a bridge port setting. Return False if the name or the value is not recognised."""
    return _take(_PORT, settings, name, value)


def _take(
    known: dict[str, tuple[str, _Parser]],
    settings: Settings,
    name: str,
    value: str,
    *,
    in_seconds: bool = False,
) -> bool:
    name = name.lower().replace("-", "_").removeprefix("multicast_").removeprefix("mcast_")
    if name in _IDLE:
        return True
    if name not in known:
        return False
    called, read = known[name]
    found = parse_unsigned(value) if in_seconds and read is parse_centiseconds else read(value)
    if found is None:
        return False
    settings[called] = found
    return True
