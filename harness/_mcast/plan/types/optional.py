"""Optional plan fields, which are serialised only if they differ from their default values.

Adding such a field does not change the serialised plans of scenarios that do not use the field.
"""

from dataclasses import field, fields
from functools import cache
from typing import Any

_OPTIONAL = "optional"


def optional[Value](default: Value) -> Value:
    """Declare a dataclass field that is left out of JSON while it has its default value."""
    return field(default=default, metadata={_OPTIONAL: True})


@cache
def optional_defaults(kind: type) -> tuple[tuple[str, Any], ...]:
    """Return the name and default value of each optional field of a dataclass."""
    return tuple((item.name, item.default) for item in fields(kind) if _OPTIONAL in item.metadata)
