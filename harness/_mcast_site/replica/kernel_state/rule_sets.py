"""Converts the firewall listings of a host to documents that ipset, iptables-restore and nft can load."""

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.linux_commands import LinuxCommand, command, find_rejection
from _mcast.config.rule_files import count_open_braces
from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast.secrets import HIDDEN, redact_rules
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.outputs.firewall.iptables_listing import (
    HIDDEN_INTERFACE,
    convert_listing,
    without_padding,
)
from _mcast_site.model.firewall import block_range, disable_rule, parse_rule_lines
from _mcast_site.model.lab_rules import rewrite_for_lab
from .model import HostState, RestoreStep

_Chain = tuple[str, str, str]
"""The family, the table and the name of a chain."""

_XTABLES_COMMAND = re.compile(
    r"(?P<tool>(?:ip6?|eb)tables(?:-nft|-legacy)?)(?:(?P<save>-save)| (?:-t (?P<table>\w+) )?-[nvx]*L)"
)
_MAX_QUOTE = 300
_CONTINUATION_INDENTS = ("\t\t\t ", " " * 20)
"""The indentation of the further lines in a list of set elements, with tabs and with spaces."""
_FREE_TEXT = re.compile(
    rf'(?: -m comment --|\s)comment "{HIDDEN}"(?: \d+\b)?|(?: prefix| --(?:nf|u)?log-prefix) +"{HIDDEN}"'
)
"""Matches a hidden comment or log prefix. Older archives hide the option after "comment" in an IP set."""
_UNLISTED = rf"\bxt (?:match|target|watcher) \S+ ?|-m other .* (?=-[jg] )|{HIDDEN_INTERFACE} |-m other "
"""Matches an iptables extension that nft cannot print, or that cannot be converted from ``iptables -L``."""
_STATEFUL = re.compile(
    r"-m (?:recent|quota|connlimit|connbytes|time|cgroup)\b|\bct (?:count|bytes|packets)\b"
    r"|\bmeta (?:time|day|hour|cgroup)\b|\bsocket cgroupv2\b"
)
_ERROR_LINE = re.compile(r"(?m)^\S*:(\d+):\d+-\d+: Error: (.*)|\bline:? (\d+)\b")
_MISSING_EXTENSION = re.compile(r"(?:Extension |Couldn't load (?:match|target) [`'\"])([\w-]+)")
_UNCOMMON_EXTENSION = re.compile(
    r" -m (?!(?:udp|tcp|icmp6?|conntrack|state|multiport) )| -j (?!REJECT|[DS]NAT)\S+ --"
)
_DEVICES = re.compile(r'\bdevices? (?:= \{([^}]*)\}|("[^"]*"|\S+))')


@dataclass(slots=True, kw_only=True)
class _RuleSet:
    """The lines of a listing while they are edited, and the assumptions that the edits cause."""

    step: RestoreStep
    lines: list[str]
    assumptions: list[Assumption] = field(default_factory=list)

    def note(self, index: int, reason: str) -> None:
        text = self.lines[index].strip()[:_MAX_QUOTE]
        self.assumptions.append(
            AssumptionCode.STATE_NOT_RESTORED.assumption(
                file=self.step.file, line=index + 1, text=text, reason=reason
            )
        )

    def blank(self, indexes: Iterable[int]) -> None:
        for index in indexes:
            self.lines[index] = ""

    def remove(self, index: int, reason: str) -> None:
        """Remove a rule, or the whole table, chain or set that a line starts or belongs to."""
        self.note(index, f"not restored, because {reason}")
        text = self.lines[index]
        if rule_tool(self.step) == "nft":
            self.blank(self._nft_block(index))
        elif text.startswith("*"):
            self.blank(self._xtables_table(index))
        elif text.startswith("create "):
            self.blank(self._ipset_lines(index))
        else:
            self.lines[index] = disable_rule(text)

    def _nft_block(self, index: int) -> range:
        """Return the indexes of the statement or block at a line of an nftables listing."""
        # The elements of a set can span lines, so the block starts where the list starts.
        start = index
        while start > 0 and self.lines[start].startswith(_CONTINUATION_INDENTS):
            start -= 1
        return block_range(self.lines, start)

    def _xtables_table(self, header_index: int) -> range:
        """Return the indexes of a table of iptables, from its header to its COMMIT."""
        if "COMMIT" not in self.lines[header_index:]:
            return range(header_index, len(self.lines))
        return range(header_index, self.lines.index("COMMIT", header_index) + 1)

    def _ipset_lines(self, index: int) -> list[int]:
        """Return the indexes of all lines of an IP set, which have its name as their second word."""
        set_names = [line.split()[1:2] for line in self.lines]  # The slice is empty for a blank line.
        return [line_index for line_index, name in enumerate(set_names) if name == set_names[index]]


