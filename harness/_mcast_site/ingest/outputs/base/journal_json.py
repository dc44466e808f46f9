"""Convert the entries that ``journalctl -o json`` prints to the text format that the log parsers read."""

import json
from datetime import UTC, datetime, timedelta

TIMESTAMP_FIELD = '"__REALTIME_TIMESTAMP"'
"""The field that identifies an entry of the journal."""
_EPOCH = datetime.fromtimestamp(0, UTC)


def as_log_line(text: str) -> str:
    """Return a JSON entry in the format of ``-o short-iso-precise``, and any other line unchanged."""
    if TIMESTAMP_FIELD not in text:
        return text
    try:
        entry = json.loads(text)
        time = _EPOCH + timedelta(microseconds=int(entry["__REALTIME_TIMESTAMP"]))
        message = entry["MESSAGE"]
        if isinstance(message, list):  # A message with unprintable characters is an array of bytes.
            message = bytes(message).decode(errors="replace")
    except ValueError, KeyError, TypeError, OverflowError, RecursionError:
        return text
    program = entry.get("SYSLOG_IDENTIFIER") or entry.get("_COMM") or "unknown"
    if process := entry.get("_PID") or entry.get("SYSLOG_PID"):
        program = f"{program}[{process}]"
    host = entry.get("_HOSTNAME") or "localhost"
    # The line numbers must not change, and the secret filter hides a message's further lines in any case.
    line = f"{time.isoformat(timespec='microseconds')} {host} {program}: {message}"
    return line.splitlines()[0]
