"""Derive a case from a seed, and check its property. Consecutive seeds share a change and its answers."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from support.changes.layout_changes.generator import generate
from support.changes.layout_changes.model import Health
from support.properties import answers, inputs, whole_etc
from support.properties.answers import CHECK, DIAGNOSE, FAILED, PASSED, PREDICT, REHEARSE, REJECTED, Answer
from support.properties.inputs import Selection, Transformation
from support.sites.layouts import LAYOUTS

PROPERTIES = {
    1: "More unchanged input changes nothing",
    2: "Less input only loses certainty",
    3: "The packaging changes nothing",
    4: "The commands agree",
    5: "Each command accepts what another has written",
}
CASES = (
    (1, whole_etc.with_host_files),
    (2, inputs.without_node),
    (2, inputs.with_one_node),
    (2, inputs.without_switch),
    (2, inputs.without_descriptions),
    (2, inputs.without_card_names),
    (3, inputs.as_archive),
    (3, inputs.as_paste),
    (4, inputs.whole),
    (4, inputs.with_one_node),
    (4, inputs.without_switch),
    (4, inputs.without_descriptions),
    (4, inputs.without_card_names),
    (5, inputs.whole),
    (5, inputs.with_one_node),
)
"""The property and the transformation of each case of one change."""
_COMMANDS = (CHECK, REHEARSE, PREDICT, DIAGNOSE)


@dataclass(frozen=True, kw_only=True)
class Result:
    """A checked case. ``passes`` states for each command whether a harmless change passes with this input.

    ``passes`` contains only the commands that pass with the whole input, and only for property 2.
    """

    seed: int
    property: int
    transformation: str
    change: str
    violations: list[str]
    passes: dict[str, bool]


class Experiment:
    """One change, with the answers for each form of its input. The files are written to ``folder``."""

    def __init__(self, number: int, folder: Path, *, lab: bool = False) -> None:
        self.number, self.lab, self._folder = number, lab, folder
        self.change = generate(number)
        old, new = self.change.write(folder / "original")
        # A fault that both versions have must remain in the input too, or no file would show the harm.
        edited = inputs.edited_entries(old, new) | inputs.edited_entries(LAYOUTS / self.change.layout, new)
        self._selection = Selection(seed=number, edited=edited)
        self._versions: dict[Transformation, tuple[Path, Path] | None] = {}
        self._answers: dict[tuple[Transformation, str], Answer] = {}

    def versions(self, transform: Transformation) -> tuple[Path, Path] | None:
        """Return OLD and NEW, or None if the transformation does not apply."""
        if transform not in self._versions:
            folders = self.change.write(self._folder / transform.__name__)
            old, new = (transform(folder, self._selection) for folder in folders)
            self._versions[transform] = (old, new) if old and new else None
        return self._versions[transform]

    def answer(self, transform: Transformation, command: str) -> Answer:
        """Return the answer of a command. Only the input with one node's files is rehearsed in a lab."""
        if (transform, command) not in self._answers:
            old, new = self.versions(transform)
            lab = self.lab and transform is inputs.with_one_node
            options = ("--write-scenario", new.parent / "rehearsed.scenario.yaml") if lab else ()
            calls: dict[str, Callable[[], Answer]] = {
                CHECK: lambda: answers.check_change(old, new),
                REHEARSE: lambda: answers.rehearse(old, new, *options, lab=lab),
                PREDICT: lambda: answers.import_and_predict(new),
                DIAGNOSE: lambda: answers.diagnose(new),
            }
            self._answers[transform, command] = calls[command]()
        return self._answers[transform, command]

    def check(self, position: int) -> Result | None:
        """Check one of the ``CASES``. Return None if it does not apply to this change."""
        number, transform = CASES[position]
        if self.versions(transform) is None:
            return None
        passes = {}
        if number == 2:
            violations, passes = list(self._wrong_verdicts(transform)), self._kept_passes(transform)
        elif number == 4:
            violations = list(self._contradictions(transform))
        elif number == 5:
            followers = dict(self._follow_written_files(transform))
            if not followers:
                return None
            violations = list(_unaccepted(followers))
        else:
            violations = list(self.differences(transform))
        return Result(
            seed=self.number * len(CASES) + position,
            property=number,
            transformation=transform.__name__,
            change=f"{self.change.layout}, {self.change.name} ({self.change.expected})",
            violations=violations,
            passes=passes,
        )

    def differences(self, transform: Transformation) -> Iterator[str]:
        """Yield the commands whose answer differs from that for the whole input."""
        for command in _COMMANDS:
            reference, answer = self.answer(inputs.whole, command), self.answer(transform, command)
            if answer != reference:
                differing = {*reference.needs, *reference.causes} ^ {*answer.needs, *answer.causes}
                examples = sorted(map(str, differing))[:4]
                yield f"{command}: {reference.verdict} becomes {answer.verdict}, {examples}: {answer.detail}"

    def _wrong_verdicts(self, transform: Transformation) -> Iterator[str]:
        """Yield the commands that fail a harmless change or pass a harm, but only with less input."""
        for command in _COMMANDS:
            reference, answer = self.answer(inputs.whole, command), self.answer(transform, command)
            if answer.verdict == reference.verdict:
                continue
            is_harmless = self.change.expected is Health.HEALTHY
            if is_harmless and answer.verdict in {FAILED, REJECTED}:
                yield f"{command}: a harmless change is {answer.verdict}: {answer.detail}"
            elif not is_harmless and reference.verdict == FAILED and answer.verdict == PASSED:
                yield f"{command}: a harm passes: {answer.detail}; with the whole input: {reference.detail}"

    def _kept_passes(self, transform: Transformation) -> dict[str, bool]:
        passes = {}
        for command in (CHECK, REHEARSE):
            if (
                self.change.expected is Health.HEALTHY
                and self.answer(inputs.whole, command).verdict == PASSED
            ):
                passes[command] = self.answer(transform, command).verdict == PASSED
        return passes

    def _contradictions(self, transform: Transformation) -> Iterator[str]:
        """Yield the needs that one report calls healthy, and the same or another report calls broken."""
        commands_by_statement: dict[tuple[str, str], list[str]] = {}
        for command in (CHECK, REHEARSE, PREDICT):
            for statement in sorted(self.answer(transform, command).needs):
                commands_by_statement.setdefault(statement, []).append(command)
        for (need, state), commands in commands_by_statement.items():
            opponents = commands_by_statement.get((need, "healthy"))
            if state == "broken" and opponents:
                details = self.answer(transform, PREDICT).detail if need == "quorum" else ""
                yield f"{need} is broken for {commands}, but healthy for {opponents} {details}"

    def _follow_written_files(self, transform: Transformation) -> Iterator[tuple[str, Answer]]:
        """Yield the answer for each file that a command writes for this site."""
        old, new = self.versions(transform)
        rehearsed = new.parent / "rehearsed.scenario.yaml"
        if self.lab and self.answer(transform, REHEARSE).verdict != FAILED and rehearsed.exists():
            yield "the scenario of rehearse", answers.run_scenario(rehearsed, lab=True)
        is_new_faulty = self.change.expected is not Health.HEALTHY
        if not (is_new_faulty or self.change.old):
            return
        faulty = new if is_new_faulty else old
        fix, scenario = new.parent / "fix", new.parent / "diagnosed.scenario.yaml"
        answers.diagnose(faulty, "--write-fix", fix, "--write-scenario", scenario)
        if scenario.exists():
            yield "the scenario of diagnose", answers.run_scenario(scenario, lab=False)
        if fix.exists():
            yield "the fix of diagnose", answers.rehearse(faulty, fix)


def _unaccepted(followers: dict[str, Answer]) -> Iterator[str]:
    for title, answer in followers.items():
        if answer.verdict in {FAILED, REJECTED}:
            yield f"{title} is {answer.verdict}: {answer.detail}"
