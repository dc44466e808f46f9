"""A kernel and its programs share one processor, and other kernels avoid that."""

import os
import subprocess
from contextlib import ExitStack

import pytest

from _mcast.engine.virtual import cpu_affinity


@pytest.fixture
def start(monkeypatch):
    monkeypatch.setattr(cpu_affinity, "_CLAIM", f"\0test-{os.getpid()}-")
    with ExitStack() as stack:
        yield (
            lambda group=0: (
                stack.enter_context(subprocess.Popen(["cat"], stdin=subprocess.PIPE, process_group=group)).pid
            )
        )


def test_pinning_affects_only_kernel_and_its_running_programs(start):
    allowed = os.sched_getaffinity(0)
    kernel, stranger = start(), start()
    program = start(kernel)
    with cpu_affinity.pinned_to_one_cpu(kernel):
        assert len(os.sched_getaffinity(kernel)) == 1
        assert os.sched_getaffinity(program) == os.sched_getaffinity(kernel)
        assert os.sched_getaffinity(stranger) == os.sched_getaffinity(0) == allowed


def test_no_processor_is_shared_while_another_is_free(start):
    allowed = os.sched_getaffinity(0)
    kernels = [start() for _ in range(len(allowed) + 1)]
    for _ in range(2):  # the first time has given all of them back
        with ExitStack() as stack:
            for kernel in kernels:
                stack.enter_context(cpu_affinity.pinned_to_one_cpu(kernel))
            *first, last = (number for kernel in kernels for number in os.sched_getaffinity(kernel))
        assert sorted(first) == sorted(allowed)
        assert last in allowed
