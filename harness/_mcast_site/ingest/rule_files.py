"""Extract the text that nft or iptables-restore would read from a file that contains firewall rules."""

import re
from codecs import BOM_UTF8
from collections.abc import Iterator

from _mcast.config.rule_files import RuleFile
from _mcast.net.protocols.firewall.conditions import Field, NameCondition, simple_conditions
from _mcast.net.protocols.firewall.rules import FirewallRule
from ..model.firewall import IP_TOOLS, ListedRule, Listing
from ..model.scripts.shell_lines import is_shell_script
from .file_parser import InputFile
from .outputs.base.text import parse_prompt

_INDEX_SELECTORS = {"iif": Field.IN_INTERFACE, "oif": Field.OUT_INTERFACE}
_EXPANSION = re.compile(r"[$`]")
_RESTORE_ERRORS = {
    "a line that contains only blanks": r"^[ \t]+$",
    "an indented header or comment": r"^[ \t]+[*:#]",
    "blanks around COMMIT": r"^[ \t]+COMMIT|^COMMIT[ \t]",
    "no newline after COMMIT": r"^COMMIT\Z",  # Only the legacy variant rejects this.
    "a rule after COMMIT": r"^COMMIT\n(?:#.*\n|\n)*-",
}
"""The patterns for the layouts that iptables-restore rejects, but that the parsers tolerate."""


def rule_files(file: InputFile) -> list[RuleFile]:
    """Return the rule sets in a file.

    A file that a tool can load is returned whole, so that no reading of our parsers can hide an error.
    A terminal session, a shell script or the output of ``iptables -S`` is not such a file, and is taken from
    the parsers. A rule set is omitted if the shell replaces a part of it.
    """
    listings = [rules for rules in file.evidence.rules if rules.tool in IP_TOOLS]
    if _is_script(file):
        listings = [rules for rules in listings if not _EXPANSION.search("".join(rules.lines))]
    elif loading_tool(file):
        numbers = tuple(range(1, len(file.lines) + 1))
        return [RuleFile(tool=listings[0].tool, lines=file.lines, numbers=numbers)]
    return [RuleFile(tool=rules.tool, lines=rules.lines, numbers=rules.numbers) for rules in listings]


def loading_tool(file: InputFile) -> str:
    """Return the tool that can load a whole file or its here-document. Return "" if there is none."""
    tools = [rules.tool for rules in file.evidence.rules if rules.tool in IP_TOOLS]
    return tools[0] if len(set(tools)) == 1 and _is_loadable(file, tools[0]) else ""


def layout_errors(file: InputFile) -> dict[str, int]:
    """Return the errors in the bytes of a loadable file that its parsed lines hide, each with its line."""
    tool = loading_tool(file)
    is_output = file.member.command and not file.member.path
    if not tool or is_output or _is_script(file):
        return {}
    errors = {}
    with file.member.open() as stream:
        if stream.read(len(BOM_UTF8)) == BOM_UTF8:
            errors["a byte order mark"] = 1
    if tool != "nft":
        text = file.member.text()
        for error, pattern in _RESTORE_ERRORS.items():
            if match := re.search(pattern, text, re.MULTILINE):
                errors[error] = text.count("\n", 0, match.end()) + 1
    return errors


def indexed_interfaces(file: InputFile) -> dict[str, int]:
    """Return the interfaces in nft's ``iif`` and ``oif`` rules, each with a line."""
    lines: dict[str, int] = {}
    for rules in file.evidence.rules:
        if rules.tool != "nft":
            continue
        listed = (
            ListedRule(text=text, line=line) for text, line in zip(rules.lines, rules.numbers, strict=True)
        )
        for table in Listing(tool="nft", rules=tuple(listed)).tables:
            for rule in table.parsed_rules():
                for name in _indexed_names(rule):
                    lines.setdefault(name, table.rules[rule.line - 1].line)
    return lines


def _indexed_names(rule: FirewallRule) -> Iterator[str]:
    fields = {_INDEX_SELECTORS.get(word) for word in rule.text.split()}
    for condition in simple_conditions(rule.conditions):
        if isinstance(condition, NameCondition) and condition.field in fields:
            yield from condition.names


def _is_script(file: InputFile) -> bool:
    return bool(file.lines) and is_shell_script(file.lines[0])


def _is_loadable(file: InputFile, tool: str) -> bool:
    if file.evidence.neighbours or any(found.platform.marks for found in file.configurations):
        return False
    others = (text for number, text in enumerate(file.lines, 1) if number not in file.output_lines)
    if any(parse_prompt(text) for text in others if not text.startswith("#")):
        return False
    return tool == "nft" or any(text.startswith("*") for text in file.lines)
