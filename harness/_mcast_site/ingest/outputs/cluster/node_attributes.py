"""Evaluate Pacemaker's node attributes, which appear both in its status and in its logs."""

import re

_NORMAL_VALUES = tuple(
    (re.compile(name, re.IGNORECASE), re.compile(value, re.IGNORECASE))
    for name, value in (
        (r"master-.+", r"\+?(?:\d+|INFINITY)"),
        (r"(?:.*[_-])?ping(?:d|gw)?(?:[_-].*)?|ethmonitor-.+", r"[1-9]\d*"),
        (r"#health.*", r"green|\d+"),
        (
            r".*[_-](?:status|state)",
            (
                r"PRI|LATEST|(?:HS:|STREAMING\|)(?:a?sync|potential|quorum)|PROMOTED|DEMOTED|PRIM|SOK"
                r"|ok|up|online|active|running"
            ),
        ),
    )
)
"""The names of the attributes in which resource agents store a state, and their values on a healthy node."""
_FAILURE = re.compile(r"-INFINITY|S?FAIL(?:ED)?|ERROR|DISCONNECT(?:ED)?", re.IGNORECASE)


def is_normal_attribute(name: str, value: str) -> bool | None:
    """Return whether a node attribute has a normal value. Return None if its meaning is unknown."""
    for names, values in _NORMAL_VALUES:
        if names.fullmatch(name):
            return values.fullmatch(value) is not None
    return False if _FAILURE.fullmatch(value) else None
