"""The location of the installed programs that a lab runs."""

import shutil

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
"""The search path for the tools. An unprivileged user's PATH often lacks the sbin directories."""


def find_tool(tool: str) -> str | None:
    """Return the path of a tool, or None if it is not installed."""
    return shutil.which(tool, path=PATH)
