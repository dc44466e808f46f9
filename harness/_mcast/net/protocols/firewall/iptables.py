"""Apply iptables and ip6tables commands, and their ``-restore`` input, to a host's tables.

This follows iptables(8) and iptables-extensions(8) as implemented by Debian's iptables-nft 1.8.9, where the
built-in tables are nftables tables with the base chains INPUT, OUTPUT and so on. Unsupported options are
stored with their rule, and the ruleset decides later whether they matter.
"""

from __future__ import annotations

import re
import shlex
from itertools import product

from .iptables_options import Spec, read_spec
from .rules import Chain, FirewallRule, RuleAction, Tables, UnsupportedRuleError

FAMILIES = {"iptables": "ip", "ip6tables": "ip6"}
_BUILT_IN = {
    "filter": {"INPUT": 0, "FORWARD": 0, "OUTPUT": 0},
    "mangle": {"PREROUTING": -150, "INPUT": -150, "FORWARD": -150, "OUTPUT": -150, "POSTROUTING": -150},
    "raw": {"PREROUTING": -300, "OUTPUT": -300},
    "nat": {"PREROUTING": -100, "INPUT": 100, "OUTPUT": -100, "POSTROUTING": 100},
    "security": {"INPUT": 50, "FORWARD": 50, "OUTPUT": 50},
}
"""The built-in chains of each iptables table, with their hook priorities (linux/netfilter_ipv4.h)."""
_OUTGOING = frozenset({"OUTPUT", "POSTROUTING"})
_INCOMING = frozenset({"PREROUTING", "INPUT"})
_COUNTERS = re.compile(r"^\[\d+:\d+\]\s*")
_PLAIN_WORDS = re.compile(r"""(?:\s*(?:"[^"\\]*"|[^\s'"\\]+)(?!\S))*+\s*""")
_PLAIN_WORD = re.compile(r'"([^"]*)"|(\S+)')


class Call:
    """One iptables or ip6tables command, to be applied to a host's firewall tables."""

    def __init__(self, tables: Tables, tool: str, spec: Spec, text: str, line: int = 0) -> None:
        self._spec = spec
        self._text = text
        self._line = line
        self._chains = chains_of(tables, FAMILIES[tool], spec.table, text)

    def run(self) -> None:
        """Apply the iptables command to the host's tables.

        Raises UnsupportedRuleError if the real tool would reject the command.
        """
        if self._spec.command not in {"-A", "-I", "-R", "-D"} and self._spec.has_rule:
            raise self._error("the command takes no rule")
        match self._spec.command:
            case "-A" | "-I" | "-R":
                self._insert_rules()
            case "-D":
                self._delete()
            case "-P":
                self._set_policy()
            case "-F":
                for chain in (self._chain(),) if self._spec.chain else tuple(self._chains.values()):
                    chain.rules.clear()
            case "-N":
                if self._spec.chain in self._chains:
                    raise self._error(f"chain {self._spec.chain} already exists")
                self._chains[self._spec.chain] = Chain(name=self._spec.chain)
            case "-X":
                self._remove_chains()
            case "-E":
                self._rename()
            case "-Z":
                pass
            case _:
                raise self._error("no command is specified")

    def _error(self, problem: str) -> UnsupportedRuleError:
        return UnsupportedRuleError(f'cannot apply "{self._text}": {problem}')

    def _chain(self, name: str = "") -> Chain:
        chain = self._chains.get(name or self._spec.chain)
        if chain is None:
            raise self._error(f"chain {name or self._spec.chain} does not exist")
        return chain

    def _insert_rules(self) -> None:
        chain, rules = self._chain(), self._rules()
        spec = self._spec
        at = len(chain.rules)
        if spec.command != "-A":
            at = (spec.number or 1) - 1
            if not 0 <= at <= len(chain.rules) - (spec.command == "-R"):
                raise self._error(f"chain {chain.name} has no rule {spec.number}")
        chain.rules[at : at + (spec.command == "-R")] = rules

    def _rules(self) -> list[FirewallRule]:
        """Build one rule for each combination of source and destination in the command."""
        spec = self._spec
        if spec.wrong:
            raise self._error(spec.wrong)
        chain = spec.chain
        if (spec.asks_in and chain in _OUTGOING) or (spec.asks_out and chain in _INCOMING):
            raise self._error(f"the interface option is not valid in chain {chain}")
        if spec.table not in spec.tables:
            raise self._error(f"target {spec.target} is not valid in table {spec.table}")
        action, target = spec.action, ""
        if action is None:
            target = self._chain(spec.target).name
            action = RuleAction.GOTO if spec.goes else RuleAction.JUMP
            if self._chains[target].hook:
                raise self._error(f"a rule cannot jump to the built-in chain {target}")
        return [
            FirewallRule(
                text=self._text,
                conditions=(*source, *destination, *spec.conditions),
                unknown_matches=tuple(spec.unknown_matches),
                action=action,
                target=target,
                mark=spec.mark,
                unknown_action=spec.unknown_action,
                comment=spec.comment,
                remarks=spec.remarks,
                problem=spec.problem,
                line=self._line,
            )
            for source, destination in product(spec.sources or ((),), spec.destinations or ((),))
        ]

    def _delete(self) -> None:
        chain, spec = self._chain(), self._spec
        if spec.number:
            if spec.number > len(chain.rules):
                raise self._error(f"chain {chain.name} has no rule {spec.number}")
            del chain.rules[spec.number - 1]
            return
        for unwanted in self._rules():
            found = [index for index, rule in enumerate(chain.rules) if rule.content == unwanted.content]
            if not found:
                raise self._error("there is no matching rule to delete")
            del chain.rules[found[0]]

    def _set_policy(self) -> None:
        chain, policy = self._chain(), self._spec.policy
        if not chain.hook or policy not in ("ACCEPT", "DROP"):
            raise self._error(f"policy {policy} is not valid for chain {chain.name}")
        chain.accepts, chain.policy_text, chain.policy_line = policy == "ACCEPT", self._text, self._line

    def _remove_chains(self) -> None:
        named = (self._chain(),) if self._spec.chain else tuple(self._chains.values())
        for chain in named:
            if chain.hook:
                continue
            used = any(rule.target == chain.name for other in self._chains.values() for rule in other.rules)
            if chain.rules or used:
                raise self._error(f"chain {chain.name} is still in use")
            del self._chains[chain.name]

    def _rename(self) -> None:
        chain, new = self._chain(), self._spec.policy
        if chain.hook or not new or new in self._chains:
            raise self._error(f"chain {chain.name} cannot be given that name")
        raise UnsupportedRuleError(f'cannot evaluate "-E" in "{self._text}"')


