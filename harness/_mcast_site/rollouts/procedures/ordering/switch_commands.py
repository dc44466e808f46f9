"""Choose the commands of a switch step, and predict what they interrupt on the way to the step's state.

The state after each command that changes the parsed switch is assessed like the state after a step. This is
too slow for the order search, so it is done only for the procedures that are rehearsed or reported.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple
from weakref import WeakKeyDictionary

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.emit.differences.model import Script
from _mcast_site.emit.differences.verification import intermediate_configurations
from _mcast_site.emit.differences.writer import alternative_scripts, write_change
from _mcast_site.ingest.site_network.switches import SiteSwitch
from .assessments import assessment_of
from .safety import Harm
from .steps import RolloutStep, StepAction, StepTransition, perform, state_within
from .switch_effects import switch_outages
from .transients import list_phases


class _Loss(NamedTuple):
    """A broken need, with a sender and a receiver for which it is broken, or None if it lists no pairs."""

    need: str
    pair: tuple[str, str] | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Interruption:
    """The needs that work before and after a step, but not between two of its commands.

    ``harm`` is None unless a node loses quorum. The interruptions that the step's phases include are omitted.
    """

    needs: tuple[str, ...] = ()
    harm: Harm | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ChosenCommands:
    """The commands for one direction of a change. If ``withheld`` states a reason, the script is empty.

    With ``is_urgent``, the commands interrupt a link, which is safe only as long as the step's phases assume.
    """

    script: Script
    withheld: str = ""
    is_urgent: bool = False
    interruption: Interruption = Interruption()


_CHOSEN: WeakKeyDictionary[SiteState, dict[tuple[object, ...], ChosenCommands]] = WeakKeyDictionary()


def switch_changes(transition: StepTransition) -> Iterator[tuple[str, SiteState, SiteState]]:
    """Yield each switch that a step configures, with the states just before and after its commands."""
    operations = transition.step.operations
    if len(operations) == 1 and operations[0].action is StepAction.SWITCH:
        yield operations[0].device, transition.before, transition.after
        return
    for index, operation in enumerate(operations):
        if operation.action is StepAction.SWITCH:
            switch_part = replace(transition.step, operations=(operation,))
            before = state_within(transition, index)
            after = perform(before, switch_part).after
            yield operation.device, before, after


def predict_interruption(transition: StepTransition) -> Interruption:
    """Return the needs that the switch commands of a step interrupt, in the best order that is known."""
    needs: list[str] = []
    harm = _reload_harm(transition)
    for name, before, after in switch_changes(transition):
        if name in before.switches and name in after.switches:
            interruption = choose_commands(name, before, after).interruption
            needs += interruption.needs
            harm = harm or interruption.harm
    return Interruption(needs=tuple(dict.fromkeys(needs)), harm=harm)


def choose_commands(name: str, before: SiteState, after: SiteState) -> ChosenCommands:
    """Return the commands that change a switch of both states, in the order that interrupts least."""
    new = after.switches[name]
    # The key holds no state, because a state would keep its predecessor in the dictionary alive.
    key = (name, new)
    chosen = _CHOSEN.setdefault(before, {})
    if key not in chosen:
        chosen[key] = _choose(name, before, after)
    return chosen[key]


def _choose(name: str, before: SiteState, after: SiteState) -> ChosenCommands:
    """Assess the alternative orders of the commands for a switch, and return the least harmful order."""
    old, new = before.switches[name], after.switches[name]
    evaluator = _Evaluator(before, after)
    withheld = write_change(old, new).withheld
    if withheld:
        return ChosenCommands(script=Script(), withheld=withheld)

    candidates = []
    for script in alternative_scripts(old, new):
        states = list(_states_between_commands(name, script, before, after))
        candidate = evaluator.assess(ChosenCommands(script=script), states)
        candidates.append(candidate)
        if not candidate.interruption.needs:
            break  # No other script can be better.
    return min(candidates, key=_severity)


def _states_between_commands(
    name: str, script: Script, before: SiteState, after: SiteState
) -> Iterator[tuple[str, SiteState]]:
    """Yield the state of the site after each command that changes a switch, preceded by its cause."""
    old, new = before.switches[name], after.switches[name]
    for command, configuration in intermediate_configurations(old, new, script):
        switch = SiteSwitch(name=name, configuration=configuration, declared=new.declared)
        cause = f'after "{command}" on {name}' if command else f"after a manual change on {name}"
        yield cause, replace(after, switches={**after.switches, name: switch})


def _severity(commands: ChosenCommands) -> tuple[bool, int]:
    """Return a sort key in which a loss of quorum outweighs any number of interrupted needs."""
    loses_quorum = commands.interruption.harm is not None
    return loses_quorum, len(commands.interruption.needs)


def _reload_harm(transition: StepTransition) -> Harm | None:
    """Describe the harm if a running node has no quorum while a switch restarts for its new settings.

    A node that lacks quorum before the step is not excused, because that fault may only be predicted.
    """
    if not switch_outages(transition.before, transition.after).reloading:
        return None
    while_off = list_phases(transition)[0]
    membership = Assessment(while_off.state).membership
    if membership.quorate.issuperset(transition.after.running):
        return None
    return Harm(effect=f"{membership.problem} for a while", cause=while_off.cause)


class _Evaluator:
    """Compares the states between the commands of a switch with the states before and after them."""

    def __init__(self, before: SiteState, after: SiteState) -> None:
        self._before, self._after = before, after

    @cached_property
    def _lasting_losses(self) -> set[_Loss]:
        """The losses that exist before or after the step."""
        return _losses(assessment_of(self._before)) | _losses(assessment_of(self._after))

    @cached_property
    def _phase_losses(self) -> set[_Loss]:
        """The losses while links restart and ports block, whose length the order search has evaluated."""
        transition = StepTransition(step=RolloutStep(text=""), before=self._before, after=self._after)
        phases = list_phases(transition)
        if not phases:
            return set()
        # The first phase includes the interruptions of all later phases.
        return _losses(Assessment(phases[0].state))

    def assess(self, commands: ChosenCommands, states: Sequence[tuple[str, SiteState]]) -> ChosenCommands:
        """Add the effects of some intermediate states, each of which follows its cause."""
        interrupted: list[str] = []
        harm = None
        is_urgent = False
        for cause, state in states:
            assessment = Assessment(replace(state, previous=self._before))
            losses = self._temporary_losses(assessment)
            covered = losses & self._phase_losses if losses else losses
            if covered:
                is_urgent = True
            uncovered = losses - covered
            lost_needs = {loss.need for loss in uncovered}
            interrupted += [need for need in assessment.needs if need in lost_needs]
            if QUORUM in lost_needs and harm is None:
                harm = Harm(
                    effect=f"{assessment.needs[QUORUM].reason} while the switch is configured", cause=cause
                )
        interruption = Interruption(needs=tuple(dict.fromkeys(interrupted)), harm=harm)
        return replace(commands, interruption=interruption, is_urgent=is_urgent)

    def _temporary_losses(self, assessment: Assessment) -> set[_Loss]:
        """Return the losses of an intermediate state that are due to the order of the commands."""
        losses = _losses(assessment)
        if not losses:
            return losses  # This saves assessing the states before and after the step.
        return losses - self._lasting_losses


def _losses(assessment: Assessment) -> set[_Loss]:
    """Return a loss for each pair of hosts between which a broken need fails."""
    losses: set[_Loss] = set()
    for name, need in assessment.needs.items():
        if need.health is not Health.BROKEN:
            continue
        broken_pairs = [pair for pair, health in need.pairs.items() if health is Health.BROKEN]
        for pair in broken_pairs:
            losses.add(_Loss(name, pair))
        if not broken_pairs:
            losses.add(_Loss(name, pair=None))
    return losses
