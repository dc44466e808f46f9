"""The processes of a node with an image, which have their own PID namespace.

Process 1 begins as a placeholder that only collects orphans, so that other programs can start before the
image's command. The placeholder later executes that command, or the init system of a booted node. When
process 1 exits, the kernel kills all other processes, and the node needs a new container. Its files remain in
the sandbox, which the caller must have entered.

The placeholder is named ``mcast-init``. Lines that are written to its output count for every background
program of the node. A command that starts after an ``install`` step does not see the programs that run beside
the old placeholder.
"""

import ctypes
import errno
import marshal
import os
import signal
import socket
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from _mcast.engine.child_process import close_all_but
from _mcast.engine.common.process_status import status_field
from _mcast.engine.control import host_protection
from _mcast.engine.control.image_process import ImageProcess
from _mcast.engine.control.local_exec import CGROUP_MEMBERS, join_namespaces
from _mcast.net.sockets import system_calls as kernel
from . import channel, kernel_folders, spawning
from .process_table import create_label, is_exiting

_PLACEHOLDER_NAME = b"mcast-init"
_ARGUMENTS_START_FIELD, _ENVIRONMENT_END_FIELD = 48, 51


class Container:
    """One lifetime of a node's process 1. All methods raise OSError."""

    def __init__(self, process: ImageProcess, console: int, cgroup: int | None = None) -> None:
        """Start the placeholder, with ``console`` as its output. Only a booted node has a ``cgroup``."""
        self._process = process
        self._is_booted = cgroup is not None
        self._kinds = ("pid", "mnt", "cgroup") if self._is_booted else ("pid", "mnt")
        self.has_command = False
        self._has_old_image = False
        """Whether another image has been installed since process 1 started."""
        self.label = create_label()
        self._root_members: int | None = None
        with _children_in(None):
            self.pid, self._channel = spawning.fork(partial(self._run_placeholder, console, cgroup))
        self.namespaces = _receive_descriptors(self._channel, self._kinds)
        """The descriptors that a program must join in addition to those of the sandbox."""
        self.pidfd = kernel.pidfd_open(self.pid)
        if cgroup is not None:
            self.label = os.fstat(self.namespaces["cgroup"]).st_ino
            self._root_members = os.open("cgroup.procs", os.O_WRONLY, dir_fd=cgroup)
            os.mkdir("init.scope", dir_fd=cgroup)  # systemd moves itself there
            self.namespaces[CGROUP_MEMBERS] = os.open("init.scope/cgroup.procs", os.O_WRONLY, dir_fd=cgroup)

    def close(self) -> None:
        """Release the descriptors. The processes keep running."""
        self._channel.close()
        for descriptor in (self.pidfd, self._root_members, *self.namespaces.values()):
            if descriptor is not None:
                os.close(descriptor)

    def is_running(self) -> bool:
        """Return whether process 1 has not begun to exit. Its exit is reported only after all other exits."""
        return not is_exiting(self.pid) and not kernel.wait_readable(self.pidfd, 0)  # the ID may be reused

    def can_become(self, process: ImageProcess) -> bool:
        """Return whether the placeholder, which cannot change its image or its user, suits a command."""
        own = self._process
        is_same_user = (own.uid, own.gid, own.groups) == (process.uid, process.gid, process.groups)
        return not self._has_old_image and (is_same_user or (own.is_root and process.is_root))

    def run_command(self, argv: Sequence[str], process: ImageProcess, streams: Sequence[int]) -> int:
        """Make process 1 execute a command, and return its process ID."""
        channel.send(self._channel, (argv, process.environment, process.directory), streams)
        channel.receive_result(self._channel)
        self.has_command = True
        return self.pid

    def spawn(self, argv: Sequence[str], process: ImageProcess, streams: Sequence[int]) -> tuple[int, int]:
        """Start a program beside process 1, in its own process group. Return its process ID and its label."""

        def become_booted_program(parent: socket.socket) -> None:
            os.setpgid(0, 0)
            assert self._root_members is not None
            os.write(self._root_members, b"0")  # the label must show the same cgroups as systemd sees
            os.unshare(kernel.CLONE_NEWCGROUP)
            channel.send_success(parent, [spawning.open_namespace("cgroup")])
            join_namespaces({kind: item for kind, item in self.namespaces.items() if kind != "cgroup"})
            os.chdir(process.directory)
            process.become_user()
            spawning.execute(argv, process.environment, streams)

        label = create_label()
        with _children_in(self.namespaces["pid"]):
            if not self._is_booted:
                os.setns(self.namespaces["mnt"], kernel.CLONE_NEWNS)
                return spawning.spawn(argv, process, streams), label
            program, errors = spawning.fork(become_booted_program)
        with errors:
            with os.fdopen(_receive_descriptors(errors, ["cgroup"])["cgroup"], "rb") as namespace:
                label = os.fstat(namespace.fileno()).st_ino
            channel.receive_result(errors)
        return program, label

    def call(self, function: Callable[[], Any]) -> Any:
        """Call a function that sees /proc as the programs do. Its result must consist of built-in types."""

        def write_result(parent: socket.socket) -> None:
            os.setns(self.namespaces["mnt"], kernel.CLONE_NEWNS)
            marshal.dump(function(), file)
            file.flush()
            channel.send_success(parent, [file.fileno()])

        with os.fdopen(kernel.memfd_create("result"), "w+b") as file:
            with _children_in(self.namespaces["pid"]):
                _, helper = spawning.fork(write_result)
            with helper:
                os.close(_receive_descriptors(helper, ["result"])["result"])
            file.seek(0)
            return marshal.load(file)  # noqa: S302  unlike a pickle, it runs no code

    def change_image(self) -> None:
        """Use the sandbox's new root directory for the programs that start from now on."""
        with _children_in(self.namespaces["pid"]):
            _, helper = spawning.fork(self._send_new_mounts)
        with helper:
            mounts = _receive_descriptors(helper, ["mnt"])
        os.close(self.namespaces["mnt"])
        self.namespaces |= mounts
        self._has_old_image = True

    def _send_new_mounts(self, parent: socket.socket) -> None:
        kernel_folders.mount_for_container(is_booted=False)
        channel.send_success(parent, [spawning.open_namespace("mnt")])

    def _run_placeholder(self, console: int, cgroup: int | None, parent: socket.socket) -> None:
        os.setsid()
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel then collects the orphans
        if cgroup is not None:
            os.write(os.open("cgroup.procs", os.O_WRONLY, dir_fd=cgroup), b"0")
            os.unshare(kernel.CLONE_NEWCGROUP)
        close_all_but(parent.fileno(), console)
        kernel_folders.mount_for_container(is_booted=self._is_booted)
        namespaces = [spawning.open_namespace(kind) for kind in self._kinds]
        _rename_process()
        own_streams = (os.open(os.devnull, os.O_RDONLY), console, console)
        spawning.redirect(own_streams)
        if self._is_booted:
            host_protection.restrict_booted_process()
        else:
            host_protection.restrict_image_command()
            os.chdir(self._process.directory)
            self._process.become_user()
            kernel.set_dumpable()  # the programs of the same user may open /proc/1/fd
        channel.send_success(parent, namespaces)
        directory = self._process.directory
        while True:
            command, streams = channel.receive(parent)
            while command is None:  # the container has been replaced, but its programs keep running
                signal.pause()
            try:
                argv, environment, wanted = command
                if wanted != directory:  # the user may lack the permission to enter the initial directory
                    os.chdir(wanted)
                    directory = wanted
                spawning.execute(argv, environment, streams)
            except (OSError, ValueError) as error:  # a missing command must not end the other programs
                signal.signal(signal.SIGCHLD, signal.SIG_IGN)
                spawning.redirect(own_streams)
                for stream in streams:
                    os.close(stream)
                channel.send_failure(parent, error)


