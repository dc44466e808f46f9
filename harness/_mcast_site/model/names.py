"""Matching of device and port names across neighbour tables, file names and scenarios."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache

from _mcast.secrets import redact
from .devices import Device, Port

_NOT_IN_NAMES = re.compile(r"[^A-Za-z0-9.-]+")
_PORT = re.compile(r"^(?P<kind>[A-Za-z-]*?)[ -]?(?P<number>\d[\d/.:]*?)(?:(?<=/\d)\.0|(?<=/\d\d)\.0)?$")
_ASSIGNMENT = re.compile(r"[=:]")
_MANAGEMENT_PORT = re.compile(r"(?:re\d:)?(?:mgmt|ma\d|management|me\d|fxp\d|vme|em\d|oob)", re.IGNORECASE)
_DEFAULT_HOST_NAME = re.compile(r"switch|router|localhost|console|", re.IGNORECASE)
"""Matches the default names that appear in the prompt of a device without a configured host name."""


@lru_cache(maxsize=4096)
def to_scenario_name(text: str) -> str:
    """Convert text to a name that is valid in a scenario file.

    Return "" if the text has no usable characters.
    """
    if (assignment := _ASSIGNMENT.search(text)) is not None and redact(text) != text:
        text = text[: assignment.start()]  # a description such as "password=..." must not become a name
    name = _NOT_IN_NAMES.sub("-", text).strip("-.")
    name = re.sub(r"\.(\d+)$", r"-\1", name)
    return name if name[:1].isalpha() else f"sw-{name}" if name else ""


def base_name(source: str) -> str:
    """Return a file name without its directory."""
    return re.split(r"[/\\]", source)[-1]


def mentions(text: str, name: str) -> bool:
    """Return whether ``text`` contains ``name`` as a whole word, ignoring case."""
    return re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", text, re.IGNORECASE) is not None


def match_device_name(text: str, known: Iterable[str], *, is_cut: bool = False) -> str:
    """Return the known device name that a name from a neighbour table refers to.

    Return an empty string if there is no unique match. Either name may include a domain that the other lacks,
    and NX-OS appends a serial number in parentheses. If ``is_cut`` is true, ``text`` may be only a prefix of
    the name.
    """
    written = to_scenario_name(text.partition("(")[0]).lower()
    names = {to_scenario_name(name).lower(): name for name in known}
    if not written or written in names:
        return names.get(written, "")
    found = [
        original
        for name, original in names.items()
        if name == written.partition(".")[0]
        or written == name.partition(".")[0]
        or (is_cut and (name.startswith(written) or written.startswith(f"{name}.")))
    ]
    return found[0] if len(found) == 1 else ""


def source_device(host: str, source: str, known: Iterable[str]) -> str:
    """Return the name of the device that produced some command output.

    The name is taken from the prompt. The first fallback is the longest known device name in the file name,
    and the second is the innermost folder that is named after a known device.
    """
    if not _DEFAULT_HOST_NAME.fullmatch(host):
        return match_device_name(host, known)
    known = list(known)
    *folders, file = re.split(r"[/\\]", source)
    found = [
        name
        for name in known
        if re.search(rf"(?<![^\W_]){re.escape(name)}(?![^\W_])", file, re.IGNORECASE) is not None
    ]
    by_folder = filter(None, (match_device_name(folder, known) for folder in reversed(folders)))
    return max(found, key=len, default="") or next(by_folder, "")


def match_port_name(text: str, names: Collection[str]) -> str:
    """Return the port that an abbreviation such as ``Gi 1/0/24`` or ``ge-0/0/1.0`` names, or "" if none."""
    if text in names:
        return text
    wanted = _PORT.match(text.strip())
    if wanted is None:
        return ""
    numbered: list[str] = []
    for name in names:
        match = _PORT.match(name)
        if match is not None and match["number"] == wanted["number"]:
            kinds = sorted((match["kind"].lower(), wanted["kind"].lower()), key=len)
            if kinds[1].startswith(kinds[0]):
                return name
            numbered.append(name)
    is_whole = "/" in wanted["number"]  # ignore the type: XGE1/0/1 is Ten-GigabitEthernet1/0/1
    return numbered[0] if len(numbered) == 1 and is_whole else ""


def find_port(device: Device, text: str) -> Port | None:
    """Look up a port by a possibly abbreviated name such as ``Gi 1/0/24``, ``Eth1/1`` or ``ge-0/0/1.0``."""
    every: Mapping[str, Port] = {**device.ports, **device.lags}
    return every.get(match_port_name(text, every))


def is_management_port(port: str) -> bool:
    """Return whether a port is a management port, whose neighbours are on a different network."""
    return _MANAGEMENT_PORT.match(port.replace(" ", "")) is not None
