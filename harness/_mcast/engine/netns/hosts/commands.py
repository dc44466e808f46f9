"""Run configuration commands with the real tools in the current thread's network namespace.

The tools are run with an argument vector and a time limit, never through a shell, and receive only the
environment defined here. Starting a process is expensive in virtual time, so consecutive iproute2 commands
or iptables rules run as one batch, and kernel settings are written directly.
"""

import os
import re
import subprocess
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from _mcast.config.linux_commands import MAX_LINE_BYTES, LinuxCommand, find_virtual_time_need, sysctl_path
from _mcast.config.ovs_commands import VSCTL
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.errors import LabError
from _mcast.net.sockets.system_calls import memfd_create
from ..linux.tools import PATH, find_tool

LIMIT_S = 10.0
"""The time limit, in seconds, for one process. A command normally takes a few milliseconds."""
_BATCH_TOOLS = ("ip", "bridge", "tc")
_RULE_TOOLS = ("iptables", "ip6tables")
_RULE_OPTION = re.compile(r"-[46tw]|--(?:ipv|ta|wa)")
"""Matches the start of an option that a restore tool ignores, or accepts only on its own command line."""
_BATCH_WORD = re.compile(r"[\w.:/@%,=+-]+|!")
"""Matches an argument that needs no quoting in a batch file."""
_BATCH_FAILURE = re.compile(r"^Command failed -:(\d+)\n?", re.MULTILINE)


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandResult:
    """The standard output of a command, and its error message, which is empty if it succeeded."""

    output: str = ""
    error: str = ""


RunVsctl = Callable[[LinuxCommand], CommandResult]
"""A function that runs an ``ovs-vsctl`` command against the daemons of one host."""


def has_corosync() -> bool:
    """Return whether a lab can run the installed corosync instead of the built-in node."""
    return find_tool("corosync") is not None


def run_commands(commands: Sequence[LinuxCommand], run_vsctl: RunVsctl | None = None) -> list[CommandResult]:
    """Run all commands, even if some fail, and return their results. Raises LabError after a timeout.

    Without ``run_vsctl``, ``ovs-vsctl`` commands fail, because they would reach the system's own daemons.
    """
    results: list[CommandResult] = []
    for prefix, group in groupby(commands, key=_batch_prefix):
        if prefix and prefix[0] in _RULE_TOOLS:
            results += _append_rules(prefix[0], list(group))
        elif prefix:
            results += _run_batch(prefix, [command.argv[len(prefix) :] for command in group])
        else:
            results += (_run_single(command, run_vsctl) for command in group)
    return results


def _batch_prefix(command: LinuxCommand) -> tuple[str, ...]:
    """Return the tool and its address family option, or an empty tuple if the command cannot be batched."""
    argv = command.argv
    if argv[0] in _RULE_TOOLS:
        return argv[:1] if _is_plain_rule(argv) else ()
    length = 2 if argv[1:2] in {("-4",), ("-6",)} else 1
    is_plain = (
        len(argv) > length and not argv[length].startswith("-") and all(map(_BATCH_WORD.fullmatch, argv))
    )
    return argv[:length] if argv[0] in _BATCH_TOOLS and is_plain else ()


def _is_plain_rule(argv: tuple[str, ...]) -> bool:
    """Return whether a command appends a rule to the filter table, and means the same in a rule file."""
    if argv[1:2] != ("-A",) or len(" ".join(argv).encode()) > MAX_LINE_BYTES:
        return False
    return all(_BATCH_WORD.fullmatch(word) and not _RULE_OPTION.match(word) for word in argv)


def _append_rules(tool: str, commands: Sequence[LinuxCommand]) -> list[CommandResult]:
    """Append rules in one transaction. If that fails, it changes nothing, and each rule runs on its own."""
    script = "\n".join(("*filter", *(" ".join(command.argv[1:]) for command in commands), "COMMIT\n"))
    if not _execute(LinuxCommand((f"{tool}-restore", "--noflush"), script)).returncode:
        return [CommandResult()] * len(commands)
    return [run_program(command) for command in commands]


def _run_batch(prefix: tuple[str, ...], lines: Sequence[tuple[str, ...]]) -> Iterator[CommandResult]:
    """Run iproute2 commands in as few processes as possible.

    A syntax error ends the process without a line number. The commands are therefore alternated with an
    unknown command, whose message shows how far the batch has come.
    """
    while lines:
        script = "".join(f"{' '.join(line)}\nmarker\n" for line in lines)
        stderr = _execute(LinuxCommand((*prefix, "-force", "-batch", "-"), script)).stderr
        *reports, rest = _BATCH_FAILURE.split(stderr)
        done, error = 0, ""
        for message, number in zip(reports[::2], map(int, reports[1::2]), strict=True):
            if number % 2:
                error = message.strip() or "the command failed"
            else:
                yield CommandResult(error=error)
                done, error = done + 1, ""
        if done < len(lines):
            yield CommandResult(error=error or rest.strip() or "the command failed")
        lines = lines[done + 1 :]


def _run_single(command: LinuxCommand, run_vsctl: RunVsctl | None) -> CommandResult:
    if (need := find_virtual_time_need(command)) and not is_guest_kernel():
        return CommandResult(error=need)
    if command.argv[0] == "sysctl":
        return _write_sysctls(command.argv[1:])
    if command.argv[0] != VSCTL:
        return run_program(command)
    if run_vsctl is None:
        return CommandResult(error="this host has no Open vSwitch")
    return run_vsctl(command)


def run_program(command: LinuxCommand) -> CommandResult:
    """Run one tool in a separate process. Raises LabError after a timeout."""
    done = _execute(command)
    error = (done.stderr.strip() or f"exit status {done.returncode}") if done.returncode else ""
    return CommandResult(output=done.stdout, error=error)


def _write_sysctls(arguments: Sequence[str]) -> CommandResult:
    """Write ``KEY=VALUE`` arguments to /proc/sys/net, which shows the current thread's namespace."""
    for argument in arguments:
        if argument.startswith("-"):
            continue
        key, _, value = argument.partition("=")
        path = sysctl_path(key)
        if not path.startswith("net/") or ".." in path.split("/"):
            return CommandResult(error=f"{key} is not a setting of a network namespace")
        try:
            with Path("/proc/sys", path).open("r+b", buffering=0) as setting:
                setting.write(value.encode())
        except OSError as error:
            return CommandResult(error=f"{key}: {error.strerror}")
    return CommandResult()


def _execute(command: LinuxCommand) -> subprocess.CompletedProcess[str]:
    tool, *arguments = command.argv
    path = find_tool(tool)
    if path is None:
        return subprocess.CompletedProcess(command.argv, 127, "", f"{tool} is not installed")
    # Legacy iptables locks a file in /run, which only root can write and which all namespaces share.
    lock = memfd_create("xtables.lock")
    try:
        return subprocess.run(  # noqa: S603  a known tool, by its full path, without a shell
            (path, *arguments),
            input=command.input,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=LIMIT_S,
            check=False,
            pass_fds=(lock,),
            env={"PATH": PATH, "LC_ALL": "C", "XTABLES_LOCKFILE": f"/proc/self/fd/{lock}"},
        )
    except subprocess.TimeoutExpired as error:
        raise LabError(f"{command} timed out after {LIMIT_S:g} s") from error
    finally:
        os.close(lock)
