"""Reconstruct text as it was displayed, removing the artefacts of terminals, pagers and mail clients.

Pasted input is only ever treated as text. Control sequences that move the cursor or erase (ECMA-48 section
8.3) are emulated, because pagers use them to remove their prompts. All others are discarded. The entries of
a journal in JSON are displayed as ordinary log lines.
"""

import re
from functools import lru_cache

from .journal_json import as_log_line

_CSI = r"(?:\x1b\[|\x9b|\^\[\[)"
"""Matches the ANSI control sequence introducer (CSI).

The pattern covers the 7-bit and 8-bit forms, and the form that ``cat -v`` and ``less`` display.
"""
_HARMLESS = re.compile(
    rf"{_CSI}[0-9;:]*m"  # colours
    rf"|{_CSI}[0-?]*[ -/]*[@-BEFH-JL-OQ-Zahlnq-~]"  # all other sequences not emulated below
    r"|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\|$)"  # OSC: window titles
    r"|\x1b[()][0-9A-Z]|\x1b[=>78@-Z\\^_]"
    r"|[\x00-\x07\x0b-\x1a\x1c-\x1f\x7f\x80-\x9a\x9c-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff\xad]"
)
_MOVES = re.compile(
    rf"(?P<back>\x08+)|{_CSI}(?P<count>\d{{0,4}})(?P<how>[CDGKP])|[\x1b\x9b]"
    r"|(?P<text>[^\x08\x1b\x9b^]+|.)"
)
_MAX_COLUMN = 4000
"""The maximum cursor column when emulating a terminal. No known output format has wider lines."""
_SPACES = "\xa0\u2002\u2003\u2007\u2009\u202f\u3000"
_TYPOGRAPHIC_SPACE = re.compile(f"[{_SPACES}]")
_INDENTATION = re.compile(rf"^[ \t{_SPACES}]+(?=\S)", re.MULTILINE)
_TO_ASCII = str.maketrans(
    {
        **dict.fromkeys(_SPACES, " "),
        **dict.fromkeys("\u201c\u201d\u201e", '"'),
        **dict.fromkeys("\u2018\u2019", "'"),
    }
)
"""Maps the typographic spaces and quotes of word processors and mail clients to ASCII."""
_LONG_OPTION = re.compile(r"(?<!\S)[\u2013\u2014](?=[A-Za-z]{2})")
_DASH = re.compile(r"[\u2010-\u2014\u2212]")
_SAVED_TOKEN = re.compile(
    r'#.*|"[^"\n]*"|(?P<typographic>[\xa0\xad\u2000-\u202f\u2060-\u2069\u2212\u3000\ufeff])'
)
TYPOGRAPHY_MARK = re.compile(r"\[U\+[0-9A-F]{4}\]")
MARKED_DASH = re.compile(r"(?:^|\s)-?\[U\+(?:201[0-4]|2212)\]-?[A-Za-z]")
"""Matches an option that begins with a typographic dash, in the result of ``mark_typography``."""
_TAB = re.compile(r"(?<=\S)[ ]*\t\s*")
"""Matches a tab between columns, as in tables pasted from web pages and documents."""
_PAGER = re.compile(
    r"^[ \t]*(?:"
    r"<-{2,4} ?more ?-{2,4}>"  # Cisco ASA
    r"|-- MORE --, next page: Space, next line: Enter, quit: Control-C"  # ProCurve
    r"|--More--, next page: Space, continue: \w+, quit: Control-C"  # FastIron
    r"|-{1,4} ?\(?more(?: \d+%)?\)? ?-{1,4}(?: ?or \(q\)uit)?"  # Cisco, Junos, Comware, FASTPATH
    r"|\(END\)|lines \d+-\d+(?:/\d+)?(?: \(END\))?(?: \d+%)?$"  # less
    r")",
    re.IGNORECASE,
)
_MAY_PAGE = re.compile(r"[Mm]ore|MORE|lines \d")
_FENCE = re.compile(
    r"^[ \t]*(?:(?:```|~~~) ?[\w+-]*(?: (?:output|\w+=\"[^\"]*\"))*[ \t]*$"
    r"|\[/?code(?:=\w+)?\]|\{(?:code|noformat)(?::\w+)?\}|</?(?:pre|code)>)+",
    re.IGNORECASE,
)
_FENCE_BEHIND = re.compile(r"(?:\[/code\]|\{code\}|\{noformat\}|</(?:pre|code)>)+$", re.IGNORECASE)
_FENCE_BEFORE = re.compile(r"^[ \t]*`{3,}(?:(?:text|log|console|shell|bash|sh) )? *")
_FENCE_WITHIN = re.compile(r"(?<=[^\s`])`{3,} ?| ?(?<!`)`{3,}(?![\s`])")
"""A code fence that is attached to other text or ends the line. Backticks between spaces are kept."""
_CODE_SPAN = re.compile(r"^[ \t]*`([^`]+)`$")
_END_OF_TEXT = "\x03"
_BANNER_START = re.compile(rf"banner [\w-]{{1,20}} {_END_OF_TEXT}")
"""In a saved Cisco configuration, this control character delimits a banner. The switch displays it as ^C."""
_QUOTED = re.compile(r"^(?: {0,3}>(?![=-]) ?)+")
_SPECIAL_CHARACTER = re.compile(r"[^\t -~]|\^\[\[")
_MARKED = re.compile(r"^[ \t]*(?:[-`~\[{<(>]|lines \d)|[`\]}>]$|```", re.IGNORECASE)


