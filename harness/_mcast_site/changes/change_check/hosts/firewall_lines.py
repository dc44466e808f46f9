"""Compare two versions of a host's firewall, and report the changed lines that drop more packets."""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import asdict, replace
from functools import cached_property
from pathlib import PurePath
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.config.cluster import ClusterConfig
from _mcast.net.protocols.firewall.difference import DroppedTraffic, TableDifference, compare_tables
from _mcast.net.protocols.firewall.packet_sets import TooComplexError
from _mcast.net.protocols.firewall.pasted import ParsedRules, parse_rules
from _mcast.net.protocols.firewall.rules import Chain, FirewallRule, UnmodelledEffect, UnsupportedRuleError
from _mcast_site.ingest.draft.evidence import HostRules
from _mcast_site.ingest.draft.firewall.rule_texts import UNSUPPORTED_RULE, listing_of
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.model.devices import Device
from _mcast_site.model.firewall import IP_TOOLS, ListedRule, Table
from ..blame import Culprit
from ..line_diff import Unverified
from ..losses import ConnectivityLoss, Finding, PossibleDrop
from .corosync_ports import non_member_traffic
from .unusual_sources import unusual_traffic

_LineKey = tuple[Hashable, str, str]
"""The table of a line, its text, and the text of the rule that starts on it."""
_UNKNOWN_EFFECT = "the rule may affect traffic that is not simulated"


class _RuleChange(NamedTuple):
    """A line that is "added", "removed" or "moved". ``number`` is its position in its ruleset, from 1."""

    kind: str
    number: int


class _Exemptions(NamedTuple):
    """The traffic that a firewall may start to drop, as ``compare_tables`` takes it."""

    unused_input: dict[int, FirewallRule]
    unusual: dict[int, FirewallRule]


class _RulesetVersion:
    """One version of the tables that one tool manages on a host."""

    def __init__(self, listings: Sequence[HostRules]) -> None:
        self._listings = listings
        self.lines: list[tuple[Table, ListedRule]] = []
        for rules in listings:
            for table in listing_of(rules).tables:
                self.lines += [(table, rule) for rule in table.rules]
        self.texts = [rule.text.removeprefix(UNSUPPORTED_RULE).strip() for _, rule in self.lines]
        self.obstacle = self._obstacle()
        """The reason why the tables cannot be compared, if any."""
        self.parsed = ParsedRules(tables={}, problems=[])
        try:
            if listings and not self.obstacle:
                self.parsed = parse_rules(listings[0].tool, self.texts)
        except UnsupportedRuleError as error:
            self.obstacle = str(error)

    def _obstacle(self) -> str:
        """Return the reason why the listings cannot be parsed as one rule set, or an empty string."""
        seen: set[Hashable] = set()
        for rules in self._listings:
            if rules.tool not in IP_TOOLS:
                return f"the rules of {rules.tool} are not evaluated"
            tables = listing_of(rules).tables
            if not all(table.is_complete for table in tables):
                return "a table is truncated"
            # An nft script may extend a table, but a second listing would hide the changes in the first.
            if rules.tool == "nft":
                keys = list({table.key for table in tables if _has_base_chain(table)})
            else:
                keys = [table.key for table in tables]
            for key in keys:
                if key in seen:
                    return "a table is listed more than once"
                seen.add(key)
        return ""

    @cached_property
    def rules(self) -> dict[int, tuple[Chain, FirewallRule]]:
        """The last rule that starts on each line, with its chain."""
        by_line = {}
        for table in self.parsed.tables.values():
            for chain in table.values():
                for rule in chain.rules:
                    by_line[rule.line] = chain, rule
        return by_line

    def keys(self) -> list[_LineKey]:
        """Return the table, the text and the rule of each line. Equal texts in two chains are distinct."""
        # The key of a table is computed once, because all of its lines share it.
        table_keys: dict[int, Hashable] = {}
        keys = []
        for index, (table, _) in enumerate(self.lines):
            if id(table) not in table_keys:
                table_keys[id(table)] = table.key
            keys.append((table_keys[id(table)], self.texts[index], self._rule_text(number=index + 1)))
        return keys

    def _rule_text(self, number: int) -> str:
        """Return the text of the rule that starts on a line, or an empty string."""
        if number not in self.rules:
            return ""
        _, rule = self.rules[number]
        return rule.text

    def place(self, number: int, change: str, reason: str) -> Unverified:
        """Return a finding for a line."""
        table, rule = self.lines[number - 1]
        return Unverified(
            file=table.source, line=rule.line, change=change, text=quote(rule.text), reason=reason
        )


def _has_base_chain(table: Table) -> bool:
    return any(chain.hook for chain in table.chains.values())


