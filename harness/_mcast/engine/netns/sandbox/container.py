"""The processes of a node with an image, which have their own PID namespace.

Process 1 begins as a placeholder that only collects orphans, so that other programs can start before the
image's command. The placeholder later executes that command, or the init system of a booted node. When
process 1 exits, the kernel kills all other processes, and the node needs a new container. Its files remain in
the sandbox, which the caller must have entered.
"""

from __future__ import annotations

import ctypes
import errno
import os
import signal
import socket
import stat
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from _mcast.engine.child_process import close_all_but
from _mcast.engine.control import host_protection
from _mcast.engine.control.image_process import ImageProcess
from _mcast.engine.control.local_exec import CGROUP_MEMBERS, join_namespaces
from _mcast.net.sockets import system_calls as kernel
from . import channel, kernel_folders, spawning
from .process_table import create_label, is_exiting, status_field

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
        self.has_old_image = False
        """Whether another image has been installed since process 1 started."""
        self.label = create_label()
        self._root_members: int | None = None
        with _children_in(None):
            self.pid, self._channel = spawning.fork(partial(self._run_placeholder, console, cgroup))
        self.namespaces = _receive_namespaces(self._channel, self._kinds)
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

    def run_command(self, argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int]) -> int:
        """Make process 1 execute a command, and return its process ID."""
        self._hand_over(streams)
        channel.send(self._channel, (argv, environment), streams)
        channel.receive_result(self._channel)
        self.has_command = True
        return self.pid

    def spawn(
        self, argv: Sequence[str], environment: Mapping[str, str], streams: Sequence[int]
    ) -> tuple[int, int]:
        """Start a program beside process 1, in its own process group. Return its process ID and its label."""

        def become_program(parent: socket.socket) -> None:
            os.setpgid(0, 0)
            if self._root_members is not None:
                os.write(self._root_members, b"0")  # the label must show the same cgroups as systemd sees
                kernel.unshare(kernel.CLONE_NEWCGROUP)
                channel.send_success(parent, [spawning.open_namespace("cgroup")])
            join_namespaces({kind: item for kind, item in self.namespaces.items() if kind != "cgroup"})
            os.chdir(self._process.directory)
            self._process.become_user()
            spawning.execute(argv, environment, streams)

        self._hand_over(streams)
        label = create_label()
        with _children_in(self.namespaces["pid"]):
            if self._process.is_root and not self._is_booted:  # this is faster than fork
                kernel.setns(self.namespaces["mnt"], kernel.CLONE_NEWNS)
                os.chdir(self._process.directory)
                return spawning.spawn(argv, environment, streams), label
            program, errors = spawning.fork(become_program)
        with errors:
            if self._is_booted:
                with os.fdopen(_receive_namespaces(errors, ["cgroup"])["cgroup"], "rb") as namespace:
                    label = os.fstat(namespace.fileno()).st_ino
            channel.receive_result(errors)
        return program, label

    def change_image(self, process: ImageProcess) -> None:
        """Use the sandbox's new root directory for the programs that start from now on."""
        with _children_in(self.namespaces["pid"]):
            _, helper = spawning.fork(self._send_new_mounts)
        with helper:
            mounts = _receive_namespaces(helper, ["mnt"])
        os.close(self.namespaces["mnt"])
        self.namespaces |= mounts
        self._process = process
        self.has_old_image = True

    def _hand_over(self, streams: Sequence[int]) -> None:
        """Let the image's user open /dev/stdout. A stream such as the host's /dev/null keeps its owner."""
        if not self._process.is_root:
            for stream in streams:
                if os.isatty(stream) or not stat.S_ISCHR(os.fstat(stream).st_mode):
                    os.fchown(stream, self._process.owner[0], -1)

    def _send_new_mounts(self, parent: socket.socket) -> None:
        kernel_folders.mount_for_container(is_booted=False)
        channel.send_success(parent, [spawning.open_namespace("mnt")])

    def _run_placeholder(self, console: int, cgroup: int | None, parent: socket.socket) -> None:
        os.setsid()
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel then collects the orphans
        if cgroup is not None:
            os.write(os.open("cgroup.procs", os.O_WRONLY, dir_fd=cgroup), b"0")
            kernel.unshare(kernel.CLONE_NEWCGROUP)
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
        while True:
            command, streams = channel.receive(parent)
            while command is None:  # the container has been replaced, but its programs keep running
                signal.pause()
            try:
                spawning.execute(command[0], command[1], streams)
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
            kernel.unshare(kernel.CLONE_NEWPID)
        else:
            kernel.setns(namespace, kernel.CLONE_NEWPID)
        try:
            yield
        finally:
            kernel.setns(own.fileno(), kernel.CLONE_NEWPID)


def _receive_namespaces(child: socket.socket, kinds: Sequence[str]) -> dict[str, int]:
    descriptors = channel.receive_result(child)
    if not descriptors:
        raise OSError(errno.ECHILD, "the process that prepares the container has exited")
    return dict(zip(kinds, descriptors, strict=True))


def _rename_process() -> None:
    """Erase the command line and the environment of the lab, which ``pgrep -f`` could match."""
    status = Path("/proc/self/stat").read_bytes()
    start = status_field(status, _ARGUMENTS_START_FIELD)
    size = status_field(status, _ENVIRONMENT_END_FIELD) - start
    ctypes.memmove(start, _PLACEHOLDER_NAME.ljust(size, b"\0"), size)
    Path("/proc/self/comm").write_bytes(_PLACEHOLDER_NAME)
