"""The procedures that can lead from OLD to NEW, in the order in which they are tried."""

from collections.abc import Callable, Iterator
from typing import NamedTuple

from .procedures import (
    RolloutProcedure,
    with_device_removed,
    with_full_stop,
    with_outsiders_stopped,
    with_temporary_link,
)
from .search import Goal, OrderSearch
from .steps import final_state
from .syntax import StepParser


class AlternativeProcedure(NamedTuple):
    """A procedure to try if the first one fails.

    ``is_order`` is true if it needs no extra measure, such as a temporary link or a stop of all nodes.
    """

    procedure: RolloutProcedure
    is_order: bool


def best_order(parser: StepParser, *, stops_nodes: bool = False) -> tuple[RolloutProcedure, bool]:
    """Return the best order, and whether the model considers it safe."""
    start, goal = parser.old, Goal.of(parser.new)
    order = OrderSearch(parser, goal, stops_nodes=stops_nodes).run(start)
    transitions = list(order.transitions)
    if order.harm:  # The replica decides, so the order is completed despite the prediction.
        completion = OrderSearch(parser, goal, weighs_needs=False, ignores_harm=True)
        remainder = completion.run(final_state(start, transitions))
        transitions += remainder.transitions
    title = "another order"
    if stops_nodes:
        title = "an order that stops corosync on each node while its links change"
    return RolloutProcedure(title=title, transitions=tuple(transitions)), not order.harm


def alternatives(
    parser: StepParser, *, has_order: bool, on_progress: Callable[[str], None]
) -> Iterator[AlternativeProcedure]:
    """Yield the procedures to try, the least disruptive first.

    ``has_order`` is false if a search has already shown that no order is safe.
    """
    start, goal = parser.old, Goal.of(parser.new)
    if has_order:
        for stops_nodes in (False, True):
            procedure, is_safe = best_order(parser, stops_nodes=stops_nodes)
            if is_safe:
                yield AlternativeProcedure(procedure, is_order=True)
    if not OrderSearch(parser, goal).pending(start):
        return  # The steps are maintenance that changes no file.

    on_progress("searching for a procedure")
    without_device = with_device_removed(parser, start, goal)
    if without_device:
        yield AlternativeProcedure(without_device, is_order=True)
    without_outsiders = with_outsiders_stopped(parser, start, goal)
    if without_outsiders:
        yield AlternativeProcedure(without_outsiders, is_order=False)
    first_with_link = next(with_temporary_link(parser, start, goal), None)
    if first_with_link:
        yield AlternativeProcedure(first_with_link, is_order=False)
    yield AlternativeProcedure(with_full_stop(parser, start, goal), is_order=False)
