"""The part of ``mcast collect`` that runs on a node: it reads files and runs commands on request.

This file is sent through SSH and executed in memory. It must run on Python 3.6, the system Python of RHEL 8,
so it imports only the standard library, quotes its annotations and uses no newer syntax.

A request is a dictionary whose ``operation`` names a function in ``_OPERATIONS``. The other keys are the
function's arguments. Every reply has a ``status``, with the values that the archive's manifest uses.
"""

import contextlib
import glob
import gzip
import hashlib
import json
import os
import re
import select
import shutil
import signal
import socket
import stat
import subprocess
import sys
import threading
import time
import zlib
from collections import deque
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    Message = dict[str, Any]

MARKER = b"mcast-collect-reply "
"""The prefix of a reply, which distinguishes it from the output of login scripts."""
_SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
_CONCURRENT_REQUESTS = 6
_GRACE_S = 2.0
_CHUNK = 65536
_MAX_ERROR_BYTES = 4096
_MAX_SCANNED_BYTES = 256 * 2**20
_MIN_KEY_BYTES = 128
_MIN_DISTINCT_KEY_BYTES = 70
"""Base64 uses only 65 characters, so a Base64 key is never mistaken for random bytes."""

_children: "set[subprocess.Popen[bytes]]" = set()
_stopping = threading.Event()


def _decode(data: bytes) -> str:
    return data.decode("utf-8", "surrogateescape")


def _timed_out(status: str, timeout_s: float) -> "Message":
    return {"status": status, "detail": f"timed out after {timeout_s:g} s", "error": "timeout"}


def _failure(error: Exception) -> "Message":
    status = "failed"
    if isinstance(error, PermissionError):
        status = "unreadable"
    elif isinstance(error, (FileNotFoundError, NotADirectoryError)):
        status = "absent"
    return {"status": status, "detail": getattr(error, "strerror", None) or str(error)}


def _search_path() -> str:
    folders = os.environ.get("PATH", "").split(":") + _SYSTEM_PATH.split(":")
    return ":".join(folder for folder in folders if folder.startswith("/"))


def _describe(programs: "list[str]") -> "Message":
    """Return the node's identity and clock, and the resolved paths of the installed ``programs``."""
    paths = {name: shutil.which(name, path=_search_path()) for name in programs}
    clock = time.localtime()
    return {
        "status": "ok",
        "host": socket.gethostname(),
        "epoch_s": time.time(),
        "utc_offset_s": clock.tm_gmtoff,
        "time_zone": clock.tm_zone,
        "kernel": os.uname().release,
        "root": os.geteuid() == 0,
        "python": list(sys.version_info[:3]),
        "executable": sys.executable,
        "programs": {name: os.path.realpath(path) for name, path in paths.items() if path},
    }


def _expand(pattern: str) -> "list[str]":
    """Return the paths that match a pattern. Raises PermissionError if its folder cannot be listed."""
    if "*" not in pattern:
        return [pattern]
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        os.listdir(re.split(r"[*[]", pattern)[0].rpartition("/")[0])  # noqa: PTH208  glob ignores errors
    return sorted(glob.glob(pattern))  # noqa: PTH207  the pattern is absolute


def _find(pattern: str) -> "Message":
    return {"status": "ok", "paths": _expand(pattern)}


def _open_regular(path: str) -> "IO[bytes]":
    """Open a regular file for reading. Devices are never opened, because that can have side effects."""
    if not stat.S_ISREG(Path(path).stat().st_mode):
        raise FileNotFoundError("not a regular file")
    return Path(path).open("rb")


def _read_file(path: str, limit: int) -> "Message":
    try:
        with _open_regular(path) as file:
            data = file.read(limit + 1)
    except OSError as error:
        return _failure(error)
    if len(data) > limit:
        return {"status": "truncated", "text": _decode(data[: data.rfind(b"\n", 0, limit) + 1])}
    return {"status": "ok", "text": _decode(data)}


def _read(pattern: str, limit: int, max_files: int) -> "Message":
    """Read the files that match a pattern. ``omitted`` counts the files beyond ``max_files``."""
    paths = _expand(pattern)
    files = {path: _read_file(path, limit) for path in paths[:max_files]}
    return {"status": "ok", "files": files, "omitted": len(paths) - len(files)}


