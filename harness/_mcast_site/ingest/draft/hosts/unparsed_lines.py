"""Report the lines of a host's configuration that were not understood."""

from collections.abc import Iterator, Mapping

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.base.line_coverage import LineCoverage, LineStatus
from _mcast_site.ingest.configs.base.notes import NoteCode
from _mcast_site.ingest.configs.linux.ifupdown import INCLUDES_STOCK_FOLDER
from _mcast_site.ingest.outputs.base.text import Line
from ..redaction import redacted_lines

_SUBJECTS = {INCLUDES_STOCK_FOLDER: "stock-include", NoteCode.UNKNOWN_ZONE: "zone"}
_MAX_QUOTED = 160


def unparsed_lines(coverage: LineCoverage) -> Iterator[tuple[Line, Assumption]]:
    """Yield each line that was not understood, with its assumption. Pasted text counts as one line."""
    redacted: dict[int, str] = {}
    previous_note = ""
    for line, status, note in coverage:
        if status is not LineStatus.NOT_UNDERSTOOD:
            if status is LineStatus.USED:
                previous_note = ""
            continue
        code = AssumptionCode.LINE_NOT_PARSED
        if coverage.quote_limit(line) != 0:
            redacted = redacted or redacted_lines(coverage)
            assumption = code.assumption(
                file=coverage.source,
                line=line.number,
                text=quote_host_line(coverage, line, redacted),
                reason=note or "this line was not understood",
            ).with_topic(coverage.topic(line))
            if subject := _SUBJECTS.get(coverage.note_code(line) or note):
                assumption = assumption.with_parameters(subject=subject)
            yield line, assumption
        elif note != previous_note:  # Pasted text can be long and can contain anything, so it is not quoted.
            yield line, code.assumption(file=coverage.source, line=line.number, reason=note)
        previous_note = note


def quote_host_line(coverage: LineCoverage, line: Line, redacted: Mapping[int, str]) -> str:
    """Return the part of a line that may be quoted. ``redacted`` holds the lines without their secrets."""
    words = redacted[line.number].split()
    limit = coverage.quote_limit(line)
    if limit is not None and len(words) > limit:
        words[limit:] = ["..."]
    text = " ".join(words)
    return text if len(text) <= _MAX_QUOTED else f"{text[:_MAX_QUOTED]}..."
