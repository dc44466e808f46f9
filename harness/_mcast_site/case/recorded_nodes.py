"""Adapt an imported network to a diagnosis, which compares it with the recorded state of the nodes."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.errors import HarnessError
from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import ICMPV6, IGMP, UDP
from _mcast.scenario.cluster_config.redaction import without_secrets
from ..ingest.cluster_inputs.config_copies import cluster_differences
from ..ingest.draft.evidence import HostRules
from ..ingest.draft.firewall.rule_texts import UNSUPPORTED_RULE, listing_of
from ..ingest.draft.model import Draft
from ..ingest.load import Site
from ..model.names import match_device_name
lazy from ..changes.needs.running_state import with_absent_nodes
lazy from ..changes.needs.versions import resolve_versions


def absent_nodes(site: Site, draft: Draft) -> tuple[str, ...]:
    """Return the nodes that a rehearsal assumes to be off, provided that the others are a majority."""
    names = [node.name for node in draft.nodes]
    if not 0 < len(site.inputs.snapshots) < len(names) + len(draft.servers):
        return ()
    return absent_among(site, names)


def absent_among(site: Site, names: Sequence[str]) -> tuple[str, ...]:
    """Like ``absent_nodes``, but for the given names of all nodes."""
    try:
        off = with_absent_nodes(resolve_versions((site, site)).states[0], site).off
    except HarnessError:  # The input describes no cluster.
        return ()
    absent = tuple(name for name in names if match_device_name(name, off))
    return absent if 2 * len(absent) < len(names) else ()


def own_configs(site: Site, draft: Draft) -> Iterator[tuple[str, str]]:
    """Yield each node whose cluster configuration differs from the usual one, with its redacted text."""
    differing = {difference.file for difference in cluster_differences(site.files)}
    for file in site.files:
        if file.cluster is not None and file.member.name in differing:
            host = site.aliases.get(file.member.host, file.member.host)
            if node := match_device_name(host, [node.name for node in draft.nodes]):
                yield node, without_secrets(file.cluster.text)


def without_icmp_limits(draft: Draft) -> Draft:
    """Omit the ICMP rules that the model would reject. A cluster needs ICMP only if it crosses a router."""
    if draft.routers:
        return draft
    nodes, assumptions = [], list(draft.assumptions)
    for node in draft.nodes:
        firewall = {tool: _without_icmp_limits(tool, text) for tool, text in node.firewall.items()}
        nodes.append(replace(node, firewall=firewall))
        if firewall != node.firewall:
            reason = f"the model omits ICMP rules of {node.name}, which cannot match the cluster's traffic"
            assumptions.append(AssumptionCode.FIREWALL_RULE.assumption(file="firewall", reason=reason))
    return replace(draft, nodes=tuple(nodes), assumptions=tuple(assumptions))


def _without_icmp_limits(tool: str, text: str) -> str:
    lines = text.split("\n")
    numbers = tuple(range(1, len(lines) + 1))
    listing = listing_of(HostRules(host="", tool=tool, source="", lines=tuple(lines), numbers=numbers))
    for table in listing.tables:
        for chain in table.chains.values():
            for rule in chain.rules:
                is_only_icmp = rule.is_relevant and not rule.can_match(Field.PROTOCOL, (UDP, IGMP, ICMPV6))
                if is_only_icmp and rule.unknown_matches:
                    index = table.rules[rule.line - 1].line - 1
                    lines[index] = f"{UNSUPPORTED_RULE} {lines[index]}"
    return "\n".join(lines)
