"""Lay out the commands and files of a runbook as a folder, with one subfolder for each step."""

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence

from _mcast.output import FolderFile
from ..procedures.instructions.model import CommandBlock, CommandKind
from . import runbook_text
from .runbook import Runbook, RunbookStep

_FolderEntry = tuple[str, FolderFile]
_UNSAFE_CHARACTERS = re.compile(r"[^A-Za-z0-9._]+")
_MAX_NAME_LENGTH = 60


def step_folder_files(runbook: Runbook, report: str) -> dict[str, FolderFile]:
    """Return the files by their relative paths. ``report`` is the text of the whole runbook."""
    files = {"README.txt": FolderFile(report)}
    files.update(_steps_entries(runbook.steps, ""))
    files.update(_block_entries(runbook.save, "save"))
    return files


def _steps_entries(steps: Sequence[RunbookStep], parent: str) -> Iterator[_FolderEntry]:
    """Yield the files of each step, in a separate subfolder of ``parent``."""
    for step in steps:
        name = f"{_numbered(step.number, len(steps))}-{_file_name(step.text)}"
        folder = posixpath.join(parent, name)
        yield f"{folder}/README.txt", _text_file(runbook_text.step_lines(step, f"Step {step.number}"))
        yield from _block_entries(step.commands, f"{folder}/apply")
        yield from _block_entries(step.instructions.checks, f"{folder}/check")
        yield from _host_file_entries(step.commands, f"{folder}/files")
        if step.rollback is None:
            yield from _block_entries(step.undo, f"{folder}/undo")
        else:
            yield from _steps_entries(step.rollback_steps, f"{folder}/rollback")


def _block_entries(blocks: Sequence[CommandBlock], folder: str) -> Iterator[_FolderEntry]:
    """Yield a file for each block and device. The numbers give the order of entry."""
    for number, block in enumerate(blocks, 1):
        for device in block.devices:
            stem = f"{folder}/{_numbered(number, len(blocks))}-{_file_name(device)}"
            label = "" if block.is_tested else ".untested"
            if block.kind is CommandKind.SHELL:
                yield f"{stem}{label}.sh", _text_file(("#!/bin/bash", *block.lines), mode=0o755)
            elif block.kind is CommandKind.MANUAL:
                yield f"{stem}.manual.txt", _text_file(block.lines)
            else:
                yield f"{stem}{label}.txt", _text_file(block.lines)
            if block.expected or block.unexpected:
                yield f"{stem}.expected.txt", _text_file(runbook_text.expectation_lines(block))


def _host_file_entries(blocks: Sequence[CommandBlock], folder: str) -> Iterator[_FolderEntry]:
    """Yield the new files and the patches, each below its host's name at the path of its destination."""
    for block in blocks:
        for file in block.files:
            if file.content is None:
                continue
            path = file.path.lstrip("/")
            if file.is_patch:
                path += ".patch"
            for device in block.devices:
                yield f"{folder}/{_file_name(device)}/{path}", FolderFile(file.content, file.mode)


def _text_file(lines: Iterable[str], mode: int = 0o644) -> FolderFile:
    return FolderFile("".join(f"{line}\n" for line in lines), mode)


def _numbered(number: int, total: int) -> str:
    """Pad a number with zeros, so that a listing shows the files in their order."""
    return str(number).zfill(len(str(total)))


def _file_name(text: str) -> str:
    """Turn the text of a step or the name of a device into a short and portable file name."""
    portable = _UNSAFE_CHARACTERS.sub("-", text)
    name = portable[:_MAX_NAME_LENGTH].strip("-.")
    return name or "unnamed"
