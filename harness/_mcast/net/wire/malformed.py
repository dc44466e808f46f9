"""The exceptions that codecs raise for invalid input.

They deliberately do not derive from the harness's errors. A malformed frame is an event for a protocol state
machine to handle, not a failure of the harness.
"""

from __future__ import annotations


class Malformed(ValueError):  # noqa: N818  named after the kind of input, as in DNS and HTTP libraries
    """Raised for invalid data, such as a truncated message, a wrong checksum or an out-of-range length."""


class UnknownType(Malformed):
    """Raised for an intact message of an unsupported type, such as PIMv1, DVMRP or router discovery.

    The exception has its own class because a snooping switch floods such messages but drops malformed
    messages (RFC 4541 section 2.1.1).
    """
