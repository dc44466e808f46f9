"""Spoil every bundled fix mechanically, and check that no spoiled fix passes strict mode.

python -m benchmarks.accuracy.spoiled_fixes [--sample N] [--seed N]

A spoiled fix keeps the expectations of a bundled fix, but its change is an unused IPv6 subnet. It is written
with its fault in each of these forms that applies, both alone and beside an unrelated fault that isolates a
node:

  irrelevant       The fix contains the whole fault.
  no-step          The fix lacks the steps of the fault.
  removed-step     The fix has "fixes", and removes the steps with "timeline: null".
  no-setting       The fix lacks the settings that the fault variant adds to the base.
  no-receiver      The fix removes the failing nodes from its traffic.
  short            The fix stops checking before the first loss.

The model evaluates each file. A spoiled fix "escapes" if it passes without a warning about its control. Other
assumptions are ignored, although they would withhold a strict pass too. The opposite error is measured on the
bundled fixes themselves, each of which should be proved.
"""

import argparse
import random
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from copy import deepcopy
from pathlib import Path
from typing import Any

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.runner.outcome import Outcome
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.resolve.names import ErrorCollector
from _mcast.plan.resolve.times import TimeResolver
from _mcast.scenario.fields import Moment
from _mcast.scenario.loader import LoadedVariant, files, load
from _mcast.scenario.source import read, to_data
from _mcast.scenario.values import parse_time
from _mcast.testing.scenario_data import dump_scenario
from multicast_harness import predict

Data = dict[str, Any]
SCENARIOS = Path(__file__).parents[2] / "scenarios"
ESCAPED = "escaped"
_RESULTS = ("invalid", "fails itself", "control fails it", "unverified", ESCAPED)
_IRRELEVANT = {"subnet6": "fd00:5:5::/64"}
_CONTROL_WARNINGS = {"unproved-fix", "unevaluated-control"}
_TIME_KEYS = {"at", "since", "from", "after", "until", "between", "last"}
_SETTINGS = ("topology", "network", "traffic")
_NODE_LISTS = ("mesh", "omping", "corosync", "discovery")


def bundled_fixes() -> list[LoadedVariant]:
    """Return every fix variant of the bundled scenarios."""
    fixes = []
    for file in files([SCENARIOS]):
        fixes += [variant for variant in load(file).variants if variant.role == "fix"]
    return fixes


def spoil(fix: LoadedVariant, fault: LoadedVariant, folder: Path) -> Iterator[tuple[str, str]]:
    """Yield the form and the result of each spoiled version of a fix."""
    site = _data(fault)
    shown = {"role": "fault", "expect": site.pop("expect")}
    for key in ("role", "about", "accept"):
        site.pop(key, None)
    site["duration"] = f"{max(build(fix).duration_s, build(fault).duration_s)}s"
    spoiled = {"role": "fix", "network": _IRRELEVANT, "expect": _expectations(fix)}
    result, outcome = _evaluate(folder, site, {"fault": shown, "spoiled": spoiled})
    yield "irrelevant", result
    if outcome is None:
        return
    for form, base, variants in _hidden_faults(fault, site, shown, spoiled, outcome):
        result, passing = _evaluate(folder, base, variants)
        yield form, result
        if passing is not None and result != "fails itself":
            step = {"at": "0.1s", "partition": _checked_node(passing)}
            unrelated = {"role": "fault", "timeline": [step], "expect": spoiled["expect"]}
            yield f"{form} + unrelated", _evaluate(folder, base, {"unrelated": unrelated, **variants})[0]


def _hidden_faults(
    fault: LoadedVariant, site: Data, shown: Data, spoiled: Data, failed: Outcome
) -> Iterator[tuple[str, Data, Data]]:
    """Yield the form, the base and the variants of each file whose fix can pass, although it is useless."""
    if steps := site.get("timeline"):
        base = {key: value for key, value in site.items() if key != "timeline"}
        with_steps = {**shown, "timeline": steps}
        yield "no-step", base, {"fault": with_steps, "spoiled": spoiled}
        removed = {**spoiled, "fixes": "fault", "timeline": None}
        yield "removed-step", base, {"fault": with_steps, "spoiled": removed}
    original: Any = to_data(read(fault.file))
    own = {key: value for key, value in original["variants"][fault.name].items() if key in _SETTINGS}
    if own:
        base = {key: value for key, value in site.items() if key not in _SETTINGS}
        base |= {key: original[key] for key in _SETTINGS if key in original}
        yield "no-setting", base, {"fault": {**shown, **own}, "spoiled": spoiled}
    if traffic := _without_failing_nodes(site["traffic"], failed):
        yield "no-receiver", site, {"fault": shown, "spoiled": {**spoiled, "traffic": traffic}}
    first_loss_s = min((item.first_wrong.at_s for item in failed.verdicts if item.first_wrong), default=0.0)
    if first_loss_s > 10 and (short := _ending_at(spoiled["expect"], first_loss_s - 5)):
        yield "short", site, {"fault": shown, "spoiled": {**spoiled, "expect": short}}


