"""Archive entries, and the agent requests that collect their content from a node."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from _mcast.secrets import redact_output
from .commands import LISTINGS

Message = dict[str, Any]
Ask = Callable[[list[Message]], list[Message]]
"""Sends a list of requests to a node's agent and returns one reply per request."""
Scrubber = Callable[[str], str]

TIMEOUT_S = 20.0
MAX_OUTPUT_BYTES = 16 * 2**20
MAX_FILE_BYTES = 2**20
MAX_FILES = 256
"""The maximum number of files that are collected for one pattern."""
_MAX_DETAIL = 300
_DENIED = re.compile(r"permission denied|not permitted|must be root|need to be root|insufficient perm", re.I)


@dataclass(frozen=True, slots=True, kw_only=True)
class Item:
    """A collected file or command output, with its manifest fields. Secrets have already been removed."""

    path: str
    status: str
    command: str = ""
    file: str = ""
    detail: str = ""
    error: str = ""
    """``timeout`` if the time limit was reached, and otherwise empty."""
    text: str | None = None
    exit_code: int = 0
    """The exit status of a command that ran to its end. The manifest does not store it."""

    @property
    def is_gap(self) -> bool:
        """Whether the data exists on the node but was not collected completely."""
        return self.status not in ("ok", "absent")


@dataclass(frozen=True, slots=True, kw_only=True)
class ListingCommand:
    """A run of a command from the table ``LISTINGS``, in which ``key`` selects the row."""

    key: str
    arguments: tuple[str, ...] = ()
    program: str = ""
    """The implementation that replaces the program in the table, if the node has several."""
    omitted_options: tuple[str, ...] = ()
    """The options that the node does not support."""
    scrub: Scrubber = redact_output
    environment: Mapping[str, str] = field(default_factory=dict)
    accepted_codes: tuple[int, ...] = (0,)
    is_cluster_tool: bool = False
    """Whether the command queries a cluster daemon.

    The exit status of such a command can reflect the cluster's state, and its error message is kept as
    evidence.
    """
    skipped: tuple[str, str] | None = None
    """The manifest status and the reason for skipping the command, or None if the command should run."""

    @property
    def name(self) -> str:
        """The name of the file in the archive's ``commands`` folder."""
        name = self.key.format(*self.arguments)
        return name.replace(".json", ".txt") if "-j" in self.omitted_options else name

    @property
    def line(self) -> str:
        """The command line."""
        program, *words = shlex.split(LISTINGS[self.key].command_line(*self.arguments))
        supported = (word for word in words if word not in self.omitted_options)
        return shlex.join((self.program or program, *supported))


def request(operation: str, timeout_s: float = TIMEOUT_S, **arguments: object) -> Message:
    """Build a request for the agent."""
    return {"operation": operation, "timeout_s": timeout_s, **arguments}


def read_request(pattern: str, max_files: int = MAX_FILES) -> Message:
    """Build a request for the files that match a pattern."""
    return request("read", pattern=pattern, limit=MAX_FILE_BYTES, max_files=max_files)


def file_texts(reply: Message) -> dict[str, str]:
    """Return the content of each file in the reply to a read request, keyed by path."""
    return {path: file["text"] for path, file in reply.get("files", {}).items() if "text" in file}


def summarise(message: str) -> str:
    """Return an error message as one short line without secrets."""
    return " ".join(redact_output(message).split())[:_MAX_DETAIL]


def file_items(pattern: str, reply: Message, scrub: Scrubber) -> list[Item]:
    """Convert the reply to a read request into one archive entry per file."""
    if reply["status"] != "ok":
        status, detail, error = reply["status"], reply["detail"], reply.get("error", "")
        return [Item(path=f"files{pattern}", file=pattern, status=status, detail=detail, error=error)]
    items = [
        Item(
            path=f"files{path}",
            file=path,
            status=file["status"],
            detail="the file exceeds the size limit"
            if file["status"] == "truncated"
            else file.get("detail", ""),
            text=scrub(file["text"]) if "text" in file else None,
        )
        for path, file in reply["files"].items()
    ]
    if reply["omitted"]:
        detail = f"{reply['omitted']} files beyond the first {MAX_FILES} were not read"
        items.append(Item(path=f"files{pattern}", file=pattern, status="failed", detail=detail))
    return items


def run_commands(ask: Ask, commands: Sequence[ListingCommand]) -> list[Item]:
    """Run commands on a node and return one archive entry per command."""
    requests = [
        request(
            "run",
            arguments=shlex.split(command.line),
            limit=MAX_OUTPUT_BYTES,
            environment=dict(command.environment),
        )
        for command in commands
        if command.skipped is None
    ]
    replies = iter(ask(requests))
    items = []
    for command in commands:
        skipped = command.skipped
        reply = next(replies) if skipped is None else {"status": skipped[0], "detail": skipped[1]}
        items.append(_command_item(command, reply))
    return items


def _command_item(command: ListingCommand, reply: Message) -> Item:
    status, detail = reply["status"], reply.get("detail", "")
    text, errors = reply.get("text"), reply.get("errors", "")
    if reply.get("code", 0) not in command.accepted_codes:
        detail = summarise(f"exit status {reply['code']}: {errors}").rstrip(":")
        if command.is_cluster_tool and text and not errors:
            status = "ok"
        elif _DENIED.search(errors):
            status, text = "unreadable", None
        else:
            status, text = "failed", f"{text}{errors}" if command.is_cluster_tool else None
    elif status == "failed":
        text = None
    elif status == "ok":
        detail = summarise(errors)
    content = None if text is None else command.scrub(text)
    return Item(
        exit_code=reply.get("code", 0),
        path=f"commands/{command.name}",
        command=command.line,
        status=status,
        detail=detail,
        error=reply.get("error", ""),
        text=content,
    )
