"""Read the user's own steps."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.errors import ArgumentError
from _mcast_site.changes.needs.state import is_same_config
from _mcast_site.ingest.bundles import open_inputs
from _mcast_site.ingest.outputs.base.terminal_cleanup import with_ascii_spaces
from ..procedures.ordering import proxmox
from ..procedures.ordering.procedures import RolloutProcedure
from ..procedures.ordering.steps import RolloutStep, StepTransition, final_state, perform, perform_all
from ..procedures.ordering.syntax import InvalidStepError, StepParser, distribute, source_folders, split_step

MAX_STEPS = 500
MAX_FILE_BYTES = 1 << 20
"""The limit for a file of steps, which leaves 2 KiB for each step and its comments."""


@dataclass(frozen=True, slots=True)
class StepLine:
    """The words of a step. ``place`` names its line, and ``folder`` is the base of its relative paths."""

    words: tuple[str, ...]
    place: str
    folder: Path
    parameter: str

    @property
    def sources(self) -> dict[str, Path]:
        """The further versions of the site that the step applies."""
        return {name: self.folder / name for name in source_folders(self.words)}

    def error(self, problem: object) -> ArgumentError:
        """Return the error for an invalid step."""
        return ArgumentError(self.parameter, f"{self.place}: {problem}")


def read_steps(file: Path | None, texts: Sequence[str]) -> list[StepLine]:
    """Return the steps in a file, followed by those given as text.

    Raises ArgumentError and InputFileError.
    """
    steps = _split_lines(list(_unsplit_lines(file, texts)))
    for step in steps:
        _require_folders(step)
    has_only_comments = not steps and bool(file or texts)
    if has_only_comments or len(steps) > MAX_STEPS:
        parameter = "steps" if file else "step"
        raise ArgumentError(parameter, f"give between 1 and {MAX_STEPS} steps")
    return steps


def _split_lines(lines: Sequence[tuple[str, StepLine]]) -> list[StepLine]:
    """Split each line into words, and omit the blank lines and comments. Raises ArgumentError."""
    steps = []
    for text, origin in lines:
        try:
            words = split_step(text)
        except InvalidStepError as error:
            raise origin.error(error) from None
        if words:
            steps.append(replace(origin, words=tuple(words)))
    return steps


def _require_folders(step: StepLine) -> None:
    """Raise ArgumentError if a folder that a step names does not exist."""
    for path in step.sources.values():
        if not path.exists():
            raise step.error(f"{path} does not exist")


def _unsplit_lines(file: Path | None, texts: Sequence[str]) -> Iterator[tuple[str, StepLine]]:
    """Yield the text of each line, and a step without words that records where the line comes from."""
    if file is not None:
        for number, text in _numbered_lines(file):
            origin = StepLine(words=(), place=f"{file}:{number}", folder=file.parent, parameter="steps")
            yield text, origin
    for number, text in enumerate(texts, 1):
        origin = StepLine(words=(), place=f'step {number}, "{text}"', folder=Path(), parameter="step")
        yield text, origin


def _numbered_lines(file: Path) -> Iterator[tuple[int, str]]:
    """Yield the number and the text of each line in a file of steps."""
    if file.is_file() and file.stat().st_size > MAX_FILE_BYTES:
        limit = f"over {MAX_FILE_BYTES >> 20} MiB"
        raise ArgumentError("steps", f"{file} is too large ({limit}); give at most {MAX_STEPS} steps")
    for member in open_inputs([str(file)]).members:
        # A pipe or a compressed file shows its size only when it is read.
        yield from enumerate(with_ascii_spaces(member.text(MAX_FILE_BYTES)).splitlines(), 1)


def given_procedure(parser: StepParser, lines: Sequence[StepLine]) -> RolloutProcedure:
    """Resolve the steps in order. Raises ArgumentError."""
    transitions: list[StepTransition] = []
    state = parser.old
    for line in lines:
        try:
            steps = parser.parse(line.words, state)
        except InvalidStepError as error:
            raise line.error(error) from None
        transitions += perform_all(state, steps)
        state = final_state(parser.old, transitions)
    return RolloutProcedure(title="your steps", transitions=tuple(transitions))


def with_shared_copy(procedure: RolloutProcedure) -> RolloutProcedure:
    """Add the step that copies the nodes' local corosync.conf to /etc/pve, if the steps leave it behind.

    Otherwise, the next change that Proxmox VE makes to the shared file would restore the old settings.
    """
    if not procedure.transitions:
        return procedure
    state = procedure.transitions[-1].after
    is_shared_file_behind = state.setting.is_proxmox and proxmox.has_newer_copies(state)
    if not is_shared_file_behind or not proxmox.can_write(state):
        return procedure
    config = state.files[proxmox.writing_node(state)]
    all_run_local_copy = all(is_same_config(running, config) for running in state.running.values())
    if not all_run_local_copy:
        return procedure
    step = RolloutStep(text=f"apply {config.file_name}", operations=tuple(distribute(state, config)))
    return replace(procedure, transitions=(*procedure.transitions, perform(state, step)))