def rule_tool(step: RestoreStep) -> str:
    """Return the program that changes the rules that a step loads."""
    return step.command.argv[0].removesuffix("-restore")


def without_free_text(line: str) -> str:
    """Return a line of a listing without its comments and log prefixes, which can contain secrets."""
    text = re.sub(r"(?<=\{) # .*| # handle \d+$|^\s*#.*", "", line.rstrip())
    return _FREE_TEXT.sub("", redact_rules(text))


def read_rule_sets(host: str, members: Sequence[Member]) -> HostState:
    """Return the steps that load a host's IP sets and rules. Listings that have no effect are skipped."""
    ipsets = _read_first(members, r"ipset save", command("ipset", "-exist", "restore"))
    nft = _read_first(members, r"nft(?: -a)? list ruleset", command("nft", "-f", "-"))
    xtables = _read_xtables(members, nft)
    unlisted = _unlisted_conditions(ipsets)
    # The listings are parsed first, so that they include the rules that are not restored.
    listings = {}
    for rule_set in (*xtables, *nft):
        listings[rule_set.step.file] = parse_rule_lines(rule_tool(rule_set.step), rule_set.lines)
    steps = []
    documents = {}
    assumptions = []
    for rule_set in (*ipsets, *xtables, *nft):
        _remove_unusable(rule_set, unlisted)
        assumptions += rule_set.assumptions
        if _has_effect(rule_set):
            steps.append(rule_set.step)
            documents[rule_set.step.document] = "\n".join(rule_set.lines).rstrip("\n") + "\n"
    return HostState(
        name=host, steps=tuple(steps), documents=documents, assumptions=tuple(assumptions), listings=listings
    )


def _unlisted_conditions(ipsets: Sequence[_RuleSet]) -> re.Pattern[str]:
    """Return the pattern of the conditions that are not recorded, including tests of unknown IP sets."""
    names = []
    for listing in ipsets:
        names += [line.split()[1] for line in listing.lines if line.startswith("create ")]
    known_sets = "|".join(map(re.escape, names))
    return re.compile(rf"{_UNLISTED}|-m set (?:! )?--match-set (?!(?:{known_sets}) )\S+ \S+ ?")


def _read_first(members: Sequence[Member], pattern: str, loader: LinuxCommand) -> list[_RuleSet]:
    """Return the rule set of the first command that matches a pattern, or an empty list."""
    for member in members:
        if re.fullmatch(pattern, member.command):
            return [_read(member, loader, loader.argv[0], member.lines())]
    return []


def _read(member: Member, loader: LinuxCommand, document: str, lines: Iterable[str]) -> _RuleSet:
    """Return the lines of a listing without free text, in the form that the ``loader`` reads in a lab."""
    program = loader.argv[0]
    lab_lines = [rewrite_for_lab(program, without_free_text(line)) for line in lines]
    step = RestoreStep(command=loader, document=document, file=member.name)
    return _RuleSet(step=step, lines=lab_lines)


