"""The description of an image that is ready for use."""

import signal
from dataclasses import dataclass
from pathlib import Path

DEFAULT_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclass(frozen=True, slots=True, kw_only=True)
class PreparedImage:
    """An unpacked image, with the settings of its default process."""

    root: Path
    """The absolute path of the root file system. All labs share it, so they must not write to it."""
    digest: str
    """The identity of the content, as ``sha256:HEX``."""
    command: tuple[str, ...] = ()
    """The entry point followed by its default arguments, or nothing if the image has no command."""
    entry_point: tuple[str, ...] = ()
    environment: tuple[tuple[str, str], ...] = (("PATH", DEFAULT_PATH),)
    directory: str = "/"
    uid: int = 0
    gid: int = 0
    groups: tuple[int, ...] = ()
    """The user's supplementary groups."""
    stop_signal: int = signal.SIGTERM.value
    """The signal that asks the image's command to exit."""
    volumes: tuple[str, ...] = ()
    has_health_check: bool = False

    def complete(self, argv: tuple[str, ...], *, replaces_cmd: bool) -> tuple[str, ...]:
        """Return the command line of a program. If ``replaces_cmd``, ``argv`` follows the entry point."""
        return (*self.entry_point, *argv) if replaces_cmd else argv or self.command

    def is_started_by(self, argv: tuple[str, ...]) -> bool:
        """Return whether a command line is the image's command, or its entry point with other arguments."""
        if self.entry_point:
            return argv[: len(self.entry_point)] == self.entry_point
        return argv == self.command
