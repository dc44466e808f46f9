"""The ``mcast`` command and its subcommands, including the persistent lab commands and the probe tools.

Results go to stdout and progress goes to stderr. Exit codes are defined by ``ExitCode``. User errors and host
errors are reported without a traceback. Subcommands are imported on first use, which keeps ``--help`` fast,
and this module contains none of their logic.
"""

import gc
import os
import sys
from importlib import import_module
from pathlib import Path
from types import TracebackType
lazy import tempfile
lazy import traceback

import click
lazy from click.shell_completion import CompletionItem

import multicast_harness
from .. import site_tools, streams
from ..errors import ExitCode, HarnessError, HostError
from ..terminal import fit_terminal
from .shared.command_group import SuggestingGroup
from .shared.common import QUIET, is_quiet
from .shared.heartbeat import HEARTBEAT
from .shared.reports import discard_earlier_reports

_COMMANDS = {
    "examples": "List the bundled scenarios by symptom, or copy one.",
    "run": "Run scenarios in labs and evaluate the results.",
    "watch": "Watch a run in the terminal, live or as a replay.",
    "predict": "Predict scenario results with the model, without a lab.",
    "what-if": "Predict a scenario with every combination of settings.",
    "audit": "Find the single failures that stall, split or fence a cluster.",
    "search": "Search for a sequence of faults that fails a scenario.",
    "fix": "Search for a fix for a network, and verify it in a lab.",
    "emit": "Print the configuration commands for a scenario's switches.",
    "check": "Validate scenario files and report every error.",
    "plan": "Print a scenario with every port, address and time resolved.",
    "draw": "Draw a scenario's network in SVG, Graphviz or draw.io format.",
    "explain": "Explain hop by hop why a datagram did or did not arrive.",
    "judge": "Re-evaluate a run from its run folder, without a lab.",
    "report": "Write a report of one or more runs as a single HTML file.",
    "profiles": "Show how each vendor's switches handle multicast by default.",
    "platforms": "Test and compare how switch platforms behave.",
    "calibrate": "Measure your own switch, and write its profile.",
    "schema": "Print the comment that enables completion in editors.",
    "collect": "Collect the state and logs of cluster nodes into archives.",
    "diagnose": "Find the cause of a fault in collected archives, and a fix.",
    "read": "Find the probable cause of a fault in pasted output.",
    "import": "Create a scenario from switch and cluster configurations.",
    "check-change": "Check whether a configuration change causes a loss of traffic.",
    "rehearse": "Rehearse a rollout in a replica, and find a safe order.",
    "doctor": "Check what this host is ready for, and what it lacks.",
    "kernel": "Build and list kernels for labs in virtual time.",
    "image": "Prepare, list and remove the images that nodes run from.",
    "mininet": "Show how to use the profiles and topologies in Mininet.",
    "omping": "Test unicast and multicast between hosts, like omping.",
    "ssmpingd": "Respond to ssmping and asmping requests.",
    "ssmping": "Test source-specific multicast from a host that runs ssmpingd.",
    "asmping": "Test any-source multicast from a host that runs ssmpingd.",
    "mcfirst": "Join a group and show which datagrams arrive.",
    "tools": "Bundle the probe tools into a single file for cluster nodes.",
    "up": "Build a scenario's network as a persistent lab.",
    "ps": "List your persistent labs.",
    "exec": "Run a program on a lab node.",
    "shell": "Open a shell on a lab node.",
    "set": "Change a running lab.",
    "traffic": "Start or stop a lab's streams, and show who receives them.",
    "capture": "Show or save the traffic on a lab interface.",
    "down": "Stop a persistent lab.",
    "listen": "Show the querier, members and flooded groups on an interface.",
}
"""The summary of each command, which must fit on one line of ``mcast --help``."""
_SUBPACKAGES = {
    "scenarios": ("examples", "check", "plan", "draw", "run", "predict", "what-if", "search"),
    "review": ("explain", "watch", "report", "judge"),
    "lab": ("up", "ps", "exec", "shell", "set", "traffic", "capture", "down"),
    "setup": ("doctor", "kernel", "image", "mininet", "schema", "profiles", "platforms", "calibrate"),
}
"""The commands that each subpackage implements. The site tools implement all other commands."""
_WITHOUT_HEARTBEAT = frozenset(
    {"exec", "shell", "capture", "watch", "listen", "omping", "ssmping", "asmping", "ssmpingd", "mcfirst"}
)
"""The commands that give the terminal to another program, or show live traffic until the user ends them."""
_REQUESTS_FOR_EXAMPLES = frozenset({"list", "ls", "init", "new", "copy", "scenarios", "faults", "demo"})
"""The words that a new user may try in order to find or create a scenario."""
_GROUPS = {
    "Check and run scenarios": "examples check plan draw run predict what-if search",
    "Inspect results": "explain watch report judge",
    "Work in a persistent lab": "up ps exec shell set traffic capture down",
    "Diagnose a live network": "collect diagnose listen read omping ssmping asmping ssmpingd mcfirst tools",
    "Import and fix configurations": "import fix emit check-change rehearse audit",
    "Setup and reference": "doctor kernel image mininet schema profiles platforms calibrate",
}
"""The groups in ``mcast --help`` and in the reference, each with the names of its commands."""
_MAIN_COMMANDS = "examples run report collect diagnose check-change rehearse audit doctor kernel"
"""The commands that ``mcast --help`` describes. It lists only the names of the others."""
_SIMILAR_COMMANDS = {
    (
        "read",
        "diagnose",
    ): "Use read for a quick list of causes from pasted output. Use diagnose for collected "
    "archives; it also reproduces the fault and tests a fix.",
    ("predict", "run"): "Use predict for a fast simulation that needs no privileges. Use run to confirm the "
    "result on real network stacks, or to run real programs.",
    ("run", "up"): "Use run to evaluate a scenario's expectations. Use up to keep its network running "
    "while you work in it.",
    ("check", "check-change"): "Use check to find errors in scenario files. Use check-change to compare old "
    "and new device configurations.",
    ("check-change", "rehearse"): "Use check-change to evaluate the end state of a change, with or without a "
    "cluster. Use rehearse to find a safe order for a cluster and get a runbook; --no-lab only predicts it.",
    ("audit", "search", "what-if"): "Use audit to try every single failure, search to try random sequences "
    "of faults, and what-if to try other settings.",
    ("fix", "emit"): "Use fix to find out which settings to change. Use emit to print the commands for "
    "settings that you have already chosen.",
    ("explain", "judge"): "Use explain to trace one datagram. Use judge to evaluate the expectations of a "
    "stored run again.",
    ("watch", "report"): "Use watch to follow a run in the terminal. Use report for an HTML file to share.",
    ("listen", "capture"): "Use listen to summarise multicast on a real interface. Use capture to see the "
    "packets in a persistent lab.",
    ("omping", "ssmping", "asmping"): "Use omping to test all pairs of nodes. Use ssmping (source-specific) "
    "or asmping (any-source) to test reception from one server.",
    ("profiles", "platforms", "calibrate"): "Use profiles to look up vendor defaults, platforms to compare "
    "their effects, and calibrate to measure your own switch.",
}
"""Advice on choosing between similar commands, shown in the help of each of them."""

