"""Install the stand-ins as programs, which pass their arguments to the lab's own process."""

import marshal
import socket
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

from benchmarks.agreement.runbook_lab import system
from benchmarks.agreement.runbook_lab.node import Node
from benchmarks.agreement.runbook_lab.stand_ins import UNKNOWN_USAGE
from benchmarks.agreement.runbook_lab.system import Result

Program = Callable[[list[str]], Result]
_CLIENT = """#!/usr/bin/python3 -IS
import _socket, marshal, posix, sys
connection = _socket.socket(_socket.AF_UNIX, _socket.SOCK_SEQPACKET)
connection.connect("/run/stand-ins")
connection.send(marshal.dumps(sys.argv))
status, output = marshal.loads(connection.recv(100000))
posix.write(2 if status in (1, 125, 255) else 1, output.encode())
posix._exit(status)
"""
_HIDDEN = ("bin/journalctl", "bin/ssh", "bin/scp", "sbin/reboot", "sbin/poweroff", "sbin/shutdown")

unknown_usages: list[str] = []
"""The calls that a stand-in has rejected. A script may hide such a failure, but the lab must report it."""


def overlay_usr(programs: Iterable[str], hidden: Iterable[str]) -> None:
    """Mount the unpacked packages and the given stand-ins, such as "bin/systemctl", over the guest's /usr."""
    top = Path("/run/usr")
    for program in programs:
        (top / program).parent.mkdir(parents=True, exist_ok=True)
        (top / program).write_text(_CLIENT)
        (top / program).chmod(0o755)
    Path("/run/usr-work").mkdir()
    options = f"lowerdir={system.TOOLS.resolve()}/usr:/usr,upperdir={top},workdir=/run/usr-work"
    system.mount("overlay", "/usr", "overlay", options=options)
    for program in (*_HIDDEN, *hidden):
        Path("/usr", program).unlink(missing_ok=True)


def serve(node: Node, programs: Mapping[str, Program]) -> None:
    """Answer the calls of a node's stand-ins in the background."""
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(str(node.path("/run/stand-ins")))
    listener.listen()

    def answer(connection: socket.socket) -> None:
        with connection:
            path, *arguments = marshal.loads(connection.recv(100000))
            name = Path(path).name
            result = Result(127, f"{name}: command not found\n")
            if name in programs:
                result = programs[name](arguments)
            if result.output.startswith(UNKNOWN_USAGE):
                unknown_usages.append(result.output.strip())
            try:
                connection.send(marshal.dumps((result.status, result.output)))
            except BrokenPipeError:
                system.log(f"{node.name}: the caller of {name} did not wait for its result")

    def accept() -> None:
        while True:
            system.start_thread(answer, listener.accept()[0])

    system.start_thread(accept)
