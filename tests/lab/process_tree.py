"""Find the processes of a lab."""

from contextlib import suppress
from pathlib import Path


def descendants(process: int, name: str) -> list[int]:
    """Return the topmost processes with this name below ``process``."""
    found = []
    with suppress(OSError):
        if Path(f"/proc/{process}/comm").read_text().strip() == name[:15]:
            return [process]
        for child in Path(f"/proc/{process}/task/{process}/children").read_text().split():
            found += descendants(int(child), name)
    return found
