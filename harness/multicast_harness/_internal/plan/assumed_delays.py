"""Report the spanning tree settings that an import had to assume, if a plan depends on them."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from ..assumptions import Assumption, AssumptionCode
from ..scenario.loader import LoadedVariant
from ..site.tree_settings import ASSUMED
from .resolve.device_names import chassis_of
from .types.actions import ActionKind
from .types.model import Plan


def assumed_delays(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield the assumed settings of the switches on which a link comes up during a plan."""
    started: set[str] = set()
    blocking: set[str] = set()
    for action in plan.actions:
        if action.block is not None and not action.block.is_only_negotiation:
            blocking.update(chassis_of(end.device) for end in action.block.ends)
        elif action.kind is ActionKind.LINK_UP:
            started.update(chassis_of(end.device) for end in action.ends)
        elif action.kind is ActionKind.RESTART_NODE:
            started.update(variant.scenario.network.switches)
    yield from assumed_without_tree(variant, started)
    for name, switch in variant.scenario.network.switches.items():
        if name not in blocking or switch.stp is None:
            continue
        reason = f"the time for which the ports of {name} block after link-up depends on an assumed value"
        for key in (key for key, line in switch.stp.lines.items() if line.endswith(ASSUMED)):
            found = _assume(variant, (name, "stp"), reason, f"stp.{key}")
            # The real delay can only be shorter if the spanning tree is off, or if it detects edge ports.
            is_longest = key == "mode" or (key == "auto_edge" and not switch.stp.auto_edge)
            yield found.with_parameters(bound="upper") if is_longest else found


def assumed_without_tree(variant: LoadedVariant, switches: Collection[str]) -> Iterator[Assumption]:
    """Yield an assumption for each of the given switches whose spanning tree is only assumed to be off."""
    for name, switch in variant.scenario.network.switches.items():
        for label, port in switch.ports.items() if name in switches else ():
            if port.portfast is not False and port.lines.get("portfast", "").endswith(ASSUMED):
                reason = f"{name} is assumed to run no spanning tree, so that its ports forward at once"
                yield _assume(variant, (name, "ports", label), reason)
                break


def _assume(variant: LoadedVariant, loc: tuple[str, ...], reason: str, text: str = "") -> Assumption:
    where = variant.where(("network", "switches", *loc), key=True)
    code = AssumptionCode.SWITCH_PORT
    return code.assumption(file=str(where.file), line=where.line, text=text, reason=reason)
