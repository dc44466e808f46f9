"""Present the changes that repair a replica as the steps of a fix."""

from __future__ import annotations

from multicast_harness._internal.reporting.case import FixStep
from multicast_harness._internal.terminal import replace_unprintable
from multicast_harness._internal.workflows.replica.kernel_state.model import Change, Suspect


def remedy(suspect: Suspect) -> str:
    """Return the phrase that tells the user how to correct a setting."""
    if suspect.reset.instruction and not suspect.reset.commands:
        return replace_unprintable(suspect.reset.instruction)
    if suspect.repairs is not None:
        return f"exempt the traffic from the responsible firewall rule on {suspect.host}"
    return f"correct {replace_unprintable(suspect.text)} on {suspect.host}"


def fix_step(suspect: Suspect, change: Change) -> FixStep:
    """Return the step of the report that applies a change."""
    text = replace_unprintable(suspect.text)
    instruction = replace_unprintable(change.instruction)
    action = remedy(suspect) if suspect.repairs is None else f"exempt the traffic from {text}"
    return FixStep(
        device=suspect.host,
        text=action if change.commands else instruction or f"remove {text}",
        commands=tuple(map(str, change.commands)),
        undo=tuple(map(str, change.undo)),
        notes=(instruction,) if instruction and change.commands else (),
    )
