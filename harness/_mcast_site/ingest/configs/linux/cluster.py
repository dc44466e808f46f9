"""Parser for corosync.conf(5) and for cman's cluster.conf.

The parser builds on ``scenario.cluster_config`` and records a status for every line. A line that corosync or
cman would reject is marked as not understood, and the remaining lines are still used.

Each setting is recorded as a clause, whose context is its section, its name, and the node or link that it
belongs to. ``clause_key`` returns the first two.
"""

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from html import escape
from pathlib import Path

from _mcast.config.cluster import ClusterConfig
from _mcast.config.corosync_keys import CMAN_ROOT, HEADER, KeyUse, find_key
from _mcast.errors import Problem, ScenarioError
from _mcast.scenario.cluster_config import cluster_conf, corosync_conf
from _mcast.scenario.cluster_config.cluster_conf import Element
from _mcast.scenario.cluster_config.gaps import NOT_MODELLED
from _mcast.scenario.cluster_config.sections import Section, parse
from _mcast_site.facts.canonical import is_group
from _mcast_site.ingest.outputs.base.text import Line
from ..base.line_coverage import Clause, LineCoverage
from ..base.line_rules import Impact
from .links import LinuxHost

_FILE = Path("cluster")
_DECLARATION = re.compile(r"<\?xml[^>]{0,200}>")
"""Matches the XML declaration of a cluster.conf file.

The declaration is valid only at the very start of a file, and is irrelevant once the text has been decoded.
"""
_IDENTIFYING_KEYS = {
    "nodelist.node": ("name", "nodeid", "ring0_addr"),
    "totem.interface": ("linknumber", "ringnumber"),
}
"""The keys that tell repeated sections of corosync.conf apart, in order of preference."""
_ATTRIBUTE = re.compile(r"""([^\s=<>"']+)\s*=\s*(?:"[^"]*"|'[^']*')|>""")
"""Matches an attribute or the end of a start tag."""
_CLUSTER_SUBJECT = "cluster configuration"
"""The name recorded instead of an interface name for the lines of a cluster configuration.

Cluster settings apply to no particular interface. The planner reports the cluster settings that it ignores.
"""


def clause_key(clause: Clause) -> tuple[str, str]:
    """Return the section and the name of a cluster setting. Both are empty for a line that was not parsed."""
    section, name = clause.context[:2] if len(clause.context) > 1 else ("", "")
    return section, name


