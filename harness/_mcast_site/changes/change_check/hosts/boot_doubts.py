"""Report the hooks and files whose effect only a booted node shows.

A changed file is always reported. An unchanged file is reported only if the running site has not tested it.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, replace
from functools import cached_property
from ipaddress import ip_address
from stat import S_IXUSR
from typing import NamedTuple

from _mcast_site.changes.needs.crossings import ProvenPaths
from _mcast_site.changes.needs.evidence import is_same_host
from _mcast_site.changes.needs.multicast import MulticastDelivery
from _mcast_site.ingest.bundles.etc_files import writes_network_settings
from _mcast_site.ingest.bundles.service_files import etc_path
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.file_parser import FileStatus, InputFile
from _mcast_site.ingest.host_service_files import enables_front_end
from _mcast_site.ingest.host_systems import host_system
from _mcast_site.ingest.included_rules import INCLUDED_FILE
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.node_firewalls.selection import RULE_FILE
from _mcast_site.ingest.outputs.base.terminal_cleanup import TYPOGRAPHY_MARK
from _mcast_site.ingest.service_inputs import read_text
from _mcast_site.model.scripts.boot_files import (
    FRONT_END_FILE,
    SCRIPT_PATH,
    Reach,
    is_executed,
    may_stop_multicast,
    reach_of,
    reach_of_file,
)
from _mcast_site.model.scripts.kernel_commands import Subject, sysctl_assignment
from _mcast_site.model.scripts.startup_lines import SYSCTL_CONF, is_sysctl_file, parse_startup_file
from ..inputs.pending_interfaces import overwritten_changes
from ..line_diff import BOOT_REMEDY, BootDoubt, EndangeredNeed, UnparsedFile, Unverified
from ..losses import Finding
from ..needs_check import NeedsCheck
from ..pairing import pair_files
from .permissions import permission_findings
from .unbootable_changes import without_futile_advice

_CHANGED = "the effect of this file at boot is not evaluated"
_UNTESTED = "the result can depend on the effect of these commands or rules, which is not evaluated"
_UNCONFIRMED = "the result can depend on this hook, and only a boot shows whether its command takes effect"
_UNCONFIRMED_PROGRAMS = frozenset({"ovs-vsctl", "ifconfig", "route"})


class _Hook(NamedTuple):
    """A hook that is not understood. ``remedial`` is the reach of its commands that may remove a fault."""

    file: InputFile
    remedial: Reach
    may_stop_multicast: bool
    is_ineffective: bool


def with_boot_doubts(
    findings: Sequence[Finding], old: Site, new: Site, needs: NeedsCheck | None, *, requires_healthy: bool
) -> Iterator[Finding]:
    """Restate the doubts about hooks and boot files, and add those that no other check has raised."""
    doubts = _with_doubts(findings, old, new, needs, requires_healthy=requires_healthy)
    return without_futile_advice(doubts, old, new, needs)


def _with_doubts(
    findings: Sequence[Finding], old: Site, new: Site, needs: NeedsCheck | None, *, requires_healthy: bool
) -> Iterator[Finding]:
    hooks = _unknown_hooks(old) | _unknown_hooks(new)
    changed: dict[str, bool] = {}
    unchanged: list[InputFile] = []
    findings = [*findings, *overwritten_changes(old, new), *permission_findings(old, new)]
    findings += _dropped_sysctls(old, new)
    with_other_mode = _with_other_mode(old, new)
    for before, after in pair_files(old.files, new.files):
        is_same_text = before is not None and after is not None and before.digest == after.digest
        if after and is_same_text and not (after.name in with_other_mode and _is_script(after)):
            unchanged.append(after)
        elif (file := after or before) and _is_unevaluated(file, new):
            changed[file.member.name] = after is not None
            if before and after and (is_same_text or not file.problem):  # No other check reports the file.
                findings.append(Unverified(file=file.member.name, reason=_CHANGED))

    for finding in findings:
        if not isinstance(finding, Unverified):
            yield finding
            continue
        hook = hooks.get((finding.file, finding.line))
        if hook and hook.is_ineffective and finding.change == "removed":
            continue
        if needs is None or finding.remedy or type(finding) not in {Unverified, UnparsedFile}:
            yield finding
        else:
            yield _with_boot_advice(finding, hook, changed)
    if needs is not None:
        added = {(item.file, item.line) for item in findings if isinstance(item, Unverified) and item.change}
        untested = _UntestedFiles(needs, new, requires_healthy=requires_healthy)
        doubts = (*untested.doubts(unchanged), *untested.new_hooks(old))
        yield from (doubt for doubt in doubts if (doubt.file, doubt.line) not in added)


def _dropped_sysctls(old: Site, new: Site) -> Iterator[Unverified]:
    """Yield the assignments in a sysctl.conf that the host's new release no longer reads."""
    for member in new.inputs.members:
        if etc_path(member) != SYSCTL_CONF or not host_system(new, member.host).ignores(SYSCTL_CONF):
            continue
        if host_system(old, member.host).release and not host_system(old, member.host).ignores(SYSCTL_CONF):
            for line in parse_startup_file(SYSCTL_CONF, read_text(member)):
                reason = "the new release of Debian does not read this file, so this setting is lost"
                doubt = Unverified(file=member.name, line=line.number, reason=reason)
                yield EndangeredNeed.instead_of(doubt, "move the settings to /etc/sysctl.d")


