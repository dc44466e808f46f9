"""Derive a case from a seed."""

from dataclasses import dataclass
from random import Random

from benchmarks.accuracy.diagnosis_cases.faults import KINDS, Kind
from benchmarks.accuracy.diagnosis_cases.sites import Needs, Site, generate_site

_PATTERN = "FFFHFFFHFFFFH"
"""The order of faulty and healthy labs. Any 130 consecutive seeds give 100 faulty and 30 healthy labs."""
_MAINTENANCE = ("", "reboot", "restart", "", "rolling-reboot")


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    seed: int
    site: Site
    kind: Kind | None
    """The fault, or None for a healthy lab."""
    when: str
    maintenance: str
    """The planned work that is done once the cluster has formed, before any fault."""
    node: int
    link: int


def generate(seed: int) -> Case:
    random = Random(seed)
    rounds, position = divmod(seed, len(_PATTERN))
    letter = _PATTERN[position]
    index = rounds * _PATTERN.count(letter) + _PATTERN[:position].count(letter)
    kind = KINDS[index % len(KINDS)] if letter == "F" else None
    site = generate_site(random, kind.needs if kind else Needs())
    when = random.choice(kind.times) if kind else ""
    if kind is None:
        maintenance = _MAINTENANCE[index % len(_MAINTENANCE)]
    else:
        maintenance = (
            random.choice(("restart", "reboot")) if when == "after" and random.random() < 0.2 else ""
        )
    node, link = random.randrange(len(site.nodes)), random.randrange(site.links)
    return Case(seed=seed, site=site, kind=kind, when=when, maintenance=maintenance, node=node, link=link)
