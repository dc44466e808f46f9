"""The base class for editing a saved configuration, which records the commands that changed each line."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from copy import deepcopy
from dataclasses import dataclass, field, replace

from _mcast.algorithms import reachable
from .status import LineOutcome, TicketLineStatus


class CommandError(Exception):
    """Raised when the effect of a command on a configuration is uncertain."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Command:
    """A line of a ticket without its prompt. ``text`` keeps its indentation.

    ``remark_line`` is the last line of comments or prose before the command, or 0. ``may_be_output`` is true
    if the line follows a ``show`` command and has no prompt.
    """

    file: str
    line: int
    text: str
    device: str
    remark_line: int = 0
    may_be_output: bool = False


@dataclass(eq=False, kw_only=True)
class Entry:
    """A statement in a configuration.

    ``origin`` is its line number in the running configuration, or 0 if a command added it. ``causes`` holds
    the commands that added, changed or removed it.
    """

    text: str
    origin: int = 0
    causes: tuple[Command, ...] = ()
    children: list[Entry] = field(default_factory=list)


class Editor(ABC):
    """A configuration to which commands can be applied.

    ``problems`` maps each command whose effect is uncertain to the reason. ``is_live`` is false while the
    device holds back the changes until a commit.
    """

    def __init__(self) -> None:
        self.entries: list[Entry] = []
        self.free_text: list[Entry] = []
        """The lines that no command edits, such as banners and certificates."""
        self.problems: dict[Command, str] = {}
        self.is_live = True
        self._causes: tuple[Command, ...] = ()
        self._statuses: dict[Command, TicketLineStatus] = {}
        self._texts: list[str] = []
        self._timers: dict[Command, str] = {}
        """The commands that undo the change unless a later command stops their timer, with the reasons."""
        self._trial: Editor | None = None
        """A copy that receives the lines which may be command output."""

    def apply(self, command: Command) -> None:
        """Apply a command, and record its outcome."""
        self._causes = (command,)
        if command.may_be_output:
            self._compare_output(command)
            return
        self._trial = None
        before = self._texts or [text for text, _ in self.lines()]
        status = self.execute(command)
        # Only the configuration itself shows that a command was applied.
        self._texts = [text for text, _ in self.lines()]
        self._statuses[command] = status if self._texts == before else TicketLineStatus.APPLIED

    def execute(self, command: Command) -> TicketLineStatus:
        """Apply a command, and return the status that it has if it changes nothing.

        Unlike ``apply``, this records only problems and no outcome, which is much faster for a large file.
        """
        self._causes, self._texts = (command,), []
        try:
            return self._execute(command.text)
        except CommandError as error:
            self._doubt(str(error))
            return TicketLineStatus.NOT_APPLIED

    def outcome(self, command: Command) -> LineOutcome:
        """Return the outcome of a command. Call ``finish`` first."""
        status = self._statuses[command]
        if command not in self.problems:
            return LineOutcome(status)
        is_applied = status is TicketLineStatus.APPLIED
        return LineOutcome(
            TicketLineStatus.UNCERTAIN if is_applied else TicketLineStatus.NOT_APPLIED, self.problems[command]
        )

    @abstractmethod
    def finish(self) -> None:
        """Record the problems that are only apparent after the last command."""
        for command, reason in self._timers.items():
            self._doubt(reason, [command])
        self._timers.clear()

    @abstractmethod
    def settings(self) -> Iterator[tuple[str, Entry]]:
        """Yield the non-default settings, each in a canonical form that includes its context."""

    def lines(self) -> list[tuple[str, Entry]]:
        """Return the lines of the configuration, in a format that the device could have saved."""
        return [(entry.text, entry) for entry in self.entries if entry.text]

    def all_lines(self) -> list[tuple[str, Entry]]:
        """Return the lines of the configuration, followed by its free text."""
        return [*self.lines(), *((entry.text, entry) for entry in self.free_text)]

    @abstractmethod
    def _execute(self, text: str) -> TicketLineStatus:
        """Apply the text of a command, and return its status if it changes nothing. Raises CommandError."""

    def _compare_output(self, command: Command) -> None:
        """Accept a line as command output if entering it would change nothing."""
        self._trial = trial = self._trial or deepcopy(self)
        entered = replace(command, may_be_output=False)
        trial.apply(entered)
        self._statuses[command] = TicketLineStatus.OUTPUT
        if trial._statuses[entered] in {TicketLineStatus.APPLIED, TicketLineStatus.NOT_APPLIED}:
            self._doubt('this line may be a command or output; put a prompt or "conf t" before a command')

    def _doubt(self, reason: str, commands: Iterable[Command] | None = None) -> None:
        """Record a problem with the given commands, or by default with the current command."""
        for command in self._causes if commands is None else commands:
            self.problems.setdefault(command, reason)

    def _insert(self, block: list[Entry], text: str, position: int | None = None) -> Entry:
        entry = Entry(text=text, causes=self._causes)
        block.insert(len(block) if position is None else position, entry)
        return entry

    def _change(self, entry: Entry, text: str, *, is_cumulative: bool = False) -> None:
        """Change the text of an entry. A cumulative change also depends on the earlier commands."""
        if text != entry.text:
            entry.text = text
            entry.causes = (*entry.causes, *self._causes) if is_cumulative else self._causes

    def _remove(self, block: list[Entry], entries: Iterable[Entry]) -> None:
        removed = set(entries)
        block[:] = [entry for entry in block if entry not in removed]
        for entry in reachable(removed, lambda parent: parent.children):
            entry.causes = self._causes
