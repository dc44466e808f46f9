"""The types that the dialects share: versions of a configuration, edits and scripts."""

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.tickets.editor import Command, Editor, Entry
from _mcast_site.model.devices import Device
from ..effects import EffectTable

Setting = tuple[str, ...]
"""A line of a configuration, after the headers of the blocks that enclose it."""
ALL_LINKS = "all links"


class UnwritableError(Exception):
    """Raised when no verified commands make a change. The message is a clause without secrets."""


class ShownSection(NamedTuple):
    """A part of a configuration that one command prints. ``kind`` is a key of the platform's ``show``."""

    kind: str
    name: str


class EditorLine(NamedTuple):
    """A line in the editor's layout, with its origin as ``FILE:LINE`` and its ports and VLANs."""

    text: str
    place: str
    subjects: tuple[str, ...] = ()


@dataclass(frozen=True, eq=False, kw_only=True)
class Version:
    """A configuration in the editor's layout. ``device`` holds the settings that the lines must produce.

    ``free_text`` holds the lines that an editor omits, such as banners and certificates.
    """

    lines: tuple[EditorLine, ...]
    device: Device
    source: str
    free_text: tuple[EditorLine, ...] = ()

    def numbered(self) -> list[Line]:
        """Return the lines for an editor."""
        return [Line(number=number, text=line.text) for number, line in enumerate(self.lines, 1)]

    def line_of(self, entry: Entry) -> EditorLine:
        """Return the line from which an editor has loaded an entry."""
        return self.lines[entry.origin - 1] if entry.origin else EditorLine(entry.text, self.source)

    def lines_of(self, entries: Iterable[tuple[str, Entry]]) -> list[EditorLine]:
        """Convert the result of ``Editor.lines``."""
        return [self.line_of(entry)._replace(text=text) for text, entry in entries]


@dataclass(frozen=True, slots=True, kw_only=True)
class Edit:
    """A command within the modes in ``context``. Without ``text``, it only enters the modes.

    If the command cannot be printed, ``manual`` is a sentence that describes it. An edit with
    ``awaited`` is a pause until all members of that LAG are bundled, or until ``ALL_LINKS`` are up.
    """

    text: str
    context: tuple[str, ...] = ()
    manual: str = ""
    awaited: str = ""


class Stage(NamedTuple):
    """Lines that are pasted together. ``awaited`` is the pause before them, as in ``Edit``."""

    awaited: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Script:
    """The commands for one direction of a change.

    The operator reads ``notes``, pastes ``lines``, follows the sentences in ``manual``, and pastes
    ``closing``. Without manual edits, ``lines`` is complete. ``entered`` holds all commands that this enters,
    including their secrets, and must never be printed. ``settings`` is ``lines`` without the commands that
    enter and leave configuration mode.
    """

    stages: tuple[Stage, ...] = ()
    settings: tuple[str, ...] = ()
    manual: tuple[str, ...] = ()
    closing: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    entered: tuple[str, ...] = field(default=(), repr=False)

    @property
    def lines(self) -> tuple[str, ...]:
        """The lines of all stages."""
        return tuple(line for stage in self.stages for line in stage.lines)


def unknown_lines(editor: Editor, parsed: type[Entry]) -> list[str]:
    """Return the lines of an editor that are neither comments nor entries of the type ``parsed``."""
    texts = (entry.text for entry in editor.entries if not isinstance(entry, parsed))
    return [text for text in texts if not text.startswith("#")]


class CommandDialect[E: Editor](ABC):
    """The commands of a platform family. ``orders`` is the number of orders in which it can write them."""

    orders = 1
    opening: tuple[str, ...] = ()
    """The commands that enter configuration mode."""
    closing: tuple[str, ...] = ()
    """The commands that make the changes take effect, and leave configuration mode."""
    tentative_closing = ""
    """A replacement for the last closing command, whose changes must be confirmed within ``{minutes}``."""
    confirmation: tuple[str, ...] = ()

    def __init__(self, platform: str, data_name: str) -> None:
        self.platform = platform
        self.data_name = data_name
        """The name of the platform's file in ``platforms/``."""

    @abstractmethod
    def open(self, lines: Sequence[Line], other: Sequence[Line] = ()) -> E:
        """Return an editor that also knows the ports and modes in the lines of another version."""

    def normalise(self, editor: E, configuration: Configuration) -> None:  # noqa: B027  optional
        """Rewrite the settings that a file can express in several ways, as the device would save them."""

    @abstractmethod
    def sections(self, editor: E) -> dict[ShownSection, list[Setting]]:
        """Return the settings that are not defaults. They are sorted unless their order matters."""

    @abstractmethod
    def obstacle(self, setting: Setting) -> str:
        """Return the reason why a setting or a command cannot be printed, or an empty string."""

    @abstractmethod
    def combine(self, base: Version, source: Version, subjects: Collection[str]) -> list[EditorLine]:
        """Return the lines of ``base`` after some ports and VLANs have been taken from ``source``."""

    @abstractmethod
    def write(self, draft: ChangeDraft[E], order: int) -> list[Edit]:
        """Return the edits that lead to the draft's target. Raises UnwritableError."""

    def render(self, edits: Sequence[Edit]) -> list[str]:
        """Return the lines that enter some edits in configuration mode."""
        return [edit.text for edit in edits]


class ChangeDraft[E: Editor]:
    """A change that is being written.

    Each edit is applied to ``editor`` at once, so that the later edits allow for its side effects.
    """

    def __init__(self, dialect: CommandDialect[E], old: Version, new: Version) -> None:
        self.dialect, self.old, self.new = dialect, old, new
        self.editor = dialect.open(old.numbered(), new.numbered())
        self.target = dialect.open(new.numbered(), old.numbered())
        self.edits: list[Edit] = []
        self.notes: list[str] = []
        self.effects = EffectTable(old.device, (line.text for line in old.lines))

    def add(self, text: str, entry: Entry, context: tuple[str, ...] = ()) -> None:
        """Enter a command that configures an entry of the target."""
        self._enter(text, context, f"Configure the setting in {self.new.line_of(entry).place}")

    def remove(self, text: str, entry: Entry, context: tuple[str, ...] = ()) -> None:
        """Enter a command that removes an entry of the editor."""
        self._enter(text, context, f"Remove the setting in {self.old.line_of(entry).place}")

    def enter(self, edit: Edit) -> None:
        """Enter an edit as it is."""
        self.edits.append(edit)
        if edit.awaited:
            return
        for line in self.dialect.render([edit]):
            self.editor.execute(Command(file="", line=len(self.edits), text=line, device=""))

    def _enter(self, text: str, context: tuple[str, ...], instruction: str) -> None:
        manual = ""
        if obstacle := self.dialect.obstacle((*context, text)):
            manual = f"{instruction}. The command is not printed, because {obstacle}."
        self.enter(Edit(text=text, context=context, manual=manual))
