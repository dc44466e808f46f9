"""Resolve the ``images`` section of a scenario, and find the software that does not use its image."""

from collections.abc import Collection, Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.name_matching import format_names
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import Scenario
from ..resolve.names import ErrorCollector, Loc
from ..types.conditional import AssumptionCondition, ConditionalAssumption
from ..types.images import PlanImage
from ..types.implementations import Made
from ..types.model import Action, ActionKind, Plan
from ..types.programs import ProgramOperation
from .real_programs import installed_clusters

_COROSYNC = "corosync"
_COROSYNC_STARTS = frozenset({ActionKind.START_COROSYNC, ActionKind.RESTART_COROSYNC})


def plan_images(variant: LoadedVariant, errors: ErrorCollector) -> tuple[PlanImage, ...]:
    """Return the defined images, and report each reference to an undefined image."""
    defined = variant.scenario.images
    for loc, name in _references(variant.scenario):
        if name is not None and name not in defined:
            errors.add_unknown((*loc, "image"), "image", name, tuple(defined))
    return tuple(
        PlanImage(name=name, source=image.to_source(), line=variant.where(("images", name), key=True).line)
        for name, image in defined.items()
    )


def _references(scenario: Scenario) -> Iterator[tuple[Loc, str | None]]:
    for name, node in scenario.network.nodes.items():
        yield ("network", "nodes", name), node.image
    for name, router in scenario.network.routers.items():
        yield ("network", "routers", name), router.image
    for index, step in enumerate(scenario.timeline):
        if step.install is not None:
            yield ("timeline", index, "install"), step.install.image


def image_assumptions(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption | ConditionalAssumption]:
    """Yield an assumption for each image that the model, a built-in tool or the timeline does not run."""
    if not plan.used_images:
        return
    for image in plan.used_images:
        reason = f"the model does not run the software in the image {image.name}"
        assumption = AssumptionCode.IMAGE.assumption(file=str(plan.file), line=image.line, reason=reason)
        yield ConditionalAssumption(
            assumption=assumption, condition=AssumptionCondition.PREDICTED, subjects=()
        )
    if plan.expectations:  # otherwise, a test or a user may start the programs
        for index, action in enumerate(plan.actions):
            if not action.image:
                continue
            started = _started_software(plan, action, plan.actions[index + 1 :])
            outdated = _daemons(plan, action.target) - started
            if outdated or not started:
                yield unused_install(plan, action, outdated)
    for tool in plan.tools:
        hosts = [host for host in (*tool.parties, *tool.helpers) if plan.images_of(host)]
        hosts = [host for host in hosts if not plan.host(host).init]  # the tool tests the booted network
        if hosts and tool.made is Made.NATIVE:
            reason = (
                f"{tool.name} uses the built-in {tool.program}, not the image of {format_names(hosts)}, "
                'because it does not have "tool: system"'
            )
            yield variant.assumption_at(("traffic", tool.name), AssumptionCode.IMAGE, reason)


def ownership_assumptions(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each image whose user may access files that belong to other users."""
    for image in plan.used_images:
        if image.lacks_owners:
            reason = (
                f"all files of the image {image.name} belong to its user, so wrong permissions go unnoticed; "
                "run the lab as root, or use an archive in virtual time with a current kernel"
            )
            yield AssumptionCode.IMAGE.assumption(file=str(plan.file), line=image.line, reason=reason)


def unused_install(plan: Plan, install: Action, outdated: Collection[str]) -> Assumption:
    """Return the assumption for an ``install`` step after which the ``outdated`` programs do not restart.

    Without such programs, the assumption states that no program starts after the step.
    """
    subject = f"{format_names(sorted(outdated))} on {install.target}" if outdated else install.target
    reason = f"the image {install.image} is not tested with {subject}; add a restart after the step"
    return AssumptionCode.IMAGE.assumption(
        file=str(plan.file), line=install.line, text=install.text, reason=reason
    )


def _daemons(plan: Plan, node: str) -> set[str]:
    """Return the names of the programs that keep running on a node."""
    names = set()
    for program in plan.programs:
        if program.host == node and program.autostart and not program.may_exit:
            names.add(program.name)
    for cluster in installed_clusters(plan):
        if any(plan.host(name).owner == node for name in cluster.hosts):
            names.add(_COROSYNC)
    return names


def _started_software(plan: Plan, install: Action, later: Sequence[Action]) -> set[str]:
    """Return the programs that a host starts after an ``install`` step, and before its next such step."""
    hosts = {host.name for host in plan.interfaces_of(install.target)}
    at_boot = {program.name for program in plan.programs if program.host in hosts and program.autostart}
    at_boot.update(tool.program for tool in plan.tools if hosts.intersection((*tool.parties, *tool.helpers)))
    started = set()
    until_s = plan.duration_s
    for action in later:
        if action.target not in hosts:
            continue
        if action.image:
            until_s = action.at_s
            break
        if action.kind is ActionKind.BOOT:
            started |= at_boot
        elif action.kind in _COROSYNC_STARTS:
            started.add(_COROSYNC)
        elif action.program and action.program.operation in {
            ProgramOperation.START,
            ProgramOperation.RESTART,
        }:
            started.add(action.program.name)
    if install.at_s <= plan.host(install.target).starts_s < until_s:
        started |= at_boot
    for tool in plan.tools:
        if any(install.at_s <= tool.start_of(host) < until_s for host in hosts.intersection(tool.parties)):
            started.add(tool.program)
    return started
