"""The ``--backend`` and ``--kernel`` options of the commands that build labs."""

import functools
from collections.abc import Callable
from typing import Any

import click
from click.core import ParameterSource

from _mcast.engine.runner.backends import AUTO, NETNS, VIRTUAL


def backend_option(default: str) -> Callable[[Callable[..., object]], Callable[..., object]]:
    """Return the ``--backend`` option of a command whose default backend is ``default``."""
    return click.option(
        "--backend",
        help="Backend that runs the scenario; auto selects the faster lab. "
        f"Defaults to the scenario's backend key, or to {default}.",
    )


def kernel_option(command: Callable[..., object]) -> Callable[..., object]:
    """Add ``--kernel``, which the command receives as the ``backend`` named ``virtual:KERNEL``."""

    @click.option(
        "--kernel", metavar="VERSION|PATH", help="Run in virtual time on this kernel. See mcast kernel list."
    )
    @functools.wraps(command)
    def with_kernel(*, kernel: str | None, backend: str | None, **options: Any) -> object:
        if kernel is not None:
            source = click.get_current_context().get_parameter_source("backend")
            if source is not ParameterSource.DEFAULT and backend not in {AUTO, NETNS, VIRTUAL}:
                raise click.UsageError(f"--kernel requires --backend {VIRTUAL}, not {backend}")
            backend = f"{VIRTUAL}:{kernel}"
        return command(backend=backend, **options)

    return with_kernel
