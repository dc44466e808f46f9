"""Propose the settings of its peers for a node or a switch port, and corrections of shared files.

A difference counts as a fault only if its removal restores a need of the cluster and impairs no other need.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from _mcast.text import join_names
from ..changes.needs.state import SiteState, link_addresses
from ..changes.planned.cluster import align_copy, replace_value, update_stale_copies
from ..changes.planned.description import describe_patches
from ..changes.planned.files import NoPatchError, PlannedFiles
from ..changes.planned.path_patches import proxmox_rules
from ..changes.planned.peer_files import peer_patches
from ..changes.planned.peer_ports import peer_commands
from ..diagnosis.cause_types import Cause, FaultSite
from ..diagnosis.ranking import cited_facts
from ..diagnosis.topics.simulation import UNCLASSIFIED, ModelFinding
from ..facts.event_kinds import NO_OWN_NODE, NO_USABLE_NODE, UNRESOLVED_ADDRESS
from ..facts.logs import LogEvent
from ..facts.traffic import NameAddress
from ..ingest.bundles.service_files import all_files
from ..ingest.load import Site
from ..model.changes import FilePatch
from .change import propose
from .proposals import Proposal
from .reading import Reading, is_only_configuration
from .site_needs import SiteNeeds
lazy from .replica.edits import usual_host_names

_MAX_CANDIDATES = 24
"""The limit for the hosts, and again for the switches."""
_NAME_ERRORS = (UNRESOLVED_ADDRESS, NO_OWN_NODE, NO_USABLE_NODE)
_CONFIGURATION_CAUSES = ("config-mismatch", "crypto-mismatch")


def peer_proposals(needs: SiteNeeds) -> Iterator[Proposal]:
    """Yield a correction for each difference between peers, and for each shared file that may be wrong."""
    yield from islice(_host_proposals(needs), _MAX_CANDIDATES)
    for port, commands in islice(peer_commands(needs.state), _MAX_CANDIDATES):
        text = f"give {port.name} on {port.switch} the settings of the ports with the same role"
        yield propose(text, [commands], FaultSite(switch=port.switch, port=port.name))
    with suppress(NoPatchError):
        for host, text, patches in proxmox_rules(needs.site, needs.state):
            yield propose(text, patches, FaultSite(host=host))


def with_usual_copies(diagnosed: Sequence[Proposal], site: Site, reading: Reading) -> list[Proposal]:
    """Add the corosync.conf of the other nodes to some proposals, if a node has a stale or conflicting copy.

    A replica resets only the settings that keep such a node away, and leaves its other differences. The copy
    therefore replaces a proposal that edits only the same files.
    """
    copy = next(_copy_proposals(site, reading), None)
    if copy is None:
        return list(diagnosed)
    files = {edit.file for edit in copy.fix.change.edits if isinstance(edit, FilePatch)}
    for index, proposal in enumerate(diagnosed):
        edits = proposal.fix.change.edits
        if edits and all(isinstance(edit, FilePatch) and edit.file in files for edit in edits):
            fix = replace(proposal.fix, text=copy.fix.text, steps=copy.fix.steps, change=copy.fix.change)
            completed = replace(proposal, fix=fix, causes=(*proposal.causes, *copy.causes))
            return [*diagnosed[:index], completed, *diagnosed[index + 1 :]]
    return [*diagnosed, copy]


def _copy_proposals(site: Site, reading: Reading) -> Iterator[Proposal]:
    """Yield the corosync.conf of the other nodes for the nodes that have a stale or conflicting copy."""
    causes = tuple(cause for cause in reading.faults if cause.key in _CONFIGURATION_CAUSES)
    # A running corosync may not have loaded its file, so the running state must confirm the conflict.
    if not causes and not is_only_configuration(reading.material):
        return
    files = PlannedFiles(site)
    with suppress(NoPatchError):
        if hosts := update_stale_copies(files):
            names = join_names(hosts)
            remedy = f"copy the whole newer corosync.conf to /etc/corosync on {names}"
            text = f"according to the files, the corosync.conf of {names} has an older config_version"
        elif conflict := align_copy(files):
            host, setting = conflict
            hosts, remedy = [host], f"give corosync.conf on {host} the settings of the other nodes"
            text = f"according to the files, {host} differs from the other nodes in its {setting}"
        else:
            return
        if patches := tuple(files.patches()):
            sites = tuple(FaultSite(host=host) for host in hosts)
            finding = ModelFinding(
                cause=UNCLASSIFIED, text=text, is_confirmed=False, sites=sites, remedy=remedy
            )
            yield Proposal(fix=propose(remedy, patches).fix, causes=causes, findings=(finding,))


def name_proposals(causes: Sequence[Cause], site: Site) -> Iterator[Proposal]:
    """Yield the peers' entries for /etc/hosts of each node that cannot resolve a ring address correctly."""
    for cause in filter(_concerns_names, causes):
        if patches := usual_host_names(cause.devices, list(all_files(site.inputs))):
            text = ", and ".join(f"{describe_patches([patch])} on {patch.device}" for patch in patches)
            yield replace(propose(text, patches), causes=(cause,))


def _concerns_names(cause: Cause) -> bool:
    for fact in cited_facts(cause):
        if isinstance(fact, NameAddress) or (isinstance(fact, LogEvent) and fact.detail in _NAME_ERRORS):
            return True
    return False


def _host_proposals(needs: SiteNeeds) -> Iterator[Proposal]:
    files = PlannedFiles(needs.site)
    for node in needs.state.files:
        for patch in peer_patches(needs.state, files, node):
            text = f"give {patch.path} on {node} the settings of the other nodes"
            yield propose(text, [patch], FaultSite(host=node))
    for key, old, new in _suspect_values(needs.state):
        files = PlannedFiles(needs.site)
        with suppress(NoPatchError):
            replace_value(files, key, old, new)
            if patches := tuple(files.patches()):
                yield propose(f"change {key} in corosync.conf from {old} to {new}", patches, FaultSite())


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