def displayed_lines(text: str) -> list[str]:
    """Split pasted text into lines as a terminal would have displayed them, accepting any line endings.

    A carriage return within a line starts a new line, unless a pager uses it to overwrite its prompt.
    """
    if _END_OF_TEXT in text and _BANNER_START.search(text):
        text = text.replace(_END_OF_TEXT, "^C")
    return _strip_quote_markers([_clean_line(as_log_line(row)) for row in raw_rows(text)])


def mark_typography(text: str) -> str:
    """Spell out the typographic characters of a saved file, as in ``[U+2013]``, to prevent their repair.

    The program that reads the file does not repair them either. Comments and strings can contain anything.
    """
    if text.isascii():
        return text
    return _SAVED_TOKEN.sub(
        lambda match: f"[U+{ord(match[0]):04X}]" if match["typographic"] else match[0], text
    )


def has_pasted_spaces(text: str) -> bool:
    """Return whether typographic spaces replace the spaces or the indentation throughout a file.

    Such a file is a copy from a web page. If only some lines have them, they may have been pasted on a host.
    """
    if text.isascii() or not _TYPOGRAPHIC_SPACE.search(text):
        return False
    indentations = _INDENTATION.findall(text)
    return " " not in text or (bool(indentations) and not any(map(str.isascii, indentations)))


def with_ascii_spaces(text: str) -> str:
    """Replace each typographic space with an ASCII space."""
    return _TYPOGRAPHIC_SPACE.sub(" ", text)


def pager_lines(text: str) -> set[int]:
    """Return the numbers of the displayed lines on which a pager prompt indicated further output."""
    if _MAY_PAGE.search(text) is None:
        return set()
    rows = enumerate(raw_rows(text), start=1)
    shown = ((number, _HARMLESS.sub("", row).lstrip("> ")) for number, row in rows if _MAY_PAGE.search(row))
    prompts = ((number, _PAGER.match(row.translate(_TO_ASCII).rstrip())) for number, row in shown)
    return {number for number, prompt in prompts if prompt and not re.search("END|100%", prompt[0])}


def quote_depths(text: str) -> list[int]:
    """Return the number of email quote markers at the start of each displayed line."""
    markers = (_QUOTED.match(_clean_line(row)) for row in raw_rows(text))
    return [match[0].count(">") if match else 0 for match in markers]


def raw_rows(text: str) -> list[str]:
    """Return the original text of each displayed line."""
    found: list[str] = []
    for row in text.replace("\r\r\n", "\n").replace("\r\n", "\n").split("\n"):
        found.extend(_split_at_carriage_returns(row) if "\r" in row else (row,))
    return found


def _split_at_carriage_returns(row: str) -> list[str]:
    found: list[str] = []
    for part in row.split("\r"):
        if found and _PAGER.match(found[-1]):
            found.pop()
            if not part.strip():
                found.append("---(more)---")  # spaces erased the prompt, and the next part replaces it
                continue
        found.append(part)
    return found


@lru_cache(maxsize=4096)  # most lines recur for other ports and on other hosts
def _clean_line(row: str) -> str:
    if _SPECIAL_CHARACTER.search(row):
        row = _HARMLESS.sub("", row)
        if "\x08" in row or "\x1b" in row or "\x9b" in row or "^[[" in row:
            row = _apply_cursor_moves(row)
        row = _LONG_OPTION.sub("--", row.translate(_TO_ASCII))
        row = _DASH.sub("-", row)
    row = _TAB.sub("  ", row.rstrip())
    return _strip_markers(row) if _MARKED.search(row) else row


def _strip_markers(row: str) -> str:
    """Remove a pager prompt or code block markers from a line of pasted text."""
    if (pager := _PAGER.match(row)) is not None:
        return row[pager.end() :]
    row = _CODE_SPAN.sub(r"\1", _FENCE_BEFORE.sub("", _FENCE.sub("", row)))
    return _FENCE_BEHIND.sub("", _FENCE_WITHIN.sub(" ", row).rstrip()).rstrip()


def _apply_cursor_moves(row: str) -> str:
    """Render a line that contains cursor movements as a terminal would."""
    cells: list[str] = []
    at = 0
    for move in _MOVES.finditer(row):
        count = int(move["count"] or 0)
        if text := move["text"]:
            text = text[: max(0, _MAX_COLUMN - at)]
            cells.extend(" " * (at - len(cells)))
            cells[at : at + len(text)] = text
            at += len(text)
        elif back := move["back"]:
            at = max(0, at - len(back))
        elif move["how"] == "D":
            at = max(0, at - max(1, count))
        elif move["how"] == "C":
            at = min(_MAX_COLUMN, at + max(1, count))
        elif move["how"] == "G":
            at = min(_MAX_COLUMN, max(1, count) - 1)
        elif move["how"] == "P":
            del cells[at : at + max(1, count)]
        elif move["how"] == "K":
            _erase(cells, at, count)
    return "".join(cells)


def _erase(cells: list[str], at: int, which: int) -> None:
    """Emulate Erase in Line: from the cursor onwards (0), up to the cursor (1), or the whole line (2)."""
    if which == 0:
        del cells[at:]
    else:
        end = len(cells) if which == 2 else min(at + 1, len(cells))
        cells[:end] = " " * end


def _strip_quote_markers(found: list[str]) -> list[str]:
    """Remove email quote markers from the start of each line, including nested markers.

    A leading vertical bar counts as a marker only on consecutive lines that are not table rows.
    """
    barred = [row.startswith(("| ", "|\t")) and not row.endswith("|") for row in found]
    bare: list[str] = []
    for at, row in enumerate(found):
        if barred[at] and any(barred[max(0, at - 1) : at] + barred[at + 1 : at + 2]):
            row = row[2:]  # noqa: PLW2901  quotes can be nested
        bare.append(_clean_line(_QUOTED.sub("", row)) if row.lstrip(" ").startswith(">") else row)
    return bare