def _with_other_mode(old: Site, new: Site) -> set[str]:
    """Return the keys of the files that become executable, or that no longer are."""
    modes = {file_key(old, member.name): member.mode for member in old.given}
    keys = set()
    for member in new.given:
        key = file_key(new, member.name)
        if (mode := modes.get(key)) and member.mode and (mode ^ member.mode) & S_IXUSR:
            keys.add(key)
    return keys


def _with_boot_advice(finding: Unverified, hook: _Hook | None, changed: Mapping[str, bool]) -> Unverified:
    """Restate a finding if a boot settles it. ``changed`` states whether NEW has each unevaluated file."""
    is_new = finding.change in {"added", "moved"}
    if finding.file in changed:
        return _restated(
            finding, finding.reason if finding.line else _CHANGED, may_repair=changed[finding.file]
        )
    if is_new and TYPOGRAPHY_MARK.search(finding.text):
        reason = "this line has a typographic character, which its program may reject; retype the line"
        return _restated(finding, reason, may_repair=True)
    if hook:
        return _restated(finding, finding.reason, may_repair=is_new and hook.remedial > Reach.NONE)
    return finding


def _restated(finding: Unverified, reason: str, *, may_repair: bool) -> BootDoubt:
    return BootDoubt(**asdict(replace(finding, reason=reason, remedy=BOOT_REMEDY)), may_repair=may_repair)


def _unknown_hooks(site: Site) -> dict[tuple[str, int], _Hook]:
    """Return the hooks that are not understood, by their places in the user's files."""
    unknown = {}
    for file in site.files:
        for configuration in file.configurations:
            hooks = hooks_by_line(configuration)
            if not hooks:
                continue
            for line, status, _ in configuration.coverage:
                if line.number not in hooks or status is not LineStatus.NOT_UNDERSTOOD:
                    continue
                is_ineffective = line.number in configuration.device.ineffective_hooks
                commands = () if is_ineffective else hooks[line.number].commands
                # The prediction already contains the routes.
                reach = reach_of(
                    each for each in commands if not each.drops and each.subject is not Subject.ROUTE
                )
                place = file.member.locate(line.number)
                unknown[place] = _Hook(file, reach, any(map(may_stop_multicast, commands)), is_ineffective)
    return unknown


def _unconfirmed_hooks(file: InputFile) -> Iterator[tuple[int, str]]:
    """Yield the number and the text of each hook that the prediction follows without a booted reference."""
    for configuration in file.configurations:
        texts = {line.number: line.text for line in configuration.coverage.lines}
        for number, hook in hooks_by_line(configuration).items():
            if any(each.argv[0] in _UNCONFIRMED_PROGRAMS or each.kind == "veth" for each in hook.commands):
                yield number, texts[number]


def _is_script(file: InputFile) -> bool:
    is_unparsed = bool(file.member.host and file.problem)
    return is_executed(etc_path(file.member)) or (is_unparsed and read_text(file.member).startswith("#!"))


def _may_be_loaded(file: InputFile, site: Site) -> bool:
    """Return whether a file in an unknown format has network settings, or a script of its host names it."""
    path = etc_path(file.member)
    if reach_of_file(path, read_text(file.member)) >= Reach.NETWORK:
        return True
    scripts = [other for other in site.files if other.member.host == file.member.host and _is_script(other)]
    return any(path in SCRIPT_PATH.findall(read_text(script.member)) for script in scripts)


def _is_unevaluated(file: InputFile, site: Site) -> bool:
    """Return whether a host may apply a file at boot in a way that the prediction does not follow."""
    path = etc_path(file.member)
    if file.member.snapshot and not file.problem:
        return False  # The listings of the archive show the effect.
    if _is_script(file) or is_sysctl_file(path) or FRONT_END_FILE.fullmatch(path):
        return True
    if file.member.host and file.status is FileStatus.UNRECOGNISED and _may_be_loaded(file, site):
        return True
    if not path or RULE_FILE.search(path) or not (file.evidence.rules or INCLUDED_FILE.fullmatch(path)):
        return False
    # The main file of the host's rules may or may not load this one.
    siblings = [other.member for other in site.files if other.member.host == file.member.host]
    return any(RULE_FILE.search(etc_path(member)) for member in siblings)


