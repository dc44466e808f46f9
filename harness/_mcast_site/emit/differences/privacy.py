"""Decides whether a command may contain a secret.

The filter in ``secrets`` hides all descriptions and names, which a runbook has to print. Such free text is
therefore checked on its own, and counts as a secret only if it has a keyword or a token that suggests one.
"""

import re

from _mcast.secrets import HIDDEN, redact, redact_lines

SECRET = "it may contain a secret"  # noqa: S105  a reason, not a password
_COMMENT_MARKS = re.compile(r"[#!;\"]|/\*|<!--")


def has_secret(command: str, free_text: str = "", *, is_known: bool) -> bool:
    """Return whether a command or its free text may contain a secret, or has a placeholder for one.

    In a command that is not ``is_known``, any long token of letters and digits may be a key.
    """
    if HIDDEN in command or HIDDEN in free_text:
        return True
    if command != (redact(command) if is_known else redact_lines([command])[0]):
        return True
    # The first word keeps the filter from reading the text as a command such as "name".
    text = f"text {_COMMENT_MARKS.sub(' ', free_text)}"
    return bool(free_text) and redact_lines([text]) != [text]
