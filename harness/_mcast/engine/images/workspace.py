"""Run the external tools that prepare an image, and supervise their time and disk use."""

import errno
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from _mcast.errors import HostError, ImageError
from _mcast.secrets import HIDDEN
from _mcast.terminal import replace_unprintable
from . import limits, trees

TIMEOUT_S = 1800
_CHECK_INTERVAL_S = 1.0
_MAX_CHECK_SHARE = 0.05
"""The share of the time that measuring the size of a large image may take."""
_LAST_LINES = 8
_URL_SECRET = re.compile(r'(?<=://)[^/\s]+(?=@)|(?<=\?)[^\s"]+')
"""The credentials and the query of a URL. ``secrets.redact`` would also hide everything after "sha256"."""

ProgressCallback = Callable[[str], None]
"""A callback that receives short progress messages."""


def require_tools(*tools: str) -> None:
    """Raise HostError unless the tools are installed. Each tool has a Debian package of the same name."""
    missing = [tool for tool in tools if shutil.which(tool) is None]
    if missing:
        problem = f"cannot prepare the image without {' and '.join(missing)}"
        raise HostError(problem, f"apt-get install {' '.join(missing)}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Workspace:
    """A temporary folder in the cache, in which one image is prepared."""

    folder: Path
    lock: int
    """The descriptor that locks the folder. Tools inherit it, in case they outlive a killed harness."""
    on_progress: ProgressCallback

    @property
    def bundle(self) -> Path:
        """The folder that becomes the cache entry."""
        return self.folder / "bundle"

    @property
    def root(self) -> Path:
        """The place for the root file system."""
        return self.bundle / "rootfs"

    def run(
        self, activity: str, command: Sequence[str], *, output: Path | None = None, tool: str = ""
    ) -> bytes:
        """Run a tool in the folder and return its standard output. The size limit applies to ``output``.

        ``tool`` names the tool if the command starts with a wrapper. Raises ImageError if the tool fails, and
        OSError if the disk is full.
        """
        self.on_progress(activity)
        with subprocess.Popen(  # noqa: S603  without a shell
            command,
            cwd=self.folder,
            env={**os.environ, "LC_ALL": "C", "TMPDIR": str(self.folder)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            pass_fds=(self.lock,),
            start_new_session=True,
            umask=0o022,
        ) as process:
            try:
                stdout, stderr = self._wait(process, activity, output)
            except BaseException:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
                raise
        if process.returncode:
            raise _tool_error(tool or command[0], stderr.decode(errors="replace"))
        return stdout

    def _wait(
        self, process: subprocess.Popen[bytes], activity: str, output: Path | None
    ) -> tuple[bytes, bytes]:
        deadline_s = time.monotonic() + TIMEOUT_S
        interval_s = _CHECK_INTERVAL_S
        while time.monotonic() < deadline_s:
            with suppress(subprocess.TimeoutExpired):
                return process.communicate(timeout=interval_s)
            if output is not None:
                began_s = time.process_time()
                # A compressed layer does not declare its unpacked size.
                size = limits.check_tree_size(trees.walk(output))
                interval_s = max(_CHECK_INTERVAL_S, (time.process_time() - began_s) / _MAX_CHECK_SHARE)
                self.on_progress(f"{activity} ({size // limits.MEGABYTE} MB)")
        raise ImageError(f"{activity} did not finish within {TIMEOUT_S} s")


def _tool_error(tool: str, messages: str) -> Exception:
    for code in (errno.ENOSPC, errno.EDQUOT):
        if os.strerror(code).lower() in messages.lower():
            return OSError(code, os.strerror(code))
    lines = messages.strip().splitlines()
    # apt and mmdebstrap mark their errors, one of which only repeats a long command line.
    errors = [line for line in lines if line.startswith("E: ") and "apt-get --yes" not in line] or lines
    quoted = []
    for line in errors[-_LAST_LINES:]:
        # skopeo puts a time stamp before its quoted message.
        _, is_skopeo, message = line.partition(' level=fatal msg="')
        text = message.removesuffix('"').replace('\\"', '"') if is_skopeo else line
        quoted.append(replace_unprintable(_URL_SECRET.sub(HIDDEN, text.strip())))
    return ImageError("\n  ".join((f"{tool} failed:", *quoted)))
