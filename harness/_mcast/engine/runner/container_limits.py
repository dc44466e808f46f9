"""The assumptions about the parts of a container engine that a lab lacks, for the images that need them.

Some differences have no assumption. Without root, every user of an image has the caller's access to the
shared folders, and set-user-ID bits and supplementary groups have no effect.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import product
from pathlib import PurePosixPath

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.plan.types.model import Plan
from ..images.prepared import PreparedImage

_INIT_SYSTEMS = frozenset({"init", "systemd"})


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandUse:
    """The way in which a run uses an image's command on one ``host``, whose ``private`` folders persist."""

    host: str
    private: Collection[str]


def planned_uses(plan: Plan, prepared: Mapping[str, PreparedImage]) -> Iterator[CommandUse]:
    """Yield a use for each program of a scenario that runs the command of its image."""
    for program in plan.programs:
        images = [prepared[name] for name in plan.images_of(program.host) if name in prepared]
        is_command = program.replaces_cmd or not program.argv
        if is_command or any(image.is_started_by(program.argv) for image in images):
            yield CommandUse(host=program.host, private=program.private)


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
        yield f'{program} has no cgroup, so it may not start its services; boot systemd with "init"'
    if prepared.has_health_check:
        yield "its HEALTHCHECK does not run, so nothing restarts an unhealthy program"
    if is_replaced:
        for volume in prepared.volumes:
            if not any(PurePosixPath(volume).is_relative_to(folder) for folder in use.private):
                yield f'an install step discards its VOLUME {volume}; add that folder to "private"'
