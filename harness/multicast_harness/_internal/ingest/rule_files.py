"""Extract the text that nft or iptables-restore would read from a file that contains firewall rules."""

from __future__ import annotations

from ..site.firewall import IP_TOOLS
from ..site.rule_files import RuleFile
from .file_parser import InputFile
from .outputs.base.text import parse_prompt


def rule_files(file: InputFile) -> list[RuleFile]:
    """Return the rule sets in a file.

    A file that a tool can load is returned whole, so that no reading of our parsers can hide an error.
    A terminal session or the output of ``iptables -S`` is not such a file, and is taken from the parsers.
    """
    listings = [rules for rules in file.evidence.rules if rules.tool in IP_TOOLS]
    if loading_tool(file):
        numbers = tuple(range(1, len(file.lines) + 1))
        return [RuleFile(tool=listings[0].tool, lines=file.lines, numbers=numbers)]
    return [RuleFile(tool=rules.tool, lines=rules.lines, numbers=rules.numbers) for rules in listings]


def loading_tool(file: InputFile) -> str:
    """Return the tool that can load a whole file, or an empty string if there is none."""
    tools = [rules.tool for rules in file.evidence.rules if rules.tool in IP_TOOLS]
    return tools[0] if len(set(tools)) == 1 and _is_loadable(file, tools[0]) else ""


def _is_loadable(file: InputFile, tool: str) -> bool:
    if file.evidence.neighbours or any(found.platform.marks for found in file.configurations):
        return False
    others = (text for number, text in enumerate(file.lines, 1) if number not in file.output_lines)
    if any(parse_prompt(text) for text in others if not text.startswith("#")):
        return False
    return tool == "nft" or any(text.startswith("*") for text in file.lines)
