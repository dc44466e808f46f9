"""Apply the diagnosis rules to the parsed inputs, which produces the result of ``mcast read``."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode, AssumptionKind
from _mcast.errors import ExitCode
from _mcast.terminal import replace_unprintable
from _mcast.verdict import decide
from ..diagnosis.assessment import Assessment, NextStep, assess
from ..diagnosis.cause_types import Cause, Level
from ..diagnosis.diagnose import diagnose, verdict
from ..diagnosis.fact_index import FactIndex
from ..diagnosis.formatting import cause_data, fact_data
from ..diagnosis.incidents.current_state import latest_status
from ..diagnosis.incidents.types import Timeline
from ..diagnosis.review.health import shows_health
from ..diagnosis.review.leads import find_leads, next_check
from ..diagnosis.review.limits import covers_recent_period
from ..diagnosis.review.settled import is_recorded_as_working
from ..diagnosis.review.summary import review
from ..diagnosis.topics.hosts.host_paths import ClusterStatus
from ..facts.cluster import ClusterLink, ClusterSeen
from ..facts.gaps import Gap, GapKind
from ..facts.hosts import CorosyncUnreachable, ServiceState
from ..facts.logs import NodeLog
from ..facts.names import join_names
from ..facts.observation import Fact, Place
from ..health.observation import observe
from ..ingest.bundles import STDIN, Inputs, MemberKind, Unread
from ..ingest.material import LineKey, Material
from ..ingest.outputs.base.parsed_output import ParsedOutput
from .missing_input.guesses import without_identified_folders

_ESSENTIAL_COMMANDS = (
    "ip ",
    "bridge ",
    "iptables",
    "nft ",
    "journalctl",
    "corosync-cfgtool -s",
    "pvecm status",
    "corosync-quorumtool",
)
"""The commands whose output is required before a node can be reported as healthy."""
_CLUSTER_COMMANDS = ("corosync-", "pvecm", "ha-manager", "pcs", "crm", "cman_tool", "cat /etc/pve/")
"""The commands that hang if the cluster's services are blocked."""
SHORT_TESTS = ("short-test", "middle-of-a-run")
_TOO_SHORT = "the test was too short to be conclusive"
_ANY_TEXT = "warnings and errors in the text"
_NO_STATUS = "the input does not show whether the cluster works"
_NO_DELIVERY = "the input does not show whether the application receives its flow"
_ASK_STATUS = NextStep(
    command="corosync-quorumtool -s; corosync-cfgtool -s",
    at="on every node",
    tells="in a healthy cluster, the total votes equal the expected votes and all links are connected",
)
_NO_SUBJECT = "the input shows no cluster, flow or probe that could be evaluated"
_ASK_ARCHIVES = NextStep(
    command="mcast collect",
    at="on the affected hosts",
    tells="pass the archives to `mcast diagnose`, and name the multicast of an application with --flow",
)
_ASK_FLOW = NextStep(
    command="mcast diagnose ARCHIVES --flow GROUP:PORT",
    at="with the group and the port of the affected application",
    tells="the diagnosis then follows this multicast through the hosts",
)
_ASK_VRRP_STATUS = NextStep(
    command="ip -br address; cat /etc/keepalived/keepalived.conf",
    at="on every router",
    tells="exactly one router must have each virtual address",
)
_MAY_BE_EMPTY = re.compile(
    r"(?:^|/)(?:etc|proc|sys|var)/|(?:^|/)(?:\.[^/]*|[^/]*(?:nft|tables|mdb|neigh|route|err)[^/]*)$"
)
"""Matches files that are often empty on a healthy host, such as rule sets."""
_GAP_CODES = {
    GapKind.NOT_UNDERSTOOD: AssumptionCode.LINE_NOT_PARSED,
    GapKind.GUESS: AssumptionCode.INPUT_CHOICE,
}
_MAX_BLANK_BYTES = 64
_OTHER_SETTINGS = frozenset({"/etc/hosts", "keepalived.conf", "iptables", "nft list ruleset"})
"""The names of the sections that hold settings, although the output parsers read them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Reading:
    """The causes that fit the input, and the topics that were and were not checked.

    Any entry in ``unexplained`` makes a result without a fault unverified. ``assumptions`` lists the other
    input that is missing or was guessed.
    """

    material: Material
    facts: FactIndex
    causes: tuple[Cause, ...]
    assessment: Assessment
    verdict: str
    checked: tuple[str, ...]
    not_checked: tuple[str, ...]
    unexplained: tuple[Assumption, ...]
    assumptions: tuple[Assumption, ...]

    @property
    def faults(self) -> tuple[Cause, ...]:
        """The causes that are not merely notes, best match first."""
        return tuple(cause for cause in self.causes if cause.kind.fault)

    @property
    def probable_causes(self) -> list[Cause]:
        """The probable faults that are causes, rather than only effects."""
        return [cause for cause in self.assessment.faults if cause.kind.level is Level.CAUSE]

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of ``mcast read`` and ``mcast diagnose``."""
        if not self.material.is_recognised:
            return ExitCode.BAD_INPUT
        return decide(self.faults, self.unexplained).exit_code

    def ranks_first(self, keys: Collection[str]) -> bool:
        """Return whether the first fault has one of some keys."""
        return bool(self.faults) and self.faults[0].key in keys

    def as_data(self) -> dict[str, Any]:
        """Return the result as JSON-compatible data."""
        readings = self.material.readings
        quotes = self.material.quote((file.source, line.number) for file in readings for line in file.unknown)
        return {
            "verdict": self.verdict,
            "exit_code": int(self.exit_code),
            "causes": [_cause_data(cause) for cause in self.causes],
            **self.assessment.as_data(),
            "checked": list(self.checked),
            "not_checked": list(self.not_checked),
            "unexplained": [entry.as_data() for entry in self.unexplained],
            "assumptions": [entry.as_data() for entry in self.assumptions],
            "files": [_file_data(reading, quotes) for reading in readings],
        }