@contextmanager
def _children_in(namespace: int | None) -> Iterator[None]:
    """Create the children of a ``with`` block in a PID namespace, or in a new one if it is None."""
    with Path("/proc/self/ns/pid").open("rb") as own:
        if namespace is None:
            os.unshare(kernel.CLONE_NEWPID)
        else:
            os.setns(namespace, kernel.CLONE_NEWPID)
        try:
            yield
        finally:
            os.setns(own.fileno(), kernel.CLONE_NEWPID)


def _receive_descriptors(child: socket.socket, kinds: Sequence[str]) -> dict[str, int]:
    descriptors = channel.receive_result(child)
    if not descriptors:
        raise OSError(errno.ECHILD, "a helper process in the container has exited")
    return dict(zip(kinds, descriptors, strict=True))


def _rename_process() -> None:
    """Erase the command line and the environment of the lab, which ``pgrep -f`` could match."""
    status = Path("/proc/self/stat").read_bytes()
    start = status_field(status, _ARGUMENTS_START_FIELD)
    size = status_field(status, _ENVIRONMENT_END_FIELD) - start
    ctypes.memmove(start, _PLACEHOLDER_NAME.ljust(size, b"\0"), size)
    Path("/proc/self/comm").write_bytes(_PLACEHOLDER_NAME)
