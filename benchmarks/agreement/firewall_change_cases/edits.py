"""Random edits of a rule set. No edit has a label, because the kernel decides what it does."""

from collections.abc import Callable
from random import Random

from benchmarks.agreement.firewall_change_cases import packets
from benchmarks.agreement.firewall_change_cases.rule_sets import (
    Chain,
    Rule,
    RuleSet,
    add_early_table,
    add_match,
    draw_rule,
    draw_verdict,
)

_TYPOS = (
    ("--dport ", "--dports "),
    ("--dports ", "--dport "),
    ("ACCEPT\n", "ACEPT\n"),
    ("COMMIT\n", ""),
    ("-p tcp ", ""),
    ("/24", "/33"),
    ("-A INPUT", "-A IMPUT"),
    ("ESTABLISHED", "ESTABLISHD"),
    (" dport ", " port "),
    (" accept\n", " acept\n"),
    (", ", " "),
    ("}\n", ""),
    ("0-", "0:"),
    ("@services", "@service"),
    ("$trusted", "$trustd"),
    ("ip saddr", "ip6 saddr"),
    ("; policy", " policy"),
)


def _pick_rule(rng: Random, rules: RuleSet) -> tuple[Chain, Rule]:
    return rng.choice([(chain, rule) for chain in rules.chains for rule in chain.rules])


def _add_rule(rng: Random, rules: RuleSet) -> None:
    chain, _ = _pick_rule(rng, rules)
    chain.rules.insert(rng.randint(0, len(chain.rules)), draw_rule(rng, rules, chain))


def _remove_rule(rng: Random, rules: RuleSet) -> None:
    chain, rule = _pick_rule(rng, rules)
    chain.rules.remove(rule)


def _move_rule(rng: Random, rules: RuleSet) -> None:
    chain, rule = _pick_rule(rng, rules)
    chain.rules.remove(rule)
    chain.rules.insert(rng.randint(0, len(chain.rules)), rule)


def _add_match(rng: Random, rules: RuleSet) -> None:
    add_match(rng, _pick_rule(rng, rules)[1])


def _remove_match(rng: Random, rules: RuleSet) -> None:
    _, rule = _pick_rule(rng, rules)
    if len(rule.matches) > 1:
        rule.matches.pop()


def _change_match(rng: Random, rules: RuleSet) -> None:
    _, rule = _pick_rule(rng, rules)
    index = rng.randrange(len(rule.matches))
    rule.matches[index] = rule.grammar.draw(rule.matches[index].kind)


def _change_verdict(rng: Random, rules: RuleSet) -> None:
    chain, rule = _pick_rule(rng, rules)
    rule.verdict = draw_verdict(rng, rules, chain)


def _change_policy(rng: Random, rules: RuleSet) -> None:
    chain = rng.choice([chain for chain in rules.chains if chain.hook])
    chain.policy = "drop" if chain.policy == "accept" else "accept"


def _change_elements(rng: Random, rules: RuleSet) -> None:
    elements, pool = rng.choice(((rules.ports, packets.PORTS), (rules.trusted, packets.PEERS[4])))
    if rng.random() < 0.5:
        elements.pop(rng.randrange(len(elements)))
    else:
        elements.append(rng.choice([value for value in pool if value not in elements]))


def _change_comment(rng: Random, rules: RuleSet) -> None:
    _pick_rule(rng, rules)[1].comment = rng.choice(("reviewed", "do not accept", "temporary"))


def _rename_chain(_: Random, rules: RuleSet) -> None:
    target = rules.chains[0]
    if not target.hook:
        for chain in rules.chains:
            for rule in chain.rules:
                rule.verdict += "_v2" * rule.verdict.endswith(f" {target.name}")
        target.name += "_v2"


def _add_table(rng: Random, rules: RuleSet) -> None:
    if len({chain.table for chain in rules.chains}) < 3:
        add_early_table(rng, rules)


def _make_dormant(_: Random, rules: RuleSet) -> None:
    rules.is_dormant = True


def _make_typo(rng: Random, rules: RuleSet) -> None:
    text = rules.text()
    rules.typo = rng.choice([typo for typo in _TYPOS if typo[0] in text])


_WEIGHTS: dict[Callable[[Random, RuleSet], None], int] = {
    _add_rule: 20,
    _remove_rule: 12,
    _move_rule: 8,
    _add_match: 10,
    _remove_match: 12,
    _change_match: 15,
    _change_verdict: 8,
    _change_policy: 3,
    _change_elements: 8,
    _change_comment: 2,
    _rename_chain: 2,
    _add_table: 2,
    _make_dormant: 1,
    _make_typo: 5,
}


def edit(rng: Random, rules: RuleSet) -> str:
    """Apply a random edit, and return its name."""
    (function,) = rng.choices(list(_WEIGHTS), list(_WEIGHTS.values()))
    function(rng, rules)
    return function.__name__.lstrip("_").replace("_", " ")
