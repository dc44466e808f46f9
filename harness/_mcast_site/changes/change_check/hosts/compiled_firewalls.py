"""Compare two versions of the rules that a firewall front end compiles, and name the responsible lines."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict, replace

from _mcast_site.ingest.configs.linux.compiled_rules import FILTER_TABLE, TOOLS, CompiledFirewall
from _mcast_site.ingest.configs.linux.proxmox.files import SourceLine
from _mcast_site.ingest.draft.evidence import HostRules
from _mcast_site.model.devices import Device
from ..blame import Culprit
from ..line_diff import Unverified
from ..losses import ConnectivityLoss, Finding, PossibleDrop
from .firewall_lines import firewall_findings
from .proxmox_inputs import culprit_at, unverified_at


def unverified_change(culprit: Culprit, reason: str) -> Unverified:
    """Return a line as unverified. A line that both versions have counts as moved."""
    return unverified_at(replace(culprit, change=culprit.change.replace("changed", "moved")), reason)


def responsible_line(
    origins: Sequence[SourceLine], side: str, old: CompiledFirewall, new: CompiledFirewall
) -> Culprit:
    """Return the line behind a rule or setting that is "added" to ``new`` or "removed" from ``old``."""
    other_version = new if side == "removed" else old
    if line := other_version.first_missing(origins):
        return culprit_at(line, side)
    # Another line has changed the rule or its position, as an alias can for a default rule.
    if line := old.first_missing(new.lines):
        return culprit_at(line, "added")
    if line := new.first_missing(old.lines):
        return culprit_at(line, "removed")
    # Both versions have the same lines, so their order has changed.
    candidates = [*origins, *new.lines]
    if candidates:
        return culprit_at(candidates[0], "changed")
    return Culprit(file="", line=0, change="changed")


def changed_rules(
    name: str,
    old: CompiledFirewall,
    new: CompiledFirewall,
    *,
    has_cluster: bool,
    hosts: Sequence[Device] = (),
    first_rules: Sequence[str] = (),
) -> Iterator[Finding]:
    """Compare the compiled rules like those of any other firewall, and name the lines behind them.

    ``first_rules`` precede the compiled rules in both versions.
    """
    if not new.is_enabled:
        return
    yield from _changed_settings(name, old, new)
    reported = _ReportedLines()
    for ip_version in TOOLS:
        # Each listing is named after its kind of change, so that a finding shows which version it refers to.
        before = _listing(old, first_rules, host=name, source="removed", version=ip_version)
        after = _listing(new, first_rules, host=name, source="added", version=ip_version)
        if before.lines == after.lines:
            continue
        reported.start_ip_version()
        for finding in firewall_findings([before], [after], has_cluster=has_cluster, hosts=hosts):
            source_lines = _source_lines(finding, ip_version, old, new)
            culprits = reported.add_new(finding, source_lines)
            if not culprits:
                continue
            relocated = _relocated(finding, culprits)
            is_possible = isinstance(finding, PossibleDrop) or _has_only_unknown_defaults(new, ip_version)
            if isinstance(relocated, Unverified) and has_cluster and is_possible:
                relocated = PossibleDrop(**asdict(relocated), host=name)
            yield relocated


def _has_only_unknown_defaults(firewall: CompiledFirewall, version: int) -> bool:
    """Return whether the only unknown matches are the addresses in the default rules of Proxmox VE."""
    rules = firewall.rules[version]
    return all(rule.is_known for rule in rules) and any(rule.is_restricted for rule in rules)


class _ReportedLines:
    """Tracks the reported lines of the user's files, because one line compiles into several rules."""

    def __init__(self) -> None:
        self._finding_types: dict[Culprit, set[type]] = {}
        self._in_earlier_ip_version: set[Culprit] = set()

    def start_ip_version(self) -> None:
        self._in_earlier_ip_version = set(self._finding_types)

    def add_new(self, finding: Finding, lines: Iterable[Culprit]) -> list[Culprit]:
        """Record and return those lines of a finding that have no finding of the same type yet."""
        new_lines = []
        for line in lines:
            # A line that was reported for IPv4 is reported again only if it causes a loss in IPv6 alone.
            if line in self._in_earlier_ip_version and not isinstance(finding, ConnectivityLoss):
                continue
            finding_types = self._finding_types.setdefault(line, set())
            if type(finding) not in finding_types:
                finding_types.add(type(finding))
                new_lines.append(line)
        return new_lines


def _changed_settings(name: str, old: CompiledFirewall, new: CompiledFirewall) -> Iterator[Unverified]:
    """Yield the changed settings that are not compiled into rules. Lifting a restriction is harmless."""
    for key, setting in (old.settings | new.settings).items():
        if key in new.settings:
            side = "added"
            is_unchanged = key in old.settings and old.settings[key].value == setting.value
            is_harmless = is_unchanged or (setting.is_standard and not old.is_enabled)
        else:
            side = "removed"
            is_harmless = setting.only_restricts
        if not is_harmless and not _raises_limit(key, old, new):
            culprit = responsible_line(setting.origins, side, old, new)
            doubt = unverified_change(culprit, f"the effect of {key} is not evaluated")
            # The default filters of a guest are a part of the decision to turn its firewall on.
            is_default = not old.is_enabled and not setting.origins
            yield PossibleDrop(**asdict(doubt), host=name) if is_default else doubt


def _raises_limit(key: str, old: CompiledFirewall, new: CompiledFirewall) -> bool:
    if key != "nf_conntrack_max" or key not in old.settings or key not in new.settings:
        return False
    before, after = old.settings[key].value, new.settings[key].value
    return before.isdecimal() and after.isdecimal() and float(after) > float(before)


def _source_lines(
    finding: Finding, version: int, old: CompiledFirewall, new: CompiledFirewall
) -> Iterator[Culprit]:
    """Yield the line of the user's files behind each compiled rule that a finding cites."""
    places = finding.responsible if isinstance(finding, ConnectivityLoss) else (finding,)
    for place in places:
        side = place.file  # ``changed_rules`` names each listing "removed" or "added".
        firewall = old if side == "removed" else new
        # The line number is 0 for the parts of a listing that are not rules.
        origins = firewall.rules[version][place.line - 1].origins if place.line else ()
        yield responsible_line(origins, side, old, new)


def _relocated(finding: Finding, culprits: Sequence[Culprit]) -> Finding:
    """Return a finding that cites the given lines instead of compiled rules."""
    if isinstance(finding, ConnectivityLoss):
        return replace(finding, responsible=tuple(culprits))
    first = culprits[0]
    if isinstance(finding, Unverified):
        return unverified_change(first, finding.reason)
    return replace(finding, file=first.file, line=first.line, text=first.text)


def _listing(
    firewall: CompiledFirewall, first_rules: Sequence[str], host: str, source: str, version: int
) -> HostRules:
    """Return the rules of one IP version. The line number of each rule is its position, from 1."""
    rule_lines = [rule.text() for rule in firewall.rules[version]]
    header = (*FILTER_TABLE, *first_rules)
    header_numbers = [0] * len(header)
    rule_numbers = range(1, len(rule_lines) + 1)
    return HostRules(
        host=host,
        tool=TOOLS[version],
        source=source,
        lines=(*header, *rule_lines, "COMMIT"),
        numbers=(*header_numbers, *rule_numbers, 0),
    )