class _UntestedFiles:
    """Finds the files and hooks on which a verdict depends. An archive records the effects of its files."""

    def __init__(self, needs: NeedsCheck, site: Site, *, requires_healthy: bool) -> None:
        self._needs, self._site, self._requires_healthy = needs, site, requires_healthy
        changes = [change for change in needs.comparison.changes if not change.is_only_listed]
        self._is_repair = any(change.is_repaired for change in changes)
        self._is_failing = any(
            change.is_faulty and (requires_healthy or change.is_worse) for change in changes
        )
        self._is_regression = any(change.is_worse for change in changes)

    def doubts(self, unchanged: Sequence[InputFile]) -> Iterator[BootDoubt]:
        """Yield the doubts about the scripts, the hooks and the sysctls of the nodes."""
        fault_remains = self._is_failing and not self._is_regression
        for node in self._needs.new.running:
            if any(is_same_host(archive.host, node, self._site) for archive in self._site.inputs.snapshots):
                continue
            yield from self._reverse_path_filters(node)
            for file in unchanged:
                if file.member.host and is_same_host(file.member.host, node, self._site):
                    reach = self._reach(file, node)
                    if reach > Reach.NONE and self._is_untested(reach, node):
                        may_repair = fault_remains and reach is Reach.FILTER
                        yield BootDoubt(file=file.member.name, reason=_UNTESTED, may_repair=may_repair)
        # ``LineDependencies`` covers the hooks on a new path, but a path does not include its memberships.
        repairs_multicast = self._is_repair and self._needs.uses_multicast
        for (name, line), hook in _unknown_hooks(self._site).items():
            if hook.file.member.snapshot:
                continue
            may_repair = fault_remains and hook.remedial is Reach.FILTER
            if may_repair or (repairs_multicast and hook.may_stop_multicast):
                yield BootDoubt(
                    file=name, line=line, reason=_UNTESTED, may_repair=may_repair, needs_input=True
                )

    def new_hooks(self, old: Site) -> Iterator[BootDoubt]:
        """Yield the added hooks in an unconfirmed form on which a repair or new traffic can depend."""
        for before, after in pair_files(old.files, self._site.files):
            if before is None or after is None or before.digest == after.digest:
                continue
            tested = {text for _, text in _unconfirmed_hooks(before)}
            for number, text in _unconfirmed_hooks(after):
                if text not in tested and (self._is_repair or self._hosts_with_new_traffic):
                    name, line = after.member.locate(number)
                    yield BootDoubt(file=name, line=line, reason=_UNCONFIRMED)

    def _reach(self, file: InputFile, node: str) -> Reach:
        path, text = etc_path(file.member), read_text(file.member)
        if _is_script(file):
            return reach_of_file(path, text)
        if writes_network_settings(path, text):
            return max(Reach.NETWORK, reach_of_file(path, text))
        if not enables_front_end(file.member, self._site.inputs):
            return Reach.NONE
        firewall = self._needs.new.firewalls.get(node)
        tables = firewall.tables if firewall else ()
        is_listed = any({"INPUT", "ufw-before-input"} <= table.chains.keys() for table in tables)
        return Reach.NONE if is_listed else Reach.FILTER

    def _is_untested(self, reach: Reach, node: str) -> bool:
        if self._is_repair or (self._requires_healthy and reach is Reach.FILTER):
            return True
        return reach >= Reach.NETWORK and node in self._hosts_with_new_traffic

    @cached_property
    def _hosts_with_new_traffic(self) -> set[str]:
        crossings = ProvenPaths(self._needs.old).new_crossings(self._needs.new)
        return {crossing.hop.card.host for crossing in crossings.cards}

    def _reverse_path_filters(self, node: str) -> Iterator[BootDoubt]:
        """Yield the assignment that may make a node drop its queries. Its distribution has further files."""
        host = self._needs.new.hosts[node]
        assignments = [
            entry for entry in host.startup_commands if entry.command.target.endswith("/rp_filter")
        ]
        if not assignments or not self._needs.uses_multicast:
            return
        queries = MulticastDelivery(self._needs.new).received_queries(node)
        if queries is None:
            return
        is_tested = not (self._requires_healthy or self._is_repair)
        if is_tested and queries == MulticastDelivery(self._needs.old).received_queries(node):
            return
        modes = {}  # The kernel uses the greater of the two values.
        for scope in ("all", queries.interface):
            setting = sysctl_assignment(f"net/ipv4/conf/{scope}/rp_filter", "")
            matching = [entry for entry in assignments if setting.is_same_entry(entry.command)]
            if matching:
                last = matching[-1]
                modes[last.command.settings[last.command.target]] = last
        mode = max(modes, default="0")
        for source in map(ip_address, sorted(queries.sources)):
            hop = host.next_hop(source)
            has_way_back = hop is not None and (mode == "2" or hop.interface == queries.interface)
            if mode != "0" and not has_way_back and not source.is_unspecified:
                reason = f"with this rp_filter, {queries.interface} may drop the queries from {source}"
                yield BootDoubt(file=modes[mode].file.name, line=modes[mode].line.number, reason=reason)
