"""Check whether a running lab can execute additional steps."""

from _mcast.plan.live_steps import StepError
from _mcast.plan.types.actions import COROSYNC_ACTIONS
from _mcast.plan.types.model import Plan
from ..network.limits import refusals


def check_live_plan(built: Plan, plan: Plan, delays_hint: str, *, virtual_time: bool = False) -> None:
    """Raise StepError if a lab that was built from ``built`` cannot follow ``plan``.

    ``delays_hint`` is the suggested fix for a step that needs a link with support for delays.
    """
    if problems := refusals(plan, virtual_time=virtual_time):
        raise StepError("\n".join(dict.fromkeys(problems)))
    if sum(action.program is not None for action in plan.actions) > sum(
        action.program is not None for action in built.actions
    ):
        raise StepError(
            "a running lab cannot add steps for programs; use mcast exec, or edit the scenario file"
        )
    if _count_corosync_steps(plan) > _count_corosync_steps(built):
        raise StepError(
            "a running lab cannot start, stop or reload corosync; add the step to the scenario file"
        )
    prepared = {image.name for image in built.images if image.digest}
    if unprepared := [image.name for image in plan.used_images if image.name not in prepared]:
        raise StepError(f"this lab was built without the image {unprepared[0]}; start the lab with mcast up")
    if missing := set(plan.relayed) - set(built.relayed):
        first, second = min(missing, key=str)
        raise StepError(
            f"the link {first.device} - {second.device} supports only packet loss in this lab; to add "
            f"delay, corruption, duplication or a rate limit, {delays_hint}"
        )
    before, after = (
        [(host.name, host.address6, host.emulated.keys()) for host in candidate.hosts]
        for candidate in (built, plan)
    )
    if before != after:
        raise StepError(
            "this step requires IPv6, but the lab was built without it; add the step to the scenario file"
        )


def _count_corosync_steps(plan: Plan) -> int:
    return sum(action.kind in COROSYNC_ACTIONS.values() for action in plan.actions)
