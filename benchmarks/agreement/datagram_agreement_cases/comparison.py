"""Record the datagrams that the reference delivers, and compare those of the model with them."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import StrEnum
from functools import partial
from itertools import groupby
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.predict import predict
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan
from _mcast.review.repetitions import with_repetitions
from _mcast.review.runs import Runs
from _mcast.scenario.profiles import DataPlane
from _mcast.verdict import decide
from benchmarks.agreement.format_agreement_cases.comparison import (
    MODEL_FILE,
    REFERENCE_FILE,
    NotComparedError,
)
from .generator import Case

DELIVERIES_FILE = "deliveries.json"
TOLERANCE_S = 8
"""The longest difference that is ignored. Each sender sends one datagram per second."""
_MAX_GAP_S = 3
"""The longest agreement within one difference, so that the loss of every second datagram counts."""
_MARGIN_S = 3
"""The time at each end of a difference that its expectation omits, because a random delay can move an end."""
_OTHER_SEEDS = 20
_TRANSMIT_BALANCING = {"balance-tlb", "balance-alb"}
_WATCH_NON_MEMBERS = "expect:\n  - {load: non-members, stream: feed, at_most: 0%}\n"

Deliveries = dict[str, str]
"""For each "sender receiver" pair, one digit per datagram: the number of copies, which is at most 2."""


class Result(StrEnum):
    """How strict mode treats an expectation that the model meets and the reference violates."""

    EXCUSED = "has an assumption about its cause"
    NOT_PASSED = "does not pass"
    UNRELATED = "has only unrelated assumptions"
    FALSE_PASS = "false pass"


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """A period in which the model delivers ``copies`` of each datagram, and the reference does not."""

    pair: str
    from_s: int
    until_s: int
    copies: str

    def overlaps(self, other: Difference) -> bool:
        """Return whether both differences concern some of the same datagrams."""
        return self.pair == other.pair and self.from_s < other.until_s and other.from_s < self.until_s

    def expectation(self) -> str:
        """Return the expectation that states the model's side."""
        sender, receiver = self.pair.split()
        window = f"from: {self.from_s + _MARGIN_S}s, until: {self.until_s - _MARGIN_S}s"
        result = {"0": "none", "1": "all, duplicates: 0", "2": "all, duplicates: {at_least: 1}"}[self.copies]
        return f"{{deliver: feed, senders: {sender}, to: {receiver}, {window}, result: {result}}}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Compared:
    """A difference, and the result of its expectation. It is systematic if no other seed avoids it."""

    difference: Difference
    is_systematic: bool
    result: Result
    assumptions: tuple[str, ...]

    def __str__(self) -> str:
        kind = "systematic" if self.is_systematic else "by chance"
        return f"{kind}, {self.result}: {self.difference.expectation()} [{', '.join(self.assumptions)}]"


def _deliveries(history: History) -> Deliveries:
    (stream,) = history.plan.streams
    deliveries = {}
    for sender in stream.senders:
        flow = history.flow(stream.number, sender)
        for receiver in dict.fromkeys((*stream.receivers, "idle")):
            if receiver != sender:
                rows = flow.heard if receiver in stream.receivers else flow.flooded
                row = rows.get(receiver) or bytes(flow.count)
                deliveries[f"{sender} {receiver}"] = "".join(str(min(copies, 2)) for copies in row)
    return deliveries


def _compress(deliveries: Deliveries) -> dict[str, str]:
    """Return the deliveries with run-length encoding, as in ``1x50 0x370``."""
    return {
        pair: " ".join(f"{copies}x{len(list(run))}" for copies, run in groupby(row))
        for pair, row in deliveries.items()
    }


def _expand(compressed: dict[str, str]) -> Deliveries:
    return {pair: "".join(run[0] * int(run[2:]) for run in runs.split()) for pair, runs in compressed.items()}


