"""The assumptions about the parts of a container engine that a lab lacks, for the images that need them."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import product
from pathlib import PurePosixPath

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.plan.types.model import Action, ActionKind, Plan
from multicast_harness._internal.plan.types.programs import PlanProgram, ProgramOperation
from ..images.prepared import PreparedImage

_INIT_SYSTEMS = frozenset({"init", "systemd"})
_FORWARDING_INITS = frozenset({"tini", "dumb-init", "catatonit"})
"""The programs that are process 1 in place of the command, and pass signals on to it."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandUse:
    """The way in which a run uses an image's command on one ``host``, whose ``private`` folders persist."""

    host: str
    private: Collection[str]
    is_stopped: bool


def planned_uses(plan: Plan) -> Iterator[CommandUse]:
    """Yield a use for each program of a scenario that runs the command of its image."""
    for program in plan.programs:
        if not program.argv:
            is_stopped = any(_stops(action, program) for action in plan.actions)
            yield CommandUse(host=program.host, private=program.private, is_stopped=is_stopped)


def _stops(action: Action, program: PlanProgram) -> bool:
    if action.target != program.host:
        return False
    if action.program is None:
        return action.kind is ActionKind.SHUTDOWN
    return action.program.name == program.name and action.program.operation is ProgramOperation.STOP


def container_assumptions(
    plan: Plan, prepared: Mapping[str, PreparedImage], uses: Iterable[CommandUse]
) -> Iterator[Assumption]:
    """Yield the ways in which a container engine would treat the commands of the images differently."""
    for use, image in product(uses, plan.used_images):
        installed = plan.images_of(use.host)
        if image.name not in installed or image.name not in prepared:
            continue
        for difference in _differences(prepared[image.name], use, is_replaced=len(installed) > 1):
            reason = f"the image {image.name} does not run as in a container: {difference}"
            yield AssumptionCode.IMAGE.assumption(file=str(plan.file), line=image.line, reason=reason)


def _differences(prepared: PreparedImage, use: CommandUse, *, is_replaced: bool) -> Iterator[str]:
    program = PurePosixPath(prepared.command[0]).name if prepared.command else ""
    if program in _INIT_SYSTEMS:
        yield f"{program} is not process 1, so it may not start its services"
    elif use.is_stopped and program not in _FORWARDING_INITS:
        yield "its command is not process 1, which would ignore a stop signal that it does not handle"
    if prepared.has_health_check:
        yield "its HEALTHCHECK does not run, so nothing restarts an unhealthy program"
    if is_replaced:
        for volume in prepared.volumes:
            if not any(PurePosixPath(volume).is_relative_to(folder) for folder in use.private):
                yield f'an install step discards its VOLUME {volume}; add that folder to "private"'
