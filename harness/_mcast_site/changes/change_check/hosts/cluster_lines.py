"""Report the changed lines of the cluster configuration that no simulation covers."""

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.assumptions import Assumption
from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.config.corosync_keys import CMAN_ROOT, HEADER, ChangeEffect, is_default, split_key
from _mcast.scenario.cluster_config.corosync_rejections import start_conditions
from _mcast.scenario.cluster_config.sections import parse
from _mcast.secrets import redact, redact_lines
from _mcast_site.ingest.configs.linux.cluster import clause_key
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.progress import quote
from ..cluster_check import ClusterComparison, change_effect
from ..line_diff import EndangeredNeed, SettingChange, Unverified

_SNOOPING = re.compile(r"(?:mc|multicast[-_ .]?|mcast[-_])(?:vlan[-_])?(?:snoop|querier)", re.IGNORECASE)
_DEFAULT_TOKEN_MS = {"corosync": 3000, "cman": 10_000}
"""The default token timeout of corosync and cman, in milliseconds.

Each value is the longest default in any release of the program.
"""
_TOKEN_KEYS = frozenset({("totem", "token"), (f"{CMAN_ROOT}.totem", "token")})
_NOT_EVALUATED = "this cluster setting is not evaluated"
_RESTART_TOGETHER = "all nodes must be restarted together to use the new setting"


def is_snooping_change(change: SettingChange) -> bool:
    """Return whether a changed configuration line enables or disables snooping or the querier on a host's
    bridge.
    """
    return change.setting.is_used and _SNOOPING.search(change.setting.clause.text) is not None


def _is_workload_change(change: SettingChange) -> bool:
    return change_effect(change) is ChangeEffect.TRAFFIC


def _changed_clauses(changes: Sequence[SettingChange]) -> Iterator[SettingChange]:
    """Yield the changes, with only the changed attributes for a line of cluster.conf.

    A setting appears as both removed and added if another setting changes the status of its line.
    """
    removed = {change.setting.clause for change in changes if change.kind == "removed"}
    added = {change.setting.clause for change in changes if change.kind == "added"}
    unchanged = removed & added
    for change in changes:
        clause = change.setting.clause
        section, _ = clause_key(clause)
        if clause in unchanged and clause_key(clause) == ("totem.interface", "mcastaddr"):
            continue  # It depends on the transport, whose change is evaluated.
        if not section.startswith(CMAN_ROOT):
            yield change
        elif clause not in unchanged:
            attribute = redact_lines([clause.text])[0]
            yield replace(change, text=quote(attribute))


def unverified_cluster_lines(
    old: Configuration,
    new: Configuration,
    changes: Sequence[SettingChange],
    *,
    has_workload: bool,
    cluster: ClusterComparison | None = None,
) -> Iterator[Unverified | Assumption]:
    """Yield the changed lines of a cluster configuration that the simulation did not evaluate.

    ``has_workload`` is true if the old and new configurations were both simulated with the cluster's real
    traffic. ``cluster`` is the result of simulating corosync itself.
    """
    changes = list(_changed_clauses(changes))
    added_lines = {change.setting.line.number for change in changes if change.kind == "added"}
    for finding in _new_start_conditions(old, new):
        if finding.line not in added_lines:
            yield finding

    # Each stage removes the lines that it covers.
    remaining = _without_defaults(changes, old.device.cluster, new.device.cluster)
    remaining = [change for change in remaining if not _removes_unused_bind_address(change, old, new)]
    if cluster is not None:
        findings, remaining = _evaluate_simulated_lines(old, new, remaining, cluster)
        yield from findings
    if has_workload and old.device.cluster is not None:
        for change in filter(_is_workload_change, remaining):
            yield change.unverified(_RESTART_TOGETHER).out_of_scope()
        remaining = [change for change in remaining if not _is_workload_change(change)]

    has_covered_lines = len(remaining) < len(changes)
    old_config, new_config = old.device.cluster, new.device.cluster
    # Without a simulation of corosync, a longer token timeout is still known to be safe.
    if cluster is None and old_config and new_config and _raises_token(old_config, new_config, new):
        remaining = [change for change in remaining if clause_key(change.setting.clause) not in _TOKEN_KEYS]
        new_config = _with_token_of(old_config, new_config)
    # Once a stage has covered a line, a difference between the parsed settings is explained.
    yield from _unverified_remainder(
        remaining, old_config, old_config if has_covered_lines else new_config, new
    )


def _without_defaults(
    changes: Sequence[SettingChange], old: ClusterConfig | None, new: ClusterConfig | None
) -> list[SettingChange]:
    """Remove the changes that only spell out a default of corosync.conf, or that stop doing so."""
    if old is None or new is None or Program.CMAN in {old.program, new.program}:
        return list(changes)
    # A line overrides an earlier line with the same key, so such a key may have another value without it.
    settings = (*old.settings, *new.settings)
    overridden = {split_key(key) for key, value in settings if not is_default(*split_key(key), value)}
    remaining = []
    for change in changes:
        key = clause_key(change.setting.clause)
        value = change.setting.clause.text.partition(": ")[2]
        if key in overridden or not is_default(*key, value):
            remaining.append(change)
    return remaining


def _removes_unused_bind_address(change: SettingChange, old: Configuration, new: Configuration) -> bool:
    """Return whether a change removes a ``bindnetaddr`` that corosync then derives from the node list.

    Corosync 2 derives the addresses of all rings if ring 0 has none.
    """
    if change.kind != "removed" or clause_key(change.setting.clause) != ("totem.interface", "bindnetaddr"):
        return False
    before, after = old.device.cluster, new.device.cluster
    if before is None or after is None or not after.nodes or any(ring.net for ring in after.rings):
        return False
    rings = {ring.number for ring in before.rings}
    return all(rings <= dict(node.addresses).keys() for node in after.nodes)


