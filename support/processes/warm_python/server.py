"""Import pytest and the harness, then fork for each client: server.py LISTENING-DESCRIPTOR COMMAND

Each client gets two processes: a fork that runs the program, and its parent, which reports the exit status.
The server exits when its standard input closes.
"""

import gc
import marshal
import os
import runpy
import select
import signal
import socket
import sys
import tempfile
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from types import ModuleType

import pytest

lazy from _mcast.engine.child_process import fork
lazy from _mcast.net.sockets.system_calls import pidfd_open

PACKAGE = "_mcast"
MODULES = (
    "analysis.verdicts.assumptions",
    "cli.scenarios.run",
    "review.repetitions",
    "engine.model.simulation",
    "engine.runner.pool",
    "engine.runner.scenario_redaction",
    "plan.serialize.tool_keys",
    "pytest_plugin.html",
    "pytest_plugin.items",
    "pytest_plugin.shard",
    "testing.what_if.answer",
)
SCENARIO = Path(__file__).parents[3] / "scenarios" / "querier-missing" / "short-test-passes.scenario.yaml"


class Preloader:
    """Imports the harness during a pytest session, because pytest warns about plugins imported earlier."""

    def pytest_sessionstart(self) -> None:
        for name in MODULES:
            import_module(f"{PACKAGE}.{name}")
        import_module(f"{PACKAGE}.plan.build").build_all(SCENARIO)  # creates the validators


def reap_children(*_: object) -> None:
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


def accept_clients(listener: socket.socket) -> socket.socket:
    """Fork for each client. Return the client's connection in the fork, and never return in the server."""
    signal.signal(signal.SIGCHLD, reap_children)
    while sys.stdin not in select.select([listener, sys.stdin], [], [])[0]:
        connection, _ = listener.accept()
        if fork() == 0:
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            listener.close()
            return connection
        connection.close()
    os._exit(0)


def supervise(program: int, connection: socket.socket) -> None:
    """Report the program's exit status to the client, or kill the program if the client ends first."""
    if connection in select.select([connection, pidfd_open(program)], [], [])[0]:
        os.kill(program, signal.SIGKILL)
        os.waitpid(program, 0)
        return
    code = os.waitstatus_to_exitcode(os.waitpid(program, 0)[1])
    connection.send(bytes([code if code >= 0 else 128 - code]))


def adopt(streams: list[int], folder: str, environment: dict[str, str]) -> None:
    """Take over the client's standard streams, working directory and environment."""
    for number, (name, mode) in enumerate((("stdin", "r"), ("stdout", "w"), ("stderr", "w"))):
        os.dup2(streams[number], number)
        os.close(streams[number])
        stream = os.fdopen(number, mode, buffering=1, errors=getattr(sys, name).errors, closefd=False)
        setattr(sys, name, stream)
        setattr(sys, f"__{name}__", stream)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    tempfile.tempdir = None
    sys.path[:0] = [folder, *filter(None, environment.get("PYTHONPATH", "").split(os.pathsep))]


def run(arguments: list[str]) -> None:
    """Run a program as ``python`` would with these arguments."""
    while arguments[0] in ("-u", "-B"):
        sys.dont_write_bytecode |= arguments.pop(0) == "-B"
    option, program = arguments[0][:2], arguments[0][2:] or arguments.pop(1)
    sys.argv = [option, *arguments[1:]]
    if option == "-m":
        runpy.run_module(program, run_name="__main__", alter_sys=True)
    elif option == "-c":
        sys.modules["__main__"] = ModuleType("__main__")
        exec(program, vars(sys.modules["__main__"]))
    else:
        sys.exit(f"the fork server does not support {option}; use -m or -c, or a real interpreter")


def main() -> None:
    listener, command = socket.socket(fileno=int(sys.argv[1])), sys.argv[2]
    gc.disable()
    preloaded = pytest.main(["--collect-only", "-p", "no:cacheprovider"], plugins=[Preloader()])
    assert preloaded is pytest.ExitCode.NO_TESTS_COLLECTED, preloaded
    sys.stdout.flush()
    gc.freeze()
    gc.set_threshold(50_000)  # short programs produce little garbage
    gc.enable()
    sys.executable = command  # the workers of xdist are then forks too

    with accept_clients(listener) as connection:
        _, streams, _, _ = socket.recv_fds(connection, 1, 3)
        with connection.makefile("rb") as request:
            arguments, folder, environment = marshal.load(request)
        if program := fork():
            for stream in streams:
                os.close(stream)
            supervise(program, connection)
            os._exit(0)
    adopt(streams, folder, environment)
    run(arguments)


if __name__ == "__main__":
    main()
