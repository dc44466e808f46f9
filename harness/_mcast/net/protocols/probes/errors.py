"""Socket errors as Linux reports them, so that predicted tool output is the same on every system."""

from __future__ import annotations

import errno
import os

_ON_LINUX = {
    errno.EMSGSIZE: (90, "Message too long"),
    errno.ECONNREFUSED: (111, "Connection refused"),
}
"""Maps local errno values to the error number and message that Linux uses.

The table lists only the errors that the network model can produce and whose number or message differs between
operating systems.
"""


def linux_error(error: int) -> tuple[int, str]:
    """Translate an errno value of the local operating system to the Linux error number and message."""
    return _ON_LINUX.get(error) or (error, os.strerror(error))
