"""A replacement for the ``python`` command that starts with pytest and the harness already imported.

Importing them takes about two seconds in each new interpreter. A fork server imports them once, and the
command requests a fork with its own arguments, environment, working directory and standard streams.

The command accepts ``-m MODULE`` or ``-c CODE``, optionally after ``-u`` and ``-B``. The fork is killed when
the command ends. The fork does not receive the command's signals, does not inherit its namespaces, limits or
terminal, and has the same hash seed as all other forks. Use a real interpreter to test any of these, or to
test which modules are imported. The server imports the harness with the ``PYTHONPATH`` of the test session,
so a single command cannot select another copy.

The command's folder also contains ``mcast`` and ``pytest`` commands that use the server.
"""

import os
import shlex
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).parent
COMMANDS = {"python": "", "mcast": "-m multicast_harness", "pytest": "-m pytest"}


def _server_environment() -> dict[str, str]:
    """Return this environment with an absolute ``PYTHONPATH``, because the server runs in another folder."""
    environment = dict(os.environ)
    if path := environment.get("PYTHONPATH"):
        folders = (str(Path(entry).absolute()) for entry in path.split(os.pathsep))
        environment["PYTHONPATH"] = os.pathsep.join(folders)
    return environment


@contextmanager
def serve() -> Iterator[Path]:
    """Run the fork server for the duration of the block, and yield the path of the command."""
    # The path of a Unix socket must be short, which rules out pytest's temporary folders.
    with tempfile.TemporaryDirectory(prefix="warm-python-") as name:
        command, address = Path(name, "python"), str(Path(name, "socket"))
        client = shlex.join((sys.executable, "-I", "-S", str(HERE / "client.py"), address))
        for program, arguments in COMMANDS.items():
            script = Path(name, program)
            script.write_text(f'#!/bin/sh\nexec {client} {arguments} "$@"\n', encoding="utf-8")
            script.chmod(0o700)
        with socket.create_server(address, family=socket.AF_UNIX) as listener:
            server = subprocess.Popen(
                (sys.executable, "-P", HERE / "server.py", str(listener.fileno()), command),
                cwd=name,
                env=_server_environment(),
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                pass_fds=(listener.fileno(),),
            )
        with server:
            # Wait for the imports, so that they do not count towards the timeout of the first program.
            subprocess.run((command, "-c", "pass"), check=True)
            yield command
            server.kill()
