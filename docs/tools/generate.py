"""Rewrite the generated parts of the pages in docs/reference. Run by ``make docs``."""

from collections.abc import Callable

from . import (
    api_reference,
    assumption_reference,
    cause_reference,
    command_reference,
    fault_reference,
    key_reference,
    record_reference,
)
from .generated import REFERENCE, with_parts

GENERATORS: dict[str, Callable[[], dict[str, str]]] = {
    "assumption-codes.md": assumption_reference.render,
    "causes.md": cause_reference.render,
    "command-line.md": command_reference.render,
    "faults.md": fault_reference.render,
    "formats.md": record_reference.render,
    "python-api.md": api_reference.render,
    "scenario-keys.md": key_reference.render,
}
"""For each page, the function that returns its generated parts by name."""


def current_text(page: str) -> str:
    """Return a page with its parts generated from the current source."""
    return with_parts((REFERENCE / page).read_text(encoding="utf-8"), GENERATORS[page]())


if __name__ == "__main__":
    for name in GENERATORS:
        (REFERENCE / name).write_text(current_text(name), encoding="utf-8")
