"""Prepare the images of a plan before its lab starts, and check that they contain the plan's programs."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import product
from pathlib import Path, PurePosixPath

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import Problem, ScenarioError
from _mcast.image_sources import SourceKind
from _mcast.plan.types.booting import SYSTEMD
from _mcast.plan.types.images import PlanImage
from _mcast.plan.types.implementations import Made
from _mcast.plan.types.model import Plan
from _mcast.plan.types.programs import PlanProgram
from _mcast.plan.workloads.images import ownership_assumptions
from _mcast.plan.workloads.real_programs import installed_clusters
lazy from _mcast.config.boot_limits import ONLY_IN_VIRTUAL_TIME
from ..common.base import Backend
from ..images import attributes, trees
from ..images.prepared import PreparedImage
from .container_limits import container_assumptions, planned_uses
from .events import Listener, PhaseEntered
lazy from ..common.probe_programs import installed_program
lazy from ..images import preparation
lazy from ..netns.sandbox import corosync_banner
lazy from ..netns.sandbox.cgroups import is_delegated
lazy from ..netns.sandbox.image_root import can_remove_folders
lazy from ..netns.workloads.installed_programs import required_programs
lazy from ..node_programs.isolation import TOOL_PATH


def prepare_images(
    plan: Plan,
    images: Iterable[PlanImage],
    on_progress: Callable[[str], None] = lambda _: None,
    *,
    backend: Backend | None = None,
) -> tuple[Plan, dict[str, PreparedImage]]:
    """Return the plan with the digests of some of its images, and those images by name.

    The plan's assumptions apply to ``backend``. Raises ImageError or HostError if an image cannot be
    prepared, and ScenarioError if it lacks a program.
    """
    prepared = {}
    for image in images:
        prepared[image.name] = preparation.prepare(image.source, plan.file.parent, on_progress)
    if not prepared:
        return plan, prepared
    problems = [*_missing_systemd(plan, prepared), *_missing_commands(plan, prepared)]
    problems += _missing_tools(plan, prepared)
    if problems:
        raise ScenarioError(tuple(dict.fromkeys(problems)))
    _check_transports(plan, prepared)
    recorded = tuple(_as_prepared(image, prepared.get(image.name), backend) for image in plan.images)
    plan = replace(plan, images=recorded, assumptions=tuple(remaining_assumptions(plan, backend)))
    of_commands = container_assumptions(plan, prepared, planned_uses(plan, prepared))
    of_host = [*ownership_assumptions(plan), *_undelegated_cgroup(plan, backend)]
    of_host += _permanent_folders(plan, backend)
    assumptions = dict.fromkeys((*plan.assumptions, *of_host, *of_commands))
    return replace(plan, assumptions=tuple(assumptions)), prepared


def remaining_assumptions(plan: Plan, backend: Backend | None) -> Iterator[Assumption]:
    """Yield the plan's assumptions, except those about boot settings that the backend applies."""
    is_virtual = bool(getattr(backend, "kernel", ""))
    for assumption in plan.assumptions:
        if not (is_virtual and assumption.reason.startswith(ONLY_IN_VIRTUAL_TIME)):
            yield assumption


def _undelegated_cgroup(plan: Plan, backend: Backend | None) -> Iterator[Assumption]:
    if plan.booted_nodes and backend is not None and backend.name == "netns":
        reason = (
            "this host's systemd may rearrange the cgroups of the booted nodes; use virtual time, or start "
            "mcast with systemd-run --scope -p Delegate=yes"
        )
        if not is_delegated():
            yield AssumptionCode.BOOT_SETTING.assumption(file=str(plan.file), reason=reason)


def _permanent_folders(plan: Plan, backend: Backend | None) -> Iterator[Assumption]:
    if plan.used_images and backend is not None and backend.name in {"netns", "mininet"}:
        reason = (
            "without root on this kernel, a program that removes or replaces a folder of an image gets an "
            "I/O error; use virtual time, root or Linux 6.6"
        )
        if not can_remove_folders():
            yield AssumptionCode.IMAGE.assumption(file=str(plan.file), reason=reason)


def _as_prepared(image: PlanImage, prepared: PreparedImage | None, backend: Backend | None) -> PlanImage:
    if prepared is None:
        return replace(image, digest="")
    # Only the kernel for virtual time can restore the owners without root.
    is_restored = bool(getattr(backend, "kernel", "")) and attributes.is_recorded(prepared.root)
    lacks_owners = prepared.uid != 0 and os.geteuid() != 0 and not is_restored
    return replace(image, digest=prepared.digest, lacks_owners=lacks_owners)


