"""The runbook of a rehearsed procedure: its steps with their results and commands."""

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from functools import cached_property

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import join_names
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.replica.plans import SOURCE
from ..procedures.instructions.model import CommandBlock, Instructions
from ..procedures.instructions.requirements import READ_BACK
from ..procedures.instructions.shell import Preamble
from ..procedures.instructions.steps import step_instructions, with_recovery
from ..procedures.instructions.switches import save_commands, with_time_to_confirm
from ..procedures.ordering.steps import StepTransition
from ..procedures.ordering.titles import step_title
from .checks.descriptions import describe_check
from .checks.results import failing_checks
from .known_limits import absence_assumptions, step_limits
from .observation import StepResult
from .rehearser import ProcedureTrial


@dataclass(frozen=True, kw_only=True)
class RunbookStep:
    """One step of a runbook. ``rollback`` is the rehearsed way from this step back to OLD, if there is one.

    ``has_commands`` is false for the steps of a procedure that is not safe, which must not be pasted.
    """

    number: int
    result: StepResult
    previous: StepResult
    has_commands: bool
    rollback: ProcedureTrial | None = None
    procedure: tuple[StepTransition, ...] = ()
    """All steps of the runbook or rollback that contains this step."""

    @property
    def text(self) -> str:
        """The step in the syntax of a steps file."""
        return self.result.slot.transition.step.text

    @cached_property
    def title(self) -> str:
        """The change that the step makes."""
        return step_title(self.result.slot.transition)

    @cached_property
    def instructions(self) -> Instructions:
        """The commands that perform, check and undo the step."""
        if not self.has_commands:
            return Instructions()
        transition, unstable = self.result.slot.transition, self.result.unstable
        instructions = step_instructions(transition, self.result.working, self.procedure, unstable)
        instructions = with_recovery(instructions, transition, unstable)
        return with_time_to_confirm(instructions, transition, self.wait_s + instructions.duration_s)

    @property
    def commands(self) -> list[CommandBlock]:
        """The commands that perform the step."""
        return list(self.instructions.commands)

    @property
    def checks(self) -> list[str]:
        """The commands to run before the next step, with one text for each block."""
        return ["\n".join(block.lines) for block in self.instructions.checks]

    def describe(self, block: CommandBlock) -> list[str]:
        """Return the lines that state what one of the step's blocks tests, if anything."""
        return list(describe_check(block, {**self.previous.needs, **self.result.needs}))

    @property
    def undo(self) -> list[CommandBlock]:
        """The commands that undo this step alone."""
        return list(self.instructions.undo)

    @property
    def way_back(self) -> list[str]:
        """The steps of the rehearsed rollback."""
        if self.rollback is None:
            return []
        # The procedure of a rollback begins with the steps of the rollout, up to this one.
        return [transition.step.text for transition in self.rollback.procedure.transitions[self.number :]]

    @cached_property
    def rollback_steps(self) -> list[RunbookStep]:
        """The steps of the rehearsed rollback with their commands. An unsafe rollback has none."""
        if not self.has_commands:
            return []
        if self.rollback is None or not self.rollback.is_safe:
            return []
        # The first result describes the cluster before the rollout.
        results = self.rollback.results[self.number + 1 :]
        procedure = tuple(result.slot.transition for result in results)
        steps = []
        for number, result in enumerate(results, 1):
            previous = self.rollback.results[self.number + number - 1]
            steps.append(
                RunbookStep(
                    number=number, result=result, previous=previous, has_commands=True, procedure=procedure
                )
            )
        return steps

    @property
    def rollback_status(self) -> str:
        """Whether the rollback was rehearsed, and whether it is safe."""
        if self.rollback is None:
            return "not rehearsed"
        status = "rehearsed" if self.rollback.is_rehearsed else "predicted"
        return status if self.rollback.is_safe else f"{status}, NOT SAFE"

    @property
    def wait_s(self) -> int:
        """The time after which the rehearsal checked the step."""
        return self.result.slot.check_s - self.result.slot.at_s

    @property
    def deadline(self) -> str:
        """The time limit for the next step and its reason, or an empty string."""
        result = self.result
        if result.deadline_s is None:
            return ""
        return f"complete the next step within {result.deadline_s:g} s, or the cluster fails ({result.cause})"

    @property
    def impaired(self) -> list[tuple[str, str]]:
        """A label and a description of the needs that are not healthy afterwards, grouped by cause."""
        titles_by_cause: dict[tuple[str, str], list[str]] = {}
        for name, need in self.result.needs.items():
            if need.health is not Health.HEALTHY:
                before = self.previous.needs.get(name)
                adverb = "Still" if before is not None and before.health is need.health else "Then"
                titles_by_cause.setdefault((f"{adverb} {need.health}", need.reason), []).append(need.title)
        impaired = []
        for (label, reason), titles in titles_by_cause.items():
            impaired.append((label, f"{join_names(titles)}: {reason}"))
        return impaired

    @property
    def interruption(self) -> str:
        """A description of the stall, the margin to fencing, and the needs that are briefly interrupted."""
        result = self.result
        parts = []
        if not result.slot.transition.after.running:
            parts.append("the cluster is stopped")
        elif result.was_down:
            parts.append("the cluster is already broken")
        elif result.stall_s is not None:
            parts.append(describe_stall(result))
        if result.fencing is not None and result.fencing.margin_s is not None:
            margin_s = max(0.0, result.fencing.margin_s)
            parts.append(f"{margin_s:.0f} s of margin before fencing")
        if result.during:
            # A safe step keeps the quorum, because the interruption ends before the token times out.
            titles = [
                "the cluster's messages" if name == QUORUM and not result.harm else result.needs[name].title
                for name in result.during
            ]
            parts.append(f"briefly interrupts {join_names(titles)}")
        if parts:
            return "; ".join(parts)
        return "not measured" if result.harm else "none predicted"

    def as_data(self) -> dict[str, object]:
        """Return the step as a JSON object."""
        result = self.result
        margin_s = None if result.fencing is None else result.fencing.margin_s
        needs = {}
        for name, need in result.needs.items():
            needs[name] = {"health": need.health.value, "reason": need.reason}
        return {
            "number": self.number,
            "step": self.text,
            "title": self.title,
            "is_final_restart": result.slot.is_final_restart,
            "at_s": result.slot.at_s,
            "wait_s": self.wait_s,
            "deadline_s": result.deadline_s,
            "commands": [_block_data(block) for block in self.commands],
            "checks": self.checks,
            "check_commands": [_block_data(block) for block in self.instructions.checks],
            "undo": [_block_data(block) for block in self.undo],
            "rollback": self._rollback_data(),
            "harm": result.harm,
            "remarks": list(result.remarks),
            "longest_stall_s": _rounded(result.stall_s),
            "fencing_margin_s": _rounded(margin_s),
            "without_quorum": list(result.inquorate),
            "fenced": list(result.fenced),
            "needs": needs,
            "interrupted_needs": list(result.during),
        }

    def _rollback_data(self) -> dict[str, object] | None:
        if self.rollback is None:
            return None
        return {
            "steps": self.way_back,
            "is_safe": self.rollback.is_safe,
            "is_rehearsed": self.rollback.is_rehearsed,
            "runbook": [step.as_data() for step in self.rollback_steps],
        }


