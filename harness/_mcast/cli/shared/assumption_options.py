"""The command-line options that control how commands handle the assumptions that a result depends on."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

import click

from _mcast.engine.runner.sensitivity import DEFAULT_ALTERNATIVES, STRICT_ALTERNATIVES, alternatives_limit

if TYPE_CHECKING:
    from _mcast.engine.runner.outcome import Outcome

alternatives_option = click.option(
    "--alternatives",
    metavar="N",
    type=click.IntRange(0),
    help="Predict up to N combinations of other values for the undocumented vendor defaults of each result. "
    f"Defaults to {DEFAULT_ALTERNATIVES} (0 for check-change), or to {STRICT_ALTERNATIVES} with --strict. "
    "Use 0 to predict none.",
)
no_cache_option = click.option("--no-cache", is_flag=True, help="Do not read or write the prediction cache.")


def alternatives_tester(
    given: int | None, *, strict: bool, no_cache: bool, on_result: Callable[[], None] | None = None
) -> Callable[[Outcome], Outcome]:
    """Return a function that revises the assumptions of a run for ``--alternatives`` and ``--strict``."""
    from _mcast.engine.batch.alternatives import with_alternatives  # noqa: PLC0415  slow to import
    from _mcast.engine.batch.cache import Cache  # noqa: PLC0415
    from _mcast.engine.batch.coordinator import Batch  # noqa: PLC0415

    batch = Batch(cache=None if no_cache else Cache(), on_result=on_result)
    limit = alternatives_limit(given, strict=strict)
    if not strict:
        return lambda outcome: with_alternatives(outcome, limit, batch)
    from _mcast.engine.batch.repetitions import with_repetitions  # noqa: PLC0415  only strict mode needs it

    return lambda outcome: with_repetitions(with_alternatives(outcome, limit, batch, strict=True), batch)
