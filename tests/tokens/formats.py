"""The formats under test, each with its samples and a function that returns the parsed result."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, fields, is_dataclass, replace
from functools import cache, partial
from itertools import islice
from pathlib import Path
from random import Random

from _mcast.errors import HarnessError
from _mcast.net.protocols.firewall.pasted import parse_rules
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.base.line_rules import Impact
from _mcast_site.ingest.configs.linux.proxmox.files import FirewallScope, parse_firewall_file
from _mcast_site.ingest.configs.linux.proxmox.firewall import compile_firewall, uncompiled_settings
from _mcast_site.ingest.configs.linux.proxmox.sdn import parse_sdn_file
from _mcast_site.ingest.configs.read import PLATFORMS, detect_platform, read
from _mcast_site.ingest.draft.firewall.rule_texts import listing_of
from _mcast_site.ingest.draft.outputs import outputs, stated_cabling
from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.tickets.cisco import CiscoEditor
from _mcast_site.ingest.tickets.editor import Editor
from _mcast_site.ingest.tickets.junos import JunosEditor
from _mcast_site.ingest.tickets.reading import read_ticket
from _mcast_site.ingest.tickets.routeros import RouterOsEditor
from support.changes.labelled_edits import sites
from tests.tokens.mutations import Sample

_SAMPLES = Path(__file__).parent / "samples"
_GOLDEN = Path(__file__).parents[1] / "golden" / "configurations"
_QUOTES = frozenset({"text", "policy_text", "line", "lines", "policy_line", "origins"})
"""The fields that quote or locate the input. A result that included them would change with every edit."""


@dataclass(frozen=True)
class Parsed:
    """The result of a parser.

    ``unsupported`` maps the number of each marked line, or 0 for the whole input, to the statements that
    later stages compare. ``ignored`` holds the lines that the parser considers irrelevant.
    """

    value: object
    unsupported: Mapping[int, object] = field(default_factory=dict)
    ignored: frozenset[int] = field(default=frozenset(), compare=False)


REJECTED = Parsed(None, {0: None})
Parser = Callable[[Sample], Parsed]


def typed_values(value: object) -> object:
    """Convert a parser's result to nested tuples and dictionaries, without quoted text and line numbers."""
    if is_dataclass(value):
        names = [item.name for item in fields(value) if item.compare and item.name not in _QUOTES]
        return {name: typed_values(getattr(value, name)) for name in names}
    if isinstance(value, Mapping):
        return {key: typed_values(item) for key, item in value.items()}
    return tuple(map(typed_values, value)) if isinstance(value, list | tuple) else value


def parse_configuration(platform: str, sample: Sample) -> Parsed:
    found = read(sample.text, sample.name, platform)
    assert found is not None
    device, coverage = found.device, found.coverage
    unsupported: dict[int, object] = {}
    for line, status, _ in coverage:
        if status is LineStatus.USED and found.platform.profile and coverage.unstored(line):
            unsupported[line.number] = coverage.unstored(line)
        elif coverage.change_impact(line) is not Impact.NONE:
            unsupported[line.number] = coverage.clauses(line) or line.text.split()
    if device.cluster is not None and (problems := device.cluster.errors + device.cluster.rejections):
        unsupported[0] = [problem.message for problem in problems]
    device.named.clear()  # a VLAN that is merely mentioned must not count as stored
    cluster, device.cluster = device.cluster, None
    cluster_values = cluster and typed_values(replace(cluster, remarks=()))
    ignored = frozenset(line.number for line, status, _ in coverage if status is LineStatus.WITHOUT_INFLUENCE)
    values = device, device.network.interfaces, device.tooling.omissions, cluster_values
    return Parsed(values, unsupported, ignored)


def parse_firewall(sample: Sample) -> Parsed:
    lines = numbered_lines(sample.text)
    found = outputs(lines, sample.name)
    unsupported: dict[int, object] = {
        line.number: line.text for line in lines if line.number not in found.lines
    }
    values = []
    for rules in found.evidence.rules:
        unsupported |= {assumption.line: assumption.reason for assumption in rules.assumptions}
        if not all(table.is_complete for table in listing_of(rules).tables):
            return REJECTED
        try:
            tables, problems = parse_rules(rules.tool, rules.lines)
        except UnsupportedRuleError:
            return REJECTED
        values.append(typed_values(tables))
        chains = [chain for table in tables.values() for chain in table.values()]
        marked = [rule.line for chain in chains for rule in chain.rules if rule.problem or rule.unsupported]
        unsupported |= {rules.numbers[line - 1]: None for line in marked}
        unsupported |= {rules.numbers[line - 1]: rules.lines[line - 1] for line, *_ in problems}
    return Parsed(values, unsupported)


