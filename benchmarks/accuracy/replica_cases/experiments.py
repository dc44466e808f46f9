"""Let corosync sort random changes into harmful and harmless ones, and record the resulting lab."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict, replace
from pathlib import Path
from random import Random

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases.grammar import KINDS, READ_AT_START, draw_change, shuffle_kinds
from benchmarks.accuracy.replica_cases.lab import Lab, Node
from benchmarks.accuracy.replica_cases.sites import Site, generate_site
from benchmarks.accuracy.replica_cases.values import Change

MCAST = str(Path(sys.executable).with_name("mcast"))
_SCREENING_TOKEN_MS, _SCREENING_S = 600, 1.5
"""Screening only proposes changes, so it can use a token timeout that the host's load may exceed."""
_BATCH_SIZES = (1, 1, 1, 1, 1, 1, 2, 2, 2, 3, 3, 4, 4, 6, 8, 12, 16, 24, 32, 48)
_MAX_SUSPECTS, _MAX_REBUILDS, _MAX_PAUSED_LABS, _ATTEMPTS = 4, 16, 6, 3
_PAIR_SHARE, _RESTART_SHARE = 0.15, 0.3
_LIST_RULES = "nft list ruleset; for tool in iptables ip6tables; do $tool{suffix}-save; done"
_NOT_A_RULE = re.compile(r"(table|chain|set|type|flags|elements) |[#*:}]|COMMIT|$")


class PauseError(LabError):
    """The host's load disturbed a lab, which can be repeated with the same changes."""


def is_healthy_seed(seed: int) -> bool:
    """Return whether a seed gets only harmless changes. Any 130 consecutive seeds include 30 such seeds."""
    return seed % 13 in (0, 4, 8)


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
        is_listed = identify and "firewall" in KINDS[change.kind].classes and not sets_policy
        before = _list_rules(lab, change.host) if is_listed else set()
        if not lab.apply(change):
            raise LabError(f"a change was rejected on {change.host}: {'; '.join(change.commands)}")
        added = sorted(_list_rules(lab, change.host) - before) if is_listed else []
        rules = [[rule] for rule in added if [rule] not in change.identifiers]
        applied.append(replace(change, identifiers=[*change.identifiers, *rules]))
    return applied


def await_outage(lab: Lab, faults: Sequence[Change], *, restart: bool) -> str:
    """Let applied changes take effect. Return the persistent outage, or "" if there is none."""
    lab.expire_caches()
    if restart:
        lab.restart(sorted({fault.host for fault in faults}))
    time.sleep(2 + 2 * lab.token_s)
    return lab.observe_outage(2)


def _causes_outage(site: Site, background: Sequence[Change], fault: Change, *, restart: bool) -> bool:
    with Lab(replace(site, holds_token_early=True)) as lab:
        if not (all(map(lab.apply, background)) and lab.start() and lab.apply(fault)):
            _log("could not test:", [fault])
            return False
        outage = await_outage(lab, [fault], restart=restart)
        _log(f"{outage or 'no outage'}{' (paused)' * lab.was_paused()}:", [fault])
        return bool(outage) and not lab.was_paused()


def _open_screening_lab(site: Site) -> Lab:
    return Lab(replace(site, token_ms=_SCREENING_TOKEN_MS, holds_token_early=True))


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


def _find_harmless_changes(site: Site, rng: Random) -> list[Change]:
    """Return two to four changes per node with which a cluster starts and runs without trouble."""
    wanted = [node for node in range(len(site.nodes)) for _ in range(rng.randint(2, 4))]
    rng.shuffle(wanted)
    changes: list[Change] = []
    for _ in range(_MAX_REBUILDS + 2 * len(site.nodes)):
        with _open_screening_lab(site) as lab:
            if not (all(map(lab.apply, changes)) and lab.start()):
                _log("the cluster did not form:", changes[::-1])
                del changes[-2:]
                continue
            while len(changes) < len(wanted):
                kind = shuffle_kinds(rng)[0]
                change = draw_change(site, wanted[len(changes)], kind, rng)
                if change is None or kind == READ_AT_START or not lab.apply(change):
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
    shutil.copyfile(archive, folder / archive.name)


