"""Assign a status to the switch configuration lines that no parser has handled.

The status is determined by the rules in ``setting_effects``. A line that matches no rule keeps the status
"not understood".
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from ipaddress import ip_address

from _mcast_site.ingest.outputs.base.text import Line
from .line_coverage import Clause, LineCoverage, LineStatus
from .line_rules import AUTHENTICATION_SERVERS, BUILT_IN, DEFINITION, REFERENCE, Impact, Rule
from .notes import CodedNote, NoteCode
from .setting_effects import RULES
from .setting_effects.common import GATEWAY_GROUP
from .setting_effects.exceptions import DESCRIPTIONS
from .setting_effects.filters import PORT_AUTHENTICATION, SOURCE_VALIDATION
from .setting_effects.management import MANAGEMENT_BLOCK

_NEGATION = re.compile(r"^(?:no|undo|default) ")
_GLOBAL = re.compile(
    r"(?:ip igmp|ipv6 mld|igmp|set igmp|switchport|monitor session|interface \S+$|vlan [\d,-]+$"
    r"|spanning-tree|vtp |vlan filter|system default|ip routing|ip (?:arp inspection|dhcp snooping)"
    r"|interface range |shutdown vlan |system (?:jumbo ?)?mtu|mac address-table static|vlan configuration)",
    re.IGNORECASE,
)
"""Matches a command that exits the current configuration block, regardless of its indentation."""
_REMARK = re.compile(r"(?:access-list \S+ |(?:seq(?:uence)? |rule )?\d+ )?(?:remark|comment|description) ")
_ROUTING_POLICY = re.compile(r"policy-options|route-(?:map|policy)|ip(?:v6)? prefix-list")
_VIRTUAL_ADDRESS = re.compile(
    rf"(?:{GATEWAY_GROUP}|glbp \d+|vrrpv3 \d+|vrid \d+|active-gateway|virtual-router)"
    r"(?: (?:address-family )?ipv[46])? (?:ip|ipv[46]|(?:ip-)?address|virtual-(?:ip|(?:ip-|inet6-)?address))"
    r" (\d+\.[\d.]+|[\da-fA-F]+:[\da-fA-F:]+)"
)
_PEER_ADDRESS = re.compile(
    r"(?<![\w/])(?:gateway|next-hop|helper-address|relay address|neighbou?r|peer|peer-address|server|host"
    r"|destination|logging)[ =]([\d.]+|[\da-fA-F]*:[\da-fA-F:]+)(?!\S)"
)
_CLIENT_OPTIONS = re.compile(r"dhcp-server|\bpool\b")
"""Matches the settings that a switch hands out to its clients, which may name its own addresses."""
_LOGIN_FILTER = re.compile(
    r"(?:\baccess-class (?:ipv[46] |name )?|^(?:user-interface|line) vty .*\bacl |^(?:ssh|telnet) server acl "
    r"|^management (?:ssh|telnet|api) .*\baccess-group )(\S+)",
    re.IGNORECASE,
)
_DEPENDENCIES = (
    (re.compile(r"(?:ip )?dhcp(?:v4)?[ -]snooping"), False, SOURCE_VALIDATION.pattern),
    (re.compile(r"ip routing$"), True, re.compile(r"ip default-gateway")),
    (re.compile(r"ip routing$"), False, re.compile(r"ip route |router (?:ospf|bgp|eigrp)|standby |vrrp ")),
    (re.compile(r"feature lacp$"), False, re.compile(r"channel-group \d+ .*mode (?:active|passive)")),
)
"""A statement, whether it is turned on or off, and the statements that stop working as a result."""
_SEVERITY = list(Impact)
_APPLIES_POLICY = re.compile(r"service-policy (?:\S+ )*(\S+)$")
_ONLY_MARKS = re.compile(
    r"(?:policy-map|class|set|trust|bandwidth|queue-(?:buffers|limit)|random-detect|dbl)(?: |$)"
    r"|(?:assign-queue|mark|pfc-cos|pause)(?: |$)"
    r"|priority(?: level \d+)?$|police .* exceed-action policed-dscp-transmit$"
)
"""Matches the statements of a policy that mark or queue packets. They drop none on an uncongested link."""


def classify(coverage: LineCoverage) -> None:
    """Apply the classification rules to every configuration line that has no coverage status yet."""
    definitions: dict[str, list[Line]] = {}
    authenticates_ports = False
    for line in coverage.lines:
        clauses = coverage.clauses(line)
        if not clauses or coverage.is_decided(line):
            continue
        if _REMARK.match(clauses[0].text):
            coverage.assess(line, Impact.NONE, "description")
            continue
        if names := defined_names(clauses[0]):
            for name in names:
                definitions.setdefault(name, []).append(line)
            coverage.assess(line, Impact.NONE, "not applied to cluster traffic")
            continue
        rules = [
            (_impact(clause, rule), rule) for clause in clauses if (rule := rule_for(clause)) is not None
        ]
        if len(rules) == len(clauses):
            impact, worst = max(rules, key=lambda entry: _SEVERITY.index(entry[0]))
            coverage.assess(line, impact, worst.reason)
            if impact is worst.impact:
                coverage.set_topic(line, worst.topic)
                authenticates_ports |= worst is PORT_AUTHENTICATION
    for line in coverage.lines if authenticates_ports else ():
        is_server = any(AUTHENTICATION_SERVERS.match(str(clause)) for clause in coverage.clauses(line))
        if is_server and coverage.impact(line) is Impact.NONE:
            coverage.assess(line, Impact.ON_CHANGE, PORT_AUTHENTICATION.reason)
    if definitions:
        _exempt_marking_policies(coverage, definitions)
        _follow_references(coverage, definitions)


def rule_for(clause: Clause) -> Rule | None:
    """Return the rule for a configuration statement, or None if no rule matches."""
    text = _NEGATION.sub("", clause.text)
    blocks = [_NEGATION.sub("", block) for block in clause.context]
    outermost = blocks[0] if blocks else ""
    if outermost.startswith("/"):  # a RouterOS menu, which is followed by the identity of the item
        return _match(" ".join((outermost, text, *blocks[1:])))
    is_nested = outermost.startswith("router bgp") or not _GLOBAL.match(text)  # EVPN has its own VLAN blocks
    if is_nested and _match(text) is not DESCRIPTIONS:
        for depth, block in enumerate(blocks):
            rule = _match(block)
            if rule is not None and (rule.impact is not Impact.NONE or MANAGEMENT_BLOCK.match(block)):
                return _match(" ".join((*blocks[depth:], text))) or rule
    return _match(text)


def is_negated(clause: Clause) -> bool:
    """Return whether a statement turns a setting off or restores its default.

    All properties of a disabled RouterOS item count as turned off.
    """
    is_disabled = any("disabled=yes" in block.split() for block in clause.context)
    return is_disabled or _NEGATION.match(clause.text) is not None


def _impact(clause: Clause, rule: Rule) -> Impact:
    """Return the impact of a statement. A feature that is turned off drops no traffic."""
    is_off = rule.impact is Impact.UNMODELLED and is_negated(clause)
    return Impact.ON_CHANGE if is_off else rule.impact


@lru_cache(maxsize=4096)
def _match(text: str) -> Rule | None:
    return next((rule for rule in RULES if rule.pattern.match(text)), None)


def defined_names(clause: Clause) -> tuple[str, ...]:
    """Return the names of the access list, policy or other named object that a statement helps to define."""
    head = clause.context[0] if clause.context else clause.text
    match = DEFINITION.match(head)
    if match is None or (clause.context and _GLOBAL.match(clause.text)):
        return ()
    return tuple(name.lower() for name in (match["name"], match["alias"]) if name)


def breaks_any(clause: Clause, others: Iterable[Clause], *, is_turned_on: bool) -> bool:
    """Return whether turning a statement on or off keeps one of the other statements from working."""
    for pattern, state, dependent in _DEPENDENCIES:
        if state == is_turned_on and pattern.match(_NEGATION.sub("", clause.text)):
            return any(dependent.match(other.text) for other in others)
    return False


def virtual_address(clause: Clause) -> str | None:
    """Return the address that a statement gives a virtual gateway. Return None for other statements."""
    match = _VIRTUAL_ADDRESS.search(str(clause))
    return match[1] if match and not is_negated(clause) else None


def peer_addresses(clause: Clause) -> Iterator[str]:
    """Yield the addresses of the gateways, neighbours and servers that a statement names."""
    for address in _PEER_ADDRESS.findall(str(clause)):
        may_be_own = virtual_address(clause) or _CLIENT_OPTIONS.search(str(clause))
        if may_be_own or is_negated(clause) or defined_names(clause):
            return
        with suppress(ValueError):
            yield str(ip_address(address))


def login_filter(clause: Clause) -> str | None:
    """Return the access list with which a statement restricts logins. Return None for other statements."""
    match = _LOGIN_FILTER.search(str(clause))
    return match[1].lower() if match and not is_negated(clause) else None


def _exempt_marking_policies(coverage: LineCoverage, definitions: Mapping[str, Sequence[Line]]) -> None:
    """Reclassify each statement that applies a policy which neither limits nor drops any traffic."""
    for line in coverage.lines:
        clauses = coverage.clauses(line)
        applied = _APPLIES_POLICY.match(clauses[0].text) if len(clauses) == 1 else None
        if applied is None or coverage.impact(line) is not Impact.UNMODELLED:
            continue
        statements: list[Clause] = []
        for member in definitions.get(applied[1].lower(), ()):
            statements += coverage.clauses(member)
        # A class map may have the same name as the policy.
        policy = [clause for clause in statements if str(clause).startswith("policy-map")]
        if policy and all(_ONLY_MARKS.match(clause.text) for clause in policy):
            coverage.assess(line, Impact.ON_CHANGE, CodedNote(NoteCode.MARKING_POLICY))


def _follow_references(coverage: LineCoverage, definitions: Mapping[str, Sequence[Line]]) -> None:
    """Make each named configuration object inherit the impact and affected interfaces of the statements that
    refer to it.

    Named objects include access lists and policies.
    """
    for name, lines in definitions.items():
        is_built_in = BUILT_IN.search(name) and not _ROUTING_POLICY.match(str(coverage.clauses(lines[0])[0]))
        for line in lines if is_built_in else ():
            coverage.assess(line, Impact.ON_CHANGE, "built-in policies are not modelled")
    users: dict[str, set[tuple[Impact, tuple[str, ...]]]] = {name: set() for name in definitions}
    pending = [
        line
        for line in coverage.lines
        if coverage.clauses(line) and coverage.fate(line) is not LineStatus.USED
    ]
    device_wide: set[int] = set()
    while pending:
        line = pending.pop()
        impact = coverage.impact(line)
        for name in _references(coverage.clauses(line), definitions) if impact is not Impact.NONE else ():
            subjects = () if line.number in device_wide else coverage.subjects(line)
            if (impact, subjects) in users[name]:
                continue
            users[name].add((impact, subjects))
            for member in definitions[name]:
                if _SEVERITY.index(impact) > _SEVERITY.index(coverage.impact(member)):
                    coverage.assess(member, impact, CodedNote(NoteCode.REFERENCED_OBJECT))
                    coverage.inherit_topic(member, line)
                if not subjects:
                    device_wide.add(member.number)
                    coverage.mark_device_wide(member)
                elif member.number not in device_wide:
                    coverage.about(member, *subjects)
                pending.append(member)


def referring_lines(coverage: LineCoverage, name: str) -> list[int]:
    """Return the numbers of the lines that may use a named object. ``name`` must be in lower case."""
    return [line.number for line in coverage.lines if _references(coverage.clauses(line), {name: None})]


def _references(clauses: Iterable[Clause], definitions: Mapping[str, object]) -> set[str]:
    names: set[str] = set()
    for clause in clauses:
        if REFERENCE.search(clause.text):
            words = {word.strip('"') for word in clause.text.lower().split()}
            if not words.isdisjoint(("permit", "deny")):  # its numbers are sequence numbers and ports
                words = {word for word in words if not word.isdecimal()}
            names |= (words & definitions.keys()) - set(defined_names(clause))
    return names
