"""Random rule sets, and their text as input for ``iptables-restore`` or ``nft -f``."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from random import Random

from benchmarks.agreement.firewall_change_cases import packets
from benchmarks.agreement.firewall_change_cases.matches import Match, Matches

HOOKS = ("input", "forward", "output")
_PROTOCOLS = ("tcp",) * 8 + ("udp",) * 5 + ("icmp", "icmp", "", "", "", "igmp", "vrrp", "esp")
_IPTABLES_TARGETS = {
    "accept": "-j ACCEPT",
    "drop": "-j DROP",
    "reject": "-j REJECT",
    "return": "-j RETURN",
    "log": '-j LOG --log-prefix "firewall: "',
    "notrack": "-j CT --notrack",
    "meta mark set 0x1": "-j MARK --set-mark 0x1",
    "meta mark set 0x2": "-j MARK --set-mark 0x2",
}
_VERDICTS = {
    "filter": ("accept",) * 12 + ("drop",) * 4 + ("reject", "return", "log"),
    "raw": ("drop", "notrack", "accept"),
    "mangle": ("drop", "accept", "meta mark set 0x1", "meta mark set 0x2"),
}
_PRIORITIES = {"filter": "filter", "raw": "raw", "mangle": "-150"}


@dataclass(kw_only=True)
class Rule:
    """A rule. ``verdict`` uses the syntax of nft, and is translated for iptables."""

    grammar: Matches
    matches: list[Match]
    verdict: str
    comment: str = ""


@dataclass(kw_only=True)
class Chain:
    """A chain. A chain without a hook is the target of jumps."""

    table: str
    name: str
    hook: str = ""
    policy: str = "accept"
    rules: list[Rule] = field(default_factory=list)


@dataclass(kw_only=True)
class RuleSet:
    """The rules of one host. ``family`` is "ip", "ip6" or, for nft, "inet"."""

    is_nft: bool
    family: str
    chains: list[Chain] = field(default_factory=list)
    ports: list[int] = field(default_factory=list)
    """The elements of the nft set ``services``."""
    trusted: list[str] = field(default_factory=list)
    """The addresses in the nft variable ``trusted``."""
    is_dormant: bool = False
    typo: tuple[str, str] = ("", "")
    """A piece of text, and the replacement for its last occurrence."""

    @property
    def version(self) -> int:
        return 6 if self.family == "ip6" else 4

    @property
    def file_name(self) -> str:
        return "nftables.conf" if self.is_nft else f"rules.v{self.version}"

    @property
    def loader(self) -> tuple[str, ...]:
        return ("nft", "-f", "-") if self.is_nft else (f"{self.family}tables-restore",)

    def text(self) -> str:
        text = "\n".join(_nft_lines(self) if self.is_nft else _iptables_lines(self)) + "\n"
        return self.typo[1].join(text.rsplit(self.typo[0], 1)) if self.typo[0] else text


def draw_rule_set(rng: Random) -> RuleSet:
    """Return a firewall with about 5 to 25 rules."""
    is_nft = rng.random() < 0.5
    rules = RuleSet(
        is_nft=is_nft, family=rng.choice(("inet", "inet", "ip") if is_nft else ("ip", "ip", "ip6"))
    )
    rules.ports = rng.sample(packets.PORTS, 4)
    rules.trusted = rng.sample(packets.PEERS[4], 3)
    for name in rng.sample(("cluster", "admin", "blocklist"), rng.choice((0, 1, 1, 2))):
        fill_chain(rng, rules, Chain(table="filter", name=name), rng.randint(1, 4))
    for hook, count, share_of_drop in (("input", 10, 0.75), ("forward", 4, 0.5), ("output", 2, 0.1)):
        policy = "drop" if rng.random() < share_of_drop else "accept"
        chain = Chain(table="filter", name=hook, hook=hook, policy=policy)
        fill_chain(rng, rules, chain, rng.randint(count // 3, count))
        if policy == "drop" and rng.random() < 0.8:
            text = "ct state established,related" if is_nft else "-m conntrack --ctstate RELATED,ESTABLISHED"
            match = Match("state", text, {"is_reply": [True]})
            grammar = Matches(rng=rng, is_nft=is_nft, version=rules.version, hook=hook, protocol="")
            chain.rules.insert(0, Rule(grammar=grammar, matches=[match], verdict="accept"))
    if rng.random() < 0.25:
        add_early_table(rng, rules)
    return rules


def add_early_table(rng: Random, rules: RuleSet) -> None:
    """Add a raw or mangle table that the rule set does not have yet."""
    table = rng.choice(sorted({"raw", "mangle"} - {chain.table for chain in rules.chains}))
    fill_chain(rng, rules, Chain(table=table, name="prerouting", hook="prerouting"), rng.randint(1, 2))


def fill_chain(rng: Random, rules: RuleSet, chain: Chain, count: int) -> None:
    """Add random rules to a chain, and add the chain to the rule set."""
    chain.rules = [draw_rule(rng, rules, chain) for _ in range(count)]
    rules.chains.append(chain)


def draw_rule(rng: Random, rules: RuleSet, chain: Chain) -> Rule:
    """Return a rule with at least one match."""
    version = rng.choice((4, 4, 4, 6)) if rules.family == "inet" else rules.version
    protocol = rng.choice(_PROTOCOLS)
    grammar = Matches(rng=rng, is_nft=rules.is_nft, version=version, hook=chain.hook, protocol=protocol)
    matches = []
    if protocol in {"tcp", "udp"} and rng.random() < 0.85:
        matches.append(grammar.draw("destination_port"))
    elif protocol == "icmp" and rng.random() < 0.6:
        matches.append(grammar.draw("icmp_type"))
    if rules.is_nft and matches and protocol != "icmp" and rng.random() < 0.15:
        hints = {"destination_port": rules.ports, "protocol": [protocol]}
        matches = [Match("destination_port", f"{protocol} dport @services", hints)]
    if protocol and not (rules.is_nft and matches):
        matches.insert(0, grammar.draw("protocol"))
    if rules.is_nft and version == 4 and chain.hook != "output" and rng.random() < 0.12:
        matches.insert(0, Match("source", "ip saddr $trusted", {"source": rules.trusted, "version": [4]}))
    rule = Rule(grammar=grammar, matches=matches, verdict=draw_verdict(rng, rules, chain))
    is_specific = any(match.kind != "protocol" for match in matches)
    for _ in range(rng.choice((0, 0, 1, 1, 2) if is_specific else (1, 1, 2))):
        add_match(rng, rule)
    rule.comment = rng.choice(("", "", "", "monitoring", "drop later", "allow the cluster"))
    return rule


def add_match(rng: Random, rule: Rule) -> None:
    """Add a match of a kind that the rule does not have yet."""
    present = {match.kind for match in rule.matches}
    kind = rng.choice([kind for kind in rule.grammar.kinds() if kind not in present])
    rule.matches.append(rule.grammar.draw(kind))


def draw_verdict(rng: Random, rules: RuleSet, chain: Chain) -> str:
    """Return a verdict. Only the base chains of the filter table jump, so no loop can form."""
    targets = [other.name for other in rules.chains if not other.hook]
    if targets and chain.hook in HOOKS and rng.random() < 0.2:
        return f"{rng.choice(('jump', 'jump', 'goto'))} {rng.choice(targets)}"
    return rng.choice(_VERDICTS[chain.table])


def _tables(rules: RuleSet) -> dict[str, list[Chain]]:
    tables: dict[str, list[Chain]] = {}
    for chain in rules.chains:
        tables.setdefault(chain.table, []).append(chain)
    return tables


def _iptables_lines(rules: RuleSet) -> Iterator[str]:
    for table, chains in _tables(rules).items():
        yield f"*{table}"
        for chain in chains:
            yield f":{chain.name.upper()} {chain.policy.upper() if chain.hook else '-'} [0:0]"
        for chain in chains:
            for rule in chain.rules:
                words = [f"-A {chain.name.upper()}", *(match.text for match in rule.matches)]
                if rule.comment:
                    words.append(f'-m comment --comment "{rule.comment}"')
                action, _, target = rule.verdict.partition(" ")
                words.append(_IPTABLES_TARGETS.get(rule.verdict) or f"-{action[0]} {target.upper()}")
                yield " ".join(words)
        yield "COMMIT"


def _nft_lines(rules: RuleSet) -> Iterator[str]:
    yield from ("#!/usr/sbin/nft -f", "flush ruleset", f"define trusted = {{ {', '.join(rules.trusted)} }}")
    for table, chains in _tables(rules).items():
        yield f"table {rules.family} {table} {{"
        if rules.is_dormant and table == "filter":
            yield "\tflags dormant"
        elements = ",\n\t\t\t".join(map(str, rules.ports))
        yield f"\tset services {{\n\t\ttype inet_service\n\t\telements = {{ {elements} }}\n\t}}"
        for chain in chains:
            yield f"\tchain {chain.name} {{"
            if chain.hook:
                hook = f"hook {chain.hook} priority {_PRIORITIES[table]}"
                yield f"\t\ttype filter {hook}; policy {chain.policy};"
            for rule in chain.rules:
                comment = f' comment "{rule.comment}"' if rule.comment else ""
                yield f"\t\t{' '.join(match.text for match in rule.matches)} {rule.verdict}{comment}"
            yield "\t}"
        yield "}"