def apply_rules(
    material: Material,
    *,
    predicted: Sequence[Fact] = (),
    doubts: Sequence[Assumption] = (),
    evaluated: Collection[Place] = (),
) -> Reading:
    """Diagnose the parsed inputs.

    ``predicted`` holds the model's findings. ``doubts`` holds the model's reasons for marking the result as
    unverified. ``evaluated`` holds the input lines that a replica has shown to be harmless.
    """
    facts = FactIndex((*material.facts, *predicted), material.log_contexts)
    gaps = tuple(gap for reading in material.readings for gap in reading.gaps if gap.at not in evaluated)
    causes = diagnose(facts)
    scope = review(facts, causes, gaps)
    assessment = assess(facts, causes)
    recognised = material.is_recognised
    lines = _quoted(
        material, [gap for gap in scope.unexplained if recognised or gap.kind is GapKind.UNEXPLAINED]
    )
    unread = [
        *material.problems,
        *(gap.assumption for gap in material.inputs.unread if _is_essential(gap, facts)),
    ]
    unread += _empty_files(material, is_expected=False)
    sentence = verdict(facts, causes, recognised=recognised, gaps=gaps)
    if recognised and not any(cause.kind.fault for cause in causes):
        if not lines and (degraded := _degraded_state(facts)) is not None:
            lines, sentence = [degraded], "no known cause matches, but the cluster is degraded"
        sentence = _qualified(sentence, has_lines=bool(lines), unread=len(unread), doubts=doubts)
        if leads := find_leads(facts, scope.unexplained):
            assessment = replace(assessment, next_step=next_check(facts, leads))
        elif short := next((cause.kind for cause in causes if cause.key in SHORT_TESTS), None):
            step = NextStep(command=short.command, at="on all nodes", tells=short.tells)
            assessment = replace(assessment, next_step=step)
    names = [node.name or node.address(0) for node in facts.traffic.nodes]
    others = without_identified_folders(material.inputs.assumptions, material.inputs, names)
    others += tuple(_missing_bundles(material.inputs, facts))
    others += tuple(_quoted(material, scope.assumed))
    others += tuple(
        AssumptionCode.INPUT_CHOICE.assumption(file="flow", reason=text) for text in scope.guesses
    )
    others += (*_grouped(facts.timeline), *_empty_files(material, is_expected=True))
    essential = set(unread)
    not_checked = (*scope.not_checked, *_unseen_nodes(material.inputs, facts))
    if unparsed := join_names(member.path for member in material.inputs.unparsed):
        not_checked += (f"the settings in {replace_unprintable(unparsed)}",)
    return Reading(
        material=material,
        facts=facts,
        causes=causes,
        assessment=assessment,
        verdict=sentence,
        checked=(*scope.checked, _ANY_TEXT) if recognised else (),
        not_checked=not_checked if recognised else (),
        unexplained=(*doubts, *sorted((*lines, *unread), key=_importance)),
        assumptions=tuple(entry for entry in others if entry not in essential),
    )


