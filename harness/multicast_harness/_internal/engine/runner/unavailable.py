"""A placeholder for lab backends on macOS and Windows, where the real backends cannot be imported."""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness._internal.engine.common.base import Emit, Options
from multicast_harness._internal.net.sockets.platform import require_linux
from multicast_harness._internal.plan.types.model import Plan


@dataclass
class UnavailableBackend:
    """A placeholder backend that reports that labs require Linux.

    The error is reported in the same way as any other missing host requirement.
    """

    name: str
    virtual: bool = False

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run a plan.

        The result is always empty, because the obstacle is the host's operating system and not the plan.
        """
        del plan
        return ()

    def check_host(self) -> None:
        """Raise HostError because labs require Linux."""
        require_linux()

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError because labs require Linux."""
        del plan
        require_linux()

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Raise HostError because labs require Linux."""
        del plan, options, emit
        require_linux()
