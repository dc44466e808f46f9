"""Write the commands that load the firewall of a node in a lab, and that remove it.

Each command replaces whole tables in one transaction. Other tables and tracked connections are not affected.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.linux_commands import LinuxCommand, find_rejection
from _mcast.net.addresses import parse_network
from _mcast.net.protocols.firewall.iptables import FAMILIES
from _mcast.secrets import has_hidden_payload, redact_rules
from _mcast_site.model.firewall import ListedRule, Table
from _mcast_site.model.lab_rules import rewrite_for_lab
from ..configs.linux.compiled_rules import CHAINS, FILTER_TABLE, TOOLS, CompiledFirewall
from .files import NFT

_NFT = LinuxCommand(("nft", "-f", "-"))
_IPSET = LinuxCommand(("ipset", "-exist", "restore"))
_SET_NAME = re.compile(r"[\w.:-]{1,31}", re.ASCII)
_MATCH_SET = re.compile(r"--match-set (\S+)")
_STRING = re.compile(r'"[^"]*"')
_TEMPORARY_SET = "mcast-new"


@dataclass(frozen=True, slots=True, kw_only=True)
class LabRules:
    """The commands that load a firewall, the objects that they create, and the rules that they omit."""

    commands: tuple[LinuxCommand, ...]
    tables: tuple[tuple[str, str, str], ...]
    """The program, the family and the name of each table."""
    sets: tuple[str, ...]
    omissions: tuple[Assumption, ...]

    def removal(self, new: LabRules) -> tuple[LinuxCommand, ...]:
        """Return the commands that delete the tables and sets that ``new`` does not replace."""
        kept = {_identity(table) for table in new.tables}
        scripts: dict[str, list[str]] = {}
        for program, family, name in (table for table in self.tables if _identity(table) not in kept):
            if program == NFT:
                scripts.setdefault(program, []).extend(_deletion(family, name))
            else:
                start = FILTER_TABLE if name == "filter" else (f"*{name}",)
                scripts.setdefault(program, []).extend((*start, "COMMIT"))
        commands = [_command(program, lines) for program, lines in scripts.items()]
        commands += (LinuxCommand(("ipset", "destroy", name)) for name in self.sets if name not in new.sets)
        return tuple(commands)


def _identity(table: tuple[str, str, str]) -> tuple[bool, str, str]:
    """Return a value that is equal for a table of iptables-nft and for the same table of nft."""
    return "-legacy" in table[0], table[1], table[2]


def _deletion(family: str, name: str) -> tuple[str, str]:
    return f"add table {family} {name}", f"delete table {family} {name}"


def _command(program: str, lines: Iterable[str]) -> LinuxCommand:
    loader = {NFT: _NFT, "ipset": _IPSET}.get(program) or LinuxCommand((program,))
    return replace(loader, input="".join(f"{line}\n" for line in lines))


def _rejection(program: str, lines: Iterable[str]) -> str:
    return find_rejection(_command(program, lines))


def _join_continued_lines(rules: Iterable[ListedRule]) -> list[ListedRule]:
    """Join each line that ends with a backslash to the next, so that a statement is rewritten as a whole."""
    joined: list[ListedRule] = []
    for rule in rules:
        if joined and joined[-1].text.endswith("\\") and "#" not in _STRING.sub("", joined[-1].text):
            joined[-1] = replace(joined[-1], text=f"{joined[-1].text[:-1].rstrip()} {rule.text.lstrip()}")
        else:
            joined.append(rule)
    return joined


def lab_rules(
    compiled: Mapping[str, CompiledFirewall], tables: Sequence[Table], ipsets: Mapping[str, Sequence[str]]
) -> LabRules:
    """Return the commands for the rules of some front ends, for further tables and for their IP sets."""
    writer = _Writer()
    for name, entries in ipsets.items():
        writer.add_set(
            name, entries, is_ipv6=any(name in table.text and table.tool == "ip6tables" for table in tables)
        )
    keys = {table.key for table in tables if table.tool != NFT and not table.is_legacy}
    for table in (table for table in tables if table.tool != NFT):
        is_second = table.is_legacy and table.key in keys
        writer.add_table(f"{table.tool}-legacy-restore" if is_second else f"{table.tool}-restore", table)
    for name, firewall in compiled.items():
        writer.add_compiled(name, firewall)
    for table in (table for table in tables if table.tool == NFT):
        writer.add_table(NFT, table)
    return writer.finish()


class _Writer:
    def __init__(self) -> None:
        self._tables: dict[tuple[str, str, str], list[str]] = {}
        self._sets: dict[str, list[str]] = {}
        self._omissions: list[Assumption] = []

    def _omit(self, file: str, line: int, reason: str, subject: str = "") -> None:
        reason = f"the lab does not have this rule, because {reason}"
        omission = AssumptionCode.STATE_NOT_RESTORED.assumption(file=file, line=line, reason=reason)
        self._omissions.append(omission.with_parameters(subject=subject) if subject else omission)

    def add_set(self, name: str, entries: Sequence[str], *, is_ipv6: bool) -> None:
        """Add a set of addresses. Other sets are omitted, together with the rules that use them."""
        additions = []
        for entry in entries:
            address, _, option = entry.partition(" ")
            network = parse_network(address)
            if network is None:
                return
            additions.append(f"add {_TEMPORARY_SET} {network} {option}".rstrip())
        if _SET_NAME.fullmatch(name):
            kind = f"hash:net family {'inet6' if is_ipv6 else 'inet'}"
            creation = [f"create {name} {kind}", f"create {_TEMPORARY_SET} {kind}"]
            self._sets[name] = [
                *creation,
                *additions,
                f"swap {_TEMPORARY_SET} {name}",
                f"destroy {_TEMPORARY_SET}",
            ]

    def add_table(self, program: str, table: Table) -> None:
        """Add a table from a file or a listing, without the rules that are unsafe or incomplete."""
        family, name = table.key
        lines = []
        for rule in _join_continued_lines(table.rules):
            # The commands become part of a scenario, which must not contain free text.
            is_remark = rule.text.lstrip().startswith("#")
            text = "" if is_remark else redact_rules(rewrite_for_lab(program, rule.text))
            if has_hidden_payload(text):
                self._omit(table.source, rule.line, "its payload pattern may be a secret", subject="payload")
            elif set(_MATCH_SET.findall(text)) - self._sets.keys():
                self._omit(table.source, rule.line, "the members of its IP set are unknown")
            elif re.search(r"\bxt (?:match|target) ", text) or rule.text.startswith("# unsupported"):
                self._omit(table.source, rule.line, "a part of it is not recorded")
            elif problem := _rejection(program, [text]):
                self._omit(table.source, rule.line, problem)
            else:
                lines.append(text)
        if program == NFT and any(key[0] != NFT and key[1:] == table.key for key in self._tables):
            # iptables-nft owns the table of this name.
            pattern = re.compile(rf"^(\s*(?:table|\w+ \w+) (?:{family} )?){re.escape(name)}\b")
            name = f"{name}_nft"
            lines = [pattern.sub(rf"\g<1>{name}", line) for line in lines]
        self._tables.setdefault((program, family, name), []).extend(lines)

    def add_compiled(self, name: str, firewall: CompiledFirewall) -> None:
        """Add the rules of a front end in their own chains, which return the packets that they accept."""
        for version, tool in TOOLS.items():
            declarations, lines = [], []
            for direction in ("in", "out"):
                chain = f"{name}-{direction}"
                declarations.append(f":{chain} -")
                lines.append(f"-I {CHAINS[direction]} -j {chain}")
                for rule in (rule for rule in firewall.rules[version] if rule.direction == direction):
                    text = re.sub(r"-j ACCEPT$", "-j RETURN", rule.text(chain=chain))
                    is_known = rule.is_known and rule.accepts is not None
                    if (
                        problem := _rejection(f"{tool}-restore", [text])
                        if is_known
                        else "its effect is unknown"
                    ):
                        origin = next((line for line in rule.origins if line.file), None)
                        self._omit(origin.file if origin else name, origin.line if origin else 0, problem)
                    else:
                        lines.append(text)
            key = f"{tool}-restore", FAMILIES[tool], "filter"
            table = self._tables.setdefault(key, [*FILTER_TABLE, "COMMIT"])
            table[1:1] = declarations
            table[table.index("COMMIT") : table.index("COMMIT")] = lines

    def finish(self) -> LabRules:
        scripts = {"ipset": [line for lines in self._sets.values() for line in lines]}
        for (program, family, name), lines in self._tables.items():
            scripts.setdefault(program, []).extend(
                (*_deletion(family, name), *lines) if program == NFT else lines
            )
        commands = []
        for program, lines in scripts.items():
            if problem := _rejection(program, lines):
                self._omit(program, 0, problem)
            elif lines:
                commands.append(_command(program, lines))
        return LabRules(
            commands=tuple(commands),
            tables=tuple(self._tables),
            sets=tuple(self._sets),
            omissions=tuple(dict.fromkeys(self._omissions)),
        )
