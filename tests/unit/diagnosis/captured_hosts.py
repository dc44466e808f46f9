"""Captured output of three hosts, and edits that add faults to it."""

from dataclasses import replace
from pathlib import Path

from _mcast_site.facts import hosts as h
from _mcast_site.facts.cluster import ClusterLink
from _mcast_site.facts.host_multicast import KernelSetting
from _mcast_site.facts.observation import Place
from _mcast_site.ingest.outputs.read import read

READINGS = [
    read(path.read_text(encoding="utf-8"), path.name)
    for path in sorted((Path(__file__).parent / "captured").glob("n?.txt"))
]
HEALTHY = tuple(fact for reading in READINGS for fact in reading.facts)
AT = Place(source="added", line=1)


def change(kind, select, **values):
    """Change the facts of n2 that have the type and the attributes of ``select``."""

    def apply(facts):
        chosen = [
            fact
            for fact in facts
            if isinstance(fact, kind)
            and all(getattr(fact, key) == value for key, value in ({"where": "n2"} | select).items())
        ]
        assert chosen
        return [replace(fact, **values) if fact in chosen else fact for fact in facts]

    return apply


def add(*added):
    return lambda facts: [*facts, *(replace(fact, where="n2", at=AT) for fact in added)]


def paste(text):
    return lambda facts: [*facts, *read(f"root@n2:~# {text}\n").facts]


def route(**values):
    return add(h.RouteTable(routes=(h.Route(**values),)))


def cut(number):
    """Disconnect n2 from the other nodes on one link."""

    def update(fact):
        if isinstance(fact, ClusterLink) and fact.link == number:
            return replace(fact, lost=("1", "3") if fact.where == "n2" else ("2",))
        if isinstance(fact, h.KnetLink) and fact.link == number and (fact.where == "n2" or fact.peer == "2"):
            return replace(fact, connected=False)
        return fact

    return lambda facts: list(map(update, facts))


DETOUR = route(destination="10.78.0.0/25", interfaces=("vmbr0.20",))
STRICT = add(KernelSetting(name="rp_filter", value=1, interface="all"))
