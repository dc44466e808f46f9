"""The result of parsing pasted command output."""

from dataclasses import dataclass, field

from _mcast_site.facts.gaps import Gap
from _mcast_site.facts.log_context import LogContext
from _mcast_site.facts.observation import Fact
from .text import Line


@dataclass(frozen=True, slots=True, kw_only=True)
class OutputSection:
    """A recognised section of pasted input, with its format name, host, line range and facts."""

    name: str
    host: str
    first: int
    last: int
    facts: tuple[Fact, ...]
    command: str = ""
    is_configuration: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ParsedOutput:
    """The result of parsing pasted input: the recognised sections in order, and the unrecognised lines.

    ``gaps`` lists the lines that may indicate a problem but from which no fact was extracted. It also lists
    the topics that the parsers did not check.
    """

    source: str
    sections: tuple[OutputSection, ...]
    unknown: tuple[Line, ...]
    gaps: tuple[Gap, ...] = ()
    log_contexts: tuple[LogContext, ...] = field(default=(), repr=False)

    @property
    def facts(self) -> tuple[Fact, ...]:
        """The facts from all sections, in input order."""
        return tuple(fact for section in self.sections for fact in section.facts)
