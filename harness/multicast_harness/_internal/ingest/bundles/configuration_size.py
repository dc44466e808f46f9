"""Enforces the size limit of configurations, which is lower than the limits of logs and command output."""

from __future__ import annotations

from dataclasses import replace

from multicast_harness._internal.ingest.bundles import limits
from multicast_harness._internal.ingest.bundles.model import Inputs, Member, MemberKind, Unread
from multicast_harness._internal.ingest.outputs.base.log_lines import is_log_line
from multicast_harness._internal.scenario.source.decoding import decode

_SAMPLE_BYTES = 1 << 16


def enforce_size_limit(part: Inputs) -> Inputs:
    """Replace each configuration that is too large with a record of the unread file.

    Raises InputFileError if the user named the file.
    """
    members, unread = [], list(part.unread)
    problem = (
        f"is too large for a configuration file (over {limits.format_size(limits.MAX_CONFIGURATION_BYTES)})"
    )
    for member in part.members:
        if member.size <= limits.MAX_CONFIGURATION_BYTES or _is_log_or_output(member):
            members.append(member)
        elif member.is_named:
            raise limits.InputFileError(f"{member.name} {problem}")
        else:
            unread.append(Unread(name=member.name, reason=f"this file is ignored, because it {problem}"))
    return replace(part, members=tuple(members), unread=tuple(unread))


def _is_log_or_output(member: Member) -> bool:
    """Return whether the origin or the first lines of a file identify it as a log, capture or output."""
    if member.kind is not MemberKind.OTHER:
        return member.kind is not MemberKind.CONFIGURATION
    # The parsers are slow to import, and are needed here only for very large files.
    from multicast_harness._internal.ingest.configs.read import detect_platform  # noqa: PLC0415
    from multicast_harness._internal.ingest.outputs.read import read  # noqa: PLC0415

    with member.open() as stream:
        sample = decode(stream.read(_SAMPLE_BYTES), "replace")
    lines = sample.splitlines()
    if sum(map(is_log_line, lines)) > len(lines) / 2:
        return True
    return detect_platform(sample) is None and bool(read(sample).sections)
