"""A Dask cluster on loopback, for tests and benchmarks: a scheduler and workers, a process each."""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from distributed import Client

_BEGUN_WITHIN_S = 60


@dataclass(frozen=True, slots=True, kw_only=True)
class DaskCluster:
    """Where the scheduler listens, and the processes."""

    address: str
    scheduler: subprocess.Popen[bytes]
    workers: list[subprocess.Popen[bytes]]


@contextmanager
def dask_cluster(folder: Path, workers: int = 3) -> Iterator[DaskCluster]:
    """Begin a cluster whose files are in this folder; whatever is left of it ends with the block."""
    file = folder / "scheduler.json"
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    options = ("--host", "127.0.0.1", "--no-dashboard", "--scheduler-file", str(file))
    with ExitStack() as running:

        def begin(program: str, *more: str) -> subprocess.Popen[bytes]:
            log = running.enter_context((folder / f"{program}.log").open("ab"))
            module = ("-m", f"distributed.cli.{program}", *options, *more)
            command = ("setpriv", "--pdeathsig", "KILL", sys.executable, *module)  # it ends with us, too
            process = running.enter_context(
                subprocess.Popen(command, cwd=folder, env=environment, stdout=log, stderr=log)
            )
            running.callback(process.kill)
            return process

        scheduler = begin("dask_scheduler", "--port", "0")
        each = ("--nthreads", "1", "--no-nanny", "--death-timeout", str(_BEGUN_WITHIN_S))
        begun = [begin("dask_worker", *each) for _ in range(workers)]
        with Client(scheduler_file=str(file), timeout=_BEGUN_WITHIN_S, set_as_default=False) as client:
            if workers:
                client.wait_for_workers(workers, timeout=_BEGUN_WITHIN_S)
            address = client.scheduler.address
        yield DaskCluster(address=address, scheduler=scheduler, workers=begun)
