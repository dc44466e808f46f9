"""Check whether a lab on this host's own kernel can run a plan's fencing software."""

import os

from _mcast.errors import HostError
from _mcast.plan.types.fencing import FencingKind
from _mcast.plan.types.model import Plan

_USE_VIRTUAL_TIME = "use --backend virtual, or --harness-backend=virtual with pytest"


def check_real_time(plan: Plan) -> None:
    """Raise HostError if the fencing software can run only in virtual time."""
    for policy in plan.installed_fencing.values():
        if policy.kind is not FencingKind.PACEMAKER:
            problem = f"the fencing policy {policy.kind.value} needs a watchdog, which only virtual time has"
            raise HostError(problem, _USE_VIRTUAL_TIME)
        if os.geteuid() != 0:
            raise HostError("Pacemaker changes its user, so it needs root in real time", _USE_VIRTUAL_TIME)
