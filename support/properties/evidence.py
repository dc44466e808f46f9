"""More consistent evidence never removes a scenario, and never demotes the right cause or fix.

Each subset of a case's files is diagnosed, and compared with the subsets that lack one kind of file.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import combinations
from pathlib import Path

from _mcast_site.case.regression import NoScenarioError
from multicast_harness import diagnose_case
from support.sites.pasted_sessions import write
from support.sites.symptom_sites import Evidence, Fault, loose_files

FIRST, PROBABLE, FIX, VERIFIED, SCENARIO = "first cause", "probable", "fix", "verified fix", "scenario"
Subset = frozenset[str]


@dataclass(frozen=True)
class KnownCase:
    """A fault, the keys of the causes that describe it, and a word that only its right fixes contain."""

    fault: Fault
    causes: tuple[str, ...]
    fix: str

    @property
    def files(self) -> dict[str, dict[str, str]]:
        """The files of the case, grouped by their kind."""
        return loose_files(Evidence(self.fault, starved=self.fault.node or 1))


_QUERIER = ("snooping-without-querier", "querier-in-other-vlan")
KNOWN_CASES = {
    "no-querier": KnownCase(Fault("no-querier"), _QUERIER, "querier"),
    "querier-in-other-vlan": KnownCase(Fault("querier-in-other-vlan"), _QUERIER, "querier"),
    "igmp-dropped": KnownCase(Fault("igmp-dropped", 1), ("host-firewall-igmp",), "IGMP"),
    "multicast-dropped": KnownCase(
        Fault("multicast-in-dropped", 1), ("host-firewall-multicast",), "multicast"
    ),
    "wrong-vlan": KnownCase(Fault("wrong-vlan", 3), ("vlan-mismatch",), "VLAN"),
    "provider": KnownCase(Fault("provider"), ("all-multicast-filtered",), "unicast"),
}


def subsets(kinds: Iterable[str]) -> Iterator[Subset]:
    """Yield each subset that is not empty, starting with the smallest."""
    kinds = list(kinds)
    for size in range(1, len(kinds) + 1):
        yield from map(frozenset, combinations(kinds, size))


def achievements(known: KnownCase, subset: Subset, folder: Path) -> frozenset[str]:
    """Diagnose some kinds of a case's files, and return what is right. A scenario needs the right cause."""
    folder /= "-".join(sorted(subset))
    for kind in subset:
        write(folder, known.files[kind])
    case = diagnose_case(folder, lab=False, within_s=600)
    causes, fix = case.report.causes, case.report.fix
    if not causes or causes[0].key not in known.causes:
        return frozenset()
    has_fix = fix is not None and known.fix in fix.text
    results = {FIRST: True, PROBABLE: causes[0].certainty == PROBABLE, FIX: has_fix}
    results[VERIFIED] = has_fix and fix.is_verified
    try:
        results[SCENARIO] = bool(case.as_scenario(shrink=False))
    except NoScenarioError:
        results[SCENARIO] = False
    return frozenset(name for name, is_achieved in results.items() if is_achieved)


def violations(results: Mapping[Subset, frozenset[str]]) -> Iterator[str]:
    """Yield each achievement that a subset loses when one kind of file is added."""
    for subset, achieved in results.items():
        for kind in sorted(subset):
            smaller = subset - {kind}
            if lost := results.get(smaller, frozenset()) - achieved:
                yield f"adding {kind} to {' + '.join(sorted(smaller))} loses: {', '.join(sorted(lost))}"
