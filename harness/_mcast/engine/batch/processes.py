"""Compute a batch of results in this process, and switch to parallel workers if the batch is slow.

Each worker handles one task at a time. Only the task and its result are passed between processes.
Ctrl-C terminates the workers immediately.
"""

import os
import signal
import time
import warnings
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import contextmanager
from itertools import islice
from typing import Any
lazy import multiprocessing
lazy from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, as_completed, wait

from _mcast.net.sockets.platform import cores, is_linux
lazy from ..runner.workers import die_with_parent

PARALLEL_AFTER_S = 0.5
"""The time, in seconds, for which a batch runs in this process before worker processes take over the
remaining work.

Starting the workers takes about 30 ms.
"""


def answers[Answer](
    ask: Callable[[int], Answer], size: int, *, jobs: int | None = None
) -> Generator[tuple[int, Answer]]:
    """Compute the results for the task indexes 0 to ``size - 1``, and yield (index, result) as each finishes.

    At most ``jobs`` workers are started, or one per core if ``jobs`` is None. The workers are forked. Forking
    is unavailable on Windows and unsafe on macOS, so on those systems this process computes all results.
    """
    began_s = time.monotonic()
    processes = min(jobs or cores(), size) if is_linux() else 1
    for number in range(size):
        yield number, ask(number)
        left = size - number - 1
        if processes > 1 and left > 1 and time.monotonic() - began_s > PARALLEL_AFTER_S:
            yield from _in_parallel(ask, range(number + 1, size), processes)
            return


def answers_to_stream[Task, Answer](
    ask: Callable[[Task], Answer], tasks: Iterable[Task], jobs: int
) -> Generator[Answer]:
    """Yield the result of each task in order, computed by ``jobs`` workers or, for one job, by this process.

    A task is taken only when a worker is free, so ``tasks`` may be endless. Closing the generator terminates
    the workers. Raises BrokenExecutor if a worker is killed.
    """
    if jobs == 1 or not is_linux():
        yield from map(ask, tasks)
        return
    with _workers(ask, jobs) as submit:

        def finish() -> Iterator[tuple[int, Answer]]:
            waiting = enumerate(tasks)
            running: set[Future[tuple[int, Answer]]] = set()
            while running := running | {submit(*task) for task in islice(waiting, jobs - len(running))}:
                done, running = wait(running, return_when=FIRST_COMPLETED)
                yield from (future.result() for future in done)

        yield from in_index_order(finish())


def in_index_order[Answer](arriving: Iterable[tuple[int, Answer]]) -> Generator[Answer]:
    """Yield results in index order, each as soon as all earlier results have arrived."""
    early: dict[int, Answer] = {}
    due = 0
    for number, answer in arriving:
        early[number] = answer
        while due in early:
            yield early.pop(due)
            due += 1


_asked: Callable[[Any], object] | None = None
"""The function that a worker process calls for each task.

The worker inherits the function from its parent.
"""


def _in_parallel[Answer](
    ask: Callable[[int], Answer], numbers: range, processes: int
) -> Generator[tuple[int, Answer]]:
    with _workers(ask, processes) as submit:
        for future in as_completed([submit(number, number) for number in numbers]):
            yield future.result()


@contextmanager
def _workers[Task, Answer](
    ask: Callable[[Task], Answer], processes: int
) -> Iterator[Callable[[int, Task], Future[tuple[int, Answer]]]]:
    """Yield a function that submits a task with its index. An exception terminates the workers."""
    others = frozenset(child.pid for child in multiprocessing.active_children())
    executor = ProcessPoolExecutor(
        processes,
        mp_context=multiprocessing.get_context("fork"),
        initializer=_init_worker,
        initargs=(ask, os.getpid()),
    )

    def submit(number: int, task: Task) -> Future[tuple[int, Any]]:
        with warnings.catch_warnings():
            # Python warns about forking with threads, but the workers use no locks of other threads.
            warnings.simplefilter("ignore", DeprecationWarning)
            return executor.submit(_answer, number, task)

    try:
        yield submit
    except BaseException:
        for child in multiprocessing.active_children():
            if child.pid not in others:
                child.terminate()
        raise
    finally:
        executor.shutdown(cancel_futures=True)


def _init_worker(ask: Callable[[Any], object], parent: int) -> None:
    """Initialise a worker process so that it exits with its parent and lets the parent handle Ctrl-C."""
    global _asked  # noqa: PLW0603  per-process state of a worker
    die_with_parent(parent)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    _asked = ask


def _answer(number: int, task: object) -> tuple[int, object]:
    assert _asked is not None
    return number, _asked(task)