def firewall_findings(
    old: Sequence[HostRules],
    new: Sequence[HostRules],
    *,
    has_cluster: bool,
    clusters: Sequence[ClusterConfig] = (),
    hosts: Sequence[Device] = (),
) -> Iterator[Finding]:
    """Yield the changed lines of a firewall that drop more packets than before, or may do so.

    Traffic of working connections that is certainly dropped is a loss, even if the cluster does not use it.

    ``clusters`` holds all versions of the cluster configuration. Only their members need corosync's ports.
    ``hosts`` holds all versions of the hosts, which show the subnets and the routes of their interfaces.
    """
    culprits_by_example: dict[str, list[Culprit]] = {}
    exemptions = _Exemptions(
        non_member_traffic(clusters, hosts), unusual_traffic(hosts, has_cluster=has_cluster)
    )
    for place, traffic in _harmful_lines(old, new, exemptions):
        if traffic is None:
            yield place
        elif traffic.exemption is not None:
            yield replace(place, reason=traffic.exemption.text).out_of_scope()
        elif traffic.is_unusual:
            yield PossibleDrop(**asdict(replace(place, reason=traffic.reason)), host=_host_name((*new, *old)))
        elif traffic.is_ordinary:
            culprits_by_example.setdefault(traffic.example, []).append(_culprit(place))
        else:
            yield replace(place, reason=traffic.reason)

    for example, culprits in culprits_by_example.items():
        host = _host_name((*new, *old))
        reason = f"the firewall of {host} no longer accepts {example}"
        yield ConnectivityLoss(device=host, port="firewall", reason=reason, responsible=tuple(culprits))


def _host_name(listings: Sequence[HostRules]) -> str:
    return listings[0].host or PurePath(listings[0].source).name


def _harmful_lines(
    old: Sequence[HostRules], new: Sequence[HostRules], exemptions: _Exemptions
) -> Iterator[tuple[Unverified, DroppedTraffic | None]]:
    """Compare the rules of each tool. Yield each line that may be harmful, with its traffic if known."""
    before, after = _by_tool(old), _by_tool(new)
    # If the rules of a tool disappear, another tool may have taken them over.
    is_migrated = any(tool_key not in after for tool_key in before)
    for tool_key in before | after:
        old_listings, new_listings = before.get(tool_key, []), after.get(tool_key, [])
        old_lines = [rules.lines for rules in old_listings]
        new_lines = [rules.lines for rules in new_listings]
        if old_lines == new_lines:
            continue
        obstacle = ""
        is_one_sided = not old_listings or not new_listings
        if is_migrated and is_one_sided:
            obstacle = "the new input does not list the same rules"
        comparison = _RulesetComparison(_RulesetVersion(old_listings), _RulesetVersion(new_listings))
        yield from comparison.findings(obstacle, exemptions)


def _culprit(place: Unverified) -> Culprit:
    """Return a line as the cause of a loss. A moved line counts as changed."""
    change = "changed" if place.change == "moved" else place.change
    return Culprit(file=place.file, line=place.line, change=change, text=place.text)


def _by_tool(listings: Iterable[HostRules]) -> dict[Hashable, list[HostRules]]:
    return group_by(listings, lambda rules: (rules.host, rules.tool, rules.is_legacy))


