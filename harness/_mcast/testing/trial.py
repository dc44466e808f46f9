"""Create or edit a scenario in memory, and predict it.

The diagnosis, the change gate and the audit each derive many short-lived scenarios from one network.
"""

import json
import time
from collections.abc import Callable, Generator, Iterable, Sequence
from pathlib import Path

from ..engine.batch.coordinator import Batch, PlanFactory
from ..engine.batch.questions import Extractor, Task
from ..engine.runner.predict import Prediction, predict
from ..errors import HarnessError
from ..plan.types.fencing import FencingKind, FencingPolicy
from ..plan.types.model import Plan
from ..scenario.loader import LoadedVariant, load, revise_variant
from ..scenario.source import Data, parse, put
from ..scenario.variant_merging import BASE

Edit = tuple[tuple[str | int, ...], Data]
"""A location in a scenario and its new value. None removes the key."""

GENERATED = Path("mcast audit")
"""The placeholder file name that is reported as the source of edited values."""

OnProgress = Callable[[str], None]


class TimeLimitError(Exception):
    """Raised when the time for the simulations has run out."""


class TimedBatch(Batch):
    """Runs predictions in this process, and aborts the current prediction when the time limit expires.

    The limit applies to CPU time, so that the result does not depend on the host's load.
    """

    def __init__(self, within_s: float, on_progress: OnProgress) -> None:
        super().__init__(jobs=1)
        self.within_s = within_s
        self.activity = "simulating the network"
        self._deadline_s = time.process_time() + within_s
        self._on_progress = on_progress

    @property
    def left_s(self) -> float:
        """The remaining CPU time, in seconds."""
        return self._deadline_s - time.process_time()

    def predict(self, plan: Plan) -> Prediction:
        """Predict a plan. Raises TimeLimitError, HarnessError or KeyboardInterrupt."""
        self._check()
        found = predict(plan, listen=lambda _: self._check())
        found.outcome.raise_error()
        return found

    def answers[Wanted](
        self, ask: Extractor[Wanted], plan_of: PlanFactory, size: int
    ) -> Generator[Wanted | HarnessError]:
        """Yield the result or the error for each plan. Raises TimeLimitError."""
        for number in range(size):
            try:
                task = Task.of(plan_of(number))
                yield ask(self.predict(task.plan), *task.arguments)
            except HarnessError as error:
                yield error

    def _check(self) -> None:
        if self.left_s <= 0:
            raise TimeLimitError
        self._on_progress(self.activity)


def duration(time_s: float) -> str:
    """Format a time in the syntax of a scenario file."""
    return f"{time_s:.3f}".rstrip("0").rstrip(".") + "s"


def fencing_section(policy: str, sync_timeout_s: float) -> dict[str, Data]:
    """Return the ``fencing`` section for a site of which only the policy's name is known.

    ``sync_timeout_s`` belongs to the quorum device with which the site works, and is 0 if it has none.
    """
    watchdog_s = FencingPolicy(kind=FencingKind(policy)).for_working_cluster(sync_timeout_s).watchdog_s
    if watchdog_s is None:
        return {"policy": policy}
    return {"policy": policy, "watchdog": duration(watchdog_s)}


def trial_scenario(
    network: str, traffic: object, timeline: Sequence[object], *, duration_s: int, speed: int | None = None
) -> LoadedVariant:
    """Return a scenario without expectations. Raises ScenarioError if it is invalid.

    ``network`` is the YAML text of the network section, and the other sections are given as plain data.
    """
    lines = ["scenario: a trial", "source: the configurations"]
    if speed is not None:
        lines.append(f"speed: {speed}")
    lines += [f"duration: {duration_s}s", network]
    lines += [f"traffic: {json.dumps(traffic)}", f"timeline: {json.dumps(timeline)}"]
    return load(Path("trial.scenario.yaml"), text="\n".join(lines)).variant(BASE)


def edited(variant: LoadedVariant, edits: Iterable[Edit]) -> LoadedVariant:
    """Return a variant with new values and an expanded topology. Raises ScenarioError if it is invalid."""
    tree = variant.tree
    for loc, value in ((("topology",), None), *edits):
        tree = put(tree, loc, parse(f"value: {json.dumps(value)}", GENERATED).get("value"))  # type: ignore[union-attr, arg-type]
    return revise_variant(variant, early=lambda _: tree, late=lambda same: same)
