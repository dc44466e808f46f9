"""Run a program or a Python function inside a persistent lab, as a child of the ``mcast`` process.

The child is in the lab's PID namespace, so the child and its descendants end with the lab. The child shares
the standard streams and the terminal of ``mcast``, which waits for the child, forwards signals and exits with
the child's status. If ``mcast`` is killed, the kernel kills the child.
"""

import os
import signal
import sys
import traceback
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from typing import NoReturn

from _mcast.errors import HostError
from _mcast.net.sockets import system_calls as kernel
from .host_protection import drop_host_capabilities, restrict_booted_process
from .image_process import ImageProcess
from .messages import KERNEL
from .mount_table import refresh_host_copies
from .signals import HANDED_ON, available_signals
lazy from . import remote_exec

NOT_FOUND, NOT_EXECUTABLE = 127, 126
"""The exit codes that shells, ssh and docker use for a missing or non-executable program."""
_BY_SIGNAL = 128
PAUSE_MARKER = "/run/mcast/paused"
"""A file that exists in a node's sandbox while a step has frozen the node's processes."""


_WAITED_FOR = frozenset({*available_signals("SIGCHLD", "SIGTSTP"), *HANDED_ON})
NAMESPACE_KINDS = {
    "user": kernel.CLONE_NEWUSER,
    "pid": kernel.CLONE_NEWPID,
    "net": kernel.CLONE_NEWNET,
    "uts": kernel.CLONE_NEWUTS,
    "ipc": kernel.CLONE_NEWIPC,
    "cgroup": kernel.CLONE_NEWCGROUP,
    "mnt": kernel.CLONE_NEWNS,
}
"""Namespace types by their names in /proc/self/ns, in the order in which they must be entered."""
CGROUP_MEMBERS = "cgroup.procs"
"""The key of the file that accompanies the namespaces of a booted node, and adds a process to its cgroup."""
_FOR_CHILDREN = ("user", "pid")
"""The namespaces that the parent enters before forking, so that the child inherits them."""


def run(
    namespaces: Mapping[str, int], act: Callable[[], int], handed_on: Collection[signal.Signals] = HANDED_ON
) -> int:
    """Run a function in a child process in the given namespaces, and return its shell-style exit status.

    ``namespaces`` maps namespace types to file descriptors, which this function closes. The ``handed_on``
    signals are forwarded to the child. If the lab has a separate kernel, the function runs there and must be
    picklable. Raises HostError if the kernel denies access.
    """
    if KERNEL in namespaces:
        return remote_exec.run(namespaces[KERNEL], act, _folder())
    try:
        for kind in _FOR_CHILDREN:
            _enter(kind, namespaces)
    except OSError as error:
        raise _refused(error) from error
    sys.stdout.flush()
    sys.stderr.flush()
    with _restoring_terminal():
        before = signal.pthread_sigmask(signal.SIG_BLOCK, _WAITED_FOR)
        try:
            child = os.fork()
            if not child:
                _run_child(namespaces, act, before)
            for descriptor in namespaces.values():
                os.close(descriptor)
            return _wait_for(child, handed_on, is_booted=CGROUP_MEMBERS in namespaces)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, before)


def program(
    argv: Sequence[str],
    environment: Mapping[str, str],
    *,
    allow_host_control: bool = False,
    image: ImageProcess | None = None,
) -> Callable[[], int]:
    """Return a function that executes a program, searching PATH as a shell does."""
    return partial(_execute, tuple(argv), dict(environment), allow_host_control, image)


def _execute(
    argv: tuple[str, ...], environment: dict[str, str], allow_host_control: bool, image: ImageProcess | None
) -> int:
    if not allow_host_control:  # the program does not descend from the lab's process
        drop_host_capabilities()
    if image is None:
        refresh_host_copies()
    else:
        os.chdir(image.directory)
        image.become_user()
        kernel.set_parent_death_signal(signal.SIGKILL)  # a change of the user clears the request
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores these, but programs expect the default
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execvpe(argv[0], argv, environment)  # noqa: S606  the user's own command
    except FileNotFoundError:
        print(f"mcast: {argv[0]}: not found", file=sys.stderr)  # noqa: T201
        return NOT_FOUND
    except OSError as error:
        print(f"mcast: {argv[0]}: {error.strerror}", file=sys.stderr)  # noqa: T201
        return NOT_EXECUTABLE


