"""Optional ANSI X3.64 colours for terminal reports. No information is conveyed by colour alone."""

from dataclasses import dataclass

from _mcast.analysis.verdicts.model import Status

_RED, _GREEN, _YELLOW = "31", "32", "33"
_OF_STATUS = {Status.PASSED: _GREEN, Status.FAILED: _RED, Status.INCONCLUSIVE: _YELLOW}


@dataclass(frozen=True, slots=True, kw_only=True)
class Painter:
    """Colours text if ``on`` is true."""

    on: bool

    def status(self, status: Status) -> str:
        """Return the name of a verdict status in capitals, coloured according to the status."""
        return self._paint(status.name, _OF_STATUS[status])

    def unverified(self) -> str:
        """Return the coloured label UNVERIFIED, which marks a passing run that strict mode does
        not accept.
        """
        return self._paint("UNVERIFIED", _YELLOW)

    def wrong(self, text: str) -> str:
        """Return the text in the failure colour."""
        return self._paint(text, _RED)

    def _paint(self, text: str, code: str) -> str:
        return f"\x1b[{code}m{text}\x1b[0m" if self.on else text
