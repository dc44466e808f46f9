"""Take the nodes of a network from the probes or the logs, if the configurations do not name them."""

from collections.abc import Collection, Iterable
from dataclasses import replace
from typing import NamedTuple

from _mcast.assumptions import AssumptionCode
from _mcast_site.diagnosis.fact_index import FactIndex, ProbePair
from _mcast_site.diagnosis.topics.multicast.probe_findings import has_probed_expiry
from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.traffic import ConfiguredNode
from _mcast_site.health.symptom import Symptom
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.draft.nodes import NodeIdentity
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.valid_draft import ValidDraft
from _mcast_site.model.names import match_device_name, to_scenario_name
from ..forecast import MULTICAST_CLUSTER, import_site, node_name
from ..reading import Reading
from ..simulation import is_open_multicast_fault

_LOCAL = "local"
"""The name of a host whose output shows neither its name nor its address."""
_FROM_PROBES = "the nodes are the hosts that the probes name, and one multicast stream replaces their traffic"
_FROM_LOGS = "no node list was given, so the cluster consists of the nodes that the logs name"


class EvidenceNetwork(NamedTuple):
    """An imported network, with a diagnosis and a symptom whose node names refer to its nodes."""

    valid: ValidDraft | None
    reading: Reading
    observed: Symptom


def suspects_network(reading: Reading, observed: Symptom) -> bool:
    """Return whether the evidence shows a loss of multicast that an unknown switch alone could cause."""
    is_lost = observed.loses_multicast or bool(observed.unicast_probes) or observed.onset_s == 0
    is_lost = is_lost or has_probed_expiry(reading.facts)
    return is_lost and bool(reading.faults) and is_open_multicast_fault(reading, observed)


def match_evidence(
    site: Site, valid: ValidDraft | None, reading: Reading, observed: Symptom
) -> EvidenceNetwork:
    """Return a network that has the hosts of a loss of multicast. Raises HarnessError.

    ``valid`` is the import of the site's configurations, if it has any. It is kept if it has those hosts.
    """
    traffic, draft = reading.assessment.traffic, None if valid is None else valid.draft
    known = {node_name(traffic, node.name, node.address) for node in draft.nodes} if draft else set()
    has_node_list = bool(site.cluster and site.cluster.nodes)
    if not reading.faults or (has_node_list and (observed.has_cluster_fault or observed.loses_multicast)):
        return EvidenceNetwork(valid=valid, reading=reading, observed=observed)
    probes, aliases = _probed_paths(reading.facts, known if has_node_list else ())
    if not all(probes.values()):
        names = list(dict.fromkeys(name for path in probes for name in reversed(path)))
        if known.issuperset(names):
            return EvidenceNetwork(valid=valid, reading=reading, observed=replace(observed, probes=probes))
        cluster, observed = "", Symptom(probes=probes)
        assumption = AssumptionCode.GENERIC_TRAFFIC.assumption(file="probes", reason=_FROM_PROBES)
    elif traffic.transport == "udp" and observed.loses_multicast and len(names := _logged(observed)) > 1:
        cluster = site.cluster.text if site.cluster else MULTICAST_CLUSTER
        assumption = AssumptionCode.CLUSTER_DEFAULT.assumption(file="logs", reason=_FROM_LOGS)
    else:
        return EvidenceNetwork(valid=valid, reading=reading, observed=observed)

    identities = {name: _identity(name, aliases.get(name, name), draft) for name in names}
    valid = import_site(site, nodes=tuple(dict.fromkeys(identities.values())))
    guesses = [entry for entry in valid.draft.assumptions if entry.code is not AssumptionCode.GENERIC_TRAFFIC]
    valid = replace(valid, draft=replace(valid.draft, cluster=cluster, assumptions=(*guesses, assumption)))
    # The name in the scenario serves as a further address, so that predictions use the names of the evidence.
    nodes = [ConfiguredNode(name=name, addresses=((0, own),)) for name, (own, _) in identities.items()]
    assessment = replace(reading.assessment, traffic=replace(traffic, nodes=tuple(nodes), host_addresses=()))
    return EvidenceNetwork(valid=valid, reading=replace(reading, assessment=assessment), observed=observed)


def _probed_paths(
    facts: FactIndex, nodes: Collection[str]
) -> tuple[dict[tuple[str, str], bool], dict[str, str]]:
    """Return whether multicast arrived on each path, and the other name or the address of some hosts.

    omping lists every host except the one on which it runs, which identifies that host among the ``nodes``,
    or else among the peers of the other hosts.
    """
    name_of = facts.traffic.name_of
    by_output: dict[str, list[ProbePair]] = {}
    for pair in facts.pairs:
        source = pair.multicast.at.source if pair.multicast.at else ""
        by_output.setdefault(pair.node or source, []).append(pair)
    hosts = set(nodes or (name_of(pair.peer) for pair in facts.pairs))
    receivers, names = {}, {} if nodes else probed_owners(facts)
    for output, pairs in by_output.items():
        own = name_of(pairs[0].node)
        unlisted = hosts.difference(name_of(pair.peer) for pair in pairs)
        if own not in hosts and len(unlisted) == 1 and pairs[0].multicast.tool == "omping":
            (listed,) = unlisted
            own = names[listed] = listed if nodes or not own else names.get(own, own)
        receivers[output] = names.get(own, own) or _LOCAL
    paths: dict[tuple[str, str], bool] = {}
    for output, pairs in by_output.items():
        for pair in pairs:
            path = names.get(name_of(pair.peer), name_of(pair.peer)), receivers[output]
            if path[0] != path[1] and (pair.has_outage or pair.is_loss_free):
                paths[path] = paths.get(path, True) and not pair.has_outage
    return paths, {own: listed for listed, own in names.items()}


def probed_owners(facts: FactIndex) -> dict[str, str]:
    """Return the host name for each probed address that only one host has."""
    probed = {name for pair in facts.pairs for name in (pair.node, pair.peer)}
    hosts: dict[str, set[str]] = {}
    for fact in facts.traffic.host_addresses:
        if fact.where and (address := fact.address.partition("/")[0]) in probed:
            hosts.setdefault(address, set()).add(fact.where)
    return {address: names.pop() for address, names in hosts.items() if len(names) == 1}


def _logged(observed: Symptom) -> list[str]:
    """Return the nodes in the memberships, or an empty list unless they make up the whole cluster."""
    members: Iterable[frozenset[str]] = (view.members or frozenset() for view in observed.views.values())
    names = sorted(set(observed.views).union(*members))
    return names if len(names) == observed.size else []


def _identity(name: str, alias: str, draft: Draft | None) -> NodeIdentity:
    """Return the name and the address in a scenario of a host that the evidence knows by two names."""
    nodes = {node.name: node for node in draft.nodes} if draft and not draft.cluster else {}
    address = alias if parse_ip_address(alias) else ""
    owner = next((node.name for node in nodes.values() if address and node.address == address), "")
    label = f"host-{name.replace('.', '-')}" if name == address else name
    return owner or match_device_name(name, nodes) or to_scenario_name(label), address
