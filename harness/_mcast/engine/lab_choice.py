"""Select the backend of a run, and resolve ``auto`` to a lab in namespaces or in virtual time.

The choice depends only on the plans and on the capabilities of this host, and never on its load.
"""

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from enum import IntEnum
from functools import cache, partial

from ..assumptions import AssumptionCode
from ..errors import HostError, LabError, ScenarioError
from ..net.sockets.platform import is_linux
from ..plan.build import build
from ..plan.types.model import ExpectProgram, Plan
from ..text import mentions
from .kernels import cache as kernel_cache
from .kernels.support import has_link_type, is_supported_host
from .runner import backends, load
from .runner.backends import AUTO, NETNS, VIRTUAL
from .runner.kernel_features import FEATURES, MULTICAST_ROUTING, KernelFeature
lazy from ..config.linux_commands import link_types
lazy from ..plan.types.devices import HostCommand
lazy from . import host_checks
lazy from .runner.request import RunRequest
lazy from .virtual import VirtualBackend

LONG_RUN_S = 60.0
"""The duration above which a run in real time is announced."""
REAL_TIME_LIMITS = "the labs run in real time and cannot be replayed exactly"


class Support(IntEnum):
    """How well a lab on this host can run a plan, from worst to best."""

    REJECTED = 0
    """The lab cannot run the plan on any host."""
    UNAVAILABLE = 1
    """This host lacks a privilege, a program or a kernel."""
    LIMITED = 2
    """The lab may ignore or lack something that the plan uses."""
    FULL = 3


def choose_lab(plan: Plan, support: Callable[[str], Support], prefer: str = "") -> str:
    """Return the lab with the better ``support``. If both are equal, return ``prefer`` or the faster lab.

    If neither lab can run, the error of namespaces is preferred, because a kernel alone might not help.
    """
    first = prefer or (VIRTUAL if load.mostly_waits(plan) else NETNS)
    second = NETNS if first == VIRTUAL else VIRTUAL
    of_first = support(first)
    if of_first is Support.FULL:
        return first
    of_second = support(second)
    if of_first == of_second < Support.LIMITED:
        return NETNS
    return second if of_second > of_first else first


def resolve_backend(name: str, plans: Sequence[Plan], *, prefer: str = "", is_test: bool = False) -> str:
    """Return ``name``, or for ``auto`` one lab for all ``plans``. The first plan determines the speed."""
    if name != AUTO:
        return name
    return choose_lab(plans[0], partial(_support, plans, is_test=is_test), prefer)


def choose_for_validation(option: str | None, plan: Plan) -> str:
    """Return the backend whose limits a valid plan must meet. The result does not depend on this host."""
    name = backends.requested(option, plan)
    if name != AUTO:
        return name
    return choose_lab(
        plan, lambda lab: Support.REJECTED if backends.create(lab).refusals(plan) else Support.FULL
    )


def choose_for_programs(option: str | None, plan: Plan) -> str:
    """Return the backend for a test or a search, whose length is unknown. Raises HostError.

    ``auto`` prefers virtual time, in which a failure can be replayed exactly.
    """
    name = option or plan.backend or backends.first_available((VIRTUAL, NETNS), is_test=True)
    return resolve_backend(name, [plan], prefer=VIRTUAL, is_test=True)


def describe_fallback_for_programs(option: str | None, plan: Plan, chosen: str) -> str:
    """Return a note if ``chosen`` replaces virtual time because that cannot start, or an empty string."""
    if chosen == VIRTUAL or (option or plan.backend or AUTO) != AUTO:
        return ""
    return backends.describe_missing_kernel(REAL_TIME_LIMITS)


def with_chosen_lab(request: RunRequest) -> RunRequest:
    """Return a request in which ``auto`` is replaced by a lab that can also run the controls of a fix."""
    if request.backend != AUTO:
        return request
    if request.real_switch is not None:
        return replace(request, backend=NETNS)
    is_held = request.hold or request.hold_failed  # a lab that is left running follows the host's clock
    if is_held and request.plan.programs:
        return replace(request, backend=NETNS)
    plans = [request.plan]
    faults = request.variant.faults if request.variant else ()
    for fault in faults:
        with suppress(ScenarioError):  # the control reports the error
            plans.append(build(fault))
    lab = resolve_backend(AUTO, plans, prefer=NETNS if is_held else "")
    plan = request.plan
    if lab == VIRTUAL and _depends_on_program_speed(plan):
        plan = _with_computing_assumption(plan)
    return replace(request, backend=lab, plan=plan)


def _depends_on_program_speed(plan: Plan) -> bool:
    """Return whether the time for which the user's programs compute could reverse a verdict.

    On booted nodes, programs inspect the configuration of a host, so their speed matters only for a deadline.
    """
    if not plan.booted_nodes:
        return bool(plan.programs)
    for expectation in plan.expectations:
        if isinstance(expectation, ExpectProgram) and expectation.until_s < plan.duration_s:
            return True
    return False


def _with_computing_assumption(plan: Plan) -> Plan:
    reason = (
        "auto selected virtual time, in which computing takes no time, so a slow program can meet a "
        'deadline; if the speed of the programs does not matter, set "backend: virtual"'
    )
    assumption = AssumptionCode.INSTANT_COMPUTING.assumption(
        file=str(plan.file), line=plan.programs[0].line, reason=reason
    )
    return replace(plan, assumptions=(*plan.assumptions, assumption))


