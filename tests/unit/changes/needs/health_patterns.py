"""A short notation for health patterns, and a stand-in for the evidence of a site.

"-link 13/0" means that link 0 between n1 and n3 fails, and "ring" that the ring is healthy.
"""

from collections.abc import Iterable
from types import SimpleNamespace

from _mcast_site.changes.needs.evidence import SiteEvidence
from _mcast_site.facts.hosts import Neighbour
from _mcast_site.health.comparison import Aspect, HealthPattern, Property
from _mcast_site.health.symptom import Symptom, View


def names(numbers: str) -> tuple[str, ...]:
    """Return the nodes with the given digits."""
    return tuple(f"n{number}" for number in numbers)


def pattern(text: str) -> HealthPattern:
    """Parse a comma-separated list of properties."""
    holds = {}
    for item in filter(None, text.split(", ")):
        aspect, _, place = item.removeprefix("-").partition(" ")
        nodes, _, link = place.partition("/")
        holds[Property(Aspect(aspect), names(nodes), int(link) if link else None)] = item[0] != "-"
    return HealthPattern(holds=holds)


def format_properties(keys: Iterable[Property]) -> str:
    """Format distinct properties in alphabetical order."""
    texts = set()
    for key in keys:
        link = "" if key.link is None else f"/{key.link}"
        texts.add(f"{key.aspect} {''.join(node[1] for node in key.nodes)}{link}".strip())
    return ", ".join(sorted(texts))


def views(rings: str) -> dict[str, View]:
    """Return the views of nodes in rings such as "12 3". A ring with two nodes has quorum."""
    found = {}
    for ring in rings.split():
        view = View(members=frozenset(names(ring)), count=len(ring), is_quorate=len(ring) > 1)
        found |= dict.fromkeys(names(ring), view)
    return found


def neighbour(node: int, state: str) -> Neighbour:
    """Return the entry of n1 for the first address of a node."""
    mac = "" if state in {"FAILED", "INCOMPLETE"} else "02:00:00:00:00:01"
    return Neighbour(where="n1", address=f"10.0.10.1{node}", interface="eno1", state=state, mac=mac)


def evidence(rings: str = "", neighbours=(), incidents=(), **symptom) -> SiteEvidence:
    """Return evidence with the given views, neighbour entries, incidents and further symptoms."""
    facts = SimpleNamespace(
        all=lambda _: list(neighbours),
        traffic=SimpleNamespace(name_of=str),
        timeline=SimpleNamespace(incidents=incidents),
        has_symptoms=True,
    )
    return SiteEvidence(facts=facts, symptom=Symptom(size=3, views=views(rings), **symptom), interfaces=())
