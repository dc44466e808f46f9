"""Read single key presses without waiting for Enter. The terminal settings are restored on exit."""

import os
import select
from enum import Enum
from types import TracebackType
from typing import Self
lazy import termios
lazy import tty


class Key(Enum):
    """A key that is bound to a command. The value is the sequence that terminals send."""

    PAUSE = " "
    QUIT = "q"
    BACK = "\x1b[D"
    ON = "\x1b[C"
    BEFORE = "p"
    NEXT = "n"
    FASTER = "+"
    SLOWER = "-"
    BEGINNING = "\x1b[H"
    END = "\x1b[F"


_ALTERNATIVES = {
    "\x1bOD": Key.BACK, "\x1bOC": Key.ON, "\x1bOH": Key.BEGINNING, "\x1bOF": Key.END,
    "\x1b[1~": Key.BEGINNING, "\x1b[4~": Key.END, "=": Key.FASTER, "Q": Key.QUIT,
}  # fmt: skip
"""Additional key bindings.

They cover the escape sequences that other terminals send, and alternative keys for the same commands.
"""
_KEYS = {**{key.value: key for key in Key}, **_ALTERNATIVES}
_READ_BYTES = 64


class Keyboard:
    """Reads keys from a file descriptor. Ctrl-C keeps its usual effect."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._before: list[int | list[bytes | int]] = []

    def __enter__(self) -> Self:
        self._before = termios.tcgetattr(self._descriptor)
        tty.setcbreak(self._descriptor)
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        termios.tcsetattr(self._descriptor, termios.TCSADRAIN, self._before)

    def keys(self, timeout_s: float) -> tuple[Key, ...]:
        """Return the keys that were pressed, waiting up to ``timeout_s`` for input."""
        if not select.select([self._descriptor], [], [], timeout_s)[0]:
            return ()
        data = os.read(self._descriptor, _READ_BYTES)
        return parse_keys(data.decode("ascii", "replace")) if data else (Key.QUIT,)


def parse_keys(text: str) -> tuple[Key, ...]:
    """Parse terminal input into keys, skipping anything that is not recognised."""
    found: list[Key] = []
    while text:
        sent = next((sequence for sequence in _KEYS if text.startswith(sequence)), "")
        if sent:
            found.append(_KEYS[sent])
        text = text[len(sent) or 1 :]
    return tuple(found)
