"""Test every platform in a lab, and rewrite the table of docs/reference/platforms.md.

Run by ``make platforms``, whose arguments go to ``mcast platforms``. ``make docs`` omits it, because it needs
labs.
"""

import contextlib
import io
import sys

from _mcast.cli import execute
from .generated import REFERENCE, with_parts


def main(arguments: list[str]) -> int:
    """Write the table unless the command fails, and return the command's exit code."""
    with contextlib.redirect_stdout(io.StringIO()) as results:
        exit_code = execute(["platforms", "--markdown", *arguments])
    if not exit_code:
        page = REFERENCE / "platforms.md"
        text = with_parts(page.read_text(encoding="utf-8"), {"results": results.getvalue()})
        page.write_text(text, encoding="utf-8")
    return exit_code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
