"""Pre-run checks for scenarios that contain user programs."""

import os
import shutil
from collections.abc import Iterator, Sequence

from _mcast.errors import Problem, ScenarioError
from _mcast.plan.types.images import PlanImage
from _mcast.plan.types.model import Plan
from _mcast.plan.types.programs import PlanProgram

ALLOW_OPTION = "--allow-programs"


def check_allowed(plan: Plan, images: Sequence[PlanImage], *, allowed: bool) -> None:
    """Raise ScenarioError if a lab would run programs or ``images``, and the user has not allowed that."""
    if (software := plan.programs or images) and not allowed:
        message = (
            "this scenario runs programs with your permissions; if you trust the file, use "
            f"{ALLOW_OPTION}, pytest --harness-allow-programs or allow_programs=True"
        )
        raise ScenarioError((_problem(plan, software[0], message),))


def check_program_files(plan: Plan) -> None:
    """Raise ScenarioError if a program's executable or one of its input files is missing."""
    problems = [
        _problem(plan, program, message) for program in plan.programs for message in _missing(plan, program)
    ]
    if problems:
        raise ScenarioError(tuple(problems))


def _missing(plan: Plan, program: PlanProgram) -> Iterator[str]:
    if not plan.images_of(program.host):  # an image is checked once it has been prepared
        yield from _missing_command(plan, program)
    for _, source in program.files:
        if not (plan.file.parent / source).is_file():
            yield f"the file {source} does not exist; paths are relative to the scenario file"


def _missing_command(plan: Plan, program: PlanProgram) -> Iterator[str]:
    directory, command = plan.file.parent, program.argv[0]
    if "/" not in command:
        if shutil.which(command, path=dict(program.environment).get("PATH")) is None:
            hint = f"use ./{command}" if (directory / command).is_file() else "install it or give its path"
            yield f"the command {command} is not in PATH; {hint}"
    elif program.cwd and not os.path.isabs(command):  # noqa: PTH117
        return  # the directory may exist only on the node
    elif not (directory / command).is_file():
        yield f"the program {command} does not exist; paths are relative to the scenario file"
    elif not os.access(directory / command, os.X_OK):
        yield f"the program {command} is not executable; run chmod +x {directory / command}"


def _problem(plan: Plan, program: PlanProgram | PlanImage, message: str) -> Problem:
    return Problem(file=plan.file, line=program.line, column=1, message=f"{program.name}: {message}")
