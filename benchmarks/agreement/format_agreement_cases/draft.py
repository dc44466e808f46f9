"""A scenario under construction, and the helpers that draw its values."""

import copy
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

from support.scenarios.random_networks.drawn import likely, some

Section = dict[str, Any]
Choices = Mapping[str, Sequence[Any]]
"""The values from which each key is drawn."""

GROUP, GROUP6 = "239.192.1.1", "ff15::1:1"
PORT = 5405
ON_OFF = ("on", "off")
STEP_GAP_S = 10
"""The minimum time between an added step and any other step, the start or the end."""


@dataclass(slots=True, kw_only=True)
class Draft:
    """The sections of a scenario, and the names that later stages of the generator may use."""

    rng: Random
    network: Section
    hosts: list[str]
    """The nodes that exchange traffic."""
    links: list[list[str]]
    """The two ends of each link that may get a fault."""
    duration_s: float = 45
    has_ipv6: bool = False
    ttl: int = 1
    """The TTL that multicast needs to reach all hosts."""
    traffic: Section = field(default_factory=dict)
    timeline: list[Section] = field(default_factory=list)
    expect: list[Section] = field(default_factory=list)
    event_times_s: list[float] = field(default_factory=list)
    """The times of changes that are not steps, such as a late start."""

    @property
    def group(self) -> str:
        """Return the group of the main traffic, which filters and static entries also name."""
        return GROUP6 if self.has_ipv6 else GROUP

    @property
    def change_times_s(self) -> list[float]:
        """Return the start, the time of each change and the end, in order."""
        steps_s = [float(step["at"].removesuffix("s")) for step in self.timeline]
        return sorted({0, *steps_s, *self.event_times_s, self.duration_s})

    def likely(self, share: float) -> bool:
        return likely(self.rng, share)

    def pick(self, choices: Choices, share: float = 0.3) -> Section:
        return pick(self.rng, choices, share)

    def any_host(self) -> str:
        return self.rng.choice(self.hosts)

    def some_hosts(self, least: int = 1) -> list[str]:
        return some(self.rng, self.hosts, least, len(self.hosts))

    def any_switch(self) -> str:
        return self.rng.choice(list(self.network["switches"]))

    def reserve_time(self, after_s: float = 0) -> float:
        """Return a time that is far from all other changes. Extend the scenario if it has no such time."""
        taken_s = self.change_times_s
        at_s = round(after_s) + STEP_GAP_S + self.rng.randrange(4) + 0.3
        while any(abs(at_s - other_s) < STEP_GAP_S for other_s in taken_s[:-1]):
            at_s += 1
        at_s = round(at_s, 1)
        self.duration_s = max(self.duration_s, round(at_s) + STEP_GAP_S)
        self.event_times_s.append(at_s)
        return at_s

    def add_steps(self, *steps: Section) -> None:
        """Add steps to the timeline, in the given order."""
        at_s = 0.0
        for step in steps:
            at_s = self.reserve_time(at_s)
            self.timeline.append({"at": f"{at_s}s", **step})


def pick(rng: Random, choices: Choices, share: float = 0.3) -> Section:
    """Include each key with the probability ``share``, and draw its value."""
    section = {}
    for key, values in choices.items():
        if likely(rng, share):
            section[key] = copy.deepcopy(rng.choice(values))
    return section
