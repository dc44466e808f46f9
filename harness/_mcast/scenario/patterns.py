"""Named traffic patterns with the default group, port, rate and TTL of known clusters and devices."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Literal

from pydantic import Field, model_validator

from .source import closest
from .strict import Strict

PatternName = Literal[
    "aes67",
    "artemis",
    "dante",
    "dds",
    "hazelcast",
    "ignite",
    "infinispan",
    "keepalived",
    "keycloak",
    "mdns",
    "mod-cluster",
    "oracle-rac",
    "ros2",
    "vxlan",
    "wildfly",
    "wildfly-mping",
]
Shape = Literal["stream", "discovery"]


@dataclass(frozen=True, slots=True, kw_only=True)
class Pattern:
    """A named traffic pattern: a traffic type and default values for its scenario keys.

    ``asked`` maps each key that the user must supply to the error message shown if the key is missing.
    """

    shape: Shape
    keys: Mapping[str, Any]
    asked: Mapping[str, str]


def _stream(**keys: Any) -> Pattern:
    return Pattern(shape="stream", keys=keys, asked={})


def _single_sender(**keys: Any) -> Pattern:
    """Return a traffic pattern with a single sender, such as a clock, a microphone or a master device."""
    return Pattern(
        shape="stream",
        keys=keys,
        asked={
            "senders": (
                'this pattern has a single sender, which is not specified; add a key such as "senders: n1"'
            )
        },
    )


def _discovery(**keys: Any) -> Pattern:
    return Pattern(shape="discovery", keys=keys, asked={})


_DDS = _discovery(group="239.255.0.1", port=7400, interval="3s")
_JGROUPS = _stream(group="239.6.7.8", port=46655, ttl=2, rate="0.5/s")

PATTERNS: Mapping[PatternName, Pattern] = {
    "aes67": Pattern(
        shape="stream",
        keys={"port": 5004, "rate": "1000/s", "size": 300},
        asked={
            "group": 'AES67 has no default group; add a key such as "group: 239.69.0.1"',
            "senders": (
                'this pattern has a single sender, which is not specified; add a key such as "senders: n1"'
            ),
        },
    ),
    "artemis": _stream(group="231.7.7.7", port=9876, rate="0.5/s"),
    "dante": _single_sender(group="224.0.1.129", port=319, rate="4/s"),
    "dds": _DDS,
    "hazelcast": _discovery(group="224.2.2.3", port=54327, ttl=32, interval="125ms", count=16),
    "ignite": _discovery(group="228.1.2.4", port=47400, interval="500ms", count=2),
    "infinispan": _JGROUPS,
    "keepalived": _single_sender(group="224.0.0.18", ttl=255, rate="1/s"),
    "keycloak": _JGROUPS,
    "mdns": _discovery(group="224.0.0.251", port=5353, ttl=255, interval="250ms", count=3),
    "mod-cluster": _single_sender(group="224.0.1.105", port=23364, rate="0.1/s"),
    "oracle-rac": _discovery(group="230.0.1.0", port=42424, interval="1s", count=10),
    "ros2": _DDS,
    "vxlan": Pattern(
        shape="discovery",
        keys={"port": 4789, "interval": "1s", "count": 3},
        asked={"group": 'VXLAN has no default group; add a key such as "group: 239.1.1.1"'},
    ),
    "wildfly": _stream(group="230.0.0.4", port=45688, ttl=2, rate="0.5/s"),
    "wildfly-mping": _discovery(group="230.0.0.4", port=45700, ttl=2, interval="1s", count=3),
}


def shape_of(written: Mapping[str, Any]) -> Shape | None:
    """Return the traffic type of the named pattern that a traffic definition uses.

    Return None if the definition does not name a known pattern.
    """
    found = _pattern(written)
    return None if found is None else found.shape


def _pattern(written: Mapping[str, Any]) -> Pattern | None:
    name = written.get("pattern")
    return next((pattern for known, pattern in PATTERNS.items() if known == name), None)


class Patterned(Strict):
    """A traffic definition whose omitted keys can be filled in from a named traffic pattern."""

    pattern: PatternName | None = Field(
        None,
        description=(
            "The application whose traffic pattern to use. The pattern supplies defaults for the keys "
            "that you omit."
        ),
    )

    @model_validator(mode="before")
    @classmethod
    def _fill_in(cls, value: Any) -> Any:
        """Fill in omitted keys from the pattern."""
        if not isinstance(value, dict) or value.get("pattern") is None:
            return value
        found = _pattern(value)
        if found is None:
            name = value["pattern"]
            hint = closest(name, PATTERNS) if isinstance(name, str) else ""
            raise ValueError(f'unknown pattern "{name}"; available: {", ".join(PATTERNS)}{hint}')
        for key, message in found.asked.items():
            if key not in value:
                raise ValueError(message)
        return {**found.keys, **value}
