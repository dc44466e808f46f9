"""Find the firewall rules that some causes cite, and the later rules that they make unreachable."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from _mcast.net.protocols.firewall.rules import Chain, FirewallRule, RuleAction
from _mcast.secrets import redact
from _mcast.terminal import replace_unprintable
from _mcast_site.diagnosis.cause_types import Cause
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.ranking import cited_facts
from _mcast_site.facts.firewall import FRONT_ENDS, FirewallRules
from _mcast_site.facts.names import join_names


class CitedRule(NamedTuple):
    """A rule in the listing of a host."""

    host: str
    chain: Chain
    rule: FirewallRule

    @property
    def unreachable(self) -> list[FirewallRule]:
        """The later accepting rules of the chain that repeat every condition of this dropping rule."""
        if self.rule.action is not RuleAction.DROP or self.rule.unknown_matches:
            return []
        found = []
        for later in self.chain.rules:
            is_narrower = all(condition in later.conditions for condition in self.rule.conditions)
            if later.line > self.rule.line and later.action is RuleAction.ACCEPT and is_narrower:
                found.append(later)
        return found


def cited_rules(case: FactIndex, causes: Iterable[Cause]) -> Iterator[CitedRule]:
    """Yield the rules whose lines are evidence for some causes, whether from a check or from a replica."""
    cited: set[tuple[str, int]] = set()
    for cause in causes:
        cited.update((fact.at.source, fact.at.line) for fact in cited_facts(cause) if fact.at)
    for firewall in case.all(FirewallRules):
        if firewall.at is None or firewall.tool in FRONT_ENDS:
            continue
        for table in firewall.listing.tables:
            for chain in table.chains.values():
                for rule in chain.rules:
                    if (firewall.at.source, table.rules[rule.line - 1].line) in cited:
                        yield CitedRule(firewall.where, chain, rule)


def describe_unreachable_rules(case: FactIndex, causes: Iterable[Cause]) -> Iterator[str]:
    """Yield a sentence for each cited rule that precedes the site's own exceptions to it."""
    hosts: dict[str, list[str]] = {}
    for cited in cited_rules(case, causes):
        if rules := join_names(f"`{redact(rule.text)}`" for rule in cited.unreachable):
            clause = f"no packet reaches {rules}, because `{redact(cited.rule.text)}` comes first"
            hosts.setdefault(clause, []).append(cited.host or "the host")
    for clause, names in hosts.items():
        yield replace_unprintable(f"On {join_names(names)}, {clause}.")
