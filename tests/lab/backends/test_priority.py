"""A lab goes before other programs while its scenario runs, and so do the programs that it has started."""

import os
import subprocess

import pytest

from _mcast.engine.common.priority import can_raise_priority, raised_priority

pytestmark = pytest.mark.lab


@pytest.fixture
def program():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as started:
        yield started.pid
        started.communicate()


def rank(process):
    return os.sched_getscheduler(process), os.getpriority(os.PRIO_PROCESS, process)


def test_priority_of_lab_and_programs_is_raised_then_restored(program):
    if not can_raise_priority():
        pytest.skip("this host lets only root set priorities")
    before = rank(0), rank(program)
    with raised_priority((program,)):
        for process in (0, program):
            policy, nice = rank(process)
            assert policy == os.SCHED_RR or nice == -20
    assert (rank(0), rank(program)) == before


def test_raising_priority_ignores_exited_process():
    with subprocess.Popen(["true"]) as ended:
        ended.wait()
        with raised_priority((ended.pid,)):
            pass


def test_priority_is_unchanged_without_permission(program, monkeypatch):
    def refuse(*arguments):
        raise PermissionError(1, "Operation not permitted")

    before = rank(0)
    monkeypatch.setattr(os, "sched_setscheduler", refuse)
    monkeypatch.setattr(os, "setpriority", refuse)
    assert not can_raise_priority()
    with raised_priority((program,)):
        assert rank(0) == before
