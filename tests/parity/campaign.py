"""Scenarios through lab and model, many at once: which are the same in both, which part, which broke.

A parting must be confirmed: the lab runs again with nothing beside it, and the model with many more seeds.
What this machine spoilt says nothing and is told as such. Nothing is asserted or printed here.
"""

import shutil
from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum
from pathlib import Path

from _mcast.analysis.comparison.compare import compare
from _mcast.analysis.comparison.model import Agreement
from _mcast.analysis.observations.model import HostDisturbance
from _mcast.analysis.observations.record import read
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HarnessError, HostError
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load
from _mcast.scenario.profiles import DataPlane
from support.scenarios.random_networks.generator import scenario
from .envelope import SEEDS, SEEDS_IN_DOUBT, Parting, as_held, partings, predicted

_SPOILT_REAL_S = 0.1
"""A lab that is later than this is compared with nothing."""

_TWICE = "Open vSwitch sends twice to a member's port that has become a router port"
_IN_LINE = "an Open vSwitch has its members wait behind groups of the link until they age"


class Status(Enum):
    """What became of a scenario."""

    SAME = "same"
    PARTED = "parted"
    BROKEN = "broken"
    QUIRK = "a quirk of the kernel or of a daemon"
    ALARM = "same, though two single runs part"
    SPOILT = "spoilt by this machine"
    SKIPPED = "skipped"


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """One scenario's end. ``detail`` says why where it is not the same."""

    name: str
    path: Path
    status: Status
    detail: str = ""
    partings: tuple[Parting, ...] = ()

    def __str__(self) -> str:
        lines = [f"{self.name}: {self.status.value}{f': {self.detail}' if self.detail else ''}"]
        return "\n".join((*lines, *(f"  {parting}" for parting in self.partings)))


def written(seeds: Iterable[int], folder: Path) -> Iterator[Path]:
    """The scenario files of seeds, written when they are asked for."""
    folder.mkdir(parents=True, exist_ok=True)
    for seed in seeds:
        path = folder / f"seed-{seed}.scenario.yaml"
        path.write_text(scenario(seed), encoding="utf-8")
        yield path


def name_of(path: Path) -> str:
    """What a scenario file is called here."""
    return path.name.removesuffix(".scenario.yaml")


def quirks_of(plan: Plan, found: tuple[Parting, ...]) -> tuple[str, ...]:
    """Return the unemulated quirks that explain the divergences, or none if any divergence is unexplained.

    The quirks are described in docs/internals/kernel-quirks.md.
    """
    daemons = [one.name for one in plan.switches if one.data_plane is DataPlane.OPENVSWITCH]
    groups = {stream.name: str(stream.group) for stream in plan.streams}
    late = {_late_group(parting, daemons) for parting in found} - {""}
    quirks: dict[str, None] = {}
    for parting in found:
        stream = parting.fact.partition(" (")[0]
        if daemons and (parting.lab, parting.model) == (2, 1):
            quirks[_TWICE] = None
        elif _late_group(parting, daemons) or (parting.model is None and groups.get(stream) in late):
            quirks[_IN_LINE] = None
        else:
            return ()
    return tuple(quirks)


def _late_group(parting: Parting, daemons: list[str]) -> str:
    """The group of a member that an Open vSwitch still has and the model has not; empty for anything else."""
    switch, _, line = parting.fact.partition(": ")
    group, is_member, _ = line.partition(" on p")
    return group if switch in daemons and is_member and parting.model is None else ""


class Campaign:
    """Scenarios in the labs of a pool that repeats nothing by itself; what they record is in ``folder``."""

    def __init__(self, pool: Pool, folder: Path) -> None:
        self._pool = pool
        self._folder = folder
        self._plans: dict[Path, Plan | HarnessError] = {}

    def submit(self, path: Path) -> None:
        """Queue a scenario's lab."""
        if path in self._plans:
            return
        try:
            self._plans[path] = plan = build(load(path).variants[0])
        except HarnessError as error:
            self._plans[path] = error
            return
        self._pool.submit(name_of(path), RunRequest(plan=plan, backend="netns", parent=self._folder))

    def result(self, path: Path) -> Result:
        """Wait for a scenario's lab, which is submitted if it was not, and compare it with the model."""
        self.submit(path)
        name, plan = name_of(path), self._plans[path]
        if isinstance(plan, HarnessError):
            return Result(name=name, path=path, status=Status.BROKEN, detail=str(plan))
        result = _judged(path, plan, self._pool.wait(name), SEEDS)
        if result.status in (Status.PARTED, Status.SPOILT):
            again = f"{name}, again"
            request = RunRequest(plan=plan, backend="netns", parent=self._folder, suffix="-again")
            self._pool.submit(again, request, alone=True)
            result = _judged(path, plan, self._pool.wait(again), SEEDS_IN_DOUBT)
        if result.status is Status.SAME:
            for run in self._folder.glob(f"{name}-base-netns-*"):
                shutil.rmtree(run, ignore_errors=True)
        return result

    def results(self, paths: Iterable[Path], *, ahead: int = 16) -> Iterator[Result]:
        """The results of many scenarios, in their order; ``ahead`` labs are queued at once."""
        waiting: deque[Path] = deque()
        for path in paths:
            self.submit(path)
            waiting.append(path)
            if len(waiting) >= ahead:
                yield self.result(waiting.popleft())
        while waiting:
            yield self.result(waiting.popleft())


def _judged(path: Path, plan: Plan, outcome: Outcome, seeds: int) -> Result:
    name = name_of(path)
    if outcome.error is not None or outcome.folder is None:
        status = Status.SKIPPED if isinstance(outcome.error, HostError) else Status.BROKEN
        return Result(name=name, path=path, status=status, detail=str(outcome.error))
    records = tuple(read(outcome.folder / "run.jsonl"))
    late_s = (
        max((one.late_s for one in records if isinstance(one, HostDisturbance)), default=0.0) / plan.speed
    )
    lost = any(one.count for one in records if isinstance(one, HostDisturbance))
    if late_s > _SPOILT_REAL_S or lost:
        return Result(name=name, path=path, status=Status.SPOILT, detail=outcome.impairments)
    found = partings(plan, records, seeds=seeds)
    if not found:
        compared = compare(plan, records, predicted(as_held(plan), 0))
        if compared.agreement is Agreement.DIFFERENT:
            return Result(name=name, path=path, status=Status.ALARM, detail=str(compared.first))
        return Result(name=name, path=path, status=Status.SAME)
    if quirks := quirks_of(plan, found):
        return Result(name=name, path=path, status=Status.QUIRK, detail="; ".join(quirks), partings=found)
    detail = f"run {outcome.folder}"
    return Result(name=name, path=path, status=Status.PARTED, detail=detail, partings=found)
