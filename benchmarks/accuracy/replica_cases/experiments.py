"""Let corosync sort random changes into harmful and harmless ones, and record the resulting lab."""

import io
import json
import os
import re
import shlex
import shutil
import sys
import tarfile
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from random import Random
from typing import Any

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases.grammar import KINDS, READ_AT_START, draw_change, shuffle_kinds
from benchmarks.accuracy.replica_cases.lab import Lab, Node, Outage
from benchmarks.accuracy.replica_cases.outside_faults import OUTSIDE_KINDS, Target
from benchmarks.accuracy.replica_cases.plans import HEALTHY, HOST, build_site, get_kind
from benchmarks.accuracy.replica_cases.sites import FOREIGN_HOST, Site
from benchmarks.accuracy.replica_cases.switch_files import format_configuration
from benchmarks.accuracy.replica_cases.tracked_faults import TRACKED, draw_tracked_fault
from benchmarks.accuracy.replica_cases.values import Change

MCAST = str(Path(sys.executable).with_name("mcast"))
_SCREENING_TOKEN_MS, _SCREENING_S = 600, 1.5
"""Screening only proposes changes, so it can use a token timeout that the host's load may exceed."""
_BATCH_SIZES = (1, 1, 1, 1, 1, 1, 2, 2, 2, 3, 3, 4, 4, 6, 8, 12, 16, 24, 32, 48)
_MAX_SUSPECTS, _MAX_REBUILDS, _MAX_PAUSED_LABS, _ATTEMPTS = 4, 16, 6, 3
_PAIR_SHARE, _RESTART_SHARE = 0.15, 0.3
MEMBERSHIP_TIMEOUT_S = 270
_REPEATED_CONTROL_S = 3
"""The healthy phase of a rebuilt lab, whose harmless changes have already passed the longer test."""
_LIST_RULES = "nft list ruleset; for tool in iptables ip6tables; do $tool{suffix}-save; done"
_NOT_A_RULE = re.compile(r"(table|chain|set|type|flags|elements) |[#*:}]|COMMIT|$")


class PauseError(LabError):
    """The host's load disturbed a lab, which can be repeated with the same changes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """Everything that is needed to build a lab and to break it."""

    site: Site
    kind: str
    harmless: Sequence[Change]
    faults: Sequence[Change]
    restart: bool = False

    @classmethod
    def from_truth(cls, truth: Mapping[str, Any]) -> Case:
        return cls(
            site=build_site(truth),
            kind=get_kind(truth),
            harmless=[Change(**change) for change in truth["harmless"]],
            faults=[Change(**change) for change in truth["faults"]],
            restart=truth["restart"],
        )

    @property
    def patience(self) -> int:
        return 3 if self.kind in OUTSIDE_KINDS and OUTSIDE_KINDS[self.kind].is_intermittent else 1

    @property
    def paused_nodes(self) -> list[str]:
        return [fault.host for fault in self.faults if fault.kind == "paused-node"]


def normalise_rule(text: str) -> str:
    """Remove the counters, handles and quotation marks, which differ between the listings of one rule."""
    text = re.sub(r"\bcounter\b( packets \d+ bytes \d+)?|\[\d+:\d+\]|# handle \d+|[\"'`]", "", text)
    return " ".join(text.split())


def _log(text: str, changes: Sequence[Change] = ()) -> None:
    """Write to the worker's console, whose end is shown if the lab fails."""
    print(time.strftime("%T"), text, *(change.commands[-1] for change in changes[:3]), flush=True)


def _list_rules(lab: Lab, host: str) -> set[str]:
    listing = lab.nodes[host].run(_LIST_RULES.format(suffix=lab.site.iptables_suffix), check=False)
    return {line for line in map(normalise_rule, listing.splitlines()) if not _NOT_A_RULE.match(line)}