_GC_THRESHOLD = 20_000
"""The number of new objects that starts a garbage collection.

Parsed configurations and run records stay alive, so Python's default of 700 scans them repeatedly in vain.
"""
_HELP = """A network simulator and pytest harness for multicast and cluster faults.

\b
Run a scenario:     mcast examples, then pytest, mcast run or mcast predict
Reproduce a fault:  mcast collect, then mcast diagnose or mcast import
Validate a fix:     mcast check-change, then mcast rehearse

\b
Exit codes: 0 passed, 1 failed, 2 interrupted, 3 internal error, 4 bad input,
5 nothing to do, 6 unsupported host, 7 unverified (a doubt remains)
"""


def _load_command(name: str) -> click.Command:
    for package, commands in _SUBPACKAGES.items():
        if name in commands:
            command: click.Command = import_module(f".{package}.{name.replace('-', '_')}", __name__).command
            return command
    return site_tools.load_command(name)


class _LazyGroup(SuggestingGroup):
    """A command group that imports each subcommand on first use."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        del ctx
        return list(_COMMANDS)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        # The heartbeat starts before the subcommand parses its options.
        ctx.meta[QUIET] = "-q" in args or "--quiet" in args
        return super().parse_args(ctx, args)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        name, command, arguments = super().resolve_command(ctx, args)
        if command is not None:
            discard_earlier_reports(ctx, command, arguments)
        return name, command, arguments

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        del ctx
        if cmd_name not in _COMMANDS:
            return None
        command = _load_command(cmd_name)
        if not gc.isenabled():
            gc.freeze()  # a command that enables the collector need not scan its modules
        command.epilog = "\n\n".join(
            advice for names, advice in _SIMILAR_COMMANDS.items() if cmd_name in names
        )
        return command

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[CompletionItem]:
        """Complete a command name or an option. Unlike click's method, this imports no command."""
        names = [name for name in _COMMANDS if name.startswith(incomplete)]
        options = click.Command.shell_complete(self, ctx, incomplete)
        return [*(CompletionItem(name, help=_COMMANDS[name]) for name in names), *options]

    def suggest_commands(self, ctx: click.Context, name: str) -> list[str]:
        if name.casefold() in _REQUESTS_FOR_EXAMPLES:
            return ["examples"]
        return super().suggest_commands(ctx, name)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        del ctx
        described = _MAIN_COMMANDS.split()
        with formatter.section("Main commands"):
            formatter.write_dl([(name, _COMMANDS[name]) for name in described])
        rows = []
        for heading, names in _GROUPS.items():
            rows.append((heading, ", ".join(name for name in names.split() if name not in described)))
        with formatter.section("Other commands"):
            formatter.write_dl(rows)


