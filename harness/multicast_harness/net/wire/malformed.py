"""The exceptions that codecs raise for invalid input.

They deliberately do not derive from the harness's errors. A malformed frame is an event for a protocol state
machine to handle, not a failure of the harness.
"""

from __future__ import annotations


class Malformed(ValueError):  # noqa: N818  named after the kind of input, as in DNS and HTTP libraries
    """The data is invalid, for example truncated, or with a wrong checksum or an out-of-range length."""


class UnknownType(Malformed):
    """The message is intact but of an unsupported type, such as PIMv1, DVMRP or router discovery.

    This is a separate class because a snooping switch floods such messages but drops malformed ones (RFC 4541
    section 2.1.1).
    """