def report_preparation(listen: Listener, key: str) -> Callable[[str], None]:
    """Return a progress callback that reports each stage of the preparation as a phase of a run."""
    return lambda stage: listen(PhaseEntered(key=key, phase=stage, real_s=0.0, is_preparation=True))


def _missing_systemd(plan: Plan, prepared: Mapping[str, PreparedImage]) -> Iterator[Problem]:
    """Yield an error for each image that a node cannot boot."""
    booted = {plan.host(node).image for node in plan.booted_nodes}
    for image in plan.used_images:
        if image.name not in booted:
            continue
        if image.source.kind is SourceKind.DEBIAN and not image.source.installed:
            remedy = 'add "installed: true"'
        elif not is_file(prepared[image.name].root, PurePosixPath(SYSTEMD)):
            remedy = "add the package systemd"
        else:
            continue
        message = f'a node with "init" cannot boot the image {image.name}; {remedy}'
        yield Problem(file=plan.file, line=image.line, column=1, message=message)


def _missing_commands(plan: Plan, prepared: Mapping[str, PreparedImage]) -> Iterator[Problem]:
    """Yield an error for each program that no image of its host can run."""
    for program in plan.programs:
        # A booted node can get a program from its files or from an earlier program.
        if not (initial := plan.host(program.host).image) or program.host in plan.booted_nodes:
            continue
        obstacles = [_describe_obstacle(program, prepared[name]) for name in plan.images_of(program.host)]
        if all(obstacles):
            message = f"{program.name}: the image {initial} {obstacles[0]}"
            yield Problem(file=plan.file, line=program.line, column=1, message=message)


def _describe_obstacle(program: PlanProgram, image: PreparedImage) -> str:
    """State why an image cannot run a program. Return an empty string if it may be able to."""
    if not (argv := image.complete(program.argv, replaces_cmd=program.replaces_cmd)):
        return 'has no command; add "run"'
    command = argv[0]
    if command.startswith("/") and Path(command).exists():
        return ""  # the path may be shared with the node
    search_path = dict((*image.environment, *program.environment))["PATH"]
    if _has_program(image, command, image.directory if "/" in command else search_path):
        return ""
    return f'does not contain {command}; add it to the image, or add a script with "files" and run it with sh'


def _missing_tools(plan: Plan, prepared: Mapping[str, PreparedImage]) -> Iterator[Problem]:
    """Yield an error for each program of an installed tool that is missing in an image of its host."""
    installed = [tool for tool in plan.tools if tool.made is Made.SYSTEM]
    for tool, image in product(installed, plan.used_images):
        programs: dict[str, str] = {}
        for host in (*tool.parties, *tool.helpers):
            if image.name in plan.images_of(host):
                programs |= required_programs(plan, tool, host)
        for program, package in programs.items():
            if not _has_program(prepared[image.name], program, TOOL_PATH):
                remedy = f"add the package {package}" if package else "set tool: native"
                message = (
                    f"the image {image.name} does not contain {program}, which {tool.name} needs; {remedy}"
                )
                yield Problem(file=plan.file, line=image.line, column=1, message=message)


def _check_transports(plan: Plan, prepared: Mapping[str, PreparedImage]) -> None:
    """Raise ScenarioError if the corosync of an image was built without the transport of its cluster."""
    for tool, image in product(installed_clusters(plan), plan.used_images):
        if tool.uses_knet:
            continue
        if not any(image.name in plan.images_of(host) for host in tool.hosts):
            continue
        banner = corosync_banner.corosync_banner(prepared[image.name].root)
        if banner and (lacking := installed_program(tool).lacks(tool, banner)):
            message = f"{image.name}: {lacking}; use another image or the knet transport"
            raise ScenarioError.for_file(plan.file, message, line=image.line)


def _has_program(image: PreparedImage, command: str, search_path: str) -> bool:
    candidates = (PurePosixPath(image.directory, folder, command) for folder in search_path.split(":"))
    return any(is_file(image.root, path) for path in candidates)


def is_file(root: Path, path: PurePosixPath) -> bool:
    """Return whether a path is a file in an image, whose symbolic links are relative to ``root``."""
    resolved = trees.resolve(root, path)
    return resolved is not None and os.path.isfile(resolved)  # noqa: PTH113  must not raise
