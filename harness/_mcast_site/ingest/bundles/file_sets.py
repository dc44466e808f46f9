"""Joins the network configuration files of a host into one input, and locates each line in its own file."""

import posixpath
import re
from collections.abc import Sequence
from dataclasses import dataclass, field, fields, replace
from fnmatch import fnmatchcase

from .model import Member

NETWORK_FILES = "network configuration"
INCLUDE = re.compile(r"[ \t]*source(?P<directory>-directory)?[ \t]+(?P<pattern>\S+)")


@dataclass(frozen=True, slots=True, kw_only=True)
class Include:
    """A ``source`` line of an interfaces file, and the names of the files that it includes."""

    file: str
    line: int
    text: str
    names: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkFiles(Member):
    """The network configuration files in the folder ``root`` as one text, without the resolved ``includes``.

    ``starts`` pairs the name of each file with the number of lines that precede the file in the text.
    ``parts`` holds the files themselves, even those that no source line includes.
    """

    root: str
    starts: tuple[tuple[str, int], ...]
    includes: tuple[Include, ...]
    parts: tuple[Member, ...] = field(default=(), repr=False, compare=False)

    def locate(self, line: int) -> tuple[str, int]:
        """Return the file that contains a line of the text, and the line's number in that file."""
        name, start = next((entry for entry in reversed(self.starts) if entry[1] < line), (self.name, 0))
        return name, line - start


def join_network_files(root: str, files: Sequence[Member]) -> NetworkFiles:
    """Concatenate a host's network configuration files into one input, because they refer to each other.

    A file in ``interfaces.d`` is left out unless the main file includes it or is missing from the input.
    """
    paths = {member: member.path or f"/{member.name.removeprefix(root).lstrip('/')}" for member in files}
    texts = {member: member.text() for member in files}
    has_main = any(path.endswith("/interfaces") for path in paths.values())
    optional = [member for member in files if has_main and "/interfaces.d/" in paths[member]]
    used = [member for member in files if member not in optional]
    includes: list[Include] = []
    for member in used:  # The list grows during the loop.
        lines = texts[member].split("\n")
        for index, line in enumerate(lines):
            if match := INCLUDE.match(line):
                pattern = _included_pattern(match, paths[member])
                matched = [other for other in optional if fnmatchcase(paths[other], pattern)]
                if match["directory"]:  # ifupdown skips names with a dot, as run-parts does.
                    matched = [other for other in matched if "." not in posixpath.basename(paths[other])]
                # A snapshot contains every file of the folder, so a pattern without matches is resolved too.
                if matched or (member.snapshot and "/interfaces.d/" in pattern):
                    names = tuple(other.name for other in matched)
                    includes.append(Include(file=member.name, line=index + 1, text=line.strip(), names=names))
                    used += [other for other in matched if other not in used]
                    lines[index] = ""
        texts[member] = "\n".join(lines)
    text, starts, first = "", [], used[0]
    for member in used:
        text += f"==> {paths[member].replace(' ', '_')} <==\n" if len(used) > 1 else ""
        starts.append((member.name, text.count("\n")))
        text += texts[member].rstrip("\n") + "\n"  # In a keyfile, trailing blanks are part of a value.
    if len(used) > 1:
        command = NETWORK_FILES if first.command else ""
        first = replace(first, name=f"{root}[{NETWORK_FILES}]", item=NETWORK_FILES, path="", command=command)
    first = first.with_text(text)
    values = {entry.name: getattr(first, entry.name) for entry in fields(Member)}
    return NetworkFiles(
        **values, root=root, starts=tuple(starts), includes=tuple(includes), parts=tuple(files)
    )


def includes_file(text: str, path: str, included: str) -> bool:
    """Return whether the interfaces file at ``path`` has a ``source`` line for the ``included`` path."""
    includes = filter(None, map(INCLUDE.match, text.split("\n")))
    return any(fnmatchcase(included, _included_pattern(include, path)) for include in includes)


def _included_pattern(include: re.Match[str], path: str) -> str:
    """Return the pattern for the paths of the included files, wherever the input keeps /etc/network."""
    pattern = posixpath.join(posixpath.dirname(path), include["pattern"])
    if include["directory"]:
        pattern = posixpath.join(pattern, "*")
    return "*" + posixpath.normpath(pattern).removeprefix("/etc/network")