def _read_xtables(members: Sequence[Member], nft: Sequence[_RuleSet]) -> list[_RuleSet]:
    """Read the listings of iptables and ebtables, and remove their chains from the nftables listing."""
    nft_chains: set[_Chain] = set()
    for listing in nft:
        nft_chains |= _chains_in("nft", listing)
    calls = []
    for member in members:
        call = _XTABLES_COMMAND.match(member.command)
        if call is not None:
            calls.append((member, call))
    saved_tools = {call["tool"] for _, call in calls if call["save"]}
    rule_sets: dict[str, _RuleSet] = {}
    for member, call in calls:
        tool = call["tool"]
        if call["save"]:
            rule_sets.setdefault(tool, _read_saved(member, tool, nft, nft_chains))
        elif tool not in saved_tools:  # The output of -L is less exact.
            table = call["table"] or "filter"
            rule_sets |= _read_converted(member, tool, table, nft_chains)
    return list(rule_sets.values())


def _chains_in(tool: str, rule_set: _RuleSet) -> set[_Chain]:
    return {rule.place for rule in parse_rule_lines(tool, rule_set.lines)}


def _tables_of(chains: Iterable[_Chain]) -> set[tuple[str, str]]:
    return {(family, table) for family, table, _ in chains}


def _read_saved(member: Member, tool: str, nft: Sequence[_RuleSet], nft_chains: set[_Chain]) -> _RuleSet:
    """Read the output of iptables-save, and remove its chains from the ``nft`` listing if that has them."""
    lines = [without_padding(line) for line in member.lines()]
    rule_set = _read(member, command(f"{tool}-restore"), tool, lines)
    chains = _chains_in(tool, rule_set)
    names_back_end = "-" in tool  # The tool is, for example, iptables-nft or iptables-legacy.
    shares_tables = bool(_tables_of(chains) & _tables_of(nft_chains))
    shares_chains = bool(chains & nft_chains)
    if shares_tables and not shares_chains and not names_back_end:
        # The host's default is the legacy back end, and nftables has a table of the same name.
        rule_set.step = replace(rule_set.step, command=command(f"{tool}-legacy-restore"))
    elif "-legacy" not in tool:
        for listing in nft:
            _remove_chains(listing, chains)
    return rule_set


def _read_converted(member: Member, tool: str, table: str, nft_chains: set[_Chain]) -> dict[str, _RuleSet]:
    """Convert the output of ``iptables -L``, unless nft has listed the table, which it does more exactly.

    A chain is listed after the rules that jump to it, so a first document declares the chains.
    """
    source = [Line(number=number, text=text) for number, text in enumerate(member.lines(), 1)]
    header = f"*{table}"
    lines, declarations = _to_restore_syntax(source, header)
    is_listed_by_nft = any(rule.place in nft_chains for rule in parse_rule_lines(tool, lines))
    if is_listed_by_nft:
        return {}
    name = f"{tool} {table}"
    rules = _read(member, command(f"{tool}-restore", "--noflush"), name, lines)
    has_rules = any(line.text.startswith("-") or line.text.endswith("policy: DROP") for line in source)
    is_only_in_ebtables = tool.startswith("ebtables") and ("bridge", table) not in _tables_of(nft_chains)
    if has_rules and is_only_in_ebtables:
        rules.remove(0, "only the output of ebtables-save can be loaded")
    if not declarations:
        return {name: rules}
    chains = _read(member, command(f"{tool}-restore"), f"{name} chains", [header, *declarations, "COMMIT"])
    return {chains.step.document: chains, name: rules}


def _to_restore_syntax(source: list[Line], header: str) -> tuple[list[str], list[str]]:
    """Return the lines with which iptables-restore loads a listing's rules, and its chain declarations."""
    blank_lines = [""] * len(source)
    lines = [header, *blank_lines, "COMMIT"]
    declarations = []
    converted_rules = convert_listing(source)
    for rule in converted_rules:
        if rule.text.startswith("-N "):
            chain = rule.text.removeprefix("-N ")
            declarations.append(f":{chain} - [0:0]")
        elif rule.text != "#":
            # Each rule keeps its line number, except on the first line, which the header needs.
            index = max(rule.line.number - 1, 1)
            lines[index] = rule.text
    return lines, declarations


