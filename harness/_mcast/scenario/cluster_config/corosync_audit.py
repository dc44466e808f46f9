"""Find the settings in a corosync.conf that the plan does not model.

Every key is reported, unless its row in ``corosync_keys`` shows that it is modelled or has no effect.
"""

from collections.abc import Iterator

from _mcast.assumptions import AssumptionKind
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.corosync_keys import KeyUse, find_key
from .cmap import Cmap, effective_node_id, flatten, link_number, text
from .corosync_rejections import is_votequorum
from .gaps import Audit, Gap, Setting, quote, setting_gap
from .sections import Section

_REDUNDANT_RINGS = "the redundant rings of corosync 2 are not modelled"
_HEURISTICS = "the heuristics of the quorum device are never run, so they do not influence its vote"


def audit(root: Section, config: ClusterConfig) -> Audit:
    """Return the settings in a parsed corosync.conf that the simulation does not model."""
    cmap = flatten(root)
    interfaces = [section for totem in root.named("totem") for section in totem.named("interface")]
    first = [section for section in interfaces if link_number(section) == 0]
    nodes = [node for section in root.named("nodelist") for node in section.named("node")]
    settings = {
        entry.key: Setting(entry.line, entry.value)
        for section in (*root.named("totem"), *first, *root.named("quorum"))
        for entry in section.entries
    }
    has_more_links = len(config.knet.links) > 1 or len(first) < len(interfaces)
    gaps = (
        *_section_gaps(root, "", has_more_links=has_more_links),
        *_provider_gaps(cmap),
        *_link_gaps(interfaces, first, config),
        *_device_gaps(cmap, config),
        *_node_id_gaps(nodes, config),
    )
    addresses = filter(None, (node.last("ring0_addr") for node in nodes))
    return Audit(
        gaps=gaps,
        settings=settings,
        addresses=tuple(Setting(entry.line, entry.value) for entry in addresses),
        encryption=(config.knet.cipher, config.knet.hash),
        links={
            link.number: Setting(entry.line, entry.value)
            for link in config.knet.links
            if (entry := cmap.get(f"nodelist.node.0.ring{link.number}_addr"))
        },
        nodes=frozenset(config.nodes),
        device=next(
            (
                Setting(cmap[key].line, text(cmap, "quorum.device.net.host"))
                for key in ("quorum.device.net.host", "quorum.device.model")
                if config.quorum.device is not None and key in cmap
            ),
            None,
        ),
    )


def _section_gaps(section: Section, path: str, *, has_more_links: bool) -> Iterator[Gap]:
    for entry in section.entries:
        is_redundancy = entry.key.startswith("rrp_") and find_key(path, entry.key) is not None
        if is_redundancy and has_more_links:
            setting = quote(entry.key, entry.value)
            yield Gap(line=entry.line, text=setting, reason=_REDUNDANT_RINGS, is_passed_on=True)
        elif not is_redundancy and (gap := setting_gap(path, entry.key, Setting(entry.line, entry.value))):
            yield gap
    for child in section.sections:
        child_path = f"{path}.{child.name}" if path else child.name
        header = find_key(child_path)
        gaps = _section_gaps(child, child_path, has_more_links=has_more_links)
        if header is not None and header.use is KeyUse.MODELLED:
            yield from gaps
        elif header is None or any(gaps):
            reason = (
                _HEURISTICS if child_path == "quorum.device.heuristics" else "this section is not modelled"
            )
            yield Gap(line=child.line, text=quote(child.name), reason=reason)


def _link_gaps(interfaces: list[Section], first: list[Section], config: ClusterConfig) -> Iterator[Gap]:
    for interface in first[1:]:
        reason = (
            "link 0 is configured twice; only the first section sets its group, port and TTL in the model"
        )
        yield Gap(line=interface.line, text=quote(interface.name), reason=reason)
    numbers = {link.number for link in config.knet.links}
    for interface in interfaces:
        number, entry = link_number(interface), interface.last("ringnumber")
        if number and entry is not None and config.transport is Transport.KNET:
            reason = f"corosync 3 ignores ringnumber, but the model applies this section to link {number}"
            yield Gap(line=entry.line, text=quote(entry.key, entry.value), reason=reason)
        elif number and number not in numbers:
            reason = f"link {number} is not simulated, because the node list has no addresses for it"
            yield Gap(line=interface.line, text=quote(interface.name), reason=reason)


def _device_gaps(cmap: Cmap, config: ClusterConfig) -> Iterator[Gap]:
    if config.quorum.device is not None and config.nodes and not config.name:
        reason = "corosync-qdevice does not start without a cluster_name, but the device is simulated"
        yield Gap(line=cmap["quorum.device.model"].line, text="", reason=reason)


def _node_id_gaps(nodes: list[Section], config: ClusterConfig) -> Iterator[Gap]:
    if nodes and not all(effective_node_id(config, node) for node in config.nodes):
        reason = (
            "corosync derives a missing nodeid from an address that is unknown here, so the nodes are "
            "numbered from 1; this can change the result of a tie breaker"
        )
        yield Gap(line=nodes[0].line, text="", reason=reason, kind=AssumptionKind.GUESS)


def _provider_gaps(cmap: Cmap) -> Iterator[Gap]:
    provider = cmap.get("quorum.provider")
    if provider is None:
        reason = "the configuration has no quorum provider, so corosync_votequorum is assumed"
        yield Gap(line=1, text="", reason=reason, kind=AssumptionKind.GUESS)
    elif not is_votequorum(cmap):
        reason = "only the quorum provider corosync_votequorum is modelled"
        yield Gap(line=provider.line, text=quote("provider", provider.value), reason=reason)