@dataclass(frozen=True, kw_only=True)
class Runbook:
    """The steps of one procedure, followed by the restarts that end the rehearsal.

    ``has_commands`` is true only if the procedure is safe.
    """

    title: str
    trial: ProcedureTrial
    all_steps: tuple[RunbookStep, ...]
    has_commands: bool

    @classmethod
    def of(
        cls,
        title: str,
        trial: ProcedureTrial,
        rollbacks: Mapping[int, ProcedureTrial],
        *,
        is_end_state_sound: bool,
    ) -> Runbook:
        """Return the runbook of a trial. ``rollbacks`` holds the rollback from each step, by its number."""
        has_commands = trial.is_safe and is_end_state_sound
        procedure = tuple(result.slot.transition for result in trial.results[1:])
        steps = []
        for number, result in enumerate(trial.results[1:], 1):
            is_for_operator = has_commands and not result.slot.is_final_restart
            steps.append(
                RunbookStep(
                    number=number,
                    result=result,
                    previous=trial.results[number - 1],
                    has_commands=is_for_operator,
                    rollback=rollbacks.get(number),
                    procedure=procedure,
                )
            )
        return cls(title=title, trial=trial, all_steps=tuple(steps), has_commands=has_commands)

    @property
    def steps(self) -> list[RunbookStep]:
        """The steps for the operator, up to the first one that is not safe."""
        steps = []
        for step in self.all_steps[: self.trial.harmful_step]:
            # A final restart is only a test, so it is listed only if it fails.
            is_passed_test = step.result.slot.is_final_restart and not step.result.harm
            if not is_passed_test:
                steps.append(step)
        return steps

    @property
    def restarts(self) -> int:
        """The number of final restarts that the cluster has survived."""
        if not self.trial.is_safe:
            return 0
        return sum(step.result.slot.is_final_restart for step in self.all_steps)

    @property
    def stopped_s(self) -> int:
        """The time for which corosync is stopped on all nodes."""
        total_s = 0
        for step in self.all_steps:
            slot = step.result.slot
            if not slot.transition.after.running:
                total_s += slot.end_s - slot.at_s
        return total_s

    @cached_property
    def save(self) -> tuple[CommandBlock, ...]:
        """The commands that save the configurations of the changed switches after the last step."""
        return save_commands(self.trial.procedure.transitions) if self.has_commands else ()

    @cached_property
    def _shown_blocks(self) -> list[CommandBlock]:
        """The blocks of all steps and of their rollbacks."""
        blocks: list[CommandBlock] = []
        for step in self.steps:
            for shown_step in (step, *step.rollback_steps):
                blocks += (*shown_step.commands, *shown_step.instructions.checks)
            if step.rollback is None:
                blocks += step.undo
        return blocks

    @cached_property
    def preamble(self) -> Preamble:
        """The shell functions that the text and the page define once."""
        return Preamble.of(self._shown_blocks)

    @property
    def preamble_block(self) -> CommandBlock | None:
        """The preamble as a block for the hosts that need it, or None if there are no functions."""
        hosts: set[str] = set()
        for block in self._shown_blocks:
            if block.functions:
                hosts.update(block.devices)
        return CommandBlock(devices=tuple(sorted(hosts)), lines=self.preamble.lines) if hosts else None

    @property
    def obstacles(self) -> list[str]:
        """The reasons why the commands do not perform the whole procedure."""
        reasons = []
        for step in self.steps:
            reasons += _describe_obstacles(step, label=f'step {step.number}, "{step.text}",')
            for rollback_step in step.rollback_steps:
                reasons += _describe_obstacles(rollback_step, label=f"the rollback from step {step.number}")
        return reasons

    @property
    def limits(self) -> list[Assumption]:
        """The failing checks, and the limits that could hide the harm of a step or of a rollback."""
        start = self.trial.results[0].slot.transition.before
        limits: list[Assumption] = []
        for step in self.steps:
            limits += step_limits(start, step.result.slot, f'step {step.number}, "{step.text}",')
            for rollback_step in step.rollback_steps:
                limits += step_limits(
                    start, rollback_step.result.slot, f"the rollback from step {step.number}"
                )
            if step.rollback is not None:
                limits += step.rollback.assumptions
        limits += absence_assumptions(start, self.trial.results[-1].slot.transition.after)
        return [*self._failing_checks(), *limits]

    def assumed_checks(self) -> Iterator[Assumption]:
        """Yield an assumption if any check reads back a file, a setting or the state of a service."""
        devices: set[str] = set()
        for step in self.steps:
            for block in step.instructions.checks:
                if READ_BACK in block.requirements:
                    devices.update(block.devices)
        if devices:
            reason = (
                f"the checks that read back files, settings and services on {join_names(sorted(devices))} "
                "were not run; each device is assumed to accept its commands"
            )
            yield AssumptionCode.READ_BACK_CHECK.assumption(file=SOURCE, reason=reason)

    def _failing_checks(self) -> Iterator[Assumption]:
        for step in self.steps:
            for problem in failing_checks(step.instructions, step.result):
                reason = f'a check of step {step.number}, "{step.text}", would fail: it {problem}'
                yield AssumptionCode.UNMET_PRECONDITION.assumption(file=SOURCE, reason=reason)

    def as_data(self) -> dict[str, object]:
        """Return the runbook as a JSON object."""
        return {
            "title": self.title,
            "is_safe": self.trial.is_safe,
            "is_rehearsed": self.trial.is_rehearsed,
            "harmful_step": self.trial.harmful_step,
            "unmet_needs": [need.name for need in self.trial.unmet],
            "cluster_stopped_s": self.stopped_s,
            "steps": [step.as_data() for step in self.all_steps],
            "save": [_block_data(block) for block in self.save],
        }


def _block_data(block: CommandBlock) -> dict[str, object]:
    """Return a block as a JSON object, which has only the self-contained form of the commands."""
    data = asdict(block)
    del data["functions"], data["body"], data["requirements"], data["wait_s"]
    return data


def _describe_obstacles(step: RunbookStep, label: str) -> list[str]:
    return [f"{label} is incomplete: {reason}" for reason in step.instructions.obstacles]


def _rounded(time_s: float | None) -> float | None:
    return None if time_s is None else round(time_s, 2)


def describe_stall(result: StepResult) -> str:
    """Return a clause about the longest delay of messages during a step."""
    if result.stall_s:
        return f"messages stall for {result.stall_s:.1f} s"
    return f"no stall exceeds {result.resolution_s:g} s"
