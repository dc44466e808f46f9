"""Select the environment variables of user programs.

Every variable changes a program's memory allocations, and with them the timing of runtimes such as Go's. An
exact replay in another shell therefore needs a fixed environment, which omits unrelated variables.
"""

import os
import re
import shutil
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
lazy import pwd

_RUNTIME = re.compile(
    r"LD_\w+|\w+SAN_OPTIONS|PYTHON(PATH|HOME)|CLASSPATH|JAVA_\w+|NODE_PATH|PERL5LIB|RUBYLIB|GEM_\w+"
)
"""Matches the variables with which loaders and interpreters find and configure a program's code."""
_SET_AT_STARTUP = frozenset({"LC_CTYPE", "PYDANTIC_DISABLE_PLUGINS"})
"""The variables that Python and ``mcast`` set for their own use."""
_SYSTEM_FOLDERS = ("/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/lib", "/dev", "/proc", "/sys")
"""The folders that are not searched. Packaged programs name many variables of the user's session."""
_PATH_BLOCK = 1024
_MAX_FILE_BYTES = 200_000_000
_MAX_SCRIPT_BYTES = 200_000
_FILE_NAME = re.compile(rb"[\w./+-]+")


def fixed_variables(inherited: Mapping[str, str]) -> dict[str, str]:
    """Return the variables that every program receives in a fixed environment, sorted by name."""
    variables = {"HOME": _home(), "LANG": "C.UTF-8", "LOGNAME": "root", "USER": "root"}
    initial = _initial_variables()
    for name, value in inherited.items():
        is_set_by_test = initial.get(name) != value and name not in _SET_AT_STARTUP
        if is_set_by_test or _RUNTIME.fullmatch(name):
            variables[name] = value
    # Programs need the user's PATH, so only its length is fixed, with a folder that does not exist.
    path = f"{inherited.get('PATH', os.defpath)}:/nonexistent"
    variables["PATH"] = path + "/" * (-len(os.fsencode(path)) % _PATH_BLOCK)
    return dict(sorted(variables.items()))


def variables_named_by(
    argv: Sequence[str], contents: Iterable[bytes], directory: Path, variables: Mapping[str, str]
) -> dict[str, str]:
    """Return those of ``variables`` that a command refers to, sorted by name.

    A name must start with the program's name, as ETCD_NAME does, or appear in the arguments, in ``contents``
    or in a file that the command names. The files that such a file names are searched too.
    """
    if not variables:
        return {}
    names = frozenset(variables)
    prefix = re.split(r"[\W_]", Path(argv[0]).name)[0].upper()
    found = {name for name in names if name.startswith(f"{prefix}_")}
    command = os.fsencode(" ".join(argv))
    for content in (command, *contents):
        found |= _names_in(content, names)
    pending = list(_files({shutil.which(argv[0]) or "", *argv, *_words(command)}, directory))
    seen = set(pending)
    while pending:
        file = pending.pop()
        with suppress(OSError):
            named, others = _search_file(file, file.stat().st_mtime_ns, names)
            found |= named
            pending += others - seen
            seen |= others
    return {name: variables[name] for name in sorted(found)}


@lru_cache(maxsize=1024)
def _search_file(file: Path, _modified_ns: int, names: frozenset[str]) -> tuple[set[str], set[Path]]:
    """Return the variables and the other files that a file names."""
    content = file.read_bytes()
    is_script = len(content) <= _MAX_SCRIPT_BYTES and b"\0" not in content
    return _names_in(content, names), set(_files(_words(content), file.parent) if is_script else ())


def _words(text: bytes) -> set[str]:
    return set(map(os.fsdecode, _FILE_NAME.findall(text)))


def _files(words: Iterable[str], directory: Path) -> Iterator[Path]:
    """Yield the user's files that some words denote, as paths or as Python modules."""
    python = Path(sys.executable).resolve()
    for word in words:
        module = word.strip(".").replace(".", "/")
        for name in (word, f"{module}.py", f"{module}/__init__.py", f"{module}/__main__.py"):
            with suppress(OSError, ValueError):
                if not (directory / name).is_file():
                    continue
                file = (directory / name).resolve()
                is_system = file == python or any(map(file.is_relative_to, _SYSTEM_FOLDERS))
                if not is_system and file.stat().st_size <= _MAX_FILE_BYTES:
                    yield file


def _names_in(content: bytes, names: Iterable[str]) -> set[str]:
    is_binary = b"\0" in content
    found = set()
    for name in names:
        word = os.fsencode(name)
        if is_binary:
            # Go and Rust do not terminate their strings, but a short name could appear by coincidence.
            is_named = (word if "_" in name else b"\0%b\0" % word) in content
        else:
            is_named = word in content and re.search(rb"\b%b\b" % re.escape(word), content) is not None
        if is_named:
            found.add(name)
    return found


def _initial_variables() -> Mapping[str, str]:
    """Return the environment with which this process started, or the current one if that is unknown."""
    try:
        content = os.fsdecode(Path("/proc/self/environ").read_bytes())
    except OSError:
        return os.environ
    entries = [entry.partition("=") for entry in content.split("\0")[:-1]]
    if not all(separator for _, separator, _ in entries):  # setproctitle has overwritten it
        return os.environ
    return {name: value for name, _, value in entries}


def _home() -> str:
    try:
        return pwd.getpwuid(os.getuid()).pw_dir
    except KeyError:
        return "/"
