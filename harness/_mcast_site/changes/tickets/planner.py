"""Applies commands to the running configurations of a site, and checks the result.

Both versions of an edited configuration are passed to the usual check under temporary names. The locations in
the result are then translated to the lines of the ticket and of the running configuration.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import fields, is_dataclass, replace
from pathlib import Path
from typing import Any

from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.tickets.cisco import CiscoEditor
from _mcast_site.ingest.tickets.editor import Command, Editor, Entry
from _mcast_site.ingest.tickets.junos import JunosEditor
from _mcast_site.ingest.tickets.routeros import RouterOsEditor
from _mcast_site.ingest.tickets.status import LineOutcome
from ..change_check.blame import Culprit
from ..change_check.check_result import CheckResult
from ..change_check.inputs.snapshot_files import read_file
from ..change_check.network_models import SimulatedNetwork

Check = Callable[[Site, Site], CheckResult]
_Lines = list[tuple[str, Entry]]
Snapshot = dict[str, _Lines]
_ORDERED = re.compile(
    r"(\S* ?access-list (?:standard |extended )?\S+) (.+)|(.* term) (\S+)"
    r"|(/\S+ (?:firewall|bridge) filter) (.+)"
)
"""Matches a setting in a list whose order matters, and captures the list and the rule."""


def switch_files(site: Site) -> dict[str, InputFile]:
    """Return the files of a site's switches by lower-case host name, or by file name if that is ambiguous."""
    names = [(host.lower(), file) for file in site.files if file.is_switch for host in file.hosts or ("",)]
    hosts = [host for host, _ in names]
    return {host if host and hosts.count(host) == 1 else file.path.stem.lower(): file for host, file in names}


