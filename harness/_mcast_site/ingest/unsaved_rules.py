"""Compare the running firewall rules of a host with the rules in its files."""

from collections.abc import Iterator, Sequence

from _mcast.net.protocols.firewall.rules import FirewallRule
from ..model.firewall import Table
from ..model.openings import Manager

_DAEMONS = (Manager.DOCKER, Manager.KUBERNETES, Manager.LIBVIRT, Manager.FAIL2BAN)


def has_daemon_rules(table: Table) -> bool:
    """Return whether a daemon has added chains to a table, which a rule file is unlikely to contain."""
    return any(daemon.owns_any([table.key[1], *table.chains]) for daemon in _DAEMONS)


def unsaved_rules(running: Table, saved: Sequence[Table], edited: Sequence[Table]) -> Iterator[FirewallRule]:
    """Yield the rules of a running table that both versions of a file lack, unless a daemon restores them."""
    for name, chain in running.chains.items():
        retained = set(map(_meaning, _chain_rules(edited, running.key, name)))
        for rule in _without_counterparts(chain.rules, _chain_rules(saved, running.key, name)):
            is_restored = Manager.PROXMOX.owns_any([running.key[1], name, rule.target])
            if _meaning(rule) not in retained and not is_restored:
                yield rule


def _chain_rules(tables: Sequence[Table], key: tuple[str, str], chain: str) -> list[FirewallRule]:
    rules: list[FirewallRule] = []
    for table in tables:
        if table.key == key and chain in table.chains:
            rules += table.chains[chain].rules
    return rules


def _without_counterparts(
    running: Sequence[FirewallRule], saved: Sequence[FirewallRule]
) -> list[FirewallRule]:
    """Return the running rules that are not saved.

    A listing resolves names and reorders options. A saved rule that is not listed verbatim therefore accounts
    for one running rule with the same action.
    """
    running_meanings, saved_meanings = set(map(_meaning, running)), set(map(_meaning, saved))
    spare_actions = [(rule.action, rule.target) for rule in saved if _meaning(rule) not in running_meanings]
    unsaved = []
    for rule in running:
        if _meaning(rule) in saved_meanings:
            continue
        if (rule.action, rule.target) in spare_actions:
            spare_actions.remove((rule.action, rule.target))
        else:
            unsaved.append(rule)
    return unsaved


def _meaning(rule: FirewallRule) -> tuple[object, ...]:
    return rule.action, rule.target, frozenset(rule.conditions), rule.unsupported
