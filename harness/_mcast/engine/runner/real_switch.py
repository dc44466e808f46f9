"""Prepare runs that send their traffic through a real switch."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from _mcast.errors import ArgumentError
from _mcast.plan.real_switch import stated_settings, with_real_switch
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load
from ..netns.external.survey import CONVERGENCE_S, LISTEN_S
from .backends import NETNS
from .request import RunRequest


def attach_real_switch(request: RunRequest) -> RunRequest:
    """Return the request with its real switch in the plan. Raises ArgumentError or ScenarioError.

    The run is not retried, because the switch would still have the tables of the first attempt.
    """
    plan, switch = request.plan, request.real_switch
    if switch is None:
        return request
    if request.backend != NETNS or request.compare or request.hold or request.hold_failed:
        message = f"a real switch needs the {NETNS} backend, and its lab cannot be compared or left running"
        raise ArgumentError("real_switch", message)
    variant = load(plan.file).variant(plan.variant)
    return replace(request, plan=with_real_switch(plan, variant, switch.name, switch.interfaces), retry=False)


def check_one_configuration(plans: Iterable[Plan], name: str) -> None:
    """Raise ArgumentError if variants of one file state different settings for the real switch."""
    first: dict[Path, tuple[Plan, dict[str, object]]] = {}
    for plan in plans:
        settings = stated_settings(load(plan.file).variant(plan.variant), name)
        other, expected = first.setdefault(plan.file, (plan, settings))
        if keys := [key for key in expected | settings if expected.get(key) != settings.get(key)]:
            message = (
                f"{other.name} and {plan.name} state different settings for the real switch {name} "
                f"({', '.join(keys)}); select the variants that match its present configuration"
            )
            raise ArgumentError("real_switch", message)


def with_listening_time(request: RunRequest, *, follows_run: bool) -> RunRequest:
    """Choose how long a run listens before it sends, unless the user has chosen.

    After another run, the time is long enough for the members and router ports of that run to expire.
    """
    if request.real_switch is None or request.real_switch.listen_s is not None:
        return request
    listen_s = LISTEN_S
    if any(len(request.plan.switch(name).ports) == 1 for name in request.plan.real_switches):
        listen_s += CONVERGENCE_S  # no probe can show that the only port of a VLAN forwards
    for name in request.plan.real_switches if follows_run else ():
        for config in request.plan.switch(name).behaviour.values():
            listen_s = max(listen_s, config.membership_interval_s, config.router_port_interval_s)
    return replace(request, real_switch=replace(request.real_switch, listen_s=listen_s))
