"""Predict the instructions that lead from one version of a site to another, without rehearsing them."""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from _mcast_site.changes.change_check.inputs.snapshot_files import parse_snapshots
from _mcast_site.changes.needs.cablings.search import Cablings
from _mcast_site.ingest.edited_archives import apply_edits
from _mcast_site.ingest.load import Site
from .instructions.model import CommandBlock, Instructions
from .instructions.steps import step_instructions
from .instructions.switches import confirmations, save_commands, with_time_to_confirm
from .ordering.candidates import alternatives, best_order
from .ordering.steps import StepTransition, with_undo_versions
from .ordering.syntax import StepParser
from .recorded_state import with_recorded_state
from .regained_carriers import parse_with_regained_carriers


class _Sites(NamedTuple):
    old: Site
    new: Site


class PredictedInstructions(NamedTuple):
    """The instructions of each step, and the blocks that make the changes of the switches permanent.

    ``waits_s`` holds the time from each step to its checks.
    """

    steps: Sequence[Instructions]
    waits_s: Sequence[int]
    confirm: Sequence[CommandBlock]
    save: Sequence[CommandBlock]


def predict_instructions(
    old: Site,
    new: Site,
    on_progress: Callable[[str], None],
    find_waits: Callable[[Sequence[StepTransition]], Sequence[int]] | None = None,
) -> PredictedInstructions:
    """Return the instructions of the procedure that a rehearsal would prefer. Raises HarnessError."""
    loaded = apply_edits(old, new)

    def parse(from_files: Collection[str]) -> _Sites:
        return _Sites(*parse_snapshots(*loaded, lambda _name: None, from_files))

    (old, new), _hosts = parse_with_regained_carriers(parse)
    start, end = with_recorded_state(Cablings([old, new]).versions, old).states
    parser = StepParser(start, end, {})
    procedure, is_safe = best_order(parser)
    if not is_safe:
        alternative = next(alternatives(parser, has_order=False, on_progress=on_progress), None)
        procedure = procedure if alternative is None else alternative.procedure
    transitions = with_undo_versions(procedure.transitions)
    steps = [step_instructions(transition, procedure=transitions) for transition in transitions]
    waits_s = [0] * len(steps) if find_waits is None else find_waits(transitions)
    # A further commit on a switch confirms the previous one, so each switch needs only one confirmation.
    confirming: dict[tuple[str, ...], CommandBlock] = {}
    for index, transition in enumerate(transitions):
        remaining_s = sum(step.duration_s for step in steps[index:]) + sum(waits_s[index:])
        steps[index] = with_time_to_confirm(steps[index], transition, remaining_s)
        confirming |= {block.devices: block for block in confirmations(transition, remaining_s)}
    return PredictedInstructions(steps, waits_s, tuple(confirming.values()), save_commands(transitions))
