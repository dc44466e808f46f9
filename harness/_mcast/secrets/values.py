"""Hide the values of secret environment variables, which programs can print in any context.

A process remembers the secrets of every lab that it has run, because a test's failure message can quote the
output of a lab that has already ended.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable

from .keywords import HIDDEN
from .lines import names_secret

_MIN_LENGTH = 6
_MIN_FRAGMENT = 4
"""The length from which a part of a secret is hidden at the edge of an incomplete line."""
_PUBLIC_NAME = re.compile(r"(?i)(?:.*_)?(?:file|path|dir|sock|sha\d*|seed|method|mode|type|user|username)")
"""Matches the names of variables that only describe a secret, or that hold a commit ID or a random seed."""
_TRIVIAL = re.compile(r"(?i)\d{,7}|[\d.]+m?s|(?:en|dis)abled?|default|required|optional|always")
_URL_PASSWORD = re.compile(r"://[^\s/:@]*:([^\s/]+)@")
_known: set[str] = set()


def remember_secrets(variables: Iterable[tuple[str, str]]) -> None:
    """Remember the secrets among some environment variables, for ``hide_known_secrets``.

    A path, or a short or trivial value, is not a secret. Hiding it would garble unrelated output.
    """
    for name, value in variables:
        candidates = _URL_PASSWORD.findall(value)
        is_path = value.startswith("/") and os.path.exists(value)  # noqa: PTH110  may be unreadable
        if names_secret(name) and not is_path and not _PUBLIC_NAME.fullmatch(name):
            candidates += map(str.strip, value.splitlines())
        for secret in candidates:
            is_trivial = _TRIVIAL.fullmatch(secret) or secret.lower() in name.lower()
            if len(secret) >= _MIN_LENGTH and not is_trivial:
                _known.update((secret, repr(secret)[1:-1]))


def hide_known_secrets(text: str, *, is_fragment: bool = False) -> str:
    """Hide the remembered secrets in a text. A fragment of a line can also begin or end within a secret."""
    secrets = sorted(_known, key=lambda secret: (-len(secret), secret))
    for secret in secrets:
        text = text.replace(secret, HIDDEN)
    if not is_fragment:
        return text
    for secret in secrets:
        for length in range(min(len(secret), len(text)), _MIN_FRAGMENT - 1, -1):
            if text.endswith(secret[:length]):
                text = text[:-length] + HIDDEN
            if text.startswith(secret[-length:]):
                text = HIDDEN + text[length:]
    return text