def apply_all(lab: Lab, changes: Sequence[Change], *, identify: bool = False) -> list[Change]:
    """Apply changes that must succeed. With ``identify``, add the listed rules to their identifiers."""
    applied = []
    for change in changes:
        # The accept rules that come with a drop policy do not identify it.
        sets_policy = any("policy" in identifier for identifier in change.identifiers)
        is_firewall = change.kind in KINDS and "firewall" in KINDS[change.kind].classes
        is_listed = identify and is_firewall and not sets_policy
        before = _list_rules(lab, change.host) if is_listed else set()
        if not lab.apply(change):
            raise LabError(f"a change was rejected on {change.host}: {lab.last_rejection}")
        added = sorted(_list_rules(lab, change.host) - before) if is_listed else []
        rules = [[rule] for rule in added if [rule] not in change.identifiers]
        applied.append(replace(change, identifiers=[*change.identifiers, *rules]))
    return applied


def await_outage(lab: Lab, case: Case) -> Outage | None:
    """Let the applied faults of a case take effect, and return the outage if it persists."""
    if case.kind == HOST:
        lab.expire_caches()
        lab.restart(sorted({fault.host for fault in case.faults if case.restart}))
    elif case.kind == TRACKED:
        time.sleep(2)
        lab.restart([case.faults[0].host], as_reboot=True)
    else:
        time.sleep(OUTSIDE_KINDS[case.kind].delay_s)
    time.sleep(2 + 2 * lab.token_s)
    return lab.observe_outage(2, case.patience)


def _causes_outage(site: Site, background: Sequence[Change], fault: Change, *, restart: bool) -> bool:
    with Lab(replace(site, holds_token_early=True)) as lab:
        if not (all(map(lab.apply, background)) and lab.start() and lab.apply(fault)):
            _log("could not test:", [fault])
            return False
        outage = await_outage(
            lab, Case(site=site, kind=HOST, harmless=background, faults=[fault], restart=restart)
        )
        _log(f"{outage.text if outage else 'no outage'}{' (paused)' * lab.was_paused()}:", [fault])
        return bool(outage) and not lab.was_paused()


def _open_screening_lab(site: Site) -> Lab:
    return Lab(replace(site, token_ms=_SCREENING_TOKEN_MS, holds_token_early=True, message_size=3000))


def _disturbs(lab: Lab) -> bool:
    lab.expire_caches()
    time.sleep(_SCREENING_S)
    trouble = lab.find_logged_trouble()
    if trouble:
        _log(f"screening: {trouble}")
    return bool(trouble)


def _screen(site: Site, batches: Iterator[list[Change]]) -> list[Change]:
    """Apply batches to one lab until corosync logs trouble. Return the accepted changes of the last batch."""
    with _open_screening_lab(site) as lab:
        if not lab.start():
            raise LabError("the unchanged cluster did not form")
        for batch in batches:
            accepted = [change for change in batch if lab.apply(change)]
            if accepted and _disturbs(lab):
                return accepted
    return []


def _find_fault(site: Site, kind: str, rng: Random, *, restart: bool) -> Change | None:
    """Return a random change of one kind that breaks an otherwise unchanged cluster, if one is found."""
    batches = []
    for size in _BATCH_SIZES:
        drawn = [draw_change(site, rng.randrange(len(site.nodes)), kind, rng) for _ in range(size)]
        batches += [list(filter(None, drawn))] if any(drawn) else []
    if not batches:
        return None
    remaining = iter(batches)
    for _ in range(_MAX_SUSPECTS):
        suspects = next(remaining) if kind == READ_AT_START else _screen(site, remaining)
        if not suspects:
            return None
        if len(suspects) > 1:
            suspects = _screen(site, ([suspect] for suspect in suspects))
        if suspects and _causes_outage(site, [], suspects[0], restart=restart):
            return suspects[0]
    return None


def _find_faults(site: Site, count: int, rng: Random, *, restart: bool) -> list[Change]:
    faults = []
    for kind in shuffle_kinds(rng):
        if kind == READ_AT_START and not restart:
            continue
        if fault := _find_fault(site, kind, rng, restart=restart):
            faults.append(fault)
        if len(faults) == count:
            return faults
    raise LabError("no harmful change was found")