class _RulesetComparison:
    """The changed lines of the tables that one tool manages."""

    def __init__(self, old: _RulesetVersion, new: _RulesetVersion) -> None:
        self._old, self._new = old, new
        self._changes = list(_changes(old, new))

    def _version(self, change: _RuleChange) -> _RulesetVersion:
        return self._old if change.kind == "removed" else self._new

    def _place(self, change: _RuleChange, reason: str = _UNKNOWN_EFFECT) -> Unverified:
        return self._version(change).place(change.number, change.kind, reason)

    def findings(
        self, obstacle: str, exemptions: _Exemptions
    ) -> Iterator[tuple[Unverified, DroppedTraffic | None]]:
        """Yield each line that may be harmful, with the traffic that it affects if that is known."""
        obstacle = obstacle or self._obstacle()
        if not obstacle:
            try:
                difference = self._compare(exemptions)
            except TooComplexError as error:
                obstacle = f"the firewall has {len(self._new.rules):,} rules, and comparing it needs {error}"
            else:
                yield from self._explain(difference)
                return
        # Without a comparison, any changed line may be harmful.
        for change in self._changes:
            yield self._place(change, obstacle), None

    def _obstacle(self) -> str:
        """Return the reason why the two versions cannot be compared, or an empty string."""
        for version in (self._old, self._new):
            if version.obstacle:
                return version.obstacle
        has_chains = any(self._old.parsed.tables.values()) or any(self._new.parsed.tables.values())
        if not has_chains:
            return "the file contains no chains, so other files may use these definitions"
        return ""

    def _compare(self, exemptions: _Exemptions) -> TableDifference:
        removed = {change.number for change in self._changes if change.kind == "removed"}
        added = {change.number for change in self._changes if change.kind == "added"}
        old_tables, new_tables = self._old.parsed.tables, self._new.parsed.tables
        return compare_tables(
            old_tables,
            new_tables,
            removed=removed,
            added=added,
            unused_input=exemptions.unused_input,
            unusual=exemptions.unusual,
        )

    def _explain(self, difference: TableDifference) -> Iterator[tuple[Unverified, DroppedTraffic | None]]:
        """Yield the invalid lines, the lines that drop more traffic, and those with an unknown effect."""
        dropped = self._dropped_traffic(difference)
        invalid_lines = set()
        for place in self._problems():
            invalid_lines.add(place.line)
            yield place, None
        for change in self._changes:
            traffic = dropped.get(change)
            if traffic is None and not self._has_unknown_effect(change):
                continue
            place = self._place(change)
            # An invalid line is reported a second time only if it certainly causes a loss.
            is_reported = change.kind != "removed" and place.line in invalid_lines
            is_loss = traffic is not None and traffic.is_ordinary
            if is_loss or not is_reported:
                yield place, traffic

    def _dropped_traffic(self, difference: TableDifference) -> dict[_RuleChange, DroppedTraffic]:
        """Assign the newly dropped traffic to the changed lines."""
        by_kind = {"removed": difference.removed, "added": difference.added, "moved": difference.unexplained}
        dropped = {}
        for change in self._changes:
            traffic_by_line = by_kind[change.kind]
            if change.number in traffic_by_line:
                dropped[change] = traffic_by_line[change.number]

        # The number 0 holds the traffic that no changed rule explains. A moved rule may account for it.
        unexplained = difference.unexplained.get(0)
        if unexplained is None:
            return dropped
        for change, traffic in dropped.items():
            if change.kind == "moved" and traffic.severity >= unexplained.severity:
                return dropped
        for change in self._indirect_causes():
            if change not in dropped or dropped[change].severity < unexplained.severity:
                dropped[change] = unexplained
        return dropped

    def _indirect_causes(self) -> list[_RuleChange]:
        """Return the changed lines that are not rules, or all changed lines if there is no such line.

        Such a line is a declaration, such as the element of a set, or a command that deletes rules.
        """
        declarations = []
        for change in self._changes:
            is_rule = change.number in self._version(change).rules
            if not is_rule:
                declarations.append(change)
        return declarations or self._changes

    def _has_unknown_effect(self, change: _RuleChange) -> bool:
        """Return whether a changed rule may affect traffic although the comparison shows no effect."""
        rules = self._version(change).rules
        if change.number not in rules:
            return False
        chain, rule = rules[change.number]
        # Programs such as Docker add their translations at run time.
        return chain.translates or rule.effect is UnmodelledEffect.DECIDES

    def _problems(self) -> Iterator[Unverified]:
        """Yield the lines that the real tool may reject for a reason that the old version does not have."""
        old_reasons = {problem.reason for problem in self._old.parsed.problems}
        added_lines = {change.number for change in self._changes if change.kind == "added"}
        # A line can have several problems, and is reported once: with the last problem that is new.
        new_reasons: dict[int, str] = {}
        for problem in self._new.parsed.problems:
            if problem.reason not in old_reasons:
                new_reasons[problem.line] = problem.reason

        for number, cause in new_reasons.items():
            change = "added" if number in added_lines else ""
            reason = f"the rule was not understood; {quote(cause)}, which may prevent the file from loading"
            yield self._new.place(number, change=change, reason=reason)


def _changes(old: _RulesetVersion, new: _RulesetVersion) -> Iterator[_RuleChange]:
    """Yield the lines that are removed, added or moved within their table."""
    before, after = old.keys(), new.keys()
    common = Counter(before) & Counter(after)
    removed, kept_before = _split_lines(before, common)
    added, kept_after = _split_lines(after, common)
    for number in removed:
        yield _RuleChange("removed", number)
    for number in added:
        yield _RuleChange("added", number)

    # A kept line has moved if another line had its position among the kept lines of its table.
    for table, old_numbers in kept_before.items():
        for old_number, new_number in zip(old_numbers, kept_after[table], strict=True):
            if before[old_number - 1] != after[new_number - 1]:
                yield _RuleChange("moved", new_number)


def _split_lines(
    keys: Sequence[_LineKey], common: Counter[_LineKey]
) -> tuple[list[int], dict[Hashable, list[int]]]:
    """Return the numbers of the lines that only one version has, and those of the common lines by table."""
    available = common.copy()
    unmatched = []
    kept_by_table: dict[Hashable, list[int]] = {}
    for number, key in enumerate(keys, start=1):
        if available[key] > 0:
            available[key] -= 1
            table, _, _ = key
            kept_by_table.setdefault(table, []).append(number)
        else:
            unmatched.append(number)
    return unmatched, kept_by_table
