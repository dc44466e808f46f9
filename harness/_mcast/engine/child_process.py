"""Fork child processes. The namespaces that a function enters in a child vanish afterwards."""

import os
import pickle
import signal
import sys
import traceback
import warnings
from collections.abc import Callable
from typing import NoReturn, cast

from ..errors import LabError
from ..net.sockets.system_calls import close_range


def fork() -> int:
    """Fork this process, even if it is multi-threaded, as a pytest-xdist worker is.

    Python warns about forking a multi-threaded process. This fork is safe because the child has only the
    calling thread, uses no locks of other threads and exits through ``os._exit``.
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)
        return os.fork()


def close_all_but(*kept: int) -> None:
    """Close inherited descriptors, which would otherwise keep namespaces and sockets alive."""
    first = 3
    for descriptor in sorted(kept):
        close_range(first, descriptor)
        first = descriptor + 1
    close_range(first, os.sysconf("SC_OPEN_MAX"))


def call_in_child[Value](function: Callable[[], Value]) -> Value:
    """Return the result of a function, which must be picklable. Raises LabError if the child crashes."""
    reader, writer = os.pipe()
    sys.stdout.flush()
    sys.stderr.flush()
    pid = fork()
    if pid == 0:
        os.close(reader)
        _run_child(function, writer)
    os.close(writer)
    try:
        with os.fdopen(reader, "rb") as pipe:
            data = pipe.read()
    except KeyboardInterrupt:
        os.kill(pid, signal.SIGKILL)
        raise
    finally:
        _, status = os.waitpid(pid, 0)
    if status:
        raise LabError("the test process crashed; see above")
    return cast("Value", pickle.loads(data))  # noqa: S301  written by our own child


def _run_child(function: Callable[[], object], writer: int) -> NoReturn:
    code = 1
    try:
        with os.fdopen(writer, "wb") as pipe:
            pickle.dump(function(), pipe)
        code = 0
    finally:
        if isinstance(sys.exception(), Exception):
            traceback.print_exc()
        os._exit(code)