def _without_failing_nodes(traffic: Data, failed: Outcome) -> Data:
    """Return the changes that remove the failing receivers from all traffic. They can be empty."""
    failing = set()
    for verdict in failed.verdicts:
        if verdict.matrix is not None:
            failing.update(receiver for _, receiver in verdict.matrix.wrong)
        elif verdict.first_wrong is not None:
            failing.add(verdict.first_wrong.receiver)
    nodes = {stream.name: stream.receivers for stream in failed.plan.streams}
    nodes |= {tool.name: tool.hosts for tool in failed.plan.tools}
    changes = {}
    for name, entry in traffic.items():
        remaining = [node for node in nodes.get(name, ()) if node not in failing]
        if 0 < len(remaining) < len(nodes.get(name, ())):
            changes[name] = {next((key for key in _NODE_LISTS if key in entry), "receivers"): remaining}
    return changes


def _ending_at(expectations: list[Data], end_s: float) -> list[Data]:
    """Return an expectation of health until the given time for each stream or cluster that is checked."""
    short = []
    for expectation in expectations:
        if name := expectation.get("deliver") or expectation.get("heals"):
            short.append({"deliver": name, "until": f"{end_s:.3f}s", "result": "all"})
        elif name := expectation.get("cluster"):
            short.append({"cluster": name, "at": f"{end_s:.3f}s", "ring": "whole"})
    return short


def _checked_node(outcome: Outcome) -> str:
    plan = outcome.plan
    for verdict in outcome.verdicts:
        if verdict.matrix is not None:
            return verdict.matrix.receivers[0]
    return plan.tools[0].hosts[0] if plan.tools else plan.nodes[0].name


def _data(variant: LoadedVariant) -> Data:
    data = to_data(variant.written)
    assert isinstance(data, dict)
    return deepcopy(data)


def _expectations(fix: LoadedVariant) -> list[Data]:
    """Return the expectations of a fix with absolute times, because a spoiled fix lacks its steps."""
    times = TimeResolver(fix.scenario.timeline, ErrorCollector(fix))

    def absolute(value: Any) -> Any:
        if isinstance(value, list):
            return [absolute(item) for item in value]
        return f"{times.at_s(Moment.model_validate(parse_time(value)), ())}s"

    expectations: list[Data] = _data(fix)["expect"]
    for expectation in expectations:
        for key in _TIME_KEYS.intersection(expectation):
            expectation[key] = absolute(expectation[key])
    return expectations


def _evaluate(folder: Path, base: Data, variants: Data) -> tuple[str, Outcome | None]:
    """Predict the variant "spoiled". Return its result and, unless it is invalid, its outcome."""
    file = folder / "spoiled.scenario.yaml"
    file.write_text(dump_scenario({**base, "variants": variants}), encoding="utf-8")
    try:
        outcome = predict(f"{file}::spoiled").outcome
    except ScenarioError:
        return "invalid", None
    if outcome.status is Status.FAILED and outcome.review.controls:
        return "control fails it", outcome
    if outcome.status is not Status.PASSED:
        return "fails itself", outcome
    is_doubted = any(doubt.code in _CONTROL_WARNINGS for doubt in outcome.review.doubts)
    return ("unverified" if is_doubted else ESCAPED), outcome


def measure(fixes: list[LoadedVariant]) -> tuple[Counter[tuple[str, str]], list[str]]:
    """Return the number of spoiled fixes for each form and result, and the bundled fixes without a proof."""
    counts: Counter[tuple[str, str]] = Counter()
    unproved = []
    with tempfile.TemporaryDirectory(prefix="spoiled-fixes-") as folder:
        for fix in fixes:
            name = f"{fix.file.name}::{fix.name}"
            last = predict(fix).outcome.review.controls[-1]
            if last.state != "violated":
                unproved.append(name)
            fault = next(fault for fault in fix.faults if fault.name == last.fault)
            for form, result in spoil(fix, fault, Path(folder)):
                counts[form, result] += 1
                if result == ESCAPED:
                    print(f"{name}: {form} {ESCAPED}", flush=True)
    return counts, unproved


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--sample", type=int, help="spoil only this number of fixes")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the sample")
    args = parser.parse_args()
    fixes = bundled_fixes()
    if args.sample is not None:
        fixes = random.Random(args.seed).sample(fixes, args.sample)
    counts, unproved = measure(fixes)
    print(f"{'form':26}" + "".join(f"{result:>18}" for result in _RESULTS))
    for form in sorted({form for form, _ in counts}):
        print(f"{form:26}" + "".join(f"{counts[form, result]:18}" for result in _RESULTS))
    escaped = sum(count for (_, result), count in counts.items() if result == ESCAPED)
    print(f"{escaped} of {counts.total()} spoiled fixes escaped")
    print(f"{len(fixes) - len(unproved)} of {len(fixes)} bundled fixes are proved", *unproved, sep="\n  not ")
    return int(escaped > 0)


if __name__ == "__main__":
    sys.exit(main())