def _remove_chains(listing: _RuleSet, chains: Collection[_Chain]) -> None:
    """Blank some chains in an nftables listing."""
    family_and_table: list[str] = []
    for index, line in enumerate(listing.lines):
        words = line.split()
        if not words:
            continue
        keyword, *arguments = words
        if keyword == "table":  # The line is "table FAMILY NAME {".
            family_and_table = arguments[:2]
        elif keyword == "chain":  # The line is "chain NAME {".
            chain = (*family_and_table, *arguments[:1])
            if chain in chains:
                listing.blank(block_range(listing.lines, index))


def _remove_unusable(rule_set: _RuleSet, unlisted: re.Pattern[str]) -> None:
    """Remove the unsafe and incomplete rules. ``unlisted`` matches the conditions that are not recorded."""
    # The lines are checked one by one only if the whole rule set is unsafe.
    is_safe = not _rejection(rule_set.step, "\n".join(rule_set.lines))
    passing = _incomplete_passing_rules(rule_set, unlisted)
    for index, line in enumerate(rule_set.lines):
        if HIDDEN in line:
            rule_set.remove(index, "a part of the rule is hidden")
        elif index in passing:
            # Without the rule, the replica could drop packets that the host accepts, and show a false cause.
            rule_set.note(index, "a condition of the rule is not recorded, and is assumed to match")
            rule_set.lines[index] = unlisted.sub("", line)
        elif unlisted.search(line):
            rule_set.remove(index, "a part of the rule is not recorded; run mcast collect on the host")
        elif not is_safe and (reason := _rejection(rule_set.step, line)):
            rule_set.remove(index, reason)
        elif _STATEFUL.search(line):
            rule_set.note(index, "the rule depends on earlier traffic, the time or a control group")
    if reason := _rejection(rule_set.step, "\n".join(rule_set.lines)):
        rule_set.note(0, f"the rule set is not restored, because {reason}")
        rule_set.lines.clear()


def _incomplete_passing_rules(rule_set: _RuleSet, unlisted: re.Pattern[str]) -> set[int]:
    """Return the line indexes of the rules that accept or return, and that have an unrecorded condition."""
    shortened = [unlisted.sub("", line) for line in rule_set.lines]
    indexes = set()
    for rule in parse_rule_lines(rule_tool(rule_set.step), shortened):
        index = rule.line - 1
        is_incomplete = unlisted.search(rule_set.lines[index])
        if is_incomplete and rule.parsed[-1].action in {RuleAction.ACCEPT, RuleAction.RETURN}:
            indexes.add(index)
    return indexes


def _rejection(step: RestoreStep, text: str) -> str:
    """Return the reason why a step must not load a text in a lab, or an empty string."""
    return find_rejection(replace(step.command, input=text))


def _has_effect(rule_set: _RuleSet) -> bool:
    """Return whether a rule set has any rule or drop policy, or defines sets or chains for other rules."""
    tool = rule_tool(rule_set.step)
    only_declares_chains = rule_set.step.document.endswith(" chains")
    if tool == "ipset" or only_declares_chains:
        return any(rule_set.lines)
    rules = parse_rule_lines(tool, rule_set.lines)
    return any(rule.is_rule or RuleAction.DROP in rule.actions for rule in rules)


def drop_rejected(state: HostState, step: RestoreStep, error: str) -> HostState | None:
    """Remove the lines that a tool's error message names from the step's document, and add assumptions.

    Return None if the message names no line. The caller loads the document again, which can reveal further
    errors, such as a rule that refers to a removed set.
    """
    old_text = state.documents.get(step.document, "")
    rule_set = _RuleSet(step=step, lines=old_text.split("\n"))
    interfaces = {interface.name for interface in state.interfaces}
    # A missing device can explain the errors of nft, so no line is removed before a further attempt.
    has_detached_devices = rule_tool(step) == "nft" and _detach_missing_devices(rule_set, interfaces)
    if not has_detached_devices:
        _remove_rejected_lines(rule_set, error)
    new_text = "\n".join(rule_set.lines)
    if new_text == old_text:
        return None
    documents = {**state.documents, step.document: new_text}
    return replace(state, documents=documents, assumptions=(*state.assumptions, *rule_set.assumptions))