def _matching(lines: "Iterable[bytes]", keep: str) -> "Iterator[bytes]":
    """Yield the log lines that match a regular expression, each with its indented continuation lines."""
    search = re.compile(keep.encode()).search
    is_kept = False
    for line in lines:
        if not line.startswith((b" ", b"\t")):
            is_kept = search(line) is not None
        if is_kept:
            yield line


def _log_lines(path: str) -> "Iterator[bytes]":
    with _open_regular(path) as file:
        size = os.fstat(file.fileno()).st_size
        if size > _MAX_SCANNED_BYTES and not path.endswith(".gz"):
            file.seek(size - _MAX_SCANNED_BYTES)
            file.readline(_CHUNK)
        stream = gzip.GzipFile(fileobj=file) if path.endswith(".gz") else file
        # A crash leaves a run of NUL bytes in front of the first line of the next boot.
        for line in iter(lambda: stream.readline(_CHUNK), b""):
            yield line.lstrip(b"\0")


def _last_lines(lines: "Iterable[bytes]", limit: int) -> "tuple[bytes, bool]":
    """Return the last lines that fit into the limit, and whether earlier lines were dropped."""
    kept: deque[bytes] = deque()
    size, is_cut = 0, False
    for line in lines:
        kept.append(line)
        size += len(line)
        while size > limit:
            size -= len(kept.popleft())
            is_cut = True
    return b"".join(kept), is_cut


def _read_log(path: str, since_s: float, keep: str, limit: int) -> "Message":
    """Return the last matching lines of a log file and of its copies that were rotated after ``since_s``."""
    copies = glob.glob(glob.escape(path) + "[.-][0-9]*")  # noqa: PTH207  the pattern is absolute
    recent = [copy for copy in copies if Path(copy).stat().st_mtime >= since_s]
    data, detail = b"", ""
    for name in [path, *sorted(recent, key=os.path.getmtime, reverse=True)]:
        if name.endswith((".xz", ".bz2", ".zst")):
            detail = f"{name} and older files were not read, because of their compression format"
            break
        part, is_cut = _last_lines(_matching(_log_lines(name), keep), limit - len(data))
        data = (part + b"\n" if data and part[-1:] not in (b"", b"\n") else part) + data
        if is_cut or Path(name).stat().st_size > _MAX_SCANNED_BYTES:
            detail = "older lines exceed the size limit"
            break
    return {"status": "truncated" if detail else "ok", "text": _decode(data), "detail": detail}


def _kill(process: "subprocess.Popen[bytes]") -> None:
    with contextlib.suppress(OSError):
        if process.returncode is None:
            os.killpg(process.pid, signal.SIGKILL)


def _output_lines(
    process: "subprocess.Popen[bytes]", errors: bytearray, deadline_s: float
) -> "Iterator[bytes]":
    """Yield the lines of a command's output and store its error output. Raises TimeoutError."""
    assert process.stdout is not None and process.stderr is not None
    output = process.stdout.fileno()
    descriptors = [output, process.stderr.fileno()]
    pending = b""
    while descriptors:
        remaining_s = deadline_s - time.monotonic()
        if remaining_s <= 0:
            raise TimeoutError
        for descriptor in select.select(descriptors, [], [], remaining_s)[0]:
            chunk = os.read(descriptor, _CHUNK)
            if not chunk:
                descriptors.remove(descriptor)
            elif descriptor != output:
                errors += chunk[: _MAX_ERROR_BYTES - len(errors)]
            else:
                *lines, pending = (pending + chunk).split(b"\n")
                yield from (line + b"\n" for line in lines)
                if len(pending) > _CHUNK:  # JSON output is a single long line
                    yield pending
                    pending = b""
    if pending:
        yield pending


def _start(
    arguments: "list[str]", environment: "dict[str, str]", standard_input: str
) -> "subprocess.Popen[bytes]":
    program = shutil.which(arguments[0], path=_search_path())
    if program is None:
        raise FileNotFoundError(f"{arguments[0]} is not installed")
    settings = {"PATH": _search_path(), "LC_ALL": "C", "SYSTEMD_COLORS": "0", "NO_COLOR": "1"}
    process = subprocess.Popen(  # noqa: S603  no shell is involved
        [program, *arguments[1:]],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={**os.environ, **settings, **environment},
        cwd="/",
        start_new_session=True,
    )
    _children.add(process)
    if _stopping.is_set():
        _kill(process)
    assert process.stdin is not None
    with contextlib.suppress(BrokenPipeError), process.stdin:
        process.stdin.write(standard_input.encode())
    return process