@click.group(cls=_LazyGroup, help=_HELP, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(multicast_harness.__version__, prog_name="mcast")
@click.help_option("-h", "--help", help="Show this message, or the options and examples of a command.")
@click.pass_context
def cli(context: click.Context) -> None:
    """The root command group. Its help text is ``_HELP``."""
    name = context.invoked_subcommand or ""
    if name not in _WITHOUT_HEARTBEAT and not is_quiet():
        context.with_resource(HEARTBEAT.running(name))


def main(arguments: list[str] | None = None) -> None:
    """Run ``mcast`` and exit. This is the console entry point.

    Imports account for most of a short run. They produce no garbage, so the garbage collector is disabled
    until ``preload`` re-enables it before the labs start. Pydantic's plugin discovery is also disabled, and
    the interpreter does not collect the imported objects when it exits.
    """
    gc.disable()
    gc.set_threshold(_GC_THRESHOLD)
    os.environ.setdefault("PYDANTIC_DISABLE_PLUGINS", "__all__")
    sys.excepthook = _internal_error
    streams.prepare()
    exit_code = execute(arguments)
    gc.freeze()
    sys.exit(exit_code)


def execute(arguments: list[str] | None = None) -> ExitCode:
    """Run ``mcast`` and return its exit code. ``arguments`` defaults to the process's arguments."""
    try:
        result = cli.main(arguments, prog_name="mcast", standalone_mode=False)
        sys.stdout.flush()
    except click.ClickException as error:
        error.show()
        return ExitCode.BAD_INPUT
    except KeyboardInterrupt, click.Abort:
        click.echo("interrupted", err=True)
        return ExitCode.INTERRUPTED
    except HarnessError as error:
        click.echo(_error_text(error), err=True)
        return error.exit_code
    except BrokenPipeError:  # the reader closed the pipe
        return ExitCode.INTERRUPTED
    return ExitCode(result) if isinstance(result, int) else ExitCode.PASSED


def _error_text(error: HarnessError) -> str:
    """Fit an error message to the terminal. A remedy for the host is often a command, so it stays intact."""
    text = fit_terminal(str(error), err=True)
    if isinstance(error, HostError) and text != str(error):
        return f"{fit_terminal(error.missing, err=True)}\nfix: {error.cure}"
    return text


def _internal_error(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
    """Report an internal error briefly, save its traceback to a file, and exit with status 3."""
    text = "".join(traceback.format_exception(kind, error, trace))
    try:
        if os.environ.get("MCAST_DEBUG"):
            click.echo(text, err=True)
        else:
            place = traceback.extract_tb(trace)[-1] if trace else None
            where = f" in {Path(place.filename).name}:{place.lineno}" if place else ""
            click.echo(f"mcast: internal error{where}: {kind.__name__}: {error}", err=True)
            handle, path = tempfile.mkstemp(prefix="mcast-error-", suffix=".txt", text=True)
            with os.fdopen(handle, "w", encoding="utf-8") as file:
                file.write(text)
            click.echo(f"traceback: {path} (or set MCAST_DEBUG=1)", err=True)
        sys.stdout.flush()
    except OSError, HarnessError:  # the traceback could not be saved
        click.echo(text, err=True)
    sys.stderr.flush()
    os._exit(ExitCode.INTERNAL)
