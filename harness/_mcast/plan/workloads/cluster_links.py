"""Match the node list and links of a cluster configuration to the hosts and interfaces of a scenario."""

from collections.abc import Mapping
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, ClusterNode, KnetLink, KnetSettings, LinkMode, Transport
from _mcast.scenario.cluster_config.cmap import effective_node_id, literal_address
from _mcast.scenario.sections.cluster_options import ClusterLinkUse, KnetKeys
from _mcast.scenario.sections.tools import CorosyncUse
from _mcast.scenario.source.suggestions import closest
from ..types.devices import PlanHost
from ..types.tool_use import Use

_LINK_FIELDS = {
    "priority": "priority",
    "port": "port",
    "ping_interval": "ping_interval_s",
    "ping_timeout": "ping_timeout_s",
    "pong_count": "pong_count",
}


def find_interface(devices: tuple[PlanHost, ...], address: str) -> PlanHost | None:
    """Return the interface that has the given IP address.

    Return None if no interface has the address, or if ``address`` is a host name.
    """
    if (parsed := literal_address(address)) is None:
        return None
    return next((device for device in devices if parsed in (device.address, device.address6)), None)


def _owners(use: Use[CorosyncUse]) -> dict[str, str]:
    """Map each interface to the node that it belongs to."""
    return {device.name: device.owner for device in use.devices}


def match_nodes(
    use: Use[CorosyncUse], found: ClusterConfig | None, hosts: tuple[str, ...]
) -> dict[str, ClusterNode]:
    """Map each host to its node list entry. Return an empty dict if there is no complete node list.

    Entries are matched by name, then by address, and the remaining entries are matched in order.
    """
    if found is None or len(found.nodes) != len(hosts):
        return {}
    owners = _owners(use)
    free = {owners.get(host, host): host for host in hosts}
    matched: dict[str, int] = {}
    for by_address in (False, True):
        for index, node in enumerate(found.nodes):
            interface = find_interface(use.devices, node.address) if by_address else None
            owner = interface.owner if interface else (node.name or node.address).partition(".")[0]
            if owner in free and index not in matched.values():
                matched[free.pop(owner)] = index
    remaining = iter(sorted(set(range(len(hosts))) - set(matched.values())))
    return {host: found.nodes[matched[host] if host in matched else next(remaining)] for host in hosts}


def node_ids(
    found: ClusterConfig | None, entries: Mapping[str, ClusterNode], hosts: tuple[str, ...]
) -> tuple[int, ...]:
    """Return each host's node ID.

    Hosts are numbered from 1 unless the node list determines every ID. ``cluster_assumptions`` reports a
    node list that does not.
    """
    ids = (
        () if found is None else tuple(filter(None, (effective_node_id(found, n) for n in entries.values())))
    )
    return ids if len(set(ids)) == len(hosts) else tuple(range(1, len(hosts) + 1))


def plan_links(
    use: Use[CorosyncUse],
    found: ClusterConfig | None,
    entries: Mapping[str, ClusterNode],
    hosts: tuple[str, ...],
    transport: Transport,
) -> tuple[KnetSettings, tuple[tuple[str, ...], ...]]:
    """Return the kronosnet settings, and the interface that each host uses for each link.

    An additional link in the configuration file is left out if the scenario does not have its addresses.
    ``cluster_assumptions`` reports such a link.
    """
    written = use.written
    is_knet = transport is Transport.KNET
    base = found.knet if found is not None and found.transport is Transport.KNET else KnetSettings()
    configured = {link.number: link for link in base.links}
    numbers = sorted({*configured, *written.links})
    if not is_knet:
        numbers = numbers[:1]
        if any(number != numbers[0] for number in written.links):
            use.mistake("links", f'{transport.value} supports only one link; use "transport: knet"')
    links, interfaces = [], []
    for number in numbers:
        keys = written.links.get(number)
        if keys is not None and keys.on is not None:
            ends = _named_interfaces(use, number, keys.on, hosts)
        else:
            ends = _configured_interfaces(use, number, entries)
        if not ends and number == numbers[0]:
            ends = hosts
        elif not ends and number not in configured and keys is not None and keys.on is None:
            use.mistake(("links", number), f'link {number} has no interface; add a key such as "on: eth1"')
        if ends:
            links.append(_with_link_keys(configured.get(number, KnetLink(number=number)), keys))
            interfaces.append(ends)
    settings = replace(_with_keys(base, written), links=tuple(links))
    return settings if is_knet else KnetSettings(), tuple(interfaces)


def node_links(
    use: Use[CorosyncUse], name: str, found: ClusterConfig | None, common: KnetSettings
) -> KnetSettings:
    """Return the kronosnet settings of a node that is listed under ``except``.

    The node has the same links as the rest of the cluster, but their settings can differ.
    """
    written = use.written.except_[name]
    base = found.knet if found is not None and found.transport is Transport.KNET else common
    own = {link.number: link for link in base.links}
    for number, keys in written.links.items():
        if keys.on is not None or all(link.number != number for link in common.links):
            use.mistake(
                ("except", name, "links", number),
                "all nodes must have the same links; define the link and its interface for the whole cluster",
            )
    links = (
        _with_link_keys(own.get(link.number, link), written.links.get(link.number)) for link in common.links
    )
    return replace(_with_keys(base, written), links=tuple(links))


def _named_interfaces(
    use: Use[CorosyncUse], number: int, name: str, hosts: tuple[str, ...]
) -> tuple[str, ...]:
    owners = _owners(use)
    interfaces: dict[str, dict[str, str]] = {}
    for device in use.devices:
        interfaces.setdefault(device.owner, {})[device.interface] = device.name
    ends = []
    for host in hosts:
        own = interfaces.get(owners.get(host, host), {})
        if name not in own and use.errors.may_lack_interfaces(owners.get(host, host)):
            return ()
        if name not in own:
            use.mistake(
                ("links", number),
                f"{host} has no interface {name} (it has: {', '.join(own)}){closest(name, own)}",
            )
            return ()
        ends.append(own[name])
    return tuple(ends)


def _configured_interfaces(
    use: Use[CorosyncUse], number: int, entries: Mapping[str, ClusterNode]
) -> tuple[str, ...]:
    """Return the interfaces that have a link's configured addresses, or an empty tuple if any is missing."""
    owners = _owners(use)
    ends = []
    for host, node in entries.items():
        interface = find_interface(use.devices, dict(node.links).get(number, ""))
        if interface is None or interface.owner != owners.get(host):
            return ()
        ends.append(interface.name)
    return tuple(ends)


def _with_keys(settings: KnetSettings, written: KnetKeys) -> KnetSettings:
    given = written.model_fields_set
    return replace(
        settings,
        link_mode=LinkMode(written.link_mode) if "link_mode" in given else settings.link_mode,
        mtu=written.knet_mtu or None if "knet_mtu" in given else settings.mtu,
        pmtud_interval_s=(
            written.knet_pmtud_interval if "knet_pmtud_interval" in given else settings.pmtud_interval_s
        ),
        cipher=written.cipher if "cipher" in given else settings.cipher,
        hash=written.hash if "hash" in given else settings.hash,
    )


def _with_link_keys(link: KnetLink, written: ClusterLinkUse | None) -> KnetLink:
    return link if written is None else replace(link, **written.given_values(_LINK_FIELDS))
