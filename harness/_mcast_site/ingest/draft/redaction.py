"""Removes secrets from the configuration text that is quoted in draft scenarios and line listings."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption
from _mcast.secrets import HIDDEN, redact, redact_lines, redact_rules
from ..configs.base.line_coverage import LineCoverage
from ..configs.read import Configuration
from ..outputs.base.terminal_cleanup import TYPOGRAPHY_MARK
from .model import Draft, DraftNode, DraftSwitch

_CABLING_WORD = re.compile(
    r"(?:eth|eno|enp|ens|em|bond|vmbr|nic|lan|ilo|port|po|ae|ge|xe|gi|te)-?\d[\d/.fsp]{0,9}|\d{1,2}|[-=<>#*|/]+"
    r"|to|from|via|and|up-?link|down-?link|link|trunk|peer|port|node|server|host|switch|core|cluster|corosync",
    re.IGNORECASE,
)
_KEYWORDS = re.compile(
    r"\s*(?:[!#;{}\[\]]+(?=\s|$)|</?[a-z]+>?|\[\w+\]|[A-Za-z_][\w.-]*(?==|:(?:\s|$))[=:]"
    r"|interface \S+(?: [\d/.:]+$)?|(?:no |undo |set )?/?[a-z][a-z-]*\d?(?: [a-z][a-z-]*){0,2}(?=[\s;=]|$))?"
)
_DESCRIBES_VLANS = frozenset({"comware", "comware-5", "huawei"})
_PUNCTUATION = "\"'()[]<>,;:*="
_QUOTED = re.compile(r"""(?<!\w)(['"])(.+?)(?:\1(?!\w)|$)""")


def redacted_lines(coverage: LineCoverage) -> dict[int, str]:
    """Return the redacted text of each line of a configuration, by line number."""
    texts = redact_lines(line.text for line in coverage.lines)
    return {line.number: _until_mark(text) for line, text in zip(coverage.lines, texts, strict=True)}


def _until_mark(text: str) -> str:
    """Hide the text after a typographic space or quote, behind which a secret would not be recognised."""
    mark = TYPOGRAPHY_MARK.search(text)
    return text if mark is None else f"{text[: mark.end()]} {HIDDEN}"


def keywords_only(line: str) -> str:
    """Reduce a redacted configuration line to its leading keywords.

    Lines that have no influence on multicast are displayed in this form.
    """
    keywords = _KEYWORDS.match(line)
    end = keywords.end() if keywords else 0
    if not line[end:].strip(" \t{};"):
        return line
    return f"{line[:end]}{' ' if line[:end].strip() else ''}{HIDDEN}"


def redact_note(note: str, original: str, redacted: str) -> str:
    """Redact the quoted text in a note about a configuration line.

    A quotation is hidden if it repeats text that was redacted from the line.
    """
    if original == redacted:
        return note
    return _QUOTED.sub(
        lambda match: HIDDEN if match[2] in original and match[2] not in redacted else match[0], note
    )


def redact_description(description: str, names: Collection[str]) -> str:
    """Redact a port description, keeping only device names and cabling terms.

    ``names`` must be in lower case.
    """
    words: list[str] = []
    for word in redact(description).split():
        bare = word.strip(_PUNCTUATION).lower()
        parts = [part for part in re.split(r"[_:,/()]+", bare) if part]
        is_safe = bare in names or all(part in names or _CABLING_WORD.fullmatch(part) for part in parts)
        if is_safe or words[-1:] != [HIDDEN]:
            words.append(word if is_safe else HIDDEN)
    return " ".join(words)


def redact_vlan_name(name: str, platform: str) -> str:
    """Redact a VLAN name by keeping only its first word.

    This applies only to platforms on which the name may come from a free-text description.
    """
    if platform not in _DESCRIBES_VLANS:
        return name
    return redact_description(name, re.findall(r"^[\w.-]+(?=\s|$)", name.lower()))


def device_names(draft: Draft) -> frozenset[str]:
    """Return the device names and addresses of a draft scenario, in lower case.

    They appear in the scenario in any case, so they need no redaction.
    """
    names = [switch.name for switch in draft.switches]
    names += [name for node in draft.interfaces for name in (node.name, node.address) if name]
    return frozenset(spelling.lower() for name in names for spelling in (name, name.partition(".")[0]))


def redact_draft(draft: Draft, configurations: Sequence[Configuration]) -> Draft:
    """Return a copy of a draft scenario with secrets and free text removed from its comments and
    assumptions.
    """
    names = device_names(draft)
    quotations = {
        f": {description}": f": {safe}"
        for description in sorted(set(_descriptions(configurations)), key=len, reverse=True)
        if (safe := redact_description(description, names)) != description
    }

    def comment(text: str) -> str:
        for quotation, safe in quotations.items():
            if quotation in text:
                text = safe.join(re.split(rf"{re.escape(quotation)}(?=;|$)", text))
        return text

    lines: dict[tuple[str, int], tuple[str, str]] = {}
    quoted_files = {assumption.file for assumption in draft.assumptions if assumption.line}
    for configuration in (found for found in configurations if found.coverage.source in quoted_files):
        coverage, texts = configuration.coverage, redacted_lines(configuration.coverage)
        for line in coverage.lines:
            if line.text != texts[line.number]:
                lines[coverage.source, line.number] = line.text, texts[line.number]

    vlan_names = {
        vlan.name: redact_vlan_name(vlan.name, configuration.device.platform)
        for configuration in configurations
        if (vlan := configuration.device.vlans.get(draft.vlan or 0)) is not None
    }

    def without_vlan_description(text: str) -> str:
        for name, safe in vlan_names.items():
            text = text.replace(f'"{name}"', f'"{safe}"')
        return text

    def assumption(found: Assumption) -> Assumption:
        original, redacted = lines.get((found.file, found.line), ("", ""))
        text = redacted.strip() if original and found.text else redact(found.text)
        return replace(
            found,
            text=text,
            reason=redact_note(without_vlan_description(comment(found.reason)), original, redacted),
        )

    def host(node: DraftNode) -> DraftNode:
        firewall = _redact_firewall(node.firewall)
        return replace(node, why=comment(node.why), firewall=firewall, nics=tuple(map(host, node.nics)))

    return replace(
        draft,
        why_vlan=without_vlan_description(draft.why_vlan),
        switches=tuple(
            replace(_redact_forward_firewall(switch), why=comment(switch.why)) for switch in draft.switches
        ),
        nodes=tuple(map(host, draft.nodes)),
        servers=tuple(map(host, draft.servers)),
        links=tuple(replace(link, why=comment(link.why)) for link in draft.links),
        assumptions=tuple(map(assumption, draft.assumptions)),
    )


def _redact_firewall(firewall: Mapping[str, str]) -> dict[str, str]:
    return {tool: redact_rules(rules) for tool, rules in firewall.items()}


def _redact_forward_firewall(switch: DraftSwitch) -> DraftSwitch:
    firewall = switch.settings.get("forward_firewall")
    if not isinstance(firewall, Mapping):
        return switch
    texts = _redact_firewall({key: value for key, value in firewall.items() if isinstance(value, str)})
    return replace(switch, settings={**switch.settings, "forward_firewall": {**firewall, **texts}})


def _descriptions(configurations: Iterable[Configuration]) -> Iterable[str]:
    devices = [configuration.device for configuration in configurations]
    ports = (port for device in devices for port in (*device.ports.values(), *device.lags.values()))
    return (port.description for port in ports if port.description)
