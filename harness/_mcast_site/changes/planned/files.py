"""The files of a site while a fix is applied to them."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.secrets import HIDDEN, redact_file, redact_settings
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import FilePatch
from _mcast_site.model.names import match_device_name, source_device
from _mcast_site.model.patches import find_hunks

_KEY_PATH = re.compile(r'\bkeyfile="/[\w./-]+"')
"""Matches the path of cman's key, which is on the same line as the transport and is not a secret."""


class NoPatchError(Exception):
    """Raised if a change cannot be made in the files. The message completes "The fix cannot be written:"."""


def is_free_of_secrets(member: Member, text: str) -> bool:
    """Return whether a version of a file has no secret, no comment, and no part that is hidden or damaged."""
    is_intact = HIDDEN not in text and "\ufffd" not in text
    return is_intact and redact_file(member.device_path, text) == text


def _may_have_secret(line: str) -> bool:
    return HIDDEN in redact_settings(_KEY_PATH.sub("", line))


def unknown_lines(configuration: Configuration) -> int:
    """Return the number of lines that the parser does not understand. An edit must not add such a line."""
    return configuration.coverage.counts()[LineStatus.NOT_UNDERSTOOD]


class PlannedFiles:
    """The current texts of a site's files. The site itself does not change."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self._members = {member.name: member for member in all_files(site.inputs)}
        self._texts: dict[str, str] = {}
        self._devices: dict[str, str] = {}

    @property
    def members(self) -> list[Member]:
        """The original files, and the added files as empty files."""
        return list(self._members.values())

    def of_host(self, host: str) -> list[Member]:
        """Return the files of a host."""
        found = []
        for member in self._members.values():
            if member.host:
                owner = match_device_name(self.site.aliases.get(member.host, member.host), [host])
            else:
                owner = source_device("", member.name, [host])
            if owner or member.host == host:
                found.append(member)
        return found

    def text(self, member: Member) -> str:
        """Return the current text of a file. Raises InputFileError."""
        return self._texts[member.name] if member.name in self._texts else member.text()

    def changes(self, device: str) -> bool:
        """Return whether a file of a device has been edited."""
        return device in self._devices.values()

    def update(self, member: Member, text: str, device: str) -> None:
        """Replace the text of a file."""
        self._texts[member.name] = text
        self._devices.setdefault(member.name, device)

    def add(self, sibling: Member, path: str) -> Member:
        """Add an empty file to the host that has ``sibling``, whose path must be known."""
        name = (f"/{sibling.name}".removesuffix(sibling.device_path) + path).removeprefix("/")
        self._members[name] = replace(sibling, name=name).at_path(path).with_text("")
        return self._members[name]

    def add_live_commands(self, host: str, path: str, commands: Iterable[str]) -> None:
        """Append commands for a running host to the file that stores them. Raises NoPatchError."""
        collected = {m.path: m for m in self.of_host(host) if m.snapshot is not None and m.path}
        siblings = [member for member in collected.values() if member.path.startswith("/etc/")]
        if not siblings:
            raise NoPatchError(f"the input has no archive with the files of {host}")
        member = collected.get(path) or self.add(siblings[0], path)
        lines = dict.fromkeys((*self.text(member).splitlines(), *commands))
        self.update(member, "".join(f"{line}\n" for line in lines), host)

    def patches(self) -> Iterator[FilePatch]:
        """Yield a patch for each changed file. Raises NoPatchError if a changed line may have a secret."""
        for name, text in self._texts.items():
            member = self._members[name]
            hunks = find_hunks(member.text(), text)
            for hunk in hunks:
                if any(map(_may_have_secret, (*hunk.removed, *hunk.added))):
                    raise NoPatchError(
                        f"line {hunk.start + 1} of {name} must be changed manually, because it has a comment "
                        "or may contain a secret"
                    )
            if hunks:
                yield FilePatch(device=self._devices[name], file=name, path=member.device_path, hunks=hunks)