def require_health(reading: Reading) -> Reading:
    """Mark a fault-free result as unverified unless the input shows that the cluster works."""
    is_short = any(cause.key in SHORT_TESTS for cause in reading.causes)
    if reading.exit_code is not ExitCode.PASSED or shows_health(reading.facts, counts_probes=not is_short):
        return reading
    traffic = reading.assessment.traffic
    step = _ASK_VRRP_STATUS if traffic.vrrp and not traffic.has_cluster else _ASK_STATUS
    subject, reason = "cluster", _NO_STATUS
    if is_short:
        step, reason = reading.assessment.next_step or step, _TOO_SHORT
    elif traffic.flows:
        subject, reason = "flow", _NO_DELIVERY
        step = NextStep(
            command=f"ip maddr; ss -uanp; ip route; tcpdump -c 5 -vni any dst {traffic.flows[0].group}",
            at="on the sender and on a receiver",
            tells="the datagrams must arrive on the interface on which the receiver has joined the group",
        )
    elif not (traffic.has_cluster or traffic.vrrp or _has_cluster_service(reading.facts)):
        subject, reason = "input", _NO_SUBJECT
        step = _ASK_FLOW if reading.material.inputs.snapshots else _ASK_ARCHIVES
    return replace(
        reading,
        verdict=f"unverified: no known cause matches, but {reason}",
        assessment=replace(reading.assessment, next_step=step),
        unexplained=(AssumptionCode.UNEXPLAINED_STATE.assumption(file=subject, reason=reason),),
    )


def _has_cluster_service(facts: FactIndex) -> bool:
    return any(service.unit != "keepalived" for service in facts.all(ServiceState))


def is_only_configuration(material: Material) -> bool:
    """Return whether the input has no archive, log, status or listing of a running host."""
    for reading in material.readings:
        if not all(part.is_configuration or part.name in _OTHER_SETTINGS for part in reading.sections):
            return False
    return not material.inputs.snapshots


def qualify_excerpt(reading: Reading) -> Reading:
    """Mark a result as unverified if the input is inconclusive.

    That applies to a short test, to input with nothing to check, and to a configuration, log or status that
    does not prove health. Other input can pass, because ``mcast read`` reports only on what it was given.
    """
    has_state = any(isinstance(fact, NodeLog | ClusterSeen | ClusterLink) for fact in reading.facts)
    sections = (section for file in reading.material.readings for section in file.sections)
    is_static = all(section.is_configuration or section.name == "keepalived.conf" for section in sections)
    has_nothing_to_check = reading.checked == (_ANY_TEXT,)
    if reading.exit_code is ExitCode.PASSED and any(cause.key in SHORT_TESTS for cause in reading.causes):
        doubt = AssumptionCode.UNEXPLAINED_STATE.assumption(file="multicast", reason=_TOO_SHORT)
        return replace(reading, unexplained=(doubt,))
    strict = require_health(reading)
    if (
        strict is reading
        or reading.assessment.next_step
        or not (has_state or is_static or has_nothing_to_check)
    ):
        return reading
    return replace(strict, verdict=f"inconclusive: {strict.unexplained[0].reason}")


def _degraded_state(facts: FactIndex) -> Assumption | None:
    """Return the current state as an unexplained entry if it is degraded, so that the result cannot pass."""
    observed = observe(facts)
    if not observed.stopped and (observed.is_past or not observed.has_cluster_fault):
        return None
    reason = replace_unprintable(f"no known cause explains this state: {observed.describe()}")
    return AssumptionCode.UNEXPLAINED_STATE.assumption(file="cluster", reason=reason)


def _qualified(sentence: str, *, has_lines: bool, unread: int, doubts: Sequence[Assumption]) -> str:
    """Mark a verdict without a fault as unverified if some input was not evaluated."""
    if has_lines:
        return f"unverified: {sentence}"
    if any(doubt.code is AssumptionCode.NOT_SIMULATED for doubt in doubts):
        return "unverified: no known cause matches, but the configuration could not be simulated"
    if doubts:
        return "unverified: no known cause matches, but the model predicts a failure"
    if unread:
        return f"unverified: no known cause matches, but {unread} input{'s' * (unread > 1)} could not be read"
    return sentence


def _is_essential(gap: Unread, facts: FactIndex) -> bool:
    """Return whether missing data in a bundle could hide a fault.

    Collectors routinely truncate long logs, and many optional commands fail on healthy nodes. A
    container cannot read the kernel log, which is not needed if all nodes record an undisturbed cluster.
    """
    if gap.is_kernel_log and gap.status == "unreadable":
        return not facts.derived(is_recorded_as_working)
    if gap.has_timed_out and gap.command.startswith(_CLUSTER_COMMANDS):
        return True
    if gap.status == "truncated":
        if own := [log for log in facts.all(NodeLog) if log.at and log.at.source == gap.name]:
            return not any(covers_recent_period(log, log.first_s) for log in own)
        return not gap.is_log and gap.command.startswith(_ESSENTIAL_COMMANDS)
    return gap.status != "failed" or gap.command.startswith(_ESSENTIAL_COMMANDS)