def _find_harmless_changes(site: Site, kind: str, rng: Random) -> list[Change]:
    """Return a few changes per node with which a cluster starts and runs without trouble."""
    # A change that drops IGMP would pass this short test.
    if site.has_querier:
        return []
    limits = (2, 4) if kind in (HEALTHY, HOST) and not site.needs_guest_kernel else (1, 2)
    wanted: list[int] = []
    for node in range(len(site.nodes)):
        wanted += [node] * rng.randint(*limits)
    rng.shuffle(wanted)
    changes: list[Change] = []
    for _ in range(_MAX_REBUILDS + 2 * len(site.nodes)):
        with _open_screening_lab(site) as lab:
            if not (all(map(lab.apply, changes)) and lab.start()):
                _log("the cluster did not form:", changes[::-1])
                del changes[-2:]
                continue
            while len(changes) < len(wanted):
                tool = shuffle_kinds(rng)[0]
                change = draw_change(site, wanted[len(changes)], tool, rng)
                if change is None or tool == READ_AT_START or not lab.apply(change):
                    continue
                if _disturbs(lab):
                    break
                changes.append(change)
            else:
                if lab.stays_healthy(_SCREENING_S):
                    return changes
                changes.pop()
    raise LabError("too few harmless changes were found")


def _collect(node: Node, folder: Path) -> None:
    node.run(f"mkdir /run/out; cd /run/out; {shlex.quote(MCAST)} collect")
    (archive,) = node.path("/run/out").glob("*.tar.gz")
    with tarfile.open(archive) as source, tarfile.open(folder / archive.name, "w:gz") as copy:
        for member in source:
            content = source.extractfile(member)
            if content is not None and member.name.endswith("/proc/net/softnet_stat"):
                # This file counts the drops of all namespaces, including the storms of other labs.
                content = io.BytesIO(re.sub(rb"(?m)^(\w{8}) \w{8}", rb"\1 00000000", content.read()))
            copy.addfile(member, content)


