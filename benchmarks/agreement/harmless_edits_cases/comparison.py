"""Run a scenario with and without harmless edits, and find the strict passes that become failures."""

from collections.abc import Iterator
from functools import cached_property
from pathlib import Path

from _mcast.analysis.verdicts.model import Status, Verdict
from _mcast.engine.runner.backends import create
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import ScenarioError
from _mcast.plan.build import build
from _mcast.plan.types.model import Audience, Plan
from _mcast.review.repetitions import with_repetitions
from _mcast.review.runs import Runs
from _mcast.scenario.loader import LoadedVariant, load
from benchmarks.agreement.format_agreement_cases.comparison import assumption_codes
from benchmarks.agreement.format_agreement_cases.generator import generate
from .edits import EDITS, Edit, Patch, add_idle_node, apply


def generated_variant(seed: int, folder: Path) -> LoadedVariant:
    """Write the scenario of a seed to a folder, and load it."""
    path = folder / f"generated-{seed}.scenario.yaml"
    path.write_text(generate(seed).model_text, encoding="utf-8")
    return load(path).variants[0]


class Trial:
    """The runs of one variant. The run with all edits starts immediately, so that trials can overlap."""

    def __init__(self, variant: LoadedVariant, backend: str, runs: Runs, folder: Path) -> None:
        self._variant, self._backend, self._runs, self._folder = variant, backend, runs, folder
        self.plan = build(variant)
        self.patches: dict[Edit, Patch] = {}
        """The edits that the scenario and the backend accept."""
        edited = self.plan
        for edit in EDITS:
            patch = edit(variant, self.plan)
            try:
                candidate = apply(variant, (*self.patches.values(), patch))
            except ScenarioError:  # for example, a switch with named ports has no port for the idle node
                continue
            if patch and not create(backend).refusals(candidate):
                self.patches[edit], edited = patch, candidate
        self._key = self._submit("all_edits", edited)

    def reversals(self) -> Iterator[str]:
        """Describe each strict pass that fails after the edits. Raises HarnessError if a run fails to end."""
        reversed_passes = self._reversed_passes(self._wait(self._key))
        if not reversed_passes:
            return
        unexplained = dict(reversed_passes)
        for edit, patch in self.patches.items():
            outcome = self._wait(self._submit(edit.__name__, apply(self._variant, (patch,))))
            for index, verdict in self._reversed_passes(outcome).items():
                unexplained.pop(index, None)
                if edit is not add_idle_node or not _counts_idle_node(verdict):
                    yield self._describe(edit.__name__, verdict)
        for verdict in unexplained.values():
            yield self._describe("all_edits", verdict)

    def _reversed_passes(self, edited: Outcome) -> dict[int, Verdict]:
        found = {}
        for index, verdict in enumerate(edited.verdicts):
            is_reversed = (
                verdict.status is Status.FAILED and self._original.verdicts[index].status is Status.PASSED
            )
            if is_reversed and not assumption_codes(self._strict, self._strict.verdicts[index]):
                found[index] = verdict
        return found

    @cached_property
    def _original(self) -> Outcome:
        return self._wait(self._submit("original", self.plan))

    @cached_property
    def _strict(self) -> Outcome:
        return with_repetitions(self._original)

    def _submit(self, label: str, plan: Plan) -> str:
        key = f"{plan.name} {label}"
        self._runs.submit(key, RunRequest(plan=plan, backend=self._backend, parent=self._folder / label))
        return key

    def _wait(self, key: str) -> Outcome:
        outcome = self._runs.wait(key)
        if outcome.error is not None:
            raise outcome.error
        return outcome

    def _describe(self, label: str, verdict: Verdict) -> str:
        return f"{self.plan.name} {label}: {verdict.expectation.where.text}: {verdict.got}"


def _counts_idle_node(verdict: Verdict) -> bool:
    """Return whether an expectation is about the added node too, so that the edit changes its meaning."""
    subject = getattr(verdict.expectation, "subject", None)
    return subject is not None and (subject.audience is Audience.NON_MEMBERS or "idle" in subject.names)