class Planner:
    """Applies commands to the switches of a site, and checks the resulting state."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._files = switch_files(site)
        self._editors: dict[str, Editor] = {}
        self._running: dict[str, _Lines] = {}
        self._active: dict[str, _Lines] = {}
        self._settings: dict[str, dict[str, Entry]] = {}

    def apply(self, command: Command) -> bool:
        """Apply a command, and return whether the device has activated all commands so far."""
        if command.device not in self._editors:
            editor = self._editors[command.device] = _open_editor(self._files[command.device])
            self._running[command.device] = self._active[command.device] = editor.all_lines()
            self._settings[command.device] = dict(editor.settings())
        self._editors[command.device].apply(command)
        return self._editors[command.device].is_live

    def activations(self, commands: Sequence[Command]) -> Iterator[Command]:
        """Apply commands, and yield each one that changes the active configuration of its device.

        The last command for a device activates all earlier ones, even without a commit.
        """
        last = {command.device: command for command in commands}
        for command in commands:
            is_live = self.apply(command) or command is last[command.device]
            if is_live and self.activate(command.device):
                yield command

    def finish(self, commands: Iterable[Command]) -> dict[Command, LineOutcome]:
        """End a sequence of applied commands, and return their outcomes."""
        for editor in self._editors.values():
            editor.finish()
        return {command: self._editors[command.device].outcome(command) for command in commands}

    def snapshot(self) -> Snapshot:
        """Return the configurations after the commands so far, whether or not they are active."""
        return {device: editor.all_lines() for device, editor in self._editors.items()}

    def changed_settings(self, device: str) -> set[str]:
        """Return the settings of a device that have been added or removed."""
        return self._settings[device].keys() ^ dict(self._editors[device].settings()).keys()

    def activate(self, device: str) -> bool:
        """Make the commands for a device take effect, and return whether its configuration has changed."""
        before, self._active[device] = self._active[device], self._editors[device].all_lines()
        return [text for text, _ in before] != [text for text, _ in self._active[device]]

    def check(self, compare: Check, snapshot: Snapshot | None = None) -> CheckResult:
        """Check a snapshot, or by default the active configurations, against the running configurations."""
        locations = _Locations()
        planned = self._active if snapshot is None else self._running | snapshot
        before, after = (self._site_with(lines, locations) for lines in (self._running, planned))
        result: CheckResult = locations.translate(compare(before, after))[0]
        return result

    def with_active_file(self, site: Site, device: str, label: str) -> Site:
        """Return a site in which a device has its active configuration. ``label`` prefixes the file name."""
        file = self._files[device]
        lines = _with_outputs(file, self._active[device])
        return _with_file(site, file, lines, str(Path(f"<{label}>", file.path.name)))

    def _site_with(self, versions: Snapshot, locations: _Locations) -> Site:
        site = self._site
        for device, settings in versions.items():
            file = self._files[device]
            lines = _with_outputs(file, settings)
            site = _with_file(site, file, lines, locations.add(file, lines))
        return site

    def differences(self) -> Iterator[Culprit]:
        """Yield the settings that differ from the running configurations."""
        for device, editor in self._editors.items():
            before, after = self._settings[device], dict(editor.settings())
            changes = [("removed", text, entry) for text, entry in before.items() if text not in after]
            changes += [("added", text, entry) for text, entry in after.items() if text not in before]
            old_rules, new_rules = _rules(before), _rules(after)
            for name, rules in new_rules.items():
                if list(rules) != list(old_rules.get(name, rules)) and rules.keys() == old_rules[name].keys():
                    changes += [("moved", text, after[text]) for text in rules.values() if after[text].causes]
            for change, text, entry in changes:
                file, line = _places(self._files[device], entry)[-1]
                yield Culprit(file=file, line=line, change=change, text=quote(text))


def _open_editor(file: InputFile) -> Editor:
    configuration, *others = file.configurations
    platform = configuration.platform
    if others:
        raise InputFileError(f"{file.path} contains several devices; save each configuration in its own file")
    lines = [line for line in numbered_lines(file.text) if line.number not in file.output_lines]
    if platform.name in {"cisco-ios", "cisco-nxos", "arista-eos"}:
        return CiscoEditor(lines, platform.name)
    if platform.name.startswith("junos"):
        return JunosEditor(lines, configuration.device.ports)
    if platform.name == "routeros":
        return RouterOsEditor(lines)
    raise InputFileError(
        f"{file.path}: commands cannot be applied to {platform.title}, only to Cisco IOS, NX-OS, Arista EOS, "
        "Junos and RouterOS; give the complete new configuration instead"
    )


def _with_outputs(file: InputFile, settings: _Lines) -> _Lines:
    """Return the lines of a configuration, followed by the command output that its original file contains."""
    outputs = [Entry(text=file.lines[line - 1], origin=line) for line in sorted(file.output_lines)]
    return [*settings, *((entry.text, entry) for entry in outputs)]


def _with_file(site: Site, original: InputFile, lines: _Lines, name: str) -> Site:
    """Return a copy of a site, in which a generated file replaces any version of the original file."""
    member = original.member.with_text("".join(f"{text}\n" for text, _ in lines))
    edited = read_file(
        original.name, replace(member, name=name), site.parser, original, platform=site.options.platform
    )
    copy = replace(site)
    copy.files = [edited if file.name == original.name else file for file in site.files]
    return copy


def _rules(settings: dict[str, Entry]) -> dict[str, dict[str, str]]:
    """Return the rules of each ordered list, each with its first setting."""
    lists: dict[str, dict[str, str]] = {}
    for text in settings:
        if match := _ORDERED.match(text):
            name, rule = filter(None, match.groups())
            lists.setdefault(name, {}).setdefault(rule, text)
    return lists


def _places(file: InputFile, entry: Entry) -> list[tuple[str, int]]:
    """Return the locations of the commands that changed an entry, or else its original location."""
    return [(command.file, command.line) for command in entry.causes] or [(str(file.path), entry.origin)]


class _Locations:
    """Translates locations in the generated configurations to locations in the user's files."""

    def __init__(self) -> None:
        self._files: dict[str, tuple[InputFile, _Lines]] = {}

    def add(self, file: InputFile, lines: _Lines) -> str:
        """Register a generated version of a file, and return its temporary name."""
        name = str(Path(f"<version-{len(self._files)}>", file.path.name))
        self._files[name] = file, lines
        return name

    def _find(self, name: str, line: int) -> list[tuple[str, int]]:
        file, lines = self._files[name]
        return _places(file, lines[line - 1][1]) if 0 < line <= len(lines) else [(str(file.path), 0)]

    def _translate_text(self, text: str) -> str:
        def location(match: re.Match[str]) -> str:
            file, line = self._find(match[1], int(match[2] or 0))[-1]
            return f"{file}:{line}" if line else file

        names = "|".join(map(re.escape, self._files))
        return re.sub(rf"({names})(?::(\d+))?", location, text) if names and "<" in text else text

    def translate(self, value: Any) -> list[Any]:
        """Translate all locations in a result. A finding is repeated for each command that caused it."""
        if isinstance(value, str):
            return [self._translate_text(value)]
        if type(value) is tuple:
            items = [new for item in value for new in self.translate(item)]
            are_findings = all(hasattr(item, "file") for item in items)
            return [tuple(dict.fromkeys(items) if are_findings else items)]
        if isinstance(value, dict):
            return [{key: self.translate(item)[-1] for key, item in value.items()}]
        if not is_dataclass(value) or isinstance(value, type | SimulatedNetwork):
            return [value]
        old = {field.name: getattr(value, field.name) for field in fields(value)}
        changes = {name: new for name, item in old.items() if (new := self.translate(item)[-1]) != item}
        if old.get("file") not in self._files:
            return [replace(value, **changes) if changes else value]
        places = self._find(old["file"], old["line"])
        return [replace(value, **changes | {"file": file, "line": line}) for file, line in places]
