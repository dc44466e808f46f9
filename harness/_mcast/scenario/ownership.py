"""Decide which ``*.scenario.yaml`` files belong to this harness, since other tools use that suffix too.

A file belongs to the harness if it has at least three of ``KEYS`` at its top level. Most scenarios have four
or five, so a file that lacks one is usually still recognised and its errors are reported. The smallest
scenario has only a title and a network, so two keys suffice if the file has a title and names devices or a
topology. Keys that other scenario languages also use (name, description, seed, timeline, steps) are not
counted.

The file must also describe a network, because keys such as scenario, source and expect suit any test tool.
A misspelt or misplaced network key is sufficient, so that the loader reports the error.

The check applies to files discovered by ``pytest`` or by a command that is given a folder. A file passed
explicitly to a command is always treated as a scenario.
"""

import re
from collections.abc import Iterable
from pathlib import Path

from ..errors import ScenarioError
from ..text import abbreviate
from .file_names import RUN_COPY, SUFFIX, SUFFIXES, YAML_SUFFIXES
from .source import Mapping, parse
from .source.decoding import decode
from .source.reader import MAX_BYTES
from .source.suggestions import closest_match

KEYS = frozenset({"scenario", "source", "network", "topology", "traffic", "expect", "variants"})
MIN_KEYS = 3
MISNAMED = f"this scenario would not run because of its name; give the file the suffix {SUFFIX}"
_MAX_SHOWN = 4
"""The maximum number of file names to list. The remaining files are only counted."""

_KEY_AT_MARGIN = re.compile(r"""^["']?(\w+)["']?[ \t]*:(?=\s|$)""", re.MULTILINE)
_NETWORK_KEYS = frozenset({"network", "topology", "traffic"})
_NESTED_NETWORK_KEY = re.compile(r"""\b(?:switches|topology)["']?[ \t]*:""")
"""Matches a network that is defined only in a variant, or whose heading is missing or wrongly indented."""
_SMALLEST_SCENARIOS = ({"scenario", "network"}, {"scenario", "topology"}, {"scenario", "variants"})
_DEVICES_KEY = re.compile(r"""\b(?:switches|bridges|nodes|topology)["']?[ \t]*:""")
_EXPECT_KEY = re.compile(r"""\bexpect["']?[ \t]*:""")
_TYPO_SIMILARITY = 0.7


def is_scenario_file(path: Path) -> bool:
    """Return whether a file is a scenario for this harness.

    A file without read permission counts as a scenario, so that the loader reports the error.
    """
    try:
        text = _read(path)
    except OSError as error:
        return isinstance(error, PermissionError)
    # Scan for unindented keys first, because an error can make the file invalid YAML.
    return _is_scenario(_KEY_AT_MARGIN.findall(text), text) or _is_scenario(_keys(text, path), text)


def describe_skipped_files(files: Iterable[Path]) -> str:
    """Return the message about files that were skipped because they belong to other tools."""
    names = [str(file) for file in files]
    return f"skipped files that are not multicast-harness scenarios: {abbreviate(names, _MAX_SHOWN)}"


def is_misnamed(file: Path) -> bool:
    """Return whether a YAML file is a scenario with expectations, but lacks the suffix."""
    if file.suffix.lower() not in YAML_SUFFIXES or file.name.endswith(SUFFIXES) or file.name == RUN_COPY:
        return False
    try:
        has_expectations = file.is_file() and _EXPECT_KEY.search(_read(file)) is not None
    except OSError:
        return False
    return has_expectations and is_scenario_file(file)


def _read(path: Path) -> str:
    """Return the legible text of a file, so that a scenario in an unsupported encoding is not skipped."""
    with path.open("rb") as stream:
        return decode(stream.read(MAX_BYTES), "ignore").replace("\0", "")


def _is_scenario(keys: list[str], text: str) -> bool:
    known = KEYS.intersection(keys)
    if len(known) < MIN_KEYS:
        return known in _SMALLEST_SCENARIOS and _DEVICES_KEY.search(text) is not None
    if _NETWORK_KEYS.intersection(keys) or _NESTED_NETWORK_KEY.search(text):
        return True
    return any(closest_match(key, _NETWORK_KEYS, cutoff=_TYPO_SIMILARITY) for key in keys)


def _keys(text: str, path: Path) -> list[str]:
    """Return a file's top-level keys by parsing it as YAML.

    Parsing is needed for files that use flow style or in which every line is indented.
    """
    try:
        tree = parse(text, path)
    except ScenarioError:
        return []
    return [key.text for key, _ in tree.entries] if isinstance(tree, Mapping) else []