def _unverified_remainder(
    changes: Sequence[SettingChange],
    old: ClusterConfig | None,
    new: ClusterConfig | None,
    file: Configuration,
) -> Iterator[Unverified]:
    """Report the lines that no stage covers, or the whole new ``file`` if no line explains a difference."""
    for change in changes:
        if change.setting.is_used:
            yield change.unverified(_NOT_EVALUATED)
        else:
            yield change.unverified()
    if not changes and _effective_settings(old) != _effective_settings(new):
        yield Unverified(file=file.coverage.source, reason=_NOT_EVALUATED)


def _evaluate_simulated_lines(
    old: Configuration, new: Configuration, changes: list[SettingChange], cluster: ClusterComparison
) -> tuple[list[Unverified | Assumption], list[SettingChange]]:
    """Return the findings for the lines that the simulation of corosync covers, and the other lines."""
    findings: list[Unverified | Assumption] = []
    link_lines = [] if cluster.error else _lines_of_extra_links(old, new, changes, "added")
    for change in link_lines:
        if cluster.new_link_fault:
            findings.append(change.unverified(cluster.new_link_fault))
        else:
            findings.append(change.unverified("a new corosync link only adds a path").out_of_scope())
    for change in _lines_of_extra_links(new, old, changes, "removed"):
        findings.append(replace(change.unverified("a corosync link is removed"), is_lost_redundancy=True))
        if not cluster.doubt:
            link_lines.append(change)

    remaining = []
    for change in changes:
        if change in link_lines:
            continue
        if old.device.cluster is None or not cluster.covers(change):
            remaining.append(change)
        elif cluster.remedy:
            findings.append(EndangeredNeed.instead_of(change.unverified(cluster.doubt), cluster.remedy))
        elif cluster.doubt:
            findings.append(change.unverified(cluster.doubt))
    return findings, remaining


def _start_conditions(file: Configuration) -> dict[str, str]:
    """Return the conditions for the start of corosync, each with the text of the line that imposes it."""
    cluster = file.device.cluster
    if cluster is None or cluster.program is not Program.COROSYNC:
        return {}
    lines = cluster.text.splitlines()
    conditions = start_conditions(parse(cluster.text, Path(file.coverage.source), []))
    return {condition: lines[entry.line - 1].strip() for condition, entry in conditions.items()}


def _new_start_conditions(old: Configuration, new: Configuration) -> Iterator[Unverified]:
    """Yield the changed lines with which corosync starts only if the nodes meet a further condition."""
    old_conditions = _start_conditions(old)
    for condition, text in _start_conditions(new).items():
        if condition not in old_conditions:
            yield Unverified(
                file=new.coverage.source,
                line=_line_number(new, text),
                change="added",
                text=quote(text),
                reason=redact(f"corosync starts only if {condition}"),
            )


def _line_number(file: Configuration, text: str) -> int:
    """Return the number of the first line with a text, or 0 if there is none."""
    for line in file.coverage.lines:
        if line.text.strip() == text:
            return line.number
    return 0


def _lines_of_extra_links(
    base: Configuration, extended: Configuration, changes: Sequence[SettingChange], kind: str
) -> list[SettingChange]:
    """Return the changes of one kind that give every node a kronosnet link which only ``extended`` has."""
    before, after = base.device.cluster, extended.device.cluster
    if before is None or after is None or not after.nodes:
        return []
    if before.transport is not Transport.KNET or after.transport is not Transport.KNET:
        return []

    address_keys = set()
    sections = set()
    for number in _new_link_numbers(before, after):
        address_keys.add(("nodelist.node", f"ring{number}_addr"))
        sections.add(("totem.interface", HEADER, str(number)))
        sections.add(("totem.interface", "linknumber", str(number)))
    lines = []
    for change in changes:
        clause = change.setting.clause
        describes_new_link = clause_key(clause) in address_keys or clause.context in sections
        if change.kind == kind and describes_new_link:
            lines.append(change)
    return lines


def _new_link_numbers(old: ClusterConfig, new: ClusterConfig) -> set[int]:
    """Return the links on which every node has an address now, and no node had one before."""
    numbers = {number for number, _ in new.nodes[0].addresses}
    for node in new.nodes[1:]:
        numbers &= {number for number, _ in node.addresses}
    for node in old.nodes:
        numbers -= {number for number, _ in node.addresses}
    return numbers


def _raises_token(old: ClusterConfig, new: ClusterConfig, file: Configuration) -> bool:
    """Return whether a change safely increases the cluster's token timeout.

    A longer token timeout only delays failure detection. Return False if the file sets a consensus timeout,
    because that timeout would also have to increase.
    """
    if new.times.consensus_s is not None or not new.token_ms:
        return False
    default_ms = _DEFAULT_TOKEN_MS.get(file.platform.name, math.inf)
    old_token_ms = old.token_ms or default_ms
    return new.token_ms > old_token_ms


def _with_token_of(old: ClusterConfig, new: ClusterConfig) -> ClusterConfig:
    """Return the new configuration with the old token timeout, so that the other settings can be compared."""
    times = replace(new.times, token_s=old.times.token_s)
    return replace(new, token_ms=old.token_ms, times=times)


def _effective_settings(cluster: ClusterConfig | None) -> ClusterConfig | None:
    """Return a cluster configuration without the parts that a harmless line can change."""
    if cluster is None:
        return None
    return replace(cluster, version=None, remarks=(), settings=())