def _reject_pauses(lab: Lab) -> None:
    # Even a pause during startup would appear in the archives, as evidence of a fault that is not labelled.
    if lab.was_paused(include_startup=True):
        raise PauseError("the host's load paused corosync")


def _record_once(
    site: Site, harmless: list[Change], faults: list[Change], folder: Path, *, restart: bool
) -> dict:
    """Build the final lab and collect its archives. Its healthy phase is the control for the faults."""
    with Lab(site, lock_memory=True) as lab:
        harmless = apply_all(lab, harmless, identify=True)
        has_formed = lab.start()
        _reject_pauses(lab)
        if not has_formed:
            raise LabError("the cluster did not form with the harmless changes")
        lab.expire_caches()
        if not lab.stays_healthy(8 if faults else 20):
            raise LabError("the harmless changes disturbed the cluster")
        faults = apply_all(lab, faults, identify=True)
        if faults and not await_outage(lab, faults, restart=restart):
            commands = "; ".join(command for fault in faults for command in fault.commands)
            raise LabError(f"no effect together with the harmless changes: {commands}")
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        with ThreadPoolExecutor(min(len(site.nodes), 5)) as pool:
            list(pool.map(lambda node: _collect(node, folder), lab.nodes.values()))
        outage = lab.observe_outage(1) if faults else ""
        if not (outage if faults else lab.stays_healthy(2)):
            raise LabError("the state of the cluster changed during the collection")
        _reject_pauses(lab)
    return {
        "seed": site.seed,
        "site": site.describe(),
        "node_count": len(site.nodes),
        "kernel": os.uname().release,
        "outage": outage,
        "restart": restart,
        "faults": [asdict(change) for change in faults],
        "harmless": [asdict(change) for change in harmless],
    }


def _record(site: Site, harmless: list[Change], faults: list[Change], folder: Path, *, restart: bool) -> dict:
    for _ in range(_MAX_PAUSED_LABS):
        with suppress(PauseError):
            return _record_once(site, harmless, faults, folder, restart=restart)
    raise LabError(f"the host's load paused corosync in {_MAX_PAUSED_LABS} labs")


def generate(seed: int, node_count: int | None, folder: Path) -> dict:
    """Write the archives of a seed to FOLDER/input, and return the ground truth."""
    site, rng = generate_site(seed, node_count), Random(f"plan {seed}")
    count = 0 if is_healthy_seed(seed) else 1 + (rng.random() < _PAIR_SHARE)
    restart = count > 0 and rng.random() < _RESTART_SHARE
    faults: list[Change] = []
    discarded = []
    for attempt in range(_ATTEMPTS + 1):
        try:
            # Faults that failed twice with different harmless changes are too unreliable to keep.
            if count and (not faults or attempt == 2):
                faults = _find_faults(site, count, Random(f"faults {seed} {attempt}"), restart=restart)
            harmless = _find_harmless_changes(site, Random(f"harmless {seed} {attempt}"))
            if count > 1 and not all(
                _causes_outage(site, harmless, fault, restart=restart) for fault in faults
            ):
                raise LabError("a harmless change hides one of the two faults")
            return _record(site, harmless, faults, folder / "input", restart=restart) | {
                "discarded": discarded
            }
        except LabError as error:
            _log(f"discarded: {error}")
            discarded.append(str(error))
    raise LabError(json.dumps(discarded))


def collect_again(truth: dict, folder: Path) -> dict:
    """Rebuild a recorded lab, write new archives to FOLDER/input, and return the updated ground truth."""
    site = generate_site(truth["seed"], truth["node_count"])
    harmless, faults = ([Change(**change) for change in truth[key]] for key in ("harmless", "faults"))
    discarded = list(truth["discarded"])
    for _ in range(_ATTEMPTS):
        try:
            recorded = _record(site, harmless, faults, folder / "input", restart=truth["restart"])
            return recorded | {"discarded": discarded}
        except LabError as error:
            discarded.append(str(error))
    raise LabError(json.dumps(discarded))