def _run(
    arguments: "list[str]",
    limit: int,
    timeout_s: float,
    keep: str = "",
    environment: "dict[str, str] | None" = None,
    standard_input: str = "",
) -> "Message":
    """Run a command, and stop it when it exceeds the time limit or its output exceeds the size limit."""
    deadline_s = time.monotonic() + timeout_s
    process = _start(arguments, environment or {}, standard_input)
    output, errors = bytearray(), bytearray()
    reply: Message = {"status": "ok"}
    try:
        lines = _output_lines(process, errors, deadline_s)
        for line in _matching(lines, keep) if keep else lines:
            if len(output) + len(line) > limit:
                reply = {"status": "truncated", "detail": "the output exceeds the size limit"}
                break
            output += line
        else:
            reply["code"] = process.wait(max(deadline_s - time.monotonic(), 0.1))
    except (TimeoutError, subprocess.TimeoutExpired):
        reply = _timed_out("truncated" if output else "failed", timeout_s)
    finally:
        _kill(process)
        with process:  # closes the pipes and waits
            _children.discard(process)
    return {**reply, "text": _decode(bytes(output)), "errors": _decode(bytes(errors))}


def _fingerprint(path: str) -> "Message":
    """Return the size of a key file and, if the key has enough entropy, 32 bits of its hash."""
    with _open_regular(path) as file:
        key = file.read(_CHUNK)
    is_random = len(key) >= _MIN_KEY_BYTES and len(set(key)) >= _MIN_DISTINCT_KEY_BYTES
    digest = hashlib.sha256(b"mcast-collect\0" + key).hexdigest()[:8]
    return {"status": "ok", "bytes": len(key), "fingerprint": digest if is_random else None}


def _resolve(name: str) -> "Message":
    return {"status": "ok", "addresses": [entry[4][0] for entry in socket.getaddrinfo(name, None)]}


_OPERATIONS: "dict[str, Callable[..., Message]]" = {
    "describe": _describe,
    "find": _find,
    "read": _read,
    "read_log": _read_log,
    "run": _run,
    "fingerprint": _fingerprint,
    "resolve": _resolve,
}


def _answer(request: "Message", reply: "Message") -> None:
    arguments = dict(request)
    operation = arguments.pop("operation")
    if operation != "run":
        del arguments["timeout_s"]
    try:
        reply.update(_OPERATIONS[operation](**arguments))
    except (OSError, EOFError, ValueError, zlib.error) as error:
        reply.update(_failure(error))


def answer_all(requests: "list[Message]") -> "list[Message]":
    """Handle several requests concurrently, each within its ``timeout_s``.

    A request that blocks in the kernel, such as a read from a hung cluster file system, is abandoned.
    """
    replies: list[Message] = [{} for _ in requests]
    waiting = deque(enumerate(requests))

    def work() -> None:
        while not _stopping.is_set():
            try:
                index, request = waiting.popleft()
            except IndexError:
                return
            reply: Message = {}
            thread = threading.Thread(target=_answer, args=(request, reply), daemon=True)
            thread.start()
            thread.join(request["timeout_s"] + _GRACE_S)
            replies[index] = dict(reply) or _timed_out("failed", request["timeout_s"])

    count = max(_CONCURRENT_REQUESTS, sum("standard_input" in request for request in requests))
    workers = [threading.Thread(target=work, daemon=True) for _ in requests[:count]]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    return replies


def stop() -> None:
    """Kill the running commands and prevent new commands from starting."""
    _stopping.set()
    for process in list(_children):
        _kill(process)


def _reply(line: bytes) -> None:
    replies = answer_all(json.loads(line.decode()))
    with contextlib.suppress(BrokenPipeError):
        sys.stdout.buffer.write(b"\n" + MARKER + json.dumps(replies).encode() + b"\n")
        sys.stdout.buffer.flush()


def _serve() -> None:
    """Handle one list of requests per input line. Stop all running commands when the input is closed."""
    for number in (signal.SIGHUP, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        for line in sys.stdin.buffer:
            threading.Thread(target=_reply, args=(line,), daemon=True).start()
    finally:
        stop()
        os._exit(0)


if __name__ == "__main__":
    _serve()
