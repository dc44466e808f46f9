"""The storm control setting: ``500/s``, ``{p3: 500/s}`` or off. A rate of ``0/s`` blocks all multicast."""

import re
from typing import Annotated, Any

from pydantic import BeforeValidator, TypeAdapter, WithJsonSchema

from .fields import Rate
from .values import parse_rate

EVERY_PORT = "all"
_MAX_LIMIT_PER_S = 10**9
"""One packet per nanosecond, which is the resolution of the kernel's rate limit."""
_RATE = TypeAdapter(Rate).json_schema()


def parse_storm_control(value: Any) -> Any:
    """Normalise a storm control setting to a mapping from port name to rate.

    A single rate applies to all ports.
    """
    if isinstance(value, dict):
        return value
    return {} if value in ("off", False) else {EVERY_PORT: value}


def _parse_limit(value: Any) -> float:
    is_zero = re.fullmatch(r"0+(\.0+)?\s*/\s*(ms|s|m|h)", str(value))
    return 0.0 if is_zero else parse_rate(value, _MAX_LIMIT_PER_S)


StormControl = Annotated[
    dict[str, Annotated[float, BeforeValidator(_parse_limit)]],
    BeforeValidator(parse_storm_control),
    WithJsonSchema({"anyOf": [_RATE, {"enum": ["off"]}, {"type": "object", "additionalProperties": _RATE}]}),
]
"""The storm control limits in multicast packets per second, keyed by port name or ``all``."""