def _grouped(timeline: Timeline) -> Iterator[Assumption]:
    """Yield the timeline's assumptions, merging assumptions that differ only in the node name."""
    groups: dict[str, dict[str, Assumption]] = {}
    for entry in timeline.assumptions:
        node = entry.parameter("node") if entry.parameter("node") in timeline.nodes else ""
        key = entry.reason.replace(f" of {node} ", " of\0 ", 1) if node else str(entry)
        groups.setdefault(key, {}).setdefault(node, entry)
    for key, entries in groups.items():
        first = next(iter(entries.values()))
        reason = key.replace("\0", f" each of {join_names(entries)}")
        yield replace(first, file="logs", line=0, reason=reason) if len(entries) > 1 else first


def _quoted(material: Material, gaps: Sequence[Gap]) -> list[Assumption]:
    quotes = material.quote((gap.at.source, gap.at.line) for gap in gaps if gap.at and gap.at.line)
    return [_quote(gap, quotes) for gap in gaps]


def _quote(gap: Gap, quotes: Mapping[LineKey, str]) -> Assumption:
    assert gap.at is not None, "a fact parsed from text must have a line number"
    return _GAP_CODES.get(gap.kind, AssumptionCode.UNEXPLAINED_STATE).assumption(
        file=gap.at.source or STDIN,
        line=gap.at.line,
        reason=replace_unprintable(gap.reason),
        text=quotes[gap.at.source, gap.at.line].strip() if gap.at.line else "",
    )


def _importance(entry: Assumption) -> tuple[bool, str, int]:
    """Return a sort key that lists input lines that report a problem first, and unparsed lines last."""
    return entry.kind is AssumptionKind.NOT_PARSED, entry.file, entry.line


def _cause_data(cause: Cause) -> dict[str, object]:
    return {"key": cause.key, **cause_data(cause), "location": cause.location, "devices": list(cause.devices)}


def _file_data(reading: ParsedOutput, quotes: Mapping[LineKey, str]) -> dict[str, object]:
    return {
        "file": reading.source or STDIN,
        "sections": [
            {
                "what": section.name,
                "host": section.host,
                "lines": [section.first, section.last],
                "verified": True,
                "facts": [fact_data(fact) for fact in section.facts],
            }
            for section in reading.sections
        ],
        "not_understood": [
            {"line": line.number, "text": quotes[reading.source, line.number]} for line in reading.unknown
        ],
    }


# Find the evidence that is missing from a case: empty files and nodes without any output.


def _empty_files(material: Material, *, is_expected: bool) -> Iterator[Assumption]:
    """Yield the empty files whose names suggest that they are often empty, or else the other empty files."""
    for member in material.inputs.members:
        if member.snapshot or member.kind is not MemberKind.OTHER or member.size > _MAX_BLANK_BYTES:
            continue
        if any(map(str.isalnum, member.text())) or bool(_MAY_BE_EMPTY.search(member.name)) != is_expected:
            continue
        if is_expected:
            reason = "the file is empty, which is assumed to be normal for a file of this name"
            yield AssumptionCode.INPUT_CHOICE.assumption(file=member.name, reason=reason)
        else:
            reason = "the file is empty; create it again, or leave it out"
            yield AssumptionCode.FILE_NOT_READ.assumption(file=member.name, reason=reason)


def _missing_bundles(inputs: Inputs, case: FactIndex) -> Iterator[Assumption]:
    """Yield an assumption for configured nodes without a bundle and for bundles without a cluster status."""
    traffic = case.traffic
    present = {traffic.node(snapshot.host) for snapshot in inputs.snapshots}
    missing = [traffic.name_of(node.nodeid or node.name) for node in traffic.nodes if node not in present]
    if missing and inputs.snapshots:
        reason = (
            f"there is no bundle from {join_names(missing)}, so only the other nodes' output is available"
        )
        yield AssumptionCode.NODE_DATA_MISSING.assumption(file="corosync.conf", reason=reason)
    kinds = ClusterSeen | ClusterLink | CorosyncUnreachable
    reporting = {fact.where for fact in case.facts if isinstance(fact, kinds)}
    for snapshot in inputs.snapshots:
        if traffic.node(snapshot.host) and snapshot.host not in reporting:
            reason = f"the bundle has no cluster status, so it does not show the state of {snapshot.host}"
            yield AssumptionCode.NODE_DATA_MISSING.assumption(file=snapshot.name, reason=reason)


def _unseen_nodes(inputs: Inputs, case: FactIndex) -> Iterator[str]:
    """Yield an unchecked topic if the pasted output covers only some of the nodes."""
    views = latest_status(case.facts)
    if inputs.snapshots or not views:
        return
    status = case.derived(ClusterStatus)
    names = [status.name_of(node) for node in case.traffic.nodes if status.host_of(node) is None]
    if not case.traffic.nodes and len({view.where for view in views}) < max(
        view.count or 0 for view in views
    ):
        yield "the other nodes' own view of the cluster"
    elif names:
        yield f"the state of {join_names(names)}, from which there is no output"
