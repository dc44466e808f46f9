"""The fallbacks for system calls that an interpreter lacks."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from _mcast.net.sockets import system_calls


@pytest.fixture(autouse=True)
def reduced_python(monkeypatch):
    for name in ("pidfd_open", "P_PIDFD", "memfd_create"):
        monkeypatch.delattr(os, name, raising=False)
    monkeypatch.delattr(signal, "pidfd_send_signal", raising=False)


def test_a_process_is_signalled_and_awaited_through_its_descriptor():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        pidfd = system_calls.pidfd_open(process.pid)
        assert not os.get_inheritable(pidfd)
        system_calls.pidfd_send_signal(pidfd, signal.SIGKILL)
        ended = os.waitid(system_calls.P_PIDFD, pidfd, os.WEXITED | os.WNOWAIT)

    assert (ended.si_pid, ended.si_status) == (process.pid, signal.SIGKILL)
    with pytest.raises(ProcessLookupError):
        system_calls.pidfd_send_signal(pidfd, 0)
    os.close(pidfd)


@pytest.mark.parametrize("is_in_libc", [True, False])
def test_an_anonymous_file_can_be_reopened_by_its_descriptor(is_in_libc, monkeypatch):
    if not is_in_libc:
        monkeypatch.setattr(system_calls, "_libc", object)
    with os.fdopen(system_calls.memfd_create("test"), "rb") as file:
        path = Path(f"/proc/self/fd/{file.fileno()}")
        path.write_bytes(b"content")

        assert file.read() == b"content"
        assert not os.get_inheritable(file.fileno())
        assert str(path.readlink()).startswith("/memfd:test") is is_in_libc


@pytest.mark.parametrize("is_in_kernel", [True, False])
def test_a_range_of_descriptors_is_closed_without_its_end(is_in_kernel, monkeypatch):
    if not is_in_kernel:
        monkeypatch.setattr(system_calls, "_SYS_CLOSE_RANGE", -1)
    with Path(os.devnull).open("rb") as file:
        first, end = os.dup2(file.fileno(), 900), os.dup2(file.fileno(), 901)

    system_calls.close_range(first, end)

    assert [Path(f"/proc/self/fd/{number}").exists() for number in (first, end)] == [False, True]
    os.close(end)
