"""Remove the private keys that are embedded in a file whose other bytes must stay as they are."""

from __future__ import annotations

import re

from .keywords import HIDDEN

_KEY = re.compile(
    rb"-----BEGIN [\w ]*(?:PRIVATE KEY|Static key V1)-----[^-]*(?:-(?!----)[^-]*)*-----END [\w ]+-----"
    rb"|(?<![\w+/])AQ[A-Za-z\d+/]{36}=="  # Ceph
)
_WIREGUARD_KEY = re.compile(
    rb"""((?:(?:private|preshared)-?key|\b(?:key|shared))[ \t]*[=:][ \t"']*)[A-Za-z\d+/]{43}=""",
    re.IGNORECASE,
)


def remove_private_keys(content: bytes) -> bytes:
    """Replace the keys in PEM format, and those of Ceph and WireGuard."""
    hidden = HIDDEN.encode()
    return _WIREGUARD_KEY.sub(rb"\1" + hidden, _KEY.sub(hidden, content))