def _remove_rejected_lines(rule_set: _RuleSet, error: str) -> None:
    """Remove the lines that have caused an error from a rule set, and record the reason for each."""
    lines = rule_set.lines
    messages = _messages_by_line(error)
    valid_indexes = [index for index in sorted(messages) if 0 <= index < len(lines)]
    named = [index for index in valid_indexes if lines[index]]
    if not named:
        return
    if rule_tool(rule_set.step) == "nft":
        rejected = _rejected_by_nft(lines, named, is_syntax_error="syntax error" in error)
    else:
        rejected = _rejected_by_xtables(lines, named[0], error)
    without_usage_hint, _, _ = error.partition("\nTry ")
    summary = " ".join(without_usage_hint.split())[:_MAX_QUOTE]
    for index in rejected:
        if rule_set.lines[index]:  # The removal of a block can already have blanked the line.
            message = messages.get(index) or summary
            rule_set.remove(index, f"it is rejected on this host: {message}")


def _messages_by_line(error: str) -> dict[int, str]:
    """Return the message for each line index that an error names. Only nft prints one for each line."""
    messages = {}
    for match in _ERROR_LINE.finditer(error):
        nft_line, nft_message, xtables_line = match.groups("")
        line_number = int(nft_line or xtables_line)
        messages[line_number - 1] = nft_message
    return messages


def _rejected_by_nft(lines: Sequence[str], named: Sequence[int], *, is_syntax_error: bool) -> Sequence[int]:
    """Return the indexes of the lines to remove, among those that the errors of nft have ``named``."""
    # One error causes others: in the rules that refer to a rejected chain, and after invalid syntax.
    for index in named:
        concerns_block = count_open_braces(lines[index]) != 0 or " hook " in lines[index]
        if concerns_block:
            root_cause = named[0] if is_syntax_error else index
            return [root_cause]
    return named


def _detach_missing_devices(rule_set: _RuleSet, interfaces: Collection[str]) -> bool:
    """Remove the interfaces that the replica lacks from the hooks of chains. Return whether there are any."""
    is_edited = False
    for index, line in enumerate(rule_set.lines):
        if " hook " not in line:
            continue
        match = _DEVICES.search(line)
        if match is None:
            continue
        device_list, single_device = match.groups("")
        devices = re.findall(r'[^\s",]+', device_list or single_device)
        present = [name for name in devices if name == "lo" or name in interfaces]
        if len(present) == len(devices):
            continue
        rule_set.note(index, "the chain is attached to an interface that is not restored")
        if present:
            quoted_names = ", ".join(f'"{name}"' for name in present)
            rule_set.lines[index] = line.replace(match[0], f"devices = {{ {quoted_names} }}")
        else:
            rule_set.lines[index] = ""
        is_edited = True
    return is_edited


def _rejected_by_xtables(lines: Sequence[str], index: int, error: str) -> Sequence[int]:
    """Return the lines to remove. The tools stop at the first error, so similar rules are included."""
    if extension := _MISSING_EXTENSION.search(error):
        usage = re.compile(rf" -[mj] {extension[1]}(?!\S)")
        if usage.search(lines[index]):
            return [line_index for line_index, line in enumerate(lines) if usage.search(line)]
    is_rule = bool(disable_rule(lines[index]))  # The result is empty for any other line.
    is_ipset_line = lines[index].startswith(("create ", "add "))
    if is_rule or is_ipset_line:
        return [index]
    # The kernel has rejected a whole table. Try it without the less common extensions before removing it.
    table_start = _table_header_index(lines, index)
    table = range(table_start, index)
    uncommon = [line_index for line_index in table if _UNCOMMON_EXTENSION.search(lines[line_index])]
    return uncommon or [table_start]


def _table_header_index(lines: Sequence[str], index: int) -> int:
    """Return the index of the last table header at or before a line, or else that of the line itself."""
    for line_index in reversed(range(index + 1)):
        if lines[line_index].startswith("*"):
            return line_index
    return index
