"""Split a program's output stream into lines."""

import codecs
from collections.abc import Iterator


class LineSplitter:
    """Decodes one output stream as UTF-8 and splits it at newlines. Invalid bytes are replaced.

    An unfinished line also ends when it exceeds ``max_length``.
    """

    def __init__(self, max_length: int) -> None:
        self._max_length = max_length
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self._pending = ""
        self._reported = ""

    @property
    def has_unreported_text(self) -> bool:
        """Whether there is an unfinished line that ``unfinished`` has not returned yet."""
        return self._pending != self._reported

    def feed(self, data: bytes) -> Iterator[str]:
        """Add data to the buffer, and yield each completed line without its line ending."""
        *lines, self._pending = (self._pending + self._decoder.decode(data)).split("\n")
        if len(self._pending) > self._max_length:
            lines.append(self._pending)
            self._pending = ""
        if lines:
            self._reported = ""
        return (line.removesuffix("\r") for line in lines)

    def unfinished(self) -> str:
        """Return the whole unfinished line if it has grown since the last call, or else an empty string."""
        if not self.has_unreported_text:
            return ""
        self._reported = self._pending
        return self._pending
