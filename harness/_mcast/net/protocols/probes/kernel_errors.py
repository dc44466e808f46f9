"""The two-line message that the ssmping tools print for a socket error."""

from __future__ import annotations

from .errors import linux_error
from .program import OutputLine


def socket_error_lines(doing: str, error: int) -> list[OutputLine]:
    """Return the output lines for a socket error: the failed operation, the error message and the errno."""
    number, message = linux_error(error)
    return [
        OutputLine(text=f"{doing}: {message}", error=True),
        OutputLine(text=f"errno={number}", error=True),
    ]
