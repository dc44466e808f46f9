"""A guest kernel has enough memory for its clusters, and an error blames the limit only with evidence."""

import pytest

from _mcast.engine.virtual.guest_kernel import GuestKernel, RunningJob
from _mcast.engine.virtual.job import Job
from _mcast.engine.virtual.memory import MEMORY_MB, required_mb
from _mcast.errors import LabError

OOM_KILL = "Out of memory: Killed process 82 (corosync) total-vm:331808kB\n"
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


@pytest.mark.parametrize("new_kills", [0, 1])
def test_error_names_the_memory_limit_only_after_an_oom_kill_in_the_same_job(tmp_path, new_kills):
    console = tmp_path / "console"
    console.write_text(OOM_KILL)
    job = Job.next_in(tmp_path)
    running = RunningJob(ConsoleOnlyKernel(console), job, lambda _: None, None, tmp_path / "log")
    console.write_text(OOM_KILL * (1 + new_kills))
    job.end(LabError("the lab was killed by signal 11"))
    with pytest.raises(LabError) as raised:
        running.wait(lambda: None)
    assert ("memory" in str(raised.value)) is bool(new_kills)
