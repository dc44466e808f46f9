"""Runs predictions on the workers of a Dask cluster provided by the user.

A worker receives a plan and the name of a function in this package, and returns that function's result for
the prediction. The scheduler reassigns the tasks of a lost worker. This is the only module that imports
distributed (https://distributed.dask.org).
"""

import asyncio
import copyreg
import io
import logging
import pickle
import socket
import time
import uuid
import warnings
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import CancelledError
from pathlib import Path
from queue import Empty, SimpleQueue
from typing import Any, Self

lazy from distributed import Client, Future, KilledWorker, get_worker

from _mcast.errors import HarnessError, HostError
from .identity import identity
from .questions import BatchResult, Extractor, Task, answer

_SCHEDULER_WITHIN_S = 5.0
_WORKERS_WITHIN_S = 10.0
"""The time, in seconds, to wait for the first Dask worker, or for a new worker after all workers have been
lost.
"""
_POLL_INTERVAL_S = 1.0
_QUEUE_DEPTH = 4
"""The number of plans to queue per worker thread, so that no thread is idle.

The number is small because Dask counts a failure against every task that is queued on a lost worker
(``distributed.scheduler.allowed-failures``).
"""
_VERSION_HINT = (
    "install the same build of multicast-harness on the workers as on this host, then restart the workers"
)

Known = Task | BatchResult[Any] | HarnessError


class Cluster:
    """A connection to a Dask scheduler and its workers. Raises HostError if the scheduler is unreachable."""

    def __init__(self, address: str) -> None:
        self.address = address
        self._client = _connected(address)
        self._threads = 0
        self._looked_s = 0.0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        """Disconnect from the scheduler, which then discards the submitted tasks."""
        self._client.close()

    def answers(
        self, ask: Extractor[Any], known: Iterable[tuple[int, Known]]
    ) -> Generator[tuple[int, BatchResult[Any] | HarnessError]]:
        """Run predictions on the Dask cluster and yield each result with its index, in completion order.

        Results that are already known are yielded without running a prediction. Raises HostError if the
        cluster fails.
        """
        pending: dict[Future[Any], int] = {}
        done: SimpleQueue[Future[Any]] = SimpleQueue()

        def arrived() -> tuple[int, BatchResult[Any] | HarnessError]:
            future = self._wait_for_workers(done.get)
            return pending.pop(future), self._result(future)

        try:
            for number, item in known:
                if isinstance(item, Task):
                    future = self._ask(item, ask)
                    pending[future] = number
                    future.add_done_callback(done.put)
                else:
                    yield number, item
                while pending and (not done.empty() or len(pending) >= _QUEUE_DEPTH * self._count_threads()):
                    yield arrived()
            while pending:
                yield arrived()
        finally:
            self._client.cancel(list(pending))

    def _ask(self, task: Task, ask: Extractor[Any]) -> Future[Any]:
        call = pickle.dumps(_Call(_answer, identity(), _portable_pickle((task, ask))))
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", UserWarning)  # Dask warns about the size of large plans
            return self._client.submit(pickle.loads, call, key=f"mcast-{uuid.uuid4()}")

    def _wait_for_workers[Result](self, wait: Callable[..., Result]) -> Result:
        """Wait for a task's result, but only for as long as the Dask cluster has workers."""
        alone_s = time.monotonic()
        while True:
            try:
                return wait(timeout=_POLL_INTERVAL_S)
            except Empty, TimeoutError:
                if self._count_threads():
                    alone_s = time.monotonic()
                elif time.monotonic() - alone_s > _WORKERS_WITHIN_S:
                    cure = f"start workers with: dask worker {self.address} --nworkers auto --nthreads 1"
                    raise HostError(f"the Dask scheduler at {self.address} has no workers", cure) from None

    def _count_threads(self) -> int:
        """Return the total number of worker threads. The value is cached briefly."""
        if time.monotonic() - self._looked_s >= _POLL_INTERVAL_S:
            try:
                self._threads = sum(self._client.nthreads().values())
            except OSError as error:
                raise self._connection_lost() from error
            self._looked_s = time.monotonic()
        return self._threads

    def _result(self, future: Future[Any]) -> BatchResult[Any] | HarnessError:
        try:
            found: BatchResult[Any] | HarnessError = self._wait_for_workers(future.result)
        except (CancelledError, OSError) as error:
            raise self._connection_lost() from error
        except KilledWorker as error:
            missing = (
                f"{error.allowed_failures + 1} workers of the Dask cluster at {self.address} died while "
                "running a prediction"
            )
            raise HostError(missing, "give the workers more memory, or run without --dask") from error
        except ImportError as error:
            raise HostError(
                f"an import failed on a worker of the Dask cluster at {self.address}: {error}", _VERSION_HINT
            ) from error
        return found

    def _connection_lost(self) -> HostError:
        return HostError(
            f"lost the connection to the Dask scheduler at {self.address}", "restart the scheduler"
        )


