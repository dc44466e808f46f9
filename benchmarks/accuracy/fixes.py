"""Compare the fixes that `mcast fix` finds for the faults in scenarios/ with the fixes in the scenario files.

python -m benchmarks.accuracy.fixes [--only two-switches] [--within 60]

For each fault, the search must satisfy the delivery, cluster and tool expectations of a fix variant in the
same file. Each row shows the number of changes in the smallest fix found, the number of changes in the file's
own fix, the time until the model found the first fix, and the best fix. If every fix in a file requires a
link change, a host change or a timed action, no configuration change can resolve the fault, and the row shows
which of these is required.
"""

import argparse
import statistics
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path
from typing import Any

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.predict import predict
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.scenario.loader import LoadedVariant, files, load
from _mcast.scenario.model import VariantRole
from _mcast.scenario.source import Mapping, Node, Scalar, Sequence, duration, parse, put, to_data
from _mcast_site.search.fix.search import SearchResult, apply_changes, find_fixes

FOLDER = Path(__file__).parents[2] / "scenarios"
Place = tuple[str, ...]


class Remedy(StrEnum):
    """The kind of change that a fix variant makes."""

    CONFIGURATION = "configuration"
    CABLE = "a link change"
    HOST = "a host change"
    TIME = "a timed action"


NOT_CONFIGURED = {
    **dict.fromkeys(("impair", "repair", "silence", "restore", "link_up", "link_down"), Remedy.CABLE),
    **dict.fromkeys(("host", "port", "starts", "start"), Remedy.HOST),
    **dict.fromkeys(("start_querier", "stop_querier", "join", "leave", "restart_switch"), Remedy.TIME),
}
"""Scenario keys that do not correspond to a configuration command."""
SAID_OF_IT = frozenset(
    {"expect", "role", "about", "why", "scenario", "source", "symptom", "speed", "duration", "emulated"}
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Row:
    """A fault and its search result."""

    name: str
    remedy: Remedy
    changes: int
    found: SearchResult

    @property
    def is_healed(self) -> bool:
        """Whether the search found a fix with no more changes than the file's own fix."""
        return bool(self.found.fixes) and self.found.size <= self.changes

    def __str__(self) -> str:
        if not self.found.fixes:
            none = "none" if self.remedy is Remedy.CONFIGURATION else f"none: requires {self.remedy}"
            return f"{self.name:<72} -    {self.changes}         {none}"
        best = " and ".join(move.text for move in self.found.fixes[0].moves)
        return f"{self.name:<72} {self.found.size} of {self.changes} {self.found.first_s:>6.1f} s  {best}"


def row(name: str, fault: LoadedVariant, fixes: list[LoadedVariant], within_s: float) -> Row:
    """Search with the expectations of each fix variant in turn, until a search succeeds.

    Several variants are tried because expectations about one fix's own steps cannot be met without those
    steps.
    """
    differs = {fix.name: tuple(differing(to_data(fault.tree), to_data(fix.tree))) for fix in fixes}
    typed = [places for places in differs.values() if remedy(places) is Remedy.CONFIGURATION]
    others = [remedy(places) for places in differs.values()]
    for fix in fixes:
        found = find_fixes(fault, build(fault), expect=promises(fault, fix), within_s=within_s)
        if found.fixes:
            break
    return Row(
        name=name,
        remedy=Remedy.CONFIGURATION if typed else others[0],
        changes=min(map(len, typed or differs.values())),
        found=found,
    )


def differing(fault: Any, fix: Any, place: Place = ()) -> Iterator[Place]:
    """Yield the key paths at which the fix variant differs from the fault variant."""
    if isinstance(fault, dict) and isinstance(fix, dict):
        for key in dict.fromkeys((*fault, *fix)):
            if key not in SAID_OF_IT:
                yield from differing(fault.get(key), fix.get(key), (*place, str(key)))
    elif fault != fix and place == ("timeline",):
        steps = [
            step
            for step in (*(fault or ()), *(fix or ()))
            if (step in (fault or ())) != (step in (fix or ()))
        ]
        yield from dict.fromkeys(
            (*place, key) for step in steps for key in step if key not in {"at", "name", "forge"}
        )
    elif fault != fix:
        yield place


def remedy(places: tuple[Place, ...]) -> Remedy:
    """Classify the changes at the given key paths."""
    found = [kind for place in places for key, kind in NOT_CONFIGURED.items() if key in place]
    return found[0] if found else Remedy.CONFIGURATION


def promises(fault: LoadedVariant, fix: LoadedVariant) -> LoadedVariant:
    """Return the fix variant with only the expectations that any working fix would meet.

    Return the variant unchanged if it has no such expectations, or if the fault variant already meets them.
    """
    written = fix.tree.get("expect")
    assert isinstance(written, Sequence)
    works = tuple(anywhere(fix, expectation) for expectation in written.items if is_promise(expectation))
    kept = _expecting(fix, works)
    return fix if not works or _keeps(fault, kept) else kept


def _expecting(fix: LoadedVariant, expectations: tuple[Node, ...]) -> LoadedVariant:
    tree = put(fix.tree, ("expect",), Sequence(items=expectations, where=fix.tree.where))
    assert isinstance(tree, Mapping)
    return replace(fix, tree=tree)


def _keeps(fault: LoadedVariant, expect: LoadedVariant) -> bool:
    try:
        return predict(build(apply_changes(fault, (), expect))).outcome.status is Status.PASSED
    except HarnessError:  # the expectations refer to something that the fault variant lacks
        return False


def is_promise(expectation: Node) -> bool:
    """Return whether an expectation checks that something works, regardless of how it is achieved."""
    assert isinstance(expectation, Mapping)
    result = expectation.get("result")
    if expectation.get("deliver") is not None:
        return isinstance(result, Scalar) and result.text == "all"
    if expectation.get("silence") is not None:
        return expectation.get("at_most") is not None
    return any(expectation.get(key) is not None for key in ("cluster", "heals", "found", "reports"))


def anywhere(fix: LoadedVariant, expectation: Node) -> Node:
    """Convert a ``heals`` expectation that refers to a step of the fix into a ``deliver`` expectation.

    The new expectation starts at the recovery deadline, so it also applies to fixes without that step. Other
    expectations are returned unchanged.
    """
    data: Any = to_data(expectation)
    steps: Any = to_data(fix.tree.get("timeline") or Sequence(items=(), where=fix.tree.where))
    begins = next((step["at"] for step in steps if data.get("after") == step.get("name", "")), None)
    if data.get("heals") is None or begins is None:
        return expectation
    healed_s = duration.parse(begins) + duration.parse(data["within"])
    return parse(f"{{deliver: {data['heals']}, from: {healed_s:g}s, result: all}}", fix.file)


def summary(rows: list[Row]) -> Iterator[str]:
    """Yield the summary lines for all rows."""
    configurable = [result for result in rows if result.found.fixes or result.remedy is Remedy.CONFIGURATION]
    others = Counter(result.remedy for result in rows if result not in configurable)
    times = [result.found.first_s for result in rows if result.found.first_s is not None]
    if times:
        yield f"time to first fix: median {statistics.median(times):.2f} s, worst {max(times):.1f} s"
    fixed_count = sum(result.is_healed for result in configurable)
    rest = ", ".join(f"{kind} ({count})" for kind, count in others.items())
    yield f"{fixed_count} of {len(configurable)} faults fixed with no more changes than the scenario's fix"
    if rest:
        yield f"{others.total()} other faults cannot be fixed by configuration and require: {rest}"


def large(switches: int, nodes: int, traffic: str, expected: str, within_s: float) -> str:
    """Search for a fix in a network of the given size without a querier, and return a timing summary."""
    leaves = ", ".join(f"sw{number + 1}" for number in range(switches))
    text = f"""\
scenario: no querier
source: benchmark
speed: 100
duration: 600s
network:
  switches: {{sw: {{count: {switches}, profile: cisco-catalyst, vlans: {{44: {{}}}}}}}}
  nodes: {{n: {{count: {nodes}, on: [{leaves}], vlan: 44}}}}
  links: star
traffic: {{{traffic}}}
expect: [{{{expected}}}]
"""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "large.scenario.yaml"
        path.write_text(text, encoding="utf-8")
        (variant,) = load(path).variants
    began_s = time.monotonic()
    found = find_fixes(variant, build(variant), within_s=within_s)
    first = "none" if found.first_s is None else f"{found.first_s:.1f} s"
    all_s = time.monotonic() - began_s
    size = f"{switches} switches, {nodes} nodes"
    return f"{size}: time to first fix: {first}; evaluated {found.judged} candidates in {all_s:.1f} s"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--only", default="", help="run only files whose path contains this text")
    parser.add_argument("--within", type=float, default=60.0, help="time limit per search, in seconds")
    arguments, _ = parser.parse_known_args()
    rows: list[Row] = []
    for file in files((FOLDER,)):
        if arguments.only not in str(file):
            continue
        variants = load(file).variants
        fixes = [variant for variant in variants if variant.role is VariantRole.FIX]
        for fault in (variant for variant in variants if variant.role is VariantRole.FAULT):
            name = f"{file.parent.name}/{file.name.removesuffix('.scenario.yaml')}::{fault.name}"
            rows.append(row(name, fault, fixes, arguments.within))
            print(rows[-1], flush=True)
    for line in summary(rows) if rows else ():
        print(line)
    if not arguments.only:
        ring = (
            "ring: {corosync: all, cluster_name: pve}",
            "cluster: ring, at: 600s, ring: whole, since: 60s, new_rings: 0",
        )
        stream = "totem: {group: 239.192.3.20}", "deliver: totem, result: all"
        print(large(2, 8, *ring, arguments.within))
        print(large(20, 200, *stream, arguments.within))


if __name__ == "__main__":
    main()