def read_corosync(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse a corosync.conf file."""
    problems: list[Problem] = []
    root = parse("\n".join(line.text for line in lines), _FILE, problems)
    config = corosync_conf.examine(root, _FILE, problems)
    _corosync_lines(host.coverage, lines, root)
    known = {entry.line for entry in root.entries if find_key("", entry.key)}  # Only corosync 1 reads them.
    remarks = [remark for remark in config.remarks if remark.line not in known]
    _report_problems(host.coverage, lines, (*problems, *remarks, *_invalid_groups(root)))
    rejections = tuple(replace(rule, line=lines[rule.line - 1].number) for rule in config.rejections)
    _take(host, lines, replace(config, rejections=rejections))


def _take(host: LinuxHost, lines: Sequence[Line], config: ClusterConfig) -> None:
    if host.device.cluster is None:
        host.device.cluster = replace(config, text="\n".join(line.text for line in lines))
        for line in lines:
            host.coverage.about(line, _CLUSTER_SUBJECT)
        return
    for line in lines:
        if line.text.strip():
            host.coverage.mark_not_understood(
                line, "the input contains a second cluster configuration; only the first is used"
            )


def _corosync_lines(coverage: LineCoverage, lines: Sequence[Line], root: Section) -> None:
    for line in lines:
        if line.text.strip() == "}" or line.text.lstrip().startswith("#"):
            coverage.mark_irrelevant(line)
    for path, section in (("", root), *root.walk()):
        identity = next(filter(None, map(section.last, _IDENTIFYING_KEYS.get(path, ()))), None)
        label = "0" if identity is None else identity.value
        if path and _use(path, HEADER) is KeyUse.MODELLED:
            header = Clause((path, HEADER, label), f"{section.name} {{")
            _record(coverage, lines[section.line - 1], [(header, KeyUse.MODELLED)])
        elif path:
            coverage.mark_irrelevant(lines[section.line - 1])
        for entry in section.entries:
            # The names of all nodes share a context, so that a change in their order is detected.
            owner = () if path == "nodelist.node" and entry is identity else (label,)
            clause = Clause((path, entry.key, *owner), f"{entry.key}: {entry.value}")
            _record(coverage, lines[entry.line - 1], [(clause, _use(path, entry.key, entry.value))])


def _use(section: str, name: str, value: str = "") -> KeyUse:
    key = find_key(section, name)
    return KeyUse.UNMODELLED if key is None else key.use_of(value)


def _record(coverage: LineCoverage, line: Line, settings: Sequence[tuple[Clause, KeyUse]]) -> None:
    """Record the settings of a line, and give the line the status of the least supported setting."""
    for clause, use in settings:
        if use is not KeyUse.IRRELEVANT:
            coverage.record(line, clause.text, clause.context)
    uses = {use for _, use in settings}
    if KeyUse.UNMODELLED in uses:
        coverage.mark_not_understood(line, NOT_MODELLED)
    elif KeyUse.MODELLED in uses:
        coverage.mark_used(line)
    elif KeyUse.NEUTRAL in uses:
        coverage.assess(line, Impact.ON_CHANGE, NOT_MODELLED)
    else:
        coverage.mark_irrelevant(line)


def _report_problems(coverage: LineCoverage, lines: Sequence[Line], problems: Iterable[Problem]) -> None:
    for problem in problems:
        if 0 < problem.line <= len(lines):
            coverage.mark_not_understood(lines[problem.line - 1], problem.message)


def _invalid_groups(root: Section) -> Iterator[Problem]:
    """Yield a problem for each ``mcastaddr`` value that is not a multicast address.

    An example is an address that was masked to anonymise the file.
    """
    for section in (interface for totem in root.named("totem") for interface in totem.named("interface")):
        for entry in section.entries:
            if entry.key == "mcastaddr" and not is_group(entry.value):
                message = f"mcastaddr: {entry.value!r} is not a multicast address"
                yield Problem(file=_FILE, line=entry.line, column=entry.column, message=message)


# --- cman ---------------------------------------------------------------------------------------------------


def _without_title(coverage: LineCoverage, lines: Sequence[Line]) -> Sequence[Line]:
    """Return the lines of the XML document without any title or comment pasted above the document.

    The removed lines are given a coverage status.
    """
    start = next((index for index, line in enumerate(lines) if line.text.lstrip().startswith("<")), 0)
    for line in lines[:start]:
        if line.text.lstrip().startswith("#"):
            coverage.mark_irrelevant(line)
        elif line.text.strip():
            coverage.mark_not_understood(line, "this line is outside the XML document")
    return lines[start:]


def read_cman(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse a cluster.conf file."""
    lines = _without_title(host.coverage, lines)
    problems: list[Problem] = []
    text = _DECLARATION.sub("", "\n".join(line.text for line in lines), count=1)
    try:
        root = cluster_conf.elements(text, _FILE)
    except ScenarioError as error:
        for line in lines:
            if line.text.strip():
                host.coverage.mark_not_understood(line, "the file is not valid XML")
        _report_problems(host.coverage, lines, error.problems)
        return
    config = cluster_conf.examine(root, _FILE, problems)
    _element_lines(host.coverage, lines, root, text)
    _report_problems(host.coverage, lines, (*problems, *config.remarks))
    _take(host, lines, config)


def _element_lines(coverage: LineCoverage, lines: Sequence[Line], root: Element, text: str) -> None:
    """Record each attribute of cluster.conf on the line on which it appears."""
    settings: dict[int, list[tuple[Clause, KeyUse]]] = {}
    starts = [0, *(match.end() for match in re.finditer("\n", text))]
    node = ""
    for path, element in root.walk():
        node = element.attributes.get("name", "") if element.name == "clusternode" else node
        owner = (node,) if path.startswith(f"{CMAN_ROOT}.clusternodes.") else ()
        if not element.attributes and find_key(path) is None:
            unknown = Clause((path, HEADER, *owner), f"<{element.name}/>")
            settings.setdefault(element.line, []).append((unknown, KeyUse.UNMODELLED))
        numbers = _attribute_lines(text, starts, element)
        for name, value in element.attributes.items():
            # The names of all nodes share a context, so that a change in their order is detected.
            context = (
                (path, name) if (element.name, name) == ("clusternode", "name") else (path, name, *owner)
            )
            clause = Clause(context, f'<{element.name} {name}="{escape(value)}"/>')
            settings.setdefault(numbers.get(name, element.line), []).append((clause, _use(path, name, value)))
    for number, line in enumerate(lines, 1):
        _record(coverage, line, settings.get(number, ()))


def _attribute_lines(text: str, starts: Sequence[int], element: Element) -> dict[str, int]:
    """Return the line number of each attribute. ``starts`` holds the offset of each line in the text."""
    numbers = {}
    for match in _ATTRIBUTE.finditer(text, starts[element.line - 1] + element.column - 1):
        if match[1] is None:
            break
        numbers[match[1]] = bisect_right(starts, match.start())
    return numbers
