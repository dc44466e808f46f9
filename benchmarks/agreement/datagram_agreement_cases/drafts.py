"""The parts that all families of scenarios share."""

from collections.abc import Iterable
from typing import Any

DURATION_S = 420
"""A duration in which the default timeouts of queriers and memberships expire."""
GROUPS = {(4, False): "239.1.1.1", (4, True): "232.1.1.1", (6, False): "ff15::77", (6, True): "ff35::77"}
"""The group of a stream, by IP version and by whether the stream is source-specific."""

Section = dict[str, Any]
Pair = tuple[Section, Section]
"""The scenario of the model, and an equivalent scenario for the reference."""
TimedStep = tuple[int, Section]


def as_timeline(steps: Iterable[TimedStep]) -> list[Section]:
    """Sort the steps, and offset them from the datagrams, which are sent at whole seconds."""
    return [{"at": f"{at_s}.4s", **step} for at_s, step in sorted(steps, key=lambda step: step[0])]


def scenario(duration_s: int, network: Section, feed: Section, timeline: list[Section]) -> Section:
    """Return a scenario without expectations, whose only traffic is named ``feed``."""
    return {"duration": f"{duration_s}s", "network": network, "traffic": {"feed": feed}, "timeline": timeline}
