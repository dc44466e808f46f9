"""Summarise the scripts that a node runs at boot, because they may recreate a fault.

A script can contain secrets anywhere, so the archive stores only the kinds of network state that it changes.
Each line of the summary has a path, a line number and these kinds. The number is 0 for a whole file.
"""

from __future__ import annotations

import glob
import re
from collections.abc import Iterable

from ..model.scripts.boot_files import SCRIPT_PATH, list_commands
from ..model.scripts.kernel_commands import KernelCommand, Subject, Verb
from ..model.scripts.startup_lines import parse_startup_file
from .items import Ask, Item, read_request

BOOT_SCRIPTS = "state/boot-scripts.txt"
GUEST_INTERFACE = re.compile(r"(?:tap|macvtap|veth|vnet|vif|fw(?:br|ln|pr)|cali|lxc|q(?:br|vb|vo)).*")
"""Matches the names that hypervisors and container runtimes give to the interfaces of their guests."""
_HOOK_FILES = ("/etc/network/interfaces", "/etc/network/interfaces.d/*")
_OTHER_FILES = ("/etc/rc.local", "/etc/network/if-*up.d/*", "/etc/systemd/system/*.service")
_CRON_FILES = ("/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/root")
_SHELL_SCRIPT = re.compile(r"#! ?\S*(?:/|env )(?:ba|da)?sh\b")
_SUMMARY = re.compile(r"^(\S+) (\d{1,9}):(.*)", re.MULTILINE)

_Place = tuple[str, int]


def collect_boot_scripts(ask: Ask) -> Item:
    """Return the summary of the hooks that call a script, and of the local scripts, units and cron jobs."""
    callers: dict[_Place, list[KernelCommand]] = {}
    for path, text in _read(ask, _HOOK_FILES).items():
        for line in parse_startup_file(path, text):
            if any(command.subject is Subject.UNKNOWN for command in line.commands):
                callers[path, line.number] = list(line.commands)
    for path, text in _read(ask, (*_OTHER_FILES, *_CRON_FILES)).items():
        callers[path, 0] = list(list_commands(path, text))

    paths: set[str] = set()
    for commands in callers.values():
        paths.update(command.target for command in commands if command.verb is not Verb.LOAD)
    scripts = _read(ask, map(glob.escape, sorted(filter(SCRIPT_PATH.fullmatch, paths))))
    lines = []
    for (path, number), commands in callers.items():
        subjects: set[Subject] = set()
        for command in commands:
            script = scripts.get(command.target, "")
            called = list_commands("", script) if _SHELL_SCRIPT.match(script) else [command]
            subjects.update(each.subject for each in called if not _configures_guest(each))
        if number or subjects - {Subject.UNKNOWN}:
            lines.append(" ".join((path, f"{number}:", *sorted(subjects))) + "\n")
    return Item(path=BOOT_SCRIPTS, status="ok", text="".join(lines))


def parse_boot_scripts(text: str) -> dict[_Place, set[Subject]]:
    """Return the kinds of state in a summary, by the path and the line number."""
    known = {subject.value: subject for subject in Subject}
    summary = {}
    for path, number, words in _SUMMARY.findall(text):
        summary[path, int(number)] = {known.get(word, Subject.UNKNOWN) for word in words.split()}
    return summary


def _configures_guest(command: KernelCommand) -> bool:
    """Return whether a command only changes the port of a guest. Its MTU would also affect the bridge."""
    is_port_setting = command.subject in {Subject.LINK, Subject.VLAN} and "mtu" not in command.settings
    return is_port_setting and GUEST_INTERFACE.fullmatch(command.interface) is not None


def _read(ask: Ask, patterns: Iterable[str]) -> dict[str, str]:
    """Return the texts of the matching files that could be read completely."""
    requests = [read_request(pattern) for pattern in patterns]
    if not requests:
        return {}
    texts = {}
    for reply in ask(requests):
        for path, file in reply.get("files", {}).items():
            if file["status"] == "ok":
                texts[path] = file.get("text", "")
    return texts