def record(case: Case, folder: Path, runs: Runs) -> None:
    """Run the reference, and store the scenarios, the run folder and the deliveries. Raises HostError."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / MODEL_FILE).write_text(case.model_text, encoding="utf-8")
    (folder / REFERENCE_FILE).write_text(case.reference_text + _WATCH_NON_MEMBERS, encoding="utf-8")
    (plan,) = build_all(folder / REFERENCE_FILE)
    runs.submit(folder.name, RunRequest(plan=plan, backend="virtual", parent=folder))
    outcome = runs.wait(folder.name)
    if isinstance(outcome.error, HostError) and outcome.folder is None:
        raise outcome.error
    deliveries = {} if outcome.error else _deliveries(History(read(outcome.folder), outcome.plan))
    stored = {"error": str(outcome.error or ""), "deliveries": _compress(deliveries)}
    (folder / DELIVERIES_FILE).write_text(json.dumps(stored, indent=1), encoding="utf-8")


def find_differences(model: Deliveries, reference: Deliveries) -> Iterator[Difference]:
    """Yield each difference that lasts longer than the tolerance."""
    for pair, row in model.items():
        periods: list[Difference] = []
        for at_s, (copies, observed) in enumerate(zip(row, reference[pair], strict=True)):
            if copies == observed:
                continue
            last = periods[-1] if periods else None
            if last and at_s - last.until_s <= _MAX_GAP_S and set(row[last.from_s : at_s]) == {copies}:
                periods[-1] = replace(last, until_s=at_s + 1)
            else:
                periods.append(Difference(pair=pair, from_s=at_s, until_s=at_s + 1, copies=copies))
        yield from (period for period in periods if period.until_s - period.from_s > TOLERANCE_S)


def _predict_differences(plan: Plan, reference: Deliveries) -> list[Difference]:
    prediction = predict(plan)
    if prediction.outcome.error is not None:
        raise NotComparedError(f"model: {prediction.outcome.error}")
    return list(find_differences(_deliveries(History(prediction.records, plan)), reference))


def concerns_cause(assumption: Assumption, plan: Plan, pair: str, *, is_systematic: bool) -> bool:
    """Return whether an assumption describes a mechanism that can cause a difference of this kind.

    The hosts' random delays cannot explain a difference that every seed has. Vendor defaults and the settings
    of hosts explain nothing, because the reference shares them. A bond counts only if it belongs to a
    bridge, the sender or the receiver, and if the assumption is not about the step of another device.
    """
    steps = [action for action in plan.actions if action.line == assumption.line]
    on_path = {*pair.split(), *(switch.name for switch in plan.switches)}
    modes = set()
    for bond in plan.bonds:
        is_balanced = bond.options.mode in _TRANSMIT_BALANCING
        if bond.owner in on_path and (is_balanced or any(bond.owner in step.devices for step in steps)):
            modes.add(bond.options.mode)
    match assumption.code:
        case AssumptionCode.RANDOM_OUTCOME if assumption.parameter("cause") in {
            "bridge-timer",
            "older-report",
        }:
            return any(switch.data_plane is DataPlane.LINUX_BRIDGE for switch in plan.switches)
        case AssumptionCode.RANDOM_OUTCOME if assumption.parameter("cause") == "bond-return":
            return any(bond.partner and bond.owner in on_path for bond in plan.bonds)
        case AssumptionCode.RANDOM_OUTCOME:
            return not is_systematic
        case AssumptionCode.HOST_BOND:
            return not modes.isdisjoint(_TRANSMIT_BALANCING)
        case AssumptionCode.BOND_HASH | AssumptionCode.BOND_TIMERS | AssumptionCode.LACP_RECOVERY:
            return bool(modes - _TRANSMIT_BALANCING)
        case _:
            return False


def _predict_strictly(path: Path, difference: Difference, *, is_systematic: bool) -> Compared:
    text = f"{path.read_text(encoding='utf-8')}expect:\n  - {difference.expectation()}\n"
    (plan,) = build_all(path, text=text)
    is_related = partial(concerns_cause, plan=plan, pair=difference.pair, is_systematic=is_systematic)
    outcome = predict(plan).outcome
    if not any(is_related(item) for item in outcome.assumptions):
        outcome = with_repetitions(outcome)
    doubts = [
        item
        for item in decide((), outcome.assumptions).doubts
        if item.code is not AssumptionCode.PROFILE_VALUE
    ]
    if outcome.status is not Status.PASSED:
        result = Result.NOT_PASSED
    elif any(is_related(item) for item in doubts):
        result = Result.EXCUSED
    else:
        result = Result.UNRELATED if doubts else Result.FALSE_PASS
    names = dict.fromkeys(item.parameter("cause") or item.code.value for item in doubts)
    return Compared(
        difference=difference, is_systematic=is_systematic, result=result, assumptions=tuple(names)
    )


def compare(folder: Path) -> list[Compared]:
    """Run the model on a recorded case, and evaluate each difference. Raises NotComparedError."""
    stored = json.loads((folder / DELIVERIES_FILE).read_text(encoding="utf-8"))
    if stored["error"]:
        raise NotComparedError(f"reference: {stored['error']}")
    reference, path = _expand(stored["deliveries"]), folder / MODEL_FILE
    (plan,) = build_all(path, text=path.read_text(encoding="utf-8") + _WATCH_NON_MEMBERS)
    differences = _predict_differences(plan, reference)
    systematic = differences
    for seed in range(plan.seed + 1, plan.seed + 1 + _OTHER_SEEDS):
        if systematic:
            others = _predict_differences(replace(plan, seed=seed), reference)
            systematic = [item for item in systematic if any(map(item.overlaps, others))]
    return [_predict_strictly(path, item, is_systematic=item in systematic) for item in differences]
