"""The plan type for a node that boots systemd, and access to the files that the user gives it."""

from dataclasses import dataclass
from pathlib import Path

SYSTEMD = "/lib/systemd/systemd"
BOOT_LIMIT_S = 180.0
"""The time after which a boot counts as hung. It exceeds systemd's usual timeouts of 90 s and 120 s."""
JOURNAL_DELAY_S = 0.5
"""The longest time that journald takes to notify its readers of an entry."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanInit:
    """The ``init`` key of a node. ``folders`` are relative to the scenario file."""

    folders: tuple[str, ...]

    def sources(self, directory: Path) -> dict[str, Path]:
        """Return the source of each file, link and empty folder, by its path on the node.

        ``directory`` contains the scenario file. Later folders override earlier folders. Raises OSError.
        """
        found = {}
        for folder in self.folders:
            root = directory / folder
            pending = sorted(root.iterdir())
            for path in pending:
                if not path.is_symlink() and path.is_dir() and (children := sorted(path.iterdir())):
                    pending += children
                else:
                    found[f"/{path.relative_to(root).as_posix()}"] = path
        return found
