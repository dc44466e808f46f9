"""Find the changes that a booted node cannot test, so that a report does not advise a boot for them."""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.config.boot_limits import find_limits, has_condition
from _mcast.config.boot_software import enables_firewalld, is_scheduled
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.host_service_files import only_tunes_kernel
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.model.host_settings.sysctl_changes import can_pass_boot
from _mcast_site.model.scripts.boot_files import hardware_settings
from _mcast_site.model.scripts.startup_lines import is_sysctl_file, parse_startup_file, read_sysctls
from ..line_diff import BootDoubt
from ..losses import Finding
from ..needs_check import NeedsCheck
from ..pairing import pair_files

_REAL_HOST = "try the change on a spare host, because a lab cannot test it"


def unapplied_settings(path: str, text: str, other_text: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the reason for each setting that a lab cannot apply, and another version lacks.

    The line is 0 for a command.
    """
    existing = hardware_settings(path, other_text)
    for command, setting in hardware_settings(path, text).items():
        if command not in existing:
            yield 0, f"a lab cannot apply {setting}"
    lines, other_lines = text.split("\n"), set(other_text.split("\n"))
    for number, reason in find_limits(path, text):
        if lines[number - 1] not in other_lines:
            yield number, reason


def without_futile_advice(
    findings: Iterable[Finding], old: Site, new: Site, needs: NeedsCheck | None
) -> Iterator[Finding]:
    """Replace the advice to boot the hosts in the doubts that a boot would leave open."""
    findings = list(findings)
    doubted = {finding.file for finding in findings if isinstance(finding, BootDoubt)}
    futile = set(filter(enables_firewalld, doubted))
    is_proxmox = needs is not None and needs.new.setting.is_proxmox
    for before, after in pair_files(old.files, new.files):
        names = {file.member.name for file in (before, after) if file}
        if not names.isdisjoint(doubted) and _is_unbootable(before, after, (old, new), is_proxmox=is_proxmox):
            futile |= names
    if needs is not None:
        states = needs.old, needs.new
        if len({(frozenset(state.files), frozenset(state.switches)) for state in states}) > 1:
            futile = doubted  # Both boots need the same nodes and switches.
    for finding in findings:
        if isinstance(finding, BootDoubt) and finding.file in futile:
            yield replace(finding, remedy=_REAL_HOST)
        else:
            yield finding


def _is_unbootable(
    before: InputFile | None, after: InputFile | None, sites: tuple[Site, Site], *, is_proxmox: bool
) -> bool:
    file = after or before
    assert file is not None
    path = file.member.path or etc_path(file.member)
    old, new = (read_text(version.member) if version else "" for version in (before, after))
    if has_condition(path, old) or has_condition(path, new) or (is_scheduled(path) and new not in {"", old}):
        return True
    if is_sysctl_file(path) and _adds_untestable_sysctl(old, new):
        return True
    if _source_translations(path, new) - _source_translations(path, old):
        return True  # They apply to the traffic of guests, which a lab does not have.
    has_limits = any(unapplied_settings(path, new, old)) or any(unapplied_settings(path, old, new))
    if not has_limits or after is None:
        return has_limits
    earlier, inputs = before.member if before else None, (sites[0].inputs, sites[1].inputs)
    return not only_tunes_kernel(earlier, after.member, *inputs, is_proxmox=is_proxmox, skips_namespace=True)


def _source_translations(path: str, text: str) -> set[tuple[str, ...]]:
    commands = (command for line in parse_startup_file(path, text) for command in line.commands)
    return {
        command.argv for command in commands if command.chain and command.target in {"MASQUERADE", "SNAT"}
    }


def _adds_untestable_sysctl(old_text: str, new_text: str) -> bool:
    old = {(path, value) for path, (value, _) in read_sysctls(old_text).items()}
    return any(
        path.startswith("net/") and (path, value) not in old and not can_pass_boot(path, value)
        for path, (value, _) in read_sysctls(new_text).items()
    )
