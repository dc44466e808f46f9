"""Repair a node or a switch port with the settings of its healthy peers.

A difference counts as a fault only if its removal restores a need of the cluster and impairs no other need.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice

from multicast_harness._internal.diagnostics.diagnosis.cause_types import FaultSite
from multicast_harness._internal.diagnostics.diagnosis.fact_types.hosts import Interface
from multicast_harness._internal.diagnostics.diagnosis.topics.simulation import UNCLASSIFIED, ModelFinding
from multicast_harness._internal.errors import HarnessError
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.reporting.case import CaseFix, FixStep
from multicast_harness._internal.site.changes import FilePatch, SiteChange, SwitchCommands
from multicast_harness._internal.workflows.case.change import patch_steps
from multicast_harness._internal.workflows.case.reading import Reading, is_only_configuration
from multicast_harness._internal.workflows.case.site_needs import SiteNeeds, describe_needs
from multicast_harness._internal.workflows.emit.site_change import describe_test
from multicast_harness._internal.workflows.health.observation import observe
from multicast_harness._internal.workflows.needs.delivery import Health
from multicast_harness._internal.workflows.needs.state import SiteState, link_addresses
from multicast_harness._internal.workflows.planned.apply import apply_change
from multicast_harness._internal.workflows.planned.cluster import align_copy, replace_value
from multicast_harness._internal.workflows.planned.files import NoPatchError, PlannedFiles
from multicast_harness._internal.workflows.planned.path_patches import path_patches
from multicast_harness._internal.workflows.planned.peer_files import peer_patches
from multicast_harness._internal.workflows.planned.peer_ports import SwitchPort, peer_commands

_MAX_CANDIDATES = 24
"""The limit for the hosts, and again for the switches."""


@dataclass(frozen=True, slots=True, kw_only=True)
class _PeerFixCandidate:
    """A change to the node or port at ``site``, or else to corosync.conf, and the check that evaluates it."""

    site: FaultSite
    text: str
    change: SiteChange
    check: SiteNeeds
    has_access_list: bool = False

    @property
    def restored(self) -> set[str]:
        return set(self.check.restored_needs(self.change))


def find_peer_fix(fix: CaseFix | None, site: Site, reading: Reading) -> tuple[CaseFix, ModelFinding] | None:
    """Return a fix that is better than ``fix`` and the fault that it implies, or None if there is none."""
    lacks_fix = fix is None or bool(fix.change.obstacles)
    try:
        site.check()
        candidates = [
            *islice(_host_candidates(site, reading, lacks_fix=lacks_fix), _MAX_CANDIDATES),
            *islice(_port_candidates(site), _MAX_CANDIDATES),
        ]
    except HarnessError:  # There is no cluster, or the model has already reported the error.
        return None
    working = [each for each in candidates if each.restored & each.check.unmet.keys()]
    if not working:
        # A running corosync may not have loaded its file, so the running state must confirm the conflict.
        is_diagnosed = any(cause.key == "config-mismatch" for cause in reading.faults)
        if lacks_fix and (is_diagnosed or is_only_configuration(reading.material)):
            return _copy_fix(site)
        return None
    best = max(working, key=lambda each: (len(each.restored), -_size(each.change)))
    if any(each.site != best.site and each.restored == best.restored for each in working):
        return None  # Two peers differ from each other, and the files do not show which of them is right.
    if fix is not None and not _is_better(best, fix):
        return None
    return _describe(best, fix)


def _copy_fix(site: Site) -> tuple[CaseFix, ModelFinding] | None:
    """Return the fix for a node whose corosync.conf conflicts with that of its peers, or None."""
    files = PlannedFiles(site)
    try:
        conflict = align_copy(files)
        patches = tuple(files.patches())
    except NoPatchError:
        return None
    if conflict is None or not patches:
        return None
    host, setting = conflict
    change = apply_change(SiteChange(edits=patches), site)
    remedy = f"give corosync.conf on {host} the settings of the other nodes"
    text = f"according to the files, {host} differs from the other nodes in its {setting}"
    fix = CaseFix(
        text=remedy, is_verified=False, steps=tuple(patch_steps(change)), notes=(text,), change=change
    )
    sites = (FaultSite(host=host),)
    return fix, ModelFinding(cause=UNCLASSIFIED, text=text, is_confirmed=False, sites=sites, remedy=remedy)


def _host_candidates(site: Site, reading: Reading, *, lacks_fix: bool) -> Iterator[_PeerFixCandidate]:
    symptom = observe(reading.facts)
    isolated = [node for node, view in symptom.views.items() if view.count == 1 and not symptom.is_past]
    check = SiteNeeds(site, reading.facts.all(Interface), isolated)
    if not check.unmet:
        return
    files = PlannedFiles(check.site)
    for node in check.state.files:
        for patch in peer_patches(check.state, files, node):
            yield _PeerFixCandidate(
                site=FaultSite(host=node),
                text=f"give {patch.path} on {node} the settings of the other nodes",
                change=apply_change(SiteChange(edits=(patch,)), site),
                check=check,
            )
    for key, old, new in _suspect_values(check.state):
        files = PlannedFiles(site)
        with suppress(NoPatchError):
            replace_value(files, key, old, new)
            if patches := tuple(files.patches()):
                text = f"change {key} in corosync.conf from {old} to {new}"
                change = apply_change(SiteChange(edits=patches), site)
                yield _PeerFixCandidate(site=FaultSite(), text=text, change=change, check=check)
    if lacks_fix:
        for host, text, patches in path_patches(check.site, check.state):
            change = apply_change(SiteChange(edits=patches), site)
            yield _PeerFixCandidate(site=FaultSite(host=host), text=text, change=change, check=check)


def _suspect_values(state: SiteState) -> Iterator[tuple[str, str, str]]:
    """Yield the key, the value and the replacement of each setting of corosync.conf that may be wrong."""
    yield "ttl", "0", "1"
    for node in state.files:
        host, links = state.hosts[node], link_addresses(state.config, node)
        for number, address in links.items():
            if address is None or host.find(address):
                continue
            peers = [link_addresses(state.config, peer).get(number) for peer in state.files if peer != node]
            for own in (each.value for each in host.addresses if each.value.ip not in links.values()):
                if address in own.network:
                    # The interface may be wrong instead, unless /etc/hosts agrees with it.
                    is_right = own.ip == host.named_address
                else:
                    is_right = all(peer is not None and peer in own.network for peer in peers)
                if is_right:
                    yield f"ring{number}_addr", str(address), str(own.ip)


def _port_candidates(site: Site) -> Iterator[_PeerFixCandidate]:
    if not site.switches:
        return
    check = SiteNeeds(site)
    if not check.unmet:
        return
    for port, commands in peer_commands(check.state):
        yield _PeerFixCandidate(
            site=FaultSite(switch=port.switch, port=port.name),
            text=f"give {port.name} on {port.switch} the settings of the ports with the same role",
            change=apply_change(SiteChange(edits=(commands,)), site),
            check=check,
            has_access_list=_has_access_list(check.state, port),
        )


def _has_access_list(state: SiteState, port: SwitchPort) -> bool:
    device = state.switches[port.switch].configuration.device
    found = device.lags.get(port.name) or device.ports.get(port.name)
    return found is not None and bool(found.acl_in or found.acl_out)


def _size(change: SiteChange) -> int:
    """Return the number of commands and changed lines."""
    size = 0
    for edit in change.edits:
        if isinstance(edit, SwitchCommands):
            size += len(edit.commands)
        elif isinstance(edit, FilePatch):
            size += sum(len(hunk.removed) + len(hunk.added) for hunk in edit.hunks)
    return size


def _is_better(candidate: _PeerFixCandidate, fix: CaseFix) -> bool:
    """Return whether a candidate should replace the fix that the model, a replica or a rule has proposed."""
    device = candidate.site.host or candidate.site.switch
    has_same_device = any(edit.device == device for edit in fix.change.edits)
    restored = set(candidate.check.restored_needs(fix.change))
    if not restored:
        # A verified change to another device removes a fault that the needs do not show.
        return has_same_device or not fix.is_verified or candidate.check.impairs_need(fix.change)
    if restored != candidate.restored:
        return restored < candidate.restored
    if candidate.has_access_list:
        return False  # The peers may have no list, whereas the other fix opens only what the cluster needs.
    if candidate.site.host or not has_same_device:
        return not has_same_device
    # The other fix may work around the deviating port, or change more of its settings than necessary.
    commands = fix.change.switch_commands(device)
    changes_port = commands is not None and any(
        key.port == candidate.site.port for key, _ in commands.intended
    )
    return not changes_port or _size(candidate.change) < _size(fix.change)


def _describe(candidate: _PeerFixCandidate, replaced: CaseFix | None) -> tuple[CaseFix, ModelFinding]:
    steps = list(patch_steps(candidate.change))
    for edit in candidate.change.edits:
        if isinstance(edit, SwitchCommands):
            notes = (describe_test(edit),)
            step = FixStep(
                device=edit.device, text=candidate.text, commands=edit.commands, undo=edit.undo, notes=notes
            )
            steps.append(step)
    restored, remaining = [], list(replaced.remaining if replaced else ())
    for name, need in candidate.check.unmet.items():
        if name in candidate.restored:
            restored.append(need)
        elif need.health is Health.BROKEN:
            remaining.append(describe_needs([need]))
    text = f"according to the files, {describe_needs(restored)}; this no longer applies after the change"
    fix = CaseFix(
        text=candidate.text,
        is_verified=False,
        steps=tuple(steps),
        notes=(text,),
        remaining=tuple(dict.fromkeys(remaining)),
        change=candidate.change,
    )
    sites = () if candidate.site == FaultSite() else (candidate.site,)
    finding = ModelFinding(cause=UNCLASSIFIED, text=text, is_confirmed=False, sites=sites, remedy=fix.text)
    return fix, finding
