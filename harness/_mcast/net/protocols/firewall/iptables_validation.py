"""Find the parts of iptables commands and of ``iptables-restore`` input that are not known to load."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from .iptables import FAMILIES, Call, Restore, has_plain_quoting
from .iptables_extensions import TARGETS, flatten
from .iptables_options import Spec, read_spec
from .iptables_usage import is_known_usage
from .placement import placement_doubts
from .rules import Tables

if TYPE_CHECKING:
    from .commands import Command

_CHAIN = r"\w[\w.:+-]{0,27}"
_ADDRESS = r"[\da-fA-F.:]+(?:/(?!0\d)[\da-fA-F.:]+)?"
_ARGUMENTS = {
    **dict.fromkeys(("-A", "-N", "-j", "-g", "-m", "-t"), _CHAIN),
    **dict.fromkeys(("-I", "-D"), rf"{_CHAIN}(?: [1-9]\d*)?"),
    **dict.fromkeys(("-F", "-X", "-Z"), f"(?:{_CHAIN})?"),
    **dict.fromkeys(("-s", "-d"), rf"{_ADDRESS}(?:,{_ADDRESS})*"),
    **dict.fromkeys(("-i", "-o"), r"[!-~]+"),
    **dict.fromkeys(("-f", "-4", "-6"), ""),
    "-R": rf"{_CHAIN} [1-9]\d*",
    "-P": r"\w+ \w+",
    "-p": r"[\w-]+",
    "-c": r"\d{1,18} \d{1,18}",
    "-w": r"(?:[1-9]\d{0,3})?",
}
"""The syntax of the arguments of the options that belong to no extension."""
_RESERVED = frozenset({*TARGETS, "standard"})
_COMMANDS = frozenset({"-A", "-I", "-R", "-D"})
_DECLARATION = re.compile(
    rf":(?P<chain>{_CHAIN})\s+(?P<policy>\S+)(?:\s+\[\d{{1,18}}:\d{{1,18}}\])?\s*", re.ASCII
)
_RULE_LINE = re.compile(r"(?:\[\d{1,18}:\d{1,18}\] | *)-[^\r]{1,1000}")


class IptablesValidator:
    """Applies iptables commands, and records a doubt about each command that it cannot validate."""

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._added_rules: set[str] = set()
        self.doubts: list[str] = []
        self.used_tables: set[tuple[str, str]] = set()

    def run(self, command: Command) -> None:
        """Validate and apply a command. Raises UnsupportedRuleError if it is invalid or unsupported."""
        tool = command.tool.removesuffix("-restore")
        if tool == command.tool and tool in FAMILIES:
            spec = read_spec(tool, command.arguments, str(command))
            self.check(tool, spec, str(command))
            Call(self._tables, tool, spec, str(command)).run()
        elif tool in FAMILIES:
            self.doubts += placement_doubts(self._tables)
            self._restore(tool, command.text)

    def doubt(self, part: str, text: str) -> None:
        """Record that a part of a command or line is not known to be valid."""
        self.doubts.append(f'the model cannot validate "{part}" in "{text}"')

    def check(self, tool: str, spec: Spec, text: str) -> None:
        """Record the first doubt about a command, before the command is applied."""
        self.used_tables.add((FAMILIES[tool], spec.table))
        if spec.command in ("-D", "-R", "-F"):
            self.doubts += placement_doubts(self._tables)
        if spec.problem:
            self.doubts.append(f'{spec.problem} in "{text}"')
        elif parts := [*_unknown_options(tool, spec), *self._unknown_operations(tool, spec)]:
            self.doubt(parts[0], text)

    def _unknown_operations(self, tool: str, spec: Spec) -> Iterator[str]:
        chain = self._tables.get((FAMILIES[tool], spec.table), {}).get(spec.chain)
        options = sorted(
            option for option in spec.general if option.name not in {*_COMMANDS, "-m", "-t", "-w"}
        )
        # iptables deletes only a rule with the same extensions, whereas the evaluator compares conditions.
        rule = repr((tool, spec.table, spec.chain, options, spec.extensions))
        match spec.command:
            case "-D" if spec.has_rule if spec.number else rule not in self._added_rules:
                yield "-D"
            case "-R" if max(len(spec.sources), len(spec.destinations)) > 1:
                yield "-R"
            case "-A" | "-I" | "-R":
                self._added_rules.add(rule)
            case "-N" if spec.chain in _RESERVED:
                yield spec.chain
            case "-X" | "-Z" if spec.chain and (chain is None or (chain.hook and spec.command == "-X")):
                yield spec.chain
            case "-P" if (spec.table, spec.policy) == ("nat", "DROP"):
                yield spec.policy

    def _restore(self, tool: str, text: str) -> None:
        loader, table = _Restore(self._tables, tool, self), ""
        for line in text.split("\n"):
            if not line or line.startswith("#"):
                continue
            if not table:
                table = line[1:].rstrip(" ")
                is_valid = (
                    line.startswith("*") and table.isalpha() and (FAMILIES[tool], table) not in loader.listed
                )
                loader.listed.add((FAMILIES[tool], table))
            elif line == "COMMIT":
                table, is_valid = "", True
            elif match := _DECLARATION.fullmatch(line):
                chain = loader.chains(line).get(match["chain"])
                is_new = match["chain"] not in _RESERVED if chain is None else bool(chain.hook)
                is_valid = is_new and (table, match["policy"]) != ("nat", "DROP")
            else:
                is_valid = bool(_RULE_LINE.fullmatch(line)) and has_plain_quoting(line)
            if not is_valid:
                self.doubts.append(f'the model cannot validate the line "{line}"')
            loader.load(line)
        self.used_tables |= loader.listed
        if table:
            self.doubts.append(f"COMMIT is missing after the table {table}")


class _Restore(Restore):
    def __init__(self, tables: Tables, tool: str, validator: IptablesValidator) -> None:
        super().__init__(tables, tool)
        self._validator = validator
        self.listed: set[tuple[str, str]] = set()

    def apply(self, spec: Spec, shown: str, number: int) -> None:
        """Validate a command, and apply it to the current table."""
        for option in spec.general:
            if option.name in ("-t", "-w", "-c"):
                self._validator.doubt(option.name, shown)
        spec.table = self._table
        self._validator.check(self._tool, spec, shown)
        super().apply(spec, shown, number)


def _unknown_options(tool: str, spec: Spec) -> Iterator[str]:
    """Yield the options of a command that are not known to be valid."""
    yield from spec.ambiguous
    names = [option.name for option in spec.general]
    for option in spec.general:
        pattern = _ARGUMENTS.get(option.name)
        is_repeated = option.name != "-m" and names.count(option.name) > 1
        if pattern is None or is_repeated or not re.fullmatch(pattern, " ".join(option.values), re.ASCII):
            yield " ".join((option.name, *option.values))
    is_negated = any(option.negated for option in spec.general if option.name in ("-s", "-d"))
    if is_negated and max(len(spec.sources), len(spec.destinations)) > 1:
        yield "!"
    if "-c" in names and spec.command not in ("-A", "-I"):
        yield "-c"
    for extension in spec.extensions:
        if extension.name == spec.target and spec.action is None:
            continue
        is_early = extension.name == "multiport" and extension.protocol is None
        is_misplaced = extension.name == "rpfilter" and spec.table not in ("raw", "mangle")
        if is_early or is_misplaced or not is_known_usage(extension, 6 if tool == "ip6tables" else 4):
            yield " ".join((extension.name, *flatten(extension.options)))
