"""A terminal as a user has it, in which a command runs, and what is shown and pressed there."""

import os
import pty
import re
import select
import signal
import sys
import termios
import time

LIMIT_S = 240.0
"""On a machine on which others work too a command may take a minute to begin."""


class Terminal:
    """Runs ``mcast`` with these arguments; the terminal's settings are shown before and after it."""

    def __init__(self, *arguments: str) -> None:
        self.shown = ""
        self._seen = 0
        script = 'trap : INT; stty -g; "$@"; echo "exit code $?"; stty -g'
        command = ["sh", "-c", script, "sh", sys.executable, "-m", "multicast_harness", *arguments]
        self._process, self._terminal = pty.fork()
        if not self._process:
            os.execvpe("sh", command, {**os.environ, "TERM": "xterm", "COLUMNS": "100", "LINES": "40"})
        termios.tcsetwinsize(self._terminal, (40, 100))

    def press(self, keys: str) -> None:
        """Send what a terminal sends for keys."""
        os.write(self._terminal, keys.encode())

    def wait_for(self, pattern: str) -> re.Match[str]:
        """Return what is shown behind that which was waited for before."""
        end_s = time.monotonic() + LIMIT_S
        while (found := re.search(pattern, self.shown[self._seen :])) is None:
            ready, _, _ = select.select([self._terminal], [], [], max(0.0, end_s - time.monotonic()))
            assert ready, f"{pattern} was not shown:\n{self.shown[-2000:]}"
            self.shown += os.read(self._terminal, 65536).decode("utf-8", "replace")
        self._seen += found.end()
        return found

    def close(self) -> None:
        """End what still runs there."""
        os.close(self._terminal)
        if os.waitpid(self._process, os.WNOHANG)[0] == 0:
            os.kill(self._process, signal.SIGKILL)
            os.waitpid(self._process, 0)

    def settings(self) -> list[str]:
        """Return the settings of the terminal that were shown."""
        return re.findall(r"^[0-9a-f]+(?::[0-9a-f]+){10,}", self.shown, re.MULTILINE)
