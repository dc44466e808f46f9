"""Scenario models for the user's own programs and for the timeline steps that control them."""

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import BeforeValidator, Field, WithJsonSchema, field_validator, model_validator

from ..fields import AlsoAccepts, HostSelection, Name, Texts
from ..strict import Strict

PROGRAM_ACTIONS = (
    "start_program",
    "stop_program",
    "kill_program",
    "pause_program",
    "resume_program",
    "restart_program",
    "signal_program",
)
_SignalName = Literal[
    "HUP", "INT", "QUIT", "ABRT", "KILL", "USR1", "USR2", "SEGV", "PIPE", "ALRM", "TERM",
    "CONT", "STOP", "TSTP", "TTIN", "TTOU", "WINCH",
]  # fmt: skip


def _as_text(value: Any) -> Any:
    """Convert a YAML number or boolean to a string. The planner later restores the original source text."""
    return str(value) if isinstance(value, int | float) else value


_Word = Annotated[str, BeforeValidator(_as_text), WithJsonSchema({"type": ["string", "number", "boolean"]})]


class Program(Strict):
    """A program that runs on some of the nodes.

    In ``run``, ``env``, ``cwd``, ``logs`` and the source paths of ``files``, {node} and {address} stand for
    the node's name and IPv4 address. In ``run``, ``env`` and the contents of ``files``, placeholders such as
    ${mcast:n1.address} and ${mcast:peers.name} refer to any hosts.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "command": 'use "run" instead',
        "start": 'use "autostart: false" and a start_program step',
    }

    run: tuple[_Word, ...] = Field(
        (),
        min_length=1,
        description="The program and its arguments. Paths are relative to the scenario file. On a host with "
        "an image, paths refer to the image, and the default is the image's command.",
    )
    args: tuple[_Word, ...] | None = Field(
        None, description="The arguments for the ENTRYPOINT of the host's image. They replace its CMD."
    )
    on: HostSelection = Field(("all",), description="The hosts that run the program. Defaults to all nodes.")
    env: dict[Annotated[str, Field(pattern=r"^[A-Za-z_]\w*$")], _Word] = Field(
        default_factory=dict, description="Additional environment variables."
    )
    files: dict[str, str] = Field(
        default_factory=dict,
        description="Files that only the node sees. Maps an absolute path on the node to a source file.",
    )
    private: Texts = Field((), description="Additional directories that start empty on each node.")
    user: (
        Annotated[str, BeforeValidator(_as_text), WithJsonSchema({"type": ["string", "integer"]})] | None
    ) = Field(None, description="The name or ID of the user in the node's passwd file that runs the program.")
    cwd: str | None = Field(None, description="The working directory on the node.")
    logs: Texts = Field(
        (), description="The absolute paths or glob patterns of log files, which the run folder keeps."
    )
    autostart: bool = Field(True, description="Whether the program starts whenever its node starts.")
    may_exit: bool = Field(False, description="Whether the program may exit at any time, with any status.")

    @field_validator("run", mode="before")
    @classmethod
    def _reject_command_line(cls, value: Any) -> Any:
        if isinstance(value, str):
            raise ValueError("expected a list with the program and each argument, such as [./app, --verbose]")
        return value

    @model_validator(mode="after")
    def _has_one_command(self) -> Self:
        if self.run and self.args is not None:
            raise ValueError('"args" applies only to the command of an image; append the arguments to "run"')
        return self


class ProgramTarget(Strict):
    """The program that a timeline step controls. A plain name selects the program on all of its hosts."""

    program: Name = Field(description="The name of the program, as defined under programs.")
    on: HostSelection = Field(("all",), description="The hosts. Defaults to all that run the program.")


class ProgramSignal(ProgramTarget):
    """A signal for the main process of a program."""

    signal: _SignalName = Field(description="The name of the signal without SIG, such as HUP.")


ProgramSelection = Annotated[
    ProgramTarget,
    BeforeValidator(lambda value: {"program": value} if isinstance(value, str) else value),
    AlsoAccepts({"type": "string"}, listed_first=True),
]