def _write_input(lab: Lab, folder: Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    hosts = [host for name, host in lab.hosts.items() if name != FOREIGN_HOST]
    with ThreadPoolExecutor(min(len(hosts), 5)) as pool:
        list(pool.map(lambda host: _collect(host, folder), hosts))
    if lab.site.shows_configuration:
        for name, switch in lab.switches.items():
            (folder / f"{name}.cfg").write_text(format_configuration(switch))


def _reject_pauses(lab: Lab, ignored: Sequence[str] = ()) -> None:
    # Even a pause during startup would appear in the archives, as evidence of a fault that is not labelled.
    if lab.was_paused(include_startup=True, ignored=ignored):
        raise PauseError("the host's load paused corosync")


def _record_once(case: Case, folder: Path, control_s: float) -> dict:
    """Build the final lab and collect its archives. Its healthy phase is the control for the faults."""
    site = case.site
    with Lab(site, lock_memory=True) as lab:
        harmless = apply_all(lab, case.harmless, identify=True)
        has_formed = lab.start()
        _reject_pauses(lab)
        if not has_formed:
            raise LabError("the cluster did not form with the harmless changes")
        lab.expire_caches()
        if not lab.stays_healthy(control_s):
            raise LabError(f"the harmless changes disturbed the cluster: {lab.last_trouble}")
        faults = apply_all(lab, case.faults, identify=True)
        before = await_outage(lab, case) if faults else None
        if faults and not before:
            commands = "; ".join(fault.summary or "; ".join(fault.commands) for fault in faults)
            raise LabError(f"no effect together with the harmless changes: {commands}")
        _write_input(lab, folder)
        after = lab.observe_outage(1, case.patience) if faults else None
        if not (after if faults else lab.stays_healthy(2)):
            raise LabError("the state of the cluster changed during the collection")
        _reject_pauses(lab, case.paused_nodes)
        if case.kind != HOST and lab.list_stopped_nodes():
            raise LabError("corosync crashed, which would be a second fault")
    return {
        "site": site.describe(),
        "kernel": os.uname().release,
        "outage": after.text if after else "",
        "symptoms": sorted(before.symptoms | after.symptoms) if before and after else [],
        "restart": case.restart,
        "faults": [asdict(change) for change in faults],
        "harmless": [asdict(change) for change in harmless],
    }


def _record(case: Case, folder: Path, control_s: float) -> dict:
    for _ in range(_MAX_PAUSED_LABS):
        try:
            return _record_once(case, folder, control_s)
        except PauseError as error:
            _log(f"repeated: {error}")
    raise LabError(f"the host's load paused corosync in {_MAX_PAUSED_LABS} labs")


def _choose_control_s(case: Case) -> float:
    """Return how long a new lab must stay healthy with only its harmless changes."""
    if case.faults:
        return 12
    return MEMBERSHIP_TIMEOUT_S if case.site.has_querier else 20


def _draw_host_case(site: Site, attempt: int, previous: Case | None) -> Case:
    rng = Random(f"plan {site.seed}")
    count, restart = 1 + (rng.random() < _PAIR_SHARE), rng.random() < _RESTART_SHARE
    # Faults that failed twice with different harmless changes are too unreliable to keep.
    if previous and attempt != 2:
        faults = previous.faults
    else:
        faults = _find_faults(site, count, Random(f"faults {site.seed} {attempt}"), restart=restart)
    harmless = _find_harmless_changes(site, HOST, Random(f"harmless {site.seed} {attempt}"))
    return Case(site=site, kind=HOST, harmless=harmless, faults=faults, restart=restart)


def _draw_case(site: Site, kind: str, attempt: int, previous: Case | None) -> Case:
    if kind == HOST:
        return _draw_host_case(site, attempt, previous)
    rng = Random(f"faults {site.seed} {attempt}")
    if kind == TRACKED:
        harmless, faults = draw_tracked_fault(site, rng)
        return Case(site=site, kind=kind, harmless=harmless, faults=faults)
    faults = [] if kind == HEALTHY else OUTSIDE_KINDS[kind].draw(Target(site, kind, rng))
    # The parameters of an outside fault are the more likely reason for a failed attempt.
    if previous and faults and attempt % 2:
        return replace(previous, faults=faults)
    harmless = _find_harmless_changes(site, kind, Random(f"harmless {site.seed} {attempt}"))
    return Case(site=site, kind=kind, harmless=harmless, faults=faults)


def _reject_hidden_faults(case: Case) -> None:
    for fault in case.faults if case.kind == HOST and len(case.faults) > 1 else ():
        if not _causes_outage(case.site, case.harmless, fault, restart=case.restart):
            raise LabError("a harmless change hides one of the two faults")


def generate(plan: Mapping[str, Any], folder: Path) -> dict:
    """Write the archives and configurations of a plan to FOLDER/input, and return the ground truth."""
    site, case, discarded = build_site(plan), None, []
    for attempt in range(_ATTEMPTS + 1):
        try:
            case = _draw_case(site, plan["kind"], attempt, case)
            _reject_hidden_faults(case)
            return (
                dict(plan)
                | _record(case, folder / "input", _choose_control_s(case))
                | {"discarded": discarded}
            )
        except LabError as error:
            _log(f"discarded: {error}")
            discarded.append(str(error))
    raise LabError(json.dumps(discarded))


def collect_again(truth: Mapping[str, Any], folder: Path) -> dict:
    """Rebuild a recorded lab, write new archives to FOLDER/input, and return the updated ground truth."""
    discarded = list(truth["discarded"])
    for _ in range(_ATTEMPTS):
        try:
            recorded = _record(Case.from_truth(truth), folder / "input", _REPEATED_CONTROL_S)
            return dict(truth) | recorded | {"discarded": discarded}
        except LabError as error:
            discarded.append(str(error))
    raise LabError(json.dumps(discarded))