def join_namespaces(namespaces: Mapping[str, int]) -> None:
    """Move a new child into a node's namespaces. On a booted node, it gets the node's restrictions too."""
    is_booted = CGROUP_MEMBERS in namespaces
    if is_booted:
        os.write(namespaces[CGROUP_MEMBERS], b"0")
    for kind in NAMESPACE_KINDS:
        if kind not in _FOR_CHILDREN:
            _enter(kind, namespaces)
    if is_booted:
        restrict_booted_process()


def _enter(kind: str, namespaces: Mapping[str, int]) -> None:
    """Enter a namespace unless this process is already in it.

    The kernel would reject such a redundant request.
    """
    descriptor = namespaces.get(kind)
    if descriptor is None or os.fstat(descriptor).st_ino == os.stat(f"/proc/self/ns/{kind}").st_ino:  # noqa: PTH116
        return
    os.setns(descriptor, NAMESPACE_KINDS[kind])


def _run_child(namespaces: Mapping[str, int], act: Callable[[], int], mask: Iterable[int]) -> NoReturn:
    code = 1
    try:
        folder = _folder()
        join_namespaces(namespaces)
        for descriptor in namespaces.values():
            os.close(descriptor)
        if "mnt" in namespaces:  # entering it resets the working directory to /
            with suppress(OSError):
                os.chdir(folder)
        kernel.set_parent_death_signal(signal.SIGKILL)  # SIGKILL cannot be forwarded
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        code = act()
        sys.stdout.flush()
    except OSError as error:
        print(_refused(error), file=sys.stderr)  # noqa: T201
    except BaseException:  # noqa: BLE001  the child must not return to the parent's code
        traceback.print_exc()
    finally:
        with suppress(BaseException):
            sys.stderr.flush()
        os._exit(code)


def _folder() -> str:
    try:
        return os.getcwd()  # noqa: PTH109
    except FileNotFoundError:
        return "/"


def _wait_for(child: int, handed_on: Collection[signal.Signals], *, is_booted: bool = False) -> int:
    """Wait for the child process to exit, and forward the signals that other processes send.

    This process suspends itself whenever the child is suspended, unless the whole node is paused. Signals
    from the terminal reach both processes and are not forwarded.
    """
    while True:
        found = signal.sigwaitinfo(_WAITED_FOR)
        if found.si_signo != signal.SIGCHLD:
            if found.si_signo in handed_on and found.si_code <= 0:  # SI_USER, SI_QUEUE, SI_TKILL
                os.kill(child, found.si_signo)
            continue
        ended, status = os.waitpid(child, os.WNOHANG | os.WUNTRACED)
        if not ended:
            continue
        if os.WIFSTOPPED(status):
            if os.access(f"/proc/{child}/root{PAUSE_MARKER}", os.F_OK):
                continue
            # During a shutdown, systemd briefly stops every process. It would not continue this one.
            if is_booted and os.WSTOPSIG(status) == signal.SIGSTOP:
                continue
            os.kill(os.getpid(), signal.SIGSTOP)
            os.kill(child, signal.SIGCONT)
        elif os.WIFSIGNALED(status):
            return _BY_SIGNAL + os.WTERMSIG(status)
        else:
            return os.WEXITSTATUS(status)


@contextmanager
def _restoring_terminal() -> Iterator[None]:
    """Restore this process to the terminal's foreground when the ``with`` block ends.

    This applies only if the process was in the foreground before the block. A shell that runs inside the
    block takes over the terminal and does not give it back.
    """
    try:
        terminal = os.open("/dev/tty", os.O_RDWR | os.O_CLOEXEC)
    except OSError:
        yield
        return
    try:
        is_ours = os.tcgetpgrp(terminal) == os.getpgrp()
        yield
        if is_ours and os.tcgetpgrp(terminal) != os.getpgrp():
            with suppress(OSError):
                take_terminal(terminal)
    finally:
        os.close(terminal)


def take_terminal(terminal: int) -> None:
    """Make this process's group the foreground process group of a terminal. Raises OSError."""
    before = signal.signal(signal.SIGTTOU, signal.SIG_IGN)
    try:
        os.tcsetpgrp(terminal, os.getpgrp())
    finally:
        signal.signal(signal.SIGTTOU, before)


def _refused(error: OSError) -> HostError:
    return HostError(
        f"cannot enter the lab's namespaces: {error.strerror}", "run mcast doctor to find the cause"
    )
