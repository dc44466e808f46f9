"""A guest kernel has enough memory for its clusters, and an error blames the limit only with evidence."""

import pytest

from _mcast.engine.virtual.guest_kernel import GuestKernel
from _mcast.engine.virtual.job import Job
from _mcast.engine.virtual.memory import MEMORY_MB, OutOfMemoryError, required_mb
from _mcast.engine.virtual.running_job import RunningJob
from _mcast.errors import LabError

REPORT = "Memory is full: files 10, programs 950, kernel 30, largest 330 corosync on n1\n"
FIVE_STALLED_DAEMONS_MB = 1770


class ConsoleOnlyKernel(GuestKernel):
    def __init__(self, console):
        self._console = console
        self._memory_mb = MEMORY_MB

    def _signal(self, number):
        """Ignore the signal, because this kernel has no process."""


def test_only_larger_multicast_clusters_get_more_memory():
    assert required_mb(5, uses_multicast=True) > FIVE_STALLED_DAEMONS_MB
    assert required_mb(3, uses_multicast=True) == required_mb(5) == MEMORY_MB


@pytest.mark.parametrize("is_full", [False, True])
def test_error_names_the_memory_limit_only_if_the_kernel_has_reported_it(tmp_path, is_full):
    console = tmp_path / "console"
    console.write_text(REPORT if is_full else "")
    job = Job.next_in(tmp_path)
    running = RunningJob(ConsoleOnlyKernel(console), job, lambda _: None, None, tmp_path / "log")
    job.end(LabError("the lab was killed by signal 11"))
    with pytest.raises(LabError) as raised:
        running.wait(lambda: None)
    assert isinstance(raised.value, OutOfMemoryError) is is_full
