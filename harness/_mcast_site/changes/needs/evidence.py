"""Read the health and the interfaces that the archives and the status output of a site show."""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache

from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.topics.hosts.configured_state import deviations
from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.diagnosis.topics.hosts.identities import renamed_adapters
from _mcast_site.facts.hosts import Interface
from _mcast_site.health.observation import observe_present
from _mcast_site.health.symptom import Symptom
from _mcast_site.ingest.bundles import MemberKind
from _mcast_site.ingest.file_parser import FileStatus
from _mcast_site.ingest.host_inputs import applied_network_files
from _mcast_site.ingest.load import Site
from _mcast_site.model.names import match_device_name
from .state import ByIdentity


@dataclass(frozen=True, slots=True, kw_only=True)
class SiteEvidence:
    """The present symptom of a site, and the interfaces in its archives. Both use the names in ``facts``."""

    facts: FactIndex
    symptom: Symptom
    interfaces: tuple[Interface, ...]

    def names(self, nodes: Iterable[str]) -> dict[str, str]:
        """Return some nodes by the names that they have in the symptom."""
        traffic = self.facts.traffic
        return {traffic.name_of(node): node for node in nodes}


def read_evidence(site: Site) -> SiteEvidence | None:
    """Return the evidence of a site, or None if it has only configuration files. The result is cached."""
    return _read_evidence(ByIdentity(site))


@lru_cache(maxsize=4)
def _read_evidence(key: ByIdentity[Site]) -> SiteEvidence | None:
    site = key.value
    if not site.inputs.snapshots and not _has_output(site):
        return None
    material = site.outputs()
    facts = FactIndex(material.facts, material.log_contexts)
    # A pasted listing may be an excerpt, so it does not show that an interface is missing.
    collected = {snapshot.host for snapshot in site.inputs.snapshots}
    interfaces = tuple(interface for interface in facts.all(Interface) if interface.where in collected)
    return SiteEvidence(facts=facts, symptom=observe_present(facts), interfaces=interfaces)


def _has_output(site: Site) -> bool:
    """Return whether a site has any command output. Searching all configurations for it would be slow."""
    for member in site.inputs.members:
        is_output = bool(member.command) and not member.path
        if is_output or member.kind is MemberKind.LOG:
            return True
    files = (site.parse(member) for member in site.selection.members)
    return any(file.status in {FileStatus.OUTPUT, FileStatus.LOG} or file.output_lines for file in files)


def listing_of(host: str, interfaces: Iterable[Interface], site: Site) -> dict[str, Interface]:
    """Return the listed interfaces of one host by their names, including the alternative names."""
    listing: dict[str, Interface] = {}
    listed = [interface for interface in interfaces if is_same_host(interface.where, host, site)]
    # Several commands list each interface, and only some of them show its addresses.
    for interface in HostFacts(host, listed).interfaces.values():
        listing.update(dict.fromkeys((interface.name, *interface.altnames), interface))
    return listing


def is_same_host(collected: str, host: str, site: Site) -> bool:
    """Return whether the host name of an archive refers to a host of a site."""
    return bool(match_device_name(site.aliases.get(collected, collected), [host]))


def current_card_names(host: str, site: Site) -> dict[str, str]:
    """Return the name that each renamed card of a host already has, by the name that its files use."""
    evidence = read_evidence(site) if site.inputs.snapshots else None
    if evidence is None:
        return {}
    names = {}
    for collected, renamed in evidence.facts.derived(renamed_adapters).items():
        if is_same_host(collected, host, site):
            names.update({each.old_name: each.adapter.name for each in renamed})
    return names


def has_settled_hooks(host: str, site: Site) -> bool:
    """Return whether the archive of a host records the results of its hooks.

    A setting that differs from the files may come from a hook, which would then change it again.
    """
    if not any(is_same_host(member.host, host, site) for member in applied_network_files(site.inputs)):
        return False
    return not any(is_same_host(drifted, host, site) for drifted in drifted_hosts(site))


def drifted_hosts(site: Site) -> set[str]:
    """Return the collected hosts whose running state differs from their files, apart from missing cards."""
    evidence = read_evidence(site) if site.inputs.snapshots else None
    if evidence is None:
        return set()
    return {deviation.host.name for deviation in evidence.facts.derived(deviations) if not deviation.adapter}