def start_kernels(requests: Sequence[RunRequest]) -> None:
    """Boot the kernels for the runs of ``auto`` together, while the first of them runs the trial.

    The other kernels would otherwise boot only after the trial. ``auto`` must not be resolved yet.
    """
    wanted = [request for request in requests if request.backend == AUTO and _could_skip_idle_time(request)]
    if len(wanted) > 1:
        with suppress(HostError, LabError), VirtualBackend().booting(len(wanted)):
            backends.check_available(VIRTUAL)


def describe_real_time(requests: Sequence[RunRequest], faster_command: Callable[[Plan], str]) -> str:
    """Return one note about the runs in real time, or an empty string. ``auto`` must not be resolved yet.

    The note states why ``auto`` cannot use virtual time, or else announces a run of more than a minute.
    """
    for request in requests:
        if note := describe_fallback(request):
            return note
    for request in sorted(requests, key=lambda request: -load.real_time_s(request.plan)):
        plan = request.plan
        if (real_s := load.real_time_s(plan)) <= LONG_RUN_S:
            break
        if with_chosen_lab(request).backend not in {NETNS, "mininet"}:
            continue
        note = f"note: {plan.name} takes at least {real_s:.0f} s in real time"
        if not _could_skip_idle_time(request):
            return note
        if not kernel_cache.kernels():
            return f"{note}; to skip idle time, {kernel_cache.REMEDY}, and then run: {faster_command(plan)}"
        if with_chosen_lab(replace(request, backend=AUTO)).backend == VIRTUAL:
            return f"{note}; to skip idle time, run: {faster_command(plan)}"
        return note
    return ""


def describe_fallback(request: RunRequest) -> str:
    """Return a note if ``auto`` must run a long plan in real time, because virtual time cannot start."""
    if request.backend != AUTO or not _could_skip_idle_time(request):
        return ""
    plan = request.plan
    consequence = f"{plan.name} takes at least {load.real_time_s(plan):.0f} s in real time"
    if plan.speed == 1 and not (plan.tools or plan.connections or plan.booted_nodes):
        consequence += ' unless it sets "speed"'
    note = backends.describe_missing_kernel(consequence)
    return note if note and with_chosen_lab(request).backend == NETNS else ""


def _could_skip_idle_time(request: RunRequest) -> bool:
    needs_real_time = request.real_switch or request.hold or request.hold_failed
    return not needs_real_time and is_supported_host() and load.mostly_waits(request.plan)


# --- the capabilities of this host ------------------------------------------------------------------------


def _support(plans: Sequence[Plan], name: str, *, is_test: bool) -> Support:
    backend = backends.create(name)
    if any(map(backend.refusals, plans)):
        return Support.REJECTED
    try:
        if name == VIRTUAL:
            backends.check_available(name, is_test=is_test)
        elif not _has_namespaces():
            return Support.UNAVAILABLE
        for plan in plans:
            backend.check_tools(plan)
        return min(map(_support_in_virtual_time if name == VIRTUAL else _support_in_namespaces, plans))
    except HostError, LabError:
        return Support.UNAVAILABLE


def _support_in_virtual_time(plan: Plan) -> Support:
    """Rate a plan that has passed the backend's own checks."""
    for command in _commands(plan):
        if not all(map(has_link_type, link_types(command.argv))):
            return Support.UNAVAILABLE
    return Support.FULL


def _support_in_namespaces(plan: Plan) -> Support:
    """Rate a plan that has passed the backend's own checks."""
    optional = _optional_features(plan)
    wanted = {*host_checks.DATA_PLANE_CHECKS, *(feature.name for feature in optional)}
    for check in _kernel_checks(with_optional=bool(optional)):
        if not check.ok and check.name in wanted:
            return Support.LIMITED
    if _needs_restored_owners(plan) or plan.date:
        return Support.LIMITED
    return Support.FULL


def _optional_features(plan: Plan) -> Sequence[KernelFeature]:
    """Return the optional kernel features that a plan may use.

    Virtual time would hide a slow program, so a plan with programs counts only the features that it names.
    """
    has_filtered_routes = plan.routes and any(router.firewall for router in plan.routers)
    if plan.live_ports_ever or plan.booted_nodes or has_filtered_routes:
        return FEATURES
    if not plan.programs:
        return FEATURES if plan.linux_hosts or plan.used_images else ()
    lines = [" ".join(program.argv) for program in plan.programs]
    lines += [" ".join(command.argv) for command in _commands(plan)]
    script = "\n".join(lines)
    named = [feature for feature in FEATURES if mentions(script, feature.words.split())]
    routers = {router.owner for router in plan.routers}
    if any(program.host in routers for program in plan.programs):
        named.append(MULTICAST_ROUTING)
    return named


def _commands(plan: Plan) -> Iterator[HostCommand]:
    for host in plan.hosts:
        yield from host.commands
    for step in plan.actions:
        yield from step.commands


def _needs_restored_owners(plan: Plan) -> bool:
    return bool(plan.used_images) and os.geteuid() != 0


def _has_namespaces() -> bool:
    return is_linux() and all(check.ok for check in _kernel_checks(with_optional=False) if check.needed)


@cache
def _kernel_checks(*, with_optional: bool) -> tuple[host_checks.Finding, ...]:
    backends.preload(NETNS, with_tools=False)  # the checks run in a child, which would repeat the imports
    return host_checks.run_kernel_checks(with_optional=with_optional)