def parse_proxmox_firewall(sample: Sample) -> Parsed:
    """Return the rules that a cluster.fw produces on a node."""
    cluster = parse_firewall_file(sample.name, sample.lines, FirewallScope.CLUSTER)
    host = parse_firewall_file("host.fw", [], FirewallScope.HOST, cluster)
    rules = [rule.text() for version in (4, 6) for rule in compile_firewall(cluster, host, version)]
    settings = {name: setting.value for name, setting in uncompiled_settings(cluster, host).items()}
    problems = {problem.source.line: problem.source.text for problem in cluster.problems}
    return Parsed((typed_values(cluster.options), rules, settings), problems)


def parse_proxmox_sdn(sample: Sample) -> Parsed:
    found = parse_sdn_file(sample.name, sample.lines, has_vnets=sample.name.endswith("vnets.cfg"))
    problems = {problem.source.line: problem.source.text for problem in found.problems}
    return Parsed(typed_values(found.sections), problems)


def parse_cabling(sample: Sample) -> Parsed:
    found = stated_cabling(numbered_lines(sample.text), sample.name)
    if found is None:
        return REJECTED
    return Parsed(typed_values(found.neighbours), {ignored.line: None for ignored in found.ignored})


def parse_ticket(platform: str, sample: Sample) -> Parsed:
    """Apply a ticket and its rollback to the running configuration next to it, and return both states."""
    running = (_SAMPLES / f"{platform}-ticket" / "running").read_text(encoding="utf-8")
    editor: Editor
    if platform == "routeros":
        editor = RouterOsEditor(numbered_lines(running))
    elif platform == "junos":
        editor = JunosEditor(numbered_lines(running), ())
    else:
        editor = CiscoEditor(numbered_lines(running), platform)
    try:
        ticket = read_ticket(sample.text, sample.name, {"sw1": platform}, "sw1")
    except HarnessError:
        return REJECTED
    states = []
    for commands in (ticket.commands, ticket.rollback):
        for command in commands:
            editor.apply(command)
        editor.finish()
        states.append(([text for text, _ in editor.settings()], editor.is_live))
    outcomes = {line.line: line.outcome for line in ticket.lines}
    outcomes |= {command.line: editor.outcome(command) for command in (*ticket.commands, *ticket.rollback)}
    reported = {
        line: sample.lines[line - 1] for line, found in outcomes.items() if found.status.is_unverified
    }
    return Parsed(states, reported)


PARSERS: dict[str, Parser] = {
    **{platform.name: partial(parse_configuration, platform.name) for platform in PLATFORMS},
    "iptables": parse_firewall,
    "nftables": parse_firewall,
    "proxmox-firewall": parse_proxmox_firewall,
    "proxmox-sdn": parse_proxmox_sdn,
    "containerlab": parse_cabling,
    "netbox": parse_cabling,
    **{
        f"{platform}-ticket": partial(parse_ticket, platform)
        for platform in ("cisco-ios", "cisco-nxos", "arista-eos", "junos", "routeros")
    },
}
SWITCHES = [platform.name for platform in PLATFORMS if platform.profile]


def samples(name: str, max_edits: int | None = None) -> list[Sample]:
    """Return the samples of a format: its own, the golden configurations and the benchmark's sites.

    ``max_edits`` limits the number of generated sites.
    """
    own = [load_sample(path) for path in sorted((_SAMPLES / name).glob("*.*"))]
    return [*own, *_golden_samples().get(name, ()), *islice(_generated_samples(name), max_edits)]


def load_sample(path: Path) -> Sample:
    return Sample(f"{path.parent.name}/{path.name}", tuple(path.read_text(encoding="utf-8").splitlines()))


def samples_in(paths: list[Path]) -> dict[str, list[Sample]]:
    """Group configuration files by their detected platform."""
    found: dict[str, list[Sample]] = {}
    for sample in map(load_sample, paths):
        if (platform := detect_platform(sample.text)) is not None:
            found.setdefault(platform.name, []).append(sample)
    return found


@cache
def _golden_samples() -> dict[str, list[Sample]]:
    return samples_in(sorted(_GOLDEN.glob("*/in.cfg")))


def _generated_samples(name: str) -> Iterator[Sample]:
    """Yield the files of a generated site, and each file that one of the benchmark's edits changes."""
    platform = sites.PLATFORMS.get(name)
    if platform is None:
        return
    for edit in sites.EDITS.values():
        if edit.device in {"", platform.device}:
            site = sites.Site(platform, Random(0), edit.needs)
            old, new = site.files(), site.files([edit])
            changed = [file for file, text in new.items() if text.strip() and text != old.get(file)]
            for file in changed[:1]:
                yield Sample(f"{edit.name}/{file}", tuple(new[file].splitlines()))
