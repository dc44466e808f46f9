"""Replaces a paste that covers several devices with one input file per device."""

import re
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from .bundles import InputFileError, Inputs, Member, MemberKind
from .bundles.catalogue import file_kind, has_network_settings
from .bundles.content import from_bytes
from .bundles.limits import MAX_CONFIGURATION_BYTES
from .bundles.model import PastedPart
from .configs.linux.file_splitting import ONE_FILE_PER_INTERFACE, kind_of_line, kind_of_name, shell_host
from .configs.read import DeviceText, split_devices
from .configs.syntax.nesting import find_excess_nesting
from .configs.unsupported import unsupported_format
from .draft.hosts.uplinks import is_host
from .file_parser import is_long_log
from .outputs.base.symptoms import is_prose
from .outputs.base.terminal_cleanup import raw_rows
from .outputs.base.text import numbered_lines, parse_prompt
from .outputs.read import read as read_outputs

_CAT = re.compile(r"(?:sudo )?cat (?P<path>(?:/\w[\w.@+:-]*)+)")
_UNNAMED = (
    "no prompt, heading or host name identifies the device that is assumed to start here; "
    'add a line such as "=== NAME ===" above its configuration'
)


def split_pastes(inputs: Inputs) -> Inputs:
    """Split each standalone file that contains a configuration and covers several devices."""
    members: list[Member] = []
    guesses = list(inputs.guesses)
    for member in inputs.members:
        text = _pasted_text(member)
        devices = split_devices(numbered_lines(text), stands_alone=_is_recognised)
        is_saved_file = bool(kind_of_name(member.name)) and not any(device.name for device in devices)
        if len(devices) == 1 or is_saved_file or not any(device.found for device in devices):
            members.append(member)
            continue
        rows = raw_rows(text)
        for number, device in enumerate(devices, start=1):
            if files := _displayed_files(device, rows):
                members += (_host_file(member, device.name, path, files[path]) for path in files)
                continue
            part = _part(member, device.name or str(number), device, rows)
            members.append(part)
            guesses += _unnamed(part, device)
    return replace(inputs, members=tuple(members), guesses=tuple(guesses))


def _pasted_text(member: Member) -> str:
    """Return the text of a file, or an empty string if its origin or its content rules out a paste."""
    has_origin = member.command or member.snapshot or member.kind is MemberKind.CAPTURE
    if has_origin or member.host or member.size > MAX_CONFIGURATION_BYTES:
        return ""
    try:
        text = "" if is_long_log(member) else member.text()
    except InputFileError:  # The parser reports an unreadable file.
        return ""
    return "" if "\0" in text or find_excess_nesting(text) else text


def _is_recognised(text: str) -> bool:
    return bool(unsupported_format(text) or read_outputs(text, parse=lambda *_: ()).sections)


def _displayed_files(device: DeviceText, rows: list[str]) -> dict[str, str]:
    """Return the text of a host's files by path, if its session consists only of intact output of ``cat``.

    Any other command may have changed the files, and other text cannot be told from their content.
    """
    files: dict[str, str] = {}
    path = ""
    for line in device.lines:
        row, typed = rows[line.number - 1], parse_prompt(line.text)
        if typed is not None and typed.host and shell_host(line.text) == device.name:
            path = match["path"] if (match := _CAT.fullmatch(typed.command)) else ""
            is_relevant = file_kind(path) is MemberKind.CONFIGURATION or has_network_settings(path, "")
            if typed.command and (path in files or not is_relevant):
                return {}
            files |= {path: ""} if path else {}
        elif path and row.split() == line.text.split() and _may_be_content(line.text, path):
            files[path] += f"{row}\n"
        elif line.text:
            return {}
    return files


def _may_be_content(text: str, path: str) -> bool:
    """Return whether a line can belong to a file, unlike a prompt, an omission or a file of another kind."""
    if text.startswith("#") or (text.startswith("<?xml") and path.endswith(".xml")):
        return True
    is_other_file = kind_of_line(text) not in {"", kind_of_name(path)}
    return not (is_other_file or parse_prompt(text) or is_prose(text) or "..." in text)


def _host_file(paste: Member, host: str, path: str, text: str) -> Member:
    """Return a displayed file as the member that a copy of the host's file tree would have."""
    data = text.encode(errors="replace")
    name = f"{paste.name}[{host}]{path}"
    file = PastedPart(name=name, opener=from_bytes(data), size=len(data), host=host, paste=paste)
    return replace(file, kind=kind, path=path, command=f"cat {path}") if (kind := file_kind(path)) else file


def _part(paste: Member, label: str, device: DeviceText, rows: list[str]) -> PastedPart:
    own = {line.number for line in device.lines}
    kept = (row if number in own else "" for number, row in enumerate(rows[: max(own)], start=1))
    data = ("\n".join(kept) + "\n").encode(errors="replace")
    return PastedPart(
        name=f"{paste.name}[{label}]",
        opener=from_bytes(data),
        size=len(data),
        kind=paste.kind,
        host=device.name if device.is_switch else "",
        is_named=paste.is_named,
        paste=paste,
    )


def _unnamed(part: PastedPart, device: DeviceText) -> list[Assumption]:
    """Return the assumption for a switch or host that the paste does not name."""
    found = device.found
    if device.name or found is None or not (device.is_switch or is_host(found)):
        return []
    # With one file per interface, a file next to the boundary may belong to the other host.
    is_certain = found.platform.name not in ONE_FILE_PER_INTERFACE
    code = AssumptionCode.HOST_IDENTITY if is_certain else AssumptionCode.FILE_NOT_READ
    return [code.assumption(file=part.name, line=device.lines[0].number, reason=_UNNAMED)]