def chains_of(tables: Tables, family: str, table: str, text: str) -> dict[str, Chain]:
    """Return the chains of a built-in table, creating the table if necessary."""
    chains = tables.get((family, table))
    if chains is None:
        if table not in _BUILT_IN:
            raise UnsupportedRuleError(f'cannot apply "{text}": table {table} does not exist')
        chains = tables[family, table] = {}
        born = sum(bool(chain.hook) for some in tables.values() for chain in some.values())
        for name, priority in _BUILT_IN[table].items():
            born += 1
            chains[name] = Chain(
                name=name, hook=name.lower(), priority=priority, born=born, translates=table == "nat"
            )
    return chains


def call(tables: Tables, tool: str, arguments: tuple[str, ...], text: str) -> None:
    """Parse one iptables or ip6tables command and apply it to ``tables``. Raises UnsupportedRuleError."""
    Call(tables, tool, read_spec(tool, arguments, text), text).run()


def restore(tables: Tables, tool: str, text: str) -> None:
    """Load ``iptables-save`` output, flushing each listed table first. Raises UnsupportedRuleError."""
    loader = Restore(tables, tool)
    for line in text.splitlines():
        loader.load(line)


class Restore:
    """Applies lines of ``iptables-restore`` input to tables. ``table`` applies before the first header."""

    def __init__(self, tables: Tables, tool: str, table: str = "") -> None:
        self._tables = tables
        self._tool = tool
        self._table = table

    def load(self, line: str, number: int = 0) -> None:
        """Apply one line. Raises UnsupportedRuleError if the real tool would reject it."""
        words = line.split()
        if not words or words[0].startswith("#") or words == ["COMMIT"]:
            return
        if line.startswith("*"):
            self._table = words[0][1:]
            self._tables.pop((FAMILIES[self._tool], self._table), None)
            self.chains(line)
        elif line.startswith(":"):
            self._declare(words, line, number)
        else:
            rule = _COUNTERS.sub("", line)
            option = "" if self._table == "filter" else f" -t {self._table}"
            self.run(rule, line if words[0] == "-P" else f"{self._tool}{option} {rule}", number)

    def chains(self, text: str) -> dict[str, Chain]:
        """Return the chains of the current table. Errors quote ``text``."""
        return chains_of(self._tables, FAMILIES[self._tool], self._table, text)

    def run(self, command: str, shown: str, number: int) -> None:
        """Apply a command, which messages quote as ``shown``."""
        self.apply(read_spec(self._tool, _split(command, shown), shown), shown, number)

    def apply(self, spec: Spec, shown: str, number: int) -> None:
        """Apply a parsed command to the current table."""
        if spec.table not in {"filter", self._table}:
            raise UnsupportedRuleError(f'cannot apply "{shown}": the command names another table')
        spec.table = self._table
        Call(self._tables, self._tool, spec, shown, number).run()

    def _declare(self, words: list[str], line: str, number: int) -> None:
        name, policy = words[0][1:], "".join(words[1:2])
        chain = self.chains(line).setdefault(name, Chain(name=name))
        if policy in ("ACCEPT", "DROP") and chain.hook:
            chain.accepts, chain.policy_text, chain.policy_line = policy == "ACCEPT", line, number
        elif policy != "-":
            raise UnsupportedRuleError(
                f'cannot apply "{line}": policy {policy} is not valid for chain {name}'
            )
        if _COUNTERS.sub("", " ".join(words[2:])):
            raise UnsupportedRuleError(f'cannot apply "{line}": the counters are not valid')


def has_plain_quoting(command: str) -> bool:
    """Return whether a shell and ``iptables-restore`` are certain to split a line in the same way."""
    return _PLAIN_WORDS.fullmatch(command) is not None


def _split(command: str, shown: str) -> tuple[str, ...]:
    if has_plain_quoting(command):  # shlex would take most of the time for a large ruleset
        return tuple(quoted or word for quoted, word in _PLAIN_WORD.findall(command))
    try:
        return tuple(shlex.split(command))
    except ValueError:
        raise UnsupportedRuleError(f'cannot parse "{shown}": a quote is not closed') from None
