"""Compute a batch of results in this process, and switch to parallel workers if the batch is slow.

Each worker handles one task at a time. Only the task index and its result are passed between processes.
Ctrl-C terminates the workers immediately.
"""

from __future__ import annotations

import os
import signal
import time
import warnings
from collections.abc import Callable, Generator, Iterable
from typing import TypeVar

from multicast_harness._internal.net.sockets.platform import cores, is_linux

PARALLEL_AFTER_S = 0.5
"""The time, in seconds, for which a batch runs in this process before worker processes take over the
remaining work.

Starting the workers takes about 30 ms.
"""

Answer = TypeVar("Answer")


def answers(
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


def in_index_order(arriving: Iterable[tuple[int, Answer]]) -> Generator[Answer]:
    """Yield results in index order, each as soon as all earlier results have arrived."""
    early: dict[int, Answer] = {}
    due = 0
    for number, answer in arriving:
        early[number] = answer
        while due in early:
            yield early.pop(due)
            due += 1


_asked: Callable[[int], object] | None = None
"""The function that a worker process calls for each task.

The worker inherits the function from its parent.
"""


def _in_parallel(
    ask: Callable[[int], Answer], numbers: range, processes: int
) -> Generator[tuple[int, Answer]]:
    import multiprocessing  # noqa: PLC0415  needed only for long batches
    from concurrent.futures import ProcessPoolExecutor, as_completed  # noqa: PLC0415

    others = frozenset(child.pid for child in multiprocessing.active_children())
    executor = ProcessPoolExecutor(
        processes,
        mp_context=multiprocessing.get_context("fork"),
        initializer=_init_worker,
        initargs=(ask, os.getpid()),
    )
    ended = False
    try:
        with warnings.catch_warnings():
            # Python 3.12 warns about forking with threads, but the workers use no locks of other threads.
            warnings.simplefilter("ignore", DeprecationWarning)
            found = [executor.submit(_answer, number) for number in numbers]
        for future in as_completed(found):
            yield future.result()  # type: ignore[misc]  # the processes run ``ask``
        ended = True
    finally:
        if not ended:
            for child in multiprocessing.active_children():
                if child.pid not in others:
                    child.terminate()
        executor.shutdown(cancel_futures=True)


def _init_worker(ask: Callable[[int], object], parent: int) -> None:
    """Initialise a worker process so that it exits with its parent and lets the parent handle Ctrl-C."""
    from multicast_harness._internal.engine.runner.workers import die_with_parent  # noqa: PLC0415

    global _asked  # noqa: PLW0603  per-process state of a worker
    die_with_parent(parent)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    _asked = ask


def _answer(number: int) -> tuple[int, object]:
    assert _asked is not None
    return number, _asked(number)