class _Call:
    """A wrapper that calls a function when a Dask worker unpickles the wrapper.

    The scheduler only forwards the pickled bytes, so it does not need the harness installed.
    """

    def __init__(self, function: Callable[..., Any], *arguments: object) -> None:
        self._call = function, arguments

    def __reduce__(self) -> tuple[Callable[..., Any], tuple[object, ...]]:
        return self._call


def _portable_pickle(value: object) -> bytes:
    """Pickle a value so that the file paths in the value can be loaded on any operating system.

    An ordinary pickle is not portable, because Linux cannot create a WindowsPath.
    """
    data = io.BytesIO()
    pickler = pickle.Pickler(data)
    pickler.dispatch_table = {
        **copyreg.dispatch_table,
        type(Path()): lambda path: (Path, (path.as_posix(),)),
    }
    pickler.dump(value)
    return data.getvalue()


def _answer(asked_by: str, request: bytes) -> BatchResult[Any] | HarnessError:
    """Run a prediction on a Dask worker, after checking that worker and client have the same harness code."""
    if identity() != asked_by:
        missing = (
            f"version mismatch: the worker at {get_worker().address} has multicast-harness {identity()}, "
            f"but this host has {asked_by}"
        )
        raise HostError(missing, _VERSION_HINT)
    task, ask = pickle.loads(request)  # noqa: S301  any client can already run code on a worker
    return answer(task, ask)


def _connected(address: str) -> Client:
    try:
        import distributed  # noqa: PLC0415  optional, needed only for a cluster
        from distributed.comm import get_address_host_port  # noqa: PLC0415
    except ImportError as error:
        raise HostError(
            "--dask requires Dask, which is not installed",
            "run pip install distributed in the same environment as mcast",
        ) from error
    for logger in ("distributed", "distributed.client"):  # relevant errors are reported here
        logging.getLogger(logger).setLevel(logging.CRITICAL)
    try:
        socket.create_connection(get_address_host_port(address), _SCHEDULER_WITHIN_S).close()
        server, version = asyncio.run(asyncio.wait_for(_identify_server(address), _SCHEDULER_WITHIN_S))
        if server != "Scheduler":
            raise ValueError(f"the server at that address is a {server.lower()}")
        if version != (here := distributed.__version__):
            missing = (
                f"version mismatch: the scheduler at {address} has distributed {version}, but this host has "
                f"{here}"
            )
            raise HostError(missing, f"pip install distributed=={version}")
        return distributed.Client(address, timeout=_SCHEDULER_WITHIN_S, set_as_default=False)
    except (OSError, ValueError) as error:
        why = error.strerror if isinstance(error, OSError) else str(error)
        missing = f"cannot connect to a Dask scheduler at {address!r}{f' ({why})' if why else ''}"
        cure = "start a scheduler with dask scheduler, and pass its address as tcp://HOST:8786"
        raise HostError(missing, cure) from error


async def _identify_server(address: str) -> tuple[str, str]:
    """Return the type and the Dask version that a server reports."""
    from distributed import Security, rpc  # noqa: PLC0415

    async with rpc(address, connection_args=Security().get_connection_args("client")) as server:
        return (await server.identity())["type"], (await server.versions())["packages"]["distributed"]
