"""Expansion of interface templates and range macros in Cisco-style configurations.

The templates are IOS interface templates, NX-OS port profiles and EOS interface profiles. A template can
inherit from another template, and the settings of an interface take precedence over those that it inherits.
NX-OS applies a port profile only if the profile has ``state enabled``.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import LineCoverage
from ..base.line_rules import Impact
from ..base.notes import CodedNote, NoteCode
from .blocks import parse_statement, walk_statements
from .clauses import Statement, record

_DEFINITION = re.compile(r"(?:template|port-profile(?: type \S+)?|interface profile) (\S+)")
_REFERENCE = re.compile(r"(?:source template|inherit port-profile|profile) (\S+)")
_PROFILE_SETTINGS = ("state", "max-ports", "description")
"""The commands that configure an NX-OS port profile itself, and that ports do not inherit."""


@dataclass(slots=True, kw_only=True)
class _Templates:
    """The templates of one configuration."""

    coverage: LineCoverage
    blocks: dict[str, list[Statement]] = field(default_factory=dict)
    """The blocks that define each template."""
    inherited: dict[str, list[Statement]] = field(default_factory=dict)
    """The commands that an interface inherits from each template that is in use."""

    def resolve(self, commands: Sequence[Statement]) -> list[Statement]:
        """Return the commands of a block, preceded by the commands that the block inherits."""
        references: dict[str, Statement] = {}
        for command in commands:
            if (reference := _REFERENCE.fullmatch(" ".join(command.words))) is None:
                continue
            name = reference[1]
            if command.is_no:
                references.pop(name, None)
            else:
                references[name] = command
            if command.is_no or name in self.blocks:
                self.coverage.mark_used(command.line)
            else:
                self.coverage.mark_not_understood(command.line, CodedNote(NoteCode.UNDEFINED, name))
        found = [command for name in references for command in self._commands(name)]
        return [*found, *commands]

    def _commands(self, name: str) -> list[Statement]:
        if name in self.inherited or name not in self.blocks:
            return self.inherited.get(name, [])
        self.inherited[name] = []  # ends the recursion if a template inherits from itself
        commands: list[Statement] = []
        is_enabled = not self.blocks[name][0].begins("port-profile")
        for block in self.blocks[name]:
            self.coverage.mark_used(block.line)
            for child in block.children:
                if block.begins("port-profile") and child.words[0] in _PROFILE_SETTINGS:
                    is_enabled = not child.is_no if child.begins("state") else is_enabled
                    self.coverage.mark_used(child.line)
                elif child.begins("command") and child.rest:  # EOS
                    commands.append(parse_statement(Line(number=child.line.number, text=child.rest)))
                else:
                    commands.append(child)
        for command in walk_statements(commands):
            self.coverage.clear_clauses(command.line)
            if not is_enabled:
                self.coverage.assess(command.line, Impact.NONE, "the port profile is not enabled")
        if is_enabled:
            # The commands are recorded as those of an interface range, so that the same rules apply to them.
            header = Statement(line=self.blocks[name][0].line, words=("interface", "range", name))
            self.coverage.clear_clauses(header.line)
            record(self.coverage, [replace(header, children=commands)])
            self.inherited[name] = self.resolve(commands)
        return self.inherited[name]


def expand_templates(found: Sequence[Statement], coverage: LineCoverage) -> list[Statement]:
    """Return the top-level statements with the templates copied into the interfaces that inherit them.

    An inherited statement keeps the line of its template. The definitions of the templates are omitted.
    """
    templates = _Templates(coverage=coverage)
    others: list[Statement] = []
    for statement in found:
        definition = _DEFINITION.fullmatch(" ".join(statement.words))
        if definition is None or statement.is_no or statement.is_default:
            others.append(statement)
        else:
            templates.blocks.setdefault(definition[1], []).append(statement)
    expanded = [
        replace(statement, children=templates.resolve(statement.children))
        if statement.begins("interface")
        else statement
        for statement in _expand_macros(others, coverage)
    ]
    for name, blocks in templates.blocks.items():
        # IOS can also apply a template dynamically, so ``classify`` searches for other references to it.
        if name not in templates.inherited and not blocks[0].begins("template"):
            for statement in walk_statements(blocks):
                coverage.clear_clauses(statement.line)
                coverage.assess(statement.line, Impact.NONE, "no interface uses this profile")
    return expanded


def _expand_macros(found: Sequence[Statement], coverage: LineCoverage) -> list[Statement]:
    """Replace the name in ``interface range macro NAME`` with the ports from ``define interface-range``."""
    macros: dict[str, list[str]] = {}
    expanded: list[Statement] = []
    for statement in found:
        match statement.words:
            case ("define", "interface-range", name, *ports):
                macros[name] = ports
                coverage.mark_used(statement.line)
            case ("interface", "range", "macro", name) if macros.get(name):
                text = " ".join(("interface", "range", *macros[name]))
                header = parse_statement(Line(number=statement.line.number, text=text))
                expanded.append(replace(header, children=statement.children))
            case ("interface", "range", "macro", name):
                for command in walk_statements([statement]):
                    coverage.mark_not_understood(command.line, CodedNote(NoteCode.UNDEFINED, name))
            case _:
                expanded.append(statement)
    return expanded
